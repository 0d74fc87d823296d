/* snapshot: finds the operation, and checks its operands and options. */
#include <stdlib.h>

#include "base/contract.h"
#include "tools/catena/common/commands.h"
#include "tools/catena/common/operation.h"
#include "tools/catena/common/preview.h"
#include "tools/catena/common/update.h"
#include "tools/catena/snapshot/operations.h"

static const struct cli_option options[] = {
    {"lock", 0, "UNTIL", "create, schedule: lock the snapshot; this cannot be undone"},
    {"every", 0, "PERIOD", "schedule: time between snapshots, such as 15m, 1h or 7d"},
    {"keep", 0, "N", "schedule: number of snapshots to keep"},
    {"keep-new", 0, NULL, "restore: do not delete objects that the snapshot lacks"},
    {"no-undo", 0, NULL, "restore: do not save the current state as a snapshot first"},
    {"partial", 0, NULL, "restore: restore what is left of a damaged snapshot"},
    PREVIEW_OPTION,
    UPDATE_FENCE,
};

/* What the first operands name. */
enum subject { SUBJECT_BUCKET, SUBJECT_BUCKET_OR_ALL, SUBJECT_SNAPSHOT, SUBJECT_SNAPSHOT_TREE };

static const struct operation {
    const char *name;
    enum subject subject;
    int arguments_min;
    int arguments_max;
    void (*run)(const struct snapshot_request *request);
} operations[] = {
    {"create", SUBJECT_SNAPSHOT, 0, 0, snapshot_create},
    {"ls", SUBJECT_BUCKET_OR_ALL, 0, 0, snapshot_list},
    {"rm", SUBJECT_SNAPSHOT, 0, 0, snapshot_remove},
    {"lock", SUBJECT_SNAPSHOT, 1, 1, snapshot_lock},
    {"diff", SUBJECT_SNAPSHOT_TREE, 0, 1, snapshot_diff},
    {"restore", SUBJECT_SNAPSHOT_TREE, 0, 0, snapshot_restore},
    {"schedule", SUBJECT_BUCKET, 0, 1, snapshot_schedule},
    {"unschedule", SUBJECT_BUCKET, 1, 1, snapshot_unschedule},
};

static _Noreturn void usage_error(const struct cli *cli, const struct operation *operation)
{
    cli_usage(cli, "usage: catena snapshot %s %s", operation->name, operation_of(cli)->usage);
}

static bool is_of_snapshot(const struct operation *operation)
{
    return operation->subject == SUBJECT_SNAPSHOT || operation->subject == SUBJECT_SNAPSHOT_TREE;
}

/* Consumes the operands that name the subject: "BUCKET[/PATH] NAME" becomes "BUCKET@NAME[/PATH]".
 * Returns NULL if they are missing or malformed. The caller frees the result. */
static char *take_subject(const struct cli *cli, const struct operation *operation, int *next)
{
    if (*next == cli->operand_count)
        return NULL;
    const char *text = name_without_mark(cli->operands[(*next)++]);
    size_t length = strcspn(text, "/");
    if (!is_of_snapshot(operation) || memchr(text, '@', length) != NULL)
        return cli_format("%s", text);
    if (*next == cli->operand_count || strchr(cli->operands[*next], '/') != NULL)
        return NULL;
    return cli_format("%.*s@%s%s", (int)length, text, cli->operands[(*next)++], text + length);
}

static void parse_subject(struct cli *cli, const struct operation *operation, const char *text,
                          struct name *ret_name)
{
    if (text == NULL) {
        if (operation->subject != SUBJECT_BUCKET_OR_ALL)
            usage_error(cli, operation);
        return;
    }
    if (operation->subject == SUBJECT_SNAPSHOT_TREE) {
        snapshots_parse_source(cli, text, false, ret_name);
        return;
    }
    if (is_of_snapshot(operation))
        name_split(cli, text, false, ret_name);
    else
        name_parse(cli, text, false, ret_name);
    if (ret_name->key_length > 0)
        cli_usage(cli, "\"%s\" names a key, but a snapshot covers a whole bucket", text);
}

static void run_operation(struct cli *cli, const struct operation *operation)
{
    for (size_t i = 0; i < cli->given_count; i++)
        if (!operation_takes(operation_of(cli), cli->given[i].option))
            cli_usage(cli, "--%s is not an option of catena snapshot %s %s",
                      cli->given[i].option->name, operation->name, operation_of(cli)->usage);
    int next = 1;
    char *text = take_subject(cli, operation, &next);
    int arguments = cli->operand_count - next;
    struct snapshot_request request = {.cli = cli,
                                       .argument = arguments > 0 ? cli->operands[next] : NULL};
    if (arguments < operation->arguments_min || arguments > operation->arguments_max)
        usage_error(cli, operation);
    parse_subject(cli, operation, text, &request.name);
    request.live = name_of_live(&request.name);
    operation->run(&request);
    free(text);
}

static void run(struct cli *cli)
{
    for (size_t i = 0; i < ARRAY_COUNT(operations); i++)
        if (strcmp(cli->operands[0], operations[i].name) == 0) {
            run_operation(cli, &operations[i]);
            return;
        }
    cli_usage(cli,
              "unknown operation \"%s\": use create, ls, rm, lock, diff, restore, schedule "
              "or unschedule",
              cli->operands[0]);
}

static const struct cli_operation helps[] = {
    {"create", "[--lock UNTIL] BUCKET NAME",
     "Save the bucket's state at one instant.\nUNTIL is a period or a date: 30d, 7y or 2040-01-31.",
     "photos before-cleanup"},
    {"ls", "[BUCKET]", "List snapshots, oldest first.", "photos"},
    {"rm", "BUCKET NAME", "Delete a snapshot.", "photos before-cleanup"},
    {"lock", "BUCKET NAME UNTIL",
     "Forbid the deletion of a snapshot.\nUNTIL is a period or a date: 30d, 7y or 2040-01-31.",
     "photos year-end 7y"},
    {"diff", "BUCKET@NAME[/PATH] [BUCKET@OTHER]",
     "List the keys that have changed since a snapshot.", "photos@before-cleanup"},
    {"restore",
     "[--dry-run] [--keep-new] [--no-undo] [--partial] [--fence TOKEN] BUCKET@NAME[/PATH]",
     "Make the bucket or PATH match a snapshot.\nIt first saves the current state as a snapshot "
     "named undo-DATE-TIME, and never\noverwrites what is written after that. If it is "
     "interrupted, run it again.",
     "--dry-run photos@before-cleanup/2024"},
    {"schedule", "BUCKET [NAME --every PERIOD --keep N [--lock PERIOD]]",
     "List a bucket's schedules, or set one.", "photos daily --every 1d --keep 30"},
    {"unschedule", "BUCKET NAME", "Remove a schedule, but not its snapshots.", "photos daily"},
};

const struct cli_command command_snapshot = {
    .name = "snapshot",
    .operands = "OPERATION [ARGUMENT...]",
    .summary = "Create, compare, restore and schedule snapshots of a bucket",
    .details =
        "Read a snapshot as BUCKET@NAME in ls, stat, cat, get, tail, du, cp, sync, mirror and "
        "mount.\n"
        "Exit status 3: no such snapshot; 4: the name is in use, or a key changed during the\n"
        "restore; 8: the snapshot has lost data; 10: the snapshot is locked.\n",
    .operands_min = 1,
    .operands_max = -1,
    .options = options,
    .option_count = ARRAY_COUNT(options),
    .operations = helps,
    .operation_count = ARRAY_COUNT(helps),
    .run = run,
};
