/* What lifecycle rules say about an object or an upload. */
#include "tools/gateway/s3/lifecycle.h"

static bool is_expiring(const struct gw_lifecycle_rule *rule)
{
    return rule->is_enabled && (rule->expire_days > 0 || rule->has_expire_date);
}

static bool is_removing(const struct gw_lifecycle_rule *rule)
{
    bool is_cleaning = rule->marker != NULL && strcmp(rule->marker, "true") == 0;
    return rule->is_enabled && (rule->noncurrent_days > 0 || is_cleaning || rule->expire_days > 0);
}

static bool is_aborting(const struct gw_lifecycle_rule *rule)
{
    return rule->is_enabled && rule->abort_days > 0;
}

static bool has_prefix(const struct gw_lifecycle_rule *rule, const char *key, size_t key_length)
{
    return rule->prefix == NULL ||
           slice_starts_with(slice_of(key, key_length), slice_of_text(rule->prefix));
}

static bool has_tag(const struct gw_tags *tags, const struct gw_tag *wanted)
{
    for (size_t i = 0; tags != NULL && i < tags->count; i++) {
        if (strcmp(tags->items[i].key, wanted->key) == 0 &&
            strcmp(tags->items[i].value, wanted->value) == 0)
            return true;
    }
    return false;
}

static bool applies(const struct gw_lifecycle_rule *rule, const struct gw_lifecycle_object *object)
{
    if (!has_prefix(rule, object->key, object->key_length) ||
        (rule->has_size_over && object->size <= rule->size_over) ||
        (rule->has_size_under && object->size >= rule->size_under))
        return false;
    for (size_t i = 0; i < rule->tags.count; i++) {
        if (!has_tag(object->tags, &rule->tags.items[i]))
            return false;
    }
    return true;
}

static uint64_t after_days(uint64_t from_ms, uint64_t days, uint64_t day_ms)
{
    uint64_t end = from_ms + days * day_ms;
    if (day_ms != GW_LIFECYCLE_DAY_MS)
        return end;
    return (end + GW_LIFECYCLE_DAY_MS - 1) / GW_LIFECYCLE_DAY_MS * GW_LIFECYCLE_DAY_MS;
}

uint64_t gw_lifecycle_expiry(const struct gw_lifecycle *lifecycle,
                             const struct gw_lifecycle_object *object, uint64_t day_ms,
                             const struct gw_lifecycle_rule **ret_rule)
{
    uint64_t first = UINT64_MAX;
    for (size_t i = 0; i < lifecycle->count; i++) {
        const struct gw_lifecycle_rule *rule = &lifecycle->rules[i];
        if (!is_expiring(rule) || !applies(rule, object))
            continue;
        uint64_t end = rule->has_expire_date
                           ? rule->expire_date_ms
                           : after_days(object->mtime_ms, rule->expire_days, day_ms);
        if (end < first) {
            first = end;
            if (ret_rule != NULL)
                *ret_rule = rule;
        }
    }
    return first;
}

/* By one rule that applies. */
static uint64_t removal_by(const struct gw_lifecycle_rule *rule,
                           const struct gw_lifecycle_version *version, uint64_t day_ms)
{
    /* An imported version may be older than the one that it replaced (R73). */
    uint64_t made_ms = version->object.mtime_ms;
    uint64_t replaced_ms = version->replaced_ms > made_ms ? version->replaced_ms : made_ms;
    if (!version->is_newest)
        return rule->noncurrent_days > 0 && version->newer >= rule->noncurrent_kept
                   ? after_days(replaced_ms, rule->noncurrent_days, day_ms)
                   : UINT64_MAX;
    if (!version->is_marker || !version->is_alone)
        return UINT64_MAX;
    if (rule->marker != NULL && strcmp(rule->marker, "true") == 0)
        return version->object.mtime_ms;
    return rule->expire_days > 0 ? after_days(version->object.mtime_ms, rule->expire_days, day_ms)
                                 : UINT64_MAX;
}

uint64_t gw_lifecycle_removal(const struct gw_lifecycle *lifecycle,
                              const struct gw_lifecycle_version *version, uint64_t day_ms,
                              const struct gw_lifecycle_rule **ret_rule)
{
    uint64_t first = UINT64_MAX;
    for (size_t i = 0; i < lifecycle->count; i++) {
        const struct gw_lifecycle_rule *rule = &lifecycle->rules[i];
        if (!is_removing(rule) || !applies(rule, &version->object))
            continue;
        uint64_t end = removal_by(rule, version, day_ms);
        if (end >= first)
            continue;
        first = end;
        if (ret_rule != NULL)
            *ret_rule = rule;
    }
    return first;
}

uint64_t gw_lifecycle_abortion(const struct gw_lifecycle *lifecycle, const char *key,
                               size_t key_length, uint64_t created_ms, uint64_t day_ms,
                               const struct gw_lifecycle_rule **ret_rule)
{
    uint64_t first = UINT64_MAX;
    for (size_t i = 0; i < lifecycle->count; i++) {
        const struct gw_lifecycle_rule *rule = &lifecycle->rules[i];
        if (!is_aborting(rule) || !has_prefix(rule, key, key_length))
            continue;
        uint64_t end = after_days(created_ms, rule->abort_days, day_ms);
        if (end >= first)
            continue;
        first = end;
        if (ret_rule != NULL)
            *ret_rule = rule;
    }
    return first;
}

bool gw_lifecycle_needs_tags(const struct gw_lifecycle *lifecycle)
{
    for (size_t i = 0; i < lifecycle->count; i++) {
        const struct gw_lifecycle_rule *rule = &lifecycle->rules[i];
        if ((is_expiring(rule) || is_removing(rule)) &&
            (rule->tags.count > 0 || rule->has_size_over || rule->has_size_under))
            return true;
    }
    return false;
}

static uint64_t earliest_by(const struct gw_lifecycle_rule *rule, uint64_t written_ms,
                            uint64_t day_ms)
{
    /* An old object can get a tag, and a marker can be left alone, at any time. */
    if (rule->tags.count > 0 || (rule->marker != NULL && strcmp(rule->marker, "true") == 0))
        return written_ms;
    const uint64_t days[] = {rule->expire_days, rule->noncurrent_days, rule->abort_days};
    uint64_t first = rule->has_expire_date ? rule->expire_date_ms : UINT64_MAX;
    for (size_t i = 0; i < sizeof days / sizeof days[0]; i++) {
        uint64_t due_ms = after_days(written_ms, days[i], day_ms);
        if (days[i] > 0 && due_ms < first)
            first = due_ms;
    }
    return first;
}

uint64_t gw_lifecycle_earliest(const struct gw_lifecycle *lifecycle, uint64_t written_ms,
                               uint64_t day_ms)
{
    uint64_t first = UINT64_MAX;
    for (size_t i = 0; i < lifecycle->count; i++) {
        uint64_t due_ms = earliest_by(&lifecycle->rules[i], written_ms, day_ms);
        if (lifecycle->rules[i].is_enabled && due_ms < first)
            first = due_ms;
    }
    return first;
}

bool gw_lifecycle_next_prefix(const struct gw_lifecycle *lifecycle, enum gw_lifecycle_action action,
                              struct slice done, bool is_prefix, struct slice *ret_prefix)
{
    static bool (*const has_action[GW_LIFECYCLE_ACTIONS])(const struct gw_lifecycle_rule *) = {
        [GW_LIFECYCLE_EXPIRE] = is_expiring,
        [GW_LIFECYCLE_REMOVE] = is_removing,
        [GW_LIFECYCLE_ABORT] = is_aborting,
    };
    bool is_found = false;
    for (size_t i = 0; i < lifecycle->count; i++) {
        const struct gw_lifecycle_rule *rule = &lifecycle->rules[i];
        struct slice prefix = slice_of_text(rule->prefix != NULL ? rule->prefix : "");
        bool is_done = (is_prefix && slice_starts_with(prefix, done)) ||
                       (slice_compare(prefix, done) < 0 && !slice_starts_with(done, prefix));
        if (is_done || !has_action[action](rule) ||
            (is_found && slice_compare(prefix, *ret_prefix) >= 0))
            continue;
        *ret_prefix = prefix;
        is_found = true;
    }
    return is_found;
}
