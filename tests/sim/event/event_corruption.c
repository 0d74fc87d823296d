/* Corruption on several replicas at once, scrubs that find it, and the oracle of promise 7.
 *
 * A piece is a chunk or an object's record. A bit of it is flipped, it becomes unreadable, or (a
 * chunk) it vanishes. Each replica of a chain may lose pieces, but every piece stays intact on one
 * replica, so in the end all of them have to be intact everywhere. The exception are chunks of the
 * archive that are destroyed on every disk: their chains still have to be fully replicated. */
#include <string.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/contract.h"
#include "base/features.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/format/kept_key.h"
#include "chainnode/core/format/key_list.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/verify.h"
#include "chainnode/core/objects/object.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/core/state/retired_table.h"
#include "tests/lib/chunk_census.h"
#include "tests/sim/check/excuses.h"
#include "tests/sim/check/restarts.h"
#include "tests/sim/coding/coding.h"
#include "tests/sim/deletion/losses.h"
#include "tests/sim/deletion/orders.h"
#include "tests/sim/event/events.h"
#include "tests/sim/fault/faults.h"
#include "wire/admin.h"

enum {
    PIECES_MAX = 64,
    CHAIN_BYTES = 4,
    SCRUB_MAX_US = 3000000,
    LOOK_US = 3000000,
    RESTART_US = 500000
};

enum harm { HARM_FLIP, HARM_UNREADABLE, HARM_MISSING };

/* A split copies a piece to another chain, so it is known by its key without the chain. */
struct piece {
    unsigned family;
    struct cn_key key;
    struct buf *intact;
    struct buf *flipped; /* what a replica holds after HARM_FLIP */
    bool is_destroyed;   /* on every disk */
};

static struct {
    struct piece pieces[PIECES_MAX];
    uint32_t count;
} corruption;

static struct cn_key key_in(const struct piece *piece, uint32_t chain)
{
    struct cn_key key = piece->key;
    bytes_put_u32(key.bytes, chain);
    return key;
}

/* ---- looking at disks ---- */

enum copy { COPY_ABSENT, COPY_INTACT, COPY_CORRUPT, COPY_REPLACED };

static enum copy copy_in(struct kv store, const struct piece *piece, uint32_t chain)
{
    struct cn_key key = key_in(piece, chain);
    struct buf *value = NULL;
    if (kv_get(&store, piece->family, cn_key_slice(&key), &value) != ERR_OK)
        return COPY_CORRUPT;
    enum copy copy = value == NULL                                              ? COPY_ABSENT
                     : slice_equal(buf_slice(value), buf_slice(piece->intact))  ? COPY_INTACT
                     : slice_equal(buf_slice(value), buf_slice(piece->flipped)) ? COPY_CORRUPT
                                                                                : COPY_REPLACED;
    /* A chunk and its stubs replace each other. Anything else there is a placeholder (R59). */
    if (copy == COPY_REPLACED && piece->family == CN_FAMILY_CHUNKS &&
        !cn_chunk_is_intact(buf_slice(value)))
        copy = COPY_CORRUPT;
    buf_unref(value);
    return copy;
}

static enum copy copy_on(struct world *world, const struct piece *piece, uint32_t node,
                         uint32_t chain)
{
    return copy_in(kv_memory_interface(sim_node_store(world, node)), piece, chain);
}

/* A power loss would undo the repair. */
static bool is_unsynced_on(struct world *world, const struct piece *piece, uint32_t node,
                           uint32_t chain)
{
    struct kv durable = kv_memory_interface_durable(sim_node_store(world, node));
    return copy_on(world, piece, node, chain) == COPY_INTACT &&
           copy_in(durable, piece, chain) != COPY_INTACT;
}

static uint32_t count_copies(struct world *world, const struct piece *piece,
                             const struct plan_row *row, enum copy copy)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < row->members_count; i++)
        count += copy_on(world, piece, row->members[i].node, row->chain) == copy ? 1 : 0;
    return count;
}

/* A piece that is absent from all replicas was deleted; verify_replicas_equal() checks that nothing
 * names it any more. */
static bool is_bad_in(struct world *world, const struct piece *piece, const struct plan_row *row)
{
    uint32_t absent = count_copies(world, piece, row, COPY_ABSENT);
    return count_copies(world, piece, row, COPY_CORRUPT) > 0 ||
           (piece->family == CN_FAMILY_CHUNKS && absent > 0 && absent < row->members_count);
}

static void describe(struct world *world, const struct piece *piece, const struct plan_row *row,
                     struct text *text)
{
    static const char *const words[] = {"absent", "intact", "corrupt", "replaced"};
    text_append(text,
                "piece %u of chain %u (%s) is not repaired:", (unsigned)(piece - corruption.pieces),
                row->chain, piece->family == CN_FAMILY_CHUNKS ? "a chunk" : "a record");
    for (uint32_t id = 1; id <= world->options.nodes; id++)
        text_append(text, "%s %s on %s %u", id == 1 ? "" : ",",
                    words[copy_on(world, piece, id, row->chain)],
                    cm_row_has_node(row, id) ? "replica" : "node", id);
}

static bool may_be_named(struct world *world, const struct piece *chunk, const struct plan_row *row)
{
    for (uint32_t i = 0; i < row->members_count; i++) {
        struct kv store = kv_memory_interface(sim_node_store(world, row->members[i].node));
        if (chunk_census_may_name(&store, row->chain, id128_get(chunk->key.bytes + CHAIN_BYTES)))
            return true;
    }
    return false;
}

/* A restart from an incomplete replica can keep a chunk and lose its record, and an unreferenced
 * chunk is never fetched (R59). This is asked anew each time, because the record may return. */
static bool has_lost_its_record(struct world *world, const struct piece *piece,
                                const struct plan_row *row)
{
    return piece->family == CN_FAMILY_CHUNKS && chain_may_lack_chunks(row->chain) &&
           !may_be_named(world, piece, row);
}

/* ret_missing may be NULL. */
static bool find_bad_piece(struct world *world, struct text *ret_missing)
{
    const struct cm_state *state = corruption.count == 0 ? NULL : verify_leader_state(world);
    for (uint32_t i = 0; state != NULL && i < corruption.count; i++) {
        const struct piece *piece = &corruption.pieces[i];
        for (uint32_t c = 0; c < state->chain_count && !piece->is_destroyed; c++) {
            if (!is_bad_in(world, piece, &state->chains[c].active) ||
                excused(EXCUSE_UNREFERENCED_CHUNK,
                        has_lost_its_record(world, piece, &state->chains[c].active)))
                continue;
            if (ret_missing != NULL)
                describe(world, piece, &state->chains[c].active, ret_missing);
            return true;
        }
    }
    return corruption.count > 0 && state == NULL;
}

bool corruption_is_present(struct world *world)
{
    return find_bad_piece(world, NULL);
}

bool corruption_has_missing_chunks(struct world *world)
{
    const struct cm_state *state = corruption.count == 0 ? NULL : verify_leader_state(world);
    bool is_missing = false;
    for (uint32_t c = 0; state != NULL && c < state->chain_count && !is_missing; c++) {
        struct kv store =
            kv_memory_interface(sim_node_store(world, state->chains[c].active.members[0].node));
        struct cn_verifier *verifier =
            cn_verifier_new(&store, &world->cluster, c, CN_DEPTH_OBJECTS);
        bool is_done = false;
        while (!is_done && cn_verifier_step(verifier, UINT32_MAX, &is_done) == ERR_OK)
            continue;
        is_missing = is_done && cn_verifier_result(verifier)->chunks_missing > 0;
        cn_verifier_free(verifier);
    }
    return is_missing;
}

bool corruption_is_on(struct world *world, uint32_t node)
{
    for (uint32_t i = 0; i < corruption.count; i++)
        for (uint32_t c = 0; c < SIM_CHAINS_MAX && corruption.pieces[i].family == CN_FAMILY_OBJECTS;
             c++)
            if (copy_on(world, &corruption.pieces[i], node, c) == COPY_CORRUPT)
                return true;
    return false;
}

/* The history that chain-restart-from gave up may have deleted the intact copies of a chunk. */
static void write_off_lost_pieces(struct world *world)
{
    const struct cm_state *state = verify_leader_state(world);
    for (uint32_t i = 0; state != NULL && i < corruption.count; i++) {
        struct piece *piece = &corruption.pieces[i];
        for (uint32_t c = 0; c < state->chain_count && !piece->is_destroyed; c++) {
            bool is_lost =
                restarts_epoch(c) != 0 && is_bad_in(world, piece, &state->chains[c].active);
            for (uint32_t id = 1; is_lost && id <= world->options.nodes; id++)
                is_lost = copy_on(world, piece, id, c) != COPY_INTACT;
            piece->is_destroyed = is_lost;
            if (excused(EXCUSE_DELETED_DONOR, is_lost))
                restarts_note_lacking_chunks(c);
        }
    }
}

bool corruption_is_repaired(struct world *world, struct text *ret_missing)
{
    write_off_lost_pieces(world);
    return !find_bad_piece(world, ret_missing);
}

/* ---- doing harm ---- */

static bool is_known(unsigned family, struct slice key)
{
    for (uint32_t i = 0; i < corruption.count; i++) {
        struct cn_key known = key_in(&corruption.pieces[i], bytes_get_u32(key.data));
        if (corruption.pieces[i].family == family && slice_equal(cn_key_slice(&known), key))
            return true;
    }
    return false;
}

/* Of records, those with an inline value: a flip in the last byte is one that a checksum covers.
 * A node stops when an update meets a corrupt record, so those in use are spared by default. */
static bool is_candidate(const struct world *world, unsigned family, struct slice key,
                         struct slice value)
{
    struct cn_object_row row;
    struct cn_object_key name;
    if (is_known(family, key))
        return false;
    /* A node goes on without a value that lies in the value log. */
    bool is_outside = family == CN_FAMILY_OBJECTS && world->options.second_faults &&
                      !world->options.is_unbudgeted &&
                      cn_object_head_bytes(key, value, value.length) < value.length;
    if (family == CN_FAMILY_OBJECTS && !world->options.corrupt_records && !is_outside &&
        !(cn_object_key_decode(key, &name) && archive_has_key(name.name)))
        return false;
    return family == CN_FAMILY_CHUNKS ||
           (cn_object_row_decode(value, &row) && row.size > 0 && row.part_count == 0 &&
            id128_is_none(row.upload) && row.value_offset < value.length);
}

static bool is_archived_on(struct world *world, uint32_t node, struct slice key)
{
    struct kv store = kv_memory_interface(sim_node_store(world, node));
    struct cn_chunk_name name;
    struct wire_stub stub;
    return cn_chunk_name_of(key, &name) && archive_owns(name.upload) &&
           cn_chunk_form_of(&store, name, &stub) == CN_CHUNK_BYTES;
}

/* One that is intact on every replica, and has not been harmed before. With a `donor`, it is a
 * chunk of the archive that this node has too. NULL: none was found. */
static struct piece *pick_piece(struct world *world, const struct plan_row *row, unsigned family,
                                uint32_t donor)
{
    if (corruption.count == PIECES_MAX)
        return NULL;
    struct piece *piece = &corruption.pieces[corruption.count];
    *piece = (struct piece){.family = family};
    struct kv store = kv_memory_interface(sim_node_store(world, row->members[0].node));
    struct cn_key from = cn_key_chain(row->chain);
    struct cn_key to = cn_key_chain(row->chain + 1);
    struct kv_scan rows = kv_scan_begin(&store, family, cn_key_slice(&from), cn_key_slice(&to));
    uint64_t seen = 0;
    while (kv_scan_next(&rows)) {
        if (!is_candidate(world, family, rows.key, rows.value) ||
            (donor != 0 && !is_archived_on(world, donor, rows.key)) || !events_once_in(++seen))
            continue;
        memcpy(piece->key.bytes, rows.key.data, rows.key.length);
        piece->key.length = rows.key.length;
        buf_unref(piece->intact);
        piece->intact = buf_copy(rows.value);
    }
    (void)kv_scan_end(&rows); /* it ends early at an unreadable piece */
    if (piece->intact == NULL)
        return NULL;
    piece->flipped = buf_copy(buf_slice(piece->intact));
    piece->flipped->data[piece->flipped->length - 1] ^= 1;
    if (count_copies(world, piece, row, COPY_INTACT) < row->members_count ||
        (donor != 0 && copy_on(world, piece, donor, row->chain) != COPY_INTACT)) {
        buf_unref(piece->intact);
        buf_unref(piece->flipped);
        return NULL;
    }
    corruption.count++;
    return piece;
}

static void do_harm(struct world *world, const struct piece *piece, uint32_t node, uint32_t chain)
{
    static const char *const words[] = {"has a flipped bit", "is unreadable", "is missing"};
    struct kv_memory *store = sim_node_store(world, node);
    struct cn_key key = key_in(piece, chain);
    enum harm worst = piece->family == CN_FAMILY_CHUNKS ? HARM_MISSING
                      : world->options.corrupt_records  ? HARM_UNREADABLE
                                                        : HARM_FLIP;
    enum harm harm = (enum harm)events_draw(HARM_FLIP, worst);
    struct slice intact = buf_slice(piece->intact);
    if (piece->family == CN_FAMILY_OBJECTS &&
        cn_object_head_bytes(cn_key_slice(&key), intact, intact.length) < intact.length)
        harm = HARM_UNREADABLE; /* the value log notices every flipped bit */
    bool was_there = harm == HARM_FLIP ? kv_memory_corrupt(store, piece->family, cn_key_slice(&key),
                                                           8 * (piece->intact->length - 1))
                     : harm == HARM_UNREADABLE
                         ? kv_memory_damage(store, piece->family, cn_key_slice(&key))
                         : kv_memory_lose(store, piece->family, cn_key_slice(&key));
    if (!was_there)
        return;
    if (harm == HARM_UNREADABLE)
        fault_second_note_sector(process_find(world, SIM_NODE, node));
    losses_note_row(process_find(world, SIM_NODE, node), piece->family, cn_key_slice(&key));
    world_trace(world, "event: piece %u of chain %u (family %u, upload %016llx) %s on node%u",
                (unsigned)(piece - corruption.pieces), chain, piece->family,
                (unsigned long long)bytes_get_u64(key.bytes + CHAIN_BYTES + 8), words[harm], node);
}

static void destroy(struct world *world, struct piece *piece)
{
    piece->is_destroyed = true;
    archive_note_destroyed(id128_get(piece->key.bytes + CHAIN_BYTES));
    for (uint32_t id = 1; id <= world->options.nodes; id++)
        for (uint32_t chain = 0; chain < SIM_CHAINS_MAX; chain++)
            do_harm(world, piece, id, chain);
}

/* The replica at `spared` keeps the piece intact. */
static bool harm_chunk(struct world *world, const struct plan_row *row, uint32_t spared)
{
    struct piece *piece = pick_piece(world, row, CN_FAMILY_CHUNKS, 0);
    if (piece == NULL)
        return false;
    if (archive_owns(id128_get(piece->key.bytes + CHAIN_BYTES)) && events_once_in(12)) {
        destroy(world, piece);
        return true;
    }
    for (uint32_t i = 1; i < row->members_count; i++)
        if (i == 1 || events_once_in(2))
            do_harm(world, piece, row->members[(spared + i) % row->members_count].node, row->chain);
    return true;
}

static bool harm_record(struct world *world, const struct plan_row *row, uint32_t spared)
{
    const struct piece *piece = pick_piece(world, row, CN_FAMILY_OBJECTS, 0);
    for (uint32_t i = 1; piece != NULL && i < row->members_count; i++)
        if (i == 1 || events_once_in(2))
            do_harm(world, piece, row->members[(spared + i) % row->members_count].node, row->chain);
    return piece != NULL;
}

/* ---- the event ---- */

static void scrub(struct world *world, void *subject, uint64_t number)
{
    (void)world;
    (void)number;
    sim_node_scrub(subject);
}

void corruption_scrub_all(struct world *world)
{
    for (uint32_t id = 1; id <= world->options.nodes; id++)
        sim_node_scrub(process_find(world, SIM_NODE, id));
}

bool corruption_is_superseded(struct world *world, const struct plan_row *row)
{
    for (uint32_t id = 1; id <= world->options.nodes; id++) {
        struct sim_process *node = process_find(world, SIM_NODE, id);
        struct cn_chain_view view;
        if (sim_node_core(node) != NULL && cn_core_view(sim_node_core(node), row->chain, &view) &&
            view.epoch > row->epoch)
            return true;
    }
    return false;
}

/* The replica that is spared must not be about to leave or to lose its disk: nothing could know
 * then that it has the last intact copy. */
static bool is_steady(struct world *world, const struct cm_chain *chain)
{
    const struct plan_row *row = &chain->active;
    if (chain->has_decided || row->joiner.node != 0 || row->members_count < 2 ||
        row->members_count > world->options.replicas || corruption_is_superseded(world, row))
        return false;
    for (uint32_t i = 0; i < row->members_count; i++) {
        const struct sim_process *node = process_find(world, SIM_NODE, row->members[i].node);
        if (node->is_retired || disk_has_failed(sim_node_disk(node)))
            return false;
    }
    return true;
}

bool corruption_spare_only(const struct sim_process *keeper, uint32_t chain)
{
    struct world *world = keeper->world;
    const struct cm_state *state = verify_leader_state(world);
    if (state->chains_wanted != 0 || !is_steady(world, &state->chains[chain]))
        return false;
    const struct piece *piece =
        pick_piece(world, &state->chains[chain].active, CN_FAMILY_CHUNKS, keeper->id);
    if (piece == NULL)
        return false;
    world_trace(world, "event: only the old copy on %s keeps a chunk", keeper->name);
    for (uint32_t id = 1; id <= world->options.nodes; id++)
        if (id != keeper->id)
            do_harm(world, piece, id, chain);
    return true;
}

/* ---- during a repair ---- */

static bool is_archived(const struct piece *piece)
{
    struct cn_object_key name;
    return piece->family == CN_FAMILY_CHUNKS
               ? archive_owns(id128_get(piece->key.bytes + CHAIN_BYTES))
               : cn_object_key_decode(cn_key_slice(&piece->key), &name) &&
                     archive_has_key(name.name);
}

/* The budget: whether the node has the piece intact on a disk that will return. A stale replica
 * counts while its chain is short, since no order can delete it then (R146), and only for what is
 * never replaced. A joiner would drop a chunk that has vanished from its source (limitations.md).
 */
static bool can_keep(struct world *world, const struct piece *piece, const struct cm_state *state,
                     uint32_t chain, uint32_t id)
{
    const struct plan_row *row = &state->chains[chain].active;
    const struct sim_process *node = process_find(world, SIM_NODE, id);
    const struct cm_node *known = cm_state_node(state, id);
    if (known == NULL || node->is_retired || !sim_node_has_disk(node, &known->disk) ||
        copy_on(world, piece, id, chain) != COPY_INTACT)
        return false;
    const struct wire_retired copy = {WIRE_RETIRED_REPLICA, chain, 0, 0};
    return cm_row_has_node(row, id) ||
           (row->joiner.node != id && row->members_count < world->options.replicas &&
            is_archived(piece) && !cm_retired_is_ordered(state, known, &copy));
}

/* A record that a write has replaced may live on under another key, for a snapshot (R89). */
static bool find_kept(struct kv store, const struct piece *piece, uint32_t chain,
                      struct cn_key *ret_key)
{
    struct cn_object_row row;
    struct cn_object_row kept;
    struct cn_key key = key_in(piece, chain);
    if (piece->family != CN_FAMILY_OBJECTS || !cn_object_row_decode(buf_slice(piece->intact), &row))
        return false;
    struct cn_key from = cn_key_kept(cn_key_slice(&key), row.version);
    struct cn_key to = cn_key_kept(cn_key_slice(&key), CN_ENDED_LAST);
    struct kv_scan rows =
        kv_scan_heads(&store, piece->family, cn_key_slice(&from), cn_key_slice(&to));
    bool is_found = kv_scan_next(&rows) && (!cn_object_row_decode(rows.value, &kept) ||
                                            origin_compare(kept.version, row.version) == 0);
    if (is_found)
        cn_key_set(ret_key, rows.key);
    kv_scan_abandon(&rows);
    return is_found;
}

static bool has_intact_record(struct kv store, const struct cn_key *key)
{
    struct buf *row = NULL;
    struct cn_object_state state = {0};
    bool is_intact = kv_get(&store, CN_FAMILY_OBJECTS, cn_key_slice(key), &row) == ERR_OK &&
                     row != NULL && cn_object_state_of_row(row, &state) &&
                     !cn_object_state_is_corrupt(&state);
    cn_object_state_release(&state);
    return is_intact;
}

static bool can_spare_kept_copy(const struct sim_process *node, const struct piece *piece,
                                const struct plan_row *row)
{
    bool is_bad = false;
    for (uint32_t i = 0; i < row->members_count; i++) {
        struct kv_memory *store = sim_node_store(node->world, row->members[i].node);
        struct cn_key key;
        if (!find_kept(kv_memory_interface(store), piece, row->chain, &key))
            continue;
        if (!has_intact_record(kv_memory_interface(store), &key) ||
            !has_intact_record(kv_memory_interface_durable(store), &key))
            is_bad = true;
        else if (row->members[i].node != node->id)
            return true;
    }
    return !is_bad;
}

bool corruption_can_spare(const struct sim_process *node)
{
    struct world *world = node->world;
    const struct cm_state *state = verify_leader_state(world);
    for (uint32_t i = 0; i < corruption.count; i++) {
        const struct piece *piece = &corruption.pieces[i];
        for (uint32_t c = 0; c < state->chain_count && !piece->is_destroyed; c++) {
            const struct plan_row *row = &state->chains[c].active;
            bool has_vanished =
                piece->family == CN_FAMILY_CHUNKS &&
                count_copies(world, piece, row, COPY_ABSENT) == row->members_count &&
                copy_on(world, piece, node->id, c) == COPY_INTACT &&
                may_be_named(world, piece, row);
            bool is_kept = !has_vanished && !is_bad_in(world, piece, row);
            for (uint32_t at = 0; at < row->members_count && is_kept; at++)
                is_kept = !is_unsynced_on(world, piece, row->members[at].node, c);
            for (uint32_t id = 1; id <= world->options.nodes && !is_kept; id++)
                is_kept = id != node->id && can_keep(world, piece, state, c, id) &&
                          !is_unsynced_on(world, piece, id, c);
            if (!is_kept || !can_spare_kept_copy(node, piece, row))
                return false;
        }
    }
    return true;
}

bool corruption_strike_again(struct world *world, uint32_t chain)
{
    const struct cm_state *state = verify_leader_state(world);
    const struct plan_row *row = &state->chains[chain].active;
    if (state->features < FEATURES_REPAIR || state->chains_wanted != 0 ||
        row->members_count > world->options.replicas || corruption_is_superseded(world, row))
        return false;
    struct piece *piece =
        pick_piece(world, row, events_once_in(2) ? CN_FAMILY_OBJECTS : CN_FAMILY_CHUNKS, 0);
    if (piece == NULL)
        return false;
    if (world->options.is_unbudgeted && is_archived(piece)) {
        piece->is_destroyed = true;
        for (uint32_t id = 1; id <= world->options.nodes; id++)
            if (!events_once_in(8))
                do_harm(world, piece, id, chain);
        return true;
    }
    uint32_t keeper = 0;
    uint64_t seen = 0;
    for (uint32_t id = 1; id <= world->options.nodes; id++)
        if (can_keep(world, piece, state, chain, id) && events_once_in(++seen))
            keeper = id;
    for (uint32_t i = 0; keeper != 0 && i < row->members_count; i++)
        if (row->members[i].node != keeper && !events_once_in(4))
            do_harm(world, piece, row->members[i].node, chain);
    return keeper != 0;
}

bool corruption_is_reported(struct world *world, uint32_t chain)
{
    bool is_reported = false;
    for (uint32_t id = 1; id <= world->options.nodes && !is_reported; id++) {
        const struct cn_core *core = sim_node_core(process_find(world, SIM_NODE, id));
        struct cn_chain_view view;
        is_reported = core != NULL && cn_core_view(core, chain, &view) &&
                      view.role != CN_ROLE_NONE && (view.is_damaged || view.has_bad_chunks);
    }
    return is_reported;
}

bool corruption_has_struck(void)
{
    return corruption.count > 0;
}

static bool begin(struct world *world)
{
    const struct cm_state *state = verify_leader_state(world);
    if (state == NULL || state->features < FEATURES_REPAIR || state->chain_count == 0)
        return false;
    const struct cm_chain *chain = &state->chains[events_draw(0, state->chain_count - 1)];
    const struct plan_row *row = &chain->active;
    if (!is_steady(world, chain))
        return false;
    /* Each round spares the next replica, so that often none of them is free of corruption. */
    uint32_t spared = (uint32_t)events_draw(0, row->members_count - 1);
    bool has_harmed = false;
    for (uint64_t rounds = events_draw(1, 4); rounds > 0; rounds--, spared++) {
        /* A replica cannot lack a record that only the history which was given up still has. */
        bool is_record = !events_include(COVERAGE_RESTART_FROM) && events_once_in(3);
        has_harmed |= is_record ? harm_record(world, row, spared) : harm_chunk(world, row, spared);
    }
    has_harmed |= coding_corrupt_fragments(world);
    if (!has_harmed)
        return false;
    events_note(COVERAGE_CORRUPTION);
    for (uint32_t id = 1; id <= world->options.nodes; id++)
        if (events_once_in(2))
            world_plan(world, events_draw(1, SCRUB_MAX_US), scrub,
                       process_find(world, SIM_NODE, id), 0);
    return true;
}

/* ---- the operator ---- */

static void answered(void *context, const struct cl_effect *done)
{
    world_trace(context, "event: lost records are given up: %s", err_name(done->result.err));
}

/* Every record stays intact somewhere, so a replica may call some lost for one reason only: as the
 * last one it had to apply an entry over a corrupt record. Then the operator restarts the chain. */
static void restart_if_tainted(struct world *world, const struct plan_row *row)
{
    uint32_t head = row->members[0].node;
    const struct cn_core *core = sim_node_core(process_find(world, SIM_NODE, head));
    struct cn_chain_view view;
    if (core == NULL || !cn_core_view(core, row->chain, &view) || view.role != CN_ROLE_SINGLE ||
        !view.is_tainted || !view.has_lost)
        return;
    excuse_use(EXCUSE_RESTART_TAINTED);
    events_submit(
        (struct cl_submit){
            .kind = CL_OP_ADMIN, .admin_op = WIRE_ADMIN_CHAIN_FORGET, .a = row->chain, .b = head},
        answered, world);
}

static void look_for_lost_records(struct world *world, void *subject, uint64_t number)
{
    (void)subject;
    (void)number;
    const struct cm_state *state = verify_leader_state(world);
    for (uint32_t c = 0; state != NULL && c < state->chain_count; c++)
        restart_if_tainted(world, &state->chains[c].active);
    world_plan(world, LOOK_US, look_for_lost_records, NULL, 0);
}

static void init(struct world *world)
{
    if (world->options.corrupt_records)
        world_plan(world, LOOK_US, look_for_lost_records, NULL, 0);
}

static bool is_over(struct world *world)
{
    return !corruption_is_present(world);
}

static void release(void)
{
    for (uint32_t i = 0; i < corruption.count; i++) {
        buf_unref(corruption.pieces[i].intact);
        buf_unref(corruption.pieces[i].flipped);
    }
    corruption.count = 0;
}

const struct event_kind event_corruption = {
    .begin = begin, .is_over = is_over, .init = init, .release = release};
