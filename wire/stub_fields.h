/* What a node sends in place of a coded chunk (R103). Only wire/messages.h includes this; its head
 * says how such a list is read and extended. */
#ifndef CATENA_WIRE_STUB_FIELDS_H
#define CATENA_WIRE_STUB_FIELDS_H

/* Who has the fragments of one slot. 0: no node. */
#define WIRE_FIELDS_slot_holder(F)                                                                 \
    F(U32, node, 0)                                                                                \
    F(U32, outgoing, 0)                                                                            \
    F(BOOL, is_complete, 0) /* false: `node` is still rebuilding the slot */

#define WIRE_FIELDS_coded_chunk(F)                                                                 \
    F(BYTES, stub, BOUND_META_BYTES)                /* as it is stored */                          \
    F(U64, epoch, 0)                                /* of the coding group */                      \
    F(ARRAY, holders, slot_holder, BOUND_FRAGMENTS) /* by slot */                                  \
    F(ARRAY, nodes, node_info, 2 * BOUND_FRAGMENTS) /* their addresses, if asked for (R52) */

#endif
