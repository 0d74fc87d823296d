/* A multi-get with the settings that catena_transact() needs. */
#ifndef CATENA_CLIENT_IO_MULTI_GET_H
#define CATENA_CLIENT_IO_MULTI_GET_H

#include "client/io/client.h"

struct multi_get {
    struct catena_client *client;
    const struct catena_key *keys;
    size_t count;
    enum catena_read_mode mode;
    struct catena_transaction_options options;
    uint64_t deadline_us;
    uint64_t begun_ms;
    struct id128 reservation; /* not none: the keys are reserved first, and stay so (R84) */
};

/* Checks the arguments of a public call. The keys are borrowed. */
enum catena_status multi_get_init(struct multi_get *get, struct catena_client *client,
                                  const struct catena_key *keys, size_t count,
                                  const struct catena_transaction_options *options);
/* Like catena_multi_get(). */
enum catena_status multi_get_run(const struct multi_get *get, struct catena_read *ret_reads);
/* Ends a reservation that no commit has taken over. Keeps this thread's error text. */
void multi_get_unreserve(const struct multi_get *get);

#endif
