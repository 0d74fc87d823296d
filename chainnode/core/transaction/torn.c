#include "chainnode/core/transaction/torn.h"

#include "base/text.h"
#include "chainnode/core/state/effects.h"
#include "chainnode/core/state/intents.h"
#include "chainnode/core/state/map.h"
#include "chainnode/core/state/state.h"

static void report_key(struct cn_core *core, const struct cn_txn *txn, uint64_t bucket_id,
                       struct slice key)
{
    const struct cn_bucket *bucket = cn_bucket(core, bucket_id);
    if (bucket == NULL)
        return;
    struct text text;
    text_init(&text);
    text_append(&text,
                "a chain restart may have left half of transaction %016llx%016llx; it is %s here "
                "for %.*s/",
                (unsigned long long)txn->record.name.id.high,
                (unsigned long long)txn->record.name.id.low,
                txn->outcome == CN_TXN_COMMITTED ? "applied" : "discarded",
                (int)bucket->name_length, (const char *)bucket->name);
    text_append_escaped(&text, key);
    cn_alarm(core, txn->chain, "TRANSACTION_TORN", text_cstr(&text));
    text_release(&text);
}

/* A participant that is told to commit has its share, and the home answers for the others. */
void cn_torn_report(struct cn_core *core, const struct cn_txn *txn)
{
    const struct cn_txn_record *record = &txn->record;
    bool is_whole =
        record->is_commit ? record->participants_count == 0 : txn->outcome == CN_TXN_COMMITTED;
    bool has_lost_others = (txn->is_told_restart || cn_txn_has_newer_restart(core, record)) &&
                           !PLANTED(R160_TORN_IN_SILENCE);
    if (is_whole || !(has_lost_others || cn_is_restarted_since(txn->chain, txn->origin)))
        return;
    for (uint32_t i = 0; i < record->parts_count; i++)
        if (record->parts[i].action != WIRE_ACTION_CHECK)
            report_key(core, txn, record->parts[i].bucket, record->parts[i].key);
    if (record->parts_count == 0)
        report_key(core, txn, record->name.home_bucket, record->name.home_key);
}
