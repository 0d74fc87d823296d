/* Direct reads (D53): a node on this host names the file in which a chunk or a fragment lies, and
 * the client reads it from the kernel's cache instead of a socket. The core sees a CHUNK that still
 * has its place, which tells it that the payload matches its checksum.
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

enum { DIRECT_FAILURES_MAX = 32, DIRECT_PAUSE_CHUNKS = 4096 };

/* A node's files can be out of reach although host and user match: a sandbox forbids openat2, the
 * node is in another container, where a path may name another file, or its file system lacks
 * RWF_NOWAIT. Each offer then wastes a round trip. So after DIRECT_FAILURES_MAX such offers in a
 * row, the next DIRECT_PAUSE_CHUNKS requests ask for none. Initially all zero. */
struct direct_backoff {
    uint16_t failures;
    uint16_t paused_chunks;
};

/* Whether a request should ask for the chunk's place. Call it once for each request. */
bool direct_should_ask(struct direct_backoff *backoff);

/* True: the offer has become the chunk. False: *ret_again is the request for its bytes. */
bool direct_read(struct direct_backoff *backoff, struct wire_message *offer,
                 struct wire_message *ret_again);

#endif
