#include "config_master/core/state/describe.h"

#include "base/contract.h"
#include "base/text.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/core/state/trust.h"

/* The separator, and the key of a member that follows. */
static void begin(struct text *out, bool is_first, const char *key)
{
    text_append(out, "%s\n    {\"%s\": ", is_first ? "" : ",", key);
}

static void append_text(struct text *out, struct slice value)
{
    text_append(out, "\"");
    text_append_json(out, value);
    text_append(out, "\"");
}

static void describe_settings(const struct cm_state *state, struct text *out)
{
    text_append(out, "  \"settings\": {\"replicas\": %u, \"features\": %u", state->replicas,
                state->features);
    for (uint32_t i = 0; i < state->setting_count; i++) {
        text_append(out, ", ");
        append_text(out, slice_of_text(state->settings[i].name));
        text_append(out, ": %llu", (unsigned long long)state->settings[i].value);
    }
    text_append(out, "},\n");
}

static void describe_quota(const struct cm_limit *quota, struct text *out)
{
    if (quota->bytes != 0 || quota->objects != 0)
        text_append(out, ", \"quota\": {\"bytes\": %llu, \"objects\": %llu}",
                    (unsigned long long)quota->bytes, (unsigned long long)quota->objects);
}

static void describe_keeping(const struct cm_bucket *bucket, struct text *out)
{
    const struct cm_retention *retention = &bucket->retention;
    if (bucket->has_object_lock)
        text_append(out, ", \"object_lock\": true");
    if (retention->mode != 0)
        text_append(out, ", \"retention\": {\"mode\": \"%s\", \"%s\": %u}",
                    retention->mode == WIRE_PROTECT_COMPLIANCE ? "compliance" : "governance",
                    retention->days != 0 ? "days" : "years", retention->days + retention->years);
    if (bucket->history != 0)
        text_append(out, ", \"history\": true");
    if (bucket->snapshot_count != 0)
        text_append(out, ", \"snapshots\": %u", bucket->snapshot_count);
}

static void describe_buckets(const struct cm_state *state, struct text *out)
{
    text_append(out, "  \"buckets\": [");
    for (uint32_t i = 0; i < state->bucket_count; i++) {
        const struct cm_bucket *bucket = state->buckets[i];
        begin(out, i == 0, "name");
        append_text(out, slice_of_text(bucket->name));
        text_append(out, ", \"id\": %llu, \"created_ms\": %llu, \"is_configured\": %s",
                    (unsigned long long)bucket->id, (unsigned long long)bucket->created_ms,
                    bucket->config_length > 0 ? "true" : "false");
        describe_quota(&bucket->quota, out);
        describe_keeping(bucket, out);
        if (bucket->coding.k != 0)
            text_append(out, ", \"coding\": \"%u+%u\"", bucket->coding.k, bucket->coding.m);
        text_append(out, "}");
    }
    text_append(out, "],\n");
}

static void describe_attributes(const struct wire_key_attributes *attributes, struct text *out)
{
    if (attributes->is_admin)
        text_append(out, ", \"is_admin\": true");
    if (attributes->policy.length > 0)
        text_append(out, ", \"has_policy\": true");
    if (attributes->expires_ms != 0)
        text_append(out, ", \"expires_ms\": %llu", (unsigned long long)attributes->expires_ms);
}

static void describe_keys(const struct cm_state *state, struct text *out)
{
    static const char *const rights[] = {"none", "read", "write", "owner"};
    text_append(out, "  \"access_keys\": [");
    for (uint32_t i = 0; i < state->key_count; i++) {
        struct wire_access_key key;
        cm_key_read(&state->keys[i], &key);
        begin(out, i == 0, "access_key");
        append_text(out, key.id);
        text_append(out, ", \"created_ms\": %llu, \"grants\": [",
                    (unsigned long long)key.created_ms);
        for (uint32_t j = 0; j < key.grant_count; j++) {
            text_append(out, "%s{\"bucket\": ", j == 0 ? "" : ", ");
            append_text(out, key.grants[j].bucket);
            text_append(out, ", \"right\": \"%s\"}", rights[key.grants[j].right]);
        }
        text_append(out, "]");
        describe_attributes(&key.attributes, out);
        describe_quota(&state->keys[i].quota, out);
        text_append(out, "}");
    }
    text_append(out, "],\n");
}

static void describe_revocations(const struct cm_state *state, struct text *out)
{
    text_append(out, "  \"revoked_certificates\": [");
    for (uint32_t i = 0; i < state->trust.revocation_count; i++) {
        const struct cm_revocation *item = &state->trust.revocations[i];
        begin(out, i == 0, "serial");
        text_append(out, "\"%016llX%016llX\", \"holder\": ", (unsigned long long)item->serial.high,
                    (unsigned long long)item->serial.low);
        append_text(out, slice_of_text(item->holder));
        text_append(out, ", \"revoked_ms\": %llu}", (unsigned long long)item->revoked_ms);
    }
    text_append(out, "],\n");
}

static void describe_nodes(const struct cm_state *state, struct text *out)
{
    text_append(out, "  \"nodes\": [");
    for (uint32_t i = 0; i < state->node_count; i++) {
        const struct cm_node *node = state->nodes[i];
        char disk[UUID_TEXT_SIZE];
        begin(out, i == 0, "node");
        text_append(out, "%u, \"address\": ", node->id);
        append_text(out, slice_of_text(node->address));
        text_append(out, ", \"zone\": ");
        append_text(out, slice_of_text(node->zone));
        text_append(out, ", \"disk\": \"%s\"}", uuid_format(&node->disk, disk));
    }
    text_append(out, "],\n");
}

static void describe_chains(const struct cm_state *state, struct text *out)
{
    text_append(out, "  \"chains\": [");
    for (uint32_t i = 0; i < state->chain_count; i++) {
        const struct plan_row *row = &state->chains[i].active;
        begin(out, i == 0, "chain");
        text_append(out, "%u, \"epoch\": %llu, \"nodes\": [", i, (unsigned long long)row->epoch);
        for (uint32_t j = 0; j < row->members_count; j++)
            text_append(out, "%s%u", j == 0 ? "" : ", ", row->members[j].node);
        text_append(out, "]}");
    }
    text_append(out, "]\n");
}

void cm_state_describe(const struct cm_state *state, uint64_t wall_ms, struct text *out)
{
    char cluster[UUID_TEXT_SIZE];
    text_append(out, "{\n  \"cluster\": \"%s\",\n  \"made_ms\": %llu,\n",
                uuid_format(&state->cluster, cluster), (unsigned long long)wall_ms);
    if (state->time_ms != 0)
        text_append(out, "  \"time_ms\": %llu,\n", (unsigned long long)state->time_ms);
    describe_settings(state, out);
    describe_buckets(state, out);
    describe_keys(state, out);
    describe_revocations(state, out);
    describe_nodes(state, out);
    describe_chains(state, out);
    text_append(out, "}\n");
}
