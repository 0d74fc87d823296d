/* What nodes keep for masters that are founded anew, and whom they obey then (R47, R48). */
#include "chainnode/core/replica/group_map.h"
#include "tests/scenario/chain/lib/chain_assert.h"
#include "tests/unit/base/suite.h"

/* What a node tells of the map on its disk. */
struct told {
    uint64_t version;
    uint64_t term_id;
    uint32_t chains;
    uint32_t buckets;
    uint32_t nodes;
    uint64_t epochs[WORLD_CHAINS];
    uint32_t members[WORLD_CHAINS];
    bool is_whole;
    uint32_t features;
    size_t summary_bytes;
    uint64_t summary_index;
    bool is_tls_only;
    struct id128 revoked;             /* the last one */
    struct wire_coding_policy coding; /* of the last bucket */
    uint32_t groups;
    struct wire_group_slot slot; /* the first one of the last group */
};

static void take(void *context, const struct wire_message *page)
{
    struct told *told = context;
    const struct wire_config *config = &page->u.config;
    told->version = config->version;
    told->term_id = config->term_id;
    told->chains += config->rows_count;
    told->buckets += config->buckets_count;
    told->nodes += config->nodes_count;
    told->is_whole = !config->more;
    told->features = config->features;
    told->summary_bytes = config->summary.length;
    told->summary_index = config->summary_index;
    told->is_tls_only = config->tls_only;
    told->groups += config->groups_count;
    if (config->groups_count > 0)
        told->slot = config->groups[config->groups_count - 1].slots[0];
    if (config->buckets_count > 0)
        told->coding = config->buckets[config->buckets_count - 1].coding;
    if (config->revoked_count > 0)
        told->revoked = config->revoked[config->revoked_count - 1].serial;
    for (uint32_t i = 0; i < config->rows_count; i++) {
        told->epochs[config->rows[i].chain] = config->rows[i].epoch;
        told->members[config->rows[i].chain] = config->rows[i].members_count;
    }
}

static struct told map_of(const struct world *world, uint32_t node)
{
    struct told told = {0};
    const struct uuid cluster = {.bytes = {1}};
    ck_assert_int_eq(cn_core_tell_map(&world->nodes[node].kv, &cluster, take, &told), ERR_OK);
    ck_assert(told.is_whole);
    return told;
}

START_TEST(the_newest_map_is_on_every_disk)
{
    struct world *world = world_new(3, 2);
    ck_assert_uint_eq(map_of(world, 1).version, 0);
    world_row_push(world, 0, "12", 0);
    world_row_push(world, 1, "123", 0);
    world_advance(world, 2000000);
    world_row_push(world, 1, "12", 0);
    world_advance(world, 2000000);
    for (uint32_t node = 1; node <= 3; node++) {
        struct told told = map_of(world, node);
        ck_assert_uint_eq(told.version, world->version);
        ck_assert_uint_eq(told.chains, 2);
        ck_assert_uint_eq(told.buckets, 1);
        ck_assert_uint_eq(told.nodes, 3);
        ck_assert_uint_eq(told.epochs[1], world->rows[1].epoch);
        ck_assert_uint_eq(told.members[1], 2);
    }
    world_free(world);
}
END_TEST

/* Else a power cut and the loss of all masters could leave only the older row, by which node 3 may
 * start the chain without the update. */
START_TEST(what_is_inherited_commits_when_the_row_is_stored)
{
    struct world *world = world_new(3, 1);
    world_row_push(world, 0, "123", 0);
    world_advance(world, 2000000);
    world->is_link_cut[2][3] = true;
    uint64_t put = world_put(world, 0, "key", "value");
    world_run(world);
    assert_no_reply(world, put);
    world->nodes[2].are_stores_held = true;
    world_row_push(world, 0, "12", 0);
    world_run(world);
    ck_assert_uint_lt(map_of(world, 3).epochs[0], world->rows[0].epoch);
    assert_no_reply(world, put);
    world->nodes[2].are_stores_held = false;
    world_run(world);
    assert_outcome(world, put, ERR_OK);
    ck_assert_uint_eq(map_of(world, 2).epochs[0], world->rows[0].epoch);
    world_free(world);
}
END_TEST

static void found(struct world *world, uint32_t node, uint64_t founding)
{
    const struct wire_message reply = {
        .type = WIRE_BEAT_REPLY,
        .u.beat_reply = {.incarnation = world->nodes[node].incarnation, .founding = founding}};
    struct cn_event event = {.kind = CN_EVENT_RECEIVE_MASTER, .message = &reply};
    world_event(world, node, &event);
    world_run(world);
}

START_TEST(former_masters_are_not_heard_any_more)
{
    struct world *world = world_new(1, 1);
    world_row_push(world, 0, "1", 0);
    world_advance(world, 1000000);
    world_put(world, 0, "key", "value");
    world_run(world);
    uint64_t get = world_get(world, 0, "key");
    world_run(world);
    assert_value(world, get, "value");
    uint64_t epoch = world->rows[0].epoch;
    found(world, 1, world->version + 1000);
    for (unsigned life = 0; life < 2; life++) {
        /* Neither their leases nor their rows. */
        world_row_push(world, 0, "1", 0);
        world_advance(world, 2 * world->lease_us);
        get = world_get(world, 0, "key");
        world_advance(world, 2 * world->lease_us);
        const struct wire_message *reply = world_reply(world, get);
        ck_assert(reply == NULL || reply->type == WIRE_REFUSED);
        struct cn_chain_view view;
        if (cn_core_view(world->nodes[1].core, 0, &view))
            ck_assert_uint_le(view.epoch, epoch);
        world_crash(world, 1, SIZE_MAX); /* it remembers */
        world_restart(world, 1);
    }
    world_free(world);
}
END_TEST

static void from_master(struct world *world, struct wire_message *message)
{
    world_event(world, 1, &(struct cn_event){.kind = CN_EVENT_RECEIVE_MASTER, .message = message});
    world_run(world);
}

START_TEST(the_summary_is_stored_at_once_and_the_level_never_sinks)
{
    struct world *world = world_new(1, 1);
    world_row_push(world, 0, "1", 0);
    world_advance(world, 2000000);
    struct wire_message reply = {.type = WIRE_BEAT_REPLY};
    reply.u.beat_reply = (struct wire_beat_reply){.incarnation = world->nodes[1].incarnation,
                                                  .features = world->features,
                                                  .summary = slice_of_text("summary"),
                                                  .summary_index = 77};
    from_master(world, &reply);
    struct told told = map_of(world, 1);
    ck_assert(told.summary_bytes == 7 && told.summary_index == 77);
    uint32_t level = world->features;
    world->features = 3; /* masters of an older release, which send no summary */
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 1);
    world_advance(world, 2000000);
    told = map_of(world, 1);
    ck_assert(told.summary_bytes == 0 && told.features == level);
    world_free(world);
}
END_TEST

START_TEST(revoked_certificates_outlast_later_maps)
{
    struct world *world = world_new(1, 1);
    world_row_push(world, 0, "1", 0);
    const struct wire_serial revoked[] = {{.serial = {1, 2}}, {.serial = {3, 4}}};
    struct wire_message delta = {.type = WIRE_CONFIG};
    delta.u.config = (struct wire_config){.from_version = world->version,
                                          .version = world->version + 1,
                                          .chain_count = 1,
                                          .cluster = {.bytes = {1, 2, 3}},
                                          .trust_version = world->version + 1,
                                          .tls_only = true,
                                          .revoked = revoked,
                                          .revoked_count = 2};
    world->version++;
    from_master(world, &delta);
    world_row_push(world, 0, "1", 0);
    world_advance(world, 2000000);
    struct told told = map_of(world, 1);
    ck_assert(told.is_tls_only && id128_equal(told.revoked, revoked[1].serial));
    world_free(world);
}
END_TEST

START_TEST(coding_groups_and_policies_are_stored_with_the_map)
{
    static struct wire_group groups[200];
    const struct wire_group_slot slots[3] = {{.node = 7,
                                              .disk = {{7}},
                                              .since = 5,
                                              .outgoing = 8,
                                              .outgoing_disk = {{8}},
                                              .is_outgoing_complete = true}};
    for (uint32_t i = 0; i < ARRAY_COUNT(groups); i++)
        groups[i] = (struct wire_group){
            .id = i + 1, .epoch = 5, .k = 2, .m = 1, .slots = slots, .slots_count = 3};
    struct world *world = world_new(1, 1);
    world->history = 1;
    world->coding =
        (struct wire_coding_policy){.k = 2, .m = 1, .after_s = 3, .min_bytes = 4, .version = 1};
    world->groups = groups;
    for (world->groups_count = 200; world->groups_count > 0; world->groups_count -= 100) {
        world_row_push(world, 0, "1", 0);
        world_advance(world, 100000);
        struct told told = map_of(world, 1);
        ck_assert_uint_eq(told.groups, world->groups_count);
        ck_assert(told.slot.node == 7 && told.slot.disk.bytes[0] == 7 && told.slot.since == 5 &&
                  !told.slot.is_complete);
        ck_assert(told.slot.outgoing == 8 && told.slot.outgoing_disk.bytes[0] == 8 &&
                  told.slot.is_outgoing_complete);
        ck_assert(told.coding.k == 2 && told.coding.m == 1 && told.coding.after_s == 3 &&
                  told.coding.min_bytes == 4 && told.coding.version == 1);
    }
    world_free(world);
}
END_TEST

/* R114 */
START_TEST(a_group_that_restored_masters_cannot_know_is_not_retired)
{
    struct world *world = world_new(1, 1);
    const struct wire_snapshot_gap gap = {100, 200};
    struct wire_message map = {.type = WIRE_CONFIG};
    map.u.config = (struct wire_config){.version = 300,
                                        .chain_count = 1,
                                        .cluster = {.bytes = {1, 2, 3}},
                                        .snapshot_gaps = &gap,
                                        .snapshot_gaps_count = 1};
    from_master(world, &map);
    const struct cn_core *core = world->nodes[1].core;
    ck_assert(cn_slot_is_released(core, 100, 0) && cn_slot_is_released(core, 300, 0));
    ck_assert(!cn_slot_is_released(core, 101, 0) && !cn_slot_is_released(core, 301, 0));
    world_free(world);
}
END_TEST

static void push_map(struct world *world, uint64_t version, uint64_t term_id)
{
    struct wire_message map = {.type = WIRE_CONFIG};
    map.u.config = (struct wire_config){
        .version = version, .term_id = term_id, .chain_count = 1, .cluster = {.bytes = {1, 2, 3}}};
    from_master(world, &map);
}

/* True if node 1 takes a configuration of that epoch from a peer with that term id. */
static bool takes_row(struct world *world, uint64_t epoch, uint64_t term_id)
{
    const struct wire_member member = {.node = 2, .incarnation = 1};
    const struct wire_row row = {
        .epoch = epoch, .version = 1, .members = &member, .members_count = 1};
    struct wire_message rows = {.type = WIRE_ROWS};
    rows.u.rows = (struct wire_rows){.rows = &row, .rows_count = 1, .term_id = term_id};
    world_event(world, 1,
                &(struct cn_event){
                    .kind = CN_EVENT_RECEIVE_NODE, .node = 2, .incarnation = 1, .message = &rows});
    world_advance(world, 2000000);
    return map_of(world, 1).epochs[0] == epoch;
}

/* R152, R153 */
START_TEST(the_term_id_outlasts_the_process_and_peers_of_other_terms_are_not_heard)
{
    struct world *world = world_new(2, 1);
    push_map(world, 300, 77);
    world_advance(world, 2000000);
    world_crash(world, 1, SIZE_MAX);
    world_restart(world, 1);
    ck_assert_uint_eq(map_of(world, 1).term_id, 77);
    ck_assert(!takes_row(world, 5, 78) && !takes_row(world, 5, 0));
    ck_assert(takes_row(world, 5, 77));
    push_map(world, 301, 0);
    ck_assert(takes_row(world, 6, 78));
    ck_assert_uint_eq(map_of(world, 1).term_id, 0);
    world_free(world);
}
END_TEST

static void tell_history(struct world *world, enum wire_history history)
{
    struct wire_message reply = {.type = WIRE_BEAT_REPLY};
    reply.u.beat_reply = (struct wire_beat_reply){.incarnation = world->nodes[1].incarnation,
                                                  .history = (uint8_t)history};
    from_master(world, &reply);
}

/* R153: not even a master of an older release, which checks nothing. */
START_TEST(a_node_that_was_told_of_a_rollback_obeys_nobody)
{
    struct world *world = world_new(2, 1);
    push_map(world, 300, 0);
    tell_history(world, WIRE_HISTORY_DIVERGED);
    uint64_t lease_us = world->nodes[1].core->lease_until_us;
    tell_history(world, WIRE_HISTORY_UNCHECKED);
    push_map(world, 301, 0);
    ck_assert(!takes_row(world, 5, 0));
    ck_assert_uint_eq(map_of(world, 1).version, 300);
    ck_assert_uint_eq(world->nodes[1].core->lease_until_us, lease_us);
    tell_history(world, WIRE_HISTORY_SHARED);
    push_map(world, 301, 0);
    ck_assert(takes_row(world, 5, 0));
    ck_assert_uint_eq(map_of(world, 1).version, 301);
    ck_assert_uint_gt(world->nodes[1].core->lease_until_us, lease_us);
    world_free(world);
}
END_TEST

SUITE_MAIN("chain_masters", the_term_id_outlasts_the_process_and_peers_of_other_terms_are_not_heard,
           a_node_that_was_told_of_a_rollback_obeys_nobody,
           coding_groups_and_policies_are_stored_with_the_map,
           a_group_that_restored_masters_cannot_know_is_not_retired,
           the_summary_is_stored_at_once_and_the_level_never_sinks,
           revoked_certificates_outlast_later_maps, the_newest_map_is_on_every_disk,
           what_is_inherited_commits_when_the_row_is_stored, former_masters_are_not_heard_any_more)
