#include "chainnode/core/read/list_scan.h"

#include "chainnode/core/format/cut_list.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/objects/object.h"
#include "chainnode/core/read/list_merge.h"
#include "chainnode/core/read/list_parts.h"
#include "chainnode/core/read/snapshot_page.h"
#include "chainnode/core/types/spaces.h"

enum {
    CHAIN_WORK = 16,            /* what opening a chain costs, in records */
    CHECKED_RECORDS_MAX = 8192, /* records that are counted for one listing of a snapshot */
};

enum phase { PHASE_OPEN, PHASE_MERGE, PHASE_CHECK, PHASE_USAGE, PHASE_DONE };

struct cn_list_progress {
    struct kv kv;
    enum phase phase;
    uint32_t next_chain; /* in the phases that go through the chains */
    struct cn_merge *merge;
    bool rereads_counts;
    struct buf *resume; /* owned or NULL: the name at which the scan of a snapshot goes on */
    uint64_t checked_records;
};

static enum err count_of(const struct kv *kv, const struct cn_list_chain *chain,
                         enum cn_list_range range, struct cn_count_row *ret_row)
{
    *ret_row = chain->counts[range].row;
    return chain->counts[range].is_known ? ERR_OK : cn_list_count_read(kv, chain, range, ret_row);
}

/* ---- opening the chains ---- */

/* A count of zero is stored as no record at all, so a lost record looks the same: only a scan
 * confirms it. If that scan fails, the listing's own reports the error. */
static bool probe_finds_nothing(struct cn_list_task *task, struct cn_list_chain *chain,
                                enum cn_list_range range)
{
    const struct kv *kv = &task->progress->kv;
    struct cn_count_probe *probe = &chain->counts[range].probe;
    enum err err = count_of(kv, chain, range, &probe->row);
    if (err != ERR_OK) {
        chain->is_count_unreadable = true;
        cn_list_task_damaged(task, chain, err);
        return false;
    }
    probe->result = CN_PROBE_COUNT_READ;
    if (probe->row.rows != 0 || PLANTED(R46_ZERO_NOT_CONFIRMED))
        return probe->row.rows == 0;
    struct kv_scan records = cn_scan_bucket(kv, chain->id, chain->counts[range].range);
    bool has_record = kv_scan_next(&records);
    if (kv_scan_end(&records) == ERR_OK)
        probe->result = has_record ? CN_PROBE_ZERO_REFUTED : CN_PROBE_ZERO_CONFIRMED;
    return probe->result == CN_PROBE_ZERO_CONFIRMED;
}

static bool may_skip(struct cn_list_task *task, struct cn_list_chain *chain)
{
    if (chain->action != CN_LIST_PROBE)
        return chain->action == CN_LIST_SKIP;
    for (enum cn_list_range range = 0; range < CN_LIST_RANGES; range++)
        if (chain->counts[range].probe.id != 0 && !probe_finds_nothing(task, chain, range))
            return false;
    return true;
}

/* None: the list of cuts lacks it, or cannot be read. */
static struct origin stored_cut(const struct kv *kv, uint32_t chain, const struct wire_list *list)
{
    struct cn_key key = cn_key_object(chain, cn_in_space(CN_SPACE_CUTS, list->bucket),
                                      slice_of_text(CN_CUT_LIST_NAME));
    struct buf *value = NULL;
    struct cn_object_state record;
    struct origin cut = {0};
    if (cn_object_head_get(kv, cn_key_slice(&key), &value) != ERR_OK || value == NULL ||
        !cn_object_state_of_row(value, &record))
        return cut;
    struct cn_cut_list cuts;
    if (cn_cut_list_decode(buf_slice(record.payload), &cuts) &&
        !cn_object_state_is_corrupt(&record))
        cut = cn_cut_list_find(&cuts, list->snapshot);
    cn_cut_list_release(&cuts);
    cn_object_state_release(&record);
    return cut;
}

/* False: the chain cannot show the snapshot (R90). */
static bool find_cut(struct cn_list_task *task, struct cn_list_chain *chain)
{
    const struct wire_list *list = &task->message.u.list;
    chain->cut = stored_cut(&task->progress->kv, chain->id, list);
    if (origin_is_none(chain->cut) && chain->may_lack_cut && list->is_partial)
        return false;
    bool is_stored =
        origin_compare(chain->cut, chain->settled) <= 0 || PLANTED(R90_READ_BEFORE_STORED);
    if (!origin_is_none(chain->cut) && is_stored)
        return true;
    task->without_cut = chain;
    task->err = ERR_NOT_READY;
    return false;
}

/* Kept records are deleted only after their cut (R92), while this thread runs. So whatever was seen
 * of them is complete if the cut is still there afterwards. */
static void open_chain(struct cn_list_task *task, struct cn_list_chain *chain)
{
    bool is_snapshot = task->message.u.list.snapshot != 0;
    bool is_skipped = may_skip(task, chain);
    if (is_snapshot && !find_cut(task, chain))
        return;
    if (is_skipped || chain->damage != ERR_OK)
        return;
    cn_merge_add(task->progress->merge, chain);
    if (is_snapshot)
        (void)find_cut(task, chain);
}

/* ---- after the merge ---- */

/* R46, for a listing of a whole snapshot, which does not see every record. Ranges that have too
 * many are left to the scrub, and so are those that change meanwhile. */
static enum err check_count(struct cn_list_progress *progress, const struct cn_list_chain *chain,
                            enum cn_list_range range)
{
    struct cn_key from = cn_key_object(chain->id, chain->counts[range].range, slice_of(NULL, 0));
    struct cn_key to = cn_key_object(chain->id, chain->counts[range].range + 1, slice_of(NULL, 0));
    if (cn_snapshot_losses_meet(&chain->losses, CN_CUT_TO_COME, from, to))
        return ERR_OK;
    struct cn_count_row counted;
    enum err err = count_of(&progress->kv, chain, range, &counted);
    if (err != ERR_OK || counted.rows == 0 ||
        counted.rows > CHECKED_RECORDS_MAX - progress->checked_records ||
        counted.lsn > chain->settled.lsn)
        return err;
    progress->checked_records += counted.rows;
    uint64_t found = 0;
    struct kv_scan records = cn_scan_bucket(&progress->kv, chain->id, chain->counts[range].range);
    while (found < counted.rows && kv_scan_next(&records))
        found++;
    err = kv_scan_end(&records);
    if (err != ERR_OK || found == counted.rows)
        return err;
    struct cn_count_row now;
    err = cn_list_count_read(&progress->kv, chain, range, &now);
    return err == ERR_OK && found < now.rows && now.lsn == counted.lsn ? ERR_CORRUPT : err;
}

static void check_counts(struct cn_list_task *task, struct cn_list_chain *chain)
{
    for (enum cn_list_range range = 0; range < CN_LIST_RANGES && chain->counts_id != 0; range++) {
        if (range == CN_LIST_VERSIONS && !task->message.u.list.versions)
            continue;
        enum err err = check_count(task->progress, chain, range);
        if (err != ERR_OK) {
            cn_list_task_damaged(task, chain, err);
            return;
        }
    }
}

static void add_usage(struct cn_list_task *task, struct cn_list_chain *chain)
{
    struct cn_count_row rows[CN_LIST_RANGES] = {0};
    struct wire_listed *listed = &task->listed;
    for (enum cn_list_range range = 0; range < CN_LIST_RANGES && chain->counts_id != 0; range++) {
        if (range == CN_LIST_VERSIONS && !task->has_versions)
            continue;
        enum err err = count_of(&task->progress->kv, chain, range, &rows[range]);
        listed->has_usage = listed->has_usage && err == ERR_OK;
        /* Corruption is found by the listing that the client makes instead. */
        if (err != ERR_OK && err != ERR_CORRUPT)
            cn_list_task_damaged(task, chain, err);
    }
    listed->objects += rows[CN_LIST_OBJECTS].rows;
    /* The newest versions are among the versions too, and their bytes are counted there alone. */
    listed->bytes += rows[CN_LIST_OBJECTS].bytes + rows[CN_LIST_VERSIONS].bytes;
    listed->kept_records += rows[CN_LIST_KEPT].rows;
    listed->kept_bytes += rows[CN_LIST_KEPT].bytes;
}

/* ---- the phases ---- */

static void enter(struct cn_list_progress *progress, enum phase phase)
{
    progress->phase = phase;
    progress->next_chain = 0;
}

static void begin_merge(struct cn_list_task *task)
{
    struct cn_list_progress *progress = task->progress;
    cn_merge_free(progress->merge);
    task->err = ERR_OK;
    task->listed = (struct wire_listed){0};
    progress->merge =
        cn_merge_new(task, &progress->kv, buf_slice(progress->resume), progress->rereads_counts);
    enter(progress, PHASE_OPEN);
}

static void end_merge(struct cn_list_task *task)
{
    struct cn_list_progress *progress = task->progress;
    const struct wire_list *list = &task->message.u.list;
    struct slice stopped_at = cn_merge_stopped_at(progress->merge);
    task->listed.truncated = task->listed.truncated || stopped_at.length > 0;
    if (task->err == ERR_BUSY && !progress->rereads_counts) {
        progress->rereads_counts = true;
        begin_merge(task);
    } else if (task->err == ERR_OK && stopped_at.length > 0 && task->listed.items_count == 0) {
        /* An empty page cannot tell the client where to go on. */
        struct buf *before = progress->resume;
        progress->resume = buf_copy(stopped_at);
        begin_merge(task);
        buf_unref(before);
    } else if (task->err == ERR_OK && list->snapshot != 0) {
        bool is_all =
            !task->listed.truncated && list->prefix.length == 0 && list->start_after.length == 0;
        cn_snapshot_page_check(task);
        enter(progress, is_all && task->err == ERR_OK ? PHASE_CHECK : PHASE_DONE);
    } else {
        task->listed.has_usage = task->err == ERR_OK && task->wants_usage;
        enter(progress, task->listed.has_usage ? PHASE_USAGE : PHASE_DONE);
    }
}

/* Does the next piece of the scan, and returns what it has cost. */
static uint32_t advance(struct cn_list_task *task)
{
    struct cn_list_progress *progress = task->progress;
    if (progress->phase == PHASE_MERGE) {
        uint32_t work = cn_merge_step(progress->merge);
        if (work > 0)
            return work;
        end_merge(task);
        /* A merge that begins again has passed a slice's worth of hidden records. */
        return progress->phase == PHASE_OPEN ? task->slice_work : 0;
    }
    if (progress->next_chain == task->chains_count || task->without_cut != NULL) {
        enter(progress, progress->phase == PHASE_OPEN ? PHASE_MERGE : PHASE_DONE);
        return 0;
    }
    struct cn_list_chain *chain = &task->chains[progress->next_chain++];
    uint64_t checked_before = progress->checked_records;
    if (progress->phase == PHASE_OPEN)
        open_chain(task, chain);
    else if (progress->phase == PHASE_CHECK)
        check_counts(task, chain);
    else
        add_usage(task, chain);
    return CHAIN_WORK + (uint32_t)(progress->checked_records - checked_before);
}

static bool scan_list(struct cn_list_task *task, const struct kv *kv)
{
    if (task->progress == NULL) {
        task->progress = mem_calloc(1, sizeof *task->progress);
        task->progress->kv = *kv;
        task->progress->kv.failure = &task->read_failure;
        task->progress->rereads_counts = task->rereads_counts;
        if (task->items == NULL)
            task->items = mem_alloc(task->limit * sizeof *task->items);
        begin_merge(task);
    } else if (task->rereads_counts && !task->progress->rereads_counts) {
        task->progress->rereads_counts = true;
        begin_merge(task);
    }
    for (uint32_t work = 0; work < task->slice_work && task->progress->phase != PHASE_DONE;)
        work += advance(task);
    return task->progress->phase == PHASE_DONE;
}

void cn_list_scan_slice(struct cn_list_task *task, const struct kv *kv)
{
    PRE(!task->is_done);
    if (!task->is_dropped && task->message.type == WIRE_PARTS_LIST)
        cn_parts_scan(task, kv);
    else if (!task->is_dropped && !scan_list(task, kv))
        return;
    cn_list_scan_release(task);
    task->is_done = true;
}

void cn_list_scan_release(struct cn_list_task *task)
{
    if (task->progress == NULL)
        return;
    cn_merge_free(task->progress->merge);
    buf_unref(task->progress->resume);
    mem_free(task->progress);
    task->progress = NULL;
}
