#include "chainnode/core/state/map.h"

#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/membership.h"

enum { PUSH_GAP_US = 1000 };

/* Peers relay active rows only (R5, R28): what is kept in chain->row is never a decided one. */
void cn_push_row(struct cn_core *core, struct cn_chain *chain, uint32_t node)
{
    if (chain->row.epoch == 0 || node == 0)
        return;
    if (chain->push_us != 0 && core->now_us - chain->push_us < PUSH_GAP_US)
        return;
    chain->push_us = core->now_us;
    struct wire_row *row = cn_arena_alloc(core, sizeof *row);
    cn_row_to_wire(core, chain, row);
    struct wire_rows *rows = &cn_send_node(core, node, WIRE_ROWS)->u.rows;
    rows->rows = row;
    rows->rows_count = 1;
    rows->term_id = core->term_id;
}

void cn_ask_row(struct cn_core *core, struct cn_chain *chain, uint32_t node)
{
    if (chain->ask_us != 0 && core->now_us - chain->ask_us < PUSH_GAP_US)
        return;
    chain->ask_us = core->now_us;
    cn_send_node(core, node, WIRE_ROW_ASK)->u.row_ask.chain = chain->id;
}

struct cn_peer *cn_peer(struct cn_core *core, uint32_t node)
{
    return map_get(&core->peers, node);
}

const struct cn_bucket *cn_bucket(const struct cn_core *core, uint64_t bucket)
{
    return map_get(&core->buckets, bucket);
}

struct slice cn_core_bucket_name(const struct cn_core *core, uint64_t bucket)
{
    const struct cn_bucket *known = map_get(&core->buckets, bucket);
    return known == NULL ? slice_of(NULL, 0) : slice_of(known->name, known->name_length);
}

enum err cn_bucket_state(const struct cn_core *core, uint64_t bucket, uint64_t map_version)
{
    const struct cn_bucket *known = map_get(&core->buckets, bucket);
    if (known == NULL)
        return map_version > core->map_version ? ERR_NOT_READY : ERR_NO_BUCKET;
    return known->state == WIRE_BUCKET_DELETING ? ERR_BUCKET_DELETING : ERR_OK;
}

uint8_t cn_bucket_versioning(const struct cn_core *core, uint64_t bucket)
{
    const struct cn_bucket *known = map_get(&core->buckets, bucket);
    return known == NULL ? WIRE_VERSIONING_OFF : known->versioning;
}

bool cn_bucket_is_held(const struct cn_core *core, uint64_t bucket)
{
    for (uint32_t i = 0; i < core->holds_count; i++)
        if (core->holds[i].bucket == bucket)
            return !(PLANTED(R87_RELEASED_AT_OWN_CUT) && core->holds[i].is_cut);
    return false;
}
