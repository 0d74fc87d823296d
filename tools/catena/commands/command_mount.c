/* mount: becomes catena-mount, which is a program of its own so that this one needs no libfuse. */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "tools/catena/common/commands.h"
#include "tools/catena/common/sibling.h"

#define PROGRAM "catena-mount"

/* But for the first, they are passed on under their names. */
enum { OPTION_LIST };
static const struct cli_option options[] = {
    {"options", 'o', "NAME[=VALUE],...", "any option of " PROGRAM ", as in fstab"},
    {"foreground", 'f', NULL, "stay in the foreground, and log to standard error"},
    {"read-only", 0, NULL, "refuse all changes"},
    {"allow-other", 0, NULL, "let other users access the mount, subject to modes and owners"},
    {"cache-dir", 0, "DIR",
     "where files are cached (default: catena in XDG_CACHE_HOME or ~/.cache)"},
    {"cache-size", 0, "SIZE",
     "cache size above which files that are not open are evicted (default 1GiB)"},
    {"uid", 0, "N", "owner of objects that have none (default: the user who mounts)"},
    {"gid", 0, "N", "group of objects that have none (default: that user's group)"},
    {"umask", 0, "OCTAL", "bits to clear in the mode of objects that have none (default 022)"},
    {"noexec", 0, NULL, "refuse to run programs"},
    {"write-behind", 0, NULL, "for bulk loads from one host: close does not wait, `sync DIR` does"},
    {"local-mmap", 0, NULL, "allow shared writable mappings, which other hosts do not see"},
    {"no-watch", 0, NULL, "do not watch the bucket, so that it needs no change feed"},
    {"no-guess-content-type", 0, NULL, "do not set a file's content type from its extension"},
    {"lock-ttl", 0, "TIME", "how long this mount's locks outlive it if it dies (default 10s)"},
    {"log", 0, "FILE", "where to log (default: BUCKET.log in the cache directory)"},
};
enum { OPTION_COUNT = sizeof options / sizeof options[0] };
_Static_assert((int)OPTION_COUNT <= (int)CLI_OPTIONS_MAX,
               "struct cli has no room for their values");

static void run(struct cli *cli)
{
    char *words[OPTION_COUNT + 8] = {PROGRAM};
    size_t count = 1;
    if (cli->is_json)
        cli_usage(cli, "mount prints no JSON: leave out --json");
    cli_find_server(cli);
    if (cli->masters != NULL)
        words[count++] = cli_format("--masters=%s", cli->masters);
    if (cli->timeout_ms != 0)
        words[count++] = cli_format("--timeout=%" PRIu32 "ms", cli->timeout_ms);
    if (cli->values[OPTION_LIST] != NULL) {
        words[count++] = "-o";
        words[count++] = cli_format("%s", cli->values[OPTION_LIST]);
    }
    for (size_t i = OPTION_LIST + 1; i < OPTION_COUNT; i++)
        if (cli->values[i] != NULL)
            words[count++] = cli_format("--%s=%s", options[i].name,
                                        options[i].value != NULL ? cli->values[i] : "true");
    words[count++] = "--";
    words[count++] = cli->operands[0];
    words[count] = cli->operands[1];
    sibling_execute(words);
    cli_fatal(cli, CLI_FAILED, "cannot run " PROGRAM ": %s; install the package " PROGRAM,
              strerror(errno));
}

const struct cli_command command_mount = {
    .name = "mount",
    .operands = "BUCKET[/PREFIX] DIR",
    .summary = "Mount a bucket as a directory (beta)",
    .details =
        "Returns when it is mounted; `fusermount3 -u DIR` unmounts. What one host has closed,\n"
        "another sees at its next open. `" PROGRAM " --help` lists all options.\n"
        "A snapshot, BUCKET@NAME, is mounted read-only.\n"
        "Exit status 3: no such bucket or directory.\n",
    .operands_min = 2,
    .operands_max = 2,
    .options = options,
    .option_count = OPTION_COUNT,
    .list_options = 1U << OPTION_LIST,
    .run = run,
};
