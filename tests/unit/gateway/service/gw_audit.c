#include "tools/gateway/state/audit.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/base/suite.h"

static char path[] = "/tmp/catena-audit-XXXXXX";

static struct gw_audit *begin(void)
{
    struct text error;
    text_init(&error);
    memcpy(path + strlen(path) - 6, "XXXXXX", 6);
    int fd = mkstemp(path);
    ck_assert_int_ge(fd, 0);
    (void)close(fd);
    struct gw_audit *audit = gw_audit_open(path, &error);
    ck_assert_ptr_nonnull(audit);
    return audit;
}

static char *content_of(const char *file)
{
    static char content[1 << 20];
    FILE *stream = fopen(file, "r");
    ck_assert_ptr_nonnull(stream);
    content[fread(content, 1, sizeof content - 1, stream)] = '\0';
    (void)fclose(stream);
    return content;
}

/* So many bytes are all that a file may have: a full disk, with EFBIG. */
static void limit_files(rlim_t bytes)
{
    struct rlimit limit;
    const struct sigaction ignore = {.sa_handler = SIG_IGN};
    (void)sigaction(SIGXFSZ, &ignore, NULL);
    ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &limit), 0);
    limit.rlim_cur = bytes == 0 ? limit.rlim_max : bytes;
    ck_assert_int_eq(setrlimit(RLIMIT_FSIZE, &limit), 0);
}

static void write_one(struct gw_audit *audit, const char *key)
{
    const struct gw_audit_entry entry = {
        .operation = "PutObject", .bucket = "b", .key = slice_of_text(key), .status = 200};
    gw_audit_write(audit, &entry);
}

START_TEST(text_of_users_stays_text)
{
    struct gw_audit *audit = begin();
    const struct gw_audit_entry entry = {
        .request_id = "ID",
        .access_key = "ME",
        .address = "127.0.0.1:1",
        .operation = "CopyObject",
        .bucket = "b",
        .key = slice_of_text("a\"b\\\n{\"x\":1}\xff\xc3\xa9"),
        .source = "c/d\n",
        .status = 403,
        .error = "AccessDenied",
        .received = 1,
        .sent = 2,
        .duration_us = 3,
    };
    gw_audit_write(audit, &entry);
    char *line = content_of(path);
    ck_assert_ptr_eq(strchr(line, '\n'), line + strlen(line) - 1);
    ck_assert_int_eq(strncmp(line, "{\"time\":\"2", 10), 0);
    char *rest = strstr(line, ",\"request\"");
    ck_assert_str_eq(rest, ",\"request\":\"ID\",\"access_key\":\"ME\",\"address\":\"127.0.0.1:1\","
                           "\"operation\":\"CopyObject\",\"bucket\":\"b\","
                           "\"key\":\"a\\\"b\\\\\\u000a{\\\"x\\\":1}\xef\xbf\xbd\xc3\xa9\","
                           "\"source\":\"c/d\\u000a\",\"status\":403,\"error\":\"AccessDenied\","
                           "\"received\":1,\"sent\":2,\"duration_us\":3}\n");
    gw_audit_close(audit);
    (void)unlink(path);
}
END_TEST

START_TEST(what_a_full_disk_does_not_take_comes_later)
{
    struct gw_audit *audit = begin();
    write_one(audit, "first");
    limit_files(strlen(content_of(path)) + 10); /* in the middle of the second */
    write_one(audit, "second");
    ck_assert_int_eq(gw_audit_trouble(audit), EFBIG);
    write_one(audit, "third");
    gw_audit_tend(audit);
    ck_assert_int_eq(gw_audit_trouble(audit), EFBIG);
    ck_assert_ptr_null(strstr(content_of(path), "second"));
    limit_files(0);
    gw_audit_tend(audit);
    ck_assert_int_eq(gw_audit_trouble(audit), 0);
    write_one(audit, "fourth");
    const char *at = content_of(path);
    static const char *const keys[] = {"first", "second", "third", "fourth"};
    for (size_t i = 0; i < 4; i++) {
        ck_assert_int_eq(strncmp(at, "{\"time\"", 7), 0);
        const char *end = strchr(at, '\n');
        const char *key = strstr(at, keys[i]);
        ck_assert(key != NULL && key < end);
        at = end + 1;
    }
    ck_assert_str_eq(at, "");
    gw_audit_close(audit);
    (void)unlink(path);
}
END_TEST

START_TEST(missing_lines_are_counted)
{
    struct gw_audit *audit = begin();
    char *key = malloc(1024 * 1024 + 1);
    memset(key, 'k', 1024 * 1024);
    key[1024 * 1024] = '\0';
    limit_files(1);
    for (int i = 0; i < 18; i++) /* 15 of them fit into 16 MiB, with what is around them */
        write_one(audit, key);
    limit_files(0);
    ck_assert_int_eq(truncate(path, 0), 0);
    gw_audit_tend(audit);
    ck_assert_int_eq(gw_audit_trouble(audit), 0);
    write_one(audit, "after");
    struct text out;
    text_init(&out);
    gw_audit_print(audit, &out);
    ck_assert_ptr_nonnull(strstr(text_cstr(&out), "\ncatena_gateway_audit_lost_total 3\n"));
    text_release(&out);
    FILE *stream = fopen(path, "r");
    ck_assert_int_eq(fseek(stream, -400, SEEK_END), 0);
    char end[401] = "";
    end[fread(end, 1, 400, stream)] = '\0';
    (void)fclose(stream);
    const char *lost = strstr(end, ",\"lost\":3}\n{\"time\"");
    ck_assert_ptr_nonnull(lost);
    ck_assert_ptr_nonnull(strstr(lost, "after"));
    gw_audit_close(audit);
    free(key);
    (void)unlink(path);
}
END_TEST

START_TEST(new_file_begins_with_a_line)
{
    struct gw_audit *audit = begin();
    char moved[sizeof path + 2];
    struct text error;
    text_init(&error);
    (void)snprintf(moved, sizeof moved, "%s.1", path);
    write_one(audit, "first");
    limit_files(strlen(content_of(path)) + 10);
    write_one(audit, "cut");
    write_one(audit, "whole");
    ck_assert_int_eq(rename(path, moved), 0);
    ck_assert(gw_audit_reopen(audit, &error));
    limit_files(0);
    gw_audit_tend(audit);
    const char *content = content_of(path);
    ck_assert_int_eq(strncmp(content, "{\"time\"", 7), 0);
    ck_assert_ptr_nonnull(strstr(content, "whole"));
    ck_assert_ptr_null(strstr(content, "cut"));
    gw_audit_close(audit);
    text_release(&error);
    (void)unlink(path);
    (void)unlink(moved);
}
END_TEST

START_TEST(file_that_cannot_be_is_named)
{
    struct text error;
    text_init(&error);
    ck_assert_ptr_null(gw_audit_open("/nowhere/audit", &error));
    ck_assert_ptr_nonnull(strstr(text_cstr(&error), "/nowhere/audit"));
    text_release(&error);
    gw_audit_write(NULL, NULL);
    gw_audit_tend(NULL);
    gw_audit_close(NULL);
    ck_assert_int_eq(gw_audit_trouble(NULL), 0);
}
END_TEST

SUITE_MAIN("gw_audit", text_of_users_stays_text, what_a_full_disk_does_not_take_comes_later,
           missing_lines_are_counted, new_file_begins_with_a_line, file_that_cannot_be_is_named)
