#include "client/core/outcome/explain_outcome.h"

#include "base/date.h"
#include "client/core/state/submit.h"

static void explain_protected(const struct cl_result *result, struct text *text)
{
    bool is_held = (result->protection & WIRE_PROTECT_HOLD) != 0;
    bool is_compliance = (result->protection & WIRE_PROTECT_COMPLIANCE) != 0;
    if ((result->protection & WIRE_PROTECT_MODES) == 0) {
        text_append(text, "the version is under legal hold; release the hold first");
        return;
    }
    text_append(text, "the version is %sretained in %s mode until ",
                is_held ? "under legal hold, and " : "",
                is_compliance ? "compliance" : "governance");
    char date[DATE_TEXT_SIZE];
    text_append(text, "%s; %s", date_format(result->retain_ms, date),
                is_compliance ? "nobody can shorten that"
                              : "wait, or bypass the retention as an owner of the bucket");
}

static void explain_fenced(const struct op *op, struct text *text)
{
    if (op->in.lock.length == 0) {
        text_append(text, "the lease has ended, and somebody else may have had the lock since; "
                          "a longer lease outlasts longer pauses");
        return;
    }
    text_append(text, "the token %llu.%llu is out of date%s; nothing was changed; take the lock ",
                (unsigned long long)op->in.fence.epoch, (unsigned long long)op->in.fence.lsn,
                slice_equal(op->in.lock, op->in.key) ? "" : ", or does not guard the whole bucket");
    text_append_escaped(text, op->in.lock);
    text_append(text, " again");
}

bool explain_outcome(const struct op *op, const struct cl_result *result, struct text *text)
{
    enum err err = result->err;
    bool is_append = op->in.kind == CL_OP_PUT && op->in.step == WIRE_PUT_APPEND;
    bool was_refused = op->last_err == err; /* before admission: it is no outcome */
    if (err == ERR_PROTECTED && result->protection != 0)
        explain_protected(result, text);
    else if (err == ERR_FENCED)
        explain_fenced(op, text);
    else if (err == ERR_UNSUPPORTED && was_refused && submit_features(&op->in) != 0)
        text_append(text,
                    "this needs feature level %u; upgrade all masters and nodes, and do not "
                    "hold the level back with --features-max",
                    submit_features(&op->in));
    else if (err == ERR_TOO_LARGE && op->in.kind == CL_OP_LOCK)
        text_append(text, "%u hold the lock or wait for it, which is the limit; try again later",
                    BOUND_LOCK_CLAIMS);
    else if (was_refused)
        return false;
    else if (err == ERR_CONDITION && op->in.source_id.length > 0)
        text_append(text, "the key's newest version is not the one that the import follows; list "
                          "its versions again");
    else if (err == ERR_INVALID && op->in.step == WIRE_PUT_REWRAP)
        text_append(text, "the version is not encrypted under a gateway's key");
    else if (err == ERR_TOO_LARGE && op->in.step == WIRE_PUT_REWRAP)
        text_append(text, "the version is locked, and its metadata has no room for another wrap; "
                          "remove tags, or keep the old key");
    else if (err == ERR_UNSUPPORTED && op->in.step == WIRE_PUT_RESTORE)
        text_append(text, "the snapshot cannot give its data back; copy the object from it");
    else if (err == ERR_NO_KEY && op->in.step == WIRE_PUT_RESTORE)
        text_append(text, "the snapshot has no such object, or one that ended with its lock");
    else if (err == ERR_TOO_LARGE && is_append)
        text_append(text,
                    "the object has %u parts, which is the limit (each record of more than %u "
                    "bytes takes up to two); continue under another key",
                    BOUND_PARTS, BOUND_INLINE_BYTES);
    else if (err == ERR_UNSUPPORTED && is_append)
        text_append(text, "nothing can be appended to an encrypted object; use another key");
    else
        return false;
    return true;
}
