#include "tools/chaos/host/command.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

static const char *const places[] = {"/usr/sbin", "/sbin", "/usr/bin", "/bin", "/usr/local/sbin"};

static bool find_program(const char *name, char *path, size_t size)
{
    if (name[0] == '/')
        return access(text_format(path, size, "%s", name), X_OK) == 0;
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        (void)text_format(path, size, "%s/%s", places[i], name);
        if (access(path, X_OK) == 0)
            return true;
    }
    return false;
}

/* In files without a name: no pipe can fill up. */
static int file_with(struct slice content)
{
    int fd = memfd_create("command", MFD_CLOEXEC);
    if (fd >= 0 && pwrite(fd, content.data, content.length, 0) != (ssize_t)content.length) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

static void append_output(int fd, struct text *text)
{
    char bytes[4096];
    ssize_t length;
    for (off_t at = 0; (length = pread(fd, bytes, sizeof bytes, at)) > 0; at += length)
        text_append_bytes(text, slice_of(bytes, (size_t)length));
}

static int spawn(const char *path, const char *const *arguments, int in, int out, bool with_errors)
{
    posix_spawn_file_actions_t actions;
    pid_t child = 0;
    int status = -1;
    (void)posix_spawn_file_actions_init(&actions);
    (void)posix_spawn_file_actions_adddup2(&actions, in, STDIN_FILENO);
    (void)posix_spawn_file_actions_adddup2(&actions, out, STDOUT_FILENO);
    if (with_errors)
        (void)posix_spawn_file_actions_adddup2(&actions, out, STDERR_FILENO);
    int error =
        posix_spawn(&child, path, &actions, NULL, (char *const *)(uintptr_t)arguments, environ);
    (void)posix_spawn_file_actions_destroy(&actions);
    while (error == 0 && waitpid(child, &status, 0) < 0 && errno == EINTR)
        ;
    if (error != 0)
        (void)dprintf(with_errors ? out : STDERR_FILENO, "%s: %s\n", path, strerror(error));
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

static int run(const char *path, const char *const *arguments, struct slice input, bool with_errors,
               struct text *output)
{
    int in = file_with(input);
    int out = file_with(slice_of_text(""));
    int status = -1;
    if (in >= 0 && out >= 0) {
        status = spawn(path, arguments, in, out, with_errors);
        append_output(out, output);
    } else if (with_errors) {
        text_append(output, "%s", strerror(errno));
    }
    if (in >= 0)
        (void)close(in);
    if (out >= 0)
        (void)close(out);
    return status;
}

bool command_run(const char *const *arguments, const char *input, struct text *why)
{
    char path[PATH_MAX];
    struct text output;
    if (!find_program(arguments[0], path, sizeof path)) {
        text_append(why, "the program %s is not installed", arguments[0]);
        return false;
    }
    text_init(&output);
    bool is_good =
        run(path, arguments, slice_of_text(input == NULL ? "" : input), true, &output) == 0;
    if (!is_good)
        text_append(why, "%s failed: %.*s", arguments[0], (int)strcspn(text_cstr(&output), "\n"),
                    text_cstr(&output));
    text_release(&output);
    return is_good;
}

int command_capture(const char *const *arguments, struct slice input, struct text *output)
{
    return run(arguments[0], arguments, input, false, output);
}

bool command_is_in(const char *dir, const char *name)
{
    char path[PATH_MAX];
    return access(text_format(path, sizeof path, "%s/%s", dir, name), X_OK) == 0;
}
