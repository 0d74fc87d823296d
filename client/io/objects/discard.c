#include "client/io/objects/discard.h"

#include "base/contract.h"
#include "client/io/client.h"

enum { DISCARD_US = 1000000 };

struct discard {
    struct wait wait;
    struct target target;
    struct id128 upload;
    bool is_awaited;
};

static void discard_free(struct discard *discard)
{
    wait_release(&discard->wait);
    target_release(&discard->target);
    mem_free(discard);
}

static bool is_gone(enum err err)
{
    return err == ERR_OK || err == ERR_UPLOAD_GONE;
}

static void step_done(struct call *call, const struct call_end *end);

/* Older nodes never collect a multipart upload, so its abort gets the whole timeout. */
static void step_start(struct discard *discard, bool is_multipart)
{
    struct wait *wait = &discard->wait;
    wait->call = (struct call){.done = step_done};
    target_prepare(wait, &discard->target, is_multipart ? CL_OP_DELETE : CL_OP_ABORT);
    if (is_multipart) {
        wait->call.submit.multi = discard->upload;
    } else {
        wait->call.submit.upload = discard->upload;
        wait->call.submit.deadline_us = engine_now_us() + DISCARD_US;
    }
    call_start(wait->client, &wait->call);
}

static void step_done(struct call *call, const struct call_end *end)
{
    struct discard *discard = CONTAINER_OF(call, struct discard, wait.call);
    discard->wait.err = end->result->err;
    if (call->submit.kind == CL_OP_DELETE && is_gone(end->result->err))
        step_start(discard, false);
    else if (discard->is_awaited)
        wait_wake(&discard->wait);
    else
        discard_free(discard);
}

struct discard *discard_start(struct catena_client *client, const struct target *target,
                              struct id128 upload, bool is_multipart)
{
    bool may_wait = !engine_is_this_thread(client);
    struct discard *discard = mem_alloc(sizeof *discard);
    *discard = (struct discard){.upload = upload, .is_awaited = may_wait};
    enum catena_status status = target_make(client, target->bucket, target->key, target->key_length,
                                            NULL, &discard->target);
    PRE(status == CATENA_OK);
    discard->target.options.timeout_ms = target->options.timeout_ms;
    wait_init(&discard->wait, client);
    step_start(discard, is_multipart);
    return may_wait ? discard : NULL;
}

bool discard_join(struct discard *discard)
{
    if (discard == NULL)
        return true;
    enum err err = wait_join(&discard->wait);
    discard_free(discard);
    return is_gone(err);
}
