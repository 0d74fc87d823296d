/* What other files need of the public streams. */
#ifndef CATENA_CLIENT_IO_STREAM_H
#define CATENA_CLIENT_IO_STREAM_H

#include "client/io/target.h"

/* Takes ownership of the target. */
struct catena_put_stream *put_stream_new(struct catena_client *client, struct target *target);

#endif
