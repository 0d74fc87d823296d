/* The pure parts of tools/catena/peers, case by case. */
#include "base/contract.h"
#include "base/features.h"
#include "tests/unit/base/suite.h"
#include "tools/catena/peers/founding.h"
#include "tools/catena/peers/membership.h"
#include "tools/catena/server/departure.h"

enum { PORT = 7000, OURS = 1, THEIRS = 2 };
enum answer {
    PENDING,
    SILENT,
    WRONG_SECRET,
    SELF,
    NEW,
    OTHER_LIST,
    STATELESS,
    FOUNDER,
    MEMBER,
    FOREIGN,
    ANSWERS
};

static struct survey survey;
static struct host_state state;
static struct text why;
static struct founding_facts start;

static void hear(size_t index, enum answer answer)
{
    static const enum contact_status statuses[] = {CONTACT_PENDING, CONTACT_FAILED,
                                                   CONTACT_WRONG_SECRET, CONTACT_SELF};
    struct contact *contact = &survey.contacts[index];
    struct greeting *greeting = &contact->greeting;
    *contact = (struct contact){.status = answer <= SELF ? statuses[answer] : CONTACT_ANSWERED,
                                .local_name = "10.0.0.9"};
    greeting->process.bytes[0] = answer == SELF ? UINT8_MAX : (uint8_t)(index + 1);
    text_format(greeting->peers, sizeof greeting->peers, "%s",
                answer == OTHER_LIST ? "a:7000" : survey.list.text);
    if (answer >= STATELESS)
        greeting->state.cluster.bytes[0] = answer == FOREIGN ? THEIRS : OURS;
    if (answer >= FOUNDER)
        greeting->state.phase = answer == FOUNDER ? HOST_FOUNDING : HOST_MEMBER;
}

static void begin(enum host_phase phase, enum answer a, enum answer b, enum answer c)
{
    PRE(peer_list_parse("a,b,c", PORT, &survey.list, &why));
    survey.caller.state.phase = HOST_NEW;
    state = (struct host_state){.phase = phase, .name = "a", .number = phase != HOST_NEW};
    state.cluster.bytes[0] = phase == HOST_NEW ? 0 : OURS;
    start = (struct founding_facts){.state = &state, .survey = &survey, .has_listened = true};
    hear(0, a);
    hear(1, b);
    hear(2, c);
}

static enum founding_action decide(void)
{
    const struct greeting *member = NULL;
    text_clear(&why);
    return founding_decide(&start, &member, &why);
}

static void expect(enum founding_action action, const char *words)
{
    ck_assert_int_eq(decide(), action);
    ck_assert_msg(strstr(text_cstr(&why), words) != NULL, "%s", text_cstr(&why));
}

START_TEST(a_list_is_the_same_however_it_is_written)
{
    ck_assert(peer_list_parse("C, [FD00::1]:8000,a:7000,", PORT, &survey.list, &why));
    ck_assert_str_eq(survey.list.text, "[fd00::1]:8000,a:7000,c:7000");
    static const char *const bad[] = {
        "a,A",     "a:",       "a:0",      "a:65535", "a:+1", ":1",
        "fd00::1", "[fd00::1", "http://a", "0.0.0.0", "--a",  "a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q"};
    for (size_t i = 0; i < ARRAY_COUNT(bad); i++)
        ck_assert_msg(!peer_list_parse(bad[i], PORT, &survey.list, &why), "%s", bad[i]);
}
END_TEST

START_TEST(of_all_combinations_of_answers_one_creates_a_cluster)
{
    for (unsigned n = 0; n < ANSWERS * ANSWERS * ANSWERS; n++) {
        enum answer a = n % ANSWERS, b = n / ANSWERS % ANSWERS, c = n / ANSWERS / ANSWERS;
        int members = (a == MEMBER) + (b == MEMBER) + (c == MEMBER);
        int foreign = (a == FOREIGN) + (b == FOREIGN) + (c == FOREIGN);
        bool is_first = a == SELF && b == NEW && c == NEW;
        begin(HOST_NEW, a, b, c);
        if ((members > 0) != (foreign > 0))
            ck_assert_int_eq(decide(), FOUNDING_JOIN);
        else
            ck_assert_int_eq(decide(), is_first ? FOUNDING_CREATE : FOUNDING_WAIT);
        state.cluster.bytes[0] = OURS; /* only its state files are lost */
        ck_assert_int_eq(decide(), foreign > 1   ? FOUNDING_REFUSE
                                   : members > 0 ? FOUNDING_JOIN
                                                 : FOUNDING_WAIT);
        state.phase = HOST_FOUNDING;
        ck_assert_int_eq(decide() == FOUNDING_CREATE, is_first);
        state.phase = HOST_MEMBER;
        ck_assert_int_eq(decide(), foreign > 1 ? FOUNDING_REFUSE : FOUNDING_RESUME);
    }
}
END_TEST

START_TEST(a_waiting_host_says_what_is_wrong)
{
    begin(HOST_NEW, SELF, WRONG_SECRET, OTHER_LIST);
    expect(FOUNDING_WAIT, "b:7000 has a different cluster secret");
    expect(FOUNDING_WAIT, "c:7000 has a different peer list (a:7000; here: a:7000,b:7000,c:7000)");
    begin(HOST_NEW, SELF, NEW, SELF);
    expect(FOUNDING_WAIT, "c:7000 is the same host as a");
    begin(HOST_NEW, SELF, MEMBER, FOREIGN);
    expect(FOUNDING_WAIT, "c:7000 belongs to another cluster");
}
END_TEST

START_TEST(an_unlisted_member_prevents_a_second_cluster)
{
    begin(HOST_NEW, SELF, NEW, NEW);
    start.has_listened = false;
    expect(FOUNDING_WAIT, "existing cluster");
    start.has_listened = true;
    survey.caller.state = (struct host_state){.phase = HOST_MEMBER, .cluster = {{OURS}}};
    expect(FOUNDING_JOIN, "");
}
END_TEST

START_TEST(a_lost_master_is_restored_only_on_request_and_beside_no_other)
{
    begin(HOST_MEMBER, SELF, MEMBER, SILENT);
    start.wants_restore = true;
    expect(FOUNDING_RESUME, "");
    survey.contacts[1].greeting.master_id = 201;
    expect(FOUNDING_REFUSE, "still runs a master");
    start.has_master = true;
    expect(FOUNDING_RESUME, "");

    begin(HOST_MEMBER, SELF, NEW, NEW);
    survey.list.count = 0;
    state.name[0] = '\0';
    expect(FOUNDING_REFUSE, "--restore");
    state.phase = HOST_NEW;
    expect(FOUNDING_RECOVER, "");
}
END_TEST

START_TEST(a_restore_waits_for_every_listed_disk)
{
    begin(HOST_MEMBER, SELF, MEMBER, SILENT);
    start.wants_restore = true;
    start.home_problem = start.disk_problem = "/a is not mounted";
    expect(FOUNDING_WAIT, "the disk of the master, before --restore takes effect: /a is not");
    start.wants_rebuild = true;
    expect(FOUNDING_WAIT, "before --rebuild-masters");
    start.home_problem = NULL;
    expect(FOUNDING_RESUME, ""); /* it gives up no node */
    start.wants_rebuild = false;
    expect(FOUNDING_WAIT, "every listed disk, before --restore takes effect: /a is not");
    start.has_master = true;
    expect(FOUNDING_RESUME, ""); /* the option is ignored */
    start.has_master = false;
    start.disk_problem = NULL;
    expect(FOUNDING_RESUME, "");
}
END_TEST

START_TEST(a_host_changes_its_name_only_on_evidence)
{
    begin(HOST_MEMBER, SILENT, MEMBER, MEMBER);
    ck_assert_str_eq(survey_own_name(&survey, "a"), "a");
    ck_assert_str_eq(survey_own_name(&survey, "b"), "10.0.0.9");
    ck_assert_str_eq(survey_own_name(&survey, "10.0.0.8"), "10.0.0.9");
    hear(0, SELF);
    ck_assert_str_eq(survey_own_name(&survey, "10.0.0.9"), "a");
    begin(HOST_MEMBER, SILENT, SILENT, SILENT);
    survey.called_as[0] = 'x';
    ck_assert_str_eq(survey_own_name(&survey, "10.0.0.8"), "10.0.0.8");
    ck_assert_str_eq(survey_own_name(&survey, ""), "x");
}
END_TEST

/* R223 */
START_TEST(a_host_that_is_down_is_replaced_only_by_one_that_joined_at_its_address)
{
    struct catena_master masters[] = {{201, "b:7000", true, true, 0},
                                      {301, "c:7000", false, true, 0},
                                      {101, "a:7000", false, false, 0}};
    struct catena_node nodes[] = {{.node = 101, .state = "down", .address = "a:7002"},
                                  {.node = 401, .state = "alive", .address = "a:7002"}};
    const struct catena_cluster view = {
        .masters = masters, .master_count = 3, .nodes = nodes, .node_count = 2};
    const uint32_t own[] = {401};
    const struct membership_facts facts = {.state = &state,
                                           .survey = &survey,
                                           .view = &view,
                                           .self = {"a", PORT},
                                           .node_ids = own,
                                           .disk_count = 1};
    uint32_t id = 0;
    survey.list.count = 0;
    state = (struct host_state){.number = 4};
    host_state_rename(&state, "a");
    ck_assert(membership_master_change(&facts, &id) == MEMBERSHIP_REMOVE_MASTER && id == 101);
    ck_assert(membership_is_replaced(&facts, &nodes[0]));

    nodes[0].address =
        "e:7002"; /* that host had moved on, and the log still has its first address */
    ck_assert_int_eq(membership_master_change(&facts, &id), MEMBERSHIP_NOTHING);

    nodes[0].address = "a:7002";
    state = (struct host_state){.number = 4, .name = "d"};
    host_state_rename(&state, "a");
    host_state_rename(&state, "a");
    host_state_encode(&state, &why);
    ck_assert(host_state_decode(slice_of_text(text_cstr(&why)), &state));
    ck_assert_int_eq(membership_master_change(&facts, &id), MEMBERSHIP_NOTHING);
    ck_assert(!membership_is_replaced(&facts, &nodes[0]));
}
END_TEST

START_TEST(a_master_that_lost_its_disk_is_removed_and_comes_back_under_a_new_id)
{
    struct catena_master masters[] = {{201, "b:7000", true, true, 0},
                                      {301, "c:7000", false, true, 0},
                                      {101, "a:7000", false, false, 0}};
    struct catena_node nodes[] = {{.node = 102, .state = "alive"},
                                  {.node = 201, .state = "alive"},
                                  {.node = 301, .state = "alive"}};
    struct catena_cluster view = {
        .masters = masters, .master_count = 3, .nodes = nodes, .node_count = 3};
    struct membership_facts facts = {
        .state = &state, .survey = &survey, .view = &view, .self = {"a", PORT}};
    uint32_t id = 0;
    survey.list.count = 0;
    state = (struct host_state){.number = 1, .last_master_id = 101};
    struct membership_facts corrupt = facts;
    corrupt.master_id = 101;
    corrupt.is_master_corrupt = true;
    ck_assert(membership_master_change(&corrupt, &id) == MEMBERSHIP_SET_MASTER_ASIDE);
    masters[0].is_leader = false;
    ck_assert(membership_master_change(&corrupt, &id) == MEMBERSHIP_NOTHING);
    masters[0].is_leader = true;
    ck_assert(membership_master_change(&facts, &id) == MEMBERSHIP_REMOVE_MASTER && id == 101);
    view.master_count = 2;
    ck_assert(membership_master_change(&facts, &id) == MEMBERSHIP_START_MASTER && id == 102);
    facts.master_id = id;
    ck_assert(membership_master_change(&facts, &id) == MEMBERSHIP_ADD_MASTER && id == 102);
    view.master_count = 1;
    view.node_count = 2; /* two hosts keep one master */
    ck_assert_int_eq(membership_master_change(&facts, &id), MEMBERSHIP_NOTHING);
    ck_assert_uint_eq(host_next_id(1, 199), 101);
}
END_TEST

START_TEST(two_hosts_shed_a_master_and_one_that_stays_takes_over)
{
    struct catena_node nodes[] = {{.node = 101, .state = "alive", .address = "a:7002"},
                                  {.node = 201, .state = "alive", .address = "b:7002"},
                                  {.node = 301, .state = "down", .address = "c:7002"}};
    struct catena_master masters[] = {
        {.master = 101, .address = "a:7000", .is_reachable = true, .is_leader = true},
        {.master = 201, .address = "b:7000", .is_reachable = true}};
    struct catena_drain drain = {.node = 101};
    struct catena_cluster view = {.nodes = nodes,
                                  .node_count = 3,
                                  .masters = masters,
                                  .master_count = 2,
                                  .drains = &drain,
                                  .chain_count = 1};
    struct membership_facts facts = {
        .state = &state, .survey = &survey, .view = &view, .self = {"b", PORT}, .master_id = 201};
    uint32_t id = 0;
    survey.list.count = 0;
    state = (struct host_state){.number = 2, .last_master_id = 201};
    ck_assert_int_eq(membership_master_change(&facts, &id), MEMBERSHIP_NOTHING); /* c may return */
    view.node_count = 2;
    ck_assert(membership_master_change(&facts, &id) == MEMBERSHIP_RESIGN_MASTER && id == 201);
    masters[0].is_leader = !(masters[1].is_leader = true);
    ck_assert_int_eq(membership_master_change(&facts, &id), MEMBERSHIP_NOTHING);
    masters[0].is_leader = true;
    view.master_count = 1;
    ck_assert_int_eq(membership_master_change(&facts, &id), MEMBERSHIP_RETIRE_MASTER);
    view.features = FEATURES_HOSTS; /* and no host count: a follower's view */
    ck_assert_int_eq(membership_master_change(&facts, &id), MEMBERSHIP_NOTHING);

    view.host_count = 2;
    facts.master_id = 0;
    nodes[0].state = "down";
    ck_assert_int_eq(membership_master_change(&facts, &id), MEMBERSHIP_NOTHING);
    view.drain_count = 1;
    ck_assert(membership_master_change(&facts, &id) == MEMBERSHIP_START_MASTER && id == 202);
    facts.master_id = masters[1].master = id;
    masters[1].is_leader = false;
    view.master_count = 2;
    ck_assert_int_eq(membership_master_change(&facts, &id), MEMBERSHIP_NOTHING);
}
END_TEST

START_TEST(only_the_host_that_ends_the_quorum_orders_a_stop)
{
    static const struct {
        size_t masters;
        size_t reachable;
        uint32_t own;
        enum departure departure;
    } cases[] = {
        {3, 3, 1, DEPARTURE_QUORUM_STAYS}, {3, 2, 1, DEPARTURE_QUORUM_ENDS},
        {3, 2, 0, DEPARTURE_QUORUM_STAYS}, {3, 2, 3, DEPARTURE_QUORUM_STAYS},
        {3, 1, 1, DEPARTURE_NO_QUORUM},    {2, 2, 1, DEPARTURE_QUORUM_ENDS},
        {1, 1, 1, DEPARTURE_QUORUM_ENDS},  {5, 4, 1, DEPARTURE_QUORUM_STAYS},
        {5, 3, 1, DEPARTURE_QUORUM_ENDS},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct catena_master masters[5];
        const struct catena_cluster view = {.masters = masters, .master_count = cases[i].masters};
        for (uint32_t j = 0; j < ARRAY_COUNT(masters); j++)
            masters[j] =
                (struct catena_master){.master = j + 1, .is_reachable = j < cases[i].reachable};
        ck_assert_msg(departure_judge(&view, cases[i].own) == cases[i].departure, "case %zu", i);
    }
}
END_TEST

#define GB UINT64_C(1000000000)

/* A cluster whose only replica is on node 101. */
struct growth {
    struct catena_node nodes[5];
    struct catena_placement placements[5];
    struct catena_member member;
    struct catena_chain chain;
    struct catena_cluster view;
};

static struct catena_node *add_disk(struct growth *growth, uint32_t id, uint64_t bytes)
{
    static const char *const hosts[] = {"", "a", "b", "c", "d"};
    size_t i = growth->view.node_count++;
    growth->placements[i] = (struct catena_placement){.host = hosts[id / HOST_IDS], .weight = 100};
    growth->nodes[i] = (struct catena_node){
        .node = id, .state = "alive", .zone = "", .space_total = bytes, .space_free = bytes};
    return &growth->nodes[i];
}

static struct membership_facts begin_growth(struct growth *growth, uint64_t used_bytes)
{
    *growth = (struct growth){
        .member = {.node = 101, .role = "single"},
        .chain = {.replicas = 1, .members = &growth->member, .member_count = 1},
        .view = {.master_count = 3,
                 .nodes = growth->nodes,
                 .placements = growth->placements,
                 .chains = &growth->chain,
                 .chain_count = 1,
                 .usable_bytes = 8000 * GB,
                 .used_bytes = used_bytes},
    };
    add_disk(growth, 101, 8000 * GB)->space_free -= used_bytes;
    state = (struct host_state){.number = HOST_NUMBER_FOUNDER};
    return (struct membership_facts){.state = &state, .view = &growth->view};
}

START_TEST(a_disk_of_another_host_donates_only_if_that_host_has_let_it_go)
{
    struct growth growth;
    struct membership_facts facts = begin_growth(&growth, 0);
    struct catena_drain drain = {.node = 201};
    struct catena_node *node = add_disk(&growth, 201, GB);
    growth.view.drains = &drain;
    growth.view.features = FEATURES_HOSTS;
    growth.view.host_count = 2;
    facts.self = (struct peer){.name = "c", .port = 7000};
    state.number = 3;
    node->address = "b:7003";
    node->state = "down";
    ck_assert(membership_may_donate(&facts, 202, 2) && !membership_may_donate(&facts, 201, 2));
    growth.view.drain_count = 1;
    ck_assert(membership_may_donate(&facts, 201, 2));
    node->state = "alive"; /* so this disk is a copy */
    ck_assert(!membership_may_donate(&facts, 201, 2));

    growth.view.drain_count = 0;
    node->state = "down";
    node->address = "c:7003";
    ck_assert(membership_may_donate(&facts, 201, 2) && !membership_may_donate(&facts, 201, 1));
    state.number = 1; /* this is the former host, and that the new disk */
    ck_assert(!membership_may_donate(&facts, 201, 2));
    growth.view.host_count = 0; /* a follower has answered */
    ck_assert(!membership_may_donate(&facts, 202, 2));
}
END_TEST

START_TEST(replicas_grow_only_as_far_as_the_data_fits)
{
    static const struct {
        uint32_t disks[3][2]; /* node, GB */
        uint32_t grown_to;
        uint32_t lacks_space_for;
    } cases[] = {
        {{{102, 2000}}, 0, 2},
        {{{102, 5882}}, 0, 2},
        {{{102, 5883}}, 2, 0},
        {{{102, 3000}, {103, 3000}}, 2, 3},
        {{{102, 8000}, {201, 2000}}, 0, 3}, /* each chain needs the second host */
        {{{201, 2000}, {301, 2000}}, 0, 3},
        {{{201, 8000}, {202, 8000}, {301, 2000}}, 2, 3},
        {{{201, 8000}, {301, 3000}, {302, 3000}}, 3, 0},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        struct growth growth;
        const struct membership_facts facts = begin_growth(&growth, 5000 * GB);
        for (size_t j = 0; j < 3 && cases[i].disks[j][0] != 0; j++)
            add_disk(&growth, cases[i].disks[j][0], cases[i].disks[j][1] * GB);
        ck_assert_msg(membership_grown_to(&facts) == cases[i].grown_to, "case %zu", i);
        ck_assert_uint_eq(membership_lacks_space_for(&facts), cases[i].lacks_space_for);
    }
}
END_TEST

START_TEST(replicas_wait_for_space_but_readiness_does_not)
{
    struct growth growth;
    const struct membership_facts facts = begin_growth(&growth, 5000 * GB);
    add_disk(&growth, 201, 8000 * GB);
    add_disk(&growth, 301, 8000 * GB)->space_free = 1000 * GB; /* it holds other files */
    ck_assert(membership_grown_to(&facts) == 2 && membership_is_growing(&facts));
    state.grown_to = growth.chain.replicas = 2;
    ck_assert(membership_grown_to(&facts) == 0 && !membership_is_growing(&facts));
    growth.nodes[2].space_free = 7000 * GB;
    ck_assert(membership_grown_to(&facts) == 3 && membership_is_growing(&facts));

    growth.view.used_bytes = 0; /* the node with the data has not reported yet */
    ck_assert(membership_grown_to(&facts) == 0 && membership_lacks_space_for(&facts) == 0);
    growth.chain.replicas = 3; /* set by the operator, who may lower it again */
    ck_assert_uint_eq(membership_grown_to(&facts), 3);
}
END_TEST

START_TEST(replicas_grow_once_and_never_against_the_operator)
{
    static const uint32_t nodes[] = {102, 201, 301, 401};
    static const uint32_t expected[] = {2, 3, 3, 3};
    struct growth growth;
    struct membership_facts facts = begin_growth(&growth, GB);
    ck_assert_uint_eq(membership_grown_to(&facts), 0);
    for (size_t i = 0; i < ARRAY_COUNT(nodes); i++) {
        add_disk(&growth, nodes[i], 8000 * GB);
        ck_assert_uint_eq(membership_grown_to(&facts), expected[i]);
    }
    facts.replicas = 1;
    ck_assert_uint_eq(membership_grown_to(&facts), 0);
    facts.replicas = 0;
    state.grown_to = 3;
    ck_assert_uint_eq(membership_grown_to(&facts), 0);
}
END_TEST

START_TEST(a_write_floor_needs_three_hosts_and_three_replicas)
{
    struct growth growth;
    const struct membership_facts facts = begin_growth(&growth, 0);
    growth.view.features = FEATURES_DEFAULT_FLOOR;
    add_disk(&growth, 102, GB);
    add_disk(&growth, 201, GB);
    ck_assert(!membership_wants_write_floor(&facts, 3));
    add_disk(&growth, 301, GB);
    ck_assert(!membership_wants_write_floor(&facts, 2));
    ck_assert(membership_wants_write_floor(&facts, 3));
    ck_assert(membership_wants_write_floor(&facts, 4));
    growth.view.features--;
    ck_assert(!membership_wants_write_floor(&facts, 3));
}
END_TEST

START_TEST(only_a_cluster_with_a_master_here_suspends_a_single_host)
{
    begin(HOST_MEMBER, SELF, SILENT, SILENT);
    survey.caller = (struct greeting){
        .state = {.phase = HOST_MEMBER, .cluster = {{THEIRS}}, .masters = "b:7000,a:7000"},
        .dialed = "alias"};
    ck_assert(!founding_is_second_cluster(&state, &survey, PORT));
    survey.list.count = 1;
    ck_assert(founding_is_second_cluster(&state, &survey, PORT));
    ck_assert(!founding_is_second_cluster(&state, &survey, PORT + 100));
    state.name[0] = '\0';
    ck_assert(!founding_is_second_cluster(&state, &survey, PORT));
    survey.caller.dialed[1] = '\0';
    ck_assert(founding_is_second_cluster(&state, &survey, PORT));
    survey.caller.state.cluster = state.cluster;
    ck_assert(!founding_is_second_cluster(&state, &survey, PORT));
}
END_TEST

START_TEST(a_member_that_lists_no_other_host_is_given_a_list)
{
    struct catena_node nodes[] = {{.node = 101, .address = "a:7002"},
                                  {.node = 202, .address = "b:8003"},
                                  {.node = 203, .address = "b:8002"}};
    struct catena_cluster view = {.nodes = nodes, .node_count = 1};
    const struct membership_facts facts = {
        .state = &state, .survey = &survey, .view = &view, .self = {"a", PORT}};
    begin(HOST_MEMBER, SELF, SILENT, SILENT);
    survey.list.count = 1;
    text_clear(&why);
    ck_assert(!membership_lacks_peers(&facts, &why));
    view.node_count = 3;
    ck_assert(membership_lacks_peers(&facts, &why));
    ck_assert_str_eq(text_cstr(&why), "a,b:8000");
    hear(0, MEMBER);
    ck_assert(!membership_lacks_peers(&facts, &why));
}
END_TEST

SUITE_MAIN("peers_decisions", only_a_cluster_with_a_master_here_suspends_a_single_host,
           a_member_that_lists_no_other_host_is_given_a_list,
           a_list_is_the_same_however_it_is_written,
           of_all_combinations_of_answers_one_creates_a_cluster, a_waiting_host_says_what_is_wrong,
           an_unlisted_member_prevents_a_second_cluster,
           a_lost_master_is_restored_only_on_request_and_beside_no_other,
           a_restore_waits_for_every_listed_disk, a_host_changes_its_name_only_on_evidence,
           replicas_grow_only_as_far_as_the_data_fits,
           a_disk_of_another_host_donates_only_if_that_host_has_let_it_go,
           replicas_wait_for_space_but_readiness_does_not,
           a_master_that_lost_its_disk_is_removed_and_comes_back_under_a_new_id,
           a_host_that_is_down_is_replaced_only_by_one_that_joined_at_its_address,
           two_hosts_shed_a_master_and_one_that_stays_takes_over,
           only_the_host_that_ends_the_quorum_orders_a_stop,
           replicas_grow_once_and_never_against_the_operator,
           a_write_floor_needs_three_hosts_and_three_replicas)
