#include "chainnode/core/reports/quota_told.h"

#include "chainnode/core/integrity/usage.h"
#include "chainnode/core/objects/recount.h"
#include "chainnode/core/objects/structs.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/write/quota.h"
#include "wire/admin.h"

enum {
    ANSWERED_WITHIN = 8, /* heartbeats; else the answer is lost */
    LOOK_AGAIN = 64,     /* heartbeats: for what changes without an update */
};

/* What goes into one heartbeat. */
struct telling {
    struct wire_usage *usages;
    uint32_t count;
    bool is_complete; /* nothing is left for the next one */
    bool is_answered; /* of the bucket that is looked at: all of it is known */
};

static bool is_same(const struct cn_amount *a, const struct cn_amount *b)
{
    return a->objects == b->objects && a->bytes == b->bytes;
}

/* What is told goes into every heartbeat until one is answered: any of them may be lost, and then
 * an answer to a later one proves that it is known. Only then there is something new to tell, for
 * else nobody knew what the room includes. */
static void tell(struct cn_core *core, const struct cn_quota *quota, const struct cn_chain *chain,
                 struct cn_usage *usage, struct telling *telling)
{
    bool is_news = !usage->is_told || !is_same(&usage->told, &usage->now);
    bool is_answered = usage->told_beat <= CN_QUOTAS(core)->replied;
    if (!is_news && is_answered)
        return;
    telling->is_answered = false;
    if (is_news && !is_answered && usage->is_told &&
        core->beat - usage->told_beat < ANSWERED_WITHIN) {
        telling->is_complete = false;
    } else if (is_news) {
        /* An unanswered report is not in the room, so the chain goes on subtracting it. */
        if (usage->told_beat != 0 && is_answered)
            usage->counted = usage->told;
        usage->told = usage->now;
        usage->told_beat = core->beat;
        usage->is_told = true;
    }
    telling->usages[telling->count++] = (struct wire_usage){
        .bucket = quota->bucket,
        .chain = chain->id,
        .objects = (uint64_t)usage->told.objects,
        .bytes = (uint64_t)usage->told.bytes,
        .flags = usage->flags,
        .epoch = usage->epoch,
        .generation = chain->row.splits + 1,
    };
}

static void tell_bucket(struct cn_core *core, struct cn_quota *quota, struct telling *telling)
{
    LIST_FOREACH (node, &core->active) {
        const struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        if (!cn_is_head(chain) || chain->is_halted)
            continue;
        if (telling->count == BOUND_USAGES) {
            telling->is_answered = false;
            telling->is_complete = false;
            return;
        }
        /* Without its parts the figure would be too low. The masters keep the last one. */
        if (cn_recount_awaits_parts(core, chain)) {
            telling->is_answered = false;
            telling->is_complete = false;
            CN_RECOUNT(core)->plan_us = 0;
            continue;
        }
        tell(core, quota, chain, cn_usage_of(core, quota, chain), telling);
    }
}

static void touch_all(struct cn_core *core)
{
    size_t cursor = 0;
    struct cn_quota *quota;
    while ((quota = map_next(&CN_QUOTAS(core)->buckets, &cursor, NULL)) != NULL)
        cn_usage_touch(core, quota);
}

void cn_quotas_tell(struct cn_core *core, struct wire_heartbeat *beat)
{
    struct cn_quotas *quotas = CN_QUOTAS(core);
    quotas->has_more = false;
    if (quotas->term == 0)
        return;
    if (quotas->are_heads_new || core->beat % LOOK_AGAIN == 0)
        touch_all(core);
    quotas->are_heads_new = false;
    struct telling telling = {.is_complete = true};
    if (!list_is_empty(&quotas->stale))
        telling.usages = cn_arena_alloc(core, BOUND_USAGES * sizeof *telling.usages);
    LIST_FOREACH_SAFE (node, &quotas->stale) {
        struct cn_quota *quota = CONTAINER_OF(node, struct cn_quota, stale);
        telling.is_answered = true;
        tell_bucket(core, quota, &telling);
        if (telling.is_answered) {
            list_remove(&quota->stale);
            quota->is_stale = false;
        }
        if (telling.count == BOUND_USAGES)
            break;
    }
    quotas->has_more = !telling.is_complete || telling.count == BOUND_USAGES;
    if (!quotas->has_more)
        quotas->used = quotas->heard;
    beat->usages = telling.usages;
    beat->usages_count = telling.count;
    beat->quotas_term = quotas->term;
    beat->quotas_heard = quotas->heard;
    beat->quotas_used = quotas->used;
}

/* ---- answers ---- */

static void report_again(struct cn_core *core, struct cn_quota *quota)
{
    size_t cursor = 0;
    struct cn_usage *usage;
    while ((usage = map_next(&quota->usages, &cursor, NULL)) != NULL)
        usage->is_told = false;
    cn_usage_touch(core, quota);
}

/* Another leader knows nothing of what was told: all is told again. What the former one said of a
 * room holds until this one knows better. */
static void begin_term(struct cn_core *core, uint64_t term)
{
    struct cn_quotas *quotas = CN_QUOTAS(core);
    quotas->term = term;
    quotas->term_beat = core->beat;
    quotas->heard = 0;
    quotas->used = 0;
    quotas->has_leftovers = true;
    size_t cursor = 0;
    struct cn_quota *quota;
    while ((quota = map_next(&quotas->buckets, &cursor, NULL)) != NULL)
        report_again(core, quota);
}

/* How much `told` exceeds `before`, if both are limits. */
static int64_t excess(int64_t told, int64_t before, bool are_limits)
{
    return are_limits && told > before ? (int64_t)((uint64_t)told - (uint64_t)before) : 0;
}

/* A new leader has heard nothing from a chain that is down, so it sees more room than there is.
 * Whenever the number of such chains changes, the gain over the room known here is taken for their
 * usage, and stays withheld until all have reported. */
static void take_room(struct cn_quota *quota, const struct wire_room *room)
{
    struct cn_amount told = {.objects = (int64_t)room->objects, .bytes = (int64_t)room->bytes};
    if (room->missing == 0 || room->missing != quota->missing) {
        unsigned limits = room->missing == 0 ? 0 : room->flags & quota->flags;
        quota->withheld = (struct cn_amount){
            excess(told.objects, quota->room.objects, (limits & WIRE_ROOM_OBJECTS) != 0),
            excess(told.bytes, quota->room.bytes, (limits & WIRE_ROOM_BYTES) != 0),
        };
    }
    quota->missing = room->missing;
    quota->was_complete = quota->was_complete || room->missing == 0;
    quota->flags = room->flags;
    quota->room.objects = (int64_t)(room->objects - (uint64_t)quota->withheld.objects);
    quota->room.bytes = (int64_t)(room->bytes - (uint64_t)quota->withheld.bytes);
    quota->owner = room->owner;
    quota->owner_buckets = room->owner_buckets;
    quota->owner_room =
        (struct cn_amount){(int64_t)room->owner_objects, (int64_t)room->owner_bytes};
}

static void hear(struct cn_core *core, const struct wire_room *room)
{
    struct cn_quota *quota = map_get(&CN_QUOTAS(core)->buckets, room->bucket);
    if (room->flags == 0) {
        if (quota != NULL)
            cn_usage_forget(core, quota);
        return;
    }
    if (quota == NULL) {
        quota = mem_calloc(1, sizeof *quota);
        quota->bucket = room->bucket;
        list_init(&quota->stale);
        (void)map_put(&CN_QUOTAS(core)->buckets, room->bucket, quota);
        cn_usage_touch(core, quota);
        core->is_beat_wanted = true;
    }
    if (quota->term != CN_QUOTAS(core)->term)
        quota->missing = 0; /* this leader may lack other chains than the last one */
    quota->term = CN_QUOTAS(core)->term;
    if ((room->flags & WIRE_ROOM_KNOWN) != 0)
        take_room(quota, room);
    else /* the quota may have been removed and set again, which drops the leader's figures */
        report_again(core, quota);
}

static void sweep_leftovers(struct cn_core *core)
{
    struct cn_quota **gone =
        cn_arena_alloc(core, (CN_QUOTAS(core)->buckets.count + 1) * sizeof(struct cn_quota *));
    size_t count = 0;
    size_t cursor = 0;
    struct cn_quota *quota;
    while ((quota = map_next(&CN_QUOTAS(core)->buckets, &cursor, NULL)) != NULL)
        if (quota->term != CN_QUOTAS(core)->term)
            gone[count++] = quota;
    while (count > 0)
        cn_usage_forget(core, gone[--count]);
    CN_QUOTAS(core)->has_leftovers = false;
}

void cn_quotas_heard(struct cn_core *core, const struct wire_beat_reply *reply)
{
    struct cn_quotas *quotas = CN_QUOTAS(core);
    if (reply->err != ERR_OK || reply->quotas_term == 0) /* below level 4 there are none */
        return;
    /* An answer has only what changed since its own heartbeat. One that was overtaken would take
     * back what is never told again: a quota would be forgotten here. */
    if (reply->beat <= quotas->replied)
        return;
    /* Two leaders may answer in turn. An earlier heartbeat may have named this one's term, so its
     * answer may have only changes, and a term has to begin with all quotas. */
    if (reply->quotas_term != quotas->term && reply->beat <= quotas->term_beat)
        return;
    quotas->replied = reply->beat;
    quotas->replied_us = core->now_us;
    if (reply->quotas_term != quotas->term)
        begin_term(core, reply->quotas_term);
    for (uint32_t i = 0; i < reply->rooms_count; i++)
        hear(core, &reply->rooms[i]);
    if (reply->quotas_told > quotas->heard)
        quotas->heard = reply->quotas_told;
    if (reply->quotas_all && quotas->has_leftovers && !PLANTED(R51_OLD_LEADER_BELIEVED))
        sweep_leftovers(core);
}
