/* Files on a real mount, one for each client. All clients replace and read the same few files, as
 * editors do, and those histories are linearizable. Each also overwrites and appends to the files
 * of a directory of its own and renames it, and compares the bucket with what it has written. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/system/clock.h"
#include "tools/chaos/workload/own_mount.h"
#include "tools/chaos/workload/value.h"

enum { SHARED_FILES = 2, OWN_FILES = 4, WRITE_BYTES_MAX = 20000, FILE_BYTES_MAX = 100000 };
enum { REST_US = 300000, MOUNT_POLL_US = 100000 };

static const char note[] = "mount-own";

/* Of the only worker. */
static struct own_mount own_mount;
static struct {
    uint32_t name; /* of the directory; 0: there is none, or an error has left it in doubt */
    struct {
        size_t length;
        uint8_t bytes[FILE_BYTES_MAX];
    } files[OWN_FILES];
} own;

static const char *path_of(const char *key, char path[PATH_MAX])
{
    return text_format(path, PATH_MAX, "%s/%s", own_mount.directory, key);
}

/* False: an error, after which the bytes may be in the file or not. */
static bool write_file(const char *key, int flags, const uint8_t *bytes, size_t length)
{
    char path[PATH_MAX];
    int fd = open(path_of(key, path), O_WRONLY | O_CREAT | O_CLOEXEC | flags, 0600);
    if (fd < 0)
        return false;
    bool is_written = write(fd, bytes, length) == (ssize_t)length;
    return close(fd) == 0 && is_written;
}

/* ---- shared files ---- */

static void replace_shared(struct worker *worker, const char *key)
{
    uint8_t bytes[WRITE_BYTES_MAX];
    char draft[LOAD_KEY_BYTES];
    char paths[2][PATH_MAX];
    size_t length = prng_between(&worker->prng, VALUE_BYTES_MIN, sizeof bytes);
    struct record record = {.kind = LINEAR_PUT, .value = worker_next_value(worker)};
    value_fill(record.value, bytes, length);
    (void)text_format(draft, sizeof draft, "mount-draft.%u", record.value);
    crew_call(&worker->load->crew, worker->number, key, &record);
    if (!write_file(draft, O_EXCL, bytes, length))
        record.outcome = RECORD_FAILED;
    else if (rename(path_of(draft, paths[0]), path_of(key, paths[1])) != 0)
        record.outcome = RECORD_UNKNOWN;
    else
        record.outcome = RECORD_DONE;
    crew_return(&worker->load->crew, key, &record);
}

static void read_shared(struct worker *worker, const char *key)
{
    uint8_t bytes[WRITE_BYTES_MAX + 1];
    char path[PATH_MAX];
    size_t length = 0;
    struct record record = {.kind = LINEAR_READ};
    crew_call(&worker->load->crew, worker->number, key, &record);
    int fd = open(path_of(key, path), O_RDONLY | O_CLOEXEC);
    record.outcome = fd < 0 && errno == ENOENT ? RECORD_DONE : RECORD_FAILED;
    if (fd >= 0) {
        ssize_t got = 0;
        while ((got = read(fd, bytes + length, sizeof bytes - length)) > 0)
            length += (size_t)got;
        if (got == 0) {
            record.value = value_parse(bytes, length);
            record.outcome = record.value == 0 ? RECORD_GARBLED : RECORD_DONE;
        }
        (void)close(fd);
    }
    crew_return(&worker->load->crew, key, &record);
}

/* ---- the own directory ---- */

static const char *directory_key(uint32_t name, char key[LOAD_KEY_BYTES])
{
    return text_format(key, LOAD_KEY_BYTES, "mount-dir.%u", name);
}

static const char *file_key(uint32_t name, unsigned file, char key[LOAD_KEY_BYTES])
{
    return text_format(key, LOAD_KEY_BYTES, "mount-dir.%u/%u", name, file);
}

/* Asks the library, so that no cache of the mount can hide a loss. CATENA_NO_KEY is not judged. */
static enum catena_status compare_file(struct worker *worker, uint32_t name, unsigned file)
{
    char key[LOAD_KEY_BYTES];
    void *bytes = NULL;
    size_t length = 0;
    (void)file_key(name, file, key);
    enum catena_status status = catena_get(worker->load->client, load_bucket, key, strlen(key),
                                           NULL, &bytes, &length, NULL);
    if (status == CATENA_OK)
        (void)worker_expect(worker, PROMISE_FILES, note,
                            length == own.files[file].length &&
                                memcmp(bytes, own.files[file].bytes, length) == 0,
                            "%s has %zu bytes that are not the %zu written through the mount", key,
                            length, own.files[file].length);
    free(bytes);
    return status;
}

/* An interrupted rename moves files from the first name to the second and never back, so one that
 * is under neither, in this order, is lost. */
static bool check_files(struct worker *worker, uint32_t name, uint32_t or_name)
{
    bool is_answered = true;
    for (unsigned file = 0; is_answered && file < OWN_FILES; file++) {
        char key[LOAD_KEY_BYTES];
        enum catena_status status = compare_file(worker, name, file);
        if (status == CATENA_NO_KEY && or_name != name)
            status = compare_file(worker, or_name, file);
        (void)worker_expect(worker, PROMISE_FILES, note, status != CATENA_NO_KEY,
                            "%s was written through the mount, and is missing",
                            file_key(name, file, key));
        is_answered = status == CATENA_OK;
    }
    return is_answered;
}

/* How many files the mount lists in the directory; -1: it gave an error. */
static int count_listed(uint32_t name)
{
    char key[LOAD_KEY_BYTES];
    char path[PATH_MAX];
    int count = 0;
    DIR *directory = opendir(path_of(directory_key(name, key), path));
    if (directory == NULL)
        return errno == ENOENT ? 0 : -1;
    errno = 0;
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;)
        count += entry->d_name[0] != '.';
    count = errno == 0 ? count : -1;
    (void)closedir(directory);
    return count;
}

static bool check_listed(struct worker *worker, uint32_t name, int wanted)
{
    char key[LOAD_KEY_BYTES];
    int count = count_listed(name);
    return count >= 0 && worker_expect(worker, PROMISE_FILES, note, count == wanted,
                                       "the mount lists %d files in %s instead of %d", count,
                                       directory_key(name, key), wanted);
}

static bool write_own(struct worker *worker, unsigned file, bool wants_append)
{
    char key[LOAD_KEY_BYTES];
    size_t length = prng_between(&worker->prng, VALUE_BYTES_MIN, WRITE_BYTES_MAX);
    bool is_append = wants_append && own.files[file].length + length <= FILE_BYTES_MAX;
    size_t at = is_append ? own.files[file].length : 0;
    value_fill(worker_next_value(worker), own.files[file].bytes + at, length);
    own.files[file].length = at + length;
    return write_file(file_key(own.name, file, key), is_append ? O_APPEND : O_TRUNC,
                      own.files[file].bytes + at, length);
}

static bool make_own(struct worker *worker)
{
    char key[LOAD_KEY_BYTES];
    char path[PATH_MAX];
    own.name = worker_next_value(worker);
    bool is_made = mkdir(path_of(directory_key(own.name, key), path), 0700) == 0;
    for (unsigned file = 0; is_made && file < OWN_FILES; file++)
        is_made = write_own(worker, file, false);
    return is_made;
}

static bool rename_own(struct worker *worker)
{
    char key[LOAD_KEY_BYTES];
    char paths[2][PATH_MAX];
    uint32_t old = own.name;
    uint32_t new = worker_next_value(worker);
    (void)path_of(directory_key(old, key), paths[0]);
    if (rename(paths[0], path_of(directory_key(new, key), paths[1])) == 0) {
        own.name = new;
        return check_listed(worker, old, 0);
    }
    /* After any error but EIO the directory is whole under its old name. */
    (void)check_files(worker, old, errno == EIO ? new : old);
    return false;
}

static void change_own(struct worker *worker)
{
    uint64_t call_us = clock_monotonic_us();
    bool is_good = own.name == 0 ? make_own(worker)
                   : prng_once_in(&worker->prng, 2)
                       ? rename_own(worker)
                       : write_own(worker, (unsigned)prng_below(&worker->prng, OWN_FILES),
                                   prng_once_in(&worker->prng, 2));
    is_good = is_good && check_files(worker, own.name, own.name) &&
              check_listed(worker, own.name, OWN_FILES);
    if (!is_good)
        own.name = 0;
    worker_note(worker, note, call_us, is_good ? CATENA_OK : CATENA_TIMEOUT);
}

/* ---- the workload ---- */

static bool is_mounted(struct worker *worker)
{
    struct text why = {0};
    bool is_there = own_mount_poll(&own_mount, worker->load->options, &why);
    (void)worker_expect(worker, PROMISE_ALIVE, note, why.length == 0, "%s", text_cstr(&why));
    text_release(&why);
    return is_there;
}

static void step(struct worker *worker)
{
    char key[LOAD_KEY_BYTES];
    if (!is_mounted(worker)) {
        crew_rest(&worker->load->crew, MOUNT_POLL_US);
        return;
    }
    (void)text_format(key, sizeof key, "mount-%u.%u", crew_season(),
                      (unsigned)prng_below(&worker->prng, SHARED_FILES));
    switch (prng_below(&worker->prng, 3)) {
    case 0:
        replace_shared(worker, key);
        break;
    case 1:
        read_shared(worker, key);
        break;
    default:
        change_own(worker);
    }
    worker_pause(worker, prng_below(&worker->prng, REST_US));
}

static void finish(struct worker *worker)
{
    if (own.name != 0)
        (void)check_files(worker, own.name, own.name);
    own_mount_end(&own_mount);
}

const struct workload work_mount = {
    .name = "mount",
    .what = "files on a real mount are replaced, appended to and renamed: what was closed is there",
    .workers = 1,
    .program = "catena-mount",
    .obstacle = own_mount_obstacle,
    .step = step,
    .finish = finish,
};
