/* What a chain says about its coded chunks, to readers (R103) and to holders (R100). Only
 * wire/messages.h includes this; its head says how such a list is read and extended. */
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

enum wire_fate_kind {
    WIRE_FATE_UNKNOWN, /* the chain was restarted since the attempt */
    WIRE_FATE_PENDING, /* ask again later */
    WIRE_FATE_LIVE,
    WIRE_FATE_DEAD,
};

/* holder -> head. `stripe.index` is that of any chunk of the attempt; the digest is ignored. */
#define WIRE_FIELDS_fate_ask(F)                                                                    \
    F(U64, request, 0)                                                                             \
    F(STRUCT, stripe, stripe)                                                                      \
    F(BOOL, is_lost, 0) /* the holder cannot get enough fragments of this stripe */                \
    F(U32, awaited, 0)  /* is_lost: a node that could not be asked for one; 0: none */

/* The answer repeats the first two fields. Request 0 is a hint from another holder (R107). */
#define WIRE_FIELDS_fate(F)                                                                        \
    F(U64, request, 0) F(STRUCT, stripe, stripe) F(U8, fate, 0) /* enum wire_fate_kind */

#endif
