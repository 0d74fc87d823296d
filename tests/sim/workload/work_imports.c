/* Imports and re-wraps (R73, R74). Several importers copy the same endless source, in which each
 * key has the versions 1, 2, 3 and so on with falling times. Every third is a delete marker, and
 * even ones are under legal hold. In between, the clients re-wrap versions and rewrite their
 * metadata. Each version is there once and in order, and none loses a wrap that it has to keep. */
#include <string.h>

#include "base/object_meta.h"
#include "base/sealed_wraps.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/workload/topic.h"
#include "tests/sim/workload/workload.h"
#include "wire/version_id.h"

enum {
    IMPORTERS = 4,
    KEYS = 2,
    VERSIONS_MAX = 500,
    NEWEST = 5,
    FIRST_MS = 1000,
    AGAIN_US = 200000
};

struct write {
    uint64_t called_us;
    uint64_t acknowledged_us; /* 0: it was not */
};

struct key {
    const char *name;                       /* not one that watchers follow */
    struct write imports[VERSIONS_MAX + 2]; /* by version */
    struct write rewraps[VERSIONS_MAX + 1]; /* the first of each version */
};

struct importer {
    struct actor actor;
    struct key *key;
    uint32_t number; /* of the version that it writes */
    struct origin after;
    char source_id[16];
    uint8_t meta[GW_META_BYTES_MAX];
};

static const uint8_t old_wrap[SEALED_WRAP_BYTES] = {1};
static const uint8_t new_wrap[SEALED_WRAP_BYTES] = {2};
static struct key keys[KEYS];

static bool is_marker(uint32_t number)
{
    return number % 3 == 0;
}

static bool is_held(uint32_t number)
{
    return number % 2 == 0;
}

static uint32_t number_of(const struct wire_list_item *item)
{
    return (uint32_t)(FIRST_MS - item->mtime_ms);
}

static struct slice meta_of(const uint8_t *primary, const uint8_t *added, uint8_t *out)
{
    struct gw_record_writer writer;
    gw_records_begin(&writer, out);
    gw_records_seal(&writer);
    gw_records_put(&writer, GW_RECORD_SEALED, slice_of("\1", 1),
                   slice_of(primary, SEALED_WRAP_BYTES));
    if (added != NULL)
        gw_records_put(&writer, GW_RECORD_WRAP, slice_of(added, SEALED_WRAP_BYTES),
                       slice_of(NULL, 0));
    return slice_of(out, writer.length);
}

static struct slice source_id_of(struct importer *importer, uint32_t number)
{
    return slice_of_text(
        text_format(importer->source_id, sizeof importer->source_id, "v%u", number));
}

/* ---- checks ---- */

static bool fail(const struct importer *importer, uint32_t number, const char *what)
{
    world_fail(topic_world(), "imported version %u of %s %s", number, importer->key->name, what);
    return false;
}

static bool is_binding(const struct importer *importer, const struct write *write)
{
    return write->acknowledged_us != 0 &&
           !restarted_since(topic_place(slice_of_text(importer->key->name)), write->called_us);
}

static bool was_before_call(const struct importer *importer, const struct write *write)
{
    return is_binding(importer, write) && write->acknowledged_us < importer->actor.called_us;
}

static bool has_its_wraps(struct importer *importer, uint32_t number, struct slice meta)
{
    if (slice_equal(meta, meta_of(old_wrap, NULL, importer->meta)))
        return !was_before_call(importer, &importer->key->rewraps[number]);
    return slice_equal(meta, is_held(number) ? meta_of(old_wrap, new_wrap, importer->meta)
                                             : meta_of(new_wrap, NULL, importer->meta));
}

static bool check_listing(struct importer *importer, const struct cl_result *result)
{
    uint32_t newest = result->items_count == 0 ? 0 : number_of(&result->items[0]);
    /* Half a replica has left holes among the older versions. */
    uint64_t whole_epoch =
        restarts_incomplete_epoch(topic_place(slice_of_text(importer->key->name)));
    if (newest > VERSIONS_MAX || result->items_count > newest ||
        (!result->truncated && result->items_count != newest &&
         !excused(EXCUSE_MIXED_RECORDS, whole_epoch != 0)))
        return fail(importer, newest, "has too many or too few versions below it");
    if (was_before_call(importer, &importer->key->imports[newest + 1]))
        return fail(importer, newest + 1, "is gone");
    for (uint32_t i = 0; i < result->items_count; i++) {
        const struct wire_list_item *item = &result->items[i];
        if (excused(EXCUSE_MIXED_RECORDS, wire_id_turned_back(item->multi).epoch < whole_epoch))
            break;
        uint32_t number = newest - i;
        if (number_of(item) != number ||
            !slice_equal(item->source_id, source_id_of(importer, number)) ||
            ((item->version_kind & WIRE_VERSION_MARKER) != 0) != is_marker(number))
            return fail(importer, number, "is not in its place, with its time and source id");
        if (!is_marker(number) && !has_its_wraps(importer, number, item->meta))
            return fail(importer, number, "has the wrong wraps");
    }
    return true;
}

/* ---- importers ---- */

static void look(void *self);

static void written(void *self, const struct cl_effect *effect)
{
    struct importer *importer = self;
    const struct cl_submit *submit = &importer->actor.submit;
    struct write *imported = &importer->key->imports[importer->number];
    struct write *rewrapped = &importer->key->rewraps[importer->number];
    const struct write this = {importer->actor.called_us, topic_world()->now_us};
    if (effect->result.err == ERR_PROTECTED)
        (void)fail(importer, importer->number, "refuses a change that its lock allows");
    if (effect->result.err == ERR_OK && submit->source_id.length > 0) {
        if (is_binding(importer, imported) && is_binding(importer, &this))
            (void)fail(importer, importer->number, "was written twice");
        *imported = this;
    }
    if (effect->result.err == ERR_OK && submit->step == WIRE_PUT_REWRAP &&
        !is_binding(importer, rewrapped))
        *rewrapped = this;
    actor_rest(self, look);
}

static void import(void *self)
{
    struct importer *importer = self;
    struct cl_submit submit = {.kind = CL_OP_DELETE, .key = slice_of_text(importer->key->name)};
    if (!is_marker(importer->number)) {
        submit = topic_put(submit.key, topic_value((size_t)topic_draw(1, 700)));
        submit.meta = meta_of(old_wrap, NULL, importer->meta);
        submit.protection = is_held(importer->number) ? WIRE_PROTECT_HOLD : 0;
    }
    submit.source_id = source_id_of(importer, importer->number);
    submit.mtime_ms = FIRST_MS - importer->number;
    submit.is_null = importer->number == 2;
    submit.match = importer->after;
    actor_submit(self, &submit, written);
}

static void change(struct importer *importer, const struct wire_list_item *item)
{
    bool is_null = (item->version_kind & WIRE_VERSION_NULL) != 0;
    struct cl_submit submit = {.kind = CL_OP_PUT,
                               .step = WIRE_PUT_REWRAP,
                               .key = slice_of_text(importer->key->name),
                               .id = is_null ? WIRE_ID_NULL : wire_id_turned_back(item->multi),
                               .condition = WIRE_CONDITION_MATCH,
                               .match = item->version,
                               .meta = slice_of(new_wrap, sizeof new_wrap),
                               .keep_mtime = true};
    struct slice primary;
    importer->number = number_of(item);
    if (topic_once_in(2) && sealed_wraps_primary(item->meta, &primary)) { /* as a gateway does */
        submit.step = WIRE_PUT_RESTAMP;
        submit.meta = meta_of(primary.data, NULL, importer->meta);
    }
    actor_submit(&importer->actor, &submit, written);
}

static void looked(void *self, const struct cl_effect *effect)
{
    struct importer *importer = self;
    const struct cl_result *result = &effect->result;
    if (result->err != ERR_OK || workload_list_may_lack(topic_world(), importer->actor.called_us) ||
        !check_listing(importer, result)) {
        actor_rest(self, look);
        return;
    }
    bool is_empty = result->items_count == 0;
    importer->number = is_empty ? 1 : number_of(&result->items[0]) + 1;
    importer->after = is_empty ? (struct origin){0} : wire_id_turned_back(result->items[0].multi);
    if (!is_empty && (importer->number > VERSIONS_MAX || topic_once_in(2)))
        change(importer, &result->items[topic_draw(0, result->items_count - 1)]);
    else
        actor_rest(self, import);
}

static void list(struct importer *importer, uint32_t limit, sim_done *done)
{
    struct cl_submit submit = {.kind = CL_OP_LIST,
                               .key = slice_of_text(importer->key->name),
                               .versions = true,
                               .want_meta = true,
                               .limit = limit};
    actor_submit(&importer->actor, &submit, done);
}

static void look(void *self)
{
    struct importer *importer = self;
    importer->key = &keys[topic_draw(0, KEYS - 1)];
    list(importer, NEWEST, looked);
}

/* ---- the beginning and the end ---- */

static void locked(void *self, const struct cl_effect *effect)
{
    (void)self;
    (void)effect;
    for (unsigned i = 0; i < IMPORTERS; i++)
        actor_rest(actor_new(sizeof(struct importer)), look);
}

static void versioned(void *self, const struct cl_effect *effect)
{
    (void)effect;
    struct cl_submit submit = {.kind = CL_OP_ADMIN,
                               .admin_op = WIRE_ADMIN_BUCKET_OBJECT_LOCK,
                               .text = slice_of_text("days")};
    actor_insist(self, &submit, locked);
}

static void begin(void)
{
    struct cl_submit submit = {
        .kind = CL_OP_ADMIN, .admin_op = WIRE_ADMIN_BUCKET_VERSIONING, .a = WIRE_VERSIONING_ON};
    memset(keys, 0, sizeof keys);
    keys[0].name = "i0";
    keys[1].name = "i1";
    actor_insist(actor_new(sizeof(struct actor)), &submit, versioned);
}

static void list_all(void *self);

static void all_listed(void *self, const struct cl_effect *effect)
{
    if (effect->result.err == ERR_OK)
        (void)check_listing(self, &effect->result);
    else
        actor_pause(self, AGAIN_US, list_all);
}

static void list_all(void *self)
{
    list(self, VERSIONS_MAX + 1, all_listed);
}

static void read_all(void)
{
    for (unsigned i = 0; i < KEYS; i++) {
        struct importer *importer = actor_new(sizeof *importer);
        importer->key = &keys[i];
        list_all(importer);
    }
}

const struct topic topic_imports = {.name = "imports", .begin = begin, .read_all = read_all};
