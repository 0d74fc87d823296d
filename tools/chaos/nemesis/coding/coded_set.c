#include "tools/chaos/nemesis/coding/coded_set.h"

#include "base/system/clock.h"

/* The last one has a second chunk that is shorter than k bytes. */
static const size_t lengths[CODED_SET_OBJECTS] = {70001, 200002, 400000, (1 << 20) + 3};

enum { PADDING_BYTES_MAX = 10000 }; /* far less than the difference between two shapes */

bool coded_set_write(struct rig *rig, struct coded_set *set)
{
    bool is_good = probe_make_bucket(rig, set->bucket);
    for (size_t i = 0; is_good && i < CODED_SET_OBJECTS; i++) {
        struct probe *object = &set->objects[i];
        *object = object->length == 0 ? probe_new(set->bucket, "coded", lengths[i])
                                      : probe_replacing(object);
        is_good = probe_put(rig, object) == CATENA_OK;
    }
    set->is_written = is_good;
    return is_good || probe_decline(rig);
}

bool coded_set_read(struct rig *rig, const struct coded_set *set, const char *when)
{
    for (size_t i = 0; i < CODED_SET_OBJECTS; i++) {
        enum catena_status status = probe_get(rig, &set->objects[i]);
        if (!rig_expect(rig, PROMISE_CODED, status == CATENA_OK, "%s/%s cannot be read %s: %s",
                        set->bucket, set->objects[i].key, when,
                        status == CATENA_INTERNAL ? "it has other bytes" : catena_error_text()))
            return false;
    }
    return true;
}

static bool has_its_shape(struct rig *rig, void *context)
{
    const struct coded_set *set = context;
    struct catena_bucket_coding now;
    uint64_t bytes = 0;
    if (catena_bucket_coding_get(rig->client, set->bucket, &now) != CATENA_OK ||
        now.usage.backlog_bytes > 0)
        return false;
    struct catena_shape shape = set->shape;
    if (shape.k == 0)
        return now.usage.coded_bytes == 0;
    for (size_t i = 0; i < CODED_SET_OBJECTS; i++)
        bytes += lengths[i];
    uint64_t wanted = bytes * (shape.k + shape.m) / shape.k;
    return now.usage.fragment_bytes + PADDING_BYTES_MAX > wanted &&
           now.usage.fragment_bytes < wanted + PADDING_BYTES_MAX;
}

bool coded_set_convert(struct rig *rig, struct coded_set *set, struct catena_shape shape)
{
    set->shape = shape;
    return (set->is_written || coded_set_write(rig, set)) &&
           rig_set_coding(rig, set->bucket, shape, 0) &&
           rig_expect(rig, PROMISE_CODED, rig_until(rig, RIG_CODING_LIMIT_US, has_its_shape, set),
                      "the objects in %s did not reach the shape %u+%u within two minutes",
                      set->bucket, shape.k, shape.m);
}

bool coded_set_expect_healed(struct rig *rig, struct coded_set *set)
{
    struct text why;
    text_init(&why);
    bool is_whole = rig_wait_whole(rig, clock_monotonic_us(), RIG_CODING_LIMIT_US, &why) != 0;
    (void)rig_expect(rig, PROMISE_CODED, is_whole, "two minutes after the fault, %s",
                     text_cstr(&why));
    text_release(&why);
    return is_whole && coded_set_convert(rig, set, RIG_SHAPE) &&
           coded_set_read(rig, set, "after the fault");
}

bool coded_set_draw_holders(struct rig *rig, struct host *ret_holders[RIG_CODING_M])
{
    const struct catena_cluster *cluster = rig_ask(rig);
    const struct catena_coding *coding = cluster == NULL ? NULL : cluster->coding;
    const struct catena_coding_group *group = NULL;
    for (size_t i = 0, found = 0; coding != NULL && i < coding->group_count; i++) {
        if (coding->groups[i].bytes > 0 && prng_below(&rig->prng, ++found) == 0)
            group = &coding->groups[i];
    }
    if (group == NULL) {
        rig_decline(rig, "no coding group has data");
        return false;
    }
    size_t one = prng_below(&rig->prng, group->slot_count);
    size_t other = (one + prng_between(&rig->prng, 1, group->slot_count - 1)) % group->slot_count;
    ret_holders[0] = rig_host_of_node(rig, group->slots[one].node);
    ret_holders[1] = rig_host_of_node(rig, group->slots[other].node);
    rig_say(rig, "%s and %s", ret_holders[0]->name, ret_holders[1]->name);
    return true;
}
