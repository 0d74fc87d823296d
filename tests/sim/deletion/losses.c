#include "tests/sim/deletion/losses.h"

#include <string.h>

#include "base/buf.h"
#include "base/hash.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/format/fragment_record.h"
#include "chainnode/core/format/rows_codec.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/check/restarts.h"
#include "tests/sim/fault/fault_reads.h"

enum { REPORT_US = 3000000, CHAIN_BYTES = 4 };

struct damage {
    uint64_t known_us; /* UINT64_MAX while it has no mark */
    uint64_t batch;    /* the number of the batch with the mark */
    uint32_t disk;
};

static struct {
    struct world *world;
    uint64_t disks_us[SIM_NODES_MAX + 1]; /* the latest loss of each; 0: none */
    struct map rows;                      /* hash -> struct damage */
} all;

void losses_init(struct world *world)
{
    all.world = world;
    map_init(&all.rows);
}

void losses_release(void)
{
    size_t cursor = 0;
    for (void *damage; (damage = map_next(&all.rows, &cursor, NULL)) != NULL;)
        mem_free(damage);
    map_release(&all.rows);
    memset(&all, 0, sizeof all);
}

/* Without the chain. A fragment's mark has the same hash as the fragment. */
static uint64_t hash_of(const struct sim_process *node, unsigned family, struct slice key)
{
    return hash_bytes(slice_of(key.data + CHAIN_BYTES, key.length - CHAIN_BYTES),
                      (uint64_t)sim_node_identity(node) * CN_FAMILY_COUNT + family);
}

void losses_note_disk(const struct sim_process *node)
{
    all.disks_us[sim_node_identity(node)] = all.world->now_us;
}

void losses_note_row(const struct sim_process *node, unsigned family, struct slice key)
{
    struct damage *damage = mem_alloc(sizeof *damage);
    *damage = (struct damage){.known_us = UINT64_MAX, .disk = sim_node_identity(node)};
    mem_free(map_put(&all.rows, hash_of(node, family, key), damage));
}

static void note_mark(const struct sim_process *node, struct slice key, uint64_t batch)
{
    struct damage *damage = map_get(&all.rows, hash_of(node, CN_FAMILY_CHUNKS, key));
    if (damage != NULL && damage->known_us == UINT64_MAX) {
        damage->known_us = all.world->now_us;
        damage->batch = batch;
    }
}

void losses_note_interrupted(const struct sim_process *node, uint64_t first)
{
    size_t cursor = 0;
    for (struct damage *damage; (damage = map_next(&all.rows, &cursor, NULL)) != NULL;) {
        if (damage->known_us == UINT64_MAX || damage->disk != sim_node_identity(node) ||
            damage->batch < first)
            continue;
        world_trace(all.world, "judge: the crash of %s interrupts the write of a mark", node->name);
        damage->known_us = UINT64_MAX;
    }
}

void losses_observe_batch(const struct sim_process *node, const struct kv_batch *batch,
                          uint64_t number)
{
    for (size_t i = 0; all.rows.count > 0 && i < batch->count; i++) {
        const struct kv_op *op = &batch->ops[i];
        struct cn_chunk_name name;
        if (op->family != CN_FAMILY_META || op->kind != KV_OP_PUT)
            continue;
        if (cn_bad_key_decode(op->key, &name)) {
            struct cn_key key = cn_key_chunk(name.chain, name.upload, name.index);
            note_mark(node, cn_key_slice(&key), number);
        } else if (op->key.length == CN_SCOPE_STRIPE && bytes_get_u32(op->key.data) == CN_WANTED) {
            note_mark(node, op->key, number);
        }
    }
}

void losses_judge_alarm(const struct sim_process *node, const char *line)
{
    if (all.rows.count == 0 && !all.world->options.bad_reads && !fault_reads_have_met_sector() &&
        restarts_count() == 0 && strstr(line, "was corrupt and is replaced") != NULL)
        world_fail(all.world, "%s repairs what no fault has damaged: %s", node->name, line);
}

bool losses_have_row(const struct sim_process *node, unsigned family, struct slice key)
{
    return map_get(&all.rows, hash_of(node, family, key)) != NULL;
}

static bool is_news(const struct order *order, uint64_t known_us)
{
    return known_us == UINT64_MAX || known_us + REPORT_US > order->proposed_us;
}

bool losses_excuse(const struct order *order, const struct sim_process *node, unsigned family,
                   struct slice key)
{
    uint32_t id = sim_node_identity(node);
    if ((order->successors >> id & 1U) != 0 && all.disks_us[id] != 0 &&
        excused(EXCUSE_LATE_DISK_LOSS, is_news(order, all.disks_us[id])))
        return true;
    const struct damage *damage = map_get(&all.rows, hash_of(node, family, key));
    return damage != NULL && excused(EXCUSE_UNKNOWN_DAMAGE, is_news(order, damage->known_us));
}
