#include "tools/mount/options.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/bucket_name.h"
#include "base/buf.h"
#include "base/contract.h"
#include "tools/shared/name_mark.h"

#define DAY_US UINT64_C(86400000000)

/* Those of mount(8) that mean nothing here. It adds dev and suid by itself; they are never granted,
 * for whoever can put an object chooses its mode and owner. */
static bool is_ignored(struct slice option)
{
    static const char *const names[] = {
        "",     "rw",    "defaults", "auto",    "noauto",     "nofail",   "_netdev",
        "user", "users", "nouser",   "dev",     "nodev",      "suid",     "nosuid",
        "exec", "async", "atime",    "noatime", "nodiratime", "relatime", "default_permissions"};
    for (size_t i = 0; i < ARRAY_COUNT(names); i++)
        if (slice_equal(option, slice_of_text(names[i])))
            return true;
    return slice_starts_with(option, slice_of_text("x-")) ||
           slice_starts_with(option, slice_of_text("user="));
}

static void add_word(struct text *words, struct slice word)
{
    text_append_bytes(words, word);
    text_append_bytes(words, slice_of("", 1));
}

static void add_flag(struct text *words, struct slice option)
{
    size_t i = 0;
    if (slice_equal(option, slice_of_text("ro")))
        option = slice_of_text("read-only");
    text_append(words, "--");
    for (; i < option.length && option.data[i] != '='; i++)
        text_append(words, "%c", option.data[i] == '_' ? '-' : option.data[i]);
    add_word(words, slice_of(option.data + i, option.length - i));
}

static void add_list(struct text *words, const char *list)
{
    while (*list != '\0') {
        size_t length = strcspn(list, ",");
        /* The commas between masters are the list's too: what looks like HOST:PORT is one more. */
        while (strncmp(list, "masters=", strlen("masters=")) == 0 && list[length] == ',' &&
               list[length + 1 + strcspn(list + length + 1, ",=:")] == ':')
            length += 1 + strcspn(list + length + 1, ",");
        if (!is_ignored(slice_of(list, length)))
            add_flag(words, slice_of(list, length));
        list += length + (list[length] == ',');
    }
}

/* The arguments without short forms. They point into `words`; free the array. */
static char **spell_out(int argc, char *const *argv, struct text *words, int *ret_count)
{
    bool has_options = true;
    for (int i = 0; i < argc; i++) {
        has_options &= strcmp(argv[i], "--") != 0;
        if (has_options && strcmp(argv[i], "-o") == 0 && i + 1 < argc)
            add_list(words, argv[++i]);
        else if (has_options && strcmp(argv[i], "-f") == 0)
            add_flag(words, slice_of_text("foreground"));
        else
            add_word(words, slice_of_text(argv[i]));
    }
    char **result = mem_calloc(words->length + 1, sizeof *result);
    *ret_count = 0;
    for (size_t at = 0; at < words->length; at += strlen(words->data + at) + 1)
        result[(*ret_count)++] = words->data + at;
    return result;
}

/* NULL, or what is wrong. */
static const char *take_operands(struct mount_options *options)
{
    struct path prefix;
    struct snapshot_ref ref;
    if (options->args.operand_count != 2)
        return "name a bucket and a directory: catena-mount BUCKET[/PREFIX] DIR (see --help)";
    options->source = name_without_mark(options->args.operands[0]);
    options->directory = options->args.operands[1];
    struct slice rest = slice_of_text(options->source);
    struct slice bucket = path_next_name(&rest);
    if (!bucket_name_is_possible(snapshot_ref_bucket(bucket)))
        return "a bucket's name is " BUCKET_NAME_RULE;
    if (bucket.length >= sizeof options->bucket || !snapshot_ref_parse(bucket, &ref))
        return "a snapshot name has " SNAPSHOT_NAME_RULE;
    if (ref.name.length > 0)
        options->is_snapshot = options->is_read_only = options->has_no_watch = true;
    memcpy(options->bucket, bucket.data, bucket.length);
    while (rest.length > 0)
        if (path_descend(&options->top, path_next_name(&rest)) != 0 ||
            !path_prefix(&options->top, &prefix))
            return "the prefix has to be the path of a directory, as in photos/2025/may";
    return NULL;
}

static const char *take_umask(struct mount_options *options, const char *text)
{
    char *end = NULL;
    unsigned long value = strtoul(text, &end, 8);
    options->umask = (uint32_t)value;
    return end == text || *end != '\0' || value > 0777 ? "--umask is an octal number such as 022"
                                                       : NULL;
}

enum args_outcome mount_options_parse(int argc, char *const *argv,
                                      struct mount_options *ret_options, struct text *text)
{
    struct mount_options *o = ret_options;
    const char *umask = NULL;
    *o = (struct mount_options){.uid = getuid(), .gid = getgid()};
    const struct args_option table[] = {
        {"masters", ARGS_STRING, &o->masters, .value_name = "HOST:PORT,...",
         .help = "addresses of the masters; default: CATENA_MASTERS"},
        {"certificate", ARGS_STRING, &o->certificate, .value_name = "FILE",
         .help = "connect with TLS and this certificate; default: CATENA_CERTIFICATE"},
        {"timeout", ARGS_DURATION, &o->timeout_us, "30s", 1000, DAY_US,
         .help = "deadline of each operation; after it the operation fails with EIO"},
        {"cache-dir", ARGS_STRING, &o->cache_directory, .minimum = 1, .value_name = "DIR",
         .help = "cache directory; default: catena in XDG_CACHE_HOME or ~/.cache"},
        {"cache-size", ARGS_SIZE, &o->cache_bytes, "1GiB",
         .help = "cache size above which files that are not open are evicted"},
        {"lock-ttl", ARGS_DURATION, &o->lock_ttl_us, "10s", 100000, DAY_US,
         .help = "how long this mount's locks outlive it if it dies"},
        {"read-only", ARGS_BOOL, &o->is_read_only, .help = "refuse all changes"},
        {"noexec", ARGS_BOOL, &o->is_noexec, .help = "refuse to run programs"},
        {"allow-other", ARGS_BOOL, &o->allows_others,
         .help = "let other users access the mount, subject to modes and owners"},
        {"uid", ARGS_U32, &o->uid, .maximum = UINT32_MAX - 1,
         .help = "owner of objects that have none; default: the user who mounts"},
        {"gid", ARGS_U32, &o->gid, .maximum = UINT32_MAX - 1,
         .help = "group of objects that have none; default: the group of the user who mounts"},
        {"umask", ARGS_STRING, &umask, "022", .value_name = "OCTAL",
         .help = "bits to clear in the mode of objects that have none"},
        {"write-behind", ARGS_BOOL, &o->is_write_behind,
         .help = "for loading many files from one host: close does not wait for\nthe cluster (sync "
                 "DIR does), O_EXCL holds on this host only"},
        {"local-mmap", ARGS_BOOL, &o->has_local_mmap,
         .help = "allow shared writable mappings, which other hosts do not see"},
        {"no-watch", ARGS_BOOL, &o->has_no_watch,
         .help = "do not watch the bucket, so that it needs no change feed"},
        {"no-guess-content-type", ARGS_BOOL, &o->has_no_content_guess,
         .help = "do not set a file's content type from its extension"},
        {"foreground", ARGS_BOOL, &o->is_foreground,
         .help = "stay in the foreground, and log to standard error (also -f)"},
        {"log", ARGS_STRING, &o->log, .minimum = 1, .value_name = "FILE",
         .help = "log file; default: BUCKET.log in the cache directory"},
    };
    const struct args_spec spec = {
        .program = "catena-mount",
        .summary = "mounts a bucket as a directory (beta)",
        .operands = "BUCKET[/PREFIX] DIR",
        .operands_max = 2,
        .footer = "-o NAME[=VALUE],... gives the same options as mount(8) and fstab write them.\n"
                  "A snapshot, BUCKET@NAME, is mounted read-only.\n"
                  "Unmount with: fusermount3 -u DIR",
        .options = table,
        .option_count = ARRAY_COUNT(table),
    };
    int count = 0;
    char **words = spell_out(argc, argv, &o->words, &count);
    enum args_outcome outcome = args_parse(&spec, count, words, &o->args, text);
    const char *problem = outcome == ARGS_RUN ? take_operands(o) : NULL;
    if (outcome == ARGS_RUN && problem == NULL)
        problem = take_umask(o, umask);
    mem_free(words);
    if (problem == NULL)
        return outcome;
    text_append(text, "catena-mount: %s", problem);
    return ARGS_BAD;
}

void mount_options_release(struct mount_options *options)
{
    args_release(&options->args);
    text_release(&options->words);
}
