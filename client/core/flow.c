#include "client/core/flow.h"

#include "base/generic/u64.h"
#include "base/planted.h"

void flow_init(struct flow *flow, uint64_t most_bytes)
{
    *flow = (struct flow){
        .most_bytes = most_bytes,
        .usual_us = FLOW_USUAL_US,
        .window_bytes = most_bytes < FLOW_FIRST_BYTES ? most_bytes : FLOW_FIRST_BYTES,
        .shortest_us = UINT64_MAX,
        .shortest_ever_us = UINT64_MAX,
        .next_shortest_us = UINT64_MAX,
    };
}

bool flow_has_room(const struct flow *flow, uint64_t used, uint64_t bytes)
{
    return used <= (flow->is_overloaded ? 0 : bytes) || used + bytes <= flow->window_bytes;
}

static void learn(struct flow *flow, uint64_t now_us, uint64_t took_us)
{
    flow->shortest_ever_us = u64_min(flow->shortest_ever_us, took_us);
    flow->shortest_us = u64_min(flow->shortest_us, took_us);
    flow->next_shortest_us = u64_min(flow->next_shortest_us, took_us);
    if (now_us - flow->next_since_us < FLOW_MEMORY_US)
        return;
    flow->shortest_us = flow->next_shortest_us;
    flow->next_shortest_us = UINT64_MAX;
    flow->next_since_us = now_us;
}

static void resize(struct flow *flow, uint64_t bytes)
{
    uint64_t least = flow->limit == FLOW_SHARED_LINK ? FLOW_LEAST_BYTES / 4 : FLOW_LEAST_BYTES;
    uint64_t most = flow->limit == FLOW_DISK ? 2 * flow->most_bytes : flow->most_bytes;
    flow->window_bytes = u64_min(u64_max(bytes, least), most);
}

static void shrink(struct flow *flow, uint64_t now_us, uint64_t sent_us, uint64_t by_bytes)
{
    if (sent_us < flow->shrunk_us)
        return; /* it left before the window shrank: that is not too large yet */
    resize(flow, flow->window_bytes - by_bytes);
    flow->shrunk_us = now_us;
}

/* An answer's part of one step for each window that is answered in time. */
static uint64_t step_bytes(const struct flow *flow, const struct flow_answer *answer)
{
    return answer->bytes * FLOW_STEP_BYTES / flow->window_bytes;
}

static bool is_far(const struct flow *flow)
{
    return flow->shortest_us > flow->usual_us / 2 && flow->shortest_us < FLOW_FAR_US;
}

static void follow_link(struct flow *flow, uint64_t now_us, const struct flow_answer *answer)
{
    uint64_t took_us = now_us - answer->sent_us;
    if (took_us > flow->usual_us && took_us > 2 * flow->shortest_us) {
        if (!is_far(flow) || answer->sent_us >= flow->timely_us)
            shrink(flow, now_us, answer->sent_us, flow->window_bytes / 4);
        return;
    }
    flow->timely_us = now_us;
    if (!answer->is_full)
        return;
    if (is_far(flow) && took_us <= flow->shortest_us + (flow->shortest_us / 2))
        resize(flow, flow->window_bytes + answer->bytes);
    else
        resize(flow, flow->window_bytes + step_bytes(flow, answer));
}

static void follow_disk(struct flow *flow, uint64_t now_us, const struct flow_answer *answer)
{
    uint64_t took_us = now_us - answer->sent_us;
    /* A far server needs what its link needs. Under load, every recent time includes a commit. */
    uint64_t late_us = u64_max(answer->disk_wait_us, 2 * flow->shortest_ever_us);
    if (took_us > late_us) {
        uint64_t excess_bytes = flow->window_bytes * (took_us - late_us) / took_us;
        shrink(flow, now_us, answer->sent_us, u64_max(excess_bytes, flow->window_bytes / 8));
        return;
    }
    flow->timely_us = now_us;
    if (!answer->is_full)
        return;
    /* By the share of the wait that is unused. Steps even out the windows of several clients, but a
     * whole one is too much for a disk that crawls. */
    uint64_t spare_us = u64_min(late_us - took_us, took_us);
    uint64_t least = u64_min(step_bytes(flow, answer), answer->bytes / 4);
    resize(flow, flow->window_bytes + u64_max(answer->bytes * spare_us / (took_us + 1), least));
}

/* The disks set the limit if they explain most of the time, also that of the quickest chunk. On
 * a shared slow link they have to explain all of it, since the rest is the other uploads' queue. */
static enum flow_limit limit_of(const struct flow *flow, uint64_t took_us,
                                const struct flow_answer *answer)
{
    uint64_t disk_us = answer->disk_wait_us;
    uint64_t explained_us = answer->shares_slow_link ? disk_us : 2 * disk_us;
    if (disk_us > flow->usual_us && disk_us > flow->shortest_us && took_us <= explained_us)
        return FLOW_DISK;
    return answer->shares_slow_link ? FLOW_SHARED_LINK : FLOW_LINK;
}

void flow_answered(struct flow *flow, uint64_t now_us, const struct flow_answer *answer)
{
    uint64_t took_us = now_us - answer->sent_us;
    learn(flow, now_us, took_us);
    flow->limit = limit_of(flow, took_us, answer);
    flow->is_overloaded =
        took_us > (flow->limit == FLOW_SHARED_LINK ? FLOW_SHARED_US : FLOW_LONGEST_US);
    if (flow->is_overloaded) {
        shrink(flow, now_us, answer->sent_us, flow->window_bytes / 2);
        return;
    }
    switch (flow->limit) {
    case FLOW_LINK:
        follow_link(flow, now_us, answer);
        break;
    case FLOW_SHARED_LINK: /* the other uploads are the queue */
        if (answer->is_full)
            resize(flow, flow->window_bytes + (answer->bytes / 4));
        break;
    case FLOW_DISK:
        follow_disk(flow, now_us, answer);
        break;
    }
}

void flow_refused(struct flow *flow, uint64_t now_us, uint64_t sent_us)
{
    shrink(flow, now_us, sent_us, flow->window_bytes / 2);
}

uint32_t flow_round_trip_us(const struct flow *flow)
{
    if (flow->shortest_us == UINT64_MAX)
        return 0;
    return flow->shortest_us < FLOW_FAR_US ? (uint32_t)flow->shortest_us : FLOW_FAR_US;
}

uint32_t flow_round_bytes(const struct flow *flow)
{
    return flow->limit == FLOW_DISK ? (uint32_t)u64_min(4 * flow->window_bytes, FLOW_ROUND_BYTES)
                                    : 0;
}

void flow_stream_moved(struct flow_stream *stream, struct flow_mark mark, uint64_t now_us,
                       uint64_t bytes, uint32_t round_trip_us)
{
    stream->moved_bytes += bytes;
    uint64_t took_us = now_us - mark.since_us + 1;
    uint64_t far_us = PLANTED(R182_QUEUE_COUNTS) ? took_us : round_trip_us;
    stream->needed_bytes = 3 * (stream->moved_bytes - mark.moved_bytes) * far_us / took_us;
}

uint64_t flow_stream_bytes(const struct flow_stream *stream, uint64_t chunk_bytes,
                           uint64_t most_bytes)
{
    uint64_t least = chunk_bytes <= FLOW_FIRST_BYTES / 16 ? FLOW_FIRST_BYTES / 4 : FLOW_FIRST_BYTES;
    uint64_t bytes = stream->needed_bytes > least ? stream->needed_bytes : least;
    return bytes < most_bytes ? bytes : most_bytes;
}
