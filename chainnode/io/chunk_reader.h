/* The threads that answer CHUNK_GET and FRAGMENT_GET: bulk reads that bypass the core.
 *
 * A chunk is immutable and named by (chain, upload, index), so any member may serve it without a
 * lease. Every chunk is compared with its checksum before it leaves: a mismatch is counted and told
 * to the owner, and refused with ERR_CORRUPT unless the owner answers; a chunk that is not there is
 * ERR_UPLOAD_GONE (its object was replaced or deleted meanwhile: the client asks for the object
 * again). The queue is bounded; beyond it the answer is ERR_BUSY, given by the caller. A request
 * that has waited too long for a thread gets ERR_BUSY too (R125). A client that takes its chunks
 * slowly leaves them on the disk, not in memory.
 *
 * A client that can read the file itself gets the chunk's place, and checks it itself (D53).
 * The chunks that a request announces are loaded together with its own, in one run (D227).
 *
 * Threads: submit from the loop; `reply` and `corrupt` are called on the readers' threads. */
#ifndef CATENA_CHAINNODE_IO_CHUNK_READER_H
#define CATENA_CHAINNODE_IO_CHUNK_READER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/kv.h"
#include "chainnode/core/read/chunk_answer.h"
#include "wire/messages.h"

#define READ_BUSY_TEXT "too many reads wait for the disk of this node; try again"

struct chunk_reader;
struct cn_fragment_name;
struct value_place;

struct chunk_reader_options {
    const struct kv *kv;     /* reads from several threads at once */
    cn_read_part *read_part; /* of the same store, for ranges (R67) */
    /* Sends; the message stays the reader's. */
    void (*reply)(void *context, uint64_t conn, const struct wire_message *message);
    /* May be NULL. True: that connection has enough to send already; its chunks stay on the disk
     * until it has room, and others are served first. Called with the reader's lock. */
    bool (*is_full)(void *context, uint64_t conn);
    /* A chunk could not be read or verified. True: the owner answers the client. */
    bool (*corrupt)(void *context, uint64_t conn, const struct wire_chunk_get *request,
                    enum err err);
    /* Who names this `host_user` is told where a chunk lies, if this finds it; 0: nobody. */
    bool (*place)(void *context, struct slice key, struct value_place *ret_place);
    uint64_t host_user;
    /* Starts to load these chunks into the page cache. */
    void (*request_run)(void *context, const struct slice *keys, size_t count);
    /* The chunk is coded. The owner answers, because only the core knows the holders. */
    void (*coded)(void *context, uint64_t conn, const struct wire_chunk_get *request);
    /* A fragment could not be read or verified, and the client has been refused. */
    void (*fragment_corrupt)(void *context, const struct cn_fragment_name *name, enum err err);
    void *context;
    uint32_t threads;
    uint32_t queue_max;
    uint64_t wait_us_max; /* for a thread; a wait for room in the connection does not count */
};

struct chunk_reader_stats {
    uint64_t served;
    uint64_t bytes;
    uint64_t missing;
    uint64_t corrupt;
    uint64_t busy;
};

struct chunk_reader *chunk_reader_new(const struct chunk_reader_options *options);
/* Drops what is queued, joins. NULL is allowed. */
void chunk_reader_free(struct chunk_reader *reader);
/* False: the queue is full. */
bool chunk_reader_submit(struct chunk_reader *reader, uint64_t conn,
                         const struct wire_chunk_get *request);
bool chunk_reader_submit_fragment(struct chunk_reader *reader, uint64_t conn,
                                  const struct wire_fragment_get *request);
/* Drops the queued requests of a connection. */
void chunk_reader_forget(struct chunk_reader *reader, uint64_t conn);
struct chunk_reader_stats chunk_reader_stats(struct chunk_reader *reader);
/* How long the oldest read that is under way has waited for the disk; 0: there is none. */
uint64_t chunk_reader_waited_us(struct chunk_reader *reader);

#endif
