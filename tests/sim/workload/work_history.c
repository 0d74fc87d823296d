/* Updates of many keys, for the watchers of check_changes.c (R56). Where histories are short, an
 * owner also drops this one now and then. */
#include "tests/sim/workload/topic.h"

enum { WRITERS = 3 };

static void update(void *actor);

static void updated(void *actor, const struct cl_effect *effect)
{
    (void)effect;
    actor_rest(actor, update);
}

static void update(void *actor)
{
    struct slice key = topic_key((uint32_t)topic_draw(0, TOPIC_KEYS - 1));
    if (topic_once_in(8))
        key = slice_of_text("without the prefix");
    struct cl_submit submit;
    if (topic_world()->options.short_history && topic_once_in(400))
        submit = (struct cl_submit){.kind = CL_OP_ADMIN, .admin_op = WIRE_ADMIN_BUCKET_HISTORY};
    else if (topic_once_in(5))
        submit = (struct cl_submit){.kind = CL_OP_DELETE, .key = key};
    else if (topic_once_in(8))
        submit = (struct cl_submit){.kind = CL_OP_PUT, .step = WIRE_PUT_RESTAMP, .key = key};
    else
        submit = topic_put(key, topic_value((size_t)topic_draw(1, 1000)));
    if (submit.payload != NULL && topic_once_in(6))
        submit.condition = WIRE_CONDITION_ABSENT; /* what is refused is no change */
    actor_submit(actor, &submit, updated);
}

static void begin(void)
{
    for (unsigned i = 0; i < WRITERS; i++)
        actor_rest(actor_new(sizeof(struct actor)), update);
}

const struct topic topic_history = {.name = "history", .begin = begin};
