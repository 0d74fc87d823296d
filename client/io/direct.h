/* Direct reads (D53): a node on this host names the file in which a chunk lies, and the client
 * reads it from the kernel's cache instead of a socket. The core sees an ordinary CHUNK.
 *
 * Nothing here waits for a disk, and nothing is an error: whatever is not there at once and whole
 * is asked of the node again, which then reads, judges and sends it as ever. */
#ifndef CATENA_CLIENT_IO_DIRECT_H
#define CATENA_CLIENT_IO_DIRECT_H

#include "wire/messages.h"

static inline bool direct_is_offered(const struct wire_message *message)
{
    return message->type == WIRE_CHUNK && message->u.chunk.place.file.length > 0;
}

/* True: the offer has become the chunk. False: *ret_again is the request for its bytes. */
bool direct_read(struct wire_message *offer, struct wire_message *ret_again);

#endif
