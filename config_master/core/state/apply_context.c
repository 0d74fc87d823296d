#include "config_master/core/state/apply_context.h"

#include "base/text.h"
#include "config_master/core/state/cm_state.h"

void cm_apply_on_row(struct cm_apply *apply, uint32_t chain, unsigned change_kind)
{
    if (apply->observer != NULL && apply->observer->on_row != NULL)
        apply->observer->on_row(apply->observer->context, chain, change_kind);
}

void cm_apply_on_node(struct cm_apply *apply, uint32_t node, bool is_registered)
{
    if (apply->observer != NULL && apply->observer->on_node != NULL)
        apply->observer->on_node(apply->observer->context, node, is_registered);
}

void cm_apply_on_placement(struct cm_apply *apply, uint32_t node)
{
    if (apply->observer != NULL && apply->observer->on_placement != NULL)
        apply->observer->on_placement(apply->observer->context, node);
}

void cm_apply_on_bucket(struct cm_apply *apply, uint64_t bucket)
{
    if (apply->observer != NULL && apply->observer->on_bucket != NULL)
        apply->observer->on_bucket(apply->observer->context, bucket);
}

void cm_apply_on_chains(struct cm_apply *apply)
{
    if (apply->observer != NULL && apply->observer->on_chains != NULL)
        apply->observer->on_chains(apply->observer->context);
}

void cm_answer_refuse(struct cm_answer *answer, enum err err, const char *format, ...)
{
    struct text text;
    text_init(&text);
    va_list arguments;
    va_start(arguments, format);
    text_append_v(&text, format, arguments);
    va_end(arguments);
    answer->err = err;
    text_format(answer->text, sizeof answer->text, "%s", text_cstr(&text));
    text_release(&text);
}

struct cm_bucket *cm_apply_active_bucket(struct cm_apply *apply, struct slice name,
                                         struct cm_answer *answer)
{
    struct cm_bucket *bucket = cm_state_bucket(apply->state, name);
    if (bucket == NULL) {
        cm_answer_refuse(answer, ERR_NO_BUCKET, "no such bucket");
    } else if (bucket->state == WIRE_BUCKET_DELETING) {
        cm_answer_refuse(answer, ERR_BUCKET_DELETING, "bucket '%s' is being deleted", bucket->name);
        bucket = NULL;
    }
    return bucket;
}
