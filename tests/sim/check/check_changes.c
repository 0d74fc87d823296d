/* Watchers of a topic's bucket, on the library's own feed (R56). A watch is told each acknowledged
 * change once and in the order of its key, and nothing that did not happen. What it is not told,
 * the listing after its beginning shows. It ends early only where histories are cut short. */
#include <string.h>

#include "base/contract.h"
#include "base/features.h"
#include "chainnode/core/read/feed_cursor.h"
#include "client/core/cl_feed.h"
#include "config_master/core/state/cm_state.h"
#include "tests/sim/check/check_transactions.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/deletion/orders.h"
#include "tests/sim/event/events.h"
#include "tests/sim/workload/topic.h"
#include "tests/sim/workload/workload.h"
#include "wire/generation.h"

enum { WATCHERS_MAX = 2, POLLS_MAX = 32, LOOK_US = 60000, DOZE_US = 4000000, WAIT_MS_MAX = 1500 };

struct update {
    struct update *older; /* of the same key */
    uint8_t kind;         /* enum wire_change_kind */
    uint64_t size;        /* of a PUT */
    uint64_t called_us;
    uint64_t returned_us;
    enum err outcome;
    struct origin version;
    const struct txn *txn; /* NULL: it is no part of a transaction */
    uint32_t txn_key;
    const struct watch *told_to; /* while that one is judged */
};

struct told {
    struct told *older;
    struct wire_change change; /* without its key */
};

struct watch {
    struct watch *older;
    uint64_t history;
    uint64_t opened_us;   /* it asked for the history */
    uint64_t closed_us;   /* UINT64_MAX while it is open */
    uint64_t begun_us;    /* it had found the ends of all chains; 0: never */
    uint64_t complete_us; /* it has all that was acknowledged before; 0: it ended early */
    bool had_bare_cursor; /* one without an epoch, from a tail below feature level 10 */
    struct origin listed[TOPIC_KEYS];
    struct origin first[TOPIC_KEYS];
    struct told *told[TOPIC_KEYS];
};

struct asked {
    struct watcher *watcher;
    struct cl_poll *poll; /* NULL: free */
};

struct watcher {
    struct actor actor;
    struct watch *watch;
    struct cl_feed *feed; /* NULL: between two watches */
    struct asked asked[POLLS_MAX];
    uint32_t asked_count;
    uint64_t opening_us;
    uint64_t last_us; /* not 0: it reads to the end since then */
};

static struct {
    struct watcher *watchers[WATCHERS_MAX];
    uint32_t watcher_count;
    struct watch *watches;
    struct update *updates[TOPIC_KEYS];
    uint64_t dropped_us;   /* somebody first asked to drop the history; 0: never */
    uint64_t last_history; /* of the bucket, in the end */
} all;

/* TOPIC_KEYS: none of them. */
static uint32_t key_number(struct slice key)
{
    uint32_t number = 0;
    while (number < TOPIC_KEYS && !slice_equal(key, topic_key(number)))
        number++;
    return number;
}

static bool has_versions(void)
{
    return topic_world()->options.topic == &topic_retention;
}

static void fail(uint32_t key, struct origin version, const char *what)
{
    world_fail(topic_world(), "the change %llu.%llu of k%u %s", (unsigned long long)version.epoch,
               (unsigned long long)version.lsn, key, what);
}

/* ---- what was done ---- */

static uint8_t kind_of(const struct cl_submit *submit)
{
    static const uint8_t of_step[WIRE_PUT_RESTORE + 1] = {
        [WIRE_PUT_VALUE] = WIRE_CHANGE_PUT,
        [WIRE_PUT_RESTAMP] = WIRE_CHANGE_RESTAMPED,
        [WIRE_PUT_PROTECT] = WIRE_CHANGE_PROTECTED,
        [WIRE_PUT_APPEND] = WIRE_CHANGE_APPENDED,
    };
    if (submit->kind != CL_OP_DELETE)
        return submit->kind == CL_OP_PUT ? of_step[submit->step] : WIRE_CHANGE_NONE;
    if (!origin_is_none(submit->id))
        return WIRE_CHANGE_REMOVED;
    return has_versions() ? WIRE_CHANGE_MARKED : WIRE_CHANGE_DELETED;
}

struct update *changes_called(const struct cl_submit *submit)
{
    if (submit->admin_op == WIRE_ADMIN_BUCKET_HISTORY && submit->a == 0 && all.dropped_us == 0)
        all.dropped_us = topic_world()->now_us;
    uint32_t key = key_number(submit->key);
    if (key == TOPIC_KEYS || kind_of(submit) == WIRE_CHANGE_NONE ||
        !slice_equal(submit->bucket, slice_of_text(TOPIC_BUCKET)))
        return NULL;
    struct update *update = topic_alloc(sizeof *update);
    *update = (struct update){.older = all.updates[key],
                              .kind = kind_of(submit),
                              .size = submit->size,
                              .called_us = topic_world()->now_us};
    all.updates[key] = update;
    return update;
}

void changes_note_txn(struct update *update, const struct txn *txn, uint32_t key)
{
    update->txn = txn;
    update->txn_key = key;
}

void changes_returned(struct update *update, const struct cl_result *result)
{
    update->returned_us = topic_world()->now_us;
    update->outcome = result->err;
    update->version = result->version;
}

/* ---- watching ---- */

static void look(void *self);
static void open_watch(void *self);

static void poll_answered(void *context, const struct cl_effect *effect)
{
    struct asked *asked = context;
    cl_feed_answered(asked->watcher->feed, asked->poll, &effect->result);
    asked->poll = NULL;
    asked->watcher->asked_count--;
}

static void ask(struct watcher *watcher, uint32_t wait_ms)
{
    struct world *world = topic_world();
    struct sim_process *client = process_find(world, SIM_CLIENT, world->options.clients);
    for (struct asked *asked = watcher->asked; asked < watcher->asked + POLLS_MAX; asked++) {
        struct cl_submit submit;
        if (asked->poll != NULL)
            continue;
        asked->poll = cl_feed_ask(watcher->feed, sim_client_map(client), wait_ms, &submit);
        if (asked->poll == NULL)
            return;
        for (uint32_t i = 0; i < submit.cursors_count; i++) {
            uint64_t next = submit.cursors[i].next;
            if (next != 0 && cn_cursor_number(next) == next)
                watcher->watch->had_bare_cursor = true;
        }
        asked->watcher = watcher;
        watcher->asked_count++;
        submit.deadline_us = TOPIC_DEADLINE_US;
        submit.limit = topic_once_in(3) ? (uint32_t)topic_draw(1, 4) : 0;
        sim_client_submit(client, &submit, poll_answered, asked);
    }
}

static void hear(struct watch *watch, const struct wire_change *change)
{
    uint32_t key = key_number(change->key);
    if (key == TOPIC_KEYS) {
        world_fail(topic_world(), "a watcher is told of a key without its prefix");
        return;
    }
    if (watch->told[key] == NULL)
        watch->first[key] = change->version;
    else if (origin_compare(watch->told[key]->change.version, change->version) >= 0)
        fail(key, change->version, "is told twice, or after a later one");
    struct told *told = topic_alloc(sizeof *told);
    *told = (struct told){.older = watch->told[key], .change = *change};
    told->change.key = slice_of(NULL, 0);
    watch->told[key] = told;
}

static void close_watch(void *self)
{
    struct watcher *watcher = self;
    if (watcher->asked_count > 0) {
        actor_pause(self, LOOK_US, close_watch);
        return;
    }
    cl_feed_free(watcher->feed);
    watcher->feed = NULL;
    watcher->watch->closed_us = topic_world()->now_us;
    actor_rest(self, open_watch);
}

static void listed(void *self, const struct cl_effect *effect)
{
    const struct watcher *watcher = self;
    for (uint32_t i = 0; effect->result.err == ERR_OK && i < effect->result.items_count; i++) {
        uint32_t key = key_number(effect->result.items[i].key);
        if (key < TOPIC_KEYS && !has_versions()) /* there a removal uncovers an older one */
            watcher->watch->listed[key] = effect->result.items[i].version;
    }
    look(self);
}

/* R158. A restore records a restart that nobody ordered if it gives up a node (R164). Nothing tells
 * whether a cursor without an epoch is from before a restart. */
static bool may_be_ended_by_restart(const struct watch *watch)
{
    bool is_bare = watch->had_bare_cursor && orders_features() >= FEATURES_CURSOR_EPOCHS;
    if (excused(EXCUSE_RESTART_WATCH, any_restarted_since(watch->opened_us)))
        return true;
    for (uint32_t chain = 0; orders_chain(chain) != NULL; chain++) {
        for (uint32_t i = 0; i < orders_chain(chain)->restarts_count; i++) {
            const struct wire_restart *restart = &orders_chain(chain)->restarts[i];
            bool is_of_restore = restart->position.epoch < wire_generation_start(restart->epoch);
            if (excused(EXCUSE_UNDATED_WATCH, is_bare || is_of_restore))
                return true;
        }
    }
    return false;
}

/* False: the history is gone. */
static bool take_news(struct watcher *watcher)
{
    struct world *world = topic_world();
    struct cl_news news;
    while (cl_feed_take(watcher->feed, &news)) {
        for (uint32_t i = 0; i < news.items_count; i++)
            hear(watcher->watch, &news.items[i]);
        if (news.err != ERR_OK)
            world_trace(world, "watcher: %s", news.text);
        if (news.err != ERR_HISTORY_GONE)
            continue;
        if (!world->options.short_history &&
            !excused(EXCUSE_NODE_CLOCK, world->was_ahead[SIM_NODE]) &&
            !may_be_ended_by_restart(watcher->watch))
            world_fail(world, "a history is gone that was neither old nor long");
        return false;
    }
    return true;
}

static void look(void *self)
{
    struct watcher *watcher = self;
    if (!take_news(watcher)) {
        close_watch(self);
    } else if (!cl_feed_is_current(watcher->feed)) {
        ask(watcher, 0);
        actor_pause(self, LOOK_US / 4, look);
    } else if (watcher->watch->begun_us == 0) {
        watcher->watch->begun_us = topic_world()->now_us;
        actor_submit(self, &(struct cl_submit){.kind = CL_OP_LIST, .limit = 1000}, listed);
    } else if (topic_is_running()) {
        ask(watcher, (uint32_t)topic_draw(1, WAIT_MS_MAX));
        actor_pause(self, topic_once_in(100) ? DOZE_US : LOOK_US, look);
    } else {
        watcher->watch->complete_us = watcher->last_us;
    }
}

static void history_kept(void *self, const struct cl_effect *effect)
{
    struct watcher *watcher = self;
    if (effect->result.err != ERR_OK || effect->result.admin->buckets[0].history == 0) {
        actor_rest(self, open_watch);
        return;
    }
    const struct wire_bucket_info *bucket = effect->result.admin->buckets;
    const struct cl_position from = {.bucket = bucket->bucket, .history = bucket->history};
    watcher->feed = cl_feed_new(slice_of_text(TOPIC_BUCKET), slice_of_text("k"), &from);
    watcher->watch = topic_alloc(sizeof *watcher->watch);
    watcher->watch->history = bucket->history;
    watcher->watch->opened_us = watcher->opening_us;
    watcher->watch->closed_us = UINT64_MAX;
    watcher->watch->older = all.watches;
    all.watches = watcher->watch;
    look(self);
}

static void open_watch(void *self)
{
    const struct cl_submit keep = {
        .kind = CL_OP_ADMIN, .admin_op = WIRE_ADMIN_BUCKET_HISTORY, .a = 1};
    struct watcher *watcher = self;
    watcher->opening_us = topic_world()->now_us;
    actor_submit(self, &keep, history_kept);
}

/* Some begin before the faults, some among them. */
void changes_begin(uint32_t watchers)
{
    PRE(watchers <= WATCHERS_MAX);
    all.watcher_count = watchers;
    for (uint32_t i = 0; i < watchers; i++) {
        all.watchers[i] = actor_new(sizeof(struct watcher));
        actor_pause(&all.watchers[i]->actor, topic_once_in(2) ? 400000 : DOZE_US, open_watch);
    }
}

void changes_read_all(void)
{
    for (uint32_t i = 0; i < all.watcher_count; i++) {
        if (all.watchers[i]->feed == NULL)
            continue;
        all.watchers[i]->last_us = topic_world()->now_us;
        cl_feed_doubt(all.watchers[i]->feed);
        look(all.watchers[i]);
    }
}

/* ---- judgement ---- */

static bool fits(const struct update *update, const struct wire_change *change)
{
    return update->kind == change->kind &&
           (change->kind != WIRE_CHANGE_PUT || update->size == change->size);
}

/* Such an update may be lost, run again, or take effect although it has failed. The watch owes all
 * later ones, or has to end with an error. */
static bool may_be_given_up(const struct watch *watch, uint32_t key, const struct update *update)
{
    return restarted_between(topic_place(topic_key(key)), update->called_us, watch->closed_us);
}

/* The acknowledged update of that version, else one without an answer that explains no other. */
static struct update *cause_of(const struct watch *watch, uint32_t key,
                               const struct wire_change *change)
{
    struct update *unknown = NULL;
    for (struct update *update = all.updates[key]; update != NULL; update = update->older) {
        if (update->outcome == ERR_OK && origin_compare(update->version, change->version) == 0)
            return fits(update, change) ? update : NULL;
        /* A transaction need not report the versions of its parts. */
        bool has_no_version = update->outcome == ERR_OUTCOME_UNKNOWN ||
                              (update->outcome == ERR_OK && origin_is_none(update->version)) ||
                              may_be_given_up(watch, key, update);
        if (has_no_version && update->told_to != watch && fits(update, change))
            unknown = update;
    }
    return unknown;
}

static bool is_later(struct origin version, struct origin than)
{
    return !origin_is_none(than) && origin_compare(version, than) > 0;
}

static bool is_owed(const struct watch *watch, uint32_t key, const struct update *update)
{
    /* A tail may hear later than its head that the history was dropped, and answer until then. */
    if (watch->history != all.last_history && all.dropped_us != 0 &&
        excused(EXCUSE_DROPPED_FEED, update->returned_us >= all.dropped_us))
        return false;
    const struct told *last = watch->told[key];
    bool is_after_beginning = (watch->begun_us != 0 && update->called_us > watch->begun_us) ||
                              is_later(update->version, watch->first[key]) ||
                              is_later(update->version, watch->listed[key]);
    bool is_before_end = update->returned_us < watch->complete_us ||
                         (last != NULL && is_later(last->change.version, update->version));
    return update->outcome == ERR_OK && is_after_beginning && is_before_end &&
           !may_be_given_up(watch, key, update) &&
           (update->txn == NULL || !txn_may_lose_share(update->txn, update->txn_key));
}

static void check_key(const struct watch *watch, uint32_t key)
{
    for (const struct told *told = watch->told[key]; told != NULL; told = told->older) {
        struct update *cause = cause_of(watch, key, &told->change);
        if (cause == NULL)
            fail(key, told->change.version, "was told and did not happen");
        else
            cause->told_to = watch;
    }
    for (const struct update *update = all.updates[key]; update != NULL; update = update->older)
        if (update->told_to != watch && is_owed(watch, key, update))
            fail(key, update->version, "was acknowledged and not told");
}

void changes_check(void)
{
    const struct cm_state *state = verify_leader_state(topic_world());
    all.last_history = cm_state_bucket(state, slice_of_text(TOPIC_BUCKET))->history;
    for (const struct watch *watch = all.watches; watch != NULL; watch = watch->older)
        for (uint32_t key = 0; key < TOPIC_KEYS; key++)
            check_key(watch, key);
}

void changes_release(void)
{
    for (uint32_t i = 0; i < all.watcher_count; i++)
        cl_feed_free(all.watchers[i]->feed);
    memset(&all, 0, sizeof all);
}
