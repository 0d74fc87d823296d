/* What the calls that are built on transactions need of the commit. */
#ifndef CATENA_CLIENT_IO_COMMIT_H
#define CATENA_CLIENT_IO_COMMIT_H

#include "client/include/catena.h"

/* For a call that gives up before its commit, because of what it has read. That may be the effect
 * of an earlier call with its idempotency key (R86), and then the result is CATENA_OK. Otherwise it
 * is `failure` with this thread's text, or the error that prevented the look-up. */
enum catena_status fail_unless_repeated(struct catena_client *client, const struct catena_key *home,
                                        const struct catena_transaction_options *options,
                                        enum catena_status failure);

#endif
