#include "tools/gateway/state/keys.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/base/suite.h"

static const char file[] = "# comment\n"
                           "\n"
                           "key AKIA1 secret-number-one *:owner   # all\n"
                           "key AKIA2 secret-number-two photos:read logs-*:write photos-x:owner\n"
                           "key AKIA3 secret-number-three\n";

START_TEST(rights_are_per_bucket)
{
    struct gw_keys *keys = NULL;
    struct text error;
    text_init(&error);
    ck_assert(gw_keys_parse(slice_of_text(file), &keys, &error));
    const struct gw_key *key = gw_keys_find(keys, "AKIA2");
    ck_assert_ptr_nonnull(key);
    ck_assert_str_eq(gw_key_secret(key, 0), "secret-number-two");
    ck_assert_int_eq(gw_key_right(key, "photos"), GW_RIGHT_READ);
    ck_assert_int_eq(gw_key_right(key, "photos-x"), GW_RIGHT_OWNER);
    ck_assert_int_eq(gw_key_right(key, "photos-y"), GW_RIGHT_NONE);
    ck_assert_int_eq(gw_key_right(key, "logs-1"), GW_RIGHT_WRITE);
    ck_assert_int_eq(gw_key_right(gw_keys_find(keys, "AKIA1"), "any"), GW_RIGHT_OWNER);
    ck_assert_int_eq(gw_key_right(gw_keys_find(keys, "AKIA3"), "any"), GW_RIGHT_NONE);
    ck_assert_ptr_null(gw_keys_find(keys, "AKIA"));
    ck_assert_ptr_null(gw_keys_find(keys, ""));
    gw_keys_free(keys);
    text_release(&error);
}
END_TEST

static struct catena_key_attributes plain = CATENA_KEY_ATTRIBUTES_INIT;

START_TEST(a_key_is_refused_once_expired_or_with_an_unreadable_policy)
{
    struct catena_key_attributes cases[] = {
        {.expires_ms = 1}, {.policy = "{}"}, {.expires_ms = UINT64_MAX}};
    for (size_t i = 0; i < 3; i++) {
        struct catena_key_entry entry = {{.id = "AKIA1", .secret = "some-secret"}, &cases[i], 0};
        struct gw_keys *keys = gw_keys_of_masters(&(struct catena_key_table){&entry, 1, 1}, NULL);
        ck_assert((gw_key_refusal(gw_keys_find(keys, "AKIA1")) == NULL) == (i == 2));
        gw_keys_free(keys);
    }
}
END_TEST

START_TEST(a_use_is_reported_once_in_each_period)
{
    struct catena_key_entry entry = {{.id = "AKIA1", .secret = "some-secret"}, &plain, 0};
    struct gw_keys *keys = gw_keys_of_masters(&(struct catena_key_table){&entry, 1, 1}, NULL);
    for (uint64_t now_us = 1; now_us < 30; now_us++)
        ck_assert(gw_key_claim_report(gw_keys_find(keys, "AKIA1"), now_us, 10) ==
                  (now_us == 1 || now_us == 11 || now_us == 21));
    gw_keys_free(keys);
}
END_TEST

START_TEST(a_new_table_parses_and_reports_only_the_keys_that_changed)
{
    struct catena_key_attributes denying = {
        .policy =
            "{\"Statement\": {\"Effect\": \"Deny\", \"Action\": \"*\", \"Resource\": \"*\"}}"};
    struct catena_key_entry entries[] = {
        {{.id = "same", .secret = "some-secret"}, &denying, 0},
        {{.id = "recreated", .secret = "some-secret"}, &denying, 0},
        {{.id = "freed", .secret = "some-secret"}, &denying, 0},
        {{.id = "restricted", .secret = "some-secret"}, &plain, 0},
    };
    const struct catena_key_table table = {.items = entries, .count = 4};
    struct gw_keys *before = gw_keys_of_masters(&table, NULL);
    entries[1].key.created_ms++;
    entries[2].attributes = &plain;
    entries[3].attributes = &denying;
    struct gw_keys *after = gw_keys_of_masters(&table, before);
    for (size_t i = 0; i < table.count; i++) {
        const struct gw_key *old = gw_keys_find(before, entries[i].key.id);
        const struct gw_key *key = gw_keys_find(after, entries[i].key.id);
        ck_assert((gw_key_policy(key) == gw_key_policy(old)) == (i == 0));
        ck_assert((gw_key_policy(key) == NULL) == (i == 2));
        ck_assert(gw_key_claim_report(old, 1, 10));
        ck_assert(gw_key_claim_report(key, 2, 10) == (i != 0));
    }
    gw_keys_free(before);
    ck_assert(gw_key_claim_report(gw_keys_find(after, "same"), 11, 10));
    gw_keys_free(after);
}
END_TEST

START_TEST(changes_make_a_new_table_that_shares_the_other_keys)
{
    struct catena_key_entry entries[] = {
        {{.id = "same", .secret = "some-secret"}, &plain, 0},
        {{.id = "rotated", .secret = "some-secret"}, &plain, 0},
        {{.id = "revoked", .secret = "some-secret"}, &plain, 0},
    };
    struct catena_key_entry changes[] = {
        {{.id = "rotated", .secret = "second-secret"}, &plain, 0},
        {{.id = "revoked"}, &plain, 0},
        {{.id = "never-seen"}, &plain, 0},
        {{.id = "created", .secret = "some-secret"}, &plain, 0},
        {{.id = "rotated", .secret = "third-secret"}, &plain, 0},
    };
    struct gw_keys *before = gw_keys_of_masters(&(struct catena_key_table){entries, 3, 1}, NULL);
    struct gw_keys *after = gw_keys_changed(before, &(struct catena_key_table){changes, 5, 2});
    ck_assert_ptr_eq(gw_keys_find(after, "same"), gw_keys_find(before, "same"));
    ck_assert_str_eq(gw_key_secret(gw_keys_find(before, "rotated"), 0), "some-secret");
    ck_assert_ptr_nonnull(gw_keys_find(before, "revoked"));
    gw_keys_free(before);
    ck_assert_uint_eq(gw_keys_count(after), 3);
    ck_assert_str_eq(gw_key_secret(gw_keys_find(after, "same"), 0), "some-secret");
    ck_assert_str_eq(gw_key_secret(gw_keys_find(after, "rotated"), 0), "third-secret");
    ck_assert_ptr_nonnull(gw_keys_find(after, "created"));
    ck_assert_ptr_null(gw_keys_find(after, "revoked"));
    gw_keys_free(after);
}
END_TEST

START_TEST(owning_every_bucket_is_not_the_admin_right)
{
    struct gw_keys *keys = NULL;
    struct text error;
    text_init(&error);
    ck_assert(gw_keys_parse(
        slice_of_text("key one some-secret *:owner admin:owner\nkey two some-secret admin"), &keys,
        &error));
    ck_assert(!gw_key_is_admin(gw_keys_find(keys, "one")));
    ck_assert(gw_key_is_admin(gw_keys_find(keys, "two")));
    ck_assert_int_eq(gw_key_right(gw_keys_find(keys, "two"), "admin"), GW_RIGHT_NONE);
    gw_keys_free(keys);
    text_release(&error);
}
END_TEST

START_TEST(keys_of_the_masters_have_both_secrets_until_the_old_one_ends)
{
    struct catena_grant grants[] = {{"photos", CATENA_RIGHT_OWNER}, {"logs-*", CATENA_RIGHT_READ}};
    struct catena_key_entry items[] = {
        {{.id = "AKIA1", .secret = "first-secret", .grants = grants, .grant_count = 2}, &plain, 0},
        {{.id = "AKIA2", .secret = "second-secret", .old_secret = "the-one-before"}, &plain, 0},
        {{.id = "AKIA3"}, &plain, 0}}; /* listed without its secret */
    const struct catena_key_table table = {.items = items, .count = 3};
    struct gw_keys *keys = gw_keys_of_masters(&table, NULL);
    const struct gw_key *key = gw_keys_find(keys, "AKIA1");
    ck_assert_str_eq(gw_key_secret(key, 0), "first-secret");
    ck_assert_ptr_null(gw_key_secret(key, 1));
    ck_assert_int_eq(gw_key_right(key, "photos"), GW_RIGHT_OWNER);
    ck_assert_int_eq(gw_key_right(key, "logs-7"), GW_RIGHT_READ);
    ck_assert_int_eq(gw_key_right(key, "music"), GW_RIGHT_NONE);
    key = gw_keys_find(keys, "AKIA2");
    ck_assert_str_eq(gw_key_secret(key, 0), "second-secret");
    ck_assert_str_eq(gw_key_secret(key, 1), "the-one-before");
    ck_assert_ptr_null(gw_key_secret(key, 2));
    ck_assert_ptr_null(gw_keys_find(keys, "AKIA3"));
    ck_assert_ptr_null(gw_keys_find(keys, NULL));
    gw_keys_free(keys);
}
END_TEST

START_TEST(every_key_of_many_is_found)
{
    static struct catena_key_entry items[1000];
    const struct catena_key_table table = {.items = items, .count = 1000};
    for (unsigned i = 0; i < 1000; i++) {
        items[i].attributes = &plain;
        (void)text_format(items[i].key.id, sizeof items[i].key.id, "KEY-%u", i);
        (void)text_format(items[i].key.secret, sizeof items[i].key.secret, "secret-%u", i);
    }
    struct gw_keys *keys = gw_keys_of_masters(&table, NULL);
    for (unsigned i = 0; i < 1000; i++)
        ck_assert_str_eq(gw_key_secret(gw_keys_find(keys, items[i].key.id), 0),
                         items[i].key.secret);
    ck_assert_ptr_null(gw_keys_find(keys, "KEY-1000"));
    gw_keys_free(keys);
}
END_TEST

START_TEST(bad_lines_are_refused_without_showing_a_secret)
{
    static const char *const bad[] = {"AKIA s3cr3t-s3cr3t",
                                      "key AKIA",
                                      "key AKIA s3cr3t-s3cr3t photos",
                                      "key AKIA s3cr3t-s3cr3t photos:admin",
                                      "key AKIA s3cr3t",
                                      "key A s3cr3t-s3cr3t\nkey A s3cr3t-s3cr3t",
                                      "key AKIA s3cr3t-s3cr3t :read"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct gw_keys *keys = NULL;
        struct text error;
        text_init(&error);
        ck_assert(!gw_keys_parse(slice_of_text(bad[i]), &keys, &error));
        ck_assert_ptr_nonnull(strstr(text_cstr(&error), "line "));
        ck_assert_ptr_null(strstr(text_cstr(&error), "s3cr3t"));
        text_release(&error);
    }
}
END_TEST

START_TEST(a_file_that_others_can_read_is_refused)
{
    char path[] = "/tmp/gw-keys-XXXXXX";
    int fd = mkstemp(path);
    struct gw_keys *keys = NULL;
    struct text error;
    text_init(&error);
    ck_assert_int_eq(write(fd, file, strlen(file)), (ssize_t)strlen(file));
    close(fd);
    ck_assert(gw_keys_load(path, &keys, &error));
    gw_keys_free(keys);
    ck_assert_int_eq(chmod(path, 0440), 0);
    ck_assert(gw_keys_load(path, &keys, &error));
    gw_keys_free(keys);
    ck_assert_int_eq(chmod(path, 0640), 0);
    ck_assert(!gw_keys_load(path, &keys, &error));
    ck_assert_ptr_nonnull(strstr(text_cstr(&error), "chmod 600"));
    unlink(path);
    text_clear(&error);
    ck_assert(!gw_keys_load(path, &keys, &error));
    ck_assert_ptr_nonnull(strstr(text_cstr(&error), path));
    text_release(&error);
}
END_TEST

START_TEST(a_quoted_secret_is_valid_with_and_without_its_quotes)
{
    struct gw_keys *keys = NULL;
    struct text error;
    text_init(&error);
    ck_assert(gw_keys_parse(slice_of_text("key 'A' \"long-secret\" '*:read'\n"), &keys, &error));
    const struct gw_key *key = gw_keys_find(keys, "A");
    ck_assert_str_eq(gw_key_secret(key, 0), "long-secret");
    ck_assert_str_eq(gw_key_secret(key, 1), "\"long-secret\"");
    ck_assert_int_eq(gw_key_right(key, "any"), GW_RIGHT_READ);
    gw_keys_free(keys);
    text_release(&error);
}
END_TEST

SUITE_MAIN("gw_keys", a_quoted_secret_is_valid_with_and_without_its_quotes, rights_are_per_bucket,
           keys_of_the_masters_have_both_secrets_until_the_old_one_ends, every_key_of_many_is_found,
           a_key_is_refused_once_expired_or_with_an_unreadable_policy,
           a_use_is_reported_once_in_each_period,
           a_new_table_parses_and_reports_only_the_keys_that_changed,
           changes_make_a_new_table_that_shares_the_other_keys,
           owning_every_bucket_is_not_the_admin_right,
           bad_lines_are_refused_without_showing_a_secret, a_file_that_others_can_read_is_refused)
