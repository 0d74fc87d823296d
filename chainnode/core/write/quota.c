#include "chainnode/core/write/quota.h"

#include "base/text.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/integrity/tally.h"
#include "chainnode/core/integrity/usage.h"
#include "chainnode/core/objects/cuts.h"
#include "chainnode/core/objects/multipart.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/write/admission.h"
#include "chainnode/core/write/structs.h"
#include "wire/admin.h"

enum { TEXT_BYTES = 256, WAITS_MAX = 256, USAGE_WAIT_US = 2000000, PARTS_SAMPLED = 256 };
enum { QUOTA_SILENT_BEATS = 2 };

bool cn_quota_concerns(const struct cn_core *core, uint64_t bucket)
{
    return CN_QUOTAS(core)->buckets.count > 0 && map_get(&CN_QUOTAS(core)->buckets, bucket) != NULL;
}

/* 0 if the chain knows exactly what it has of its own keys. */
static uint8_t usage_flags(const struct cn_chain *chain)
{
    bool is_empty = chain->content.sum.rows == 0 && !chain->content.is_relative;
    if (is_empty || cn_tally_of_own(chain) != NULL)
        return 0;
    if (CN_COUNTS(chain)->id == 0)
        return WIRE_USAGE_UNCOUNTED;
    return chain->row.splits > chain->pruned ? WIRE_USAGE_FOREIGN : 0;
}

static bool has_parts(const struct cn_chain *chain)
{
    bool is_empty = chain->content.sum.rows == 0 && !chain->content.is_relative;
    return is_empty || cn_tally_of_own(chain) != NULL || cn_tally_of_parts(chain) != NULL;
}

/* The bytes of all versions, of kept records and of open uploads' parts count, and each key once.
 * False: a stored count cannot be read. */
static bool read_usage(const struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                       struct cn_amount *ret_amount)
{
    const struct cn_tally *tally = cn_tally_of_own(chain);
    if (tally != NULL) {
        *ret_amount = cn_tally_get(tally, bucket);
        ret_amount->bytes += cn_tally_get(tally, bucket | CN_SHADOW_BIT).bytes;
        ret_amount->bytes += cn_tally_get(tally, cn_kept_bucket(bucket)).bytes;
        return true;
    }
    struct cn_count_row row = {0};
    struct cn_count_row versions = {0};
    struct cn_count_row kept = {0};
    if (CN_COUNTS(chain)->id != 0 &&
        (cn_counts_newest(core, chain, bucket, &row) != ERR_OK ||
         cn_counts_newest(core, chain, bucket | CN_SHADOW_BIT, &versions) != ERR_OK ||
         cn_counts_newest(core, chain, cn_kept_bucket(bucket), &kept) != ERR_OK))
        return false;
    *ret_amount = (struct cn_amount){.objects = (int64_t)row.rows,
                                     .bytes = (int64_t)(row.bytes + versions.bytes + kept.bytes)};
    /* Negative if damage has hidden parts from the scan, and they were deleted since. */
    const struct cn_tally *parts = cn_tally_of_parts(chain);
    if (parts != NULL && cn_tally_get(parts, bucket).bytes > 0)
        ret_amount->bytes += cn_tally_get(parts, bucket).bytes;
    return true;
}

/* A new epoch or other flags start afresh: a difference between two ways of counting is no growth,
 * and what the chain had under its former head is in the room already. */
struct cn_usage *cn_usage_of(struct cn_core *core, struct cn_quota *quota,
                             const struct cn_chain *chain)
{
    struct cn_usage *usage = map_get(&quota->usages, chain->id);
    if (usage == NULL) {
        usage = mem_calloc(1, sizeof *usage);
        (void)map_put(&quota->usages, chain->id, usage);
    }
    uint8_t flags = usage_flags(chain);
    bool is_comparable = usage->epoch == chain->epoch && usage->has_parts == has_parts(chain);
    if (is_comparable && usage->flags == flags && usage->is_current)
        return usage;
    struct cn_amount now = {0};
    if (!read_usage(core, chain, quota->bucket, &now))
        flags = WIRE_USAGE_UNCOUNTED; /* the next update or listing deals with the damage */
    if (!is_comparable || usage->flags != flags) {
        *usage = (struct cn_usage){
            .epoch = chain->epoch, .flags = flags, .has_parts = has_parts(chain), .counted = now};
        cn_usage_touch(core, quota);
    }
    usage->now = now;
    usage->is_current = true;
    return usage;
}

/* What this chain has more than the masters' figure of the room includes: applied, or on its way.
 */
static struct cn_amount growth(struct cn_core *core, struct cn_quota *quota,
                               const struct cn_chain *chain)
{
    const struct cn_usage *usage = cn_usage_of(core, quota, chain);
    bool is_answered = usage->told_beat != 0 && usage->told_beat <= CN_QUOTAS(core)->replied;
    const struct cn_amount *counted = is_answered ? &usage->told : &usage->counted;
    struct cn_amount more = {.objects = usage->now.objects - counted->objects,
                             .bytes = usage->now.bytes - counted->bytes};
    /* Records that a split gave away are being deleted, and that frees nothing. */
    if (usage->flags != 0) {
        more.objects = more.objects < 0 ? 0 : more.objects;
        more.bytes = more.bytes < 0 ? 0 : more.bytes;
    }
    for (uint64_t lsn = chain->apply_emitted + 1; lsn <= chain->applied.lsn; lsn++) {
        const struct cn_entry *entry = cn_entry_at(chain, lsn);
        if (entry == NULL || entry->update.bucket != quota->bucket)
            continue;
        more.objects += entry->adds.objects;
        more.bytes += entry->adds.bytes;
    }
    return PLANTED(R51_GROWTH_IGNORED) ? (struct cn_amount){0} : more;
}

/* ---- who waits ---- */

static bool wait_for_news(struct cn_core *core, const struct cn_admission *admission)
{
    struct cn_quotas *quotas = CN_QUOTAS(core);
    if (quotas->is_answer_due || admission->message == NULL || quotas->waits_count == WAITS_MAX)
        return false;
    struct cn_quota_wait *wait = mem_calloc(1, sizeof *wait);
    wait->conn = admission->conn;
    wait->since_us = core->now_us;
    wire_message_copy(admission->message, &wait->message);
    list_append(&quotas->waits, &wait->node);
    quotas->waits_count++;
    return true;
}

/* Returns false. The update is decided again if the masters may have news that make room. */
static bool refuse(struct cn_core *core, const struct cn_admission *admission, enum err err,
                   const char *text)
{
    if (!wait_for_news(core, admission))
        cn_admit_refuse(core, admission, err, text);
    return false;
}

/* A node that has just started, or just heard of the quota, does not know yet whether the bucket is
 * full. The wait is bounded: a chain that stays down must not stop the others. */
static bool is_too_early(const struct cn_core *core, struct cn_quota *quota,
                         const struct cn_amount *needs)
{
    if (quota->was_complete || (needs->objects <= 0 && needs->bytes <= 0))
        return false;
    if (quota->hold_until_us == 0)
        quota->hold_until_us = core->now_us + USAGE_WAIT_US;
    return core->now_us < quota->hold_until_us;
}

/* ---- parts ---- */

/* The bytes of parts that the update releases: the part that it replaces, or all parts of the
 * upload that it completes. */
static enum err released_parts(struct cn_core *core, const struct cn_chain *chain,
                               const struct cn_admission *admission, uint64_t *ret_bytes)
{
    const struct cn_update *update = &admission->update;
    const struct cn_multi_name name = cn_update_multi_name(update);
    enum err err = ERR_OK;
    *ret_bytes = 0;
    if (update->kind == WIRE_ENTRY_PART) {
        struct cn_part old;
        err = cn_part_state(core, chain, &name, update->part.item.number, UINT64_MAX, &old);
        if (err == ERR_OK)
            *ret_bytes = old.part.size;
    } else if (admission->change == WIRE_CHANGE_COMPLETED) {
        struct cn_parts *parts;
        err = cn_parts_collect(core, chain, &name, UINT64_MAX, &parts);
        for (uint32_t i = 0; err == ERR_OK && i <= parts->highest; i++)
            *ret_bytes += parts->items[i] == NULL ? 0 : parts->items[i]->part.size;
    }
    return err == ERR_NOT_FOUND ? ERR_OK : err;
}

/* A chunk does not say whether it belongs to a part that is sent again. This estimates what such a
 * part would release, from the first parts of the key; the part itself is checked exactly. */
static uint64_t largest_part(struct cn_core *core, const struct cn_update *update)
{
    const struct id128 last = {UINT64_MAX, UINT64_MAX};
    struct cn_key from = cn_key_multi_name(update->chain, update->bucket, update->key);
    struct cn_key to = cn_key_part(update->chain, update->bucket, update->key, last, UINT32_MAX);
    struct kv_scan rows =
        kv_scan_begin(&core->kv, CN_FAMILY_MULTI, cn_key_slice(&from), cn_key_slice(&to));
    uint64_t largest = 0;
    for (unsigned i = 0; i < PARTS_SAMPLED && kv_scan_next(&rows); i++) {
        struct cn_multi_key name;
        struct cn_part part;
        if (cn_multi_key_decode(rows.key, &name) && name.number != 0 &&
            cn_part_row_decode(rows.value, &part) && part.part.size > largest)
            largest = part.part.size;
    }
    kv_scan_abandon(&rows); /* the upload's next update deals with damage */
    return largest;
}

/* ---- the decision ---- */

/* Room is INT64_MAX where nothing is limited, and deletions make `more` negative. */
static int64_t room_left(int64_t room, int64_t more)
{
    return more < 0 && room > INT64_MAX + more ? INT64_MAX : room - more;
}

/* NULL: there is room. */
static const char *what_is_reached(struct cn_core *core, const struct cn_quota *quota,
                                   const struct cn_amount *more, const struct cn_amount *adds)
{
    int64_t objects = room_left(quota->room.objects, more->objects);
    int64_t bytes = room_left(quota->room.bytes, more->bytes);
    bool is_objects =
        (quota->flags & WIRE_ROOM_OBJECTS) != 0 && adds->objects > 0 && adds->objects > objects;
    bool is_bytes = (quota->flags & WIRE_ROOM_BYTES) != 0 && adds->bytes > 0 && adds->bytes > bytes;
    if (!is_objects && !is_bytes)
        return NULL;
    unsigned of_key = is_objects ? WIRE_ROOM_OBJECTS_OF_KEY : WIRE_ROOM_BYTES_OF_KEY;
    const char *whose =
        (quota->flags & of_key) != 0 ? "the access key that owns the bucket" : "the bucket";
    char *text = cn_arena_alloc(core, TEXT_BYTES);
    if (is_objects)
        return text_format(text, TEXT_BYTES, "the quota of %s allows no more objects", whose);
    return text_format(text, TEXT_BYTES,
                       "the quota of %s leaves room for %lld more bytes, and this needs %lld",
                       whose, (long long)(bytes < 0 ? 0 : bytes), (long long)adds->bytes);
}

/* A chunk is weighed together with the earlier chunks of its upload, which are not counted yet. */
static uint64_t bytes_brought(const struct cn_update *update)
{
    if (update->kind == WIRE_ENTRY_STAGE)
        return update->stage.staged_bytes;
    if (update->kind == WIRE_ENTRY_PART)
        return update->part.item.size;
    const struct cn_value *value = cn_update_refs_of(update).value;
    return value == NULL ? 0 : value->size;
}

/* The bytes of a replaced value return unless a snapshot keeps them (R89). */
static uint64_t bytes_freed(struct cn_core *core, const struct cn_chain *chain,
                            const struct cn_admission *admission,
                            const struct cn_object_state *replaced)
{
    if (admission->change == WIRE_CHANGE_RESTAMPED || admission->change == WIRE_CHANGE_APPENDED)
        return replaced->size; /* the new value takes them over */
    struct origin cut =
        cn_cut_in_force(core, cn_chain_get(core, chain->id), admission->update.bucket);
    return origin_compare(cn_needed_from(replaced, true), cut) < 0 ? 0 : replaced->size;
}

/* What the update must have room for. `newest`: the object that it replaces, or will replace. */
static enum err weigh(struct cn_core *core, const struct cn_chain *chain,
                      const struct cn_admission *admission, const struct cn_object_state *newest,
                      struct cn_amount *ret_needs)
{
    const struct cn_update *update = &admission->update;
    uint64_t size = bytes_brought(update);
    uint64_t released;
    enum err err = released_parts(core, chain, admission, &released);
    bool is_marker = update->kind == WIRE_ENTRY_DELETE && admission->new_version != 0;
    if (!is_marker && update->kind != WIRE_ENTRY_PART)
        released += bytes_freed(core, chain, admission, newest);
    released += admission->taken_bytes;
    int64_t there = update->kind == WIRE_ENTRY_DELETE ? 0 : 1;
    *ret_needs = (struct cn_amount){.objects = there - (newest->exists ? 1 : 0),
                                    .bytes = (int64_t)size - (int64_t)released};
    return err;
}

static void add_to(struct cn_amount *sum, struct cn_amount more)
{
    sum->objects += more.objects;
    sum->bytes += more.bytes;
}

/* What this chain has taken of the room, or has promised to transactions. */
static struct cn_amount taken(struct cn_core *core, struct cn_quota *quota,
                              const struct cn_chain *chain)
{
    struct cn_amount more = growth(core, quota, chain);
    add_to(&more, cn_intents_amount(chain, quota->bucket));
    return more;
}

/* NULL: there is room. Otherwise the text for the client. */
static const char *check_room(struct cn_core *core, const struct cn_quota *quota,
                              struct cn_amount more, const struct cn_admission *admission,
                              uint64_t replaced_bytes, struct cn_amount needs)
{
    const struct cn_update *update = &admission->update;
    add_to(&more, admission->earlier_adds);
    /* Parts may use the space of the object that they will replace, so that a full bucket can still
     * be overwritten. All uploads of a key share that space, because all their parts are counted.
     */
    if (update->kind == WIRE_ENTRY_PART)
        more.bytes -= (int64_t)replaced_bytes;
    const char *text = what_is_reached(core, quota, &more, &needs);
    if (text == NULL || update->kind != WIRE_ENTRY_STAGE)
        return text;
    needs.bytes -= (int64_t)largest_part(core, update);
    return what_is_reached(core, quota, &more, &needs) == NULL ? NULL : text;
}

static bool is_cut_off(const struct cn_core *core)
{
    return core->beat > CN_QUOTAS(core)->replied && core->chain_count > 0 &&
           core->now_us - CN_QUOTAS(core)->replied_us >
               QUOTA_SILENT_BEATS * core->options.heartbeat_us &&
           !PLANTED(R51_CUT_OFF_TAKES_ALL);
}

static int64_t share_of(int64_t room, int64_t owner_room, uint32_t owner_buckets, uint32_t chains)
{
    if (owner_buckets > 0 && owner_room / owner_buckets < room)
        room = owner_room / owner_buckets;
    return room / chains;
}

/* Without the masters no chain learns what the others take, so each keeps to an equal share. */
static struct cn_quota shared_equally(const struct cn_core *core, const struct cn_quota *quota)
{
    return (struct cn_quota){.flags = quota->flags,
                             .room = {share_of(quota->room.objects, quota->owner_room.objects,
                                               quota->owner_buckets, core->chain_count),
                                      share_of(quota->room.bytes, quota->owner_room.bytes,
                                               quota->owner_buckets, core->chain_count)}};
}

bool cn_quota_admits(struct cn_core *core, const struct cn_chain *chain,
                     struct cn_admission *admission, const struct cn_object_state *newest)
{
    struct cn_update *update = &admission->update;
    struct cn_quota *quota = CN_QUOTAS(core)->buckets.count == 0
                                 ? NULL
                                 : map_get(&CN_QUOTAS(core)->buckets, update->bucket);
    if (quota == NULL || admission->has_no_effect)
        return true;
    struct cn_object_state found = {0};
    if (newest == NULL) {
        enum err err =
            cn_object_state(core, chain, update->bucket, update->key, UINT64_MAX, &found);
        if (!cn_check_read(core, err))
            return false;
        newest = &found;
    }
    struct cn_amount needs;
    enum err err = weigh(core, chain, admission, newest, &needs);
    uint64_t replaced_bytes = bytes_freed(core, chain, admission, newest);
    cn_object_state_release(&found);
    if (!cn_check_read(core, err))
        return false;
    const struct cn_amount more = taken(core, quota, chain);
    const char *text = check_room(core, quota, more, admission, replaced_bytes, needs);
    if (text != NULL && !PLANTED(R51_QUOTA_IGNORED))
        return refuse(core, admission, ERR_QUOTA, text);
    if (is_cut_off(core)) {
        const struct cn_quota share = shared_equally(core, quota);
        if (check_room(core, &share, more, admission, replaced_bytes, needs) != NULL) {
            /* At once: a request that waited here at its deadline would have an unknown outcome. */
            cn_admit_refuse(
                core, admission, ERR_NOT_READY,
                "the node cannot reach the masters, and this exceeds the chain's share of "
                "the bucket's quota; see catena status");
            return false;
        }
    }
    if (is_too_early(core, quota, &needs))
        return cn_admit_refuse(core, admission, ERR_NOT_READY,
                               "the masters are still adding up the bucket's usage for its quota");
    if (update->kind == WIRE_ENTRY_PART)
        admission->adds.bytes = needs.bytes;
    if (update->kind == WIRE_ENTRY_PUT || update->kind == WIRE_ENTRY_DELETE)
        admission->adds = needs;
    return true;
}

/* ---- a whole transaction ---- */

/* The parts that count towards one quota. */
struct total {
    struct cn_quota *quota;
    struct cn_amount adds;
    struct cn_amount taken;
};

/* Returns the number of buckets with a quota, each of which gets a total. */
static uint32_t add_up(struct cn_core *core, const struct cn_chain *chain,
                       const struct cn_addition *additions, uint32_t count, struct total *totals)
{
    uint32_t buckets = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct cn_quota *quota = map_get(&CN_QUOTAS(core)->buckets, additions[i].bucket);
        if (quota == NULL)
            continue;
        uint32_t at = 0;
        while (at < buckets && totals[at].quota != quota)
            at++;
        if (at == buckets)
            totals[buckets++] = (struct total){.quota = quota, .taken = taken(core, quota, chain)};
        add_to(&totals[at].adds, additions[i].adds);
    }
    return buckets;
}

/* NULL: the owner of that quota's bucket has room. */
static const char *check_owner(struct cn_core *core, const struct cn_quota *quota,
                               const struct total *totals, uint32_t buckets)
{
    const struct cn_quota of_owner = {.room = quota->owner_room,
                                      .flags = WIRE_ROOM_OBJECTS | WIRE_ROOM_OBJECTS_OF_KEY |
                                               WIRE_ROOM_BYTES | WIRE_ROOM_BYTES_OF_KEY};
    struct total sum = {0};
    for (uint32_t i = 0; i < buckets; i++) {
        if (totals[i].quota->owner != quota->owner)
            continue;
        add_to(&sum.adds, totals[i].adds);
        add_to(&sum.taken, totals[i].taken);
    }
    return what_is_reached(core, &of_owner, &sum.taken, &sum.adds);
}

bool cn_quota_admits_all(struct cn_core *core, const struct cn_chain *chain,
                         const struct cn_admission *admission, const struct cn_addition *additions,
                         uint32_t count)
{
    PRE(count <= BOUND_TRANSACTION_KEYS);
    if (CN_QUOTAS(core)->buckets.count == 0 || PLANTED(R51_QUOTA_IGNORED))
        return true;
    struct total totals[BOUND_TRANSACTION_KEYS];
    uint32_t buckets = add_up(core, chain, additions, count, totals);
    for (uint32_t i = 0; i < buckets; i++) {
        const struct cn_quota *quota = totals[i].quota;
        const char *text = what_is_reached(core, quota, &totals[i].taken, &totals[i].adds);
        if (text == NULL && quota->owner != 0)
            text = check_owner(core, quota, totals, buckets);
        if (text != NULL)
            return refuse(core, admission, ERR_QUOTA, text);
    }
    return true;
}
