#include "tools/catena/mirror/mirror.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>

#include "base/system/clock.h"
#include "tools/catena/mirror/mirror_metrics.h"
#include "tools/shared/escape.h"
#include "tools/shared/json.h"

#define AFTER_TAG "after:"

enum {
    PENDING_MAX = 10000, /* keys in memory; further changes wait in the cluster's history */
    WATCH_WAIT_MS = 100,
    WORK_WAIT_MS = 10,
    RETRY_MS = 500,
    SAVE_EVERY_US = 1000000,
    ONCE_ROUNDS_MAX = 1000,
    CHECKPOINT_KEYS = 1000,     /* of a comparison */
    CHECKPOINT_ROUNDS_MAX = 16, /* of changes at one checkpoint, so that the comparison ends */
};

struct mirror {
    const struct mirror_plan *plan;
    struct cli *cli;
    struct position_file *file;
    struct mirror_workers *workers;
    struct mirror_tally tally;
    struct mirror_metrics *metrics;
    void *link;
    struct catena_watch *watch; /* NULL: a comparison is due */
    struct text compared;       /* the last checkpoint of an unfinished comparison; empty: none */
    char *marked;               /* the position to save when the workers reach their mark */
    uint64_t marked_us;
    bool owes_summary;         /* of a comparison, at that mark */
    uint64_t failing_since_us; /* this thread's calls; 0: the last one succeeded */
    enum cli_exit exit;        /* not CLI_OK: it ends, and has said why */
};

static void print_summary(const struct mirror *mirror, const char *event)
{
    const struct mirror_tally *tally = &mirror->tally;
    bool is_dry_run = mirror->plan->target->is_dry_run;
    char amount[SHOW_SIZE];
    if (mirror->cli->is_json) {
        struct json json;
        json_begin_line(&json, stdout);
        json_text(&json, "event", event);
        if (is_dry_run)
            json_bool(&json, "dry_run", true);
        json_number(&json, "copied", tally->events[MIRROR_EVENT_COPIED]);
        json_number(&json, "bytes", tally->bytes);
        json_number(&json, "removed", tally->events[MIRROR_EVENT_REMOVED]);
        json_number(&json, "unchanged", tally->same);
        json_number(&json, "failed", tally->failed);
        json_number(&json, "pending", tally->pending);
        for (size_t kind = MIRROR_EVENT_SAVED; kind < MIRROR_EVENT_KINDS; kind++)
            json_number(&json, mirror_event_names[kind], tally->events[kind]);
        json_finish(&json);
    } else if (!mirror->cli->is_quiet) {
        (void)printf("%s: %" PRIu64 " copied (%s), %" PRIu64 " removed, %" PRIu64
                     " unchanged, %" PRIu64 " failed, %zu pending",
                     is_dry_run ? "dry run" : event, tally->events[MIRROR_EVENT_COPIED],
                     show_bytes(tally->bytes, amount), tally->events[MIRROR_EVENT_REMOVED],
                     tally->same, tally->failed, tally->pending);
        for (size_t kind = MIRROR_EVENT_SAVED; kind < MIRROR_EVENT_KINDS; kind++)
            if (tally->events[kind] > 0)
                (void)printf(", %" PRIu64 " %s", tally->events[kind], mirror_event_names[kind]);
        (void)printf("\n");
    }
}

/* ---- positions ---- */

static void mark(struct mirror *mirror)
{
    struct text line = {0};
    char *position = catena_watch_position(mirror->watch);
    if (mirror->compared.length > 0) {
        text_append(&line, AFTER_TAG);
        gw_uri_encode(&line, slice_of(mirror->compared.data, mirror->compared.length), true);
        text_append(&line, " ");
    }
    free(mirror->marked);
    mirror->marked = cli_format("%s%s", text_cstr(&line), position);
    free(position);
    text_release(&line);
    mirror->marked_us = clock_monotonic_us();
    mirror_workers_mark(mirror->workers);
    mirror_metrics_mark(mirror->metrics);
}

static void save_if_reached(struct mirror *mirror)
{
    if (mirror->marked == NULL || !mirror->tally.is_at_mark || mirror->exit != CLI_OK)
        return;
    /* What was left out is not forgotten: without a position the next start compares. */
    bool is_whole = mirror->tally.failed == 0;
    mirror->exit = position_file_save(mirror->file, mirror->cli, is_whole ? mirror->marked : NULL);
    free(mirror->marked);
    mirror->marked = NULL;
    mirror_metrics_mark_reached(mirror->metrics);
    if (mirror->owes_summary) {
        mirror->metrics->is_comparing = false;
        print_summary(mirror, "compared");
        (void)fflush(stdout);
    }
    mirror->owes_summary = false;
}

/* Prints and saves what is due. False: it ends. */
static bool goes_on(struct mirror *mirror)
{
    mirror->tally = mirror_workers_report(mirror->workers);
    mirror_metrics_count(mirror->metrics, &mirror->tally);
    save_if_reached(mirror);
    return mirror->exit == CLI_OK && !mirror->tally.is_over && !interrupt_seen();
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
    bool is_first = mirror->failing_since_us == 0;
    if (result.outcome == MIRROR_DONE) {
        if (!is_first)
            cli_note(mirror->cli, "the mirror resumes");
        mirror->failing_since_us = 0;
        return true;
    }
    if (is_first)
        mirror->failing_since_us = clock_monotonic_us();
    if (result.outcome == MIRROR_REFUSED ||
        (result.outcome == MIRROR_LATER &&
         !mirror_has_patience(mirror->plan, mirror->failing_since_us))) {
        mirror->exit = cli_error(mirror->cli, result.exit, "cannot mirror %s/%s: %s", from->bucket,
                                 from->key, result.why);
    } else {
        if (is_first && result.outcome == MIRROR_LATER)
            (void)cli_error(mirror->cli, result.exit, "waiting for %s", result.why);
        (void)poll(NULL, 0, RETRY_MS);
    }
    free(result.why);
    return false;
}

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
    mirror->owes_summary = false;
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
        if (!is_journal(mirror->plan, key))
            mirror_workers_add(mirror->workers, key, changes[i].id);
        mirror_metrics_change_read(mirror->metrics, changes[i].time_ms);
    }
    return true;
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
    if (mirror->marked != NULL || key.length == 0)
        return;
    text_clear(&mirror->compared);
    text_append_bytes(&mirror->compared, key);
    mark(mirror);
}

struct cursor {
    bool is_target;
    struct mirror_page page;
    size_t at;
};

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
static void add_all(struct mirror *mirror, struct cursor *source, struct cursor *target)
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
        if (is_first && !has_here && mirror->plan->deletes) {
            mirror->exit = cli_error(mirror->cli, CLI_FAILED,
                                     "%s/%s is empty and the target is not: nothing is removed. If "
                                     "that is meant, empty the target by hand",
                                     mirror->plan->from->bucket, mirror->plan->from->key);
            return;
        }
        int order = !has_there ? -1 : !has_here ? 1 : slice_compare(here, there);
        mirror_workers_add(mirror->workers, order <= 0 ? here : there, (struct catena_version){0});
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
    bool is_resumed = mirror->watch != NULL;
    /* A single run without a state has no use for a history, which would be kept for ever. */
    bool watches = !mirror->plan->is_once || mirror->file->path != NULL;
    bool needs_same_bucket = mirror->plan->deletes || mirror->plan->target->sync_versions != NULL;
    if (needs_same_bucket && !succeeded(mirror, check_bucket(mirror->plan)))
        return false;
    if (watches && !is_resumed &&
        !succeeded(mirror, mirror_result_of(open_watch(mirror, NULL), "source")))
        return false;
    bool lists_target = mirror->plan->deletes || mirror->plan->is_failback;
    struct text start = mirror->compared;
    struct slice after = slice_of(start.data, start.length);
    struct cursor source = {.page.after = after};
    struct cursor target = {.is_target = true, .page = {.after = after, .is_last = !lists_target}};
    source.page.with_deleted = target.page.with_deleted =
        mirror->plan->target->sync_versions != NULL;
    text_init(&mirror->compared);
    add_all(mirror, &source, &target);
    mirror_page_release(&source.page);
    mirror_page_release(&target.page);
    text_release(&start);
    text_clear(&mirror->compared);
    if (!goes_on(mirror))
        return false;
    if (mirror->watch != NULL)
        mark(mirror);
    mirror->owes_summary = !mirror->plan->is_once && mirror->watch != NULL;
    return !is_resumed; /* the keys before the checkpoint may have changed since */
}

/* ---- following ---- */

/* True: there were none. */
static bool take_changes(struct mirror *mirror)
{
    size_t count = 0;
    bool probes = mirror->plan->is_once || mirror_metrics_want_probe(mirror->metrics);
    if (!add_changes(mirror, probes ? 0 : WATCH_WAIT_MS, &count))
        return false;
    bool is_due =
        mirror->marked == NULL && clock_monotonic_us() - mirror->marked_us >= SAVE_EVERY_US;
    if (is_due || (mirror->plan->is_once && count == 0))
        mark(mirror);
    return count == 0;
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
}

static void feed_workers(struct mirror *mirror)
{
    bool is_once = mirror->plan->is_once;
    for (uint64_t round = 0; wait_for_workers(mirror, PENDING_MAX); round++) {
        /* Writers that never pause would keep a single run from ending; a listing ends. */
        if (is_once && round == ONCE_ROUNDS_MAX)
            drop_watch(mirror, "the changes do not end");
        bool must_compare = mirror->watch == NULL || mirror->compared.length > 0;
        bool has_all = must_compare ? compare(mirror) : take_changes(mirror);
        if (has_all && is_once)
            return;
    }
}

enum cli_exit mirror_run(const struct mirror_plan *plan, struct position_file *file,
                         struct mirror_metrics *metrics)
{
    struct mirror mirror = {.plan = plan, .cli = plan->cli, .file = file, .metrics = metrics};
    mirror.workers = mirror_workers_start(plan);
    if (mirror.workers == NULL)
        return cli_error(plan->cli, CLI_FAILED, "cannot start a thread");
    mirror.link = plan->target->link_open(plan->target);
    interrupt_catch();
    if (file->position != NULL)
        resume(&mirror);
    feed_workers(&mirror);
    (void)wait_for_workers(&mirror, 0);
    mirror.tally = mirror_workers_stop(mirror.workers);
    save_if_reached(&mirror);
    print_summary(&mirror, "ended");
    plan->target->link_close(mirror.link);
    catena_watch_close(mirror.watch);
    free(mirror.marked);
    text_release(&mirror.compared);
    if (mirror.exit != CLI_OK)
        return mirror.exit;
    return interrupt_seen() ? CLI_INTERRUPTED : mirror.tally.exit;
}
