#include "tests/sim/deletion/histories.h"

#include "base/buf.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/state/rows_log.h"
#include "tests/sim/deletion/orders.h"

/* The entries of one epoch. They have one head, so they do not branch. */
struct branch {
    struct origin previous; /* of the first one */
    /* The highest lsn that a replica has committed. After a split, a restart of the parent can
     * commit older entries that the child never had. */
    uint64_t committed[SIM_CHAINS_MAX];
};

/* The first replica after a restart. */
struct start {
    struct origin position;
    uint64_t former; /* the epoch of the last restart after which its node was a member, or 0 */
};

/* The maps are by chain and epoch. */
static struct {
    struct map branches;
    struct map starts;
    uint64_t former[SIM_NODES_MAX + 1][SIM_CHAINS_MAX];
} all;

void histories_init(void)
{
    map_init(&all.branches);
    map_init(&all.starts);
    memset(all.former, 0, sizeof all.former);
}

static void free_all(struct map *map)
{
    size_t cursor = 0;
    for (void *value; (value = map_next(map, &cursor, NULL)) != NULL;)
        mem_free(value);
    map_release(map);
}

void histories_release(void)
{
    free_all(&all.branches);
    free_all(&all.starts);
}

static uint64_t key_of(uint32_t chain, uint64_t epoch)
{
    return hash_bytes(slice_of(&epoch, sizeof epoch), chain);
}

/* A child has the entries of its ancestors. NULL: no entry of that epoch was written. */
static struct branch *branch_of(uint32_t chain, uint64_t epoch)
{
    for (uint32_t older = chain + 1; older-- > 0;) {
        struct branch *branch = map_get(&all.branches, key_of(older, epoch));
        if (branch != NULL && orders_is_ancestor(older, chain))
            return branch;
    }
    return NULL;
}

static const struct start *start_of(const struct restart *restart)
{
    return map_get(&all.starts, key_of(restart->chain, restart->epoch));
}

/* ---- observing ---- */

static void observe_entry(const struct kv_op *put)
{
    struct buf *value = kv_memory_value_of(put);
    struct cn_pending_row row;
    if (cn_pending_row_decode(put->key, buf_slice(value), &row) &&
        row.update.previous.epoch < row.update.origin.epoch) {
        uint64_t key = key_of(row.update.chain, row.update.origin.epoch);
        if (map_get(&all.branches, key) == NULL) {
            struct branch *branch = mem_alloc(sizeof *branch);
            *branch = (struct branch){.previous = row.update.previous};
            (void)map_put(&all.branches, key, branch);
        }
    }
    buf_unref(value);
}

static void note_committed(uint32_t chain, struct origin last)
{
    struct branch *branch;
    while ((branch = branch_of(chain, last.epoch)) != NULL && branch->committed[chain] < last.lsn) {
        for (uint32_t heir = chain; heir < SIM_CHAINS_MAX; heir++)
            if (heir == chain || orders_will_split_off(chain, heir))
                branch->committed[heir] = last.lsn;
        last = branch->previous;
    }
}

/* That need not be the position in the order: the old replicas may go on instead (R28). */
static void note_start(uint32_t node, uint32_t chain, const struct cn_chain_view *view)
{
    const struct restart *latest = NULL;
    uint32_t cursor = 0;
    for (const struct restart *restart; (restart = restarts_next_of_chain(chain, &cursor)) != NULL;)
        latest = restart->epoch <= view->epoch ? restart : latest;
    if (latest == NULL)
        return;
    if (start_of(latest) == NULL) {
        struct start *start = mem_alloc(sizeof *start);
        *start = (struct start){view->applied, all.former[node][chain]};
        (void)map_put(&all.starts, key_of(latest->chain, latest->epoch), start);
    }
    all.former[node][chain] = latest->epoch;
}

/* Only a member counts: a stale replica also applies entries that were never committed. */
static void observe_state(const struct sim_process *node, const struct kv_op *put)
{
    if (put->key.length < sizeof(uint32_t))
        return;
    uint32_t chain = bytes_get_u32(put->key.data + put->key.length - sizeof chain);
    struct cn_key key = cn_key_state(chain);
    struct cn_state_row state;
    struct cn_chain_view view;
    if (!slice_equal(put->key, cn_key_slice(&key)) || !cn_state_row_decode(put->value, &state) ||
        !cn_core_view(sim_node_core(node), chain, &view) || view.role == CN_ROLE_NONE ||
        view.role == CN_ROLE_JOINER)
        return;
    note_committed(chain, state.committed);
    note_start(node->id, chain, &view);
}

void histories_observe_batch(const struct sim_process *node, const struct kv_batch *batch)
{
    for (size_t i = 0; i < batch->count; i++) {
        const struct kv_op *op = &batch->ops[i];
        if (op->kind == KV_OP_PUT && op->family == CN_FAMILY_PENDING)
            observe_entry(op);
        else if (op->kind == KV_OP_PUT && op->family == CN_FAMILY_META)
            observe_state(node, op);
    }
}

/* ---- questions ---- */

/* The last entry before `epoch` of the history that ends at `last`. */
static struct origin rewind_to(uint32_t chain, struct origin last, uint64_t epoch)
{
    while (last.epoch >= epoch) {
        const struct branch *branch = branch_of(chain, last.epoch);
        last = branch != NULL ? branch->previous : (struct origin){0};
    }
    return last;
}

/* The last entry before `epoch` of the history with which the restart began. */
static struct origin last_before(uint32_t chain, const struct restart *restart, uint64_t epoch)
{
    const struct start *start = start_of(restart);
    return rewind_to(chain, start != NULL ? start->position : restart->position, epoch);
}

bool histories_include(uint32_t chain, struct origin last, struct origin version)
{
    last = rewind_to(chain, last, version.epoch + 1);
    return last.epoch == version.epoch && last.lsn >= version.lsn;
}

/* Whether `later` began with a complete replica of `restart` that had got no entry since. */
static bool repeats(const struct restart *later, const struct restart *restart)
{
    const struct start *first = start_of(restart);
    const struct start *second = start_of(later);
    return first != NULL && second != NULL && second->former == restart->epoch &&
           !origin_is_none(later->position) &&
           origin_compare(second->position, first->position) == 0;
}

/* Whether `later` goes on from `restart`. Only entries show that, so the restarts that repeat it
 * stand for it. */
static bool descends_from(uint32_t chain, const struct restart *later,
                          const struct restart *restart)
{
    uint32_t cursor = 0;
    const struct restart *next = restarts_next_of_chain(chain, &cursor);
    for (const struct restart *each; later != NULL && (each = next) != NULL && each <= later;) {
        next = restarts_next_of_chain(chain, &cursor);
        if (each != restart && !repeats(each, restart))
            continue;
        restart = each;
        if (each == later ||
            last_before(chain, later, next != NULL ? next->epoch : UINT64_MAX).epoch >= each->epoch)
            return true;
    }
    return false;
}

bool histories_have_lost(uint32_t chain, struct origin version, const struct restart *own,
                         const struct restart *latest)
{
    const struct branch *branch = branch_of(chain, version.epoch);
    if (branch == NULL || branch->committed[chain] < version.lsn || version.epoch >= latest->epoch)
        return false;
    /* The position of an incomplete replica says nothing about its records. */
    bool is_from_incomplete = false;
    bool has_missed_incomplete = false;
    uint32_t cursor = 0;
    const struct restart *restart;
    while ((restart = restarts_next_of_chain(chain, &cursor)) != NULL && restart <= latest) {
        if (restart->epoch <= version.epoch)
            continue;
        if (!restart->is_remembered)
            return false;
        if (origin_is_none(restart->position) && descends_from(chain, latest, restart)) {
            is_from_incomplete = true;
            has_missed_incomplete |= !descends_from(chain, own, restart);
        }
    }
    if (is_from_incomplete)
        return has_missed_incomplete;
    return origin_compare(version, last_before(chain, latest, version.epoch + 1)) > 0;
}
