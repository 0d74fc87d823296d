#include "tools/mount/session.h"

#include <stdlib.h>

#include "base/contract.h"
#include "base/daemon/log.h"
#include "tools/mount/files/callback.h"
#include "tools/mount/files/file_lock.h"
#include "tools/mount/files/write_back.h"
#include "tools/mount/move/move.h"
#include "tools/mount/ops/operations.h"
#include "tools/mount/shutdown.h"

/* Started as they are needed. Those that wait for locks leave enough for who unlocks. */
enum { THREADS_MAX = 2 * FILE_LOCK_WAITERS_MAX, BACKGROUND_REQUESTS_MAX = 128 };
enum { ABANDON_EVERY_MS = 200, WATCH_AGAIN_MS = 5000, RECOVER_EVERY_MS = 60000 };

static void on_init(void *context, struct fuse_conn_info *connection)
{
    (void)context;
    /* Reads arrive in their order, which a window lives on. Every listing brings attributes. The
     * kernel takes set-user-ID bits away at a chown. With ASYNC_DIO the pieces of one write would
     * arrive concurrently, and with O_APPEND be stored in the order of their arrival. */
    connection->want &=
        ~(unsigned)(FUSE_CAP_ASYNC_READ | FUSE_CAP_ASYNC_DIO | FUSE_CAP_READDIRPLUS_AUTO |
                    FUSE_CAP_HANDLE_KILLPRIV | FUSE_CAP_SPLICE_READ);
    connection->max_background = BACKGROUND_REQUESTS_MAX;
}

bool session_mount(struct fs *fs, const struct mount_options *options, const char *directory)
{
    struct fuse_lowlevel_ops table = {.init = on_init};
    op_lookup_register(&table);
    op_names_register(&table);
    op_attributes_register(&table);
    op_directory_register(&table);
    op_file_register(&table);

    if (!options->is_read_only)
        store_learn_bucket(&fs->store);

    char name[2 * BOUND_KEY_BYTES];
    char *list = NULL;
    (void)fuse_opt_add_opt(&list, "subtype=catena-mount,default_permissions,nosuid,nodev,noatime");
    (void)fuse_opt_add_opt_escaped(&list,
                                   text_format(name, sizeof name, "fsname=%s", options->source));
    (void)fuse_opt_add_opt(&list, options->is_read_only ? "ro" : "rw");
    (void)fuse_opt_add_opt(&list, options->is_noexec ? "noexec" : "exec");
    if (options->allows_others)
        (void)fuse_opt_add_opt(&list, "allow_other");
    char *words[] = {"catena-mount", "-o", list, NULL};
    struct fuse_args arguments = FUSE_ARGS_INIT(3, words);
    fs->session = fuse_session_new(&arguments, &table, sizeof table, fs);
    fuse_opt_free_args(&arguments);
    free(list);
    shutdown_catch_signals();
    return fs->session != NULL && fuse_session_mount(fs->session, directory) == 0;
}

/* ---- chores: each may end at any moment with the process ---- */

static void pause_ms(long ms)
{
    (void)nanosleep(&(struct timespec){.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000}, NULL);
}

static _Noreturn void *keep_abandoning(void *fs)
{
    for (;; pause_ms(ABANDON_EVERY_MS))
        request_abandon_killed(fs);
}

static _Noreturn void *keep_watching(void *fs)
{
    for (enum catena_status last = CATENA_OK;; pause_ms(WATCH_AGAIN_MS)) {
        enum catena_status status = callback_follow(fs);
        if (status != last)
            log_info("not_watching", "status=%s", catena_status_name(status));
        last = status;
    }
}

/* For a host that has died amid a rename and does not mount again. */
static _Noreturn void *keep_recovering(void *context)
{
    struct fs *fs = context;
    for (;;) {
        pause_ms(RECOVER_EVERY_MS);
        (void)move_recover(&fs->store, &fs->inodes.top, RECOVER_EVERY_MS);
    }
}

static bool start(void *(*chore)(void *), struct fs *fs)
{
    pthread_t thread;
    int error = pthread_create(&thread, NULL, chore, fs);
    if (error != 0)
        log_error("no_thread", "why=\"%s\"", strerror(error));
    return error == 0 && pthread_detach(thread) == 0;
}

bool session_serve(struct fs *fs, const struct mount_options *options)
{
    bool is_good = start(shutdown_at_signal, fs) && start(keep_abandoning, fs) &&
                   (options->has_no_watch || start(keep_watching, fs)) &&
                   (options->is_read_only || start(keep_recovering, fs));

    struct fuse_loop_config *config = fuse_loop_cfg_create();
    INVARIANT(config != NULL);
    fuse_loop_cfg_set_max_threads(config, THREADS_MAX);
    is_good = is_good && fuse_session_loop_mt(fs->session, config) >= 0;
    fuse_loop_cfg_destroy(config);

    fs_enter(fs);
    shutdown_note_loop_ended();
    is_good &= write_back_each(fs, NULL, 0, write_back_finally) == 0 && fs->unreported_error == 0;
    fs_leave(fs);
    file_lock_release_all(fs);
    fuse_session_unmount(fs->session);
    return is_good;
}
