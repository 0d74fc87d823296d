#include "chainnode/io/corruption.h"

#include "base/contract.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/io/scrub_set_aside.h"

static const char chunks_text[] = "chunks fail their checksum";

void corruption_init(struct corruption *corruption)
{
    int failure = pthread_mutex_init(&corruption->mutex, NULL);
    PRE(failure == 0);
    atomic_init(&corruption->count, 0);
}

bool corruption_post(struct node *node, uint64_t conn, const struct wire_chunk_get *get)
{
    struct corruption *corruption = &node->corruption;
    (void)pthread_mutex_lock(&corruption->mutex);
    bool has_room = atomic_load(&corruption->count) < CORRUPTION_QUEUE;
    if (has_room)
        corruption->reads[atomic_fetch_add(&corruption->count, 1)] =
            (struct corrupt_read){.conn = conn, .get = *get};
    (void)pthread_mutex_unlock(&corruption->mutex);
    transport_wake(node->transport);
    return has_room;
}

static struct cn_chain_view view_of(const struct node *node, uint32_t chain)
{
    struct cn_chain_view view = {0};
    (void)cn_core_view(node->core, chain, &view);
    return view;
}

static void step_read(struct node *node, const struct corrupt_read *read)
{
    uint32_t chain = read->get.chain;
    bool was_known = view_of(node, chain).has_bad_chunks;
    struct cn_event event = {.kind = CN_EVENT_CHUNK_CORRUPT,
                             .conn = read->conn,
                             .token = read->get.request,
                             .chain = chain,
                             .upload = read->get.upload,
                             .index = read->get.index};
    node_step(node, &event);
    if (was_known)
        return;
    /* Corruption seldom comes alone. And the repair may be over before the next report. */
    verifier_ask(node->verifier, chain);
    if (view_of(node, chain).has_bad_chunks)
        verifier_damage_known(node->verifier, chain, chunks_text);
}

void corruption_step(struct node *node)
{
    struct corruption *corruption = &node->corruption;
    struct corrupt_read reads[CORRUPTION_QUEUE];
    if (atomic_load_explicit(&corruption->count, memory_order_relaxed) == 0)
        return;
    (void)pthread_mutex_lock(&corruption->mutex);
    unsigned count = atomic_exchange(&corruption->count, 0);
    memcpy(reads, corruption->reads, count * sizeof *reads);
    (void)pthread_mutex_unlock(&corruption->mutex);
    for (unsigned i = 0; i < count; i++)
        step_read(node, &reads[i]);
}

void corruption_judge(struct node *node, const struct verifier_done *done)
{
    struct cn_chain_view view = view_of(node, done->chain);
    if (view.is_giving_up)
        verifier_damage_given_up(node->verifier, done->chain);
    if (view.has_open_loss && done->err == ERR_OK && cn_verified_is_whole(done->verified))
        verifier_damage_known(node->verifier, done->chain, "records are lost");
    else
        verifier_judge(node->verifier, done, view.role != CN_ROLE_NONE);
}

static bool is_on_disk(const struct node *node, uint32_t chain)
{
    uint32_t next = 0;
    bool is_found = false;
    return cn_disk_chain_next(node->kv, chain, &next, &is_found) != ERR_OK ||
           (is_found && next == chain);
}

static struct scrub_replica replica_of(const struct node *node, uint32_t chain, bool is_in_place)
{
    if (chain >= CN_SET_ASIDE_FIRST)
        return (struct scrub_replica){.is_whole = scrub_set_aside_is_gone(node->kv, chain)};
    struct cn_chain_view view = view_of(node, chain);
    return (struct scrub_replica){
        .is_serving = view.role != CN_ROLE_NONE && view.role != CN_ROLE_JOINER,
        .is_joining = view.role == CN_ROLE_JOINER,
        .is_deleted = view.role == CN_ROLE_NONE && !is_on_disk(node, chain),
        .is_whole = is_in_place && !view.is_damaged && !view.has_bad_chunks && !view.has_lost,
        .repair = view.is_repairing ? WIRE_REPAIR_IN_PLACE
                  : view.has_lost   ? WIRE_REPAIR_LOST
                                    : WIRE_REPAIR_RESYNC,
    };
}

void corruption_report(struct node *node)
{
    struct cn_corruption known;
    uint32_t chains[SCRUB_DAMAGES];
    cn_core_corruption(node->core, &known);
    for (uint32_t i = 0; i < known.chains_count; i++)
        verifier_damage_known(node->verifier, known.chains[i], chunks_text);
    uint32_t count = verifier_damaged(node->verifier, chains);
    node->has_damage = count > 0;
    for (uint32_t i = 0; i < count; i++) {
        struct scrub_replica replica = replica_of(node, chains[i], known.is_repaired_in_place);
        verifier_replica(node->verifier, chains[i], &replica);
    }
}
