/* What the holder of a certificate may ask of a storage node. Pure.
 *
 * The transport has checked that nodes and masters are who they say, and inbound.c that a message
 * fits the role in its sender's hello. This is about those that say they are clients. Who has no
 * certificate may do everything, as long as it is let in at all. */
#ifndef CATENA_CHAINNODE_IO_RIGHTS_H
#define CATENA_CHAINNODE_IO_RIGHTS_H

#include "base/buf.h"
#include "base/grants.h"
#include "base/tls/certificate.h"
#include "wire/messages.h"

struct rights_holder {
    bool is_proven; /* by a certificate, for the role */
    enum certificate_role role;
    uint32_t number;
    struct buf *grants; /* owned; NULL: what the role may */
};

/* What a client's request takes; NOTHING: it names no bucket. A chunk is asked for by a name of 128
 * random bits, which only who may read the object has learnt. */
enum grant_right rights_needed(const struct wire_message *message);
/* The bucket that a client's request names; 0: none. */
uint64_t rights_bucket(const struct wire_message *message);
/* Empty: the bucket is not known here, and the core refuses the request for that. True: it may.
 * False: `why` says what is missing and what to do. */
bool rights_allow(const struct rights_holder *holder, const struct wire_message *message,
                  struct slice bucket, char *why, size_t why_size);
/* The same for all buckets of a TXN that has passed rights_allow. If a part is refused, *ret_part
 * is its index plus one. */
bool rights_allow_parts(const struct rights_holder *holder, const struct wire_txn *txn,
                        struct slice (*name_of)(const void *context, uint64_t bucket),
                        const void *context, uint32_t *ret_part, char *why, size_t why_size);
/* Replaces the session_owner that a client has sent by one that no other client can claim (R63): it
 * follows from the client's secret or, for older releases that send none, from its certificate.
 * Older clients without a certificate are all one owner. */
void rights_set_session_owner(const struct rights_holder *holder, struct wire_message *message);

#endif
