/* What other files need of the public calls on whole objects. */
#ifndef CATENA_CLIENT_IO_OBJECT_H
#define CATENA_CLIENT_IO_OBJECT_H

#include "client/io/target.h"

/* A blocking put of any size; ends the target. */
enum catena_status put_value(struct catena_client *client, struct target *target, const void *value,
                             size_t length, struct catena_info *ret_info);

#endif
