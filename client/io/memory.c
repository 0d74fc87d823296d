#include "client/io/memory.h"

#include "base/bounds.h"
#include "base/generic/u64.h"

enum {
    CHUNK_BYTES_MIN = 64 * 1024,
    UPLOADS_PART = 16,
    AHEAD_PART = 8,
    MANY_UPLOADS = 8,
    MANY_CHUNK_BYTES = 256 * 1024,
    PACE_US = 600000,
    SLOW_CHUNK_BYTES = 128 * 1024,
};

/* A chunk size stays for a whole upload, so a server begins with small ones. A client without a
 * limit is usually a command, whose first uploads are its only ones. */
void memory_init(struct memory *memory, uint64_t limit)
{
    *memory = (struct memory){
        .limit = limit == 0 ? UINT64_MAX : limit,
        .pace_bytes = limit == 0 ? 2 * MANY_UPLOADS * BOUND_CHUNK_BYTES : 0,
    };
}

uint32_t memory_chunk_bytes(const struct memory *memory)
{
    uint64_t share = memory->limit / UPLOADS_PART / (memory->uploads + 1);
    bool follows_pace = memory->round_bytes == 0 || memory->has_met_full_link;
    uint64_t round = follows_pace ? memory->pace_bytes : memory->round_bytes;
    uint64_t paced = u64_max(round / 2 / (memory->uploads + 1),
                             memory->has_met_full_link ? SLOW_CHUNK_BYTES : MANY_CHUNK_BYTES);
    uint32_t bytes = memory->uploads < MANY_UPLOADS || memory->round_bytes != 0 ? BOUND_CHUNK_BYTES
                                                                                : MANY_CHUNK_BYTES;
    while ((bytes > share || bytes > paced) && bytes > CHUNK_BYTES_MIN)
        bytes /= 2;
    return bytes;
}

bool memory_may_upload_ahead(const struct memory *memory, uint64_t bytes)
{
    return memory->uploads_ahead + bytes <= memory->limit / AHEAD_PART;
}

void memory_note_pace(struct memory *memory, uint64_t bytes, uint64_t took_us, bool is_link_full)
{
    uint64_t sample = bytes * PACE_US / u64_max(took_us, 1);
    memory->has_met_full_link = memory->has_met_full_link || is_link_full;
    if (sample > memory->pace_bytes)
        memory->pace_bytes = sample;
    else if (is_link_full)
        memory->pace_bytes -= (memory->pace_bytes - sample) / 2;
}

bool memory_may_download(const struct memory *memory, uint64_t own, uint64_t bytes)
{
    return memory->downloads + bytes <= memory->limit / (own == 0 ? 2 : AHEAD_PART);
}

bool memory_is_short(const struct memory *memory)
{
    return memory->downloads > memory->limit / 4;
}
