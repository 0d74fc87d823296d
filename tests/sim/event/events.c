#include "tests/sim/event/events.h"

#include <string.h>

#include "base/contract.h"
#include "config_master/core/state/cm_state.h"
#include "tests/sim/coding/coding.h"

enum {
    POLL_US = 50000,
    ANSWER_US = 1500000,
    PATIENCE_US = 4000000, /* for an event that cannot begin; then it is the other one's turn */
};

static const struct event_kind *const kinds[COVERAGE_EVENTS] = {
    [COVERAGE_FAILOVER] = &event_failover,     [COVERAGE_POWER_CUT] = &event_power_cut,
    [COVERAGE_CORRUPTION] = &event_corruption, [COVERAGE_FULL_DISK] = &event_full_disk,
    [COVERAGE_DRAIN] = &event_drain,           [COVERAGE_SPLIT] = &event_split,
    [COVERAGE_UPGRADE] = &event_upgrade,       [COVERAGE_BUCKET_RECREATED] = &event_recreate,
    [COVERAGE_RESTORE] = &event_restore,       [COVERAGE_RESTART_FROM] = &event_restart_from,
    [COVERAGE_ROLLBACK] = &event_rollback,
};

static struct {
    struct world *world;
    struct prng prng;
    struct coverage coverage;
    bool has_pair;
    enum coverage_event pair[2];
    uint32_t turn;            /* even: the first of the pair is next; odd: the second */
    uint64_t turn_us;         /* since when that one is tried */
    bool has_ended;           /* the time of faults */
    bool is_polling;          /* for the end of events in progress */
    bool second_awaits_first; /* the second of the pair begins once the first has been noted */
} events;

uint64_t events_draw(uint64_t low, uint64_t high)
{
    return prng_between(&events.prng, low, high);
}

bool events_once_in(uint64_t of)
{
    return prng_once_in(&events.prng, of);
}

struct sim_process *events_pick_node(void)
{
    uint32_t id = (uint32_t)events_draw(1, events.world->options.nodes);
    return process_find(events.world, SIM_NODE, id);
}

void events_submit(struct cl_submit submit, sim_done *done, void *context)
{
    uint32_t clients = events.world->options.clients;
    struct sim_process *client =
        process_find(events.world, SIM_CLIENT, (uint32_t)events_draw(1, clients));
    if (client == events.world->alone)
        client = process_find(events.world, SIM_CLIENT, clients);
    if (submit.deadline_us == 0)
        submit.deadline_us = ANSWER_US;
    sim_client_submit(client, &submit, done, context);
}

bool events_include(enum coverage_event event)
{
    return events.has_pair && (events.pair[0] == event || events.pair[1] == event);
}

bool events_include_restore(void)
{
    return events_include(COVERAGE_RESTORE) || events_include(COVERAGE_ROLLBACK);
}

/* ---- counting ---- */

static void poll(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    const struct cm_state *state = verify_leader_state(world);
    if (state != NULL && state->quotas_version != 0)
        coverage_use(&events.coverage, COVERAGE_QUOTAS);
    if (stripes_coded() > 0 && !coding_is_off(world))
        coverage_use(&events.coverage, COVERAGE_CODING);
    events.is_polling = false;
    for (enum coverage_event event = 0; event < COVERAGE_EVENTS; event++) {
        if (events.coverage.in_progress[event] == 0)
            continue;
        bool is_over = kinds[event]->is_over(world);
        while (is_over && events.coverage.in_progress[event] > 0)
            coverage_end(&events.coverage, event);
        events.is_polling = events.is_polling || !is_over;
    }
    if (events.is_polling)
        world_plan(world, POLL_US, poll, NULL, 0);
}

static void take_turn(struct world *world, void *subject, uint64_t turn);

void events_note(enum coverage_event event)
{
    coverage_begin(&events.coverage, event);
    if (!events.is_polling)
        world_plan(events.world, POLL_US, poll, NULL, 0);
    events.is_polling = true;
    if (events.second_awaits_first && event == events.pair[0]) {
        events.second_awaits_first = false;
        world_plan(events.world, events_draw(1, 2 * POLL_US), take_turn, NULL, events.turn);
    }
}

static enum coverage_feature feature_of(const struct cl_submit *submit)
{
    if (submit->kind == CL_OP_TRANSACTION)
        return COVERAGE_TRANSACTIONS;
    if (submit->bucket.length > 0 &&
        memchr(submit->bucket.data, '@', submit->bucket.length) != NULL)
        return COVERAGE_SNAPSHOTS;
    if (submit->kind == CL_OP_CHANGES)
        return COVERAGE_WATCHES;
    if (submit->kind == CL_OP_LOCK || submit->kind == CL_OP_FENCE)
        return COVERAGE_LOCKS;
    if (submit->step == WIRE_PUT_APPEND)
        return COVERAGE_APPENDS;
    if (submit->source_id.length > 0)
        return COVERAGE_IMPORTS;
    if (submit->protection != 0)
        return COVERAGE_OBJECT_LOCK;
    if (!id128_is_none(submit->multi))
        return COVERAGE_MULTIPART;
    if (submit->versions || !origin_is_none(submit->id))
        return COVERAGE_VERSIONS;
    bool is_object = submit->kind == CL_OP_PUT || submit->kind == CL_OP_GET;
    return is_object ? COVERAGE_OBJECTS : COVERAGE_FEATURES;
}

void events_note_operation(const struct cl_submit *submit)
{
    enum coverage_feature feature = feature_of(submit);
    if (feature != COVERAGE_FEATURES)
        coverage_use(&events.coverage, feature);
}

/* ---- the schedule ---- */

/* A pair that is slow to stage is completed after the time of faults. */
static bool is_schedule_over(void)
{
    return events.has_ended && events.turn >= 2;
}

static void next_turn(struct world *world, bool has_begun)
{
    bool was_first = events.turn++ % 2 == 0;
    uint64_t pause_us = events_draw(1, was_first ? 1500000 : 3000000);
    /* Many events take effect only some time after their operator has started. */
    if (was_first && has_begun && events_once_in(2)) {
        events.second_awaits_first = events.coverage.in_progress[events.pair[0]] == 0;
        pause_us = events.second_awaits_first ? PATIENCE_US : events_draw(1, 2 * POLL_US);
    }
    events.turn_us = world->now_us + pause_us;
    world_plan(world, pause_us, take_turn, NULL, events.turn);
}

static void take_turn(struct world *world, void *subject, uint64_t turn)
{
    (void)subject;
    if (turn != events.turn || is_schedule_over())
        return;
    events.second_awaits_first = false;
    const struct event_kind *kind = kinds[events.pair[turn % 2]];
    bool has_begun = kind->begin(world);
    if (!has_begun && kind->is_busy != NULL && kind->is_busy())
        events.turn_us = world->now_us; /* it follows as soon as its operator has finished */
    if (has_begun || world->now_us > events.turn_us + PATIENCE_US)
        next_turn(world, has_begun);
    else
        world_plan(world, POLL_US, take_turn, NULL, turn);
}

void events_init(struct world *world)
{
    memset(&events, 0, sizeof events);
    events.world = world;
    prng_init(&events.prng, world->options.seed ^ 0x6576656e7473u);
    coverage_init(&events.coverage, EVENTS_FEATURES, COVERAGE_ALL_EVENTS);
    events.has_pair = world->options.events != 0;
    if (!events.has_pair)
        return;
    /* From an empty table: a seed tells the same story whatever ran before it. */
    coverage_draw(&events.coverage, world->options.events, prng_next(&events.prng), &events.pair[0],
                  &events.pair[1]);
    world_trace(world, "events: %s, then %s", coverage_event_name(events.pair[0]),
                coverage_event_name(events.pair[1]));
    for (enum coverage_event event = 0; event < COVERAGE_EVENTS; event++)
        if (events_include(event) && kinds[event]->init != NULL)
            kinds[event]->init(world);
}

void events_begin(struct world *world)
{
    if (!events.has_pair)
        return;
    uint64_t pause_us = events_draw(300000, 2000000);
    events.turn_us = world->now_us + pause_us;
    world_plan(world, pause_us, take_turn, NULL, 0);
}

void events_end(void)
{
    events.has_ended = true;
}

bool events_hold_faults(void)
{
    return events.has_pair && (events.has_ended || restore_needs_quiet(events.world) ||
                               rollback_needs_quiet(events.world));
}

bool events_are_finished(struct text *ret_pending)
{
    text_clear(ret_pending);
    for (enum coverage_event event = 0; event < COVERAGE_EVENTS; event++)
        if (events_include(event) && kinds[event]->is_busy != NULL && kinds[event]->is_busy())
            text_append(ret_pending, " %s", coverage_event_name(event));
    return !events.has_pair || (ret_pending->length == 0 && is_schedule_over());
}

void events_release(struct coverage *sum)
{
    for (enum coverage_event event = 0; event < COVERAGE_EVENTS; event++)
        if (kinds[event]->release != NULL)
            kinds[event]->release();
    coverage_merge(sum, &events.coverage);
}
