#include "chainnode/core/write/upload.h"

#include "base/bytes.h"
#include "chainnode/core/chunks/upload_owner.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_multi.h"
#include "chainnode/core/objects/multipart.h"
#include "chainnode/core/replica/deletions.h"
#include "chainnode/core/replica/rotten.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/read_time.h"
#include "chainnode/core/state/state.h"
#include "chainnode/core/write/admission.h"
#include "chainnode/core/write/structs.h"

/* ---- abandoned uploads ---- */

static uint64_t watch_hash(uint32_t chain, struct id128 id)
{
    return (id.high ^ (id.low * 0x9e3779b97f4a7c15u)) + chain;
}

static struct cn_upload_watch *find_watch(struct cn_core *core, uint32_t chain, struct id128 id)
{
    struct cn_upload_watch *at = map_get(&CN_WRITERS(core)->upload_watches, watch_hash(chain, id));
    while (at != NULL && (at->chain != chain || !id128_equal(at->upload, id)))
        at = at->next;
    return at;
}

static struct cn_upload_watch *add_watch(struct cn_core *core, uint32_t chain, struct id128 id)
{
    if (CN_WRITERS(core)->upload_watches_count == CN_UPLOADS_WATCHED)
        return NULL;
    struct cn_upload_watch *watch = mem_calloc(1, sizeof *watch);
    watch->chain = chain;
    watch->upload = id;
    watch->since_us = core->now_us;
    watch->next = map_put(&CN_WRITERS(core)->upload_watches, watch_hash(chain, id), watch);
    CN_WRITERS(core)->upload_watches_count++;
    return watch;
}

static void drop_upload(struct cn_core *core, struct cn_chain *chain,
                        const struct cn_multi_key *name);

/* R12: the multipart upload of a copy is abandoned with its anchor, the upload of the same id. True
 * while there may be one: the anchor stays for the next round. */
static bool drop_anchored(struct cn_core *core, struct cn_chain *chain,
                          const struct cn_upload_row *row, struct id128 id)
{
    const struct cn_multi_name name = {row->bucket, row->key, id};
    bool is_open = false;
    if (cn_multi_is_open(core, chain, &name, &is_open) != ERR_OK)
        return true;
    if (is_open && cn_txn_holding(core, chain, cn_intent_hash(core, row->bucket, row->key)) == NULL)
        drop_upload(core, chain,
                    &(struct cn_multi_key){.bucket = row->bucket, .name = row->key, .id = id});
    return is_open;
}

static void abort_upload(struct cn_core *core, struct cn_chain *chain,
                         const struct cn_upload_row *row, struct cn_upload_watch *watch)
{
    struct id128 id = watch->upload;
    if (cn_index_upload(core, chain, id, UINT64_MAX) != NULL || !cn_may_admit_own(chain))
        return; /* something happens to it right now, or nothing is admitted */
    if (chain->txns.state == CN_TXNS_INCOMPLETE ||
        cn_txn_holding(core, chain, cn_intent_hash_of_id(core, id)) != NULL)
        return; /* a transaction may still publish it (R81) */
    if (cn_upload_may_have_owner(core, chain, row->bucket, row->key, id, &watch->cursor) ||
        drop_anchored(core, chain, row, id))
        return;
    TRACE(&core->options.trace, "chain %u: abandoned upload %016llx%016llx is dropped", chain->id,
          (unsigned long long)id.high, (unsigned long long)id.low);
    struct cn_admission admission = {
        .update = {.kind = WIRE_ENTRY_ABORT,
                   .bucket = row->bucket,
                   .key = row->key,
                   .abort.upload = id},
    };
    cn_admit(core, chain, &admission);
}

static void watch_row(struct cn_core *core, struct cn_chain *chain, struct slice key,
                      const struct cn_upload_row *row)
{
    struct id128 id = id128_get(key.data + 4);
    struct cn_upload_watch *watch = find_watch(core, chain->id, id);
    if (watch == NULL)
        watch = add_watch(core, chain->id, id);
    if (watch == NULL)
        return;
    if (watch->lsn != row->lsn) {
        mem_free(watch->cursor);
        watch->cursor = NULL;
        watch->lsn = row->lsn;
        watch->since_us = core->now_us;
    }
    watch->round = CN_WRITERS(core)->upload_round;
    if (core->now_us - watch->since_us >= core->options.upload_idle_us)
        abort_upload(core, chain, row, watch);
}

static enum err watch_chain(struct cn_core *core, struct cn_chain *chain)
{
    struct kv_scan rows = cn_scan_chain(&core->kv, CN_FAMILY_UPLOADS, chain->id);
    while (kv_scan_next(&rows)) {
        struct cn_upload_row row;
        if (rows.key.length != 20 || !cn_upload_row_decode(rows.value, &row)) {
            rows.err = ERR_CORRUPT;
            break;
        }
        watch_row(core, chain, rows.key, &row);
    }
    return kv_scan_end(&rows);
}

/* Drops the watches that this round did not see. */
static void sweep_watches(struct cn_core *core)
{
    struct map kept = {0};
    size_t cursor = 0;
    struct cn_upload_watch *at;
    uint64_t hash;
    while ((at = map_next(&CN_WRITERS(core)->upload_watches, &cursor, &hash)) != NULL) {
        while (at != NULL) {
            struct cn_upload_watch *next = at->next;
            if (at->round == CN_WRITERS(core)->upload_round) {
                at->next = map_get(&kept, hash);
                (void)map_put(&kept, hash, at);
            } else {
                mem_free(at->cursor);
                mem_free(at);
                CN_WRITERS(core)->upload_watches_count--;
            }
            at = next;
        }
    }
    map_release(&CN_WRITERS(core)->upload_watches);
    CN_WRITERS(core)->upload_watches = kept;
}

uint64_t cn_uploads_due_us(const struct cn_core *core)
{
    uint64_t resume_us = CN_WRITERS(core)->upload_resume_us;
    return resume_us != 0 ? resume_us : core->next_uploads_us;
}

/* No wall clock is asked: an upload is abandoned when this head has seen no new chunk of it for
 * `upload_idle_us`. */
void cn_uploads_tick(struct cn_core *core)
{
    if (core->now_us < cn_uploads_due_us(core))
        return;
    if (CN_WRITERS(core)->upload_resume_us == 0) {
        core->next_uploads_us = core->now_us + core->options.upload_idle_us / 4 + 1;
        CN_WRITERS(core)->upload_round++;
    }
    CN_WRITERS(core)->upload_resume_us = 0;
    uint64_t round = CN_WRITERS(core)->upload_round;
    uint64_t until_us = cn_read_until_us(core);
    LIST_FOREACH (node, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(node, struct cn_chain, active);
        if (!cn_is_head(chain) || chain->is_halted || core->is_dead || chain->upload_round == round)
            continue;
        chain->upload_round = round;
        enum err of_uploads = watch_chain(core, chain); /* the checksum does not cover them */
        enum err err = of_uploads == ERR_OK ? cn_multi_watch(core, chain) : of_uploads;
        if (err != ERR_OK)
            cn_unreadable(core, chain, of_uploads == ERR_OK, err);
        if (cn_read_is_late(core, until_us)) {
            CN_WRITERS(core)->upload_resume_us = cn_read_resume_us(core, until_us);
            return;
        }
    }
    sweep_watches(core);
}

void cn_uploads_free(struct cn_core *core)
{
    CN_WRITERS(core)->upload_round++;
    sweep_watches(core);
    map_release(&CN_WRITERS(core)->upload_watches);
}

/* ---- uploads of buckets that are gone ---- */

/* Without a deletion record, only a map as new as the one under which it was opened can tell. */
static bool is_bucket_gone(const struct cn_core *core, uint64_t bucket,
                           const struct cn_multi_row *row)
{
    return core->map_version >= row->map_version && cn_bucket_is_deleted(core, bucket);
}

static void drop_upload(struct cn_core *core, struct cn_chain *chain,
                        const struct cn_multi_key *name)
{
    struct cn_admission admission = {
        .update = {.kind = WIRE_ENTRY_CLOSE,
                   .bucket = name->bucket,
                   .key = name->name,
                   .close.multi = name->id},
    };
    const struct cn_multi_name closed = cn_update_multi_name(&admission.update);
    if (cn_index_multi(core, chain, &closed, UINT64_MAX) != NULL || !cn_may_admit_own(chain))
        return;
    TRACE(&core->options.trace, "chain %u: multipart upload %016llx%016llx is dropped", chain->id,
          (unsigned long long)name->id.high, (unsigned long long)name->id.low);
    cn_admit(core, chain, &admission);
}

enum err cn_multi_watch(struct cn_core *core, struct cn_chain *chain)
{
    struct kv_scan rows = cn_scan_chain(&core->kv, CN_FAMILY_MULTI, chain->id);
    uint64_t obeyed = core->map_version;
    while (kv_scan_next(&rows)) {
        struct cn_multi_key name;
        struct cn_multi_row row;
        if (!cn_multi_key_decode(rows.key, &name) ||
            (name.number == 0 && !cn_multi_row_decode(rows.value, &row))) {
            rows.err = ERR_CORRUPT;
            break;
        }
        if (name.number == 0 && is_bucket_gone(core, name.bucket, &row)) {
            drop_upload(core, chain, &name);
            obeyed = CN_OBEDIENCE(chain)->uploads;
        }
        struct cn_key next = cn_key_part(chain->id, name.bucket, name.name, name.id,
                                         UINT32_MAX); /* over its parts */
        if (!cn_bucket_is_deleted(core, name.bucket)) /* none of this bucket's uploads has to go */
            next = cn_key_multi_name(chain->id, name.bucket + 1, slice_of(NULL, 0));
        kv_scan_seek(&rows, cn_key_slice(&next));
    }
    enum err err = kv_scan_end(&rows);
    if (err == ERR_OK)
        CN_OBEDIENCE(chain)->uploads = obeyed;
    return err;
}
