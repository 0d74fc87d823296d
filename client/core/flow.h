/* How many bytes of chunks may be in flight to or from one server. The window grows while it is
 * used up and answers come in time, and shrinks when they are late. What is late depends on what
 * limits the flow. docs/internals/flow-control.md shows how this fits in with the other layers.
 *
 * Inline values have windows too, but only against overload: theirs aim at FLOW_VALUES_US.
 *
 * Pure: time comes in as a number. */
#ifndef CATENA_CLIENT_CORE_FLOW_H
#define CATENA_CLIENT_CORE_FLOW_H

#include <stdbool.h>
#include <stdint.h>

enum {
    FLOW_FIRST_BYTES = 4 << 20,
    FLOW_LEAST_BYTES = 512 * 1024,
    FLOW_STEP_BYTES = 1 << 20,
    FLOW_ROUND_BYTES = 64 << 20, /* the most that flow_round_bytes() returns */
    FLOW_USUAL_US = 30000,
    FLOW_FAR_US = 500000, /* a chunk that takes longer does so for lack of bandwidth */
    FLOW_VALUES_US = 1000000,
    FLOW_LONGEST_US = 3000000,
    FLOW_SHARED_US = 700000,
    FLOW_MEMORY_US = 10 * 1000 * 1000, /* so long the shortest time counts, at least */
};

enum flow_limit {
    /* A queue would make nothing faster, and every small request would wait in it. So an answer is
     * late after FLOW_USUAL_US, or twice the shortest time if that is more. On a link that is
     * always full even the shortest time includes a queue, so FLOW_LONGEST_US is late in any case.
     * The window of a far server doubles while answers show hardly any queue, and shrinks only if
     * all answers of a round trip were late (R182). */
    FLOW_LINK,
    /* Several uploads share a slow link. An answer is late after FLOW_SHARED_US, and the window is
     * smaller and grows more slowly (R189). */
    FLOW_SHARED_LINK,
    /* What waits at a disk is its next commit, and large commits are cheaper. An answer is late
     * after the time that the chain reports. The window holds two commits, so it may reach twice
     * most_bytes (R195). */
    FLOW_DISK,
};

struct flow_answer {
    uint64_t sent_us;      /* When the chunk was sent. */
    uint64_t bytes;        /* The size of the chunk. */
    uint64_t disk_wait_us; /* How long it may wait for its chain's disks (R194); 0: not known. */
    bool is_full;          /* Other chunks wait for room in the window. */
    bool shares_slow_link; /* Several uploads have lately shared a link that was behind. */
};

struct flow {
    uint64_t most_bytes;
    uint64_t usual_us;     /* flow_init() sets FLOW_USUAL_US */
    enum flow_limit limit; /* as the last answer has shown it */
    uint64_t window_bytes;
    uint64_t shortest_us; /* that a chunk took lately; UINT64_MAX: nothing is known */
    uint64_t shortest_ever_us;
    uint64_t next_shortest_us;
    uint64_t next_since_us;
    uint64_t shrunk_us;
    uint64_t timely_us; /* when the last answer came that was not late */
    bool is_overloaded; /* the last answer took so long that the window halves */
};

void flow_init(struct flow *flow, uint64_t most_bytes);
/* One more chunk of `bytes` may leave, with `used` under way. Two may, so that one is on its way
 * while the other is written, unless the server is overloaded: then all clients' chunks add up. */
bool flow_has_room(const struct flow *flow, uint64_t used, uint64_t bytes);
void flow_answered(struct flow *flow, uint64_t now_us, const struct flow_answer *answer);
/* The server has refused what was sent then, because it is overloaded. */
void flow_refused(struct flow *flow, uint64_t now_us, uint64_t sent_us);
/* The time of a chunk that meets no queue, at most FLOW_FAR_US. 0: not known. */
uint32_t flow_round_trip_us(const struct flow *flow);
/* While disks are the limit, uploads divide this much among them, and each sends its *turn* in a
 * row, so that its chunks are adjacent on disk (R196). It is four windows, so a new upload waits
 * for a bounded time however slow the disks are. 0: disks are not the limit. */
uint32_t flow_round_bytes(const struct flow *flow);

/* The window of one stream (R182): the chunks that it has submitted, sent or not. It is three times
 * what the stream moves in a round trip, so more than the server's window if the stream is alone.
 * It grows until something else limits the stream, and streams that share a link do not fill it
 * once each. Initially all zero. */
struct flow_stream {
    uint64_t moved_bytes;
    uint64_t needed_bytes;
};

/* When a chunk was submitted, and the stream's moved_bytes at that time. */
struct flow_mark {
    uint64_t since_us;
    uint64_t moved_bytes;
};

/* A chunk of `bytes` has ended well; round_trip_us is from its result. */
void flow_stream_moved(struct flow_stream *stream, struct flow_mark mark, uint64_t now_us,
                       uint64_t bytes, uint32_t round_trip_us);
/* At least FLOW_FIRST_BYTES, or a quarter of it for chunks of up to 256 KiB, unless most_bytes is
 * less. */
uint64_t flow_stream_bytes(const struct flow_stream *stream, uint64_t chunk_bytes,
                           uint64_t most_bytes);

#endif
