/* join_plan on every table of two nodes, and on every table of three with fewer kinds of nodes. The
 * rules R197 to R199 are restated here as properties of a decision. */
#include <stdio.h>
#include <string.h>

#include "base/contract.h"
#include "config_master/plan/join_plan.h"
#include "tests/unit/base/suite.h"

enum { NOW_US = 100, NODES_MAX = 3, KINDS_MAX = 1024 };

struct table {
    struct join_input input;
    struct join_node nodes[NODES_MAX];
};

static const struct join_input chains[] = {
    {.members = 2, .replicas = 3, .write_floor = 2},
    {.members = 2, .replicas = 3, .write_floor = 2, .is_crowded = true},
    {.members = 2, .replicas = 4, .write_floor = 2},
    {.members = 2, .replicas = 3, .write_floor = 3},
    {.members = 1, .replicas = 3, .write_floor = 2},
    {.members = 1, .replicas = 2, .write_floor = 1},
};

static uint64_t seen[JOIN_CANCEL + 1];

/* check writes each ck_assert that holds to a file, which millions of tables cannot afford. */
static void must(bool holds, const char *what, const struct table *table)
{
    if (holds)
        return;
    const struct join_input *input = &table->input;
    for (uint32_t i = 0; i < input->nodes_count; i++) {
        const struct join_node *node = &table->nodes[i];
        (void)fprintf(stderr,
                      "node %u: state %d queued %d until %d former %d copy %d lsn %d space %d "
                      "shared %u load %u joiner %d\n",
                      node->node, (int)node->state, node->is_queued, (int)node->until_us,
                      node->is_former, (int)node->copy, (int)node->position.lsn, (int)node->space,
                      node->shared, node->load, node == input->joiner);
    }
    ck_abort_msg("%s: %u of %u members, floor %u", what, input->members, input->replicas,
                 input->write_floor);
}

static bool takes_writes(const struct table *table)
{
    return table->input.members >= table->input.write_floor;
}

static bool can_wait(const struct table *table)
{
    return takes_writes(table) && table->input.members > 1;
}

/* R157 */
static bool may_be_filled(const struct table *table, const struct join_node *node)
{
    if (node->space == JOIN_SPACE_FITS)
        return true;
    if (node->copy == JOIN_COPY_NONE && can_wait(table) && !table->input.is_crowded)
        return false;
    return node->is_former;
}

static bool is_candidate(const struct table *table, const struct join_node *node)
{
    bool is_coming = node->state == JOIN_BUSY && node->until_us > NOW_US;
    return (node->state == JOIN_READY || is_coming) && may_be_filled(table, node);
}

static bool would_fill_up(const struct join_node *node)
{
    return node->copy == JOIN_COPY_NONE ? node->space != JOIN_SPACE_FITS
                                        : node->space == JOIN_SPACE_FULL;
}

/* R197 as one decimal number, lowest first. */
static uint32_t price(const struct table *table, const struct join_node *node)
{
    static const uint32_t work[] = {[JOIN_COPY_CURRENT] = 0,
                                    [JOIN_COPY_COMPLETE] = 1,
                                    [JOIN_COPY_PART] = 2,
                                    [JOIN_COPY_NONE] = 3};
    uint32_t is_busy = node->state == JOIN_BUSY;
    uint32_t outage = work[node->copy] < 2 ? work[node->copy] : 2 + is_busy;
    const uint32_t digits[] = {would_fill_up(node),
                               takes_writes(table) ? 0 : outage,
                               node->shared,
                               work[node->copy],
                               9 - (uint32_t)node->position.lsn,
                               node->load,
                               is_busy};
    uint32_t number = 0;
    for (size_t i = 0; i < ARRAY_COUNT(digits); i++)
        number = (number * 10) + digits[i];
    return number;
}

static const struct join_node *cheapest(const struct table *table)
{
    const struct join_node *found = NULL;
    for (uint32_t i = table->input.nodes_count; i-- > 0;)
        if (is_candidate(table, &table->nodes[i]) &&
            (found == NULL || price(table, &table->nodes[i]) <= price(table, found)))
            found = &table->nodes[i];
    return found;
}

/* R198 */
static uint32_t count_vacancies_kept(const struct table *table, const struct join_node *against)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < table->input.nodes_count && can_wait(table); i++) {
        const struct join_node *node = &table->nodes[i];
        count += node->state == JOIN_AWAY && node->is_former && node->until_us > NOW_US &&
                 (against == NULL || !against->is_former || node->shared < against->shared);
    }
    return count;
}

static bool are_all_vacancies_kept(const struct table *table, const struct join_node *against)
{
    return count_vacancies_kept(table, against) >= table->input.replicas - table->input.members;
}

static struct join_decision decide(struct table *table, const struct join_node *joiner)
{
    table->input.nodes = table->nodes;
    table->input.joiner = joiner;
    struct join_decision decision = join_plan(&table->input);
    seen[decision.kind]++;
    return decision;
}

/* What the leader makes of a node once it has joined. */
static void begin_resync(struct join_node *node)
{
    node->copy = node->copy == JOIN_COPY_NONE ? JOIN_COPY_PART : node->copy;
    node->load++;
}

static void check_vacancy(struct table *table)
{
    struct join_decision decision = decide(table, NULL);
    const struct join_node *best = cheapest(table);
    bool is_kept = are_all_vacancies_kept(table, best);
    must(decision.best.node == (best == NULL ? 0 : best->node), "another node is better", table);
    bool is_queued = !is_kept && best != NULL && best->state == JOIN_BUSY;
    uint32_t awaited = is_kept ? count_vacancies_kept(table, best)
                               : is_queued && best->is_former && can_wait(table);
    must((decision.kind == JOIN_WAIT) == (is_kept || is_queued), "who waits", table);
    must(decision.awaited_count == awaited, "who is awaited", table);
    must((decision.kind == JOIN_NOBODY) == (!is_kept && best == NULL), "nobody", table);
    must((decision.kind == JOIN_START) == (!is_kept && best != NULL && best->state == JOIN_READY),
         "who starts", table);
    if (decision.kind == JOIN_WAIT)
        must(decision.until_us == NOW_US + 1, "a wait has no end", table);
    if (decision.kind != JOIN_START)
        return;
    struct table after = *table;
    struct join_node *joiner = &after.nodes[decision.best.node - 1];
    begin_resync(joiner);
    must(decide(&after, joiner).kind == JOIN_KEEP, "a new joiner is cancelled", &after);
}

/* R199, with the first node as the joiner. */
static void check_joiner(struct table *table)
{
    const struct join_node *joiner = &table->nodes[0];
    if (joiner->state != JOIN_READY || joiner->copy == JOIN_COPY_NONE)
        return;
    struct join_decision without = decide(table, NULL);
    struct join_decision with = decide(table, joiner);
    const struct join_node *next = &without.best;
    bool has_gain = (next->copy == JOIN_COPY_CURRENT && joiner->copy != JOIN_COPY_CURRENT) ||
                    (next->copy == JOIN_COPY_COMPLETE && joiner->copy == JOIN_COPY_PART) ||
                    (joiner->space == JOIN_SPACE_FULL && !would_fill_up(next));
    bool has_queue = next->is_queued && next->is_former && can_wait(table) &&
                     !are_all_vacancies_kept(table, next);
    bool must_go =
        !may_be_filled(table, joiner) || ((without.kind == JOIN_START || has_queue) && has_gain);
    must(with.kind == (must_go ? JOIN_CANCEL : JOIN_KEEP), "who gives way", table);
    must(with.kind == JOIN_KEEP || next->node != joiner->node, "cancelled and chosen again", table);
}

static uint32_t digit(uint32_t *number, uint32_t base)
{
    uint32_t value = *number % base;
    *number /= base;
    return value;
}

/* With `is_brief`, nodes have equal loads and positions, no wait has ended, and a disk fits or is
 * full. */
static uint32_t list_kinds(bool is_brief, struct join_node *kinds)
{
    uint32_t count = 0;
    for (uint32_t all = 0; all < 3 * 2 * 2 * 2 * 4 * 2 * 3 * 2 * 2; all++) {
        uint32_t rest = all;
        struct join_node node = {.weight = 1};
        node.state = (enum join_state)digit(&rest, 3);
        node.is_queued = digit(&rest, 2) != 0;
        node.until_us = NOW_US + 1 - digit(&rest, 2);
        node.is_former = digit(&rest, 2) != 0;
        node.copy = (enum join_copy)digit(&rest, 4);
        node.position.lsn = digit(&rest, 2);
        node.space = (enum join_space)digit(&rest, 3);
        node.shared = digit(&rest, 2);
        node.load = digit(&rest, 2);
        bool is_detail = node.until_us == NOW_US || node.position.lsn != 0 || node.load != 0 ||
                         node.space == JOIN_SPACE_OVER;
        if ((node.state == JOIN_READY && node.until_us == NOW_US) ||
            (node.is_queued && node.state != JOIN_BUSY) ||
            (node.copy < JOIN_COPY_COMPLETE && node.position.lsn != 0) || (is_brief && is_detail))
            continue;
        kinds[count++] = node;
    }
    return count;
}

static void check_all_tables(uint32_t nodes_count, bool is_brief)
{
    static struct join_node kinds[KINDS_MAX];
    uint32_t kinds_count = list_kinds(is_brief, kinds);
    uint32_t tables = ARRAY_COUNT(chains);
    for (uint32_t i = 0; i < nodes_count; i++)
        tables *= kinds_count;
    memset(seen, 0, sizeof seen);
    for (uint32_t number = 0; number < tables; number++) {
        uint32_t rest = number;
        struct table table = {.input = chains[digit(&rest, ARRAY_COUNT(chains))]};
        table.input.now_us = NOW_US;
        table.input.nodes_count = nodes_count;
        for (uint32_t i = 0; i < nodes_count; i++) {
            table.nodes[i] = kinds[digit(&rest, kinds_count)];
            table.nodes[i].node = i + 1;
        }
        check_vacancy(&table);
        check_joiner(&table);
    }
    for (size_t kind = 0; kind < ARRAY_COUNT(seen); kind++)
        ck_assert_uint_gt(seen[kind], 0);
    (void)printf("%u tables of %u nodes\n", tables, nodes_count);
}

START_TEST(every_table_of_two_nodes_follows_the_rules)
{
    check_all_tables(2, false);
}
END_TEST

START_TEST(every_brief_table_of_three_nodes_follows_the_rules)
{
    check_all_tables(3, true);
}
END_TEST

START_TEST(load_is_relative_to_weight)
{
    struct table table = {
        .input = chains[0],
        .nodes = {{.node = 1, .load = 10, .weight = 100}, {.node = 2, .load = 20, .weight = 400}}};
    table.input.nodes_count = 2;
    ck_assert_uint_eq(decide(&table, NULL).best.node, 2);
}
END_TEST

SUITE_MAIN("plan_join", every_table_of_two_nodes_follows_the_rules,
           every_brief_table_of_three_nodes_follows_the_rules, load_is_relative_to_weight)
