/* The command line of catena-mount, as people write it and as mount(8) does: `-o a=b,c` stands for
 * `--a=b --c`. Prints nothing. */
#ifndef CATENA_TOOLS_MOUNT_OPTIONS_H
#define CATENA_TOOLS_MOUNT_OPTIONS_H

#include "base/daemon/args.h"
#include "base/snapshot_name.h"
#include "tools/mount/rules/path.h"

struct mount_options {
    const char *source; /* BUCKET[/PREFIX], as it was written but for "s3://" and the like */
    char bucket[SNAPSHOT_REF_BYTES + 1]; /* may be BUCKET@NAME */
    struct path top;
    const char *directory;
    const char *masters; /* this and the next three may be NULL */
    const char *certificate;
    const char *cache_directory;
    const char *log;
    uint64_t cache_bytes;
    uint64_t timeout_us;
    uint64_t lock_ttl_us;
    uint32_t uid;
    uint32_t gid;
    uint32_t umask;
    bool is_foreground;
    bool is_snapshot; /* implies is_read_only and has_no_watch */
    bool is_read_only;
    bool is_noexec;
    bool allows_others;
    bool is_write_behind;
    bool has_local_mmap;
    bool has_no_watch;
    bool has_no_content_guess;
    /* What the strings point into. */
    struct args args;
    struct text words;
};

/* text: the usage or the error. Release the options in every case. */
enum args_outcome mount_options_parse(int argc, char *const *argv,
                                      struct mount_options *ret_options, struct text *text);
void mount_options_release(struct mount_options *options);

#endif
