#include "chainnode/core/objects/token.h"

#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_token.h"
#include "chainnode/core/objects/session.h"
#include "chainnode/core/replica/commit.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/entry.h"
#include "chainnode/core/state/index.h"
#include "chainnode/core/update/update_wire.h"

enum {
    FORGOTTEN_AT_ONCE = 4,       /* more than come, so that nothing piles up */
    TOKEN_KEEP_MS = 3600 * 1000, /* an hour */
};

/* ---- at the head ---- */

static enum err read_row(struct cn_core *core, const struct cn_update *update,
                         struct cn_outcome_row *ret_row)
{
    uint64_t hash = cn_token_of_key(update);
    struct cn_key from = cn_key_token(update->chain, update->token, hash, 0);
    struct cn_key to = cn_key_token(update->chain, update->token, hash, UINT64_MAX);
    struct kv_scan rows =
        kv_scan_begin(&core->kv, CN_FAMILY_TOKENS, cn_key_slice(&from), cn_key_slice(&to));
    enum err err = ERR_NOT_FOUND;
    while (err != ERR_CORRUPT && kv_scan_next(&rows))
        err = cn_outcome_row_decode(rows.value, ret_row) ? ERR_OK : ERR_CORRUPT; /* the newest */
    return kv_scan_end(&rows) != ERR_OK ? rows.err : err;
}

bool cn_token_is_new(struct cn_core *core, struct cn_chain *chain,
                     const struct cn_admission *admission)
{
    const struct cn_update *update = &admission->update;
    if (!cn_has_token(update) || PLANTED(D19_TOKEN_FORGOTTEN))
        return true;
    struct cn_entry *first =
        PLANTED(D19_PENDING_IGNORED) ? NULL : cn_index_token(core, chain, update);
    if (first != NULL) {
        cn_answer_with(core, chain, admission, first);
        return false;
    }
    struct cn_outcome_row row;
    enum err err = read_row(core, update, &row);
    if (err == ERR_NOT_FOUND)
        return true;
    if (cn_check_read(core, err) && cn_may_answer(core, chain, admission, row.outcome, row.version))
        cn_acknowledge(core, chain, admission->conn, admission->request, update->kind, &row);
    return false;
}

bool cn_token_is_known(struct cn_core *core, const struct cn_chain *chain,
                       const struct cn_update *update, struct origin *ret_current)
{
    const struct cn_entry *first = cn_index_token(core, chain, update);
    if (first != NULL) {
        *ret_current = cn_update_current(&first->update);
        return true;
    }
    struct cn_outcome_row row;
    enum err err = read_row(core, update, &row);
    if (err == ERR_OK)
        *ret_current = row.current;
    if (err != ERR_OK && err != ERR_NOT_FOUND)
        cn_disk_failed(core, err);
    return err == ERR_OK;
}

/* Are the oldest old enough? They are in the order of their positions. */
void cn_token_stamp(struct cn_core *core, struct cn_chain *chain, struct cn_update *update)
{
    if (!cn_token_is_remembered(update))
        return;
    update->decided_ms = core->wall_ms;
    uint64_t keep_ms =
        core->options.token_keep_ms != 0 ? core->options.token_keep_ms : TOKEN_KEEP_MS;
    struct cn_key from = cn_key_token_age(chain->id, chain->token_floor);
    struct cn_key to = cn_key_token_age(chain->id, UINT64_MAX);
    struct kv_scan rows =
        kv_scan_begin(&core->kv, CN_FAMILY_TOKENS, cn_key_slice(&from), cn_key_slice(&to));
    for (unsigned i = 0; i < FORGOTTEN_AT_ONCE; i++) {
        struct cn_token_age age;
        if (!kv_scan_next(&rows) || !cn_token_age_decode(rows.key, rows.value, &age))
            break;
        /* One from a head whose clock was far ahead must not keep all later ones. */
        if (age.ms + keep_ms >= core->wall_ms && age.ms <= core->wall_ms + TOKEN_KEEP_MS)
            break;
        update->token_floor = chain->token_floor = age.lsn + 1;
    }
    enum err err = kv_scan_end(&rows);
    if (err != ERR_CORRUPT) /* the update needs no old token, and a scrub reports a corrupt one */
        (void)cn_check_read(core, err);
}

/* ---- when it is applied ---- */

static void forget(const struct cn_update *update, const struct cn_token_age *age,
                   struct kv_batch *batch)
{
    struct cn_key key = cn_key_token_age(update->chain, age->lsn);
    kv_batch_delete(batch, CN_FAMILY_TOKENS, cn_key_slice(&key));
    key = cn_key_token(update->chain, age->token, age->key_hash, age->lsn);
    kv_batch_delete(batch, CN_FAMILY_TOKENS, cn_key_slice(&key));
}

/* Rows below the floor, and those that batches under way are about to write. */
static enum err forget_below(struct cn_core *core, const struct cn_chain *chain,
                             const struct cn_update *update, struct kv_batch *batch)
{
    struct cn_key from = cn_key_token_age(update->chain, 0);
    struct cn_key to = cn_key_token_age(update->chain, update->token_floor);
    struct kv_scan rows =
        kv_scan_begin(&core->kv, CN_FAMILY_TOKENS, cn_key_slice(&from), cn_key_slice(&to));
    struct cn_token_age age;
    while (kv_scan_next(&rows)) {
        if (cn_token_age_decode(rows.key, rows.value, &age))
            forget(update, &age, batch);
        else
            rows.err = ERR_CORRUPT;
    }
    enum err err = kv_scan_end(&rows);
    for (uint64_t lsn = chain->settled.lsn + 1; lsn < update->token_floor; lsn++) {
        const struct cn_entry *entry = cn_entry_at(chain, lsn);
        if (entry == NULL || !cn_token_is_remembered(&entry->update))
            continue;
        age = cn_token_age_of(&entry->update);
        forget(update, &age, batch);
    }
    return err;
}

void cn_token_apply(struct cn_core *core, const struct cn_chain *chain,
                    const struct cn_entry *entry, struct kv_batch *batch)
{
    const struct cn_update *update = &entry->update;
    if (!cn_token_is_remembered(update))
        return;
    if (update->token_floor != 0)
        (void)cn_check_read(core, forget_below(core, chain, update, batch));
    cn_token_rows_put(batch, update);
}
