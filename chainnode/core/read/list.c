#include "chainnode/core/read/list.h"

#include "chainnode/core/format/rows_version.h"
#include "chainnode/core/integrity/counts.h"
#include "chainnode/core/read/list_merge.h"
#include "chainnode/core/read/list_parts.h"
#include "chainnode/core/read/snapshot_read.h"
#include "chainnode/core/replica/lease.h"
#include "chainnode/core/replica/read_wait.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/state/keys.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/state.h"

/* A listing waits until what was committed at its arrival is settled in every chain (D2). */
struct cn_list {
    struct list_node node;
    uint64_t conn;
    uint64_t since_us;
    struct wire_message message; /* LIST or PARTS_LIST */
    const struct wire_chain_at *chains;
    uint32_t chains_count;
    struct wire_chain_at one; /* the chain of a PARTS_LIST */
    uint64_t *targets;        /* lsn for each chain */
    uint32_t settled_count;   /* the first so many chains have reached their targets */
    struct buf *resume;       /* owned or NULL: where the scan of a snapshot goes on */
};

static void list_free(struct cn_core *core, struct cn_list *list)
{
    list_remove(&list->node);
    core->parked_count--;
    wire_message_release(&list->message);
    mem_free(list->targets);
    buf_unref(list->resume);
    mem_free(list);
}

void cn_lists_free(struct cn_core *core)
{
    LIST_FOREACH_SAFE (node, &core->lists) {
        list_free(core, CONTAINER_OF(node, struct cn_list, node));
    }
}

void cn_lists_forget_conn(struct cn_core *core, uint64_t conn)
{
    LIST_FOREACH_SAFE (node, &core->lists) {
        struct cn_list *list = CONTAINER_OF(node, struct cn_list, node);
        if (list->conn == conn)
            list_free(core, list);
    }
}

static void refuse(struct cn_core *core, const struct cn_list *list, enum err err,
                   const struct cn_chain *chain)
{
    bool is_row_news = err == ERR_WRONG_EPOCH || err == ERR_WRONG_ROLE;
    cn_refuse(core, list->conn, wire_message_request(&list->message), err,
              is_row_news ? chain : NULL, NULL);
}

static enum err chain_authority(const struct cn_core *core, const struct cn_chain *chain,
                                uint64_t epoch)
{
    enum err err = cn_read_authority(core, chain, epoch);
    if (err == ERR_OK && chain->proof.is_lossy && !PLANTED(R42_ABSENT_THOUGH_ROTTEN))
        return ERR_CORRUPT; /* never a shorter answer (R42) */
    return err;
}

/* The first chain that this node may not read now. */
static enum err authority(const struct cn_core *core, const struct cn_list *list,
                          struct cn_chain **ret_chain)
{
    for (uint32_t i = 0; i < list->chains_count; i++) {
        struct cn_chain *chain = cn_chain_get(core, list->chains[i].chain);
        enum err err = chain_authority(core, chain, list->chains[i].epoch);
        if (err != ERR_OK) {
            *ret_chain = chain;
            return err;
        }
    }
    return ERR_OK;
}

/* R81, in the i-th chain of the listing. No transaction changes a snapshot. */
static bool meets_intent(const struct cn_list *list, const struct cn_chain *chain, uint32_t i)
{
    const struct wire_message *message = &list->message;
    uint64_t limit = list->targets[i];
    if (list_is_empty(&chain->txns.all) || PLANTED(R81_LISTING_PASSES))
        return false;
    if (message->type == WIRE_PARTS_LIST)
        return cn_intents_hide_prefix(chain, message->u.parts_list.bucket,
                                      message->u.parts_list.key, limit);
    return message->u.list.snapshot == 0 &&
           cn_intents_hide_prefix(chain, message->u.list.bucket, message->u.list.prefix, limit);
}

/* Runs at every FLUSH while the listing waits, so it goes on at the chain where it stopped. A chain
 * that this node may not read any more ends the wait: the listing is then refused. */
static bool must_wait(const struct cn_core *core, struct cn_list *list)
{
    for (; list->settled_count < list->chains_count; list->settled_count++) {
        uint32_t i = list->settled_count;
        const struct cn_chain *chain = cn_chain_get(core, list->chains[i].chain);
        if (chain == NULL || chain->settled.lsn < list->targets[i] || meets_intent(list, chain, i))
            return chain_authority(core, chain, list->chains[i].epoch) == ERR_OK;
    }
    return false;
}

static bool read_count(struct cn_core *core, const struct cn_chain *chain, uint64_t bucket,
                       struct cn_count_row *ret_row)
{
    enum err err = cn_counts_newest(core, chain, bucket, ret_row);
    if (err != ERR_OK &&
        err != ERR_CORRUPT) /* damage is found by the listing that the client makes instead */
        cn_disk_failed(core, err);
    return err == ERR_OK;
}

/* What the bucket has in all chains of the list; no: a chain has not counted, or cannot say. */
static bool find_usage(struct cn_core *core, const struct cn_list *list, struct wire_listed *listed)
{
    for (uint32_t i = 0; i < list->chains_count; i++) {
        const struct cn_chain *chain = cn_chain_get(core, list->chains[i].chain);
        struct cn_count_row row;
        if (chain->content.sum.rows == 0 && !chain->content.is_relative)
            continue; /* it counts from its first row on */
        if (chain->counts.id == 0 || chain->row.splits > chain->pruned ||
            !read_count(core, chain, list->message.u.list.bucket, &row))
            return false;
        listed->objects += row.rows;
        listed->bytes += row.bytes;
        uint64_t bucket = list->message.u.list.bucket;
        if (!read_count(core, chain, cn_kept_bucket(bucket), &row))
            return false;
        listed->kept_records += row.rows;
        listed->kept_bytes += row.bytes;
        if (cn_bucket_versioning(core, bucket) == WIRE_VERSIONING_OFF)
            continue;
        if (!read_count(core, chain, bucket | CN_SHADOW_BIT, &row))
            return false;
        listed->bytes += row.bytes; /* the newest versions are there too, and counted there alone */
    }
    return true;
}

static void answer_list(struct cn_core *core, const struct cn_list *list,
                        const struct cn_list_page *page)
{
    size_t bytes = list->chains_count * sizeof *list->chains;
    struct wire_chain_at *chains = cn_arena_alloc(core, bytes);
    memcpy(chains, list->chains, bytes);
    struct wire_listed listed = {
        .request = list->message.u.list.request,
        .chains = chains,
        .chains_count = list->chains_count,
        .items = page->items,
        .items_count = page->count,
        .truncated = page->is_truncated,
    };
    listed.has_usage = list->message.u.list.want_usage && list->message.u.list.snapshot == 0 &&
                       find_usage(core, list, &listed);
    if (!core->is_dead)
        cn_reply(core, list->conn, WIRE_LISTED)->u.listed = listed;
}

static uint32_t limit_of(uint32_t wanted)
{
    return wanted == 0 || wanted > BOUND_LIST_ITEMS ? BOUND_LIST_ITEMS : wanted;
}

/* Scans first, then looks whether this node might: the pause may have been in between (R18).
 * False: the scan goes on in the next step. */
static bool answer(struct cn_core *core, struct cn_list *list)
{
    bool is_parts = list->message.type == WIRE_PARTS_LIST;
    bool is_snapshot = !is_parts && list->message.u.list.snapshot != 0;
    struct cn_list_page page = {0};
    struct wire_parts_listed parts = {0};
    enum err found;
    if (is_parts) {
        found = cn_parts_scan(core, &list->message.u.parts_list,
                              limit_of(list->message.u.parts_list.limit), &parts);
    } else {
        page.limit = limit_of(list->message.u.list.limit);
        page.items = cn_arena_alloc(core, page.limit * sizeof *page.items);
        found = is_snapshot ? cn_list_snapshot(core, &list->message.u.list, &list->resume, &page)
                            : cn_list_scan(core, &list->message.u.list, &page);
    }
    if (core->is_dead)
        return true;
    if (found == ERR_OK && page.is_truncated && page.count == 0) {
        core->is_reading = true;
        return false;
    }
    struct cn_chain *missing = NULL;
    enum err err = authority(core, list, &missing);
    if (err != ERR_OK && !PLANTED(R18_NOT_CHECKED_AGAIN))
        refuse(core, list, err, missing);
    else if (found != ERR_OK)
        cn_refuse(core, list->conn, wire_message_request(&list->message), found, NULL,
                  is_snapshot ? cn_snapshot_error_text(found) : NULL);
    else if (is_parts)
        cn_reply(core, list->conn, WIRE_PARTS_LISTED)->u.parts_listed = parts;
    else
        answer_list(core, list, &page);
    return true;
}

/* For a listing that must wait. An intent lasts for as long as its home is unreachable. */
static bool gives_up(struct cn_core *core, const struct cn_list *list)
{
    if (core->now_us - list->since_us < BOUND_INTENT_WAIT_MS * 1000 ||
        !meets_intent(list, cn_chain_get(core, list->chains[list->settled_count].chain),
                      list->settled_count))
        return false;
    cn_refuse(core, list->conn, wire_message_request(&list->message), ERR_BUSY, NULL,
              CN_INTENT_TEXT);
    return true;
}

/* True if the list is finished. */
static bool try_list(struct cn_core *core, struct cn_list *list)
{
    if (must_wait(core, list))
        return gives_up(core, list);
    struct cn_chain *missing = NULL;
    enum err err = authority(core, list, &missing);
    if (err != ERR_OK && !PLANTED(R18_NOT_CHECKED_AGAIN)) {
        refuse(core, list, err, missing);
        return true;
    }
    return answer(core, list);
}

void cn_lists_retry(struct cn_core *core)
{
    LIST_FOREACH_SAFE (node, &core->lists) {
        struct cn_list *list = CONTAINER_OF(node, struct cn_list, node);
        if (core->is_dead)
            return;
        if (try_list(core, list))
            list_free(core, list);
    }
}

static enum err check_list(const struct wire_list *list)
{
    if (list->chains_count == 0 || (list->uploads && list->snapshot != 0))
        return ERR_INVALID;
    bool is_long =
        list->prefix.length > BOUND_KEY_BYTES || list->start_after.length > BOUND_KEY_BYTES;
    return is_long ? ERR_TOO_LARGE : ERR_OK;
}

static enum err check_parts_list(const struct wire_parts_list *list)
{
    if (list->key.length == 0 || id128_is_none(list->multi))
        return ERR_INVALID;
    return list->key.length > BOUND_KEY_BYTES ? ERR_TOO_LARGE : ERR_OK;
}

/* R50: who does not know that a chain was split would take half of it for the whole. */
static enum err knows_splits(const struct cn_core *core, const struct cn_list *list,
                             struct cn_chain **ret_chain)
{
    const struct wire_message *message = &list->message;
    for (uint32_t i = 0; i < list->chains_count; i++) {
        struct cn_chain *chain = cn_chain_get(core, list->chains[i].chain);
        bool does_know =
            message->type == WIRE_PARTS_LIST
                ? cn_has_key(core, chain, message->u.parts_list.bucket, message->u.parts_list.key)
                : cn_is_split_so(core, chain, message->u.list.chain_count);
        if (!does_know) {
            *ret_chain = chain;
            return ERR_WRONG_EPOCH;
        }
    }
    return ERR_OK;
}

static enum err check(const struct cn_core *core, const struct cn_list *list,
                      struct cn_chain **ret_missing)
{
    const struct wire_message *message = &list->message;
    bool is_parts = message->type == WIRE_PARTS_LIST;
    enum err err =
        is_parts ? check_parts_list(&message->u.parts_list) : check_list(&message->u.list);
    if (err != ERR_OK)
        return err;
    if (core->parked_count > BOUND_PARKED_READS) /* itself included */
        return ERR_BUSY;
    err = is_parts ? cn_bucket_state(core, message->u.parts_list.bucket,
                                     message->u.parts_list.map_version)
                   : cn_bucket_state(core, message->u.list.bucket, message->u.list.map_version);
    if (err != ERR_OK && err != ERR_BUCKET_DELETING) /* the client's own check lists it (R37) */
        return err;
    err = authority(core, list, ret_missing);
    return err == ERR_OK ? knows_splits(core, list, ret_missing) : err;
}

static void find_chains(struct cn_list *list)
{
    if (list->message.type == WIRE_PARTS_LIST) {
        list->one = (struct wire_chain_at){.chain = list->message.u.parts_list.chain,
                                           .epoch = list->message.u.parts_list.epoch};
        list->chains = &list->one;
        list->chains_count = 1;
    } else {
        list->chains = list->message.u.list.chains;
        list->chains_count = list->message.u.list.chains_count;
    }
}

void cn_recv_list(struct cn_core *core, const struct cn_event *event)
{
    struct cn_list *list = mem_calloc(1, sizeof *list);
    list_append(&core->lists, &list->node);
    core->parked_count++;
    list->conn = event->conn;
    list->since_us = core->now_us;
    wire_message_copy(event->message, &list->message);
    find_chains(list);
    struct cn_chain *missing = NULL;
    enum err err = check(core, list, &missing);
    if (err != ERR_OK) {
        if (err == ERR_NOT_READY)
            core->is_beat_wanted = true;
        refuse(core, list, err, missing);
        list_free(core, list);
        return;
    }
    list->targets = mem_alloc(list->chains_count * sizeof *list->targets);
    for (uint32_t i = 0; i < list->chains_count; i++) {
        struct cn_chain *chain = cn_chain_get(core, list->chains[i].chain);
        /* R15: what was inherited is decided first. */
        list->targets[i] = chain->committed > chain->inherited || PLANTED(R15_LIST_DOES_NOT_WAIT)
                               ? chain->committed
                               : chain->inherited;
        if (meets_intent(list, chain, i))
            cn_intents_report_reader(core, chain);
    }
}

void cn_reads_expire(struct cn_core *core)
{
    if (core->parked_count == 0 || cn_lease_is_valid(core) || PLANTED(R16_ANSWERED_LATER))
        return;
    LIST_FOREACH (active, &core->active) {
        cn_reads_refuse(core, CONTAINER_OF(active, struct cn_chain, active), ERR_NO_LEASE);
    }
    cn_lists_retry(core); /* refuses them for the same reason */
}
