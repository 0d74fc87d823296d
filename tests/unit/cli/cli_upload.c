#include "tools/catena/copy/upload.h"

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/hash.h"
#include "tests/unit/base/suite.h"

static const struct cli_command command = {.name = "test"};
static const struct cli cli = {.command = &command};

/* A file without a name that holds "first", and its upload. Returns a descriptor for a writer. */
static int begin(struct upload *upload)
{
    static char path[] = "/tmp/catena-unit-XXXXXX";
    char *error = NULL;
    memcpy(path + strlen(path) - 6, "XXXXXX", sizeof "XXXXXX");
    int fd = mkstemp(path);
    ck_assert_int_eq(write(fd, "first", 5), 5);
    ck_assert_int_eq(upload_open(upload, path, "key"), 0);
    ck_assert_int_eq(unlink(path), 0);
    upload_rewind(upload);
    ck_assert(upload_describe(upload, &cli, NULL, &error));
    return fd;
}

static bool confirm(struct upload *upload, const char *read)
{
    return upload_confirm(upload, strlen(read), checksum_bytes(slice_of_text(read)));
}

static void end(struct upload *upload, int fd)
{
    upload_close(upload);
    (void)close(fd);
}

START_TEST(file_that_was_overwritten_or_cut_is_torn)
{
    struct upload upload;
    int fd = begin(&upload);
    ck_assert_int_eq(pwrite(fd, "F", 1, 0), 1);
    ck_assert(!confirm(&upload, "first"));
    upload_rewind(&upload);
    ck_assert(confirm(&upload, "First"));
    ck_assert_int_eq(ftruncate(fd, 2), 0);
    ck_assert(!confirm(&upload, "First"));
    end(&upload, fd);
}
END_TEST

START_TEST(file_that_only_grows_is_stored_as_far_as_it_was_read)
{
    struct upload upload;
    int fd = begin(&upload);
    ck_assert_int_eq(write(fd, " second", 7), 7);
    ck_assert(confirm(&upload, "first"));
    end(&upload, fd);
}
END_TEST

/* Only the first write to a mapped page changes the file's times. */
START_TEST(write_that_changes_no_time_is_seen)
{
    struct upload upload;
    int fd = begin(&upload);
    char *bytes = mmap(NULL, 5, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    ck_assert(bytes != MAP_FAILED);
    bytes[0] = 'w';
    upload_rewind(&upload);
    bytes[1] = 'o';
    ck_assert(!confirm(&upload, "wirst"));
    ck_assert(confirm(&upload, "worst"));
    ck_assert_int_eq(munmap(bytes, 5), 0);
    end(&upload, fd);
}
END_TEST

SUITE_MAIN("cli_upload", file_that_was_overwritten_or_cut_is_torn,
           file_that_only_grows_is_stored_as_far_as_it_was_read, write_that_changes_no_time_is_seen)
