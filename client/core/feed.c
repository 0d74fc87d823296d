#include "base/contract.h"
#include "base/list.h"
#include "client/core/cl_feed.h"
#include "placement/placement.h"

enum poll_kind { POLL_LONG, POLL_PROBE, POLL_KINDS };

struct cl_poll {
    struct list_node node; /* feed->asked or feed->answered */
    enum poll_kind kind;
    uint64_t round;
    bool is_dropped; /* its chains are free for another; its answer is not needed */
    struct wire_cursor *cursors;
    uint32_t cursors_count;
    enum err err;
    struct text text;
    struct wire_message answer;
};

struct feed_chain {
    struct cl_poll *polls[POLL_KINDS]; /* asked, or answered and not taken */
    uint64_t current_round;            /* the last in which its end was found */
};

struct cl_feed {
    struct buf *bucket;
    struct buf *prefix;
    struct cl_position position;
    struct feed_chain *chains; /* position.chain_count */
    uint64_t round;            /* counts the doubts, from 1 */
    struct list_node asked;
    struct list_node answered; /* oldest first */
    struct cl_poll *taken;
};

struct cl_feed *cl_feed_new(struct slice bucket, struct slice prefix,
                            const struct cl_position *from)
{
    struct cl_feed *feed = mem_calloc(1, sizeof *feed);
    feed->bucket = buf_copy(bucket);
    feed->prefix = buf_copy(prefix);
    feed->position = *from;
    feed->position.next = mem_calloc(from->chain_count, sizeof *from->next);
    for (uint32_t chain = 0; chain < from->chain_count; chain++)
        feed->position.next[chain] = from->next[chain];
    feed->chains = mem_calloc(from->chain_count, sizeof *feed->chains);
    feed->round = 1;
    list_init(&feed->asked);
    list_init(&feed->answered);
    return feed;
}

static void poll_free(struct cl_poll *poll)
{
    if (poll == NULL)
        return;
    list_remove(&poll->node);
    wire_message_release(&poll->answer);
    text_release(&poll->text);
    mem_free(poll->cursors);
    mem_free(poll);
}

void cl_feed_free(struct cl_feed *feed)
{
    if (feed == NULL)
        return;
    LIST_FOREACH_SAFE (node, &feed->asked)
        poll_free(CONTAINER_OF(node, struct cl_poll, node));
    LIST_FOREACH_SAFE (node, &feed->answered)
        poll_free(CONTAINER_OF(node, struct cl_poll, node));
    poll_free(feed->taken);
    buf_unref(feed->bucket);
    buf_unref(feed->prefix);
    mem_free(feed->position.next);
    mem_free(feed->chains);
    mem_free(feed);
}

static void drop(struct cl_feed *feed, struct cl_poll *poll)
{
    if (poll == NULL || poll->is_dropped)
        return;
    poll->is_dropped = true;
    for (uint32_t i = 0; i < poll->cursors_count; i++)
        feed->chains[poll->cursors[i].chain].polls[poll->kind] = NULL;
}

/* An answer of the whole chain that was taken after this would tell what the half tells too. */
static void follow_splits(struct cl_feed *feed, const struct cl_map *map)
{
    struct cl_position *position = &feed->position;
    uint32_t before = position->chain_count;
    for (uint32_t chain = 0; chain < before; chain++) {
        drop(feed, feed->chains[chain].polls[POLL_LONG]);
        drop(feed, feed->chains[chain].polls[POLL_PROBE]);
    }
    position->chain_count = map->chain_count;
    position->next = mem_realloc(position->next, map->chain_count * sizeof *position->next);
    feed->chains = mem_realloc(feed->chains, map->chain_count * sizeof *feed->chains);
    for (uint32_t chain = before; chain < map->chain_count; chain++) {
        bool is_half = chain >= map->chains_founded;
        position->next[chain] =
            is_half ? position->next[pl_split_parent(map->chains_founded, chain)] : 0;
        feed->chains[chain] = (struct feed_chain){0};
    }
}

static bool lacks_poll(const struct cl_feed *feed, uint32_t chain, enum poll_kind kind)
{
    return feed->chains[chain].polls[kind] == NULL &&
           (kind == POLL_LONG || feed->chains[chain].current_round != feed->round);
}

/* For all chains of that tail. Those that have a poll already leave it: otherwise each repair
 * would cut the polls smaller, until every chain had its own. */
static struct cl_poll *poll_new(struct cl_feed *feed, const struct cl_map *map, uint32_t tail,
                                enum poll_kind kind)
{
    uint32_t count = 0;
    for (uint32_t chain = 0; chain < feed->position.chain_count; chain++)
        count += cl_map_tail(map, chain) == tail;
    struct cl_poll *poll = mem_calloc(1, sizeof *poll);
    poll->kind = kind;
    poll->round = feed->round;
    poll->cursors = mem_calloc(count, sizeof *poll->cursors);
    text_init(&poll->text);
    list_append(&feed->asked, &poll->node);
    for (uint32_t chain = 0; chain < feed->position.chain_count; chain++) {
        if (cl_map_tail(map, chain) != tail)
            continue;
        drop(feed, feed->chains[chain].polls[kind]);
        feed->chains[chain].polls[kind] = poll;
        poll->cursors[poll->cursors_count++] =
            (struct wire_cursor){.chain = chain, .next = feed->position.next[chain]};
    }
    return poll;
}

struct cl_poll *cl_feed_ask(struct cl_feed *feed, const struct cl_map *map, uint32_t wait_ms,
                            struct cl_submit *ret_submit)
{
    enum poll_kind kind = wait_ms == 0 ? POLL_PROBE : POLL_LONG;
    if (map->chain_count > feed->position.chain_count)
        follow_splits(feed, map);
    uint32_t chain = 0;
    while (chain < feed->position.chain_count && !lacks_poll(feed, chain, kind))
        chain++;
    if (chain == feed->position.chain_count)
        return NULL;
    struct cl_poll *poll = poll_new(feed, map, cl_map_tail(map, chain), kind);
    *ret_submit = (struct cl_submit){
        .kind = CL_OP_CHANGES,
        .bucket = buf_slice(feed->bucket),
        .key = buf_slice(feed->prefix),
        .bucket_id = feed->position.bucket,
        .history = feed->position.history,
        .cursors = poll->cursors,
        .cursors_count = poll->cursors_count,
        .chain_count = feed->position.chain_count,
        .wait_ms = wait_ms,
    };
    return poll;
}

void cl_feed_answered(struct cl_feed *feed, struct cl_poll *poll, const struct cl_result *result)
{
    poll->err = result->err;
    if (result->err == ERR_OK) {
        struct wire_message answer = {.type = WIRE_CHANGED, .u.changed = *result->changed};
        wire_message_copy(&answer, &poll->answer);
    } else {
        text_append(&poll->text, "%s", result->text);
    }
    list_remove(&poll->node);
    list_append(&feed->answered, &poll->node);
}

/* A long poll and a probe of one tail may both tell the same changes. */
static bool still_counts(const struct cl_feed *feed, const struct cl_poll *poll)
{
    for (uint32_t i = 0; i < poll->cursors_count; i++)
        if (poll->cursors[i].next != feed->position.next[poll->cursors[i].chain])
            return false;
    return !poll->is_dropped && poll->err != ERR_WRONG_EPOCH;
}

static struct cl_news deliver(struct cl_feed *feed, const struct cl_poll *poll)
{
    if (poll->err != ERR_OK)
        return (struct cl_news){.err = poll->err, .text = text_cstr(&poll->text)};
    const struct wire_changed *changed = &poll->answer.u.changed;
    for (uint32_t i = 0; i < changed->cursors_count; i++) {
        uint32_t chain = changed->cursors[i].chain;
        feed->position.next[chain] = changed->cursors[i].next;
        if (poll->round > feed->chains[chain].current_round && !changed->truncated)
            feed->chains[chain].current_round = poll->round;
    }
    return (struct cl_news){
        .text = "", .items = changed->items, .items_count = changed->items_count};
}

bool cl_feed_take(struct cl_feed *feed, struct cl_news *ret_news)
{
    if (list_is_empty(&feed->answered))
        return false;
    struct cl_poll *poll = CONTAINER_OF(feed->answered.next, struct cl_poll, node);
    list_remove(&poll->node);
    poll_free(feed->taken);
    feed->taken = poll;
    *ret_news = still_counts(feed, poll) ? deliver(feed, poll) : (struct cl_news){.text = ""};
    drop(feed, poll);
    return true;
}

uint64_t cl_feed_doubt(struct cl_feed *feed)
{
    return ++feed->round;
}

bool cl_feed_was_current(const struct cl_feed *feed, uint64_t round)
{
    for (uint32_t chain = 0; chain < feed->position.chain_count; chain++)
        if (feed->chains[chain].current_round < round)
            return false;
    return feed->position.chain_count > 0;
}

bool cl_feed_is_current(const struct cl_feed *feed)
{
    return cl_feed_was_current(feed, feed->round);
}

const struct cl_position *cl_feed_position(const struct cl_feed *feed)
{
    return &feed->position;
}
