/* Transactions and multi-gets on eight keys of two buckets, one of which is versioned. Tellers move
 * money between accounts, run random transactions, and use the same keys with plain operations. One
 * teller has a client of its own, which crashes or stalls in the middle of its transactions. In
 * some worlds a transaction may have a twin: a second run under the same idempotency key. */
#include <string.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/hash.h"
#include "config_master/core/state/cm_state.h"
#include "tests/sim/check/check_transactions.h"
#include "tests/sim/workload/fetch.h"
#include "tests/sim/workload/workload.h"

enum {
    TELLERS = 5,
    CHUNKS_MAX = 3,
    LIST_LIMIT = 1000,
    LEVEL_US = 300000,        /* nodes learn of a new feature level with their next lease */
    STALL_US_MAX = 2500000,   /* long enough for heads to abort the transaction */
    BLOCKED_US_MAX = 2000000, /* what a dead client may cost others */
};

struct twin {
    struct actor actor;
    struct teller *teller;
    struct cl_submit submit;
    uint32_t runs_open;     /* of the two; 0: the transaction has no twin */
    struct cl_result first; /* of the run that has ended first */
    struct cl_member_result first_members[TXN_KEYS];
};

struct teller {
    struct fetcher fetcher;
    struct twin *twin;
    struct txn *txn;
    uint32_t count;
    struct txn_part parts[TXN_KEYS];
    struct cl_submit members[TXN_KEYS]; /* payloads are borrowed from `values` */
    struct buf *values[TXN_KEYS];
    struct update *updates[TXN_KEYS]; /* for watchers */
    actor_step *after_read;
    actor_step *after_write;
    uint32_t staging; /* the part, and its next chunk */
    uint32_t chunk;
    bool is_plain; /* its only part is no transaction */
    bool is_repeated;
    bool is_committing;
    uint64_t checksum; /* of the value that is being fetched */
};

static struct {
    struct teller *tellers[TELLERS];
    struct sim_process *unreliable; /* the client of the first teller */
    uint64_t commit_us;             /* how long the latest successful transaction took */
    bool is_healed;
    uint64_t healed_us;
    uint64_t crashed_us;
    uint64_t map_version; /* when the cluster had healed */
} all;

static void act(void *self);

static void rest(void *self)
{
    actor_rest(self, act);
}

static struct cl_submit about_key(enum cl_op_kind kind, uint32_t key)
{
    return (struct cl_submit){.kind = kind, .bucket = txn_bucket(key), .key = txn_key(key)};
}

/* `count` different keys from `first` up to, but not including, `end`, in random order. */
static void choose_keys(struct teller *teller, uint64_t count, uint32_t first, uint32_t end)
{
    for (uint32_t i = 0; i < end - first; i++) {
        uint64_t other = topic_draw(0, i);
        teller->parts[i] = teller->parts[other];
        teller->parts[other] = (struct txn_part){.key = first + i};
    }
    teller->count = (uint32_t)count;
}

/* ---- writing ---- */

static void release_values(struct teller *teller)
{
    for (uint32_t i = 0; i < TXN_KEYS; i++) {
        buf_unref(teller->values[i]);
        teller->values[i] = NULL;
    }
}

static void tell_watchers(struct update *update, enum txn_action action, struct cl_result result)
{
    /* Without its version, a deletion cannot be told from others, or from one of an absent key. */
    if (result.err == ERR_OK && action == TXN_DELETE && origin_is_none(result.version)) {
        result.err = ERR_OUTCOME_UNKNOWN;
    }
    changes_returned(update, &result);
}

static void finish_write(struct teller *teller, const struct cl_result *whole)
{
    bool names_part = false;
    txn_return(teller->txn, whole->err);
    for (uint32_t i = 0; i < teller->count; i++) {
        struct cl_result result = teller->is_plain ? *whole : (struct cl_result){0};
        if (whole->members != NULL) {
            result = whole->members[i].result;
        }
        names_part = names_part || result.err == ERR_CONDITION;
        txn_record_part(teller->txn, &teller->parts[i], &result);
        if (teller->updates[i] != NULL) {
            result.err = whole->err;
            changes_note_txn(teller->updates[i], teller->txn, teller->parts[i].key);
            tell_watchers(teller->updates[i], teller->parts[i].action, result);
        }
    }
    if (whole->err == ERR_CONDITION && !names_part) {
        world_fail(topic_world(), "a transaction does not say which condition failed");
    }
    release_values(teller);
    teller->after_write(teller);
}

/* What a run says about the transaction. The more, the higher. */
static int weight_of(const struct cl_result *result)
{
    if (result->err == ERR_OK) {
        return result->is_repetition ? 2 : 3;
    }
    return result->err == ERR_OUTCOME_UNKNOWN ? 1 : 0;
}

/* The history gets both runs as one transaction. */
static void run_ended(struct teller *teller, const struct cl_result *result)
{
    struct twin *twin = teller->twin;
    if (twin->runs_open == 0) {
        finish_write(teller, result);
    } else if (--twin->runs_open > 0) {
        twin->first = *result;
        if (result->members != NULL) {
            twin->first.members = memcpy(twin->first_members, result->members,
                                         teller->count * sizeof *result->members);
        }
    } else {
        bool is_first_better = weight_of(&twin->first) > weight_of(result);
        const struct cl_result *better = is_first_better ? &twin->first : result;
        if (better->err == ERR_OK) {
            txn_check_twin(teller->txn, teller->parts, teller->count,
                           is_first_better ? result : &twin->first);
        }
        finish_write(teller, better);
    }
}

static void twin_ended(void *self, const struct cl_effect *effect)
{
    const struct twin *twin = self;
    run_ended(twin->teller, &effect->result);
}

static void send_twin(void *self)
{
    struct twin *twin = self;
    actor_submit(self, &twin->submit, twin_ended);
}

static void committed(void *self, const struct cl_effect *effect)
{
    struct teller *teller = self;
    const struct actor *actor = self;
    enum err err = effect->result.err;
    teller->is_committing = false;
    if (err == ERR_OK && !teller->is_plain) {
        all.commit_us = topic_world()->now_us - actor->called_us;
    }
    if (err == ERR_INVALID) {
        world_fail(topic_world(), "a valid transaction is refused: %s", effect->result.text);
    }
    if (teller->is_repeated && err != ERR_OK) { /* the first attempt may still commit */
        run_ended(teller, &(struct cl_result){.err = ERR_OUTCOME_UNKNOWN});
    } else if (err == ERR_OUTCOME_UNKNOWN && !id128_is_none(actor->submit.token)) {
        const struct cl_submit again = actor->submit;
        teller->is_repeated = true;
        actor_submit(self, &again, committed);
    } else {
        run_ended(teller, &effect->result);
    }
}

static void disturb_client(struct world *world, void *subject, uint64_t number)
{
    (void)number;
    const struct teller *teller = subject;
    if (!teller->is_committing) {
        return;
    }
    if (!all.is_healed && topic_once_in(2)) {
        bool in_batch = topic_once_in(2); /* compilers evaluate arguments in different orders */
        process_pause(all.unreliable, topic_draw(1, STALL_US_MAX), in_batch);
    } else {
        all.crashed_us = world->now_us;
        sim_client_crash(all.unreliable);
    }
}

static void commit(struct teller *teller)
{
    struct actor *actor = &teller->fetcher.actor;
    struct cl_submit submit = {
        .kind = CL_OP_TRANSACTION, .members = teller->members, .members_count = teller->count};
    bool is_staged = false;
    bool writes = false;
    for (uint32_t i = 0; i < teller->count; i++) {
        is_staged = is_staged || teller->members[i].chunk_count > 0;
        writes = writes || teller->parts[i].action != TXN_CHECK;
        teller->updates[i] = teller->is_plain ? NULL : changes_called(&teller->members[i]);
    }
    if (teller->is_plain) {
        submit = teller->members[0];
        submit.payload = submit.payload == NULL ? NULL : buf_ref(submit.payload);
    } else if (writes && !is_staged && !all.is_healed && topic_once_in(2)) {
        submit.token = topic_draw_id();
        submit.checksum = submit.token.high; /* its digest: a repeat must find this very one */
        if (topic_world()->options.twins) {
            teller->twin->submit = submit;
            teller->twin->runs_open = 2;
            actor_pause(&teller->twin->actor, topic_once_in(4) ? all.commit_us + 1 : 1, send_twin);
        }
    }
    teller->is_committing = true;
    actor_submit(actor, &submit, committed);
    if (actor->client != NULL && !teller->is_plain && (all.is_healed || topic_once_in(6))) {
        world_plan(topic_world(), topic_draw(0, all.commit_us), disturb_client, teller, 0);
    }
}

/* Stages the next chunk, or commits if none is left. `effect`: of the chunk before, or NULL. */
static void stage(void *self, const struct cl_effect *effect)
{
    struct teller *teller = self;
    if (effect != NULL && effect->result.err != ERR_OK) {
        finish_write(teller, &(struct cl_result){.err = ERR_CANCELLED});
        return;
    }
    while (teller->chunk == teller->members[teller->staging].chunk_count) {
        teller->chunk = 0;
        if (++teller->staging == teller->count) {
            commit(teller);
            return;
        }
    }
    const struct cl_submit *put = &teller->members[teller->staging];
    size_t offset = (size_t)teller->chunk * put->chunk_bytes;
    size_t length = put->size - offset < put->chunk_bytes ? put->size - offset : put->chunk_bytes;
    struct cl_submit submit =
        topic_put(put->key, buf_view(teller->values[teller->staging], offset, length));
    submit.kind = CL_OP_STAGE;
    submit.bucket = put->bucket;
    submit.upload = put->upload;
    submit.index = teller->chunk++;
    actor_submit(self, &submit, stage);
}

static struct cl_submit put_of(uint32_t key, struct buf *value)
{
    struct cl_submit put = topic_put(txn_key(key), value);
    put.bucket = txn_bucket(key);
    if (topic_once_in(6)) {
        put.payload = NULL;
        put.upload = topic_draw_id();
        put.chunk_count = (uint32_t)topic_draw(1, CHUNKS_MAX);
        put.chunk_bytes = (uint32_t)((put.size + put.chunk_count - 1) / put.chunk_count);
    }
    return put;
}

static void write_parts(struct teller *teller, const char *kind)
{
    teller->is_plain =
        teller->count == 1 && teller->parts[0].action != TXN_CHECK && !topic_once_in(4);
    teller->txn = txn_call(teller->is_plain ? "plain write" : kind);
    for (uint32_t i = 0; i < teller->count; i++) {
        const struct txn_part *part = &teller->parts[i];
        struct cl_submit *member = &teller->members[i];
        txn_note_key(teller->txn, part->key);
        if (part->action == TXN_PUT) {
            teller->values[i] = txn_value_new(teller->txn, part);
            *member = put_of(part->key, teller->values[i]);
        } else {
            *member = about_key(part->action == TXN_CHECK ? CL_OP_STAT : CL_OP_DELETE, part->key);
        }
        if (part->is_conditional) {
            member->condition =
                part->read.writer == 0 ? WIRE_CONDITION_ABSENT : WIRE_CONDITION_MATCH;
            member->match = part->read.version;
        }
        teller->updates[i] = NULL;
    }
    teller->staging = teller->chunk = 0;
    teller->is_repeated = false;
    stage(teller, NULL);
}

/* From the first account to the second, often all of it, like a rename. Others are only checked. */
static void transfer(void *self)
{
    struct teller *teller = self;
    int64_t amount = teller->parts[0].read.balance;
    if (amount == 0 && teller->parts[1].read.balance != 0) {
        amount = -teller->parts[1].read.balance;
    } else if (amount == 0 || topic_once_in(3)) {
        amount = (int64_t)topic_draw(1, 1000);
    }
    for (uint32_t i = 0; i < 2; i++) {
        struct txn_part *part = &teller->parts[i];
        part->balance = part->read.balance + (i == 0 ? -amount : amount);
        part->action = part->balance == 0 ? TXN_DELETE : TXN_PUT;
    }
    write_parts(teller, "transfer");
}

/* Keys that are only checked invite write skew. Accounts keep their balances. */
static void write_at_random(void *self)
{
    struct teller *teller = self;
    for (struct txn_part *part = teller->parts; part < teller->parts + teller->count; part++) {
        part->balance = part->read.balance;
        if (part->is_conditional && topic_once_in(3)) {
            continue;
        }
        bool may_delete = part->key < TXN_FIRST_LASTING && part->balance == 0;
        part->action = may_delete && topic_once_in(2) ? TXN_DELETE : TXN_PUT;
    }
    write_parts(teller, "transaction");
}

/* ---- reading ---- */

static void read_failed(struct teller *teller, enum err err)
{
    uint32_t key = teller->parts[0].key;
    if (all.is_healed && !is_chunk_given_up((struct place){txn_bucket(key), txn_key(key)}, err)) {
        world_fail(topic_world(), "key %u of the transactions cannot be read in the end: %s", key,
                   err_name(err));
    }
    rest(teller);
}

static void check_bytes(struct slice bytes, uint64_t checksum)
{
    if (checksum_bytes(bytes) != checksum) {
        world_fail(topic_world(), "a value of a transaction does not match its checksum");
    }
}

static void fetched(void *self, enum err err, struct slice bytes)
{
    struct teller *teller = self;
    if (err != ERR_OK) {
        read_failed(teller, err);
        return;
    }
    check_bytes(bytes, teller->checksum);
    teller->after_read(teller);
}

static void keys_read(void *self, const struct cl_effect *effect)
{
    struct teller *teller = self;
    const struct cl_result *whole = &effect->result;
    if (whole->err != ERR_OK && !(teller->is_plain && whole->err == ERR_NO_KEY)) {
        read_failed(teller, whole->err);
        return;
    }
    txn_return(teller->txn, ERR_OK);
    for (uint32_t i = 0; i < teller->count; i++) {
        const struct cl_result *result = teller->is_plain ? whole : &whole->members[i].result;
        teller->parts[i].read = txn_record_read(teller->txn, teller->parts[i].key, result);
        teller->parts[i].is_conditional = true;
        if (!teller->is_plain && result->err == ERR_OK && result->chunk_count == 0 &&
            teller->members[i].kind == CL_OP_GET) {
            check_bytes(buf_slice(whole->members[i].payload), result->checksum);
        }
    }
    if (teller->is_plain && whole->err == ERR_OK) {
        teller->checksum = whole->checksum;
        fetch(self, effect, fetched);
    } else {
        teller->after_read(teller);
    }
}

static void read_keys(struct teller *teller, actor_step *next)
{
    teller->after_read = next;
    teller->is_plain = teller->count == 1;
    teller->txn = txn_call(teller->is_plain ? "get" : "multi-get");
    enum cl_op_kind kind = teller->is_plain || topic_once_in(2) ? CL_OP_GET : CL_OP_STAT;
    for (uint32_t i = 0; i < teller->count; i++) {
        teller->members[i] = about_key(kind, teller->parts[i].key);
    }
    const struct cl_submit multi_get = {
        .kind = CL_OP_MULTI_GET, .members = teller->members, .members_count = teller->count};
    actor_submit(&teller->fetcher.actor, teller->is_plain ? teller->members : &multi_get,
                 keys_read);
}

static void listed(void *self, const struct cl_effect *effect)
{
    const struct teller *teller = self;
    txn_return(teller->txn, effect->result.err);
    if (effect->result.err == ERR_OK) {
        txn_record_listing(teller->txn, teller->fetcher.actor.submit.bucket, effect->result.items,
                           effect->result.items_count, false);
    }
    rest(self);
}

static void list_bucket(struct teller *teller)
{
    const struct cl_submit list = {.kind = CL_OP_LIST,
                                   .bucket = txn_bucket((uint32_t)topic_draw(0, TXN_KEYS - 1)),
                                   .limit = LIST_LIMIT};
    teller->txn = txn_call("listing");
    actor_submit(&teller->fetcher.actor, &list, listed);
}

static void act(void *self)
{
    struct teller *teller = self;
    uint64_t choice = topic_draw(0, 19);
    if (choice < 5) {
        choose_keys(teller, topic_draw(2, 3), 0, TXN_ACCOUNTS);
        read_keys(teller, transfer);
    } else if (choice < 10) {
        choose_keys(teller, topic_draw(1, 4), choice < 8 ? TXN_ACCOUNTS : 0, TXN_KEYS);
        read_keys(teller, write_at_random);
    } else if (choice < 14) {
        choose_keys(teller, choice < 12 ? 1 : topic_draw(2, 4), TXN_ACCOUNTS, TXN_KEYS);
        write_at_random(teller);
    } else if (choice < 17) {
        uint32_t count = choice < 16 ? TXN_ACCOUNTS : TXN_KEYS;
        choose_keys(teller, count, 0, count);
        read_keys(teller, rest);
    } else if (choice < 19) {
        choose_keys(teller, 1, 0, TXN_KEYS);
        read_keys(teller, rest);
    } else {
        list_bucket(teller);
    }
}

/* ---- beginning ---- */

static void versioning_set(void *self, const struct cl_effect *effect)
{
    (void)self;
    (void)effect;
    txn_note_versioning();
}

static void bucket_made(void *self, const struct cl_effect *effect)
{
    (void)effect;
    const struct cl_submit versioning = {.kind = CL_OP_ADMIN,
                                         .admin_op = WIRE_ADMIN_BUCKET_VERSIONING,
                                         .bucket = slice_of_text(TXN_VERSIONED_BUCKET),
                                         .a = WIRE_VERSIONING_ON};
    actor_insist(self, &versioning, versioning_set);
}

static void begin(void)
{
    struct world *world = topic_world();
    txn_history_begin(topic_once_in(3));
    actor_insist(actor_new(sizeof(struct actor)),
                 &(struct cl_submit){.kind = CL_OP_BUCKET_CREATE,
                                     .bucket = slice_of_text(TXN_VERSIONED_BUCKET),
                                     .wall_ms = 1},
                 bucket_made);
    for (uint32_t i = 0; i < TELLERS; i++) {
        all.tellers[i] = actor_new(sizeof(struct teller));
        all.tellers[i]->twin = actor_new(sizeof(struct twin));
        all.tellers[i]->twin->teller = all.tellers[i];
        all.tellers[i]->after_write = rest;
        rest(all.tellers[i]);
    }
    all.unreliable = sim_client_new(world, world->options.clients + 1);
    process_start(all.unreliable);
    all.tellers[0]->fetcher.actor.client = all.unreliable;
}

/* ---- in the healed cluster: the client crashes once more, and then everything is read ---- */

static void versions_listed(void *self, const struct cl_effect *effect)
{
    const struct teller *teller = self;
    if (effect->result.err != ERR_OK) {
        read_failed(self, effect->result.err);
    } else if (!effect->result.truncated) {
        txn_check_versions(teller->parts[0].key, effect->result.items, effect->result.items_count);
    }
}

static void list_versions(void *self)
{
    const struct teller *teller = self;
    struct cl_submit list = about_key(CL_OP_LIST, teller->parts[0].key);
    list.versions = true;
    list.limit = LIST_LIMIT;
    if (slice_equal(list.bucket, slice_of_text(TXN_VERSIONED_BUCKET))) {
        actor_submit(self, &list, versions_listed);
    }
}

static uint64_t map_version(void)
{
    const struct cm_state *state = verify_leader_state(topic_world());
    return state == NULL ? 0 : state->version;
}

static void read_each_key(void *self)
{
    (void)self;
    uint64_t blocked_us = all.crashed_us == 0 ? 0 : topic_world()->now_us - all.crashed_us;
    if (blocked_us > BLOCKED_US_MAX && map_version() == all.map_version) {
        world_fail(topic_world(), "a dead client has blocked its keys for %llu ms",
                   (unsigned long long)blocked_us / 1000);
    }
    for (uint32_t key = 0; key < TXN_KEYS; key++) {
        struct teller *reader = actor_new(sizeof *reader);
        choose_keys(reader, 1, key, key + 1);
        read_keys(reader, list_versions);
    }
}

static void audit(void *self)
{
    (void)self;
    choose_keys(all.tellers[1], TXN_KEYS, 0, TXN_KEYS);
    read_keys(all.tellers[1], read_each_key);
}

static void audit_soon(void *self)
{
    actor_pause(self, 100000, audit);
}

static void write_and_crash(void *self)
{
    struct teller *teller = self;
    if (topic_world()->now_us < all.healed_us + LEVEL_US) {
        actor_pause(self, LEVEL_US, write_and_crash);
        return;
    }
    all.crashed_us = 0;
    all.map_version = map_version();
    teller->after_write = audit_soon;
    choose_keys(teller, TXN_KEYS, 0, TXN_KEYS);
    read_keys(teller, write_at_random);
}

static void read_all(void)
{
    all.is_healed = true;
    all.healed_us = topic_world()->now_us;
    process_resume(all.unreliable);
    write_and_crash(all.tellers[0]);
}

static void release(void)
{
    txn_history_release();
    memset(&all, 0, sizeof all);
}

const struct topic topic_transactions = {"transactions", begin, read_all, txn_history_check,
                                         release};
