/* A bucket that keeps versions (D47): clients put, delete, remove single versions, amend them and
 * list all, while versioning is switched on, suspended and switched on again. Every version that
 * was acknowledged is there once, in one order, and none after its removal.
 *
 * Who asked for an update that has no answer, or that was under way together with another one of
 * null versions, cannot say what is there: such versions are *at risk* and may be missing. */
#include <string.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/hash.h"
#include "tests/sim/workload/workload.h"
#include "wire/version_id.h"

enum {
    KEYS = 2,
    SLOTS = 4,
    DEADLINE_US = 4000000,
    PAUSE_MAX_US = 60000,
    TOGGLE_MAX_US = 1500000,
    CHUNK_BYTES = 700,
    CHUNKS_MAX = 3,
    RECENT = 6,
    PAGE_MAX = 7,
};

/* One value or delete marker that somebody wanted to make. Stamps order calls and returns; 0: it
 * has not happened, or nobody knows. */
struct version {
    uint32_t key;
    bool is_marker;
    struct buf *bytes; /* NULL: a marker */
    uint64_t checksum;
    struct origin id; /* none: not known, or not acknowledged */
    struct origin made;
    uint64_t called;
    uint64_t returned;
    uint64_t at_risk; /* since the first call that may remove it */
    uint64_t removed; /* acknowledged */
    uint32_t removers;
};

struct job {
    bool repeats;
    bool must_succeed;
    bool may_be_null; /* what it makes */
    bool had_company; /* of others that may make a null version of the key */
    uint64_t begun_null;
    uint32_t suspensions; /* before it was asked for */
    uint32_t key;
    uint32_t version; /* number */
    uint64_t call_at;
    uint32_t chunk;
    uint32_t chunks;
    struct cl_submit submit;
    uint64_t called_us;
    struct buf *payload;
    uint32_t *seen; /* LIST: versions, in order */
    uint32_t seen_count;
    char after[16];
    struct cl_result object; /* being read by chunks; its pointers are not used */
    uint8_t meta[4];
};

/* One at a time; the world holds no pointer to memory that goes away. */
static struct {
    struct world *world;
    struct prng prng;
    bool is_running;
    bool is_made;
    bool is_on;                /* surely: no update makes a null version */
    bool has_stray_suspension; /* without an answer: it may arrive behind any later request */
    uint32_t toggles;
    uint32_t suspensions;
    uint32_t under_way;
    struct version *versions; /* [number] */
    uint32_t count;
    uint32_t capacity;
    uint32_t null_active[KEYS]; /* updates under way, or without an answer */
    uint64_t null_begun[KEYS];
} all;

static void begin_next(struct job *job);

bool versions_are_on(const struct world *world)
{
    return world->options.versions;
}

static uint64_t draw(uint64_t low, uint64_t high)
{
    return prng_between(&all.prng, low, high);
}

static const char *key_name(uint32_t key)
{
    static const char *const names[KEYS] = {"v", "v-1"};
    return names[key];
}

static struct place place_of_key(uint32_t key)
{
    return place_of("versions", slice_of_text(key_name(key)));
}

static void finish(struct job *job)
{
    buf_unref(job->payload);
    job->payload = NULL;
    mem_free(job->seen);
    job->seen = NULL;
    job->seen_count = 0;
    all.under_way--;
    if (job->repeats)
        begin_next(job);
    else
        mem_free(job);
}

static void submit(struct job *job, const struct cl_submit *what, sim_done *done)
{
    job->submit = *what;
    job->submit.bucket = slice_of_text("versions");
    job->submit.deadline_us = DEADLINE_US;
    if (what->kind != CL_OP_LIST && what->kind != CL_OP_ADMIN && what->kind != CL_OP_CHUNK)
        job->submit.key = slice_of_text(key_name(job->key));
    job->called_us = all.world->now_us;
    uint32_t client = (uint32_t)draw(1, all.world->options.clients);
    sim_client_submit(process_find(all.world, SIM_CLIENT, client), &job->submit, done, job);
}

/* ---- what is known ---- */

static struct version *version_new(struct job *job, bool is_marker, size_t bytes)
{
    if (all.count == all.capacity) {
        all.capacity = all.capacity == 0 ? 64 : 2 * all.capacity;
        all.versions = mem_realloc(all.versions, all.capacity * sizeof *all.versions);
    }
    job->version = all.count++;
    struct version *version = &all.versions[job->version];
    *version = (struct version){.key = job->key, .is_marker = is_marker, .called = job->call_at};
    if (is_marker)
        return version;
    version->bytes = buf_new(bytes);
    memset(version->bytes->data, (int)(job->version % 251), bytes);
    memcpy(version->bytes->data, &job->version, sizeof job->version); /* no two are equal */
    version->checksum = checksum_bytes(buf_slice(version->bytes));
    return version;
}

static void fail(const struct version *version, uint64_t since, const char *what)
{
    judge_fail(all.world, place_of_key(version->key), since, "%s: version %u %s",
               key_name(version->key), (unsigned)(version - all.versions), what);
}

static bool is_null(const struct version *version)
{
    return origin_is_none(version->id) || wire_id_is_null(version->id);
}

static void risk(struct version *version)
{
    if (version->at_risk == 0)
        version->at_risk = world_stamp(all.world);
}

static void risk_null_versions(uint32_t key)
{
    for (uint32_t i = 0; i < all.count; i++)
        if (all.versions[i].key == key && is_null(&all.versions[i]))
            risk(&all.versions[i]);
}

/* Surely there at some moment between call and return. */
static bool must_be_there(const struct version *version, uint64_t call_at, uint64_t return_at)
{
    return version->returned != 0 && version->returned < call_at &&
           (version->at_risk == 0 || version->at_risk > return_at) &&
           !restarted_since(place_of_key(version->key), version->called);
}

static void begin_update(struct job *job)
{
    job->may_be_null = !all.is_on;
    job->had_company = all.null_active[job->key] > 0;
    job->suspensions = all.suspensions;
    if (!job->may_be_null)
        return;
    risk_null_versions(job->key);
    all.null_active[job->key]++;
    job->begun_null = ++all.null_begun[job->key];
}

/* It has got its id: newer than those that were there before it was asked for. */
static void judge_order(const struct version *newest)
{
    for (uint32_t i = 0; i < all.count; i++) {
        const struct version *other = &all.versions[i];
        if (other->key == newest->key && other->returned != 0 && other->returned < newest->called &&
            origin_compare(other->made, newest->made) >= 0)
            world_fail(all.world, "%s: version %u is not above version %u, which was there before",
                       key_name(newest->key), (unsigned)(newest - all.versions), i);
    }
}

static void update_done(void *context, const struct cl_effect *effect)
{
    struct job *job = context;
    const struct cl_result *result = &effect->result;
    struct version *version = &all.versions[job->version];
    bool is_unknown = result->err == ERR_OUTCOME_UNKNOWN;
    if (result->err == ERR_OK) {
        version->id = wire_id_of(result->id);
        version->made = result->version;
        version->returned = world_stamp(all.world);
        judge_order(version);
        bool is_real = !is_null(version);
        if (!job->may_be_null && !is_real && job->suspensions == all.suspensions)
            world_fail(all.world, "%s: an update without an id while versioning is on",
                       key_name(job->key));
        if (!is_real &&
            (job->had_company || all.null_begun[job->key] != job->begun_null || !job->may_be_null))
            risk(version);
        if (version->is_marker && origin_is_none(result->id))
            risk(version); /* a deletion of before versioning leaves nothing */
    } else {
        risk(version);
    }
    if (job->may_be_null && !is_unknown)
        all.null_active[job->key]--;
    world_trace(all.world, "%s: version %u %s %s %llx.%llx", key_name(job->key), job->version,
                version->is_marker ? "marker" : "put", err_name(result->err),
                (unsigned long long)version->made.epoch, (unsigned long long)version->made.lsn);
    finish(job);
}

/* ---- writing ---- */

static void stage_chunk(struct job *job);

static void publish(struct job *job)
{
    const struct version *version = &all.versions[job->version];
    struct cl_submit put = {
        .kind = CL_OP_PUT, .size = version->bytes->length, .checksum = version->checksum};
    if (job->chunks == 0) {
        put.payload = version->bytes;
    } else {
        put.upload = (struct id128){0x7e75, job->version + 1};
        put.chunk_count = job->chunks;
        put.chunk_bytes = job->chunks == 1 ? (uint32_t)version->bytes->length : CHUNK_BYTES;
    }
    begin_update(job);
    submit(job, &put, update_done);
}

static void stage_done(void *context, const struct cl_effect *effect)
{
    struct job *job = context;
    if (effect->result.err != ERR_OK) {
        risk(&all.versions[job->version]);
        finish(job);
    } else if (++job->chunk < job->chunks) {
        stage_chunk(job);
    } else {
        publish(job);
    }
}

static void stage_chunk(struct job *job)
{
    struct buf *bytes = all.versions[job->version].bytes;
    size_t offset = (size_t)job->chunk * CHUNK_BYTES;
    size_t rest = bytes->length - offset;
    buf_unref(job->payload);
    job->payload = buf_view(bytes, offset, rest < CHUNK_BYTES ? rest : CHUNK_BYTES);
    const struct cl_submit stage = {
        .kind = CL_OP_STAGE,
        .upload = {0x7e75, job->version + 1},
        .index = job->chunk,
        .payload = job->payload,
        .checksum = checksum_bytes(buf_slice(job->payload)),
    };
    submit(job, &stage, stage_done);
}

static void begin_put(struct job *job)
{
    job->chunks = draw(0, 1) == 0 ? 0 : (uint32_t)draw(1, CHUNKS_MAX);
    job->chunk = 0;
    size_t last = (size_t)draw(8, CHUNK_BYTES);
    size_t before = job->chunks == 0 ? 0 : (size_t)(job->chunks - 1) * CHUNK_BYTES;
    (void)version_new(job, false, before + last);
    if (job->chunks == 0)
        publish(job);
    else
        stage_chunk(job);
}

static void begin_delete(struct job *job)
{
    (void)version_new(job, true, 0);
    begin_update(job);
    submit(job, &(struct cl_submit){.kind = CL_OP_DELETE}, update_done);
}

/* One of the newest that have an id. */
static bool choose_version(struct job *job)
{
    uint32_t back = (uint32_t)draw(0, RECENT);
    for (uint32_t i = all.count; i-- > 0;) {
        const struct version *version = &all.versions[i];
        if (is_null(version) || version->removed != 0 || back-- > 0)
            continue;
        job->version = i;
        job->key = version->key;
        return true;
    }
    return false;
}

static void remove_done(void *context, const struct cl_effect *effect)
{
    struct job *job = context;
    struct version *version = &all.versions[job->version];
    world_trace(all.world, "%s: remove version %u %s", key_name(job->key), job->version,
                err_name(effect->result.err));
    if (effect->result.err == ERR_OK)
        version->removed = world_stamp(all.world);
    else if (effect->result.err == ERR_NO_KEY && version->removers == 1 &&
             version->at_risk == job->call_at)
        fail(version, version->called, "was gone before it was removed");
    finish(job);
}

static void begin_remove(struct job *job)
{
    if (!choose_version(job)) {
        begin_put(job);
        return;
    }
    struct version *version = &all.versions[job->version];
    version->removers++;
    if (version->at_risk == 0) {
        risk(version);
        job->call_at = version->at_risk;
    } else {
        job->call_at = 0; /* somebody else may have removed it */
    }
    submit(job, &(struct cl_submit){.kind = CL_OP_DELETE, .id = version->id}, remove_done);
}

static void null_removed(void *context, const struct cl_effect *effect)
{
    struct job *job = context;
    if (effect->result.err != ERR_OUTCOME_UNKNOWN)
        all.null_active[job->key]--;
    finish(job);
}

static void begin_remove_null(struct job *job)
{
    risk_null_versions(job->key);
    all.null_active[job->key]++;
    all.null_begun[job->key]++;
    submit(job, &(struct cl_submit){.kind = CL_OP_DELETE, .id = WIRE_ID_NULL}, null_removed);
}

static void amend_done(void *context, const struct cl_effect *effect)
{
    struct job *job = context;
    const struct version *version = &all.versions[job->version];
    bool is_lost = effect->result.err == ERR_NO_KEY && !version->is_marker &&
                   must_be_there(version, job->call_at, world_stamp(all.world));
    if (is_lost)
        fail(version, version->called, "cannot be amended: it is not there");
    finish(job);
}

static void begin_amend(struct job *job)
{
    if (!choose_version(job)) {
        begin_put(job);
        return;
    }
    memcpy(job->meta, &job->version, sizeof job->meta);
    const struct cl_submit restamp = {.kind = CL_OP_PUT,
                                      .step = WIRE_PUT_RESTAMP,
                                      .id = all.versions[job->version].id,
                                      .meta = slice_of(job->meta, sizeof job->meta)};
    submit(job, &restamp, amend_done);
}

/* ---- reading ---- */

/* UINT32_MAX, and a failed world, for what nobody wrote. */
static uint32_t version_of(uint32_t key, uint64_t checksum, uint64_t size)
{
    for (uint32_t i = 0; i < all.count; i++) {
        const struct version *version = &all.versions[i];
        if (version->bytes != NULL && version->key == key && version->checksum == checksum &&
            version->bytes->length == size)
            return i;
    }
    world_fail(all.world, "%s has a version that nobody wrote", key_name(key));
    return UINT32_MAX;
}

static void judge_gone(uint32_t number, uint64_t call_at)
{
    const struct version *version = &all.versions[number];
    if (version->removed != 0 && version->removed < call_at)
        fail(version, version->at_risk, "is there after its removal");
}

static void read_chunk(struct job *job);

static void chunk_done(void *context, const struct cl_effect *effect)
{
    struct job *job = context;
    const struct version *version = &all.versions[job->version];
    if (effect->result.err != ERR_OK) { /* removed meanwhile and purged */
        if (job->must_succeed && !is_chunk_given_up(place_of_key(job->key), effect->result.err))
            world_fail(all.world, "a chunk of version %u of %s cannot be read: %s", job->version,
                       key_name(job->key), err_name(effect->result.err));
        finish(job);
        return;
    }
    struct slice bytes = buf_slice(effect->message.payload);
    size_t offset = (size_t)job->chunk * job->object.chunk_bytes;
    if (offset + bytes.length > version->bytes->length ||
        memcmp(bytes.data, version->bytes->data + offset, bytes.length) != 0)
        world_fail(all.world, "a chunk of version %u of %s is not what was staged", job->version,
                   key_name(job->key));
    if (++job->chunk < job->object.chunk_count && !all.world->failed)
        read_chunk(job);
    else
        finish(job);
}

static void read_chunk(struct job *job)
{
    uint64_t rest = job->object.size - (uint64_t)job->chunk * job->object.chunk_bytes;
    const struct cl_submit chunk = {
        .kind = CL_OP_CHUNK,
        .chain = job->object.chain,
        .upload = job->object.upload,
        .index = job->chunk,
        .size = rest < job->object.chunk_bytes ? rest : job->object.chunk_bytes,
    };
    submit(job, &chunk, chunk_done);
}

static void read_object(struct job *job, const struct cl_result *result)
{
    if (id128_is_none(result->upload) || all.world->failed) {
        finish(job);
        return;
    }
    job->object = *result;
    job->chunk = 0;
    read_chunk(job);
}

static void version_read(void *context, const struct cl_effect *effect)
{
    struct job *job = context;
    const struct cl_result *result = &effect->result;
    const struct version *version = &all.versions[job->version];
    uint64_t return_at = world_stamp(all.world);
    if (result->err == ERR_NO_KEY && !version->is_marker) {
        if (must_be_there(version, job->call_at, return_at))
            fail(version, version->called, "is not there");
    } else if (result->err == ERR_OK) {
        judge_gone(job->version, job->call_at);
        if (version->is_marker || result->checksum != version->checksum)
            world_fail(all.world, "%s: version %u has another value", key_name(job->key),
                       job->version);
        read_object(job, result);
        return;
    } else if (job->must_succeed && result->err != ERR_NO_KEY) {
        world_fail(all.world, "%s: version %u cannot be read: %s", key_name(job->key), job->version,
                   err_name(result->err));
    }
    finish(job);
}

static void read_version(struct job *job)
{
    const struct cl_submit get = {.kind = CL_OP_GET, .id = all.versions[job->version].id};
    submit(job, &get, version_read);
}

/* The newest that was surely there; NULL: none was. */
static const struct version *newest_sure(uint32_t key, uint64_t call_at, uint64_t return_at)
{
    const struct version *newest = NULL;
    for (uint32_t i = 0; i < all.count; i++) {
        const struct version *version = &all.versions[i];
        if (version->key == key && must_be_there(version, call_at, return_at) &&
            (newest == NULL || origin_compare(version->made, newest->made) > 0))
            newest = version;
    }
    return newest;
}

/* May the key be hidden by a deletion that is newer than this version? */
static bool may_be_hidden(const struct version *version, uint64_t return_at)
{
    for (uint32_t i = 0; i < all.count; i++) {
        const struct version *other = &all.versions[i];
        if (other->key == version->key && other->is_marker && other->called < return_at &&
            (other->returned == 0 || origin_compare(other->made, version->made) > 0))
            return true;
    }
    return false;
}

static void newest_read(void *context, const struct cl_effect *effect)
{
    struct job *job = context;
    const struct cl_result *result = &effect->result;
    uint64_t return_at = world_stamp(all.world);
    const struct version *sure = newest_sure(job->key, job->call_at, return_at);
    if (result->err == ERR_NO_KEY) {
        if (sure != NULL && !sure->is_marker && !may_be_hidden(sure, return_at))
            fail(sure, sure->called, "was not deleted, and its key is not there");
        finish(job);
        return;
    }
    if (result->err != ERR_OK) {
        if (job->must_succeed)
            world_fail(all.world, "%s cannot be read: %s", key_name(job->key),
                       err_name(result->err));
        finish(job);
        return;
    }
    job->version = version_of(job->key, result->checksum, result->size);
    if (job->version == UINT32_MAX) {
        finish(job);
        return;
    }
    const struct version *version = &all.versions[job->version];
    judge_gone(job->version, job->call_at);
    if (sure != NULL && version->returned != 0 && origin_compare(version->made, sure->made) < 0)
        world_fail(all.world, "%s shows version %u, though version %u is newer", key_name(job->key),
                   job->version, (unsigned)(sure - all.versions));
    read_object(job, result);
}

static void begin_read(struct job *job)
{
    if (draw(0, 1) == 0 && choose_version(job))
        read_version(job);
    else
        submit(job, &(struct cl_submit){.kind = CL_OP_GET, .tell_marker = true}, newest_read);
}

/* ---- listing ---- */

static void judge_list(const struct job *job, uint64_t return_at)
{
    for (uint32_t i = 0; i < all.count; i++) {
        uint32_t times = 0;
        for (uint32_t k = 0; k < job->seen_count; k++)
            times += job->seen[k] == i ? 1 : 0;
        if (times > 1)
            fail(&all.versions[i], all.versions[i].called, "is listed twice");
        if (times == 0 && must_be_there(&all.versions[i], job->call_at, return_at) &&
            !workload_list_may_lack(all.world, job->called_us))
            fail(&all.versions[i], all.versions[i].called, "is not listed");
        if (times > 0)
            judge_gone(i, job->call_at);
    }
}

static uint32_t number_of_item(const struct wire_list_item *item)
{
    uint32_t key = slice_equal(item->key, slice_of_text(key_name(0))) ? 0 : 1;
    struct origin made = wire_id_turned_back(item->multi);
    if ((item->version_kind & WIRE_VERSION_MARKER) == 0)
        return version_of(key, item->checksum, item->size);
    for (uint32_t i = 0; i < all.count; i++)
        if (all.versions[i].key == key && all.versions[i].is_marker &&
            origin_compare(all.versions[i].made, made) == 0)
            return i;
    return UINT32_MAX; /* a deletion without an answer */
}

static void next_page(struct job *job, struct id128 after);

static void page_done(void *context, const struct cl_effect *effect)
{
    struct job *job = context;
    const struct cl_result *result = &effect->result;
    if (result->err != ERR_OK) {
        if (job->must_succeed)
            world_fail(all.world, "versions cannot be listed: %s", err_name(result->err));
        finish(job);
        return;
    }
    job->seen =
        mem_realloc(job->seen, (job->seen_count + result->items_count + 1) * sizeof(uint32_t));
    for (uint32_t i = 0; i < result->items_count && !all.world->failed; i++) {
        const struct wire_list_item *item = &result->items[i];
        bool is_first = i > 0 ? !slice_equal(item->key, result->items[i - 1].key)
                              : !slice_equal(item->key, slice_of_text(job->after));
        if (is_first && (item->version_kind & WIRE_VERSION_NEWEST) == 0)
            world_fail(all.world, "the first version of a key is not called its newest");
        if (i > 0 && !is_first && (item->version_kind & WIRE_VERSION_NEWEST) != 0)
            world_fail(all.world, "an older version of a key is called its newest");
        uint32_t number = number_of_item(item);
        if (number != UINT32_MAX)
            job->seen[job->seen_count++] = number;
    }
    if (result->truncated && !all.world->failed) {
        const struct wire_list_item *last = &result->items[result->items_count - 1];
        (void)text_format(job->after, sizeof job->after, "%.*s", (int)last->key.length,
                          (const char *)last->key.data);
        next_page(job, last->multi);
        return;
    }
    judge_list(job, world_stamp(all.world));
    finish(job);
}

static void next_page(struct job *job, struct id128 after)
{
    uint64_t began_us = job->called_us;
    const struct cl_submit list = {.kind = CL_OP_LIST,
                                   .versions = true,
                                   .limit = draw(0, 1) == 0 ? 1000 : (uint32_t)draw(1, PAGE_MAX),
                                   .start_after = slice_of_text(job->after),
                                   .after_multi = after};
    submit(job, &list, page_done);
    if (!id128_is_none(after))
        job->called_us = began_us;
}

static void begin_list(struct job *job)
{
    job->after[0] = '\0';
    next_page(job, (struct id128){0});
}

/* ---- slots ---- */

static void begin_now(struct world *world, void *subject, uint64_t number)
{
    (void)number;
    struct job *job = subject;
    if (!all.is_running || world->failed) {
        mem_free(job);
        return;
    }
    if (!all.is_made) {
        begin_next(job);
        return;
    }
    all.under_way++;
    job->key = (uint32_t)draw(0, KEYS - 1);
    job->call_at = world_stamp(all.world);
    uint64_t choice = draw(0, 31);
    if (choice < 12)
        begin_put(job);
    else if (choice < 16)
        begin_delete(job);
    else if (choice < 21)
        begin_remove(job);
    else if (choice < 22)
        begin_remove_null(job);
    else if (choice < 24)
        begin_amend(job);
    else if (choice < 28)
        begin_read(job);
    else
        begin_list(job);
}

static void begin_next(struct job *job)
{
    world_plan(all.world, draw(100, PAUSE_MAX_US), begin_now, job, 0);
}

static void setup(struct world *world, void *subject, uint64_t number);

static void setup_done(void *context, const struct cl_effect *effect)
{
    struct job *job = context;
    enum err err = effect->result.err;
    all.under_way--;
    world_trace(all.world, "versions: %s %s",
                job->submit.kind == CL_OP_ADMIN ? "versioning" : "bucket", err_name(err));
    if (job->submit.kind != CL_OP_ADMIN)
        all.is_made = err == ERR_OK || err == ERR_BUCKET_EXISTS;
    else if (job->submit.a == WIRE_VERSIONING_ON)
        all.is_on = err == ERR_OK && !all.has_stray_suspension;
    else if (err == ERR_OUTCOME_UNKNOWN)
        all.has_stray_suspension = true;
    world_plan(all.world, draw(1000, TOGGLE_MAX_US), setup, job, 0);
}

/* The bucket is made, filled without versioning, and then that changes now and then. It is mostly
 * on: suspended it keeps little. */
static void setup(struct world *world, void *subject, uint64_t number)
{
    (void)number;
    struct job *job = subject;
    if (!all.is_running || world->failed) {
        mem_free(job);
        return;
    }
    all.under_way++;
    if (!all.is_made) {
        submit(job, &(struct cl_submit){.kind = CL_OP_BUCKET_CREATE, .wall_ms = 1}, setup_done);
        return;
    }
    bool is_suspended = all.toggles++ > 0 && draw(0, 4) == 0;
    if (is_suspended) {
        all.is_on = false; /* updates under way may be of either kind */
        all.suspensions++;
        for (uint32_t key = 0; key < KEYS; key++)
            risk_null_versions(key);
    }
    const struct cl_submit versioning = {
        .kind = CL_OP_ADMIN,
        .admin_op = WIRE_ADMIN_BUCKET_VERSIONING,
        .a = is_suspended ? WIRE_VERSIONING_SUSPENDED : WIRE_VERSIONING_ON,
    };
    submit(job, &versioning, setup_done);
}

void versions_release(void)
{
    for (uint32_t i = 0; i < all.count; i++)
        buf_unref(all.versions[i].bytes);
    mem_free(all.versions);
    memset(&all, 0, sizeof all);
}

void versions_begin(struct world *world)
{
    versions_release();
    if (!versions_are_on(world))
        return;
    all.world = world;
    all.is_running = true;
    prng_init(&all.prng, world->options.seed);
    world_plan(world, 1000, setup, mem_calloc(1, sizeof(struct job)), 0);
    for (uint32_t slot = 0; slot < SLOTS; slot++) {
        struct job *job = mem_calloc(1, sizeof *job);
        job->repeats = true;
        begin_next(job);
    }
}

void versions_end(void)
{
    all.is_running = false;
}

bool versions_are_idle(void)
{
    return all.under_way == 0;
}

static struct job *last_job(void)
{
    struct job *job = mem_calloc(1, sizeof *job);
    job->must_succeed = true;
    job->call_at = world_stamp(all.world);
    all.under_way++;
    return job;
}

/* What is still there, with every chunk. */
void versions_read_all(void)
{
    if (!all.is_made)
        return;
    begin_list(last_job());
    for (uint32_t key = 0; key < KEYS; key++) {
        struct job *job = last_job();
        job->key = key;
        submit(job, &(struct cl_submit){.kind = CL_OP_GET, .tell_marker = true}, newest_read);
    }
    for (uint32_t i = 0; i < all.count; i++) {
        if (origin_is_none(all.versions[i].id) || wire_id_is_null(all.versions[i].id))
            continue;
        struct job *job = last_job();
        job->key = all.versions[i].key;
        job->version = i;
        read_version(job);
    }
}
