/* Which right a request to a node takes, and who owns its session. */
#include "base/contract.h"
#include "chainnode/io/rights.h"
#include "tests/unit/base/suite.h"

static uint64_t owner_of(enum wire_type type, uint32_t certificate, uint64_t secret)
{
    const struct rights_holder holder = {
        .is_proven = certificate != 0, .role = CERTIFICATE_CLIENT, .number = certificate};
    struct wire_message message = {.type = type};
    uint64_t *owner = type == WIRE_PUT      ? &message.u.put.session_owner
                      : type == WIRE_DELETE ? &message.u.delete.session_owner
                      : type == WIRE_TXN    ? &message.u.txn.session_owner
                                            : &message.u.lock.session_owner;
    *owner = secret;
    rights_set_session_owner(&holder, &message);
    return *owner;
}

START_TEST(no_client_can_pose_as_the_owner_of_an_older_client_s_sessions)
{
    static const enum wire_type types[] = {WIRE_PUT, WIRE_DELETE, WIRE_LOCK, WIRE_TXN};
    uint64_t older = owner_of(WIRE_PUT, 7, 0);
    for (size_t i = 0; i < ARRAY_COUNT(types); i++) {
        ck_assert_uint_eq(owner_of(types[i], 7, 0), older);
        ck_assert_uint_ne(owner_of(types[i], 8, 0), older);
        ck_assert_uint_ne(owner_of(types[i], 8, older), older);
        ck_assert_uint_ne(owner_of(types[i], 0, 0), 0);
        /* A client with a secret keeps its sessions when its certificate changes. */
        ck_assert_uint_eq(owner_of(types[i], 7, 99), owner_of(WIRE_PUT, 8, 99));
        ck_assert_uint_ne(owner_of(types[i], 7, 99), owner_of(WIRE_PUT, 7, 98));
    }
}
END_TEST

START_TEST(only_an_owner_takes_the_locks_of_notifications)
{
    struct wire_message message = {.type = WIRE_LOCK};
    message.u.lock.key = slice_of_text(".catena/notifications/hook");
    ck_assert_int_eq(rights_needed(&message), GRANT_OWNER);
    static const char *const files[] = {".catena/clusters/a", ".catena/notifications",
                                        "home/.catena/notifications/hook"};
    for (size_t i = 0; i < ARRAY_COUNT(files); i++) {
        message.u.lock.key = slice_of_text(files[i]);
        ck_assert_int_eq(rights_needed(&message), GRANT_WRITE);
    }
}
END_TEST

START_TEST(only_an_owner_lifts_a_protection)
{
    const struct wire_message lifting[] = {
        {.type = WIRE_DELETE, .u.delete.bypass = true},
        {.type = WIRE_PUT, .u.put.bypass = true},
        {.type = WIRE_PUT, .u.put.step = WIRE_PUT_REWRAP},
        {.type = WIRE_PUT, .u.put.source_id = slice_of_text("1")},
        {.type = WIRE_DELETE, .u.delete.source_id = slice_of_text("1")},
        {.type = WIRE_PUT, .u.put.protection = WIRE_PROTECT_SET_HOLD},
    };
    const struct wire_message holding = {
        .type = WIRE_PUT, .u.put.protection = WIRE_PROTECT_SET_HOLD | WIRE_PROTECT_HOLD};
    for (size_t i = 0; i < ARRAY_COUNT(lifting); i++)
        ck_assert_int_eq(rights_needed(&lifting[i]), GRANT_OWNER);
    ck_assert_int_eq(rights_needed(&holding), GRANT_WRITE);
}
END_TEST

SUITE_MAIN("node_rights", no_client_can_pose_as_the_owner_of_an_older_client_s_sessions,
           only_an_owner_takes_the_locks_of_notifications, only_an_owner_lifts_a_protection)
