/* What an operator orders, and waits for. */
#include <stdio.h>
#include <string.h>

#include "base/system/clock.h"
#include "tools/chaos/host/command.h"
#include "tools/chaos/rig/rig.h"
#include "tools/shared/cluster_view.h"

enum { PATIENCE_US = 120000000, TRY_US = 200000, DRAIN_IN_PAIR_US = 10000000, WORDS_MAX = 12 };

/* An election, or a change that is still under way, refuses an order for a moment. */
bool rig_insist(struct rig *rig, bool (*attempt)(struct rig *rig, const struct host *host),
                const struct host *host, const char *what)
{
    bool is_done = attempt(rig, host);
    if (!is_done)
        rig_strike_beside(rig); /* its time is not the order's */
    uint64_t until_us = clock_monotonic_us() + PATIENCE_US;
    while (!is_done && clock_monotonic_us() < until_us) {
        rig_start_missing(rig);
        if (!rig_wait(rig, TRY_US))
            return false;
        is_done = attempt(rig, host);
    }
    return rig_expect(rig, PROMISE_ORDERS, is_done, "%s was not %s within two minutes", host->name,
                      what);
}

bool rig_until(struct rig *rig, uint64_t limit_us, bool (*holds)(struct rig *rig, void *context),
               void *context)
{
    uint64_t until_us = clock_monotonic_us() + limit_us;
    while (!holds(rig, context)) {
        rig_start_missing(rig);
        if (clock_monotonic_us() > until_us || !rig_wait(rig, TRY_US))
            return false;
    }
    return true;
}

int rig_command(struct rig *rig, const char *const *words, struct text *output)
{
    const char *arguments[WORDS_MAX + 4] = {rig->catena};
    size_t count = 0;
    for (; count < WORDS_MAX && words[count] != NULL; count++)
        arguments[1 + count] = words[count];
    arguments[1 + count] = "--masters";
    arguments[2 + count] = rig->masters;
    return command_capture(arguments, slice_of_text(""), output);
}

bool rig_command_succeeds(struct rig *rig, void *words)
{
    struct text output = {0};
    int status = rig_command(rig, words, &output);
    text_release(&output);
    return status == 0;
}

void rig_keep_status(struct rig *rig, const char *reason)
{
    char path[HOST_PATH_BYTES + 16];
    struct text status;
    text_init(&status);
    if (command_is_in(rig->bin, "catena") && !atomic_load(&rig->is_stopping))
        (void)rig_command(rig, (const char *[]){"status", "-c", "--timeout", "3", NULL}, &status);
    FILE *file = fopen(text_format(path, sizeof path, "%s/status.log", rig->dir), "ae");
    if (file != NULL) {
        (void)fprintf(file, "== %llu ms since 1970: %s\n%s\n", (unsigned long long)clock_wall_ms(),
                      reason, text_cstr(&status));
        (void)fclose(file);
    }
    text_release(&status);
}

bool rig_lists(struct rig *rig, const struct host *host, bool as_member)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    if (cluster == NULL || !view_health(cluster).has_leader)
        return false;
    bool is_member = (host->kind == HOST_MASTER && view_master(cluster, host->id) != NULL) ||
                     (host->kind == HOST_NODE && view_node(cluster, host->id) != NULL);
    return is_member == as_member;
}

static bool drain(struct rig *rig, const struct host *node)
{
    return catena_admin_node_drain(rig->client, node->id) == CATENA_OK;
}

static bool is_drained(struct rig *rig, const struct host *node)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    bool is_done = false;
    if (cluster == NULL)
        return false;
    if (cluster->drain_count == 0 && rig->is_pair_of_events)
        (void)drain(rig, node); /* masters that were restored meanwhile do not know of it */
    for (size_t i = 0; i < cluster->drain_count; i++)
        is_done = is_done || (cluster->drains[i].node == node->id &&
                              cluster->drains[i].chains == 0 && cluster->drain_slots[i] == 0);
    return is_done;
}

bool rig_drain(struct rig *rig, const struct host *node)
{
    rig_defer_beside(rig, true);
    bool is_ordered = rig_insist(rig, drain, node, "told to drain");
    rig_defer_beside(rig, false);
    if (!is_ordered || !rig->is_beside)
        return is_ordered && rig_insist(rig, is_drained, node, "drained");
    /* The first fault may keep it from finishing: a full disk takes no new replica. */
    uint64_t until_us = clock_monotonic_us() + DRAIN_IN_PAIR_US;
    while (!is_drained(rig, node) && clock_monotonic_us() < until_us && rig_wait(rig, TRY_US))
        rig_start_missing(rig);
    return true;
}

static bool forget(struct rig *rig, const struct host *node)
{
    return catena_admin_node_remove(rig->client, node->id) == CATENA_OK ||
           rig_lists(rig, node, false);
}

/* Whether it is a whole member of some chain. */
static bool has_chains(struct rig *rig, const struct host *node)
{
    const struct catena_cluster *cluster = rig_ask(rig);
    for (size_t i = 0; cluster != NULL && i < cluster->chain_count; i++) {
        const struct catena_chain *chain = &cluster->chains[i];
        for (size_t m = 0; m < chain->member_count; m++) {
            if (chain->members[m].node == node->id && strcmp(chain->members[m].role, "joiner") != 0)
                return true;
        }
    }
    return false;
}

static bool is_all_there(struct rig *rig, const struct host *node)
{
    (void)node;
    return rig_becomes_whole(rig, 0, 0);
}

void rig_replace_node(struct rig *rig, struct host *node)
{
    rig_strike_beside(rig); /* it might lose the disks that are left */
    (void)rig_insist(rig, is_all_there, node, "in a whole cluster");
    rig_take_away(rig, node);
    bool is_forgotten = rig_insist(rig, forget, node, "removed");
    node->is_taken_away = false;
    rig_start(rig, node);
    if (is_forgotten)
        (void)rig_insist(rig, has_chains, node, "given any chain");
}
