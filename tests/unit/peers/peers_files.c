/* The state and the certificates of a host, in real directories. */
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/clock.h"
#include "base/system/file.h"
#include "base/tls/issue.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"
#include "tools/catena/peers/host_files.h"

static const struct host_state MEMBER = {
    .phase = HOST_MEMBER, .cluster = {{1}}, .number = 2, .name = "b", .authority = "one\n\ntwo\n"};

static char directories[2][256];
static struct peers_options options;
static struct text why;

static void begin(void)
{
    options = (struct peers_options){.disk_count = 2};
    for (size_t i = 0; i < 2; i++) {
        temp_directory_make(directories[i], sizeof directories[i]);
        options.disks[i].directory = directories[i];
    }
}

static void end(void)
{
    temp_directory_remove(directories[0]);
    temp_directory_remove(directories[1]);
}

static const char *path_of(size_t disk, const char *name)
{
    static char path[PATH_MAX];
    return text_format(path, sizeof path, "%s/host/%s", directories[disk], name);
}

static void store_on(size_t disk, struct host_state *state)
{
    const struct peers_options one = {.disks = {options.disks[disk]}, .disk_count = 1};
    ck_assert(host_state_store(&one, state, &why));
}

START_TEST(a_damaged_or_truncated_state_is_never_accepted)
{
    struct host_state read;
    struct text text;
    text_init(&text);
    host_state_encode(&MEMBER, &text);
    for (size_t i = 0; i < text.length; i++) {
        ck_assert(!host_state_decode(slice_of(text.data, i), &read));
        text.data[i] ^= 1;
        ck_assert(!host_state_decode(slice_of(text.data, text.length), &read));
        text.data[i] ^= 1;
    }
    ck_assert(host_state_decode(slice_of(text.data, text.length), &read));
    ck_assert_mem_eq(&read, &MEMBER, sizeof read);
    text_release(&text);
}
END_TEST

START_TEST(the_newest_intact_copy_counts_and_repairs_the_others)
{
    struct host_state state = MEMBER;
    begin();
    ck_assert(host_state_store(&options, &state, &why));
    state.last_master_id = 202;
    store_on(1, &state); /* a crash between the two directories */
    for (size_t damaged = 2; damaged-- > 0;) {
        ck_assert(host_state_load(&options, &state, &why));
        ck_assert_uint_eq(state.last_master_id, 202);
        ck_assert(host_state_store(&options, &state, &why));
        ck_assert_int_eq(truncate(path_of(damaged, "state"), 40), 0);
    }
    ck_assert_int_eq(unlink(path_of(1, "state")), 0);
    ck_assert(host_state_load(&options, &state, &why));
    ck_assert_uint_eq(state.last_master_id, 202);
    for (size_t disk = 0; disk < 2; disk++)
        ck_assert_int_eq(unlink(path_of(disk, "state.copy")), 0);
    options.cluster = MEMBER.cluster;
    options.disks[1].node_id = 203;
    ck_assert(host_state_load(&options, &state, &why));
    ck_assert(state.phase == HOST_NEW && state.number == 2 &&
              uuid_equal(&state.cluster, &MEMBER.cluster));
    end();
}
END_TEST

START_TEST(directories_of_two_hosts_are_refused)
{
    struct host_state state = MEMBER;
    begin();
    store_on(0, &state);
    state.number = 3;
    store_on(1, &state);
    ck_assert(!host_state_load(&options, &state, &why));
    ck_assert_ptr_nonnull(strstr(text_cstr(&why), "belong to different hosts"));
    end();
}
END_TEST

START_TEST(an_unchanged_state_needs_no_writable_disk)
{
    struct host_state state = MEMBER;
    begin();
    ck_assert(host_state_store(&options, &state, &why));
    ck_assert_int_eq(mkdir(path_of(0, "state.new"), 0700), 0);
    state.grown_to = 2;
    ck_assert(host_state_store(&options, &state, &why));
    ck_assert_int_eq(mkdir(path_of(1, "state.new"), 0700), 0);
    ck_assert(host_state_store(&options, &state, &why));
    state.grown_to = 3;
    ck_assert(!host_state_store(&options, &state, &why));
    end();
}
END_TEST

static struct certificate *new_authority(void)
{
    struct text pem;
    text_init(&pem);
    ck_assert(issue_authority(&MEMBER.cluster, (int64_t)(clock_wall_ms() / 1000), &pem, &why));
    struct certificate *authority = certificate_parse(text_cstr(&pem), &why);
    text_release(&pem);
    return authority;
}

static enum host_renewal renew(const struct certificate *authority, uint32_t node, int64_t day)
{
    return host_certificate_renew(authority, directories[0], CERTIFICATE_NODE, node,
                                  authority->begins_s + day * 86400, &why);
}

START_TEST(certificates_are_renewed_long_before_they_expire)
{
    struct certificate *authority = new_authority();
    struct certificate *other = new_authority();
    begin();
    for (int64_t day = 0; day < 100; day++)
        ck_assert_int_eq(renew(authority, 201, day),
                         day % 31 == 0 ? HOST_RENEWAL_DONE : HOST_RENEWAL_NOT_DUE);
    ck_assert_int_eq(renew(authority, 201, 1000), HOST_RENEWAL_DONE); /* it was off for years */
    ck_assert_int_eq(renew(authority, 201, -9), HOST_RENEWAL_DONE);   /* its clock was ahead */
    ck_assert_int_eq(renew(authority, 201, -9), HOST_RENEWAL_NOT_DUE);
    ck_assert_int_eq(renew(authority, 202, 0), HOST_RENEWAL_DONE);
    ck_assert_int_eq(renew(other, 202, 0), HOST_RENEWAL_DONE);

    ck_assert_int_eq(mkdir(path_of(0, "node.pem.new"), 0700), 0);
    ck_assert_int_eq(chmod(path_of(0, "node.pem"), 0660), 0);
    ck_assert_int_eq(renew(other, 202, 89), HOST_RENEWAL_POSTPONED);
    ck_assert_int_eq(renew(other, 202, 91), HOST_RENEWAL_FAILED);
    certificate_free(authority);
    certificate_free(other);
    end();
}
END_TEST

START_TEST(a_certificate_with_a_changed_letter_is_issued_again)
{
    struct certificate *authority = new_authority();
    begin();
    ck_assert_int_eq(renew(authority, 201, 0), HOST_RENEWAL_DONE);
    for (size_t at = 40; at < 1000; at += 60) {
        struct buf *file = NULL;
        ck_assert_int_eq(file_read(path_of(0, "node.pem"), HOST_TEXT_SIZE, &file), ERR_OK);
        ck_assert_uint_gt(file->length, at);
        file->data[at] ^= 1;
        ck_assert_int_eq(file_write(path_of(0, "node.pem"), buf_slice(file)), ERR_OK);
        buf_unref(file);
        ck_assert_int_eq(renew(authority, 201, 0), HOST_RENEWAL_DONE);
    }
    certificate_free(authority);
    end();
}
END_TEST

SUITE_MAIN("peers_files", a_certificate_with_a_changed_letter_is_issued_again,
           a_damaged_or_truncated_state_is_never_accepted,
           the_newest_intact_copy_counts_and_repairs_the_others,
           directories_of_two_hosts_are_refused, an_unchanged_state_needs_no_writable_disk,
           certificates_are_renewed_long_before_they_expire)
