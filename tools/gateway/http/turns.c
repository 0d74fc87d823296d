#include "tools/gateway/http/turns.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>

#include "tools/gateway/text/encode.h"

enum { GROUPS = 1024 }; /* two in one group only share a turn */

struct waiting {
    struct gw_turn turn;
    void *whose;
};

/* Some thousands wait at most: looking at all of them costs less than keeping them sorted by an
 * order that changes with the time and with every turn. */
struct gw_turns {
    struct waiting *waiting;
    size_t count;
    size_t capacity;
    uint64_t taken;              /* turns, so far */
    uint64_t by_address[GROUPS]; /* the last turn of each, as `taken` was; 0: none */
    uint64_t by_key[GROUPS];
};

/* The smaller, the earlier; compared in this order. */
struct rank {
    uint64_t newer; /* of the last turns of address and key: who has many addresses gains nothing */
    uint64_t older;
    uint64_t moved_us; /* UINT64_MAX: it has patience */
    uint64_t begun_us;
};

struct gw_turns *gw_turns_new(void)
{
    return gw_zalloc(sizeof(struct gw_turns));
}

void gw_turns_free(struct gw_turns *turns)
{
    if (turns != NULL)
        free(turns->waiting);
    free(turns);
}

void gw_turns_add(struct gw_turns *turns, const struct gw_turn *turn, void *whose)
{
    if (turns->count == turns->capacity) {
        turns->capacity = turns->capacity == 0 ? 64 : turns->capacity * 2;
        turns->waiting = realloc(turns->waiting, turns->capacity * sizeof *turns->waiting);
        if (turns->waiting == NULL)
            abort();
    }
    turns->waiting[turns->count++] = (struct waiting){.turn = *turn, .whose = whose};
}

static struct rank rank_of(const struct gw_turns *turns, const struct gw_turn *turn,
                           uint64_t now_us)
{
    uint64_t address = turns->by_address[turn->address % GROUPS];
    uint64_t key = turns->by_key[turn->key % GROUPS];
    bool is_impatient = turn->moved_us + GW_TURN_PATIENCE_US <= now_us;
    return (struct rank){
        .newer = address > key ? address : key,
        .older = address > key ? key : address,
        .moved_us = is_impatient ? turn->moved_us : UINT64_MAX,
        .begun_us = turn->begun_us,
    };
}

static bool is_before(const struct rank *a, const struct rank *b)
{
    if (a->newer != b->newer)
        return a->newer < b->newer;
    if (a->older != b->older)
        return a->older < b->older;
    if (a->moved_us != b->moved_us)
        return a->moved_us < b->moved_us;
    return a->begun_us < b->begun_us;
}

uint64_t gw_turns_delay_us(const struct gw_turns *turns, uint64_t address, uint64_t key,
                           uint64_t now_us)
{
    uint64_t due_us = now_us;
    for (size_t i = 0; i < turns->count; i++) {
        const struct gw_turn *turn = &turns->waiting[i].turn;
        if ((turn->address == address || turn->key == key) &&
            turn->queued_us + GW_TURN_PATIENCE_US < due_us)
            due_us = turn->queued_us + GW_TURN_PATIENCE_US;
    }
    return now_us - due_us;
}

void *gw_turns_take(struct gw_turns *turns, uint64_t now_us)
{
    if (turns->count == 0)
        return NULL;
    size_t next = 0;
    struct rank first = rank_of(turns, &turns->waiting[0].turn, now_us);
    for (size_t i = 1; i < turns->count; i++) {
        struct rank rank = rank_of(turns, &turns->waiting[i].turn, now_us);
        if (is_before(&rank, &first)) {
            first = rank;
            next = i;
        }
    }
    struct waiting taken = turns->waiting[next];
    turns->waiting[next] = turns->waiting[--turns->count];
    turns->taken++;
    turns->by_address[taken.turn.address % GROUPS] = turns->taken;
    turns->by_key[taken.turn.key % GROUPS] = turns->taken;
    return taken.whose;
}
