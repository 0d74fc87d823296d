#include "tools/catena/salvage/report.h"

#include <inttypes.h>

#include "base/text.h"
#include "tools/catena/common/name.h"

static const char *const kind_names[REPORT_KINDS] = {"missing", "outdated", "failed", "moved"};

void report_begin(struct report *report, struct cli *cli)
{
    *report = (struct report){.cli = cli};
    progress_init(&report->progress, cli, report->title);
}

void report_step(struct report *report, const char *what, size_t step, size_t steps)
{
    (void)text_format(report->title, sizeof report->title, "%s %zu of %zu", what, step, steps);
    report_read(report, 0);
}

void report_read(struct report *report, uint64_t bytes)
{
    report->read_bytes += bytes;
    progress_update(&report->progress, report->read_bytes, PROGRESS_UNKNOWN,
                    report->files + report->unchanged);
}

/* Nothing is printed before the first finding, so that a refusal leaves standard output empty. */
static void begin_output(struct report *report)
{
    progress_clear(&report->progress);
    if (!report->cli->is_json || report->json.out != NULL)
        return;
    json_begin(&report->json, stdout);
    json_array(&report->json, "findings");
}

static void print_bytes(struct slice bytes)
{
    name_print(stdout, (const char *)bytes.data, bytes.length);
}

void report_object(struct report *report, enum report_kind kind, const struct report_name *name,
                   const char *path, const char *reason)
{
    struct json *json = &report->json;
    report->counts[kind]++;
    begin_output(report);
    if (report->cli->is_json) {
        json_object(json, NULL);
        json_text(json, "kind", kind_names[kind]);
        json_text(json, "bucket", name->bucket);
        json_text(json, "snapshot", name->snapshot);
        json_bytes(json, "key", name->key.data, name->key.length);
        json_text(json, "version", name->version);
        json_text(json, "path", path);
        json_text(json, "reason", reason);
        json_end(json);
        return;
    }
    (void)printf("%-8s  %s%s%s/", kind_names[kind], name->bucket, name->snapshot != NULL ? "@" : "",
                 name->snapshot != NULL ? name->snapshot : "");
    print_bytes(name->key);
    if (name->version != NULL)
        (void)printf(" (version %s)", name->version);
    (void)fputs(": ", stdout);
    print_bytes(slice_of_text(reason));
    if (kind == REPORT_MOVED) {
        (void)fputs("; it is in ", stdout);
        print_bytes(slice_of_text(path));
    }
    (void)putchar('\n');
}

static void add_bound(struct json *json, const char *name, const struct salvage_bound *bound)
{
    if (bound->bucket == NULL) {
        json_text(json, name, NULL);
        return;
    }
    json_object(json, name);
    json_text(json, "bucket", bound->bucket);
    json_bytes(json, "key", bound->key.data, bound->key.length);
    json_end(json);
}

static void print_bound(const char *word, const struct salvage_bound *bound)
{
    if (bound->bucket == NULL)
        return;
    (void)printf(" %s %s/", word, bound->bucket);
    print_bytes(bound->key);
}

static void add_gap(struct json *json, const struct salvage_gap *gap)
{
    json_object(json, NULL);
    json_text(json, "kind", "gap");
    if (gap->chain == SALVAGE_NO_CHAIN)
        json_text(json, "chain", NULL);
    else
        json_number(json, "chain", gap->chain);
    if (gap->snapshot != NULL) {
        json_text(json, "bucket", gap->from.bucket);
        json_text(json, "snapshot", gap->snapshot);
    } else {
        add_bound(json, "from", &gap->from);
        add_bound(json, "to", &gap->to);
    }
    json_text(json, "reason", gap->reason);
    json_end(json);
}

void report_gap(struct report *report, const struct salvage_gap *gap)
{
    report->gaps++;
    begin_output(report);
    if (report->cli->is_json) {
        add_gap(&report->json, gap);
        return;
    }
    if (gap->chain == SALVAGE_NO_CHAIN)
        (void)printf("%-8s  cluster", "gap");
    else
        (void)printf("%-8s  chain %" PRIu32, "gap", gap->chain);
    if (gap->snapshot != NULL) {
        (void)printf(" of %s@%s", gap->from.bucket, gap->snapshot);
    } else {
        print_bound("from", &gap->from);
        print_bound("to", &gap->to);
    }
    (void)printf(": %s\n", gap->reason);
}

static void print_summary(const struct report *report)
{
    char amount[SHOW_SIZE];
    (void)printf("%" PRIu64 " files written (%s), %" PRIu64 " already there; %" PRIu64
                 " missing, %" PRIu64 " possibly outdated, %" PRIu64 " failed, %" PRIu64 " gaps\n",
                 report->files, show_bytes(report->bytes, amount), report->unchanged,
                 report->counts[REPORT_MISSING], report->counts[REPORT_OUTDATED],
                 report->counts[REPORT_FAILED], report->gaps);
}

enum cli_exit report_end(struct report *report, bool is_finished)
{
    struct json *json = &report->json;
    enum cli_exit exit = CLI_OK;
    if (report->counts[REPORT_MISSING] + report->counts[REPORT_OUTDATED] + report->gaps > 0)
        exit = CLI_CORRUPT;
    if (report->counts[REPORT_FAILED] > 0)
        exit = CLI_FAILED;
    begin_output(report);
    if (!report->cli->is_json) {
        print_summary(report);
        return exit;
    }
    json_end(json);
    json_number(json, "files", report->files);
    json_number(json, "bytes", report->bytes);
    json_number(json, "unchanged", report->unchanged);
    for (size_t i = 0; i < REPORT_KINDS; i++)
        json_number(json, kind_names[i], report->counts[i]);
    json_number(json, "gaps", report->gaps);
    json_bool(json, "complete", is_finished && exit == CLI_OK);
    json_finish(json);
    return exit;
}
