#include "tools/catena/server/health.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/features.h"
#include "tests/unit/base/suite.h"
#include "tools/catena/admin/health_view.h"
#include "tools/catena/admin/layout_view.h"
#include "tools/catena/server/server.h"
#include "tools/shared/cluster_view.h"

/* Three hosts with a node each. This host has node 3 and master 3. */
static const struct peers_plan plan = {.master = {.id = 3}, .nodes = {{.id = 3}}};
static struct catena_member members[3];
static struct catena_node nodes[3];
static struct catena_master masters[3];
static struct catena_chain chains[2];
static struct catena_cluster view;
static char text[HEALTH_TEXT_SIZE];

static void make_healthy(void)
{
    for (uint32_t i = 0; i < 3; i++) {
        members[i] = (struct catena_member){.node = i + 1, .role = "middle"};
        nodes[i] = (struct catena_node){.node = i + 1, .state = "alive"};
        masters[i] =
            (struct catena_master){.master = i + 1, .is_leader = i == 0, .is_reachable = true};
    }
    chains[0] = chains[1] =
        (struct catena_chain){.replicas = 3, .members = members, .member_count = 3};
    view = (struct catena_cluster){.masters = masters,
                                   .master_count = 3,
                                   .nodes = nodes,
                                   .node_count = 3,
                                   .chains = chains,
                                   .chain_count = 2,
                                   .features = 1};
    ck_assert_ptr_null(health_serving(&view));
    ck_assert_ptr_null(health_caught_up(&view, &plan));
    ck_assert_ptr_null(health_replicated(&view, text));
}

START_TEST(host_is_ready_while_any_chain_serves)
{
    make_healthy();
    chains[0].member_count = 0;
    ck_assert_ptr_null(health_serving(&view));
    ck_assert_ptr_nonnull(health_replicated(&view, text));
    chains[1].member_count = 0;
    ck_assert_ptr_nonnull(health_serving(&view));
    view.stop = CATENA_STOP_DONE;
    ck_assert_ptr_nonnull(strstr(health_serving(&view), "no in-sync replica"));
    nodes[0].state = "dead";
    ck_assert_ptr_nonnull(strstr(health_serving(&view), "catena admin start"));
    nodes[1].state = nodes[2].state = "suspect";
    ck_assert_ptr_null(strstr(health_serving(&view), "admin start"));
}
END_TEST

START_TEST(chain_that_cannot_resume_holds_no_host_back)
{
    struct catena_member former = {.node = 1, .incarnation = 1, .role = "head"};
    make_healthy();
    chains[0] = (struct catena_chain){
        .replicas = 3, .members = &former, .member_count = 1, .is_frozen = true};
    view.stop = CATENA_STOP_DONE;
    ck_assert_ptr_null(health_serving(&view));
    ck_assert_ptr_null(health_started(&view, &plan, false));
    ck_assert_ptr_nonnull(health_replicated(&view, text));
    chains[1].is_frozen = true;
    ck_assert_ptr_nonnull(health_serving(&view));
}
END_TEST

START_TEST(host_is_not_ready_while_the_masters_are_rolled_back)
{
    make_healthy();
    view.alarms = "The disk of node 1 was rolled back to an older state of chain 0";
    ck_assert_ptr_null(health_serving(&view));
    view.alarms = "The masters were ROLLED BACK to an older copy of their state";
    ck_assert_uint_eq(view_health(&view).chains_down, view.chain_count);
    view.stop = CATENA_STOP_DONE;
    ck_assert_ptr_nonnull(strstr(health_serving(&view), "rolled back"));
}
END_TEST

/* R162. The fourth node has no chain, but may have fragments. */
START_TEST(suspect_node_is_neither_replicated_nor_gone)
{
    static struct catena_node four[4];
    make_healthy();
    memcpy(four, nodes, sizeof nodes);
    four[3] = (struct catena_node){.node = 4, .state = "suspect"};
    view.nodes = four;
    view.node_count = 4;
    ck_assert_str_eq(health_replicated(&view, text), "node 4 to report to the leader");
    four[0].state = four[1].state = "suspect";
    ck_assert_ptr_nonnull(health_serving(&view));
    view.masters = &masters[2];
    view.master_count = 1;
    ck_assert(!health_is_alone(&view, &plan));
}
END_TEST

START_TEST(only_the_first_feature_level_is_waited_for)
{
    make_healthy();
    view.features_text = "the next level waits for node 2";
    ck_assert_ptr_null(health_serving(&view));
    view.features = 0;
    ck_assert_ptr_nonnull(health_serving(&view));
}
END_TEST

START_TEST(restarted_host_has_to_rejoin_its_chains_and_the_quorum)
{
    make_healthy();
    chains[1].member_count = 2;
    ck_assert_ptr_nonnull(health_caught_up(&view, &plan));
    make_healthy();
    masters[2].is_reachable = false;
    ck_assert_ptr_nonnull(health_caught_up(&view, &plan));
    masters[2].address = "c:7000";
    ck_assert_str_eq(health_replicated(&view, text), "master 3 at c:7000 to be reachable");
}
END_TEST

START_TEST(host_waits_for_its_own_resync_but_not_for_a_host_that_is_down)
{
    make_healthy();
    nodes[0].state = "down";
    chains[0] = chains[1] =
        (struct catena_chain){.replicas = 3, .members = members + 1, .member_count = 2};
    ck_assert_ptr_null(health_caught_up(&view, &plan));
    ck_assert_ptr_nonnull(health_replicated(&view, text));
    members[2].role = "joiner";
    ck_assert_ptr_nonnull(health_caught_up(&view, &plan));
}
END_TEST

START_TEST(host_does_not_wait_for_the_resync_of_another)
{
    make_healthy();
    view.host_count = 3;
    chains[0] = (struct catena_chain){.replicas = 3, .members = members + 1, .member_count = 2};
    ck_assert_ptr_null(health_caught_up(&view, &plan));
}
END_TEST

START_TEST(replica_of_the_previous_process_does_not_count)
{
    make_healthy();
    nodes[2].incarnation++;
    ck_assert_ptr_nonnull(health_caught_up(&view, &plan));
}
END_TEST

START_TEST(host_is_not_alone_while_another_has_a_master_or_a_live_node)
{
    make_healthy();
    nodes[0].state = nodes[1].state = "down";
    ck_assert(!health_is_alone(&view, &plan));
    view.masters = masters + 2;
    view.master_count = 1;
    ck_assert(health_is_alone(&view, &plan));
    nodes[1].state = "alive";
    ck_assert(!health_is_alone(&view, &plan));
}
END_TEST

START_TEST(host_waits_for_its_own_fragments_if_they_can_be_rebuilt)
{
    struct catena_coding_slot slots[] = {
        {.node = 1, .is_available = true}, {.node = 2, .is_available = true}, {.node = 3}};
    struct catena_coding_group group = {
        .shape = {2, 1}, .bytes = 1, .slots = slots, .slot_count = 3};
    struct catena_coding coding = {.groups_degraded = 1, .groups = &group, .group_count = 1};
    make_healthy();
    view.coding = &coding;
    ck_assert_ptr_nonnull(health_caught_up(&view, &plan));
    slots[1].is_available = false;
    group.margin = -1;
    ck_assert_ptr_null(health_caught_up(&view, &plan));
    slots[2].is_available = true;
    group.margin = 0;
    ck_assert_ptr_null(health_caught_up(&view, &plan));
    ck_assert_str_eq(health_replicated(&view, text),
                     "every coding group to have all its fragments");
    view.coding = NULL;
}
END_TEST

START_TEST(answer_of_a_follower_does_not_show_that_fragments_are_complete)
{
    make_healthy();
    view.features = FEATURES_CODING;
    ck_assert_ptr_nonnull(health_replicated(&view, text));
    view.host_count = 3;
    ck_assert_ptr_null(health_replicated(&view, text));
}
END_TEST

START_TEST(chain_is_not_replicated_while_the_masters_have_to_spread_it)
{
    static struct catena_node four[4];
    struct catena_placement placements[] = {
        {.host = "a"}, {.host = "a"}, {.host = "b"}, {.host = "c"}};
    enum catena_exposure exposures[] = {CATENA_EXPOSURE_NONE, CATENA_EXPOSURE_SHARED_HOST};
    make_healthy();
    for (uint32_t i = 0; i < 4; i++)
        four[i] = (struct catena_node){.node = i + 1, .state = "alive"};
    view.nodes = four;
    view.node_count = 4;
    view.placements = placements;
    view.exposures = exposures;
    view.host_count = 3;
    view.features = FEATURES_HOSTS;
    view.moves = (struct catena_moves){.is_on = true, .left = 1};
    ck_assert_ptr_nonnull(strstr(health_replicated(&view, text), "spread"));

    placements[3].used_percent = 85;
    ck_assert_ptr_null(health_replicated(&view, text));
    placements[3] = (struct catena_placement){.host = "b"};
    ck_assert_ptr_null(health_replicated(&view, text));
    placements[3].host = "c";
    four[3].state = "down";
    ck_assert_ptr_null(health_replicated(&view, text));
    four[3].state = "alive";
    view.moves = (struct catena_moves){.left = 1};
    ck_assert_ptr_null(health_replicated(&view, text));
    view.moves = (struct catena_moves){.is_on = true};
    ck_assert_ptr_null(health_replicated(&view, text));
    view.moves.under_way = 1;
    ck_assert_ptr_nonnull(health_replicated(&view, text));
    exposures[1] = CATENA_EXPOSURE_NONE; /* the move only evens out the load */
    ck_assert_ptr_null(health_replicated(&view, text));
}
END_TEST

/* The checks before `first` pass, and the others name the node. */
static void expect_first_failure(const struct server *server, enum health_check first)
{
    for (enum health_check check = HEALTH_LIVE; check < HEALTH_CHECKS; check++) {
        struct text why;
        text_init(&why);
        ck_assert_int_eq(server_check(server, check, &why), check < first);
        ck_assert(check < first || strstr(text_cstr(&why), "node-3") != NULL);
        text_release(&why);
    }
}

START_TEST(node_that_does_not_run_fails_the_checks_that_depend_on_it)
{
    static struct server server = {.settings.directories.count = 2};
    struct child *local = &server.children[SERVER_NODES];
    server_init(&server);
    text_clear(&server.waits_for[HEALTH_READY]);
    text_format(local[0].name, sizeof local[0].name, "node-3");
    local[0].is_wanted = local[1].is_wanted = true;
    expect_first_failure(&server, HEALTH_READY);
    local[0].is_ready = local[1].is_ready = true;
    expect_first_failure(&server, HEALTH_CHECKS);
    local[0].is_ready = false;
    expect_first_failure(&server, HEALTH_REPLICATED);
    text_append(&server.waits_for[HEALTH_STARTED], "the nodes to register");
    expect_first_failure(&server, HEALTH_STARTED);
    server_release(&server);
}
END_TEST

START_TEST(failed_probe_counts_without_the_control_thread)
{
    static struct server server;
    struct text why = {0};
    server_init(&server);
    text_clear(&server.waits_for[HEALTH_READY]);
    server.children[SERVER_GATEWAY].is_wanted = server.children[SERVER_GATEWAY].is_ready = true;
    text_format(server.gateway_waits_for, HEALTH_TEXT_SIZE, "an answer");
    ck_assert(!server_check(&server, HEALTH_READY, &why));
    ck_assert_str_eq(text_cstr(&why), "waiting for an answer");
    ck_assert(!server_check(&server, HEALTH_STARTED, &why));
    server.gateway_waits_for[0] = '\0';
    ck_assert(server_check(&server, HEALTH_READY, &why));
    text_release(&why);
    server_release(&server);
}
END_TEST

START_TEST(lacking_disk_holds_a_start_back_only_while_chains_are_short)
{
    make_healthy();
    ck_assert_ptr_null(health_started(&view, &plan, true));
    view.host_count = 3;
    chains[0] = (struct catena_chain){.replicas = 3, .members = members + 1, .member_count = 2};
    ck_assert_ptr_null(health_started(&view, &plan, false));
    ck_assert_ptr_eq(health_started(&view, &plan, true), health_lacking_disk);
}
END_TEST

START_TEST(stop_ends_by_itself_if_the_cluster_has_another_host)
{
    make_healthy();
    view.features = FEATURES_HOST_STOPS;
    nodes[0].state = nodes[1].state = "down";
    ck_assert(!health_needs_host_stop(&view, &plan)); /* they are this host's */
    nodes[0].node = 201;
    ck_assert(health_needs_host_stop(&view, &plan));
    view.features--;
    ck_assert(!health_needs_host_stop(&view, &plan));

    view.stop = CATENA_STOP_DONE;
    chains[0].is_frozen = chains[1].is_frozen = true;
    view.stop_text = "A host did that when it shut down. They resume by themselves once";
    ck_assert_ptr_null(strstr(health_serving(&view), "admin start"));
}
END_TEST

START_TEST(quiesced_chain_is_unhealthy_only_in_a_planned_stop)
{
    make_healthy();
    chains[0].is_frozen = true;
    struct view_health health = view_health(&view);
    ck_assert(view_is_healthy(&health));
    ck_assert_uint_eq(health.chains_frozen, 1);
    view.stop = CATENA_STOP_DONE;
    health = view_health(&view);
    ck_assert(!view_is_healthy(&health));
}
END_TEST

START_TEST(health_line_names_chains_that_are_down_beside_unreadable_objects)
{
    char *line = NULL;
    size_t length = 0;
    static struct catena_coding coding = {
        .groups_degraded = 1, .groups_unreadable = 1, .margin = -1};
    make_healthy();
    view.notices = "";
    view.coding = &coding;
    chains[0].member_count = 0;
    FILE *usual = stdout;
    stdout = open_memstream(&line, &length);
    view_print_health(&view);
    ck_assert_int_eq(fclose(stdout), 0);
    stdout = usual;
    line[strcspn(line, "\n")] = '\0';
    ck_assert_str_eq(line, "health   DEGRADED: the data of 1 of 2 chains is unavailable; some "
                           "erasure-coded objects are UNREADABLE");
    free(line);
}
END_TEST

static bool advises_space(void)
{
    char printed[1024] = "";
    FILE *terminal = stdout;
    stdout = fmemopen(printed, sizeof printed - 1, "w");
    view_print_layout(&view);
    (void)fclose(stdout);
    stdout = terminal;
    return strstr(printed, "within 85 %") != NULL;
}

START_TEST(status_says_why_replicas_keep_sharing_a_host)
{
    static enum catena_exposure exposures[2] = {CATENA_EXPOSURE_NONE, CATENA_EXPOSURE_NONE};
    make_healthy();
    view.exposures = exposures;
    view.features = FEATURES_HOSTS;
    view.host_count = 3;
    view.moves.is_on = true;
    ck_assert(!advises_space());
    exposures[1] = CATENA_EXPOSURE_SHARED_HOST;
    ck_assert(advises_space());
    view.moves.left = 1;
    ck_assert(!advises_space());
    view.moves.left = 0;
    view.host_count = 2;
    ck_assert(!advises_space());
}
END_TEST

SUITE_MAIN("server_health", status_says_why_replicas_keep_sharing_a_host,
           health_line_names_chains_that_are_down_beside_unreadable_objects,
           quiesced_chain_is_unhealthy_only_in_a_planned_stop,
           failed_probe_counts_without_the_control_thread,
           chain_that_cannot_resume_holds_no_host_back,
           host_is_not_ready_while_the_masters_are_rolled_back,
           lacking_disk_holds_a_start_back_only_while_chains_are_short,
           chain_is_not_replicated_while_the_masters_have_to_spread_it,
           stop_ends_by_itself_if_the_cluster_has_another_host,
           host_waits_for_its_own_fragments_if_they_can_be_rebuilt,
           answer_of_a_follower_does_not_show_that_fragments_are_complete,
           node_that_does_not_run_fails_the_checks_that_depend_on_it,
           host_does_not_wait_for_the_resync_of_another,
           replica_of_the_previous_process_does_not_count, host_is_ready_while_any_chain_serves,
           suspect_node_is_neither_replicated_nor_gone, only_the_first_feature_level_is_waited_for,
           restarted_host_has_to_rejoin_its_chains_and_the_quorum,
           host_waits_for_its_own_resync_but_not_for_a_host_that_is_down,
           host_is_not_alone_while_another_has_a_master_or_a_live_node)
