#include "chainnode/core/replica/read_wait.h"

#include "chainnode/core/integrity/proof.h"
#include "chainnode/core/replica/lease.h"
#include "chainnode/core/replica/refuse.h"
#include "chainnode/core/state/state.h"

/* R17: a member above the tail answers too when the row says so. Then the masters wait for its
 * lease, too, before a row is active that has removed it (R29). */
static bool may_answer_clean(const struct cn_chain *chain)
{
    if (chain->role == CN_ROLE_JOINER)
        return chain->row.any_replica && PLANTED(R17_JOINER_ANSWERS);
    return cn_is_serving(chain) && (chain->row.any_replica || PLANTED(R17_FLAG_NOT_ASKED));
}

static enum err authority(const struct cn_core *core, const struct cn_chain *chain, uint64_t epoch,
                          bool is_of_one_key)
{
    if (chain == NULL || chain->row.epoch == 0 || epoch > chain->row.epoch)
        return ERR_NOT_READY;
    if (chain->epoch != chain->row.epoch || epoch < chain->epoch)
        return ERR_WRONG_EPOCH;
    bool is_tail = cn_is_tail(chain);
    if (!is_tail && (!is_of_one_key || !may_answer_clean(chain)))
        return ERR_WRONG_ROLE;
    if (!is_tail && PLANTED(R17_LEASE_NOT_CHECKED))
        return ERR_OK;
    if (chain->is_halted || cn_is_replaced(chain) || (!is_tail && chain->proof.is_lossy))
        return ERR_NOT_READY;
    if (chain->txns.state == CN_TXNS_INCOMPLETE) /* R83 */
        return chain->lost.is_lost ? ERR_CORRUPT : ERR_NOT_READY;
    return cn_lease_is_valid(core) ? ERR_OK : ERR_NO_LEASE;
}

enum err cn_read_authority(const struct cn_core *core, const struct cn_chain *chain, uint64_t epoch)
{
    return authority(core, chain, epoch, false);
}

enum err cn_get_authority(const struct cn_core *core, const struct cn_chain *chain, uint64_t epoch)
{
    return authority(core, chain, epoch, true);
}

void cn_read_refuse(struct cn_core *core, uint64_t conn, uint64_t request, enum err err,
                    const struct cn_chain *chain)
{
    bool is_row_news = err == ERR_WRONG_EPOCH || err == ERR_WRONG_ROLE;
    bool is_rotten = err == ERR_NOT_READY && chain != NULL && cn_is_replaced(chain);
    cn_refuse(core, conn, request, err, is_row_news ? chain : NULL,
              is_rotten ? "records of this replica are corrupt: another replica replaces it"
                        : NULL);
}

void cn_read_unpark(struct cn_core *core, struct cn_read *read)
{
    list_remove(&read->node);
    core->parked_count--;
    wire_message_release(&read->message);
    mem_free(read);
}

/* R16. ERR_OK: nobody is told (the core ends). */
void cn_reads_refuse(struct cn_core *core, struct cn_chain *chain, enum err err)
{
    LIST_FOREACH_SAFE (node, &chain->parked) {
        struct cn_read *read = CONTAINER_OF(node, struct cn_read, node);
        if (err != ERR_OK)
            cn_read_refuse(core, read->conn, read->message.u.get.request, err, chain);
        cn_read_unpark(core, read);
    }
}

void cn_reads_forget_conn(struct cn_core *core, uint64_t conn)
{
    LIST_FOREACH (active, &core->active) {
        struct cn_chain *chain = CONTAINER_OF(active, struct cn_chain, active);
        LIST_FOREACH_SAFE (node, &chain->parked) {
            struct cn_read *read = CONTAINER_OF(node, struct cn_read, node);
            if (read->conn == conn)
                cn_read_unpark(core, read);
        }
    }
}
