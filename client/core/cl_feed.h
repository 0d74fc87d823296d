/* A feed: the changes of one bucket in all chains (R56), as a watch delivers them.
 *
 * It keeps a cursor for each chain, says which CHANGES operations (*polls*) are to be submitted,
 * and holds their answers until they are taken. It is as pure as the core, and no part of it: its
 * driver carries polls to the core and results back. One thread at a time.
 *
 * Cursors move only when an answer is taken, and an answer counts only if it begins where the
 * cursors are. So whatever becomes of polls, nothing is skipped or told twice; and the half of a
 * split chain, which begins at the cursor of the whole, cannot pass what is not delivered yet.
 *
 * Each tail has at most one long poll, and one *probe*, which is answered at once. */
#ifndef CATENA_CLIENT_CORE_CL_FEED_H
#define CATENA_CLIENT_CORE_CL_FEED_H

#include "base/text.h"
#include "client/core/cl_core.h"

struct cl_position {
    uint64_t cluster; /* uuid_tag */
    uint64_t name;    /* cl_position_name of the bucket */
    uint64_t bucket;  /* its id */
    uint64_t history; /* of its bucket_info */
    uint32_t chain_count;
    uint64_t *next; /* for each chain: the first change that was not taken */
};

/* Tells the position of another bucket from that of one which was deleted and made again. */
uint64_t cl_position_name(struct slice bucket);
/* One word of letters, digits, '-' and '_'. */
void cl_position_format(const struct cl_position *position, struct text *text);
/* False: it is none, or damaged. Else ret_position->next is the caller's (mem_free). */
bool cl_position_parse(struct slice text, struct cl_position *ret_position);

struct cl_feed;
struct cl_poll;

/* Everything is copied. from->chain_count 0: the feed begins where the chains are, which it knows
 * once probes have made it current. */
struct cl_feed *cl_feed_new(struct slice bucket, struct slice prefix,
                            const struct cl_position *from);
/* With all its polls; their results must not come any more. NULL is allowed. */
void cl_feed_free(struct cl_feed *feed);

/* The next poll that is missing under this map, or NULL; with wait_ms 0 the next probe. The driver
 * adds number and deadline to *ret_submit, which is valid until the poll is answered. */
struct cl_poll *cl_feed_ask(struct cl_feed *feed, const struct cl_map *map, uint32_t wait_ms,
                            struct cl_submit *ret_submit);
/* Once for each poll, whatever the result. */
void cl_feed_answered(struct cl_feed *feed, struct cl_poll *poll, const struct cl_result *result);

struct cl_news {
    enum err err; /* not OK: a poll has failed; no cursor has moved, and it can be asked again */
    const char *text;
    const struct wire_change *items; /* may be none */
    uint32_t items_count;
};
/* The oldest answer, valid until the next one is taken; false: there is none. Polls are missing
 * afterwards. */
bool cl_feed_take(struct cl_feed *feed, struct cl_news *ret_news);

/* From now on the feed is not current until a later probe of each chain has found its end. Returns
 * the round that begins. */
uint64_t cl_feed_doubt(struct cl_feed *feed);
bool cl_feed_is_current(const struct cl_feed *feed);
/* Whether the end of each chain was found in that round or a later one. */
bool cl_feed_was_current(const struct cl_feed *feed, uint64_t round);
/* Behind all that was taken. Valid until the next call. */
const struct cl_position *cl_feed_position(const struct cl_feed *feed);

#endif
