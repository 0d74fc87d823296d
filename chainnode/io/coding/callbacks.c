#include "chainnode/io/coding/callbacks.h"

#include "base/daemon/log.h"
#include "chainnode/io/node.h"

static void log_corrupt(const struct wire_stripe *stripe, uint8_t slot, enum err err)
{
    log_error("fragment_corrupt", "err=%s group=%llu slot=%u upload=%016llx%016llx index=%u",
              err_name(err), (unsigned long long)stripe->group, slot,
              (unsigned long long)stripe->upload.high, (unsigned long long)stripe->upload.low,
              stripe->index);
}

void node_work_done(void *context, struct cn_work *work)
{
    struct node *node = context;
    /* A node reads a fragment for itself mostly because it has logged it already. */
    if (work->kind == CN_WORK_READ && work->node != node->settings->own.id &&
        (work->err == ERR_CORRUPT || work->err == ERR_IO))
        log_corrupt(&work->stub.stripe, work->slot, work->err);
    node_post(node, &(struct mail){.kind = CN_EVENT_WORKED, .work = work});
}

void node_chunk_is_coded(void *context, uint64_t conn, const struct wire_chunk_get *get)
{
    node_post(context, &(struct mail){.kind = CN_EVENT_RECEIVE_CLIENT, .conn = conn, .get = *get});
}

void node_fragment_is_corrupt(void *context, const struct cn_fragment_name *name, enum err err)
{
    log_corrupt(&name->stripe, name->slot, err);
    node_post(context, &(struct mail){.kind = CN_EVENT_FRAGMENT_CORRUPT, .fragment = *name});
}

void node_fragments_scrubbed(void *context, enum err err)
{
    struct node *node = context;
    if (err != ERR_OK) {
        log_warning("fragments_not_scrubbed", "err=%s", err_name(err));
        atomic_store(&node->has_unread_fragments, true);
    }
    atomic_fetch_add(&node->walks_unsaved, 1);
    node_post(node, &(struct mail){.kind = CN_EVENT_FRAGMENTS_SCRUBBED});
}

bool node_findings_are_saved(void *context)
{
    struct node *node = context;
    return atomic_load(&node->walks_unsaved) == 0;
}

void node_log_slot(void *context, uint64_t group, unsigned slot, const char *what, uint64_t bytes)
{
    (void)context;
    log_info("fragment_slot", "group=%llu slot=%u state=%s bytes=%llu", (unsigned long long)group,
             slot, what, (unsigned long long)bytes);
}
