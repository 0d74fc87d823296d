#include "tools/shared/coding_view.h"

_Static_assert(CATENA_SHAPE_K_MIN == 2 && CATENA_SHAPE_K_MAX == 16 && CATENA_SHAPE_M_MAX == 4,
               "VIEW_SHAPE_RULE states the limits");

/* ---- text ---- */

const char *view_shape_format(struct catena_shape shape, char out[VIEW_SHAPE_SIZE])
{
    return shape.k == 0 ? "off" : text_format(out, VIEW_SHAPE_SIZE, "%u+%u", shape.k, shape.m);
}

/* Reads at most two digits; 0 if there is none. */
static uint32_t take_count(const char **cursor)
{
    uint32_t count = 0;
    for (int i = 0; i < 2 && **cursor >= '0' && **cursor <= '9'; i++)
        count = count * 10 + (uint32_t)(*(*cursor)++ - '0');
    return count;
}

bool view_shape_parse(const char *text, struct catena_shape *ret_shape)
{
    if (strcmp(text, "off") == 0) {
        *ret_shape = (struct catena_shape){0, 0};
        return true;
    }
    uint32_t k = take_count(&text);
    if (k < CATENA_SHAPE_K_MIN || k > CATENA_SHAPE_K_MAX || *text != '+')
        return false;
    text++;
    uint32_t m = take_count(&text);
    if (m < 1 || m > CATENA_SHAPE_M_MAX || *text != '\0')
        return false;
    *ret_shape = (struct catena_shape){k, m};
    return true;
}

bool view_coding_warning(const struct catena_bucket_coding *coding, struct text *out)
{
    char shape[VIEW_SHAPE_SIZE];
    struct catena_tolerance after = coding->tolerance;
    struct catena_tolerance before = coding->tolerance_before;
    if (after.disks >= before.disks && after.hosts >= before.hosts)
        return false;
    text_append(out,
                "%s protects bucket %s less than before: its objects survive the loss of %u "
                "disk(s) or %u host(s), instead of %u or %u",
                view_shape_format(coding->policy.shape, shape), coding->bucket, after.disks,
                after.hosts, before.disks, before.hosts);
    return true;
}

const char *view_coding_loss(const struct catena_coding *coding)
{
    if (coding == NULL || coding->groups_unreadable == 0)
        return NULL;
    return "some erasure-coded objects in this cluster are UNREADABLE; catena admin damaged lists "
           "them. No change of policy, not even off, can convert them until their holders return: "
           "see catena status";
}

bool view_group_is_degraded(const struct catena_coding_group *group)
{
    return group->margin < (int32_t)group->shape.m && group->bytes > 0;
}

const char *view_coding_trouble(const struct catena_coding *coding, struct text *out)
{
    text_append(out, "%u of %u coding group(s) lack fragments; ", coding->groups_degraded,
                coding->groups_total);
    if (coding->groups_unreadable > 0) {
        text_append(out, "objects in %u of them are unreadable", coding->groups_unreadable);
        return "start the nodes that are down, with their disks; catena admin damaged lists the "
               "objects";
    }
    if (coding->margin == 0)
        text_append(out, "the loss of one more node can make objects unreadable");
    else
        text_append(out, "%d more node(s) may be lost", coding->margin);
    return coding->slots_rebuilding > 0
               ? "stop no other node until the fragments are rebuilt"
               : "start any node that is down; a rebuild elsewhere needs a node with free space "
                 "outside the group";
}

/* ---- JSON ---- */

static void write_usage(struct json *json, const struct catena_coding_usage *usage)
{
    json_number(json, "coded_bytes", usage->coded_bytes);
    json_number(json, "fragment_bytes", usage->fragment_bytes);
    json_number(json, "backlog_bytes", usage->backlog_bytes);
}

static void write_tolerance(struct json *json, const char *name, struct catena_tolerance tolerance)
{
    json_object(json, name);
    json_number(json, "disks", tolerance.disks);
    json_number(json, "hosts", tolerance.hosts);
    json_end(json);
}

void view_json_bucket_coding(struct json *json, const struct catena_bucket_coding *coding)
{
    char shape[VIEW_SHAPE_SIZE];
    json_text(json, "bucket", coding->bucket);
    json_text(json, "shape", view_shape_format(coding->policy.shape, shape));
    json_number(json, "after_s", coding->policy.after_s);
    json_number(json, "min_bytes", coding->policy.min_bytes);
    write_usage(json, &coding->usage);
    write_tolerance(json, "tolerance", coding->tolerance);
    write_tolerance(json, "tolerance_before", coding->tolerance_before);
}

void view_json_bucket_codings(struct json *json, const struct catena_bucket_coding *codings,
                              size_t count)
{
    json_array(json, "buckets");
    for (size_t i = 0; i < count; i++) {
        json_object(json, NULL);
        view_json_bucket_coding(json, &codings[i]);
        json_end(json);
    }
    json_end(json);
}

static void write_group(struct json *json, const struct catena_coding_group *group)
{
    char shape[VIEW_SHAPE_SIZE];
    json_object(json, NULL);
    json_number(json, "id", group->id);
    json_text(json, "shape", view_shape_format(group->shape, shape));
    json_bool(json, "is_open", group->is_open);
    json_signed(json, "margin", group->margin);
    json_number(json, "bytes", group->bytes);
    json_array(json, "slots");
    for (size_t i = 0; i < group->slot_count; i++) {
        json_object(json, NULL);
        json_number(json, "node", group->slots[i].node);
        json_number(json, "outgoing", group->slots[i].outgoing);
        json_bool(json, "is_complete", group->slots[i].is_complete);
        json_bool(json, "is_available", group->slots[i].is_available);
        json_end(json);
    }
    json_end(json);
    json_end(json);
}

void view_json_coding(struct json *json, const struct catena_coding *coding)
{
    if (coding == NULL) {
        json_text(json, "coding", NULL);
        return;
    }
    json_object(json, "coding");
    write_usage(json, &coding->usage);
    json_number(json, "saved_bytes", coding->saved_bytes);
    json_bool(json, "is_known", coding->is_known);
    if (coding->groups_total > 0)
        json_signed(json, "margin", coding->margin);
    else
        json_text(json, "margin", NULL);
    json_number(json, "groups_total", coding->groups_total);
    json_number(json, "groups_degraded", coding->groups_degraded);
    json_number(json, "groups_unreadable", coding->groups_unreadable);
    json_number(json, "slots_rebuilding", coding->slots_rebuilding);
    json_number(json, "rebuild_bytes", coding->rebuild_bytes);
    json_array(json, "groups");
    for (size_t i = 0; i < coding->group_count; i++)
        write_group(json, &coding->groups[i]);
    json_end(json);
    json_end(json);
}
