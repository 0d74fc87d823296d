/* R221: where master 1 dials the masters 2 and 3, and which addresses it publishes. */
#include "base/contract.h"
#include "base/text.h"
#include "config_master/server/server.h"
#include "tests/lib/kv_memory.h"
#include "tests/unit/base/suite.h"

enum { SECOND_US = 1000000 };

static struct kv kv;
static struct kv_memory *disk;
static struct server *server;
static uint64_t now_us;
static uint64_t last_conn;
static struct raft_configuration dialing;
static char probed[BOUND_ADDRESS_BYTES + 1];

static void step(struct server_event event)
{
    struct server_effects effects;
    server_effects_init(&effects);
    event.now_us = now_us;
    server_step(server, &event, &effects);
    for (uint32_t i = 0; i < effects.count; i++) {
        if (effects.items[i].kind == SERVER_EFFECT_CONFIGURATION)
            dialing = effects.items[i].configuration;
        if (effects.items[i].kind == SERVER_EFFECT_PROBE)
            memcpy(probed, effects.items[i].address, sizeof probed);
    }
    server_effects_release(&effects);
}

static void pass_a_second(void)
{
    probed[0] = '\0';
    now_us += SECOND_US;
    step((struct server_event){.kind = SERVER_EVENT_TICK});
}

/* The log has the masters at a, b and c. */
static void start(const char *own, const char *listed_for_2)
{
    const struct raft_configuration founders = {.count = 3,
                                                .servers = {{1, "a"}, {2, "b"}, {3, "c"}}};
    struct server_options options = {
        .raft = {.id = 1,
                 .election_min_us = 300000,
                 .election_max_us = 600000,
                 .heartbeat_us = 100000,
                 .append_entries_max = 64,
                 .append_bytes_max = 65536,
                 .append_inflight_max = 8,
                 .snapshot_chunk_bytes = 64,
                 .snapshot_after_entries = 100},
        .cm = {.id = 1,
               .cluster = {{9}},
               .heartbeat_us = 100000,
               .silence_us = 400000,
               .lease_us = 1000000,
               .election_min_us = 300000,
               .drift_ppm = 1000,
               .restart_grace_us = 500000,
               .readmit_min_us = 1000000,
               .readmit_max_us = 60000000,
               .joins_per_node_max = 4},
        .disk = {{1}},
        .listed = {.count = 1, .servers = {{.id = 2}}},
    };
    text_format(options.address, sizeof options.address, "%s", own);
    text_format(options.listed.servers[0].address, sizeof options.address, "%s", listed_for_2);
    struct kv_batch *batch = kv_batch_new();
    server_bootstrap(batch, &founders);
    disk = kv_memory_new(2);
    PRE(kv_memory_apply(disk, batch) == ERR_OK);
    kv_batch_free(batch);
    kv = kv_memory_interface(disk);
    PRE(server_new(&options, 1, now_us, &kv, &server) == ERR_OK);
    pass_a_second();
}

static void stop(void)
{
    server_free(server);
    kv_memory_free(disk);
}

static void greet(enum server_event_kind kind, uint32_t master, const char *claim)
{
    const struct wire_hello hello = {.role = WIRE_ROLE_MASTER,
                                     .id = master,
                                     .disk = {{(uint8_t)master}},
                                     .address = slice_of_text(claim)};
    step((struct server_event){
        .kind = kind, .master = master, .conn = ++last_conn, .hello = &hello});
}

static void answers(uint32_t master, const char *claim)
{
    greet(SERVER_EVENT_LINK_UP, master, claim);
}

static void calls(uint32_t master, const char *claim)
{
    greet(SERVER_EVENT_CONNECTED, master, claim);
}

static void fails(uint32_t master)
{
    step((struct server_event){.kind = SERVER_EVENT_LINK_DOWN, .master = master});
}

static void expect(uint32_t master, const char *dialed, const char *published)
{
    struct server_status status;
    const struct raft_server *link = raft_configuration_find(&dialing, master);
    server_status(server, &status);
    ck_assert_str_eq(link == NULL ? "nowhere" : link->address, dialed);
    ck_assert(slice_equal(status.masters[master - 1].address, slice_of_text(published)));
}

START_TEST(a_claim_is_published_once_the_master_has_answered_there)
{
    start("a", "b");
    calls(2, "moved");
    expect(2, "moved", "b");
    answers(2, "moved");
    expect(2, "moved", "moved");
    pass_a_second();
    ck_assert_str_eq(probed, "");
    stop();
}
END_TEST

START_TEST(a_wrong_claim_neither_ends_a_link_nor_is_published)
{
    start("a", "b");
    answers(2, "old");
    pass_a_second();
    ck_assert_str_eq(probed, "old");
    expect(2, "b", "b");
    fails(2);
    expect(2, "old", "b");
    fails(2);
    expect(2, "old", "b"); /* refused dials must not chase each other */
    pass_a_second();
    expect(2, "b", "b");
    stop();
}
END_TEST

START_TEST(a_name_that_stale_dns_has_lent_is_given_back)
{
    start("a", "c");
    fails(2);
    answers(2, "b");
    expect(2, "c", "c");
    expect(3, "c", "c");
    for (int i = 0; i < 3; i++) {
        pass_a_second();
        ck_assert_str_eq(probed, "b");
    }
    fails(2); /* a probe has reached it, and it keeps only the newer connection */
    answers(2, "b");
    expect(2, "b", "b");
    stop();
}
END_TEST

START_TEST(the_address_of_a_linked_master_is_dialed_for_no_other)
{
    start("a", "b");
    calls(3, "b");
    answers(3, "b");
    expect(2, "c", "b");
    calls(2, "c");
    answers(2, "c");
    expect(2, "c", "c");
    expect(3, "b", "b");
    stop();
}
END_TEST

START_TEST(a_master_that_has_moved_looks_at_its_former_address)
{
    start("b", "");
    fails(2);
    expect(2, "a", "b");
    answers(2, "a");
    expect(2, "a", "a");
    expect(1, "nowhere", "b");
    stop();
}
END_TEST

/* Master 2 has missed the addition of master 1, so it does not call. */
START_TEST(a_master_is_looked_for_where_a_third_one_has_been)
{
    start("b", "");
    calls(3, "a");
    answers(3, "a");
    fails(2);
    pass_a_second();
    expect(2, "c", "b");
    answers(2, "c");
    expect(2, "c", "c");
    stop();
}
END_TEST

START_TEST(the_address_of_a_master_that_has_not_moved_is_dialed_for_no_other)
{
    start("a", "");
    for (int i = 0; i < 10; i++) {
        fails(2);
        fails(3);
        pass_a_second();
        expect(2, "b", "b");
        expect(3, "c", "c");
    }
    stop();
}
END_TEST

SUITE_MAIN("cm_addresses", a_claim_is_published_once_the_master_has_answered_there,
           a_wrong_claim_neither_ends_a_link_nor_is_published,
           a_name_that_stale_dns_has_lent_is_given_back,
           the_address_of_a_linked_master_is_dialed_for_no_other,
           a_master_that_has_moved_looks_at_its_former_address,
           a_master_is_looked_for_where_a_third_one_has_been,
           the_address_of_a_master_that_has_not_moved_is_dialed_for_no_other)
