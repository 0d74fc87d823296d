/* Revoked certificates, the order to speak TLS only (D42), and blocked encryption keys (R175). */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/features.h"
#include "base/text.h"
#include "config_master/core/status/context.h"
#include "tests/unit/config_master/core/world.h"

enum { GOOD = WIRE_TLS_IS_TOLD | WIRE_TLS_HAS_CERTIFICATE | WIRE_TLS_DIALS };

static struct world world;
static uint64_t nonce = 1000; /* no other request of this world has such a one */

static void tell_masters(uint32_t features, uint8_t tls)
{
    const struct wire_master_info masters[] = {
        {.master = 1, .reachable = true, .features = features, .tls = tls},
    };
    world_step(&world, &(struct cm_event){
                           .kind = CM_EVENT_MASTERS, .masters = masters, .masters_count = 1});
}

static void start(uint32_t features)
{
    world_init(&world);
    tell_masters(features, GOOD);
    world_start(&world, 3, 4);
    ck_assert_uint_eq(cm_core_state(world.core)->features, features);
}

static void teardown(void)
{
    world_release(&world);
}

/* name: of a certificate, its number, which has 16 bytes. */
static enum err ask(enum wire_admin_op op, uint64_t a, const char *name)
{
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin(&world, conn, op, a, 0, name, ++nonce);
    return world_reply_err(&world);
}

static bool says(const char *words)
{
    struct slice text = world.last_reply.u.admin_reply.text;
    return text.length > 0 && memmem(text.data, text.length, words, strlen(words)) != NULL;
}

static uint64_t watch(uint64_t conn, uint64_t have_version)
{
    struct wire_message message = {.type = WIRE_WATCH};
    message.u.watch =
        (struct wire_watch){.request = 5, .have_version = have_version, .wait_ms = 10000};
    world_step(&world,
               &(struct cm_event){.kind = CM_EVENT_RECEIVE, .conn = conn, .message = &message});
    return conn;
}

START_TEST(a_revocation_is_told_at_once_and_only_when_it_is_news)
{
    start(FEATURES_KNOWN);
    uint64_t before = cm_core_state(world.core)->version;
    uint64_t conn = watch(world_connect(&world, WIRE_ROLE_CLIENT, 0, 0), before);
    ck_assert_int_eq(ask(WIRE_ADMIN_CERTIFICATE_REVOKE, 0, "one-certificate."), ERR_OK);
    const struct wire_config *config = &world.last_config.u.config;
    ck_assert_uint_eq(world.last_config_conn, conn);
    ck_assert_uint_eq(config->revoked_count, 1);
    ck_assert(
        id128_equal(config->revoked[0].serial, id128_get((const uint8_t *)"one-certificate.")));
    ck_assert_uint_eq(config->trust_version, config->version);
    watch(conn, config->version);
    ck_assert_int_eq(ask(WIRE_ADMIN_BUCKET_CREATE, 0, "photos"), ERR_OK);
    ck_assert_uint_eq(world.last_config.u.config.buckets_count, 1);
    ck_assert_uint_eq(world.last_config.u.config.trust_version, 0);
    watch(conn, 0);
    ck_assert_uint_eq(world.last_config.u.config.revoked_count, 1);
}
END_TEST

START_TEST(revocations_outlive_masters_and_are_in_their_snapshots)
{
    start(FEATURES_KNOWN);
    ck_assert_int_eq(ask(WIRE_ADMIN_CERTIFICATE_REVOKE, 77, "one-certificate."), ERR_OK);
    ck_assert_int_eq(ask(WIRE_ADMIN_CERTIFICATE_REVOKE, 0, "one-certificate."), ERR_OK);
    world_take_over(&world);
    world_become_leader(&world);
    const struct cm_state *state = cm_core_state(world.core);
    struct cm_state *restored = NULL;
    struct buf *snapshot = cm_state_snapshot(state);
    ck_assert_int_eq(
        cm_state_restore(buf_slice(snapshot), &state->cluster, state->applied, &restored), ERR_OK);
    ck_assert_uint_eq(restored->trust.revocation_count, 1);
    ck_assert_uint_eq(restored->trust.revocations[0].ends_s, 77);
    ck_assert_uint_eq(restored->trust.version, state->trust.version);
    cm_state_free(restored);
    buf_unref(snapshot);
    ck_assert_int_eq(ask(WIRE_ADMIN_CERTIFICATE_LIST, 0, ""), ERR_OK);
    ck_assert_uint_eq(world.last_reply.u.admin_reply.revocations_count, 1);
}
END_TEST

START_TEST(what_is_no_number_and_an_older_cluster_are_refused)
{
    start(FEATURES_KNOWN);
    ck_assert_int_eq(ask(WIRE_ADMIN_CERTIFICATE_REVOKE, 0, "short"), ERR_INVALID);
    ck_assert_int_eq(ask(200, 0, ""), ERR_UNSUPPORTED); /* not in use */
    teardown();
    start(FEATURES_TRUST - 1);
    ck_assert_int_eq(ask(WIRE_ADMIN_CERTIFICATE_REVOKE, 0, "one-certificate."), ERR_UNSUPPORTED);
    ck_assert_int_eq(ask(WIRE_ADMIN_SETTING_SET, 1, CM_TLS_ONLY_SETTING), ERR_UNSUPPORTED);
}
END_TEST

START_TEST(nobody_is_shut_out_by_tls_only)
{
    static const struct {
        uint8_t tls;
        const char *text;
    } cases[] = {
        {0, "node 2 is down"},
        {WIRE_TLS_IS_TOLD, "node 2 has no certificate"},
        {WIRE_TLS_IS_TOLD | WIRE_TLS_HAS_CERTIFICATE, "node 2 connects to others in plaintext"}};
    start(FEATURES_KNOWN);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        for (uint32_t id = 1; id <= 3; id++)
            world_node(&world, id)->tls = id == 2 ? cases[i].tls : GOOD;
        world_run(&world, 200000);
        ck_assert_int_eq(ask(WIRE_ADMIN_SETTING_SET, 1, CM_TLS_ONLY_SETTING), ERR_INVALID);
        ck_assert_msg(says(cases[i].text), "%s", cases[i].text);
    }
    /* Clients cut a long answer short, so the remedy comes before the list of servers. */
    ck_assert(says("tls = dial, or remove it; these would be locked out: node 2"));
    world_node(&world, 2)->tls = GOOD | WIRE_TLS_IS_OPEN;
    world_run(&world, 200000);
    ck_assert_int_eq(ask(WIRE_ADMIN_STATUS, 0, ""), ERR_OK);
    ck_assert(slice_equal(world.last_reply.u.admin_reply.plain_text, slice_of_text("node 2")));
    tell_masters(FEATURES_KNOWN, WIRE_TLS_IS_TOLD);
    ck_assert_int_eq(ask(WIRE_ADMIN_SETTING_SET, 1, CM_TLS_ONLY_SETTING), ERR_INVALID);
    ck_assert(says("master 1 has no certificate"));
    tell_masters(FEATURES_KNOWN, GOOD);
    uint64_t conn =
        watch(world_connect(&world, WIRE_ROLE_CLIENT, 0, 0), cm_core_state(world.core)->version);
    ck_assert_int_eq(ask(WIRE_ADMIN_SETTING_SET, 1, CM_TLS_ONLY_SETTING), ERR_OK);
    ck_assert_uint_eq(world.last_config_conn, conn);
    ck_assert(world.last_config.u.config.tls_only);
    watch(conn, cm_core_state(world.core)->version);
    ck_assert_int_eq(ask(WIRE_ADMIN_SETTING_SET, 0, CM_TLS_ONLY_SETTING), ERR_OK);
    ck_assert(!world.last_config.u.config.tls_only);
    ck_assert_uint_ne(world.last_config.u.config.trust_version, 0);
}
END_TEST

static void reject(enum wire_server server, uint32_t number)
{
    const struct cm_rejection rejection = {.server = server, .number = number, .why = "it expired"};
    world_step(&world, &(struct cm_event){.kind = CM_EVENT_REJECTED, .rejection = &rejection});
}

static bool status_says(const char *words)
{
    ck_assert_int_eq(ask(WIRE_ADMIN_STATUS, 0, ""), ERR_OK);
    return says(words);
}

START_TEST(locked_out_server_is_an_alarm_only_while_it_tries_and_is_missed)
{
    start(FEATURES_KNOWN);
    reject(WIRE_SERVER_NODE, 2);   /* a stolen certificate: node 2 itself is alive */
    reject(WIRE_SERVER_NODE, 9);   /* not registered */
    reject(WIRE_SERVER_MASTER, 1); /* reachable */
    ck_assert(!status_says("locked out"));
    world_kill(&world, 2);
    world_run(&world, 3000000);
    ck_assert(status_says("node 2 is running but locked out, because it expired"));
    world_run(&world, 3000000);
    ck_assert(!status_says("locked out"));
    for (uint32_t i = 1; i <= 2 * CM_REJECTIONS; i++) {
        world_run(&world, 10000);
        reject(WIRE_SERVER_GATEWAY, i);
    }
    ck_assert(status_says("At least 30 more"));
}
END_TEST

START_TEST(status_has_the_serials_in_use_and_an_alarm_for_a_revoked_one)
{
    start(FEATURES_KNOWN);
    struct id128 serial = id128_get((const uint8_t *)"one-certificate.");
    world_node(&world, 2)->certificate = serial;
    world_run(&world, 200000);
    ck_assert(!status_says("revoked"));
    const struct wire_admin_reply *reply = &world.last_reply.u.admin_reply;
    ck_assert_uint_eq(reply->certificate_uses_count, 1);
    ck_assert_uint_eq(reply->certificate_uses[0].number, 2);
    ck_assert(id128_equal(reply->certificate_uses[0].serial, serial));
    ck_assert_int_eq(ask(WIRE_ADMIN_CERTIFICATE_REVOKE, 0, "one-certificate."), ERR_OK);
    ck_assert(status_says("node 2 uses a revoked certificate"));
    world_node(&world, 2)->certificate.low++;
    world_run(&world, 200000);
    ck_assert(!status_says("revoked"));
}
END_TEST

START_TEST(a_silent_node_still_uses_its_certificate)
{
    start(FEATURES_KNOWN);
    world_node(&world, 2)->certificate = id128_get((const uint8_t *)"one-certificate.");
    world_run(&world, 200000);
    world_kill(&world, 2);
    world_run(&world, 3000000);
    ck_assert_int_eq(ask(WIRE_ADMIN_CERTIFICATE_REVOKE, 0, "one-certificate."), ERR_OK);
    ck_assert(!status_says("uses a revoked")); /* it may have a new file when it starts */
    ck_assert_uint_eq(world.last_reply.u.admin_reply.certificate_uses_count, 1);
}
END_TEST

static void assert_advice_begins(const char *words)
{
    ck_assert_int_eq(ask(WIRE_ADMIN_STATUS, 0, ""), ERR_OK);
    const struct wire_admin_reply *reply = &world.last_reply.u.admin_reply;
    ck_assert_uint_gt(reply->troubles_count, 0);
    for (uint32_t i = 0; i < reply->troubles_count; i++)
        ck_assert(slice_starts_with(reply->troubles[i].advice, slice_of_text(words)));
}

START_TEST(nobody_is_told_to_start_a_node_that_is_locked_out)
{
    start(FEATURES_KNOWN);
    world_kill(&world, 2);
    world_run(&world, 3000000);
    assert_advice_begins("start node 2");
    reject(WIRE_SERVER_NODE, 2);
    assert_advice_begins("node 2 is running but locked out");
}
END_TEST

enum { DAY_S = 86400, NOW_S = 1000 * DAY_S };

static enum err revoke_now(uint64_t conn, unsigned number, uint64_t ends_s)
{
    char serial[17];
    struct wire_message message = {.type = WIRE_ADMIN};
    message.u.admin = (struct wire_admin){
        .request = 42,
        .op = WIRE_ADMIN_CERTIFICATE_REVOKE,
        .a = ends_s,
        .name = slice_of_text(text_format(serial, sizeof serial, "%016u", number)),
        .nonce = ++nonce,
        .wall_ms = NOW_S * UINT64_C(1000)};
    world_step(&world,
               &(struct cm_event){.kind = CM_EVENT_RECEIVE, .conn = conn, .message = &message});
    world_commit(&world);
    return world_reply_err(&world);
}

START_TEST(a_full_list_drops_only_certificates_that_expired_a_day_ago)
{
    const uint64_t ends_s[] = {0, NOW_S - DAY_S - 1, NOW_S - DAY_S, NOW_S + DAY_S};
    start(FEATURES_KNOWN);
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    for (unsigned i = 0; i <= BOUND_REVOCATIONS; i++)
        ck_assert_int_eq(revoke_now(conn, i, ends_s[i < 3 ? i : 3]), ERR_OK);
    ck_assert_int_eq(revoke_now(conn, BOUND_REVOCATIONS + 1, 0), ERR_TOO_LARGE);
    ck_assert(says("make a new authority"));
    ck_assert_int_eq(ask(WIRE_ADMIN_CERTIFICATE_LIST, 0, ""), ERR_OK);
    ck_assert_uint_eq(world.last_reply.u.admin_reply.revocations_count, BOUND_REVOCATIONS);
    const struct cm_revocation *kept = cm_core_state(world.core)->trust.revocations;
    ck_assert(kept[0].ends_s == ends_s[0] && kept[1].ends_s == ends_s[2]);
}
END_TEST

START_TEST(blocked_encryption_keys_are_in_snapshots)
{
    struct buf *ids = buf_copy(slice_of_text("aaaaaaaabbbbbbbb"));
    start(FEATURES_KNOWN);
    uint64_t conn = world_connect(&world, WIRE_ROLE_CLIENT, 0, 0);
    world_admin_payload(&world, conn, WIRE_ADMIN_KEYS_BLOCK, 2, 0, "", ++nonce, ids);
    const struct cm_state *state = cm_core_state(world.core);
    struct cm_state *restored = NULL;
    struct buf *snapshot = cm_state_snapshot(state);
    ck_assert_int_eq(
        cm_state_restore(buf_slice(snapshot), &state->cluster, state->applied, &restored), ERR_OK);
    ck_assert(slice_equal(blocked_keys_ids(&restored->blocked_keys), buf_slice(ids)));
    cm_state_free(restored);
    buf_unref(snapshot);
    buf_unref(ids);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("cm_trust");
    TCase *tcase = tcase_create("cm_trust");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, NULL, teardown);
    tcase_add_test(tcase, a_revocation_is_told_at_once_and_only_when_it_is_news);
    tcase_add_test(tcase, revocations_outlive_masters_and_are_in_their_snapshots);
    tcase_add_test(tcase, what_is_no_number_and_an_older_cluster_are_refused);
    tcase_add_test(tcase, nobody_is_shut_out_by_tls_only);
    tcase_add_test(tcase, locked_out_server_is_an_alarm_only_while_it_tries_and_is_missed);
    tcase_add_test(tcase, status_has_the_serials_in_use_and_an_alarm_for_a_revoked_one);
    tcase_add_test(tcase, a_silent_node_still_uses_its_certificate);
    tcase_add_test(tcase, nobody_is_told_to_start_a_node_that_is_locked_out);
    tcase_add_test(tcase, a_full_list_drops_only_certificates_that_expired_a_day_ago);
    tcase_add_test(tcase, blocked_encryption_keys_are_in_snapshots);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
