/* Object lock (R54, R55). Clients protect versions for seconds or for a day, and try to remove
 * them, to shorten their retention and to delete their buckets, while clocks are set 400 days
 * ahead. Nothing that is protected goes; what is not any more can be removed in the end. */
#include <string.h>

#include "base/contract.h"
#include "tests/sim/workload/topic.h"
#include "tests/sim/workload/workload.h"

enum { USERS = 3, KEYS = 3, DAY_MS = 86400000, BRIEF_MS = 3000, SELDOM_US = 2000000 };

/* One that was acknowledged. */
struct version {
    struct version *older;
    const char *bucket;
    uint32_t key;
    uint64_t made_us;
    struct origin id;
    uint8_t mode;       /* of every retention that is asked for */
    uint64_t retain_ms; /* the latest date that was acknowledged, */
    uint64_t asked_ms;  /* and that was asked for */
    bool is_held;       /* acknowledged */
    /* Somebody has asked for these, with whatever outcome. */
    bool may_be_held;
    bool may_be_lifted;
    bool may_be_bypassed;
    bool may_be_removed;
    uint64_t gone_ms; /* the committed time when it was known to be gone; 0: it is not */
};

struct user {
    struct actor actor;
    const char *bucket;
    struct version *version;
    struct version before; /* what was known of it when a read began */
    actor_step *when_locked;
};

static struct {
    struct version *versions;
    uint8_t default_mode; /* for a day; 0: none */
    uint32_t buckets;
} all;

static void act(void *self);

/* ---- judgement ---- */

static void fail(const struct version *version, const char *what)
{
    judge_fail(topic_world(), place_of(version->bucket, topic_key(version->key)), version->made_us,
               "version %llu.%llu of %s/k%u %s", (unsigned long long)version->id.epoch,
               (unsigned long long)version->id.lsn, version->bucket, version->key, what);
}

static bool may_have_yielded(const struct version *version)
{
    return version->mode == WIRE_PROTECT_GOVERNANCE && version->may_be_bypassed;
}

/* Also when a protection is acknowledged after the removal: it was ordered before. */
static void judge(struct version *version, bool is_gone)
{
    if (is_gone && version->gone_ms == 0)
        version->gone_ms = topic_world()->committed_ms;
    if (version->gone_ms == 0)
        return;
    if (!version->may_be_removed)
        fail(version, "is gone, and nobody has asked for that");
    if (version->is_held && !version->may_be_lifted)
        fail(version, "is gone under a legal hold");
    if (version->retain_ms > version->gone_ms && !may_have_yielded(version))
        fail(version, "is gone before its date");
}

static void judge_read(const struct user *user, const struct cl_result *result)
{
    const struct version *version = user->version;
    bool is_weaker = result->retain_ms < user->before.retain_ms ||
                     (result->protection & WIRE_PROTECT_MODES) != version->mode;
    if (user->before.gone_ms != 0)
        fail(version, "is there again");
    if (is_weaker && user->before.retain_ms > topic_world()->committed_ms &&
        !may_have_yielded(version))
        fail(version, "has a weaker retention than it had");
    if (user->before.is_held && !version->may_be_lifted &&
        (result->protection & WIRE_PROTECT_HOLD) == 0)
        fail(version, "has lost its legal hold");
}

static void note_protection(struct version *version, const struct cl_submit *submit)
{
    if (submit->retain_ms > version->retain_ms)
        version->retain_ms = submit->retain_ms;
    version->is_held = version->is_held || (submit->protection & WIRE_PROTECT_HOLD) != 0;
}

static void answered(void *self, const struct cl_effect *effect)
{
    struct user *user = self;
    struct version *version = user->version;
    enum cl_op_kind kind = user->actor.submit.kind;
    enum err err = effect->result.err;
    if (err == ERR_OK && kind == CL_OP_STAT)
        judge_read(user, &effect->result);
    if (err == ERR_OK && kind == CL_OP_PUT)
        note_protection(version, &user->actor.submit);
    if (err == ERR_PROTECTED && version->asked_ms == 0 && !version->may_be_held)
        fail(version, "is protected, and nobody has asked for that");
    judge(version,
          err == ERR_NO_KEY || err == ERR_NO_BUCKET || (err == ERR_OK && kind == CL_OP_DELETE));
    actor_rest(self, act);
}

/* ---- versions ---- */

static uint8_t draw_mode(void)
{
    return topic_once_in(2) ? WIRE_PROTECT_GOVERNANCE : WIRE_PROTECT_COMPLIANCE;
}

static void ask_retention(struct version *version, struct cl_submit *submit)
{
    submit->protection |= version->mode;
    submit->retain_ms =
        topic_world()->running_ms + topic_draw(1, topic_once_in(4) ? DAY_MS : BRIEF_MS);
    if (submit->retain_ms > version->asked_ms)
        version->asked_ms = submit->retain_ms;
}

static void ask_hold(struct version *version, struct cl_submit *submit)
{
    submit->protection |= WIRE_PROTECT_HOLD;
    version->may_be_held = true;
}

static void note_version(void *self, const struct cl_effect *effect)
{
    struct user *user = self;
    /* Without an id: a late request has made a deleted bucket again, without object lock. */
    if (effect->result.err != ERR_OK || origin_is_none(effect->result.id))
        return;
    user->version->id = effect->result.id;
    user->version->older = all.versions;
    all.versions = user->version;
    note_protection(user->version, &user->actor.submit);
}

static void go_on(void *self, const struct cl_effect *effect)
{
    const struct user *user = self;
    if (user->actor.submit.kind == CL_OP_PUT)
        note_version(self, effect);
    actor_rest(self, act);
}

static void put(struct user *user, sim_done *done)
{
    struct version *version = user->version = topic_alloc(sizeof *version);
    version->bucket = user->bucket;
    version->made_us = topic_world()->now_us;
    version->key = (uint32_t)topic_draw(0, KEYS - 1);
    version->mode = draw_mode();
    struct cl_submit submit =
        topic_put(topic_key(version->key), topic_value((size_t)topic_draw(1, 200)));
    submit.bucket = slice_of_text(user->bucket);
    if (topic_once_in(2)) {
        ask_retention(version, &submit);
    } else if (all.default_mode != 0) {
        version->mode = all.default_mode;
        version->retain_ms = version->asked_ms = SIM_WALL_MS + DAY_MS;
    }
    if (topic_once_in(5))
        ask_hold(version, &submit);
    actor_submit(&user->actor, &submit, done);
}

static struct cl_submit about(struct user *user, struct version *version, enum cl_op_kind kind)
{
    user->version = version;
    user->before = *version;
    version->may_be_removed = version->may_be_removed || kind == CL_OP_DELETE;
    return (struct cl_submit){.kind = kind,
                              .bucket = slice_of_text(version->bucket),
                              .key = topic_key(version->key),
                              .id = version->id};
}

static void protect_otherwise(struct version *version, struct cl_submit *submit)
{
    submit->step = WIRE_PUT_PROTECT;
    submit->protection = topic_once_in(3) ? WIRE_PROTECT_SET_HOLD : WIRE_PROTECT_SET_RETENTION;
    bool takes_away = topic_once_in(3);
    if (submit->protection == WIRE_PROTECT_SET_HOLD && takes_away)
        version->may_be_lifted = true;
    else if (submit->protection == WIRE_PROTECT_SET_HOLD)
        ask_hold(version, submit);
    else if (!takes_away)
        ask_retention(version, submit);
}

static void act(void *self)
{
    static const enum cl_op_kind kinds[] = {CL_OP_STAT, CL_OP_PUT, CL_OP_PUT, CL_OP_DELETE,
                                            CL_OP_DELETE};
    struct version *version = all.versions;
    for (uint64_t back = topic_draw(0, topic_once_in(2) ? 2 : 30); back > 0 && version != NULL;
         back--)
        version = version->older;
    if (version == NULL || topic_once_in(6)) {
        put(self, go_on);
        return;
    }
    if (topic_once_in(20)) { /* a delete marker goes above whatever is protected */
        actor_submit(
            self, &(struct cl_submit){.kind = CL_OP_DELETE, .key = topic_key(version->key)}, go_on);
        return;
    }
    struct cl_submit submit = about(self, version, kinds[topic_draw(0, ARRAY_COUNT(kinds) - 1)]);
    submit.bypass = submit.kind != CL_OP_STAT && topic_once_in(8);
    version->may_be_bypassed = version->may_be_bypassed || submit.bypass;
    if (submit.kind == CL_OP_PUT && topic_once_in(6))
        submit.step = WIRE_PUT_RESTAMP;
    else if (submit.kind == CL_OP_PUT)
        protect_otherwise(version, &submit);
    actor_submit(self, &submit, answered);
}

/* ---- buckets ---- */

static struct user *user_new(const char *bucket)
{
    struct user *user = actor_new(sizeof *user);
    user->bucket = bucket;
    return user;
}

static struct cl_submit admin(const struct user *user, enum wire_admin_op op, uint64_t a,
                              uint64_t b)
{
    return (struct cl_submit){
        .kind = CL_OP_ADMIN, .admin_op = op, .bucket = slice_of_text(user->bucket), .a = a, .b = b};
}

static void locked(void *self, const struct cl_effect *effect)
{
    (void)effect;
    const struct user *user = self;
    user->when_locked(self);
}

static void versioned(void *self, const struct cl_effect *effect)
{
    (void)effect;
    struct cl_submit submit =
        admin(self, WIRE_ADMIN_BUCKET_OBJECT_LOCK, all.default_mode, all.default_mode != 0 ? 1 : 0);
    submit.text = slice_of_text("days");
    actor_insist(self, &submit, locked);
}

static void made(void *self, const struct cl_effect *effect)
{
    (void)effect;
    struct cl_submit submit = admin(self, WIRE_ADMIN_BUCKET_VERSIONING, WIRE_VERSIONING_ON, 0);
    actor_insist(self, &submit, versioned);
}

static void make_bucket(void *self)
{
    enum { NAME_BYTES = 24 };
    struct user *user = self;
    if (!topic_is_running())
        return;
    user->bucket = text_format(topic_alloc(NAME_BYTES), NAME_BYTES, "locked-%u", all.buckets++);
    actor_insist(
        self,
        &(struct cl_submit){.kind = CL_OP_BUCKET_CREATE, .bucket = slice_of_text(user->bucket)},
        made);
}

static void finished(void *self, const struct cl_effect *effect)
{
    (void)effect;
    actor_pause(self, SELDOM_US, make_bucket);
}

/* It says that the bucket is empty, and has not looked. */
static void marked(void *self, const struct cl_effect *effect)
{
    (void)effect;
    struct cl_submit finish = admin(self, WIRE_ADMIN_BUCKET_DELETE, 1, 1);
    actor_submit(self, &finish, finished);
}

static void mark(void *self)
{
    struct cl_submit submit = admin(self, WIRE_ADMIN_BUCKET_DELETE, 0, 1);
    actor_submit(self, &submit, marked);
}

static void put_once(void *self)
{
    put(self, note_version);
}

static void race_put_and_deletion(void *self)
{
    const struct user *user = self;
    uint64_t within_us = topic_once_in(2) ? 10000 : 500000;
    actor_pause(&user_new(user->bucket)->actor, within_us, put_once);
    actor_pause(self, within_us, mark);
}

/* ---- clocks, and the whole ---- */

/* Nodes forget tokens by their clocks (D19), which work_multi.c does not expect. */
static void set_clocks(void *self)
{
    struct world *world = topic_world();
    for (uint32_t i = 0; i < world->processes_count; i++) {
        struct sim_process *process = world->processes[i];
        bool may =
            process->kind == SIM_MASTER || (process->kind == SIM_NODE && !multi_is_on(world));
        bool is_ahead = may && topic_is_running() && topic_once_in(2);
        process->wall_ahead_ms = is_ahead ? UINT64_C(400) * DAY_MS : 0;
        world->was_ahead[process->kind] = world->was_ahead[process->kind] || is_ahead;
    }
    if (topic_is_running())
        actor_pause(self, SELDOM_US, set_clocks);
}

static void start_users(void *self)
{
    struct user *user = self;
    for (unsigned i = 0; i < USERS; i++)
        actor_rest(&user_new(TOPIC_BUCKET)->actor, act);
    if (!topic_once_in(3))
        actor_pause(actor_new(sizeof(struct actor)), SELDOM_US, set_clocks);
    user->when_locked = race_put_and_deletion;
    make_bucket(user);
}

static void begin(void)
{
    memset(&all, 0, sizeof all);
    all.default_mode = topic_once_in(4) ? draw_mode() : 0;
    struct user *user = user_new(TOPIC_BUCKET);
    user->when_locked = start_users;
    made(user, NULL);
}

static void read_last(void *self);

static void last_read(void *self, const struct cl_effect *effect)
{
    const struct user *user = self;
    struct version *version = user->version;
    answered(self, effect);
    if (version->gone_ms != 0)
        return;
    if (effect->result.err != ERR_OK) {
        actor_pause(self, 200000, read_last);
    } else if (!version->may_be_held && version->asked_ms <= topic_world()->running_ms &&
               strcmp(version->bucket, TOPIC_BUCKET) == 0) {
        struct cl_submit removal = about(self, version, CL_OP_DELETE);
        actor_insist(self, &removal, answered);
    }
}

static void read_last(void *self)
{
    struct user *user = self;
    struct cl_submit stat = about(user, user->version, CL_OP_STAT);
    actor_submit(self, &stat, last_read);
}

static void read_all(void)
{
    for (struct version *version = all.versions; version != NULL; version = version->older) {
        struct user *user = user_new(version->bucket);
        user->version = version;
        read_last(user);
    }
}

const struct topic topic_retention = {.name = "retention", .begin = begin, .read_all = read_all};
