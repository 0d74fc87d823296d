/* Every role with a certificate against every message and operation: the table that a reader wants
 * to see is the one that is checked. */
#include "config_master/io/rights.h"

#include "base/contract.h"
#include "tests/lib/page_table.h"
#include "tests/unit/base/suite.h"
#include "tests/unit/config_master/server/masters.h"
#include "wire/admin.h"
#include "wire/schema.h"

enum { OP_COUNT = WIRE_ADMIN_KEYS_BLOCK + 2 }; /* and one that does not exist yet */

/* Columns: authority master node gateway operator client. */
static const char *const table[OP_COUNT] = {
    [WIRE_ADMIN_INIT_CHAINS] = "....o.",
    [WIRE_ADMIN_SESSION_OPEN] = "...goc",
    [WIRE_ADMIN_BUCKET_CREATE] = "...goc",
    [WIRE_ADMIN_BUCKET_DELETE] = "...goc",
    [WIRE_ADMIN_BUCKET_GET] = "...goc",
    [WIRE_ADMIN_BUCKET_LIST] = "...goc",
    [WIRE_ADMIN_STATUS] = "...goc",
    [WIRE_ADMIN_MASTER_ADD] = "....o.",
    [WIRE_ADMIN_MASTER_REMOVE] = "....o.",
    [WIRE_ADMIN_TRANSFER_LEADER] = "....o.",
    [WIRE_ADMIN_NODE_REMOVE] = "....o.",
    [WIRE_ADMIN_CHAIN_FORGET] = "....o.",
    [WIRE_ADMIN_SETTING_SET] = "....o.",
    [WIRE_ADMIN_KEY_CREATE] = "....o.",
    [WIRE_ADMIN_KEY_ROTATE] = "....o.",
    [WIRE_ADMIN_KEY_GRANT] = "....o.",
    [WIRE_ADMIN_KEY_REVOKE] = "....o.",
    [WIRE_ADMIN_KEY_LIST] = "...go.",
    [WIRE_ADMIN_BUCKET_CONFIG_GET] = "...goc",
    [WIRE_ADMIN_BUCKET_CONFIG_PUT] = "...go.",
    [WIRE_ADMIN_SCRUB] = "....o.",
    [WIRE_ADMIN_NODE_DRAIN] = "....o.",
    [WIRE_ADMIN_BACKUP] = "....o.",
    [WIRE_ADMIN_NODE_MAINTENANCE] = "....o.",
    [WIRE_ADMIN_CHAINS_SPLIT] = "....o.",
    [WIRE_ADMIN_QUOTA_SET] = "....o.",
    [WIRE_ADMIN_QUOTA_LIST] = "...go.",
    [WIRE_ADMIN_BUCKET_VERSIONING] = "...go.",
    [WIRE_ADMIN_CERTIFICATE_REVOKE] = "....o.",
    [WIRE_ADMIN_CERTIFICATE_LIST] = "...go.",
    [WIRE_ADMIN_BUCKET_OBJECT_LOCK] = "...goc",
    [WIRE_ADMIN_BUCKET_HISTORY] = "...goc",
    [WIRE_ADMIN_NODE_WEIGHT] = "....o.",
    [WIRE_ADMIN_KEY_UPDATE] = "....o.",
    [WIRE_ADMIN_KEY_USED] = "...go.",
    [WIRE_ADMIN_SNAPSHOT_CREATE] = "...goc",
    [WIRE_ADMIN_SNAPSHOT_DELETE] = "...goc",
    [WIRE_ADMIN_SNAPSHOT_LOCK] = "...goc",
    [WIRE_ADMIN_SNAPSHOT_LIST] = "...goc",
    [WIRE_ADMIN_SCHEDULE_SET] = "...goc",
    [WIRE_ADMIN_SCHEDULE_DELETE] = "...goc",
    [WIRE_ADMIN_BUCKET_CODING_SET] = "....o.",
    [WIRE_ADMIN_BUCKET_CODING_GET] = "....o.",
    [WIRE_ADMIN_BUCKET_CODING_LIST] = "....o.",
    [WIRE_ADMIN_KEY_CHANGES] = "...go.",
    [WIRE_ADMIN_BUCKET_CHANGES] = "...go.",
    [WIRE_ADMIN_HISTORY_DISCARD] = "....o.",
    [WIRE_ADMIN_HOST_REPORT] = "...go.",
    [WIRE_ADMIN_KEYS_BLOCK] = "....o.",
    [WIRE_ADMIN_KEYS_BLOCK + 1] = "....o.",
};

static void expect(const struct wire_message *message, const char *row, const char *what)
{
    for (unsigned role = 0; role < CERTIFICATE_ROLES; role++) {
        const char *missing = rights_missing((enum certificate_role)role, 0, message);
        ck_assert_msg((missing == NULL) == (row[role] != '.'), "%s as %s: %s", what,
                      certificate_role_name((enum certificate_role)role),
                      missing == NULL ? "allowed" : missing);
    }
}

START_TEST(each_operation_is_for_the_roles_of_the_table)
{
    for (uint32_t op = 1; op < OP_COUNT; op++) {
        char what[32];
        const struct wire_message message = {.type = WIRE_ADMIN, .u.admin = {.op = op}};
        expect(&message, table[op] == NULL ? "....o." : table[op], /* not in use */
               text_format(what, sizeof what, "operation %u", op));
    }
    const struct wire_message of_host = {.type = WIRE_ADMIN,
                                         .u.admin = {.op = WIRE_ADMIN_HOST_REPORT, .a = 1}};
    expect(&of_host, "....o.", "the report of a host");
}
END_TEST

START_TEST(only_nodes_speak_for_nodes_and_everybody_may_watch)
{
    const struct wire_message heartbeat = {.type = WIRE_HEARTBEAT};
    const struct wire_message obituary = {.type = WIRE_OBITUARY};
    const struct wire_message watch = {.type = WIRE_WATCH};
    expect(&heartbeat, "..n...", "heartbeat");
    expect(&obituary, "..n...", "obituary");
    expect(&watch, "amngoc", "watch");
}
END_TEST

START_TEST(nobody_tells_the_death_of_another_node)
{
    const struct wire_message obituary = {.type = WIRE_OBITUARY, .u.obituary = {.node = 3}};
    ck_assert_ptr_null(rights_missing(CERTIFICATE_NODE, 3, &obituary));
    ck_assert_ptr_nonnull(rights_missing(CERTIFICATE_NODE, 4, &obituary));
}
END_TEST

START_TEST(a_reader_begins_a_history_and_only_an_owner_drops_it)
{
    struct wire_message message = {.type = WIRE_ADMIN, .u.admin.op = WIRE_ADMIN_BUCKET_HISTORY};
    ck_assert_int_eq(rights_needed(&message), GRANT_OWNER);
    message.u.admin.a = 1;
    ck_assert_int_eq(rights_needed(&message), GRANT_READ);
}
END_TEST

/* ---- the tables of the manual ---- */

enum { TYPES = 256, MASTER = 2, NODE = 9 };

static const enum certificate_role columns[] = {CERTIFICATE_MASTER, CERTIFICATE_NODE,
                                                CERTIFICATE_GATEWAY, CERTIFICATE_OPERATOR,
                                                CERTIFICATE_CLIENT};

static uint64_t say_hello(struct masters *masters, enum wire_role role)
{
    struct wire_hello hello = {
        .wire_version = WIRE_VERSION, .role = (uint8_t)role, .features = UINT32_MAX};
    hello.id = role == WIRE_ROLE_MASTER ? MASTER : role == WIRE_ROLE_NODE ? NODE : 0;
    hello.incarnation = hello.id;
    hello.disk.bytes[0] = (uint8_t)hello.id;
    struct server_event event = {
        .kind = SERVER_EVENT_CONNECTED, .conn = masters->next_conn++, .hello = &hello};
    masters_event(masters, 1, &event);
    return event.conn;
}

/* In the name of who sends it: the rest is empty, and may be refused for that. */
static struct wire_message message_of(unsigned type)
{
    struct wire_message message = {.type = (enum wire_type)type};
    message.u.raft_vote.sender = type == WIRE_RAFT_VOTE ? MASTER : 0;
#define SENDER(name, NAME)                                                                         \
    if (type == WIRE_##NAME)                                                                       \
        message.u.name.sender = MASTER;
    SENDER(raft_voted, RAFT_VOTED)
    SENDER(raft_append, RAFT_APPEND)
    SENDER(raft_appended, RAFT_APPENDED)
    SENDER(raft_snapshot, RAFT_SNAPSHOT)
    SENDER(raft_snapshot_ack, RAFT_SNAPSHOT_ACK)
    SENDER(raft_timeout_now, RAFT_TIMEOUT_NOW)
#undef SENDER
    if (type == WIRE_OBITUARY)
        message.u.obituary.node = NODE;
    if (type == WIRE_HEARTBEAT)
        message.u.heartbeat = (struct wire_heartbeat){.node = NODE,
                                                      .incarnation = NODE,
                                                      .disk = {.bytes = {NODE}},
                                                      .address = slice_of_text("n:1")};
    return message;
}

/* Those that the sender had no right to: what Raft refuses is wrong in itself. */
static uint64_t count_refused(struct masters *masters)
{
    struct server_status status;
    const struct server *server = masters_get(masters, 1)->server;
    server_status(server, &status);
    return status.refused_messages - raft_refused_messages(server_raft(server));
}

/* What a master does with it that has such a hello and such a certificate at the other end. */
static bool is_taken(struct masters *masters, unsigned type, enum certificate_role role,
                     enum wire_role hello)
{
    struct wire_message message = message_of(type);
    if (rights_missing(role, role == CERTIFICATE_NODE ? NODE : 0, &message) != NULL)
        return false;
    struct server_event event = {
        .kind = SERVER_EVENT_RECEIVE, .conn = say_hello(masters, hello), .message = &message};
    wire_message_release(&masters->refusal);
    masters->refusal = (struct wire_message){0};
    uint64_t before = count_refused(masters);
    masters_event(masters, 1, &event);
    bool is_refused =
        masters->refusal.type == WIRE_REFUSED && masters->refusal.u.refused.err == ERR_PROTOCOL;
    return count_refused(masters) == before && !is_refused;
}

START_TEST(page_says_who_sends_what_to_a_master)
{
    struct text text;
    text_init(&text);
    text_append(&text, "| to a master | master | node | gateway | operator | client |\n"
                       "|---|---|---|---|---|---|\n");
    for (unsigned type = 1; type < TYPES; type++) {
        if (wire_schema_of(type) == NULL || type == WIRE_HELLO)
            continue;
        text_append(&text, "| `%s` |", wire_type_name(type));
        for (size_t i = 0; i < ARRAY_COUNT(columns); i++) {
            struct masters *masters = masters_new(1);
            ck_assert_uint_eq(masters_wait_leader(masters), 1);
            enum wire_role hello = columns[i] == CERTIFICATE_MASTER ? WIRE_ROLE_MASTER
                                   : columns[i] == CERTIFICATE_NODE ? WIRE_ROLE_NODE
                                                                    : WIRE_ROLE_CLIENT;
            bool is_some = type == WIRE_ADMIN && columns[i] >= CERTIFICATE_GATEWAY;
            text_append(&text, " %s |",
                        is_some                                                 ? "see below"
                        : is_taken(masters, type, columns[i], hello)            ? "yes"
                        : is_taken(masters, type, columns[i], WIRE_ROLE_CLIENT) ? "yes"
                                                                                : "");
            masters_free(masters);
        }
        text_append(&text, "\n");
    }
    page_table_expect_merged(PAGE, "master: begin", &text);
    text_release(&text);
}
END_TEST

START_TEST(page_says_who_asks_what_of_a_master)
{
    static const char *const names[OP_COUNT] = {
#define NAME(op) [WIRE_ADMIN_##op] = #op
        NAME(INIT_CHAINS),
        NAME(SESSION_OPEN),
        NAME(BUCKET_CREATE),
        NAME(BUCKET_DELETE),
        NAME(BUCKET_GET),
        NAME(BUCKET_LIST),
        NAME(STATUS),
        NAME(MASTER_ADD),
        NAME(MASTER_REMOVE),
        NAME(TRANSFER_LEADER),
        NAME(NODE_REMOVE),
        NAME(CHAIN_FORGET),
        NAME(SETTING_SET),
        NAME(KEY_CREATE),
        NAME(KEY_ROTATE),
        NAME(KEY_GRANT),
        NAME(KEY_REVOKE),
        NAME(KEY_LIST),
        NAME(BUCKET_CONFIG_GET),
        NAME(BUCKET_CONFIG_PUT),
        NAME(SCRUB),
        NAME(NODE_DRAIN),
        NAME(BACKUP),
        NAME(NODE_MAINTENANCE),
        NAME(CHAINS_SPLIT),
        NAME(CERTIFICATE_REVOKE),
        NAME(CERTIFICATE_LIST),
        NAME(QUOTA_SET),
        NAME(QUOTA_LIST),
        NAME(BUCKET_VERSIONING),
        NAME(BUCKET_OBJECT_LOCK),
        NAME(BUCKET_HISTORY),
        NAME(NODE_WEIGHT),
        NAME(KEY_UPDATE),
        NAME(KEY_USED),
        NAME(SNAPSHOT_CREATE),
        NAME(SNAPSHOT_DELETE),
        NAME(SNAPSHOT_LOCK),
        NAME(SNAPSHOT_LIST),
        NAME(SCHEDULE_SET),
        NAME(SCHEDULE_DELETE),
        NAME(BUCKET_CODING_SET),
        NAME(BUCKET_CODING_GET),
        NAME(BUCKET_CODING_LIST),
        NAME(KEY_CHANGES),
        NAME(BUCKET_CHANGES),
        NAME(HISTORY_DISCARD),
        NAME(HOST_REPORT),
        NAME(KEYS_BLOCK),
#undef NAME
    };
    struct text text;
    text_init(&text);
    text_append(&text,
                "| `ADMIN` | gateway | operator | client | its grant |\n|---|---|---|---|---|\n");
    for (uint32_t op = 1; op < OP_COUNT; op++) {
        const struct wire_message message = {.type = WIRE_ADMIN, .u.admin = {.op = op}};
        enum grant_right right = rights_needed(&message);
        ck_assert_int_eq(names[op] == NULL, table[op] == NULL || op + 1 == OP_COUNT);
        if (names[op] == NULL)
            continue;
        text_append(&text, "| `%s` |", names[op]);
        for (size_t i = 2; i < ARRAY_COUNT(columns); i++)
            text_append(&text, " %s |",
                        rights_missing(columns[i], 0, &message) == NULL ? "yes" : "");
        text_append(&text, " %s |\n", right == GRANT_NOTHING ? "" : grant_right_name(right));
    }
    page_table_expect_merged(PAGE, "operations: begin", &text);
    text_release(&text);
}
END_TEST

SUITE_MAIN("cm_rights", page_says_who_sends_what_to_a_master, page_says_who_asks_what_of_a_master,
           each_operation_is_for_the_roles_of_the_table,
           only_nodes_speak_for_nodes_and_everybody_may_watch,
           a_reader_begins_a_history_and_only_an_owner_drops_it,
           nobody_tells_the_death_of_another_node)
