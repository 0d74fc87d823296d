#include "tools/gateway/http/turns.h"

#include <string.h>

#include "base/buf.h"
#include "base/generic/array.h"

enum {
    GROUPS = 1024, /* two in one group only share a turn */
    SECOND_US = 1000000,
    SHORT_BYTES = 1 << 20,
    BUFFERED_BYTES = 2 << 20, /* so much of a body may only have filled buffers */
    PLACES_MIN = 2,
    PLACE_BYTES = 1 << 20,    /* in a second */
    TRICKLE_BYTES = 32 << 10, /* in a second */
    /* Not earlier: a client with a timeout of 30 s repeats, and what was read of it is wasted. */
    TRICKLE_AFTER_US = 35 * SECOND_US,
    AWAY_US = 25000, /* after so long without a piece, a place is free */
    STUCK_US =
        4 * SECOND_US, /* then one more begins: the others may wait for a chain that is down */
};

enum state { STATE_WAITING, STATE_RUNNING, STATE_AWAY };

struct upload {
    struct gw_turn turn;
    void *whose;
    enum state state;
    uint64_t since_us; /* in that state */
    bool has_place;
    bool is_superseded;    /* its client has given it up, and sent it again */
    uint64_t placed_bytes; /* taken_bytes when it got the place */
};

/* Some thousands wait at most: looking at all of them costs less than keeping them sorted by an
 * order that changes with the time and with every turn. */
struct gw_turns {
    struct upload *uploads;
    size_t count;
    uint32_t capacity;
    uint64_t taken; /* turns, so far */
    /* The last turn of each, as `taken` was; 0: none. First for other pieces, then for places. */
    uint64_t by_address[2][GROUPS];
    uint64_t by_key[2][GROUPS];
    bool has_place_by_object[GROUPS]; /* as has_free_place() has found it */
    uint64_t moved_us;                /* when a place was last taken, or a piece ended */
    double bytes; /* of the pieces that ended in about the second before ended_us */
    uint64_t ended_us;
};

/* The smaller, the earlier; compared in this order. */
struct rank {
    uint64_t newer; /* of the last turns of address and key: who has many addresses gains nothing */
    uint64_t older;
    bool shares_chain;
    int64_t since_us;
};

struct gw_turns *gw_turns_new(void)
{
    return mem_calloc(1, sizeof(struct gw_turns));
}

void gw_turns_free(struct gw_turns *turns)
{
    if (turns != NULL)
        mem_free(turns->uploads);
    mem_free(turns);
}

static struct upload *find(const struct gw_turns *turns, const void *whose)
{
    for (size_t i = 0; i < turns->count; i++)
        if (turns->uploads[i].whose == whose)
            return &turns->uploads[i];
    return NULL;
}

/* The close of the earlier connection cannot show that: it waits behind the unread body. */
static void supersede(struct gw_turns *turns, const struct gw_turn *retry)
{
    for (size_t i = 0; i < turns->count; i++) {
        const struct gw_turn *turn = &turns->uploads[i].turn;
        if (turn->call == retry->call && turn->key == retry->key && turn->retries < retry->retries)
            turns->uploads[i].is_superseded = true;
    }
}

void gw_turns_add(struct gw_turns *turns, const struct gw_turn *turn, void *whose, uint64_t now_us)
{
    if (turn->retries > 0 && turn->call != 0 && turn->taken_bytes == 0)
        supersede(turns, turn);
    struct upload *upload = find(turns, whose);
    if (upload == NULL) {
        turns->uploads =
            array_grow(turns->uploads, turns->count, &turns->capacity, sizeof *turns->uploads);
        upload = &turns->uploads[turns->count++];
        *upload = (struct upload){.whose = whose};
    }
    upload->has_place = upload->has_place && turn->taken_bytes > 0 &&
                        turn->left_bytes > SHORT_BYTES &&
                        turn->taken_bytes < upload->placed_bytes + GW_TURN_BYTES;
    upload->is_superseded = upload->is_superseded && turn->taken_bytes > 0;
    upload->turn = *turn;
    upload->state = STATE_WAITING;
    upload->since_us = now_us;
}

static double recent_bytes(const struct gw_turns *turns, uint64_t now_us)
{
    return turns->bytes * SECOND_US / (double)(SECOND_US + now_us - turns->ended_us);
}

static void count_piece(struct gw_turns *turns, const struct upload *upload, uint64_t now_us)
{
    turns->bytes = recent_bytes(turns, now_us) + upload->turn.bytes;
    turns->ended_us = now_us;
}

/* Forgets the uploads that are away for too long, or have ended. A slow client shows that the
 * cluster could serve more. */
static bool has_free_place(struct gw_turns *turns, uint64_t now_us)
{
    unsigned used = 0;
    memset(turns->has_place_by_object, 0, sizeof turns->has_place_by_object);
    for (size_t i = turns->count; i-- > 0;) {
        struct upload *upload = &turns->uploads[i];
        if (upload->state != STATE_AWAY ||
            (upload->has_place && now_us < upload->since_us + AWAY_US)) {
            used += upload->has_place;
            turns->has_place_by_object[upload->turn.object % GROUPS] |= upload->has_place;
            continue;
        }
        if (upload->has_place)
            count_piece(turns, upload, now_us);
        *upload = turns->uploads[--turns->count];
    }
    return used + 1 <= PLACES_MIN + recent_bytes(turns, now_us) / PLACE_BYTES ||
           now_us >= turns->moved_us + STUCK_US;
}

static bool needs_place(const struct upload *upload)
{
    return !upload->has_place && upload->turn.left_bytes > SHORT_BYTES;
}

/* A client that stalls for a moment loses its place, so on a busy machine many uploads take a few
 * pieces, and those that wait take some without a place. If all of them counted as begun, they
 * would share the cluster for minutes. */
static bool has_begun(const struct upload *upload)
{
    if (!needs_place(upload))
        return upload->turn.taken_bytes > 0;
    return upload->turn.wants_refusal ? upload->turn.taken_bytes > BUFFERED_BYTES
                                      : upload->turn.taken_bytes >= GW_TURN_BYTES;
}

/* What an upload gets for the time that it has waited. */
enum due { DUE_NOTHING, DUE_PIECE, DUE_PLACE, DUE_REFUSAL };

static enum due due_of(const struct upload *upload, uint64_t now_us)
{
    const struct gw_turn *turn = &upload->turn;
    uint64_t waited_us = now_us - upload->since_us;
    if (upload->is_superseded)
        return DUE_REFUSAL;
    if (has_begun(upload))
        return waited_us >= GW_TURN_PATIENCE_US / 2 ? DUE_PLACE : DUE_NOTHING;
    if (turn->wants_refusal) {
        bool is_late = now_us >= turn->begun_us + GW_TURN_PATIENCE_US && waited_us >= STUCK_US;
        return is_late ? DUE_REFUSAL : DUE_NOTHING;
    }
    bool is_behind = turn->left_bytes > GW_IN_SOCKETS_BYTES &&
                     now_us >= turn->begun_us + TRICKLE_AFTER_US &&
                     waited_us * TRICKLE_BYTES / SECOND_US >= turn->bytes;
    return is_behind ? DUE_PIECE : DUE_NOTHING;
}

static struct rank rank_of(const struct gw_turns *turns, const struct upload *upload,
                           uint64_t now_us)
{
    const struct gw_turn *turn = &upload->turn;
    uint64_t address = turns->by_address[needs_place(upload)][turn->address % GROUPS];
    uint64_t key = turns->by_key[needs_place(upload)][turn->key % GROUPS];
    /* Beyond its first turn, an upload counts as a new one. */
    int64_t since_us = turn->taken_bytes >= GW_TURN_BYTES
                           ? (int64_t)upload->since_us
                           : (int64_t)turn->begun_us - (int64_t)turn->retries * GW_TURN_PATIENCE_US;
    bool is_urgent = due_of(upload, now_us) != DUE_NOTHING || upload->has_place;
    return (struct rank){
        .newer = address > key ? address : key,
        .older = address > key ? key : address,
        .shares_chain = !is_urgent && turns->has_place_by_object[turn->object % GROUPS],
        .since_us = is_urgent ? INT64_MIN : since_us,
    };
}

static bool is_before(const struct rank *a, const struct rank *b)
{
    if (a->newer != b->newer)
        return a->newer < b->newer;
    if (a->older != b->older)
        return a->older < b->older;
    if (a->shares_chain != b->shares_chain)
        return b->shares_chain;
    return a->since_us < b->since_us;
}

void *gw_turns_take(struct gw_turns *turns, uint64_t now_us, bool *ret_is_refused)
{
    bool has_place = has_free_place(turns, now_us);
    struct upload *next = NULL;
    struct rank first = {0};
    for (size_t i = 0; i < turns->count; i++) {
        struct upload *upload = &turns->uploads[i];
        if (upload->state != STATE_WAITING ||
            (needs_place(upload) && !has_place && due_of(upload, now_us) == DUE_NOTHING))
            continue;
        struct rank rank = rank_of(turns, upload, now_us);
        if (next == NULL || is_before(&rank, &first)) {
            first = rank;
            next = upload;
        }
    }
    if (next == NULL)
        return NULL;
    enum due due = due_of(next, now_us);
    *ret_is_refused = due == DUE_REFUSAL;
    next->state = STATE_RUNNING;
    next->since_us = now_us;
    if (*ret_is_refused)
        return next->whose;
    bool takes_place = needs_place(next) && due != DUE_PIECE;
    turns->taken++;
    turns->by_address[takes_place][next->turn.address % GROUPS] = turns->taken;
    turns->by_key[takes_place][next->turn.key % GROUPS] = turns->taken;
    if (takes_place) {
        next->has_place = true;
        next->placed_bytes = next->turn.taken_bytes;
        turns->moved_us = now_us;
    }
    return next->whose;
}

void gw_turns_end(struct gw_turns *turns, const void *whose, uint64_t taken_us, uint64_t now_us)
{
    struct upload *upload = find(turns, whose);
    if (upload == NULL)
        return;
    if ((upload->has_place && upload->turn.taken_bytes > BUFFERED_BYTES) ||
        upload->turn.left_bytes <= SHORT_BYTES)
        count_piece(turns, upload, now_us);
    if (upload->has_place)
        turns->moved_us = now_us;
    if (upload->state == STATE_RUNNING && upload->since_us == taken_us) {
        upload->state = STATE_AWAY;
        upload->since_us = now_us;
    }
}
