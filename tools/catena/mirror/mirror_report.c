#include "tools/catena/mirror/mirror_report.h"

#include <inttypes.h>
#include <stdlib.h>

#include "tools/catena/common/preview.h"
#include "tools/shared/json.h"

/* Each write of a transaction has the time at which its chain prepared it. */
enum { TRANSACTION_MS = CLI_TIMEOUT_DEFAULT_MS, REVIEWED_MAX = 100000, PAIRS_MAX = 20 };

struct mirror_reviewed {
    struct text key; /* escaped */
    uint64_t mtime_ms;
    bool is_hidden;
};

static const char *const event_names[MIRROR_EVENT_KINDS] = {
    [MIRROR_EVENT_COPIED] = "copied",   [MIRROR_EVENT_REMOVED] = "removed",
    [MIRROR_EVENT_SAVED] = "saved",     [MIRROR_EVENT_UPDATED] = "updated",
    [MIRROR_EVENT_SKIPPED] = "skipped", [MIRROR_EVENT_UNSENT] = "unsent",
    [MIRROR_EVENT_HIDDEN] = "hidden",
};

static void print_event(const struct cli *cli, struct slice key, const struct mirror_event *event)
{
    static const char *const plans[MIRROR_EVENT_KINDS] = {
        [MIRROR_EVENT_COPIED] = "copy",  [MIRROR_EVENT_REMOVED] = "remove",
        [MIRROR_EVENT_SAVED] = "save",   [MIRROR_EVENT_UPDATED] = "update",
        [MIRROR_EVENT_SKIPPED] = "skip",
    };
    char id[CATENA_ID_TEXT_SIZE];
    bool is_dry_run = preview_is_on(cli);
    const char *what = event_names[event->kind];
    const char *planned = plans[event->kind] != NULL ? plans[event->kind] : what;
    bool has_id = event->id.lsn != 0;
    bool has_target_id = event->target_id.lsn != 0;
    if (cli->is_json) {
        struct json json;
        json_begin_line(&json, stdout);
        json_text(&json, "event", what);
        if (is_dry_run)
            json_bool(&json, "dry_run", true);
        json_bytes(&json, "key", key.data, key.length);
        json_number(&json, "size", event->bytes);
        if (has_id)
            json_text(&json, "source_version_id", catena_id_format(event->id, id));
        if (has_target_id)
            json_text(&json, "target_version_id", catena_id_format(event->target_id, id));
        if (has_id || has_target_id)
            json_bool(&json, "is_marker", event->is_marker);
        if (event->mtime_ms != 0)
            json_number(&json, "mtime_ms", event->mtime_ms);
        json_finish(&json);
    } else {
        (void)printf("%-8s ", is_dry_run ? planned : what);
        name_print(stdout, (const char *)key.data, key.length);
        if (has_id || has_target_id)
            (void)printf("  %s", catena_id_format(has_id ? event->id : event->target_id, id));
        (void)printf("%s\n", event->is_marker ? "  delete marker" : "");
    }
}

void mirror_report_event(const struct cli *cli, struct mirror_review *review, struct slice key,
                         const struct mirror_event *event)
{
    bool is_hidden = event->kind == MIRROR_EVENT_HIDDEN;
    if (!cli->is_quiet || preview_is_on(cli))
        print_event(cli, key, event);
    if ((!is_hidden && event->kind != MIRROR_EVENT_UNSENT) || cli_value(cli, "failback") == NULL)
        return;
    review->hidden += is_hidden;
    if (review->count == REVIEWED_MAX)
        return;
    if (review->versions == NULL)
        review->versions = cli_alloc(REVIEWED_MAX * sizeof *review->versions);
    struct mirror_reviewed *version = &review->versions[review->count++];
    *version = (struct mirror_reviewed){.mtime_ms = event->mtime_ms, .is_hidden = is_hidden};
    text_append_escaped(&version->key, key);
}

void mirror_report_summary(const struct cli *cli, const struct mirror_tally *tally,
                           const char *event)
{
    bool is_dry_run = preview_is_on(cli);
    char amount[SHOW_SIZE];
    if (cli->is_json) {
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
        json_number(&json, "held", tally->held);
        for (size_t kind = MIRROR_EVENT_SAVED; kind < MIRROR_EVENT_KINDS; kind++)
            json_number(&json, event_names[kind], tally->events[kind]);
        json_finish(&json);
    } else if (!cli->is_quiet) {
        (void)printf("%s: %" PRIu64 " copied (%s), %" PRIu64 " removed, %" PRIu64
                     " unchanged, %" PRIu64 " failed, %zu pending",
                     is_dry_run ? "dry run" : event, tally->events[MIRROR_EVENT_COPIED],
                     show_bytes(tally->bytes, amount), tally->events[MIRROR_EVENT_REMOVED],
                     tally->same, tally->failed, tally->pending);
        for (size_t kind = MIRROR_EVENT_SAVED; kind < MIRROR_EVENT_KINDS; kind++)
            if (tally->events[kind] > 0)
                (void)printf(", %" PRIu64 " %s", tally->events[kind], event_names[kind]);
        if (tally->held > 0)
            (void)printf(", %zu held", tally->held);
        (void)printf("\n");
    }
}

static int by_time(const void *left, const void *right)
{
    uint64_t a = ((const struct mirror_reviewed *)left)->mtime_ms;
    uint64_t b = ((const struct mirror_reviewed *)right)->mtime_ms;
    return (a > b) - (a < b);
}

void mirror_report_review(const struct cli *cli, struct mirror_review *review)
{
    if (review->count > 1)
        qsort(review->versions, review->count, sizeof *review->versions, by_time);
    for (size_t i = 1, pairs = 0; i < review->count && pairs < PAIRS_MAX; i++) {
        const struct mirror_reviewed *a = &review->versions[i - 1];
        const struct mirror_reviewed *b = &review->versions[i];
        if (a->is_hidden == b->is_hidden || b->mtime_ms - a->mtime_ms > TRANSACTION_MS)
            continue;
        pairs++;
        cli_warn(
            cli,
            "a write of %s is hidden, but a write of %s takes effect, and they were made %" PRIu64
            " ms apart: if one transaction made both, it is split",
            text_cstr(&(a->is_hidden ? a : b)->key), text_cstr(&(a->is_hidden ? b : a)->key),
            b->mtime_ms - a->mtime_ms);
    }
    if (review->hidden > 0)
        cli_warn(cli,
                 "hidden versions: %" PRIu64 ". If one was written by a transaction or rename, the "
                 "other writes of that transaction may be in effect without it. Review them as "
                 "docs/guides/second-site.md describes",
                 review->hidden);
    while (review->count > 0)
        text_release(&review->versions[--review->count].key);
    free(review->versions);
    *review = (struct mirror_review){0};
}
