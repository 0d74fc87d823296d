#include "chainnode/core/snapshot/survey.h"

#include <stdlib.h>

#include "base/hash.h"
#include "chainnode/core/objects/cuts.h"
#include "chainnode/core/objects/snapshot_losses.h"
#include "chainnode/core/repair/damage_list.h"
#include "chainnode/core/repair/lost_stripes.h"
#include "chainnode/core/replica/snapshot_catalog.h"
#include "chainnode/core/snapshot/structs.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/losses.h"
#include "chainnode/core/state/state.h"

/* Work is counted in comparisons of a snapshot with a loss. */
enum { ROUND_WORK = 16384, READ_WORK = 256, PAUSE_US = 10000, REST_US = 500000 };

struct entry {
    uint64_t bucket;
    uint64_t id;
    bool is_damaged;
};

/* It asks first about lost records, chain by chain, and then about lost values. */
struct cn_survey_pass {
    uint32_t chain;
    uint32_t next; /* the entry at which that chain goes on */
    struct wire_damage_list page;
    uint32_t count;
    struct entry entries[]; /* the snapshots that were ready at the start, by bucket and id */
};

/* ---- whether a pass is needed ---- */

static uint64_t mix(uint64_t digest, uint64_t value)
{
    return hash_bytes(slice_of(&value, sizeof value), digest);
}

/* 0: the chain has lost nothing. */
static uint64_t digest_of(const struct cn_chain *chain)
{
    uint64_t digest = cn_snapshot_losses_digest(chain);
    if (chain->row.restarts_count > 0)
        digest = mix(digest, chain->row.restarts_count);
    if (chain->lost.is_lost)
        digest = mix(digest, 1);
    uint32_t cursor = 0;
    for (struct cn_lost_range range; cn_losses_next(chain, &cursor, &range);)
        if (range.is_lost && range.is_key)
            digest = hash_bytes(range.from, digest);
    for (uint32_t i = 0; CN_BAD_CHUNKS(chain)->lost > 0 && i < CN_BAD_CHUNKS(chain)->count; i++) {
        const struct cn_bad_chunk *chunk = CN_BAD_CHUNKS(chain)->items[i];
        if (chunk->was_lost && chunk->owner != NULL)
            digest = mix(digest, chunk->upload.low + chunk->index);
    }
    return digest == 0 ? 0 : mix(digest, chain->id);
}

static uint64_t current_digest(struct cn_core *core)
{
    if (CN_CATALOG(core)->buckets.count == 0)
        return 0;
    bool is_incomplete = false;
    uint64_t digest = cn_lost_stripes_may_exist(core, &is_incomplete)
                          ? 1 + CN_REPAIR(core)->lost_stripes.count
                          : 0;
    LIST_FOREACH (node, &core->active) {
        const struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        digest += cn_is_serving(chain) ? digest_of(chain) : 0;
    }
    return digest == 0 ? 0 : mix(digest, core->map_version);
}

/* ---- a pass ---- */

static int compare_entries(const void *left, const void *right)
{
    const struct entry *a = left;
    const struct entry *b = right;
    if (a->bucket != b->bucket)
        return a->bucket < b->bucket ? -1 : 1;
    return (a->id > b->id) - (a->id < b->id);
}

static struct cn_survey_pass *pass_new(const struct cn_core *core)
{
    struct cn_survey_pass *pass =
        mem_calloc(1, sizeof *pass + (CN_CATALOG(core)->by_id.count * sizeof *pass->entries));
    size_t cursor = 0;
    for (const struct wire_map_snapshot *info; (info = cn_snapshot_next(core, &cursor)) != NULL;)
        pass->entries[pass->count++] = (struct entry){.bucket = info->bucket, .id = info->id};
    qsort(pass->entries, pass->count, sizeof *pass->entries, compare_entries);
    return pass;
}

static bool has_lost(const struct cn_snapshot_losses *losses, struct origin cut, uint64_t bucket)
{
    const struct slice none = slice_of(NULL, 0);
    return cn_snapshot_losses_meet_names(losses, cut, bucket, none, none) ||
           cn_snapshot_losses_meet_names(losses, cut, bucket | CN_SHADOW_BIT, none, none);
}

/* Examines the snapshots of the next bucket, and returns the work. */
static unsigned survey_bucket(struct cn_core *core, const struct cn_chain *chain,
                              const struct cn_snapshot_losses *losses, struct cn_survey_pass *pass)
{
    uint64_t bucket = pass->entries[pass->next].bucket;
    bool may_lack_cut = cn_cuts_may_lack(chain, bucket);
    bool is_suspect = may_lack_cut || has_lost(losses, (struct origin){0}, bucket);
    struct cn_cut_list list = {0};
    enum err err = is_suspect ? cn_cuts_read(core, chain, bucket, &list) : ERR_OK;
    unsigned work = losses->count + (is_suspect ? READ_WORK : 1);
    for (; pass->next < pass->count && pass->entries[pass->next].bucket == bucket; pass->next++) {
        struct entry *entry = &pass->entries[pass->next];
        if (!is_suspect || entry->is_damaged)
            continue;
        struct origin cut = cn_cut_list_find(&list, entry->id);
        entry->is_damaged =
            origin_is_none(cut) ? may_lack_cut || err != ERR_OK : has_lost(losses, cut, bucket);
        work += 1 + losses->count;
    }
    cn_cut_list_release(&list);
    return work;
}

/* A replica that is about to be repaired or replaced has lost nothing yet. One that the chain was
 * restarted from has, and may stay corrupt for long if it lacks many chunks. */
static bool has_lost_records(const struct cn_chain *chain)
{
    return chain != NULL && cn_is_serving(chain) && digest_of(chain) != 0 &&
           (!chain->proof.is_lossy || chain->lost.is_lost || chain->content.is_loss_accepted);
}

static void survey_records(struct cn_core *core, struct cn_survey_pass *pass)
{
    for (unsigned work = 0; work < ROUND_WORK && pass->chain < core->chain_count; work++) {
        const struct cn_chain *chain = cn_chain_get(core, pass->chain);
        if (has_lost_records(chain)) {
            struct cn_snapshot_losses losses = cn_snapshot_losses_of(chain);
            while (work < ROUND_WORK && pass->next < pass->count)
                work += survey_bucket(core, chain, &losses, pass);
            cn_snapshot_losses_release(&losses);
            if (pass->next < pass->count)
                return;
        }
        pass->chain++;
        pass->next = 0;
    }
}

static void mark(struct cn_survey_pass *pass, const struct wire_damaged *item)
{
    const struct entry first = {.bucket = item->bucket_id, .id = item->snapshot_first};
    const struct entry last = {.bucket = item->bucket_id, .id = item->snapshot_last};
    uint32_t at = 0;
    for (uint32_t end = pass->count; at < end;) {
        uint32_t middle = at + ((end - at) / 2);
        if (compare_entries(&pass->entries[middle], &first) < 0)
            at = middle + 1;
        else
            end = middle;
    }
    for (; at < pass->count && compare_entries(&pass->entries[at], &last) <= 0; at++)
        pass->entries[at].is_damaged = true;
}

/* False: that was the last page. */
static bool survey_values(struct cn_core *core, struct cn_survey_pass *pass)
{
    struct wire_damage_listed listed = cn_damage_page(core, &pass->page);
    for (uint32_t i = 0; i < listed.items_count; i++)
        if (listed.items[i].lost)
            mark(pass, &listed.items[i]);
    pass->page = (struct wire_damage_list){.chain = listed.chain, .upload = listed.upload};
    return listed.truncated;
}

/* When there is no room left, the last loss grows: it never calls a damaged snapshot intact. */
static void add_loss(struct cn_survey *survey, const struct entry *entry, bool is_adjacent)
{
    if (!is_adjacent && survey->losses_count < WIRE_SNAPSHOT_LOSSES_MAX) {
        survey->losses[survey->losses_count++] =
            (struct wire_snapshot_loss){entry->bucket, entry->id, entry->id};
        return;
    }
    struct wire_snapshot_loss *last = &survey->losses[survey->losses_count - 1];
    last->bucket = last->bucket == entry->bucket ? last->bucket : 0;
    last->first = last->first < entry->id ? last->first : entry->id;
    last->last = last->last > entry->id ? last->last : entry->id;
}

static void end_pass(struct cn_core *core, struct cn_survey *survey)
{
    const struct entry *entries = survey->pass->entries;
    if (survey->losses == NULL)
        survey->losses = mem_alloc(WIRE_SNAPSHOT_LOSSES_MAX * sizeof *survey->losses);
    survey->losses_count = 0;
    for (uint32_t i = 0; i < survey->pass->count; i++)
        if (entries[i].is_damaged)
            add_loss(survey, &entries[i],
                     i > 0 && entries[i - 1].is_damaged &&
                         entries[i - 1].bucket == entries[i].bucket);
    mem_free(survey->pass);
    survey->pass = NULL;
    core->is_beat_wanted = core->is_beat_wanted || survey->losses_count > 0;
}

void cn_survey_tick(struct cn_core *core)
{
    struct cn_survey *survey = &CN_SNAPSHOTS(core)->survey;
    if (core->now_us < survey->due_us)
        return;
    if (survey->pass == NULL) {
        uint64_t digest = current_digest(core);
        if (digest == 0)
            survey->losses_count = 0;
        else if (digest != survey->digest)
            survey->pass = pass_new(core);
        survey->digest = digest;
    } else if (survey->pass->chain < core->chain_count) {
        survey_records(core, survey->pass);
    } else if (!survey_values(core, survey->pass)) {
        end_pass(core, survey);
    }
    survey->due_us = core->now_us + (survey->pass != NULL ? PAUSE_US : REST_US);
}

/* Between passes it wakes nobody: the ticks for heartbeats are frequent enough. */
uint64_t cn_survey_due_us(const struct cn_core *core)
{
    return CN_SNAPSHOTS(core)->survey.pass != NULL ? CN_SNAPSHOTS(core)->survey.due_us : UINT64_MAX;
}

void cn_survey_report(struct cn_core *core, struct wire_heartbeat *beat)
{
    const struct cn_survey *survey = &CN_SNAPSHOTS(core)->survey;
    size_t bytes = survey->losses_count * sizeof *survey->losses;
    if (bytes > 0)
        beat->snapshot_losses = memcpy(cn_arena_alloc(core, bytes), survey->losses, bytes);
    beat->snapshot_losses_count = survey->losses_count;
}

void cn_survey_free(struct cn_core *core)
{
    mem_free(CN_SNAPSHOTS(core)->survey.pass);
    mem_free(CN_SNAPSHOTS(core)->survey.losses);
}
