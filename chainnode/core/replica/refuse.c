#include "chainnode/core/replica/refuse.h"

#include "base/text.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/membership.h"
#include "chainnode/core/state/write_window.h"

void cn_updated(struct cn_core *core, const struct cn_chain *chain, uint64_t conn, uint64_t request,
                uint32_t outcome, struct origin version, struct origin current)
{
    struct wire_updated *updated = &cn_reply(core, conn, WIRE_UPDATED)->u.updated;
    updated->request = request;
    updated->chain = chain->id;
    updated->epoch = chain->epoch;
    /* Programs of older releases meet protected versions too; the rest they never ask for. */
    updated->outcome = outcome == ERR_PROTECTED ? ERR_ACCESS : outcome;
    updated->exactly = outcome == ERR_PROTECTED ? outcome : 0;
    updated->version = version;
    updated->current = current;
    updated->replicas_durable = chain->row.members_count;
    updated->disk_wait_us = cn_disk_wait_us(core, chain);
}

/* R52: who has a row from a node alone has to find its members, and the halves of its chain. */
static void tell_places(struct cn_core *core, const struct cn_row *row,
                        struct wire_refused *refused)
{
    struct wire_node_info *nodes = cn_arena_alloc(core, (BOUND_CHAIN_MEMBERS + 1) * sizeof *nodes);
    uint32_t count = 0;
    for (uint32_t i = 0; i <= row->members_count; i++) {
        uint32_t node = i < row->members_count ? row->members[i].node : row->joiner.node;
        const struct cn_peer *peer = cn_peer(core, node);
        if (peer == NULL || peer->address_length == 0)
            continue;
        nodes[count++] = (struct wire_node_info){
            .node = node,
            .incarnation = peer->incarnation,
            .address = cn_arena_keep(core, slice_of(peer->address, peer->address_length)),
        };
    }
    refused->nodes = nodes;
    refused->nodes_count = count;
    refused->chain_count = core->chain_count;
    refused->chains_founded = core->chains_founded;
}

struct wire_refused *cn_refuse(struct cn_core *core, uint64_t conn, uint64_t request, enum err err,
                               const struct cn_chain *chain, const char *text)
{
    struct wire_row *row = NULL;
    if (chain != NULL && chain->row.epoch != 0) {
        row = cn_arena_alloc(core, sizeof *row);
        cn_row_to_wire(core, chain, row);
    }
    struct wire_refused *refused = &cn_reply(core, conn, WIRE_REFUSED)->u.refused;
    refused->request = request;
    refused->err = err == ERR_QUOTA ? ERR_NO_SPACE : err;
    refused->exactly = err;
    refused->text = slice_of_text(text != NULL ? text : err_text(err));
    refused->rows = row;
    refused->rows_count = row == NULL ? 0 : 1;
    if (row != NULL)
        tell_places(core, &chain->row, refused);
    return refused;
}

void cn_refuse_below_floor(struct cn_core *core, uint64_t conn, uint64_t request, enum err err,
                           const struct cn_chain *chain)
{
    char text[192];
    text_format(text, sizeof text,
                "chain %u has %u of %u replicas, and writes need %u: start the missing nodes (see "
                "catena status), or accept the risk with catena admin set write-floor %u",
                chain->id, chain->row.members_count, chain->row.replicas, chain->row.write_floor,
                chain->row.members_count);
    cn_refuse(core, conn, request, err, NULL, cn_arena_text(core, text));
}
