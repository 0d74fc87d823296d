#include "tests/sim/seeds.h"

#include <string.h>

#include "base/contract.h"
#include "tests/sim/event/events.h"
#include "tests/sim/workload/topic.h"

/* The large worlds. Each has a node to spare. Their seeds are in none of the pinned worlds. */
static const struct size {
    const char *shape;
    uint32_t width;
    uint32_t nodes;
    uint32_t disks_per_host;
    uint32_t first; /* its seeds leave a remainder from this one on, below `end` */
    uint32_t end;
} sizes[] = {{"4+2", 6, 7, 2, 31, 35}, {"8+2", 10, 12, 2, 35, 37}, {"12+4", 16, 18, 3, 38, 39}};

/* Seeds on which a defect was found, in the simulator or in a core: never again. */
static const uint64_t regressions[] = {
    5,      /* a master without a map spun when the watch of a client without one ran out */
    1154,   /* R37: a bucket was deleted while a removal was decided and its head had left */
    2195,   /* D11: a restarted master refused replaced masters by the identities of its snapshot */
    70265,  /* R32: a late copy of an order to remove a master was obeyed while another one was gone
             */
    260518, /* R32: a late copy of an order removed a master that had been added again */
    238991, /* R37: a head that had its row from a peer put into a bucket that was gone */
    64072,  /* D3: an order to purge that came with a copy ran before its entry was applied */
    100002790, /* D14: a dead member's last heartbeat activated the row in which it was alone */
    400003221, /* D16: leaders that followed each other fast left no mark of what was committed */
    400003475, /* a chunk in an undecided entry was deleted before a joiner had been sent it */
    3015157,   /* R28: a member that had left was named again, without what it had sent on */
    880985416, /* R37: a head that acknowledged an older map than it had got deltas of no use to it
                */
    72001376,  /* R26: a joiner kept chunks that its store did not show while it was copied to */
};

uint64_t regression_seed(size_t index)
{
    return index < ARRAY_COUNT(regressions) ? regressions[index] : 0;
}

/* They are about what happened then. */
static bool is_regression(uint64_t seed)
{
    for (size_t i = 0; i < ARRAY_COUNT(regressions); i++)
        if (regressions[i] == seed)
            return true;
    return false;
}

/* In none of the worlds that CMakeLists.txt pins. */
static bool has_snapshots(uint64_t seed)
{
    uint64_t end = topic_of_seed(seed) == &topic_transactions ? 30 : 20;
    return seed % 41 >= 10 && seed % 41 < end && !is_regression(seed);
}

/* In none of the worlds that were pinned without it. Half of them get one more node, and about half
 * keep a node to spare. */
static void choose_coding(const struct sim_options *wanted, struct sim_options *options)
{
    uint64_t seed = options->seed;
    if (wanted->coding_width == 0 && (seed % 53 < 35 || is_regression(seed)))
        return;
    if (wanted->nodes == 0 && seed / 13 % 2 == 0)
        options->nodes++;
    options->coding_width = options->nodes - (options->nodes > 3 && seed % 7 < 4 ? 1 : 0);
}

static bool choose_large(const struct sim_options *wanted, struct sim_options *options)
{
    uint64_t rest = options->seed % 97;
    for (const struct size *size = sizes; size < sizes + ARRAY_COUNT(sizes); size++) {
        bool is_chosen = wanted->shape != NULL
                             ? strcmp(wanted->shape, size->shape) == 0
                             : wanted->nodes == 0 && rest >= size->first && rest < size->end;
        if (!is_chosen)
            continue;
        options->shape = size->shape;
        options->coding_width = size->width;
        options->nodes = size->nodes;
        options->disks_per_host = size->disks_per_host;
        options->hosts = true;
    }
    return options->shape != NULL;
}

/* In none of the worlds that were pinned without them. A chain restart gives copies up by itself,
 * so no budget could be kept beside it. */
static void choose_second_faults(const struct sim_options *wanted, struct sim_options *options)
{
    uint64_t seed = options->seed;
    bool is_drawn = seed % 139 >= 87 && seed % 139 < 101 && !is_regression(seed) &&
                    wanted->events == 0 && !wanted->old_copies;
    options->second_faults = wanted->second_faults || wanted->is_unbudgeted || is_drawn;
    if (!options->second_faults)
        return;
    options->is_unbudgeted = wanted->is_unbudgeted || seed / 17 % 10 == 0;
    options->events &= ~COVERAGE_BIT(COVERAGE_RESTART_FROM);
}

bool is_large_shape(const char *shape)
{
    for (size_t i = 0; shape != NULL && i < ARRAY_COUNT(sizes); i++)
        if (strcmp(shape, sizes[i].shape) == 0)
            return true;
    return false;
}

struct sim_options choose_options(const struct sim_options *wanted, uint64_t seed, uint64_t ticks)
{
    /* The shape of the cluster follows from the seed too. */
    static const uint32_t sessions[] = {0, 0, 0, 4, 2};
    struct sim_options options = {
        .seed = seed,
        .duration_us = ticks * 1000,
        .founders = 3,
        .nodes = 3 + (uint32_t)(seed % 3),
        .clients = 2 + (uint32_t)(seed / 3 % 2),
        .chains = 2 + (uint32_t)(seed / 7 % 3),
        .replicas = seed % 5 == 0 ? 2 : 3,
        .sessions_max = sessions[seed / 11 % 5],
        .check = true,
        .check_every = wanted->check_every == 0 ? 1 : wanted->check_every,
    };
    options.is_mute = wanted->is_mute;
    options.counts_costs = wanted->counts_costs;
    options.drains = wanted->drains;
    options.donors = wanted->donors;
    options.old_copies = wanted->old_copies;
    options.stops = wanted->stops;
    options.splits = wanted->splits;
    options.versions = wanted->versions || (seed % 3 == 1 && !is_regression(seed));
    options.readers = wanted->readers;
    options.alone = wanted->alone;
    options.hosts = wanted->hosts || (seed % 67 < 21 && !is_regression(seed));
    options.topic =
        wanted->topic != NULL || is_regression(seed) ? wanted->topic : topic_of_seed(seed);
    options.short_history = options.topic != NULL && seed % 23 < 10;
    options.snapshots = wanted->snapshots || has_snapshots(seed);
    options.twins = wanted->twins || (seed + 11) % 83 < 16; /* no pinned world with transactions */
    options.events = wanted->events;
    if (wanted->events == 0 && seed % 29 < 9 && !is_regression(seed) && !wanted->old_copies)
        options.events = COVERAGE_ALL_EVENTS;
    options.corrupt_records = wanted->corrupt_records;
    options.masters = options.founders + (uint32_t)(seed / 5 % 2);
    if (wanted->masters > 0)
        options.masters = options.founders = wanted->masters;
    if (wanted->nodes > 0)
        options.nodes = wanted->nodes;
    if (wanted->clients > 0)
        options.clients = wanted->clients;
    options.narrow = wanted->narrow || (seed % 59 >= 10 && seed % 59 < 17 && !is_regression(seed));
    options.bad_reads =
        wanted->bad_reads || (seed % 79 >= 43 && seed % 79 < 56 && !is_regression(seed));
    options.overload = wanted->overload;
    if (options.overload) { /* their operators stop nodes, or move replicas */
        options.events = 0;
        options.hosts = false;
        return options;
    }
    /* In none of the worlds that were pinned without it. */
    options.swaps =
        wanted->swaps || (seed % 317 >= 169 && seed % 317 < 195 && !is_regression(seed));
    options.has_dhcp = options.swaps && seed / 2 % 2 == 1;
    choose_second_faults(wanted, &options);
    if (!choose_large(wanted, &options))
        choose_coding(wanted, &options);
    return options;
}
