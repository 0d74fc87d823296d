/* sync: cp -r of what differs. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "tools/catena/commands.h"
#include "tools/catena/copy.h"
#include "tools/catena/sync.h"
#include "tools/catena/unseal.h"
#include "tools/catena/update.h"

enum { SYNC_DELETE, SYNC_DRY_RUN, SYNC_KEY_FILE };

static const struct cli_option options[] = {
    {"delete", 0, NULL, "remove objects that have no file (into the cluster only)"},
    {"dry-run", 'n', NULL, "only say what would be done"},
    UNSEAL_KEY_FILE,
    UPDATE_RETAIN,
    UPDATE_LEGAL_HOLD,
    UPDATE_FENCE,
};

static enum cli_exit sync_up(struct cli *cli, const char *directory, const struct name *name,
                             struct sync *sync)
{
    struct stat status;
    uint64_t removed = 0;
    if (stat(directory, &status) != 0 || !S_ISDIR(status.st_mode))
        return cli_error(cli, errno == ENOENT ? CLI_NOT_FOUND : CLI_USAGE, "%s is no directory",
                         directory);
    enum cli_exit exit = cli_open(cli);
    if (exit != CLI_OK)
        return exit;
    enum catena_status read = sync_begin(sync, cli, name);
    if (read != CATENA_OK)
        return cli_status_error(cli, read, NULL, "cannot list %s/%s", name->bucket, name->key);
    exit = copy_up(cli, directory, name, false, sync);
    /* After a failure a file that could not be read looks like one that isn't there. */
    if (exit != CLI_OK || cli->values[SYNC_DELETE] == NULL)
        return exit;
    if (sync->count > 0 && !sync_wants_any(sync))
        return cli_error(cli, CLI_FAILED,
                         "%s has none of the files below %s/%s (is something not mounted?): "
                         "nothing was removed; rm -r would do it",
                         directory, name->bucket, name->key);
    exit = sync_remove_others(sync, cli, name, &removed);
    if (removed > 0)
        cli_note(cli, "%" PRIu64 " object%s without a file removed", removed,
                 removed == 1 ? "" : "s");
    return exit;
}

static enum cli_exit run(struct cli *cli)
{
    const char *from = cli->operands[0];
    const char *to = cli->operands[1];
    bool is_down = name_is_marked(from);
    struct sync sync = {.is_dry_run = cli->values[SYNC_DRY_RUN] != NULL};
    struct name name;
    char *key = NULL;
    if (update_check_target(cli, cli->operands[1]) != CLI_OK)
        return CLI_USAGE;
    if (is_down == name_is_marked(to))
        return cli_error(cli, CLI_USAGE,
                         is_down ? "sync is between here and the cluster: one side must be local "
                                   "(see cp -r)"
                                 : "mark the side in the cluster: " NAME_MARK "BUCKET/KEY");
    if (is_down && cli->values[SYNC_DELETE] != NULL)
        return cli_error(cli, CLI_USAGE, "--delete removes objects, never files");
    if (!is_down && cli->values[SYNC_KEY_FILE] != NULL)
        return cli_error(
            cli, CLI_USAGE,
            "--key-file opens what comes out of the cluster; what goes in is encrypted "
            "by gateways only");
    struct unseal unseal;
    enum cli_exit exit = unseal_init(cli, cli->values[SYNC_KEY_FILE], NULL, &unseal);
    if (exit == CLI_OK)
        exit = name_parse(cli, is_down ? from : to, false, &name);
    if (exit != CLI_OK)
        return exit;
    name_make_directory(&name, &key);
    exit = is_down ? copy_down(cli, &name, to, false, &sync, &unseal)
                   : sync_up(cli, from, &name, &sync);
    sync_release(&sync);
    free(key);
    return exit;
}

const struct cli_command command_sync = {
    .name = "sync",
    .operands = "FROM TO",
    .summary = "Copy what differs of a tree, into the cluster or out of it",
    .details =
        "  catena sync photos " NAME_MARK "backup/photos   like cp -r, but only what has changed\n"
        "Files are compared with objects by size and checksum, so they are read; their times don't "
        "matter. Of an\nobject that an S3 client stored in parts there is no such checksum: it is "
        "copied if the source is newer.\nAn encrypted object is never replaced by a plain one. "
        "Content type, metadata and tags go with what is copied;\na "
        "change of them alone is not seen.\n",
    .operands_min = 2,
    .operands_max = 2,
    .options = options,
    .option_count = sizeof options / sizeof options[0],
    .run = run,
};
