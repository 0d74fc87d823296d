/* Every input for chains of one to four members: each combination of member states, decided row,
 * joiner, freeze, reports, grace and candidates. For each: the oracle agrees, the step is the one
 * that the state of the members demands, equal inputs give equal steps, and once everybody is
 * healed the planner brings the chain to full length without a further fault. */
#include <stdlib.h>

#include "base/contract.h"
#include "tests/unit/config_master/plan/plan_fixture.h"

enum { LENGTH_MAX = 4 };

enum joiner_case { JOINER_NONE, JOINER_COPYING, JOINER_SYNCED, JOINER_SYNCED_BEFORE, JOINER_DEAD };
enum freeze_case { FREEZE_NO, FREEZE_PENDING, FREEZE_DRAINED, FREEZE_ABANDONED };

struct counts {
    uint64_t inputs;
    uint64_t of_kind[PLAN_SETTINGS + 1];
    uint64_t healed;
};

static struct fixture f;
static struct counts counts;

static uint32_t alive_in(const struct plan_row *row)
{
    uint32_t alive = 0;
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct plan_node *node = &f.nodes[row->members[i].node - 1];
        alive += node->is_alive && node->incarnation == row->members[i].incarnation;
    }
    return alive;
}

static uint32_t returned_count(void)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < f.active.members_count; i++)
        count += f.nodes[f.active.members[i].node - 1].holds;
    return count;
}

/* What must happen, from the words of the rules. */
static void expect_kind(enum plan_kind kind)
{
    const struct plan_row *newest = f.input.decided != NULL ? &f.decided : &f.active;
    uint32_t alive = alive_in(newest);
    if (alive == 0 && f.input.decided != NULL && alive_in(&f.active) > 0) {
        FIXTURE_CHECK(kind == PLAN_REMOVE);
        FIXTURE_CHECK(f.step.row.members_count == alive_in(&f.active));
    } else if (alive == 0) {
        bool may = returned_count() > 0 &&
                   (f.input.grace_is_over || returned_count() == f.active.members_count);
        FIXTURE_CHECK(kind == (may ? PLAN_RESTART : PLAN_NONE));
    } else if (alive < newest->members_count) {
        FIXTURE_CHECK(kind == (PLAN_REMOVE));
        FIXTURE_CHECK(f.step.row.members_count == (alive));
    } else if (f.input.decided != NULL) {
        FIXTURE_CHECK(kind == (PLAN_ACTIVATE));
    } else {
        FIXTURE_CHECK(kind != PLAN_RESTART && kind != PLAN_ACTIVATE);
        FIXTURE_CHECK(ERGO(kind == PLAN_REMOVE, f.active.members_count > f.input.replicas));
    }
}

/* The world after all faults ended: everybody is alive; whoever held the chain still does. */
static void heal_nodes(void)
{
    for (uint32_t node = 1; node <= FIXTURE_NODES; node++) {
        struct plan_node *known = &f.nodes[node - 1];
        if (!known->is_alive && known->dead_through >= known->incarnation) {
            fixture_status(&f, node, STATUS_RETURNED_HOLDS);
            known->dead_through = fixture_member(node).incarnation;
        }
        known->is_alive = true;
    }
    f.input.grace_is_over = true;
    f.input.cancel_joiner = false;
    f.input.candidates_count = 0;
    for (uint32_t node = 1; node <= FIXTURE_NODES; node++)
        fixture_candidate(&f, node);
}

static bool somebody_can_go_on(void)
{
    bool decided = f.input.decided != NULL && alive_in(&f.decided) > 0;
    return decided || alive_in(&f.active) > 0 || returned_count() > 0;
}

static void apply_step(void)
{
    if (f.step.kind == PLAN_REMOVE || f.step.kind == PLAN_RESTART) {
        f.decided = f.step.row;
        f.input.decided = &f.decided;
        return;
    }
    f.active = f.step.row;
    f.input.decided = NULL;
    for (uint32_t i = 0; i < f.active.members_count; i++) {
        struct plan_node *node = &f.nodes[f.active.members[i].node - 1];
        if (node->incarnation == f.active.members[i].incarnation)
            node->holds = false; /* it has a role now */
    }
    fixture_synced(&f, f.active.joiner.node != 0 ? f.active.epoch : 0);
    fixture_drained(&f, f.active.frozen ? f.active.epoch : 0);
}

/* The steps left over from before: reports of the old epoch stay as they are until one is applied.
 */
static void heal_reaches_full_length(void)
{
    heal_nodes();
    if (!somebody_can_go_on())
        return;
    if (f.input.decided == NULL && f.active.joiner.node != 0)
        fixture_synced(&f, f.active.epoch);
    if (f.input.decided == NULL && f.active.frozen)
        fixture_drained(&f, f.active.epoch);
    for (uint32_t steps = 0; fixture_plan(&f) != PLAN_NONE; steps++) {
        FIXTURE_CHECK(steps < 24);
        apply_step();
    }
    FIXTURE_CHECK(f.input.decided == NULL);
    FIXTURE_CHECK(f.active.members_count == (f.input.replicas));
    FIXTURE_CHECK(alive_in(&f.active) == (f.active.members_count));
    FIXTURE_CHECK(f.active.joiner.node == (0));
    FIXTURE_CHECK(!f.active.frozen);
    counts.healed++;
}

static void try_input(void)
{
    enum plan_kind kind = fixture_plan(&f);
    counts.inputs++;
    counts.of_kind[kind]++;
    expect_kind(kind);
    struct plan_step again;
    plan_next(&f.input, &again);
    FIXTURE_CHECK(again.kind == kind && again.row.epoch == f.step.row.epoch &&
                  again.row.joiner.node == f.step.row.joiner.node &&
                  fixture_digits(&again.row) == fixture_digits(&f.step.row) &&
                  fixture_fences(&again) == fixture_fences(&f.step));
}

static void set_joiner(enum joiner_case joiner)
{
    if (joiner == JOINER_NONE)
        return;
    f.active.joiner = fixture_member(5);
    if (joiner == JOINER_DEAD)
        fixture_status(&f, 5, STATUS_SUSPECT);
    if (joiner == JOINER_SYNCED)
        fixture_synced(&f, f.active.epoch);
    if (joiner == JOINER_SYNCED_BEFORE)
        fixture_synced(&f, f.active.epoch - 1);
}

static void set_freeze(enum freeze_case freeze)
{
    if (freeze == FREEZE_NO)
        return;
    f.active.frozen = true;
    if (freeze != FREEZE_ABANDONED) {
        for (uint32_t i = 0; i < f.active.members_count; i++)
            f.order[i] = f.active.members[f.active.members_count - 1 - i].node;
        f.input.order = f.order;
        f.input.order_count = f.active.members_count;
    }
    if (freeze == FREEZE_DRAINED)
        fixture_drained(&f, f.active.epoch);
}

/* decide: 0 none; then each proper non-empty subset that remains; then each restart. False when
 * there is none of that number. */
static bool set_decided(uint32_t length, uint32_t decide)
{
    uint32_t subsets = (1u << length) - 2;
    if (decide == 0)
        return true;
    if (decide <= subsets) {
        fixture_decide(&f, decide);
        return true;
    }
    uint32_t node = decide - subsets;
    if (node > length || f.nodes[node - 1].incarnation != fixture_returned(node).incarnation)
        return node <= length;
    fixture_decide_restart(&f, node);
    return true;
}

static void build(uint32_t length, uint32_t replicas, uint32_t statuses, enum joiner_case joiner,
                  enum freeze_case freeze, unsigned options)
{
    fixture_init(&f, length, replicas);
    for (uint32_t node = 1; node <= length; node++) {
        fixture_status(&f, node, (enum fixture_status)(statuses % STATUS_COUNT));
        statuses /= STATUS_COUNT;
    }
    set_joiner(joiner);
    set_freeze(freeze);
    f.input.grace_is_over = (options & 1u) != 0;
    if ((options & 2u) != 0) {
        for (uint32_t node = 1; node <= FIXTURE_NODES; node++)
            fixture_candidate(&f, node);
    }
}

static void enumerate_length(uint32_t length, uint32_t replicas)
{
    uint32_t combinations = 1;
    for (uint32_t i = 0; i < length; i++)
        combinations *= STATUS_COUNT;
    for (uint32_t statuses = 0; statuses < combinations; statuses++)
        for (int joiner = JOINER_NONE; joiner <= JOINER_DEAD; joiner++)
            for (int freeze = FREEZE_NO; freeze <= FREEZE_ABANDONED; freeze++)
                for (unsigned options = 0; options < 4; options++)
                    for (uint32_t decide = 0;; decide++) {
                        build(length, replicas, statuses, (enum joiner_case)joiner,
                              (enum freeze_case)freeze, options);
                        if (!set_decided(length, decide))
                            break;
                        try_input();
                        if (options == 3)
                            heal_reaches_full_length();
                    }
}

START_TEST(every_input_up_to_four_members_has_a_legal_answer)
{
    memset(&counts, 0, sizeof(counts));
    for (uint32_t length = 1; length <= LENGTH_MAX; length++) {
        enumerate_length(length, 3);
        enumerate_length(length, LENGTH_MAX);
    }
    for (int kind = PLAN_NONE; kind < PLAN_SETTINGS; kind++)
        ck_assert_msg(ERGO(kind != PLAN_FREEZE && kind != PLAN_RESUME && kind != PLAN_SPLIT,
                           counts.of_kind[kind] > 0),
                      "%s never came up", plan_kind_name((enum plan_kind)kind));
    ck_assert_uint_gt(counts.inputs, 1000000);
    ck_assert_uint_gt(counts.healed, 100000);
}
END_TEST

/* chain-restart-from decides a row of any one node, member or not. That node and the members may
 * die or come back before the row is active. */
START_TEST(every_input_after_an_operators_restart_has_a_legal_answer)
{
    for (uint32_t length = 1, combinations = STATUS_COUNT * STATUS_COUNT; length <= 3; length++) {
        for (uint32_t statuses = 0; statuses < combinations; statuses++)
            for (int joiner = JOINER_NONE; joiner <= JOINER_DEAD; joiner++)
                for (uint32_t chosen = 0; chosen < 2 * FIXTURE_NODES; chosen++) {
                    uint32_t node = chosen / 2 + 1;
                    build(length, 3, statuses / STATUS_COUNT, (enum joiner_case)joiner, FREEZE_NO,
                          3);
                    if (node > length)
                        fixture_status(&f, node, (enum fixture_status)(statuses % STATUS_COUNT));
                    fixture_decide_restart(&f, node);
                    if (chosen % 2 == 0)
                        f.decided.members[0] = fixture_member(node);
                    try_input();
                    heal_reaches_full_length();
                }
        combinations *= STATUS_COUNT;
    }
}
END_TEST

/* A copy from damaged rows is never complete; one from whole rows is. */
static void take_step_with_rot(void)
{
    enum plan_kind kind = f.step.kind;
    uint32_t joiner = f.active.joiner.node;
    apply_step();
    if (kind == PLAN_APPEND)
        f.nodes[joiner - 1].is_rotten = false;
}

/* Each member: whole as far as it knows, damaged, or proven; with every joiner, and too long or
 * not. Damaged ones leave together when somebody has proven its rows, and the chain is whole in the
 * end; else nobody leaves who is not one too many, and a sound one always stays. */
START_TEST(damaged_members_leave_only_on_proof)
{
    for (uint32_t length = 1; length <= LENGTH_MAX; length++)
        for (uint32_t replicas = 1; replicas <= LENGTH_MAX; replicas++)
            for (uint32_t set = 0, sets = 1u << (2 * length); set < sets; set++) {
                fixture_init(&f, length, replicas);
                uint32_t rotten = 0;
                uint32_t proven = 0;
                for (uint32_t i = 0; i < length; i++) {
                    f.nodes[i].is_rotten = (set >> 2 * i & 3u) == 1;
                    f.nodes[i].is_proven = (set >> 2 * i & 3u) == 2;
                    rotten += f.nodes[i].is_rotten;
                    proven += f.nodes[i].is_proven;
                }
                for (uint32_t node = 1; node <= FIXTURE_NODES; node++)
                    fixture_candidate(&f, node);
                enum plan_kind kind = fixture_plan(&f);
                if (rotten > 0 && proven > 0) {
                    ck_assert_int_eq(kind, PLAN_REMOVE);
                    ck_assert_uint_eq(f.step.row.members_count, length - rotten);
                } else if (length <= replicas) {
                    ck_assert_int_ne(kind, PLAN_REMOVE);
                }
                for (uint32_t steps = 0; fixture_plan(&f) != PLAN_NONE; steps++) {
                    ck_assert_uint_lt(steps, 24);
                    take_step_with_rot();
                }
                uint32_t sound = 0;
                for (uint32_t i = 0; i < f.active.members_count; i++)
                    sound += !f.nodes[f.active.members[i].node - 1].is_rotten;
                ck_assert(ERGO(rotten<length, sound> 0));
                ck_assert(ERGO(proven > 0, sound == replicas));
            }
}
END_TEST

/* After a power cut: each disk of the serving set is away, back and damaged, back and whole, or
 * back and empty. */
START_TEST(a_damaged_disk_starts_a_chain_only_when_no_better_one_can_come)
{
    for (uint32_t set = 0; set < 64; set++) {
        fixture_init(&f, 3, 3);
        uint32_t states[3] = {set % 4, set / 4 % 4, set / 16};
        uint32_t away = 0;
        uint32_t empty = 0;
        uint32_t whole = 0;
        for (uint32_t i = 0; i < 3; i++) {
            fixture_status(&f, i + 1,
                           states[i] == 0   ? STATUS_DEAD
                           : states[i] == 3 ? STATUS_RETURNED_EMPTY
                                            : STATUS_RETURNED_HOLDS);
            f.nodes[i].is_rotten = states[i] == 1;
            away += states[i] == 0;
            whole += states[i] == 2;
            empty += states[i] == 3;
        }
        f.input.grace_is_over = true;
        enum plan_kind kind = fixture_plan(&f);
        bool may = whole > 0 || (away == 0 && empty < 3);
        ck_assert_int_eq(kind, may ? PLAN_RESTART : PLAN_NONE);
        if (whole > 0)
            ck_assert(!f.nodes[f.step.row.members[0].node - 1].is_rotten);
    }
}
END_TEST

enum stopped_member { ON, OFF, BACK_EQUAL, BACK_DIFFERENT, BACK_EMPTY, STOPPED_MEMBERS };

/* What must happen to a chain that has ended, from the words of R49. */
static void expect_after_end(uint32_t length, const uint32_t *members_as)
{
    enum plan_kind kind = fixture_plan(&f);
    uint32_t as[STOPPED_MEMBERS] = {0};
    for (uint32_t i = 0; i < length; i++)
        as[members_as[i]]++;
    uint32_t back = as[BACK_EQUAL] + as[BACK_DIFFERENT] + as[BACK_EMPTY];
    uint32_t equal = as[ON] + as[BACK_EQUAL];
    if (as[ON] == 0) {
        FIXTURE_CHECK(kind == PLAN_RESTART || kind == PLAN_NONE);
        if (kind == PLAN_RESTART && as[BACK_EQUAL] > as[BACK_DIFFERENT])
            FIXTURE_CHECK(f.step.row.members_count == as[BACK_EQUAL]);
    } else if (back == 0) {
        enum plan_kind go_on = as[OFF] > 0 ? PLAN_REMOVE : PLAN_UNFREEZE;
        FIXTURE_CHECK(kind == (f.input.is_wanted_again ? go_on : PLAN_NONE));
    } else if (equal < length && !f.input.grace_is_over) {
        FIXTURE_CHECK(kind == PLAN_NONE);
    } else {
        FIXTURE_CHECK(kind == (as[BACK_EQUAL] > 0 ? PLAN_RESUME : PLAN_REMOVE));
        FIXTURE_CHECK(f.step.row.members_count == equal);
    }
}

/* Each member still runs, is off, or is back with the same history, another one or none. */
START_TEST(a_chain_that_has_ended_goes_on_with_all_that_are_equal)
{
    for (uint32_t set = 0; set < 625 * 4; set++) {
        uint32_t members_as[LENGTH_MAX];
        uint32_t rest = set / 4;
        fixture_init(&f, LENGTH_MAX, LENGTH_MAX);
        f.active.frozen = true;
        fixture_drained(&f, f.active.epoch);
        f.input.has_ended = true;
        f.input.grace_is_over = (set & 1u) != 0;
        f.input.is_wanted_again = (set & 2u) != 0;
        for (uint32_t i = 0; i < LENGTH_MAX; i++, rest /= STOPPED_MEMBERS) {
            static const enum fixture_status statuses[] = {
                STATUS_ALIVE, STATUS_DEAD, STATUS_RETURNED_HOLDS, STATUS_RETURNED_HOLDS,
                STATUS_RETURNED_EMPTY};
            members_as[i] = rest % STOPPED_MEMBERS;
            fixture_status(&f, i + 1, statuses[members_as[i]]);
            f.nodes[i].history = members_as[i] == ON || members_as[i] == BACK_EQUAL ? 1
                                 : members_as[i] == BACK_DIFFERENT                  ? 2
                                                                                    : 0;
        }
        expect_after_end(LENGTH_MAX, members_as);
    }
}
END_TEST

/* Whoever starts the chain has the history of the others that do, and no larger set of equals would
 * have been as good. */
static void check_starters(uint32_t length)
{
    const struct plan_row *row = &f.step.row;
    uint32_t first = f.nodes[row->members[0].node - 1].history;
    for (uint32_t i = 1; i < row->members_count; i++)
        FIXTURE_CHECK(first != 0 && f.nodes[row->members[i].node - 1].history == first);
    for (uint32_t history = 1; history <= 2 && f.input.decided == NULL; history++) {
        uint32_t equals = 0;
        for (uint32_t i = 0; i < length; i++)
            equals += f.nodes[i].history == history;
        FIXTURE_CHECK(equals <= row->members_count);
    }
}

/* states: for each member one of the six, and for one with the chain on its disk also which history
 * that has. started: bits of those that a restart was decided with, 0: none was. gone: bits of
 * those that have fallen silent since. False: no such input. */
static bool build_power_cut(uint32_t length, uint32_t states, uint32_t started, uint32_t gone)
{
    fixture_init(&f, length, 3);
    f.input.grace_is_over = true;
    for (uint32_t i = 0; i < length; i++, states /= STATUS_COUNT + 2) {
        uint32_t state = states % (STATUS_COUNT + 2);
        bool has_history = state >= STATUS_COUNT;
        fixture_status(&f, i + 1, has_history ? STATUS_RETURNED_HOLDS : (enum fixture_status)state);
        f.nodes[i].history = has_history ? state - STATUS_COUNT + 1 : 0;
    }
    if (started == 0)
        return gone == 0;
    fixture_decide(&f, started);
    bool is_input = f.decided.members_count > 1 && (gone & ~started) == 0;
    for (uint32_t i = 0; i < f.decided.members_count; i++) {
        struct plan_node *node = &f.nodes[f.decided.members[i].node - 1];
        f.decided.members[i] = fixture_returned(node->node);
        is_input = is_input && node->incarnation == f.decided.members[i].incarnation;
        node->is_alive = (gone >> (node->node - 1) & 1u) == 0;
    }
    return is_input;
}

/* After a power cut, and with each set of starters of whom some have died again. */
START_TEST(equals_start_a_chain_together)
{
    uint32_t together = 0;
    for (uint32_t length = 1, inputs = 8; length <= LENGTH_MAX; length++, inputs *= 8)
        for (uint32_t states = 0; states < inputs; states++)
            for (uint32_t sets = 0; sets < 1u << 2 * length; sets++) {
                if (!build_power_cut(length, states, sets >> length, sets & ((1u << length) - 1)))
                    continue;
                if (fixture_plan(&f) == PLAN_RESTART) {
                    check_starters(length);
                    together += f.step.row.members_count > 1;
                }
                heal_reaches_full_length();
            }
    ck_assert_uint_gt(together, 500);
}
END_TEST

/* Each set of cut links between four nodes and a joiner: at most one member leaves at a time, and
 * never the last. */
START_TEST(every_set_of_cut_links_leaves_a_chain_that_works)
{
    static const uint32_t ends[10][2] = {{1, 2}, {1, 3}, {1, 4}, {2, 3}, {2, 4},
                                         {3, 4}, {1, 5}, {2, 5}, {3, 5}, {4, 5}};
    for (uint32_t length = 1; length <= LENGTH_MAX; length++) {
        for (uint32_t set = 0; set < 1024; set++) {
            fixture_init(&f, length, LENGTH_MAX);
            f.active.joiner = length < LENGTH_MAX ? fixture_member(5) : f.active.joiner;
            for (uint32_t i = 0; i < 10; i++) {
                if ((set >> i) & 1u)
                    fixture_link(&f, ends[i][0], ends[i][1], true);
            }
            for (uint32_t steps = 0; fixture_plan(&f) != PLAN_NONE; steps++) {
                ck_assert_uint_lt(steps, 12);
                ck_assert_uint_ge(f.step.row.members_count + 1, f.active.members_count);
                apply_step();
                if (f.active.joiner.node != 0)
                    fixture_synced(&f, 0);
            }
            for (uint32_t i = 0; i + 1 < f.active.members_count; i++) {
                for (uint32_t l = 0; l < f.input.links_count; l++)
                    ck_assert(!(f.links[l].a == f.active.members[i].node &&
                                f.links[l].b == f.active.members[i + 1].node));
            }
        }
    }
}
END_TEST

enum splitting_member {
    COPIES,
    HAS_TWIN,
    HAS_HALVES,
    HAS_OTHER_HALVES,
    IS_ROTTEN,
    IS_GONE,
    SPLITS
};

/* What must happen to a chain that is to be split, from the words of R50. */
static void expect_split(uint32_t length, const uint32_t *members_as)
{
    enum plan_kind kind = fixture_plan(&f);
    uint32_t as[SPLITS] = {0};
    for (uint32_t i = 0; i < length; i++)
        as[members_as[i]]++;
    bool is_drained = f.input.drained.epoch == f.active.epoch;
    bool is_wanted = f.input.is_splitting && !f.input.is_stopping;
    bool may_split = as[HAS_HALVES] == length || as[HAS_OTHER_HALVES] == length;
    if (as[IS_GONE] > 0)
        FIXTURE_CHECK(kind == (as[IS_GONE] < length ? PLAN_REMOVE : PLAN_NONE));
    else if (f.active.frozen)
        FIXTURE_CHECK((kind == PLAN_SPLIT) == (is_wanted && is_drained && may_split));
    else if (!f.input.is_stopping)
        FIXTURE_CHECK((kind == PLAN_FREEZE) == (is_wanted && as[COPIES] + as[IS_ROTTEN] == 0));
    counts.of_kind[kind]++;
}

/* Each member copies its half, has it, has shown it, has another one, is damaged, or is gone; the
 * chain is frozen or not, drained or not, to be split or not, and to be stopped or not. */
START_TEST(a_chain_is_split_only_when_all_members_have_the_same)
{
    memset(&counts, 0, sizeof counts);
    for (uint32_t length = 1, sets = SPLITS; length <= LENGTH_MAX; length++, sets *= SPLITS)
        for (uint32_t set = 0; set < sets * 16; set++) {
            uint32_t members_as[LENGTH_MAX];
            uint32_t rest = set / 16;
            fixture_init(&f, length, length);
            f.active.frozen = (set & 1u) != 0;
            fixture_drained(&f, f.active.epoch - ((set & 2u) != 0 ? 1 : 0));
            f.input.is_splitting = (set & 4u) != 0;
            f.input.is_stopping = (set & 8u) != 0;
            for (uint32_t i = 0; i < length; i++, rest /= SPLITS) {
                members_as[i] = rest % SPLITS;
                fixture_status(&f, i + 1, members_as[i] == IS_GONE ? STATUS_DEAD : STATUS_ALIVE);
                f.nodes[i].has_twin = members_as[i] != COPIES;
                f.nodes[i].is_rotten = members_as[i] == IS_ROTTEN;
                f.nodes[i].halves = members_as[i] == HAS_HALVES         ? 1
                                    : members_as[i] == HAS_OTHER_HALVES ? 2
                                                                        : 0;
            }
            expect_split(length, members_as);
        }
    ck_assert_uint_eq(counts.of_kind[PLAN_SPLIT], 2 * LENGTH_MAX);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("plan_enumerate");
    TCase *tcase = tcase_create("all");
    tcase_set_timeout(tcase, 240);
    tcase_add_test(tcase, every_input_up_to_four_members_has_a_legal_answer);
    tcase_add_test(tcase, every_input_after_an_operators_restart_has_a_legal_answer);
    tcase_add_test(tcase, damaged_members_leave_only_on_proof);
    tcase_add_test(tcase, a_damaged_disk_starts_a_chain_only_when_no_better_one_can_come);
    tcase_add_test(tcase, equals_start_a_chain_together);
    tcase_add_test(tcase, a_chain_that_has_ended_goes_on_with_all_that_are_equal);
    tcase_add_test(tcase, a_chain_is_split_only_when_all_members_have_the_same);
    tcase_add_test(tcase, every_set_of_cut_links_leaves_a_chain_that_works);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
