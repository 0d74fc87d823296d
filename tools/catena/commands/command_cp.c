/* cp: files and directory trees, into the cluster, out of it and inside. */
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "tools/catena/common/commands.h"
#include "tools/catena/common/condition.h"
#include "tools/catena/common/snapshots.h"
#include "tools/catena/common/update.h"
#include "tools/catena/common/walk.h"
#include "tools/catena/common/words.h"
#include "tools/catena/copy/across.h"
#include "tools/catena/copy/single.h"

enum { CP_RECURSIVE, CP_IF_NONE_MATCH, CP_SIDECAR, CP_KEY_FILE, CP_CIPHERTEXT };

static const struct cli_option options[] = {
    {"recursive", 'r', NULL, "copy a directory and everything below it"},
    CONDITION_IF_NONE_MATCH,
    {"sidecar", 0, NULL, "keep content type, metadata and tags in FILE" KEEP_SUFFIX},
    UNSEAL_KEY_FILE,
    UNSEAL_CIPHERTEXT,
    {"recovered", 0, NULL, "with -r, from a bucket of `admin recover`: keep newer writes in TO"},
    PREVIEW_OPTION,
    COPY_PRESERVE,
    COPY_INCLUDE,
    COPY_EXCLUDE,
    COPY_NO_GUESS,
    UPDATE_RETAIN,
    UPDATE_LEGAL_HOLD,
    UPDATE_FENCE,
};

struct command {
    struct cli *cli;
    char *const *sources;
    size_t source_count;
    const char *target;
    bool is_recursive;
    struct copy_options options;
    struct catena_op_options op; /* the condition */
    struct unseal unseal;
};

/* ---- arguments ---- */

static void check_source(const struct command *command, const char *source)
{
    struct cli *cli = command->cli;
    struct name name;
    bool is_remote = name_is_marked(source);
    bool is_to_remote = name_is_marked(command->target);
    if ((cli->values[CP_KEY_FILE] != NULL || cli->values[CP_CIPHERTEXT] != NULL) &&
        (!is_remote || is_to_remote))
        cli_usage(cli, "--key-file and --ciphertext are for copies out of the cluster; a file "
                       "fetched with --ciphertext is uploaded again without them");
    if (!is_remote && !is_to_remote)
        cli_usage(cli, NAME_BOTH_LOCAL);
    if (is_remote && is_to_remote && command->options.is_sidecar)
        cli_usage(cli, "--sidecar is for copies between here and the cluster");
    if (!is_to_remote && cli->values[CP_IF_NONE_MATCH] != NULL)
        cli_usage(cli, "--if-none-match is for copies into the cluster");
    if (strcmp(source, "-") == 0 && command->source_count > 1)
        cli_usage(cli, "standard input cannot be one of several sources");
    if (is_remote)
        snapshots_parse_source(cli, source, !command->is_recursive, &name);
}

/* The name that one of several sources has in the target; "" for "." and "..", whose contents go
 * there. Free it. */
static char *name_in_target(const char *source)
{
    char *path = cli_format("%s", name_without_mark(source));
    for (size_t length = strlen(path); length > 0 && path[length - 1] == '/';)
        path[--length] = '\0';
    const char *last = name_last_part(path);
    char *name = cli_format("%s", strcmp(last, ".") == 0 || strcmp(last, "..") == 0 ? "" : last);
    free(path);
    return name;
}

static int compare_texts(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Adds the names in a local directory. If it cannot be read, the copy reports that. */
static void add_contents(const struct filter *filter, const char *directory, struct words *names)
{
    DIR *stream = opendir(directory);
    if (stream == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(stream)) != NULL;) {
        if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
            continue;
        char *below = cli_format("%s/", entry->d_name);
        if (filter_selects(filter, entry->d_name) || !filter_prunes(filter, below))
            words_add(names, "%s", entry->d_name);
        free(below);
    }
    (void)closedir(stream);
}

/* One source would replace the other. */
static void check_names_differ(const struct command *command)
{
    struct words names = {0};
    for (size_t i = 0; i < command->source_count; i++) {
        const char *source = command->sources[i];
        char *name = name_in_target(source);
        if (name[0] != '\0')
            words_add(&names, "%s", name);
        else if (command->is_recursive && !name_is_marked(source))
            add_contents(&command->options.filter, source, &names);
        free(name);
    }
    if (names.count > 0)
        qsort(names.items, names.count, sizeof *names.items, compare_texts);
    for (size_t i = 1; i < names.count; i++)
        if (strcmp(names.items[i - 1], names.items[i]) == 0)
            cli_usage(command->cli,
                      "two sources are both called %s: copy them to different targets",
                      names.items[i]);
    words_release(&names);
}

static void check(struct command *command)
{
    struct cli *cli = command->cli;
    struct name name;
    update_check_target(cli, command->target);
    for (size_t i = 0; i < command->source_count; i++)
        check_source(command, command->sources[i]);
    if (name_is_marked(command->target))
        name_parse(cli, command->target, false, &name);
    cli_check(cli, condition_parse(cli, cli->values[CP_IF_NONE_MATCH], NULL, &command->op));
    command->options.is_recovered = cli_value(cli, "recovered") != NULL;
    if (command->options.is_recovered && !name_is_marked(command->sources[0]))
        cli_usage(cli, "--recovered copies from catena:BUCKET-recovered/, but %s is a local path",
                  command->sources[0]);
    if (command->options.is_recovered &&
        (!command->is_recursive || command->source_count > 1 ||
         cli->values[CP_IF_NONE_MATCH] != NULL || !name_is_marked(command->target)))
        cli_usage(
            cli,
            "--recovered needs -r, one source and a target in the cluster, and no --if-none-match");
    unseal_init(cli, cli->values[CP_KEY_FILE], cli->values[CP_CIPHERTEXT], &command->unseal);
    if (command->source_count == 1)
        return;
    if (!name_is_marked(command->target) && !local_is_directory(command->target))
        cli_usage(cli, "%s is not a directory, which several sources need", command->target);
    check_names_differ(command);
}

/* ---- one file or object ---- */

/* The object that a file or object becomes. *ret_text: the memory of the name; free it. */
static enum cli_exit parse_target(const struct cli *cli, const char *source, const char *target,
                                  struct name *ret_name, char **ret_text)
{
    *ret_text = name_of_target(target, source);
    if (strcmp(source, "-") == 0 && strcmp(*ret_text, name_without_mark(target)) != 0)
        return cli_error(cli, CLI_USAGE, "%s: standard input needs a key", target);
    return name_try_parse(cli, *ret_text, true, ret_name);
}

/* Prints the version of the copy, not a summary. */
static void copy_alone(const struct command *command)
{
    struct cli *cli = command->cli;
    const char *source = command->sources[0];
    struct name name;
    struct keep keep;
    char *text = NULL;
    if (name_is_marked(source) && name_is_marked(command->target)) {
        across_object(cli, source, command->target, &command->op, false);
        return;
    }
    keep_init(&keep, command->options.is_sidecar);
    keep.preserves = command->options.preserves;
    if (name_is_marked(source)) {
        snapshots_parse_source(cli, source, true, &name);
        single_down(cli, &name, command->target, 0, UINT64_MAX, &keep, &command->unseal,
                    (struct catena_version){0});
        return;
    }
    cli_check(cli, parse_target(cli, source, command->target, &name, &text));
    single_up(cli, source, &name, &command->op, &keep);
    free(text);
}

static void copy_file(const struct command *command, struct copy *copy, const char *source,
                      const char *target)
{
    struct cli *cli = command->cli;
    struct name from;
    struct name to;
    char *text = NULL;
    const char *last = name_last_part(name_without_mark(source));
    if (!filter_selects(&command->options.filter, last))
        return;
    copy_check_rules(copy, last);
    if (name_is_marked(source))
        snapshots_parse_source(cli, source, true, &from);
    enum cli_exit exit =
        name_is_marked(target) ? parse_target(cli, source, target, &to, &text) : CLI_OK;
    if (exit != CLI_OK)
        copy_failed(copy, exit, NULL);
    else if (!name_is_marked(source))
        single_up_within(copy, source, &to, &command->op, &copy->keep);
    else if (!name_is_marked(target))
        single_down_within(copy, &from, target, &command->unseal, (struct catena_version){0});
    else
        across_object_within(copy, &from, &to, &command->op);
    free(text);
}

/* ---- trees ---- */

/* catena:BUCKET/DIRECTORY; *ret_key as name_make_directory() says. A local path is left alone. */
static void parse_tree(struct cli *cli, const char *text, struct name *ret_name, char **ret_key)
{
    if (!name_is_marked(text))
        return;
    snapshots_parse_source(cli, text, false, ret_name);
    name_make_directory(ret_name, ret_key);
}

/* Returns a refusal for copy_finish(). */
static enum cli_exit copy_tree(const struct command *command, struct copy *copy, const char *source,
                               const char *target)
{
    struct name from = {0};
    struct name to = {0};
    char *from_key = NULL;
    char *to_key = NULL;
    if (name_is_marked(target) && name_try_parse(command->cli, target, false, &to) != CLI_OK)
        return CLI_USAGE;
    parse_tree(command->cli, source, &from, &from_key);
    name_make_directory(&to, &to_key);
    enum cli_exit exit = CLI_OK;
    if (!name_is_marked(source))
        exit = copy_up(copy, source, &to);
    else if (!name_is_marked(target))
        exit = copy_down(copy, &from, target, &command->unseal);
    else
        exit = across_tree_within(copy, &from, &to, false);
    free(to_key);
    free(from_key);
    return exit;
}

static bool note_first(void *context, const struct catena_list_item *item)
{
    (void)item;
    *(bool *)context = true;
    return false;
}

/* Of one of several sources. A listing that fails is reported when the tree is copied. */
static bool is_tree(const struct command *command, const char *source)
{
    struct stat status;
    struct name name = {0};
    char *key = NULL;
    bool has_keys = false;
    if (!name_is_marked(source))
        return (command->options.preserves ? lstat : stat)(source, &status) == 0 &&
               S_ISDIR(status.st_mode);
    parse_tree(command->cli, source, &name, &key); /* it was checked */
    bool is_object = key != NULL &&
                     walk_keys(command->cli, &name, note_first, &has_keys) == CATENA_OK &&
                     !has_keys;
    free(key);
    return !is_object;
}

/* The source's name is part of what the patterns match, and a link of that name in the target is
 * not followed, as for every directory further down. */
static void copy_tree_into(struct command *command, struct copy *copy, const char *source,
                           const char *directory)
{
    struct stat status;
    char *name = name_in_target(source);
    char *target = cli_format("%s%s", directory, name);
    char *above = cli_format("%s%s", name, name[0] == '\0' ? "" : "/");
    enum cli_exit refusal = CLI_OK;
    command->options.filter.above = above;
    if (!name_is_marked(target) && lstat(target, &status) == 0 && S_ISLNK(status.st_mode))
        copy_failed(copy, CLI_FAILED,
                    cli_format("cannot write %s: it is a symbolic link, which is not followed; "
                               "remove the link, or copy to where it leads",
                               target));
    else if (!filter_prunes(&command->options.filter, ""))
        refusal = copy_tree(command, copy, source, target);
    if (refusal != CLI_OK)
        copy_failed(copy, refusal, NULL);
    command->options.filter.above = NULL;
    free(above);
    free(target);
    free(name);
}

/* Each goes into the target under its own name. */
static void copy_several(struct command *command, struct copy *copy)
{
    const char *target = command->target;
    char *directory = cli_format("%s%s", target, target[strlen(target) - 1] == '/' ? "" : "/");
    for (size_t i = 0; i < command->source_count && pool_goes_on(&copy->pool); i++) {
        const char *source = command->sources[i];
        if (command->is_recursive && is_tree(command, source))
            copy_tree_into(command, copy, source, directory);
        else
            copy_file(command, copy, source, directory);
        pool_pump(&copy->pool);
    }
    free(directory);
}

static void copy_all(struct command *command)
{
    const char *first = command->sources[0];
    bool is_several = command->source_count > 1;
    bool is_one_tree = !is_several && command->is_recursive &&
                       (name_is_marked(first) || local_is_directory(first));
    struct copy copy;
    if (!is_several && !is_one_tree && !command->options.is_dry_run &&
        command->options.filter.count == 0) {
        copy_alone(command);
        return;
    }
    /* For one file a condition that does not hold is the result; among many, the file is skipped.
     */
    command->options.keeps_existing =
        command->options.is_recovered ||
        ((is_several || is_one_tree) && command->op.condition == CATENA_IF_ABSENT);
    copy_begin(&copy, command->cli, &command->options, name_without_mark(first));
    enum cli_exit exit = CLI_OK;
    if (is_several)
        copy_several(command, &copy);
    else if (is_one_tree)
        exit = copy_tree(command, &copy, first, command->target);
    else
        copy_file(command, &copy, first, command->target);
    copy_finish(&copy, exit);
}

static void run(struct cli *cli)
{
    struct command command = {
        .cli = cli,
        .sources = cli->operands,
        .source_count = (size_t)cli->operand_count - 1,
        .target = cli->operands[cli->operand_count - 1],
        .is_recursive = cli->values[CP_RECURSIVE] != NULL,
        .op = CATENA_OP_OPTIONS_INIT,
    };
    copy_options_parse(cli, &command.options);
    check(&command);
    copy_all(&command);
    filter_release(&command.options.filter);
}

const struct cli_command command_cp = {
    .name = "cp",
    .operands = "FROM... TO",
    .summary = "Copy files or, with -r, trees: into the cluster, out of it or inside",
    .details =
        "A side in the cluster is written " NAME_MARK
        "BUCKET/KEY or s3://BUCKET/KEY, another is a path.\n"
        "  catena cp -r photos " NAME_MARK "backup/photos   what is inside photos goes below "
        "photos/\n"
        "  catena cp -r " NAME_MARK "backup/photos again    and comes back, byte by byte\n"
        "  catena cp a.txt b.txt " NAME_MARK
        "backup/notes  each of several sources keeps its name\n"
        "A directory in the cluster is what keys have before a '/': " NAME_MARK
        "backup/photos, like " NAME_MARK "backup/photos/,\n"
        "means the keys that begin with photos/ and no others (not photos-old/a).\n"
        "Without --preserve, modes, owners and times are not kept, and symbolic links, pipes and "
        "sockets are not\n"
        "stored. An empty directory is kept as an empty object whose key ends with '/'. Names that "
        "are not UTF-8\n"
        "are errors (the rest is copied). Every downloaded file is complete and on disk before it "
        "gets its\n"
        "name, and no link inside TO is followed.\n"
        "A pattern such as '*.tmp', 'cache/' or '/logs/**/*.gz' matches a path and all below it. "
        "The first rule\n"
        "that matches decides, but a later one can make an exception: --exclude '*' --include "
        "'*.jpg'.\n"
        "Content type, metadata and tags are kept in extended attributes of the files, "
        "user.catena.*. Where the\n"
        "file system does not support them, --sidecar keeps them in files; use it for both "
        "directions.\n",
    .operands_min = 2,
    .operands_max = -1,
    .options = options,
    .option_count = sizeof options / sizeof options[0],
    .run = run,
};
