#include "chainnode/core/read/stub_answer.h"

#include "chainnode/core/chunks/attempts.h"
#include "chainnode/core/chunks/release.h"
#include "chainnode/core/format/chunk_record.h"
#include "chainnode/core/replica/group_map.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/state.h"
#include "placement/placement.h"

static void add_addresses(struct cn_core *core, struct wire_coded_chunk *coded)
{
    struct wire_node_info *nodes = cn_arena_alloc(core, 2 * sizeof *nodes * coded->holders_count);
    for (uint32_t i = 0; i < 2 * coded->holders_count; i++) {
        const struct wire_slot_holder *holder = &coded->holders[i / 2];
        const struct cn_peer *peer = cn_peer(core, i % 2 == 0 ? holder->node : holder->outgoing);
        if (peer != NULL && peer->address_length > 0)
            nodes[coded->nodes_count++] = (struct wire_node_info){
                .node = peer->node,
                .incarnation = peer->incarnation,
                .address = cn_arena_keep(core, slice_of(peer->address, peer->address_length)),
            };
    }
    coded->nodes = nodes;
}

const struct wire_coded_chunk *cn_describe_stub(struct cn_core *core, const struct cn_event *event,
                                                const struct wire_stub *stub, bool knows_stubs,
                                                bool wants_addresses)
{
    uint64_t request = wire_message_request(event->message);
    const struct wire_group *group = cn_group(core, stub->stripe.group);
    if (!knows_stubs) {
        cn_refuse(core, event->conn, request, ERR_UNSUPPORTED, NULL, CN_CODED_TEXT);
        return NULL;
    }
    if (group == NULL && !cn_group_is_gone(core, stub->stripe.group)) {
        cn_refuse(core, event->conn, request, ERR_BUSY, NULL,
                  "this node does not know the coding group of the chunk yet");
        return NULL;
    }
    static const struct wire_group retired;
    group = group != NULL ? group : &retired;
    struct wire_slot_holder *holders = cn_arena_alloc(core, group->slots_count * sizeof *holders);
    for (uint32_t i = 0; i < group->slots_count; i++)
        holders[i] = (struct wire_slot_holder){.node = group->slots[i].node,
                                               .outgoing = group->slots[i].outgoing,
                                               .is_complete = group->slots[i].is_complete};
    struct wire_coded_chunk *coded = cn_arena_alloc(core, sizeof *coded);
    *coded = (struct wire_coded_chunk){
        .stub = wire_stub_encode(stub, cn_arena_alloc(core, WIRE_STUB_BYTES_MAX)),
        .epoch = group->epoch,
        .holders = holders,
        .holders_count = group->slots_count,
    };
    if (wants_addresses)
        add_addresses(core, coded);
    return coded;
}

/* Until it is purged, a stub can outlive its fragments: its object was deleted, or a split gave it
 * to another chain. A reader would take the missing fragments for lost data. */
static bool is_left_over(const struct cn_core *core, struct cn_chunk_name name,
                         const struct wire_stub *stub)
{
    const struct cn_chain *chain = cn_chain_get(core, name.chain);
    uint32_t founded = cn_chains_founded(core);
    if (chain != NULL && chain->row.splits > 0 && founded != 0 &&
        pl_hashed_chain_after(stub->stripe.owner, founded, chain->row.splits) != chain->id)
        return true;
    if (!cn_is_released(core, name.chain, name.upload))
        return false;
    struct cn_attempt_record coded;
    enum err err = cn_attempt_find(&core->kv, CN_CODING_CODED, name, &coded);
    buf_unref(coded.backing);
    return err == ERR_NOT_FOUND || (err == ERR_OK && coded.attempt.first > name.index);
}

void cn_recv_chunk_get(struct cn_core *core, const struct cn_event *event)
{
    const struct wire_chunk_get *get = &event->message->u.chunk_get;
    const struct cn_chunk_name name = {get->chain, get->upload, get->index};
    struct wire_stub stub;
    if (cn_chunk_form_of(&core->kv, name, &stub) != CN_CHUNK_STUB) {
        cn_refuse(core, event->conn, get->request, ERR_BUSY, NULL,
                  "the chunk has just been decoded or deleted; ask again");
        return;
    }
    bool is_retry = get->wants_addresses;
    if (cn_group_is_gone(core, stub.stripe.group) ||
        (is_retry && is_left_over(core, name, &stub))) {
        cn_refuse(core, event->conn, get->request, ERR_UPLOAD_GONE, NULL, NULL);
        return;
    }
    const struct wire_coded_chunk *coded =
        cn_describe_stub(core, event, &stub, get->knows_stubs, get->wants_addresses);
    if (coded != NULL)
        cn_reply(core, event->conn, WIRE_CHUNK)->u.chunk =
            (struct wire_chunk){.request = get->request,
                                .index = get->index,
                                .checksum = stub.checksum,
                                .coded = coded,
                                .coded_count = 1};
}
