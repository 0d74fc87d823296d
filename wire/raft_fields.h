/* Fields of what masters say to each other: Raft (Ongaro's dissertation; config_master/raft).
 * `sender` is a master's id. Part of wire/messages.h. */
#ifndef CATENA_WIRE_RAFT_FIELDS_H
#define CATENA_WIRE_RAFT_FIELDS_H

#define WIRE_FIELDS_raft_entry(F)                                                                  \
    F(U64, term, 0) F(U8, kind, 0) F(BYTES, data, BOUND_FRAME_HEADER_BYTES)

#define WIRE_FIELDS_raft_vote(F)                                                                   \
    F(U64, term, 0)                                                                                \
    F(U32, sender, 0)                                                                              \
    F(U64, last_index, 0)                                                                          \
    F(U64, last_term, 0)                                                                           \
    F(BOOL, is_prevote, 0)                                                                         \
    F(BOOL, is_transfer, 0) /* started by TimeoutNow: voters do not hold it off */                 \
    F(UUID, witness, 0)     /* as in raft_append */

#define WIRE_FIELDS_raft_voted(F)                                                                  \
    F(U64, term, 0) F(U32, sender, 0) F(BOOL, granted, 0) F(BOOL, is_prevote, 0)

#define WIRE_FIELDS_raft_append(F)                                                                 \
    F(U64, term, 0)                                                                                \
    F(U32, sender, 0)                                                                              \
    F(U64, previous_index, 0)                                                                      \
    F(U64, previous_term, 0)                                                                       \
    F(U64, commit, 0)                                                                              \
    F(U64, round, 0) /* of leadership confirmation, echoed: read index and leases (R31) */         \
    F(ARRAY, entries, raft_entry, 4096)                                                            \
    F(UUID, witness, 0)      /* another master's disk, as the sender's log records it (D11) */     \
    F(U32, scrub_order, 0)   /* a new value makes the receiver scrub its directory; 0: no order */ \
    F(U64, command_index, 0) /* of a command at or before previous_index, or 0 (R153) */           \
    F(U64, command_term_id, 0) /* the upper 62 bits of that command's term id; 0: none */          \
    F(U64, clock_jump_ms, 0)   /* for the next leader's status (R218) */

#define WIRE_FIELDS_raft_appended(F)                                                               \
    F(U64, term, 0)                                                                                \
    F(U32, sender, 0)                                                                              \
    F(BOOL, success, 0)                                                                            \
    F(U64, match_index, 0)    /* success: durable up to here */                                    \
    F(U64, conflict_term, 0)  /* failure: term of the conflicting entry, 0 = log too short */      \
    F(U64, conflict_index, 0) /* failure: first index of that term, or last index + 1 */           \
    F(U64, round, 0)                                                                               \
    F(U64, certificate_end_s, 0) /* of the sender, since 1970; 0: it has none */                   \
    F(U8, tls, 0)                /* WIRE_TLS_* of the sender */                                    \
    F(U64, wall_ms, 0)           /* the sender's clock (R55) */                                    \
    F(UUID, certificate, 0) /* the sender's serial number; not ID128: Raft bounds every U64 */     \
    F(U8, store, 0)         /* WIRE_STORE_* of the sender */                                       \
    F(U32, scrub_order, 0)  /* the last one that the sender has carried out */                     \
    F(U64, kept_index, 0) /* not 0: the sender keeps another history, committed up to here (R153)  \
                           */

#define WIRE_FIELDS_raft_snapshot(F)                                                               \
    F(U64, term, 0)                                                                                \
    F(U32, sender, 0)                                                                              \
    F(U64, last_index, 0)                                                                          \
    F(U64, last_term, 0)                                                                           \
    F(BYTES, configuration, 8192)                                                                  \
    F(U64, offset, 0) /* of the payload in the snapshot */                                         \
    F(U64, total, 0)                                                                               \
    F(BOOL, last, 0)                                                                               \
    F(U64, round, 0)                                                                               \
    F(UUID, witness, 0) /* as in raft_append */

#define WIRE_FIELDS_raft_snapshot_ack(F)                                                           \
    F(U64, term, 0) F(U32, sender, 0) F(U64, last_index, 0) F(U64, received, 0) F(U64, round, 0)

#define WIRE_FIELDS_raft_timeout_now(F) F(U64, term, 0) F(U32, sender, 0)

#endif
