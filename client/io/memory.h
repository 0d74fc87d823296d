/* How much of the process's memory the chunks of running transfers take.
 *
 * Values wait at their source: a file, a socket, or the nodes. Nobody's transfer waits for the end
 * of another one, so each has its first chunk, and what is over is shared:
 *  - Uploads: the more are running when one begins, the smaller are its chunks. Each has the chunk
 *    that is being filled and one under way; more under way only out of an eighth of the limit.
 *    Beside seven others no chunk is larger than 256 KiB, whatever the limit: one alone fills no
 *    disk's time any more, and others' small requests wait behind it.
 *  - Downloads: chunks have the size that their writer chose. Each asks for one; more only out of
 * an eighth. With half of the limit taken, the next first chunk waits for a while, and who does not
 *    read what it holds should give it back.
 *
 * Time limits the chunks of uploads too (R189), because every write waits behind those that are on
 * their way. The *pace* is what all uploads have stored in 600 ms, and one chunk of each has to fit
 * into half of it, down to 128 KiB. It falls only while a link is full: smaller chunks do not help
 * a disk or a CPU. While the commits of disks are the limit, the rule for seven others does not
 * apply, because a small chunk costs a seek at every later read. Their round then takes the place
 * of the pace, unless a link was ever full (R196).
 *
 * Pure. Guarded by the client's mutex. */
#ifndef CATENA_CLIENT_IO_MEMORY_H
#define CATENA_CLIENT_IO_MEMORY_H

#include <stdbool.h>
#include <stdint.h>

struct memory {
    uint64_t limit;         /* UINT64_MAX: none */
    uint64_t uploads;       /* running */
    uint64_t uploads_ahead; /* bytes under way beyond one chunk of each */
    uint64_t uploaded;      /* bytes of all chunks that were stored so far */
    uint64_t pace_bytes;
    bool has_met_full_link;
    uint64_t round_bytes; /* from the latest chunk's result; 0: disks are not the limit */
    uint64_t downloads;   /* bytes asked for or held */
};

/* limit 0: none. */
void memory_init(struct memory *memory, uint64_t limit);
/* The size of the chunks of an upload that begins now: a power of two. */
uint32_t memory_chunk_bytes(const struct memory *memory);
/* May an upload that has one chunk under way send another? */
bool memory_may_upload_ahead(const struct memory *memory, uint64_t bytes);
/* A chunk took that long, and `bytes` of all uploads were stored meanwhile, its own included. */
void memory_note_pace(struct memory *memory, uint64_t bytes, uint64_t took_us, bool is_link_full);
/* May a download that waits for `own` bytes, or holds them, ask for `bytes` more? */
bool memory_may_download(const struct memory *memory, uint64_t own, uint64_t bytes);
/* Time to give back what nobody reads. */
bool memory_is_short(const struct memory *memory);

#endif
