/* Refuses at once what the program's certificate does not grant. */
#ifndef CATENA_CLIENT_IO_RIGHTS_H
#define CATENA_CLIENT_IO_RIGHTS_H

#include "base/grants.h"
#include "client/io/target.h"

/* target_begin() for what puts an object: not if this program's certificate does not grant it. */
enum catena_status target_begin_put(struct catena_client *client, const char *bucket,
                                    const void *key, size_t key_length,
                                    const struct catena_op_options *options, bool may_block,
                                    struct target *ret_target);
enum catena_status check_granted(struct catena_client *client, const char *bucket,
                                 enum grant_right needed);

#endif
