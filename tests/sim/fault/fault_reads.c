/* An unreadable sector takes a few neighbouring records of one family, and the key space between
 * them: gets and walks there are ERR_CORRUPT, as a real store reports EIO. The simulator has no
 * rebuild, so the sector becomes readable after some seconds. The other failures hit one read. */
#include "tests/sim/fault/fault_reads.h"

#include "base/contract.h"
#include "chainnode/core/chunks/references.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/types/cn_internal.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/check/restarts.h"
#include "tests/sim/coding/coding.h"
#include "tests/sim/fault/faults.h"

enum { SECTOR_RECORDS_MAX = 8, READS_BEFORE_MAX = 300 };
enum { OWNERLESS_MAX = 1024 };

struct ownerless {
    struct id128 upload;
    uint32_t stale_node;  /* whose stale replica replaced the owner */
    uint64_t stale_epoch; /* of the last entry of that stale replica */
};

static struct {
    const struct sim_process *sector_node; /* NULL: there is no sector */
    unsigned family;
    struct cn_key first;
    struct cn_key last;
    struct {
        uint64_t sector_count;
        uint64_t countdown; /* to the read that fails; 0: none does */
        enum err err;
        bool has_failed;
    } nodes[SIM_NODES_MAX + 1];
    struct ownerless ownerless[OWNERLESS_MAX]; /* see fault_reads_has_lost_owner */
    uint32_t ownerless_count;
} reads;

/* ---- records that are replaced unread ---- */

static bool is_restarted_from(uint32_t chain, const struct ownerless *item)
{
    uint32_t cursor = 0;
    for (const struct restart *restart; (restart = restarts_next_of_chain(chain, &cursor)) != NULL;)
        if (restart->epoch > item->stale_epoch && (restart->nodes & 1U << item->stale_node) != 0)
            return true;
    return false;
}

bool fault_reads_has_lost_owner(uint32_t chain, struct id128 upload)
{
    for (uint32_t i = 0; i < reads.ownerless_count; i++) {
        const struct ownerless *item = &reads.ownerless[i];
        if (id128_equal(item->upload, upload) &&
            excused(EXCUSE_OWNERLESS_CHUNK, is_restarted_from(chain, item)))
            return true;
    }
    return false;
}

static bool is_noted(const struct ownerless *item)
{
    for (uint32_t i = 0; i < reads.ownerless_count; i++) {
        const struct ownerless *other = &reads.ownerless[i];
        if (id128_equal(other->upload, item->upload) && other->stale_node == item->stale_node &&
            other->stale_epoch == item->stale_epoch)
            return true;
    }
    return false;
}

/* The sector has failed the node's read of this key. */
static void note_if_skipped(const struct fault_reader *reader, unsigned family, struct slice key)
{
    const struct cn_core *core = sim_node_core(reader->node);
    struct cn_chain_view view;
    if (core == NULL || !core->may_skip || !cn_core_view(core, core->updated_chain, &view) ||
        view.role != CN_ROLE_NONE)
        return;
    struct ownerless item = {.stale_node = reader->node->id, .stale_epoch = view.applied.epoch};
    struct buf *value = NULL;
    struct cn_references references;
    struct cn_reference reference;
    if (kv_get(&reader->inner, family, key, &value) != ERR_OK || value == NULL)
        return;
    bool is_decoded = cn_references_of_record(family, key, buf_slice(value), &references);
    while (is_decoded && cn_references_next(&references, &reference)) {
        item.upload = reference.upload;
        if (is_noted(&item))
            continue;
        PRE(reads.ownerless_count < OWNERLESS_MAX);
        reads.ownerless[reads.ownerless_count++] = item;
        world_trace(reader->node->world,
                    "%s: applies an entry over the unreadable owner of upload %016llx%016llx",
                    reader->node->name, (unsigned long long)reference.upload.high,
                    (unsigned long long)reference.upload.low);
    }
    buf_unref(value);
}

/* ---- the store ---- */

struct kv_iterator {
    const struct fault_reader *reader;
    struct kv_iterator *inner;
    unsigned family;
    struct buf *at; /* the lowest key that the walk has not passed, or the last one that it has */
    struct buf *to;
    enum err err;
};

/* Of a read that covers the keys from `first` to `last`; NULL is no end. */
static enum err inject(const struct fault_reader *reader, unsigned family, struct slice first,
                       const struct slice *last)
{
    uint32_t id = reader->node->id;
    if (reads.nodes[id].countdown > 0 && --reads.nodes[id].countdown == 0) {
        world_trace(reader->node->world, "fault: a read of %s fails with %s", reader->node->name,
                    err_name(reads.nodes[id].err));
        reads.nodes[id].has_failed = true;
        return reads.nodes[id].err;
    }
    if (reader->node != reads.sector_node || family != reads.family ||
        slice_compare(first, cn_key_slice(&reads.last)) > 0 ||
        (last != NULL && slice_compare(*last, cn_key_slice(&reads.first)) < 0))
        return ERR_OK;
    reads.nodes[id].sector_count++;
    return ERR_CORRUPT;
}

static enum err get(void *context, unsigned family, struct slice key, struct buf **ret_value)
{
    const struct fault_reader *reader = context;
    enum err err = inject(reader, family, key, &key);
    if (err == ERR_CORRUPT)
        note_if_skipped(reader, family, key);
    return err != ERR_OK ? err
                         : reader->inner.ops->get(reader->inner.context, family, key, ret_value);
}

static enum err get_head(void *context, unsigned family, struct slice key, struct buf **ret_head,
                         struct kv_rest *ret_rest)
{
    const struct fault_reader *reader = context;
    enum err err = inject(reader, family, key, &key);
    if (err == ERR_CORRUPT)
        note_if_skipped(reader, family, key);
    return err != ERR_OK ? err
                         : reader->inner.ops->get_head(reader->inner.context, family, key, ret_head,
                                                       ret_rest);
}

static enum err has_last(void *context, unsigned family, struct slice from, struct slice to,
                         bool *ret_has)
{
    const struct fault_reader *reader = context;
    enum err err = inject(reader, family, from, &to);
    return err != ERR_OK
               ? err
               : reader->inner.ops->has_last(reader->inner.context, family, from, to, ret_has);
}

static struct kv_iterator *open_walk(const struct fault_reader *reader, unsigned family,
                                     struct slice from, struct slice to, struct kv_iterator *inner)
{
    struct kv_iterator *walk = mem_alloc(sizeof *walk);
    *walk = (struct kv_iterator){reader, inner, family, buf_copy(from), buf_copy(to), ERR_OK};
    return walk;
}

static struct kv_iterator *iterate(void *context, unsigned family, struct slice from,
                                   struct slice to)
{
    const struct fault_reader *reader = context;
    return open_walk(reader, family, from, to, kv_iterate(&reader->inner, family, from, to));
}

static struct kv_iterator *iterate_keys(void *context, unsigned family, struct slice from,
                                        struct slice to)
{
    const struct fault_reader *reader = context;
    return open_walk(reader, family, from, to, kv_iterate_keys(&reader->inner, family, from, to));
}

static struct kv_iterator *iterate_heads(void *context, unsigned family, struct slice from,
                                         struct slice to)
{
    const struct fault_reader *reader = context;
    return open_walk(reader, family, from, to, kv_iterate_heads(&reader->inner, family, from, to));
}

static void move_to(struct kv_iterator *walk, struct slice key)
{
    buf_unref(walk->at);
    walk->at = buf_copy(key);
}

static bool next(struct kv_iterator *walk, struct slice *ret_key, struct slice *ret_value)
{
    const struct kv_ops *ops = walk->reader->inner.ops;
    if (walk->err != ERR_OK)
        return false;
    bool has_record = ops->iterator_next(walk->inner, ret_key, ret_value);
    if (!has_record && ops->iterator_err(walk->inner) != ERR_OK)
        return false;
    const struct slice last = has_record ? *ret_key : buf_slice(walk->to);
    walk->err =
        inject(walk->reader, walk->family, buf_slice(walk->at), last.length == 0 ? NULL : &last);
    if (has_record)
        move_to(walk, *ret_key);
    return has_record && walk->err == ERR_OK;
}

static void seek(struct kv_iterator *walk, struct slice key)
{
    move_to(walk, key);
    walk->reader->inner.ops->iterator_seek(walk->inner, key);
}

static enum err error_of(struct kv_iterator *walk)
{
    return walk->err != ERR_OK ? walk->err : walk->reader->inner.ops->iterator_err(walk->inner);
}

static bool pass_damaged(struct kv_iterator *walk, struct slice *ret_key)
{
    return kv_iterator_pass_damaged(&walk->reader->inner, walk->inner, ret_key);
}

static struct kv_rest rest_of(struct kv_iterator *walk)
{
    return kv_iterator_rest(&walk->reader->inner, walk->inner);
}

static void free_walk(struct kv_iterator *walk)
{
    if (walk == NULL)
        return;
    walk->reader->inner.ops->iterator_free(walk->inner);
    buf_unref(walk->at);
    buf_unref(walk->to);
    mem_free(walk);
}

struct kv fault_reader_init(struct fault_reader *reader, const struct sim_process *node,
                            struct kv_memory *store)
{
    static const struct kv_ops ops = {.get = get,
                                      .get_head = get_head,
                                      .has_last = has_last,
                                      .iterate = iterate,
                                      .iterate_keys = iterate_keys,
                                      .iterate_heads = iterate_heads,
                                      .iterator_next = next,
                                      .iterator_seek = seek,
                                      .iterator_err = error_of,
                                      .iterator_pass_damaged = pass_damaged,
                                      .iterator_rest = rest_of,
                                      .iterator_free = free_walk};
    *reader = (struct fault_reader){.node = node, .inner = kv_memory_interface_lazy(store)};
    return node->world->options.bad_reads || node->world->options.second_faults
               ? (struct kv){.ops = &ops, .context = reader}
               : reader->inner;
}

uint64_t fault_reads_sector_count(const struct sim_process *node)
{
    return reads.nodes[node->id].sector_count;
}

bool fault_reads_have_met_sector(void)
{
    bool has_met = false;
    for (unsigned id = 0; id <= SIM_NODES_MAX; id++)
        has_met = has_met || reads.nodes[id].sector_count > 0;
    return has_met;
}

bool fault_reads_take_failure(const struct sim_process *node)
{
    bool has_failed = reads.nodes[node->id].has_failed;
    reads.nodes[node->id].has_failed = false;
    return excused(EXCUSE_STOP_AT_FAILED_READ, has_failed);
}

/* ---- the faults ---- */

static void heal_sector(struct world *world, void *subject, uint64_t number)
{
    (void)number;
    const struct sim_process *node = subject;
    world_trace(world, "heal: the sector of %s is readable", node->name);
    reads.sector_node = NULL;
}

void fault_reads_spoil_sector(struct sim_process *node)
{
    struct world *world = node->world;
    static const unsigned families[] = {CN_FAMILY_OBJECTS, CN_FAMILY_OBJECTS, CN_FAMILY_CHUNKS,
                                        CN_FAMILY_MULTI};
    struct kv_memory *store = sim_node_store(world, node->id);
    unsigned family = families[world_draw(world, 0, ARRAY_COUNT(families) - 1)];
    size_t count = kv_memory_count(store, family);
    if (count == 0 || reads.sector_node != NULL ||
        (!world->options.second_faults && !verify_is_whole(world)))
        return;
    uint64_t first = world_draw(world, 0, count - 1);
    uint64_t end = first + world_draw(world, 1, SECTOR_RECORDS_MAX);
    const struct kv kv = kv_memory_interface_lazy(store);
    const struct slice none = slice_of(NULL, 0);
    struct kv_scan keys = {.kv = &kv, .iterator = kv_iterate_keys(&kv, family, none, none)};
    uint64_t seen = 0;
    for (; seen < end && kv_scan_next(&keys); seen++) {
        if (seen == first)
            cn_key_set(&reads.first, keys.key);
        cn_key_set(&reads.last, keys.key);
    }
    kv_scan_abandon(&keys);
    if (seen <= first)
        return;
    reads.sector_node = node;
    reads.family = family;
    fault_second_note_sector(node);
    world_trace(world, "fault: %s has an unreadable sector with %u records of family %u",
                node->name, (unsigned)(seen - first), family);
    if (family == CN_FAMILY_CHUNKS)
        stripes_note_hidden_records();
    world_plan(world, world_draw(world, 500000, 4000000), heal_sector, node, 0);
}

static void next_fault(struct world *world, void *subject, uint64_t number)
{
    static const enum err errs[] = {ERR_IO, ERR_SHORTAGE, ERR_ACCESS};
    (void)subject;
    (void)number;
    if (faults.world != world || faults.is_over)
        return;
    struct sim_process *node = fault_pick(world, SIM_NODE);
    if (world_once_in(world, 3)) {
        reads.nodes[node->id].countdown = world_draw(world, 1, READS_BEFORE_MAX);
        reads.nodes[node->id].err = errs[world_draw(world, 0, ARRAY_COUNT(errs) - 1)];
    } else {
        fault_reads_spoil_sector(node);
    }
    world_plan(world, world_draw(world, 100000, 1000000), next_fault, NULL, 0);
}

void fault_reads_begin(struct world *world)
{
    memset(&reads, 0, sizeof reads);
    if (world->options.bad_reads)
        world_plan(world, world_draw(world, 100000, 1000000), next_fault, NULL, 0);
}

void fault_reads_end(void)
{
    reads.sector_node = NULL;
    for (unsigned id = 0; id <= SIM_NODES_MAX; id++)
        reads.nodes[id].countdown = 0;
}
