/* Snapshots of the other workloads' buckets (R87 to R96). Users create, lock, list, read and delete
 * them, and list the bucket itself before and after each creation, for check_snapshots.c. One more
 * bucket is emptied and deleted whenever its snapshots allow, and one is restored from them
 * (work_restores.c). In the end every snapshot is read
 * completely and then deleted. */
#include <string.h>

#include "base/contract.h"
#include "base/hash.h"
#include "tests/sim/check/check_snapshots.h"
#include "tests/sim/check/check_transactions.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/coding/coding.h"
#include "tests/sim/event/events.h"
#include "tests/sim/workload/fetch.h"
#include "tests/sim/workload/work_restores.h"
#include "tests/sim/workload/workload.h"
#include "wire/admin.h"
#include "wire/version_id.h"

#define FLEETING_BUCKET "fleeting"

enum {
    USERS = 2,
    BUCKETS_MAX = 6,
    NAME_BYTES = 64,
    READS = 3,       /* after a listing */
    LAST_READS = 24, /* the same, in the end */
    LOCK_MS = 3000,
    PAUSE_US = 400000,
};

enum listing_kind { OBJECTS, VERSIONS, LISTING_KINDS };

struct bucket {
    const char *name;
    enum listing_kind kind; /* of `views`. In a versioned bucket an object can become older. */
    struct view *views;
    bool has_transactions;
};

struct snapshot {
    struct snapshot *older;
    struct bucket *bucket;
    char name[NAME_BYTES];
    char pinned[NAME_BYTES]; /* with its id: a duplicate request may use the name again */
    uint64_t id;
    uint64_t called_us;
    uint64_t created_us; /* 0: it is not known to exist */
    uint64_t deleted_us; /* 0: its deletion is not acknowledged */
    bool may_be_deleted;
    uint64_t locked_until_ms;
    struct view *views[LISTING_KINDS]; /* as first listed */
    struct txn *txn;
};

struct user {
    struct fetcher fetcher;
    struct snapshot *snapshot;
    enum listing_kind kind;
    struct view *view; /* NULL after a listing that failed */
    actor_step *after_listing;
    uint32_t next_read;
    uint32_t reads_left;
    const struct wire_list_item *item; /* being read; NULL: a key that the snapshot lacks */
    bool is_last;
};

static struct {
    struct bucket buckets[BUCKETS_MAX];
    uint32_t bucket_count;
    struct snapshot *snapshots;
    uint32_t snapshot_count;
    uint32_t fleeting_steps;
    char fleeting_key[NAME_BYTES];
} all;

static void act(void *self);

static void rest(void *self)
{
    actor_rest(self, act);
}

static uint64_t wall_ms(void)
{
    return SIM_WALL_MS + topic_world()->now_us / 1000;
}

static struct cl_submit order(enum wire_admin_op op, const char *name)
{
    return (struct cl_submit){
        .kind = CL_OP_ADMIN, .admin_op = op, .bucket = slice_of_text(name), .wall_ms = wall_ms()};
}

static void add_view(struct bucket *bucket, struct view *view)
{
    view->next = bucket->views;
    bucket->views = view;
}

/* A read may fail during faults, but not by saying that the snapshot or its bytes are gone. A
 * restart may lose its chain's cut (R140). `key` is empty for a listing, which needs all chains. */
static void note_failure(const struct user *user, struct slice key, enum err err)
{
    struct place place = place_of(user->snapshot->pinned, key);
    uint64_t since_us = user->snapshot->called_us;
    coding_note_outdated_stubs(topic_world());
    bool is_restarted =
        key.length == 0 ? any_restarted_since(since_us) : restarted_since(place, since_us);
    if (excused(EXCUSE_RESTART_SNAPSHOT, is_restarted) ||
        (key.length > 0 && is_chunk_given_up(place, err)))
        return;
    /* Rolled-back masters answer until they hear a node (R153). */
    bool is_gone =
        (err == ERR_NO_BUCKET && !excused(EXCUSE_ROLLED_BACK_ANSWER, rollback_has_all_masters())) ||
        (err == ERR_NOT_FOUND &&
         !excused(EXCUSE_CORRUPT_SNAPSHOT,
                  events_include(COVERAGE_CORRUPTION) || topic_world()->options.second_faults));
    if (!user->snapshot->may_be_deleted && (is_gone || user->is_last)) {
        world_fail(topic_world(), "%s was not deleted, but cannot be read: %s",
                   user->snapshot->pinned, err_name(err));
    }
}

/* ---- listing ---- */

static void page_listed(void *self, const struct cl_effect *effect);

static void list_page(struct user *user)
{
    const struct view *view = user->view;
    struct cl_submit list = {.kind = CL_OP_LIST,
                             .bucket = slice_of_text(view->name),
                             .versions = user->kind == VERSIONS,
                             .want_meta = true,
                             .limit = topic_once_in(2) ? 1000 : (uint32_t)topic_draw(1, 5)};
    if (view->count > 0) {
        list.start_after = view->items[view->count - 1].key;
        list.after_multi = list.versions ? view->items[view->count - 1].multi : (struct id128){0};
    }
    actor_submit(&user->fetcher.actor, &list, page_listed);
}

static void page_listed(void *self, const struct cl_effect *effect)
{
    struct user *user = self;
    const struct cl_result *page = &effect->result;
    if (page->err != ERR_OK && user->view->name == user->snapshot->pinned) {
        note_failure(user, slice_of(NULL, 0), page->err);
    }
    if (page->err != ERR_OK || workload_list_may_lack(topic_world(), user->view->from_us)) {
        user->view = NULL;
        user->after_listing(user);
        return;
    }
    for (uint32_t i = 0; i < page->items_count; i++) {
        view_add(user->view, &page->items[i]);
    }
    user->view->until_us = topic_world()->now_us;
    if (page->truncated) {
        list_page(user);
    } else {
        user->after_listing(user);
    }
}

static void list(struct user *user, const char *name, enum listing_kind kind, actor_step *next)
{
    user->kind = kind;
    user->after_listing = next;
    user->view = topic_alloc(sizeof *user->view);
    user->view->name = name;
    user->view->from_us = topic_world()->now_us;
    list_page(user);
}

/* ---- reading ---- */

static void read_next(struct user *user);

bool workload_snapshot_may_hide(const struct world *world, uint64_t called_us, enum err err)
{
    return err == ERR_NO_KEY && workload_list_may_lack(world, called_us);
}

static void fetched(void *self, enum err err, struct slice bytes)
{
    struct user *user = self;
    const struct wire_list_item *item = user->item;
    /* The checksum of an object with parts is not that of its bytes. Its chunks have their own. */
    if (err != ERR_OK) {
        note_failure(user, item->key, err);
    } else if (bytes.length != item->size ||
               (item->part_count == 0 && checksum_bytes(bytes) != item->checksum)) {
        world_fail(topic_world(), "%s: %.*s has other bytes than were listed", user->view->name,
                   (int)item->key.length, (const char *)item->key.data);
    }
    read_next(user);
}

static void object_read(void *self, const struct cl_effect *effect)
{
    struct user *user = self;
    const struct actor *actor = self;
    enum err err = effect->result.err;
    if (err != ERR_OK && err != ERR_NO_KEY) {
        note_failure(user, actor->submit.key, err);
    } else if (!workload_snapshot_may_hide(topic_world(), actor->called_us, err)) {
        view_expect_read(user->view, actor->submit.key, user->item, &effect->result);
    }
    if (err == ERR_OK && user->item != NULL) {
        fetch(self, effect, fetched);
    } else {
        read_next(user);
    }
}

/* Goes round the listed items and one more key, which the snapshot may lack. */
static void read_next(struct user *user)
{
    const struct view *view = user->view;
    if (user->reads_left-- == 0) {
        rest(user);
        return;
    }
    struct cl_submit get = {.kind = CL_OP_GET, .bucket = slice_of_text(view->name)};
    uint32_t index = user->next_read++ % (view->count + 1);
    if (index == view->count) {
        const struct view *other = user->snapshot->bucket->views;
        bool is_empty = other == NULL || other->count == 0;
        get.key = is_empty ? topic_key(0) : other->items[topic_draw(0, other->count - 1)].key;
        user->item = view_find(view, get.key);
    } else {
        user->item = &view->items[index];
        get.key = user->item->key;
        if (user->kind == VERSIONS) {
            get.id = wire_id_of(
                wire_id_of_new(wire_id_turned_back(user->item->multi), user->item->version_kind));
        }
    }
    actor_submit(&user->fetcher.actor, &get, object_read);
}

static void note_first_listing(struct snapshot *snapshot, enum listing_kind kind, struct view *view)
{
    snapshot->views[kind] = view;
    if (kind == snapshot->bucket->kind) {
        add_view(snapshot->bucket, view);
    }
    if (snapshot->views[OBJECTS] != NULL && snapshot->views[VERSIONS] != NULL) {
        views_expect_newest(snapshot->views[OBJECTS], snapshot->views[VERSIONS]);
    }
    if (kind == OBJECTS && snapshot->txn != NULL) {
        txn_record_listing(snapshot->txn, slice_of_text(snapshot->bucket->name), view->items,
                           view->count, true);
    }
}

static void snapshot_listed(void *self)
{
    struct user *user = self;
    struct snapshot *snapshot = user->snapshot;
    struct view *view = user->view;
    if (view == NULL) {
        rest(user);
        return;
    }
    view->from_us = snapshot->called_us;
    view->until_us = snapshot->created_us;
    if (snapshot->views[user->kind] == NULL) {
        note_first_listing(snapshot, user->kind, view);
    } else {
        views_expect_equal(snapshot->views[user->kind], view);
    }
    uint32_t reads = user->is_last ? LAST_READS : READS;
    user->reads_left = reads <= view->count ? reads : view->count + 1;
    user->next_read = (uint32_t)topic_draw(0, view->count);
    read_next(user);
}

static void inspect(struct user *user)
{
    bool wants_versions = topic_once_in(user->snapshot->bucket->kind == VERSIONS ? 2 : 8);
    list(user, user->snapshot->pinned, wants_versions ? VERSIONS : OBJECTS, snapshot_listed);
}

/* ---- creating ---- */

static void listed_after(void *self)
{
    struct user *user = self;
    if (user->view != NULL) {
        add_view(user->snapshot->bucket, user->view);
    }
    inspect(user);
}

static void created(void *self, const struct cl_effect *effect)
{
    struct user *user = self;
    struct snapshot *snapshot = user->snapshot;
    enum err err = effect->result.err;
    world_trace(topic_world(), "snapshot %s: %s %s", snapshot->name, err_name(err),
                effect->result.text);
    bool was_lookup = user->fetcher.actor.submit.admin_op == WIRE_ADMIN_BUCKET_GET;
    if (!was_lookup && (err == ERR_OUTCOME_UNKNOWN || err == ERR_EXISTS)) {
        const struct cl_submit lookup = order(WIRE_ADMIN_BUCKET_GET, snapshot->name);
        actor_submit(self, &lookup, created);
        return;
    }
    if (err != ERR_OK) {
        rest(user);
        return;
    }
    const struct wire_admin_reply *reply = effect->result.admin;
    snapshot->created_us = topic_world()->now_us;
    snapshot->id = was_lookup ? reply->snapshots[0].id : reply->value;
    text_format(snapshot->pinned, NAME_BYTES, "%s~%llu", snapshot->name,
                (unsigned long long)snapshot->id);
    if (snapshot->txn != NULL) {
        txn_return(snapshot->txn, ERR_OK);
    }
    list(user, snapshot->bucket->name, snapshot->bucket->kind, listed_after);
}

static void listed_before(void *self)
{
    struct user *user = self;
    struct snapshot *snapshot = user->snapshot;
    if (user->view != NULL) {
        add_view(snapshot->bucket, user->view);
    }
    snapshot->called_us = topic_world()->now_us;
    if (snapshot->bucket->has_transactions) {
        snapshot->txn = txn_call(snapshot->name);
    }
    const struct cl_submit submit = order(WIRE_ADMIN_SNAPSHOT_CREATE, snapshot->name);
    actor_submit(self, &submit, created);
}

static void create(struct user *user, struct bucket *bucket)
{
    struct snapshot *snapshot = topic_alloc(sizeof *snapshot);
    snapshot->older = all.snapshots;
    snapshot->bucket = bucket;
    text_format(snapshot->name, NAME_BYTES, "%s@s%u", bucket->name, ++all.snapshot_count);
    user->snapshot = all.snapshots = snapshot;
    list(user, bucket->name, bucket->kind, listed_before);
}

/* ---- locking and deleting ---- */

static void locked(void *self, const struct cl_effect *effect)
{
    const struct user *user = self;
    if (effect->result.err == ERR_OK) {
        user->snapshot->locked_until_ms = user->fetcher.actor.submit.a;
    }
    rest(self);
}

static void lock(struct user *user)
{
    struct cl_submit submit = order(WIRE_ADMIN_SNAPSHOT_LOCK, user->snapshot->pinned);
    submit.a = wall_ms() + LOCK_MS;
    actor_submit(&user->fetcher.actor, &submit, locked);
}

static void deleted(void *self, const struct cl_effect *effect)
{
    enum { DRIFT_MS = 100 };
    struct world *world = topic_world();
    struct snapshot *snapshot = ((struct user *)self)->snapshot;
    world_trace(world, "snapshot %s is deleted: %s", snapshot->pinned,
                err_name(effect->result.err));
    if (effect->result.err == ERR_OK) {
        snapshot->deleted_us = world->now_us;
        if (wall_ms() + DRIFT_MS < snapshot->locked_until_ms &&
            !excused(EXCUSE_MASTER_CLOCK, world->was_ahead[SIM_MASTER])) {
            world_fail(world, "%s was deleted while it was locked", snapshot->pinned);
        }
    }
    rest(self);
}

static void delete_snapshot(struct user *user)
{
    const struct cl_submit submit = order(WIRE_ADMIN_SNAPSHOT_DELETE, user->snapshot->pinned);
    user->snapshot->may_be_deleted = true;
    actor_submit(&user->fetcher.actor, &submit, deleted);
}

/* ---- the whole ---- */

static bool may_exist(const struct snapshot *snapshot)
{
    return snapshot->created_us != 0 && snapshot->deleted_us == 0;
}

static void act(void *self)
{
    struct user *user = self;
    uint32_t count = 0;
    for (struct snapshot *snapshot = all.snapshots; snapshot != NULL; snapshot = snapshot->older) {
        if (may_exist(snapshot) && topic_once_in(++count)) {
            user->snapshot = snapshot;
        }
    }
    uint64_t choice = topic_draw(0, 23);
    if (count == 0 || choice < 6) {
        create(user, &all.buckets[topic_draw(0, all.bucket_count - 1)]);
    } else if (choice < 7) {
        lock(user);
    } else if (choice < 7 + count) {
        delete_snapshot(user);
    } else {
        inspect(user);
    }
}

/* Also one whose deletion is under way. */
static struct restore_source choose_source(void)
{
    struct restore_source source = {0};
    uint32_t count = 0;
    for (const struct snapshot *at = all.snapshots; at != NULL; at = at->older) {
        if (may_exist(at) && at->views[OBJECTS] != NULL &&
            strcmp(at->bucket->name, RESTORED_BUCKET) == 0 && topic_once_in(++count)) {
            source = (struct restore_source){at->id, at->views[OBJECTS]};
        }
    }
    return source;
}

static void churn(void *self);

static void churned(void *self, const struct cl_effect *effect)
{
    (void)effect;
    actor_rest(self, churn);
}

/* Each round has its own key: versions of different buckets cannot be compared. */
static void churn(void *self)
{
    static const enum cl_op_kind steps[] = {CL_OP_BUCKET_CREATE, CL_OP_PUT, CL_OP_DELETE,
                                            CL_OP_BUCKET_DELETE};
    struct cl_submit submit = {.kind = steps[all.fleeting_steps++ % ARRAY_COUNT(steps)],
                               .wall_ms = wall_ms()};
    if (submit.kind == CL_OP_PUT) {
        text_format(all.fleeting_key, NAME_BYTES, "f%u", all.fleeting_steps);
        submit = topic_put(slice_of_text(all.fleeting_key), topic_value(all.fleeting_steps));
    } else if (submit.kind == CL_OP_DELETE) {
        submit.key = slice_of_text(all.fleeting_key);
    }
    submit.bucket = slice_of_text(FLEETING_BUCKET);
    actor_submit(self, &submit, churned);
}

static void add_bucket(const char *name, enum listing_kind kind, bool has_transactions)
{
    all.buckets[all.bucket_count++] = (struct bucket){name, kind, NULL, has_transactions};
}

static void begin(void)
{
    const struct world *world = topic_world();
    const struct topic *topic = world->options.topic;
    if (topic != NULL) {
        bool is_versioned = topic == &topic_retention || topic == &topic_imports;
        add_bucket(TOPIC_BUCKET, is_versioned ? VERSIONS : OBJECTS, topic == &topic_transactions);
    }
    if (topic == &topic_transactions) {
        add_bucket(TXN_VERSIONED_BUCKET, VERSIONS, true);
    } else if (versions_are_on(world)) {
        add_bucket("versions", VERSIONS, false);
    }
    if (all.bucket_count == 0 || topic_once_in(2)) {
        add_bucket("sim", OBJECTS, false);
    }
    if (topic_once_in(3)) {
        add_bucket(FLEETING_BUCKET, OBJECTS, false);
        actor_rest(actor_new(sizeof(struct actor)), churn);
    }
    if (restores_are_on(world)) {
        add_bucket(RESTORED_BUCKET, OBJECTS, false);
        restores_begin(choose_source);
    }
    for (uint32_t i = 0; i < USERS; i++) {
        rest(actor_new(sizeof(struct user)));
    }
}

static void read_all(void)
{
    for (struct snapshot *snapshot = all.snapshots; snapshot != NULL; snapshot = snapshot->older) {
        for (enum listing_kind kind = 0; may_exist(snapshot) && kind <= snapshot->bucket->kind;
             kind++) {
            struct user *user = actor_new(sizeof *user);
            user->snapshot = snapshot;
            user->is_last = true;
            list(user, snapshot->pinned, kind, snapshot_listed);
        }
    }
}

static void delete_rest(void *self);

static void one_deleted(void *self, const struct cl_effect *effect)
{
    struct user *user = self;
    if (effect->result.err == ERR_OK || effect->result.err == ERR_NO_BUCKET) {
        user->snapshot = user->snapshot->older;
        delete_rest(user);
    } else {
        actor_pause(self, PAUSE_US, delete_rest);
    }
}

/* By name, and also those whose creation failed: a duplicate of the request may have succeeded. */
static void delete_rest(void *self)
{
    const struct user *user = self;
    if (user->snapshot != NULL) {
        const struct cl_submit submit = order(WIRE_ADMIN_SNAPSHOT_DELETE, user->snapshot->name);
        actor_submit(self, &submit, one_deleted);
    }
}

void snapshots_delete_all(void)
{
    if (all.snapshots != NULL) {
        struct user *user = actor_new(sizeof *user);
        user->snapshot = all.snapshots;
        delete_rest(user);
    }
}

static void check(void)
{
    for (uint32_t i = 0; i < all.bucket_count; i++) {
        views_expect_one_history(all.buckets[i].views);
    }
}

static void release(void)
{
    memset(&all, 0, sizeof all);
}

const struct topic topic_snapshots = {"snapshots", begin, read_all, check, release};
