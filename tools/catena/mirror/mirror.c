#include "tools/catena/mirror/mirror.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>

#include "base/system/clock.h"
#include "base/system/file.h"
#include "tools/catena/common/deletions.h"
#include "tools/shared/escape.h"

#define AFTER_TAG "after:"

enum {
    PENDING_MAX = 10000,        /* keys in memory; further changes wait in the cluster's history */
    DRAIN_PENDING_MAX = 200000, /* the same while the feed is read up to its end */
    WATCH_WAIT_MS = 100,
    WORK_WAIT_MS = 10,
    SAVE_EVERY_US = 1000000,
    ONCE_ROUNDS_MAX = 1000,
    CHECKPOINT_KEYS = 1000,     /* of a comparison */
    CHECKPOINT_ROUNDS_MAX = 16, /* of changes at one checkpoint, so that the comparison ends */
    BARRIER_ROUNDS_MAX = 8,
};

struct mirror {
    const struct mirror_plan *plan;
    struct cli *cli;
    struct position_file *file;
    struct mirror_workers workers;
    struct mirror_tally tally;
    struct mirror_metrics *metrics;
    void *link;
    /* A single run without a state has no use for a history, which would be kept for ever. */
    bool watches;
    struct catena_watch *watch; /* NULL: a comparison is due */
    uint64_t *sums;       /* without a watch: of the source's last listing (mirror_target.h) */
    struct text compared; /* the last checkpoint of an unfinished comparison; empty: none */
    char *checkpoint;     /* the line to save when the workers reach their mark */
    uint64_t listed;      /* entries that the target had before a comparison, until it is settled */
    uint64_t settled_us;
    bool has_settled;
    bool has_read_changes;
    bool is_removal_refused; /* by the guard: for the rest of the run */
    uint64_t target_id;      /* of its bucket; 0: unknown */
    uint64_t identified_us;
    struct pool_retry retry; /* of this thread's calls */
    enum cli_exit exit;      /* not CLI_OK: it ends, and has said why */
};

/* ---- waiting ---- */

static void mark(struct mirror *mirror)
{
    free(mirror->checkpoint);
    mirror->checkpoint = NULL;
    mirror_workers_lock(&mirror->workers);
    mirror_queue_mark(&mirror->workers.queue);
    mirror_workers_unlock(&mirror->workers);
}

/* What was given up is not forgotten: without a position the next start compares. */
static void save(struct mirror *mirror, const char *line)
{
    if (mirror->exit == CLI_OK)
        mirror->exit = position_file_save(mirror->file, mirror->cli,
                                          mirror->tally.given_up == 0 ? line : NULL);
}

/* Prints and saves what is due. False: it ends. */
static bool goes_on(struct mirror *mirror)
{
    mirror->tally = mirror_workers_report(&mirror->workers);
    mirror_metrics_count(mirror->metrics, &mirror->tally);
    if (mirror->checkpoint != NULL && mirror->tally.is_at_mark) {
        if (mirror->tally.held == 0)
            save(mirror, mirror->checkpoint);
        free(mirror->checkpoint);
        mirror->checkpoint = NULL;
    }
    return mirror->exit == CLI_OK && pool_goes_on(&mirror->workers.pool);
}

static bool wait_for_workers(struct mirror *mirror, size_t pending_max)
{
    while (goes_on(mirror)) {
        if (mirror->tally.pending <= pending_max)
            return true;
        (void)poll(NULL, 0, WORK_WAIT_MS);
    }
    return false;
}

/* Takes the result of a call of this thread. False: repeat it, if the mirror goes on. */
static bool succeeded(struct mirror *mirror, struct mirror_result result)
{
    const struct name *from = mirror->plan->from;
    const struct pool *pool = &mirror->workers.pool;
    bool is_first = mirror->retry.since_us == 0;
    if (result.outcome == MIRROR_DONE) {
        if (!is_first)
            cli_note(mirror->cli, "the mirror resumes");
        mirror->retry = (struct pool_retry){0};
        return true;
    }
    const char *why = result.why != NULL ? result.why : "a request that was refused";
    enum cli_exit exit = result.why != NULL ? result.exit : CLI_FAILED;
    if (is_first && result.outcome == MIRROR_LATER)
        (void)cli_error(mirror->cli, exit, "waiting for %s", why);
    if (result.outcome == MIRROR_REFUSED ||
        (!pool_retry(pool, &mirror->retry, true) && pool_goes_on(pool)))
        mirror->exit =
            cli_error(mirror->cli, exit, "cannot mirror %s/%s: %s", from->bucket, from->key, why);
    free(result.why);
    return false;
}

/* ---- the change feed ---- */

static enum catena_status open_watch(struct mirror *mirror, const char *position)
{
    const struct name *from = mirror->plan->from;
    return catena_watch_open(mirror->cli->client, from->bucket, from->key, from->key_length,
                             position, &mirror->watch);
}

static void drop_watch(struct mirror *mirror, const char *why)
{
    cli_note(mirror->cli, "%s: comparing everything", why);
    catena_watch_close(mirror->watch);
    mirror->watch = NULL;
    mirror->metrics->is_comparing = true;
    free(mirror->checkpoint);
    mirror->checkpoint = NULL;
    text_clear(&mirror->compared);
}

static bool is_journal(const struct mirror_plan *plan, struct slice key)
{
    return name_is_journal(plan->from, key) || name_is_journal(plan->target->name, key);
}

static const char history_is_gone[] =
    "the changes since the last position have expired or are lost";

/* Gives the next changes to the workers. False: the watch has failed, or is gone. */
static bool add_changes(struct mirror *mirror, uint32_t wait_ms, size_t *ret_count)
{
    const struct catena_change *changes = NULL;
    size_t prefix_length = mirror->plan->from->key_length;
    uint64_t begun_ms = clock_wall_ms();
    enum catena_status status = catena_watch_next(mirror->watch, wait_ms, &changes, ret_count);
    if (status != CATENA_OK)
        mirror_metrics_feed_failed(mirror->metrics);
    else if (wait_ms == 0 && *ret_count == 0)
        mirror_metrics_feed_drained(mirror->metrics, begun_ms);
    if (status == CATENA_HISTORY_GONE) {
        drop_watch(mirror, history_is_gone);
        return false;
    }
    if (!succeeded(mirror, mirror_result_of(status, "source")))
        return false;
    for (size_t i = 0; i < *ret_count; i++) {
        struct slice key =
            slice_of(changes[i].key + prefix_length, changes[i].key_length - prefix_length);
        mirror->has_read_changes = true;
        if (!is_journal(mirror->plan, key))
            mirror_workers_add(&mirror->workers, key, changes[i].id, false);
        mirror_metrics_change_read(mirror->metrics, changes[i].time_ms);
    }
    return true;
}

static bool follow(struct mirror *mirror, uint32_t wait_ms)
{
    size_t count = 0;
    return add_changes(mirror, mirror_metrics_want_probe(mirror->metrics) ? 0 : wait_ms, &count);
}

/* Gives the workers all changes that were made before the call. False: the mirror ends, or must
 * compare. */
static bool drain(struct mirror *mirror, uint64_t rounds_max)
{
    size_t count = 0;
    catena_watch_mark(mirror->watch);
    while (mirror->watch != NULL && wait_for_workers(mirror, DRAIN_PENDING_MAX)) {
        if (catena_watch_is_past_mark(mirror->watch))
            return true;
        /* Writers that outrun the mirror would keep a single run from ending; a listing ends. */
        if (rounds_max-- == 0)
            drop_watch(mirror, "the changes do not end");
        else
            (void)add_changes(mirror, 0, &count);
    }
    return false;
}

/* Waits until the keys that the workers have now are done, but for their held deletions. False: as
 * above. */
static bool catch_up(struct mirror *mirror)
{
    mark(mirror);
    while (goes_on(mirror) && (mirror->watch != NULL || !mirror->watches)) {
        if (mirror->tally.is_at_mark)
            return true;
        if (mirror->plan->is_once || mirror->tally.pending > PENDING_MAX)
            (void)poll(NULL, 0, WORK_WAIT_MS);
        else
            (void)follow(mirror, WORK_WAIT_MS);
    }
    return false;
}

/* ---- the comparison ---- */

/* The workers have all keys up to `key`. Changes are read meanwhile, or a comparison that takes
 * longer than they are kept would be followed by another, without end. */
static void checkpoint(struct mirror *mirror, struct slice key)
{
    size_t count = 1;
    for (unsigned round = 0; round < CHECKPOINT_ROUNDS_MAX && count > 0; round++)
        if (!wait_for_workers(mirror, PENDING_MAX) || !add_changes(mirror, 0, &count))
            return;
    if (mirror->checkpoint != NULL || key.length == 0)
        return;
    text_clear(&mirror->compared);
    text_append_bytes(&mirror->compared, key);
    struct text encoded = {0};
    char *position = catena_watch_position(mirror->watch);
    gw_uri_encode(&encoded, key, true);
    mark(mirror);
    mirror->checkpoint = cli_format(AFTER_TAG "%s %s", text_cstr(&encoded), position);
    free(position);
    text_release(&encoded);
}

struct cursor {
    bool is_target;
    struct mirror_page page;
    size_t at;
};

static struct cursor cursor_of(const struct mirror *mirror, bool is_target)
{
    return (struct cursor){.is_target = is_target,
                           .page.with_deleted = mirror->plan->target->sync_versions != NULL};
}

/* False: it is at its end, or the mirror is. */
static bool peek_any(struct mirror *mirror, struct cursor *cursor, struct slice *ret_key)
{
    const struct mirror_plan *plan = mirror->plan;
    struct mirror_page *page = &cursor->page;
    while (cursor->at == page->count) {
        if (page->is_last || !goes_on(mirror))
            return false;
        mirror_page_clear(page);
        cursor->at = 0;
        (void)succeeded(
            mirror, cursor->is_target
                        ? plan->target->list(mirror->link, page)
                        : mirror_result_of(mirror_page_list(page, plan->cli->client, plan->from),
                                           "source"));
    }
    *ret_key = slice_of(page->keys[cursor->at].data, page->keys[cursor->at].length);
    return true;
}

/* The same, but skips the rename journals of mounts. */
static bool peek(struct mirror *mirror, struct cursor *cursor, struct slice *ret_key)
{
    for (; peek_any(mirror, cursor, ret_key); cursor->at++)
        if (!is_journal(mirror->plan, *ret_key))
            return true;
    return false;
}

/* A directory exists only through its objects, so an empty one may be a typing error. A mirror that
 * follows may also have been started before the first object. */
static void note_empty_source(struct mirror *mirror)
{
    const struct name *from = mirror->plan->from;
    if (from->key_length == 0)
        return;
    if (mirror->plan->is_once)
        mirror->exit =
            cli_error(mirror->cli, CLI_NOT_FOUND, "there is nothing under %s/%s: check the name",
                      from->bucket, from->key);
    else
        cli_warn(mirror->cli, "there is nothing under %s/%s; waiting for objects", from->bucket,
                 from->key);
}

/* Each key of either side goes to the workers. Nothing is removed on the word of a listing: they
 * ask the source first. */
static void add_all(struct mirror *mirror, struct cursor *source, struct cursor *target,
                    struct text *passed)
{
    for (uint64_t added = 0;;) {
        bool is_first = added == 0 && source->page.after.length == 0;
        struct slice here = {0};
        struct slice there = {0};
        bool has_here = peek(mirror, source, &here);
        bool has_there = peek(mirror, target, &there);
        if (!wait_for_workers(mirror, PENDING_MAX))
            return;
        if (!has_here && !has_there) {
            if (is_first)
                note_empty_source(mirror);
            return;
        }
        /* A name with a typing error, or a cluster that was set up anew, must not empty its backup.
         */
        if (is_first && !has_here && mirror->plan->rules.deletes) {
            mirror->exit = cli_error(mirror->cli, CLI_FAILED,
                                     "%s/%s is empty and the target is not: nothing is removed. If "
                                     "that is meant, empty the target by hand",
                                     mirror->plan->from->bucket, mirror->plan->from->key);
            return;
        }
        int order = !has_there ? -1 : !has_here ? 1 : slice_compare(here, there);
        /* A key may have been copied since the source listed its place, and a server that lists in
         * another order has keys that the source's listing has passed. */
        bool is_deleted = order > 0 && !mirror->has_read_changes &&
                          slice_compare(there, slice_of(passed->data, passed->length)) > 0;
        if (order <= 0) {
            text_clear(passed);
            text_append_bytes(passed, here);
        }
        mirror_workers_add(&mirror->workers, order <= 0 ? here : there, (struct catena_version){0},
                           is_deleted);
        if (++added % CHECKPOINT_KEYS == 0 && mirror->watch != NULL)
            checkpoint(mirror, order <= 0 ? here : there);
        source->at += order <= 0;
        target->at += order >= 0;
    }
}

/* After a bucket was removed by mistake, the target is all that is left of it. */
static struct mirror_result check_bucket(const struct mirror_plan *plan)
{
    uint64_t created_ms = 0;
    struct mirror_result result =
        mirror_find_bucket(plan->cli->client, plan->from->bucket, "source", &created_ms);
    if (result.outcome != MIRROR_DONE || created_ms == plan->created_ms)
        return result;
    if (plan->target->sync_versions != NULL)
        return mirror_refusal(
            "the bucket was removed and created again. The target stays as it is");
    return mirror_refusal(
        "the bucket was removed and created again. The target stays as it is; a start without the "
        "old state file would remove what the new bucket lacks");
}

/* True: the workers have all keys. */
static bool compare(struct mirror *mirror)
{
    const struct mirror_plan *plan = mirror->plan;
    bool is_resumed = mirror->watch != NULL;
    bool can_delete = plan->rules.deletes || plan->target->sync_versions != NULL;
    if (can_delete && !succeeded(mirror, check_bucket(plan)))
        return false;
    if (mirror->watches && !is_resumed &&
        !succeeded(mirror, mirror_result_of(open_watch(mirror, NULL), "source")))
        return false;
    struct text start = mirror->compared;
    struct cursor source = cursor_of(mirror, false);
    struct cursor target = cursor_of(mirror, true);
    source.page.after = target.page.after = slice_of(start.data, start.length);
    target.page.is_last = !plan->rules.deletes && !plan->rules.is_failback;
    if (can_delete && !mirror->watches && name_snapshot(plan->from) == NULL)
        source.page.sums = mirror->sums = mem_calloc(MIRROR_SLOTS, sizeof *mirror->sums);
    text_init(&mirror->compared);
    struct text passed = {0}; /* the last key of the source */
    text_append_bytes(&passed, source.page.after);
    add_all(mirror, &source, &target, &passed);
    text_release(&passed);
    mirror->listed = is_resumed ? 0 : target.page.entries;
    mirror_page_release(&source.page);
    mirror_page_release(&target.page);
    text_release(&start);
    text_clear(&mirror->compared);
    /* The keys before the checkpoint may have changed since. */
    return is_resumed && plan->is_once ? drain(mirror, ONCE_ROUNDS_MAX) : goes_on(mirror);
}

/* ---- deletions ---- */

/* Stands in for drain() where there is no feed: lists the source again, and gives the workers the
 * keys that may have changed since the last listing. */
static bool relist(struct mirror *mirror, bool *ret_differs)
{
    uint64_t *before = mirror->sums;
    struct slice key;
    struct cursor sums = cursor_of(mirror, false);
    struct cursor keys = cursor_of(mirror, false);
    if (before == NULL) /* a snapshot */
        return true;
    sums.page.sums = mirror->sums = mem_calloc(MIRROR_SLOTS, sizeof *before);
    while (peek_any(mirror, &sums, &key))
        sums.at = sums.page.count;
    keys.page.is_last = memcmp(before, mirror->sums, MIRROR_SLOTS * sizeof *before) == 0;
    *ret_differs = !keys.page.is_last;
    for (; peek(mirror, &keys, &key); keys.at++) {
        size_t slot = mirror_slot_of(key);
        if (before[slot] != mirror->sums[slot] && wait_for_workers(mirror, PENDING_MAX))
            mirror_workers_add(&mirror->workers, key, (struct catena_version){0}, false);
    }
    mirror_page_release(&sums.page);
    mirror_page_release(&keys.page);
    mem_free(before);
    return goes_on(mirror);
}

/* Copies all that the source has by now (R176). A key that is gone when its turn comes may have
 * been renamed once more, so then another round follows. */
static bool pass_barrier(struct mirror *mirror)
{
    for (unsigned round = 0; round < BARRIER_ROUNDS_MAX; round++) {
        uint64_t absent = mirror->tally.absent;
        bool differs = false;
        bool is_once = mirror->plan->is_once;
        bool has_keys = mirror->watches ? drain(mirror, is_once ? ONCE_ROUNDS_MAX : UINT64_MAX)
                                        : relist(mirror, &differs);
        if (!has_keys && is_once && goes_on(mirror))
            mirror->exit = cli_error(mirror->cli, CLI_FAILED,
                                     "deletions are held back, because the mirror cannot catch up "
                                     "with the source: run it again, with more --jobs");
        if (!has_keys || !catch_up(mirror))
            return false;
        if (mirror->tally.absent == absent && !differs)
            break;
    }
    return true;
}

/* Whether the guard (D202) allows so many more removals. */
static bool may_remove(struct mirror *mirror, uint64_t count)
{
    const struct name *to = mirror->plan->target->name;
    struct cursor target = cursor_of(mirror, true);
    struct slice key;
    if (count == 0)
        return true;
    bool has_limit = cli_value(mirror->cli, "max-delete") != NULL;
    if (has_limit && !mirror->plan->target->is_dry_run)
        count += mirror->tally.events[MIRROR_EVENT_REMOVED];
    /* A comparison's own copies must not dilute the share. Otherwise it counts only as far as it
     * takes to know that most of the target stays. */
    target.page.entries = mirror->listed;
    target.page.is_last = mirror->listed > 0;
    while (!has_limit && target.page.entries / 2 < count && peek_any(mirror, &target, &key))
        target.at = target.page.count;
    mirror_page_release(&target.page);
    if (!goes_on(mirror))
        return false;
    /* A mirror that follows must not stop for a question. */
    struct cli cli = *mirror->cli;
    cli.is_quiet = cli.is_quiet || mirror->has_settled;
    char *name = cli_format("%s/%s", to->bucket, to->key);
    enum cli_exit exit = deletions_check(&cli, count, has_limit ? UINT64_MAX : target.page.entries,
                                         name, "the deletions are held back");
    free(name);
    mirror->is_removal_refused = exit != CLI_OK;
    if (mirror->plan->is_once)
        mirror->exit = exit;
    return exit == CLI_OK;
}

/* Makes the deletions that are held, unless *ret_is_holding. False: as for drain(). */
static bool delete_held(struct mirror *mirror, bool *ret_is_holding)
{
    struct mirror_workers *workers = &mirror->workers;
    *ret_is_holding = true;
    if (mirror->tally.uncopied > 0 || mirror->is_removal_refused)
        return true;
    mirror_workers_lock(workers);
    mirror_barrier_seal(&workers->barrier);
    mirror_workers_unlock(workers);
    if (!pass_barrier(mirror))
        return false;
    mirror_workers_lock(workers);
    uint64_t removals = mirror_barrier_removals(&workers->barrier);
    mirror_workers_unlock(workers);
    if (mirror->tally.uncopied > 0 || !may_remove(mirror, removals))
        return goes_on(mirror);
    *ret_is_holding = false;
    mirror_workers_lock(workers);
    mirror_barrier_lift(&workers->barrier, &workers->queue);
    mirror_workers_unlock(workers);
    bool is_done = catch_up(mirror);
    mirror_workers_lock(workers);
    if (!is_done)
        mirror_barrier_seal(&workers->barrier);
    mirror_barrier_lower(&workers->barrier);
    mirror_workers_unlock(workers);
    return is_done && goes_on(mirror);
}

/* Finishes what the workers were told so far, and saves the position. False: as for drain(). */
static bool settle(struct mirror *mirror)
{
    struct mirror_metrics *metrics = mirror->metrics;
    char *position = catena_watch_position(mirror->watch);
    bool is_holding = false;
    mirror->settled_us = clock_monotonic_us();
    mirror_metrics_mark(metrics);
    bool is_done =
        catch_up(mirror) && (mirror->tally.held == 0 || delete_held(mirror, &is_holding));
    if (is_done && (!is_holding || mirror->tally.given_up > 0))
        save(mirror, position);
    free(position);
    if (!is_done)
        return false;
    if (!is_holding && mirror->tally.given_up == 0)
        mirror_metrics_mark_reached(metrics);
    if (is_holding && !metrics->is_holding && !mirror->is_removal_refused)
        (void)cli_error(
            mirror->cli, CLI_FAILED,
            "deletions are held back, because a key that could not be copied may be the "
            "new name of a deleted one: remove the cause, then write that key again or "
            "restart the mirror");
    metrics->is_holding = is_holding;
    if (metrics->is_comparing && !mirror->plan->is_once)
        mirror_report_summary(mirror->cli, &mirror->tally, "compared");
    metrics->is_comparing = false;
    if (mirror->plan->target->is_dry_run)
        (void)may_remove(mirror, mirror->tally.events[MIRROR_EVENT_REMOVED]);
    mirror_report_review(mirror->cli, &mirror->workers.review);
    mirror->listed = 0;
    mirror->has_settled = true;
    return true;
}

/* ---- what a position is good for ---- */

static void start_over(struct mirror *mirror, const char *why)
{
    save(mirror, NULL);
    drop_watch(mirror, why);
}

/* Beside the state file, which older releases must be able to read. */
static void check_saved_target(struct mirror *mirror)
{
    struct buf *saved = NULL;
    char *path = cli_format("%s.target", mirror->file->path);
    char *line = cli_format("%" PRIu64 "\n", mirror->target_id);
    enum err err = file_read(path, 64, &saved);
    bool is_same = err == ERR_OK && slice_equal(buf_slice(saved), slice_of_text(line));
    if (!is_same && err != ERR_NOT_FOUND && mirror->watch != NULL)
        start_over(mirror, "the target bucket was created again");
    if (!is_same && mirror->exit == CLI_OK &&
        (err = file_write(path, slice_of_text(line))) != ERR_OK)
        mirror->exit =
            cli_error(mirror->cli, CLI_FAILED, "cannot write %s: %s", path, err_text(err));
    buf_unref(saved);
    free(line);
    free(path);
}

/* A bucket of the same name has nothing of what the old one was sent. */
static void check_target(struct mirror *mirror)
{
    const struct mirror_target *target = mirror->plan->target;
    uint64_t before = mirror->target_id;
    if (!mirror->watches ||
        (mirror->identified_us != 0 &&
         clock_monotonic_us() - mirror->identified_us < (uint64_t)target->identify_every_ms * 1000))
        return;
    uint64_t id = target->identify(mirror->link);
    mirror->identified_us = clock_monotonic_us();
    if (id == 0 || id == before)
        return;
    mirror->target_id = id;
    if (before != 0 && target->sync_versions != NULL)
        mirror->exit = cli_error(
            mirror->cli, CLI_FAILED,
            "the target bucket %s was created again: start the mirror without its old state file",
            target->name->bucket);
    else if (before != 0)
        start_over(mirror, "the target bucket was created again");
    if (mirror->file->path != NULL && target->sync_versions == NULL)
        check_saved_target(mirror);
}

/* Not every target can be identified, and older releases saved no identity. */
static void check_not_empty(struct mirror *mirror)
{
    struct slice key;
    struct cursor target = cursor_of(mirror, true);
    struct cursor source = cursor_of(mirror, false);
    if (!peek(mirror, &target, &key) && goes_on(mirror) && peek(mirror, &source, &key))
        start_over(mirror, "the target is empty");
    mirror_page_release(&target.page);
    mirror_page_release(&source.page);
}

/* Returns the watch's part of a saved line. A malformed line is left for the watch to reject. */
static const char *take_checkpoint(struct mirror *mirror, const char *line)
{
    const char *end = strchr(line, ' ');
    if (end == NULL || !slice_starts_with(slice_of_text(line), slice_of_text(AFTER_TAG)))
        return line;
    const char *key = line + strlen(AFTER_TAG);
    bool is_valid =
        end > key && gw_uri_decode(&mirror->compared, slice_of(key, (size_t)(end - key)), false);
    return is_valid ? end + 1 : line;
}

static void resume(struct mirror *mirror)
{
    enum catena_status status = open_watch(mirror, take_checkpoint(mirror, mirror->file->position));
    mirror->metrics->is_comparing = mirror->compared.length > 0;
    if (status == CATENA_HISTORY_GONE)
        drop_watch(mirror, history_is_gone);
    else if (status != CATENA_OK)
        mirror->exit = cli_status_error(mirror->cli, status, NULL, "cannot resume from %s",
                                        mirror->file->path);
    else
        check_not_empty(mirror);
}

/* ---- a run ---- */

/* True: it is time to settle. */
static bool feed_workers(struct mirror *mirror)
{
    if (mirror->watch == NULL || mirror->compared.length > 0)
        return compare(mirror);
    if (mirror->plan->is_once)
        return drain(mirror, ONCE_ROUNDS_MAX);
    return follow(mirror, WATCH_WAIT_MS) &&
           clock_monotonic_us() - mirror->settled_us >= SAVE_EVERY_US;
}

enum cli_exit mirror_run(const struct mirror_plan *plan, struct position_file *file,
                         struct mirror_metrics *metrics)
{
    struct mirror mirror = {.plan = plan,
                            .cli = plan->cli,
                            .file = file,
                            .metrics = metrics,
                            .link = plan->target->link_open(plan->target),
                            .watches = !plan->is_once || file->path != NULL};
    mirror_workers_start(&mirror.workers, plan);
    interrupt_catch();
    if (file->position != NULL)
        resume(&mirror);
    for (bool is_done = false; !is_done && goes_on(&mirror);) {
        check_target(&mirror);
        is_done = wait_for_workers(&mirror, PENDING_MAX) && feed_workers(&mirror) &&
                  settle(&mirror) && plan->is_once;
    }
    mirror.tally = mirror_workers_stop(&mirror.workers);
    mirror_report_review(plan->cli, &mirror.workers.review);
    mirror_report_summary(plan->cli, &mirror.tally, "ended");
    plan->target->link_close(mirror.link);
    catena_watch_close(mirror.watch);
    free(mirror.checkpoint);
    mem_free(mirror.sums);
    text_release(&mirror.compared);
    if (mirror.exit != CLI_OK)
        return mirror.exit;
    return interrupt_seen() ? CLI_INTERRUPTED : mirror.tally.exit;
}
