#include "tools/catena/import/import_origin.h"

#include <inttypes.h>
#include <stdlib.h>

#include "tools/gateway/text/encode.h"

enum { SOURCE_SITE = 1 }; /* an import knows one */

void import_source_id(const char *prefix, const struct import_version *version, const char *digest,
                      struct text *out)
{
    text_append(out, "%s%s", prefix, version->id);
    if (import_version_is_null(version))
        text_append(out, " %" PRIu64 " %" PRIu64 " %s", version->mtime_ms, version->size,
                    version->etag);
    text_append(out, " %s", digest);
}

bool import_copy_is_ours(const char *prefix, const struct catena_version_item *copy)
{
    const char *source_id = catena_version_source_id(copy);
    return source_id != NULL && gw_starts_with(source_id, prefix) &&
           strlen(source_id) > strlen(prefix) + IMPORT_DIGEST_SIZE;
}

bool import_copy_is_null(const struct catena_version_item *copy)
{
    return copy->id.epoch == 0;
}

char *import_copy_source_version(const char *prefix, const struct catena_version_item *copy)
{
    const char *id = catena_version_source_id(copy) + strlen(prefix);
    return import_copy_is_null(copy) ? gw_copy("null")
                                     : gw_copy_bytes(id, strlen(id) - IMPORT_DIGEST_SIZE);
}

const char *import_copy_digest(const struct catena_version_item *copy)
{
    return strchr(catena_version_source_id(copy), '\0') - (IMPORT_DIGEST_SIZE - 1);
}

struct import_plan import_plan_make(const char *prefix, const struct import_history *history,
                                    const struct catena_versions *copies)
{
    const size_t size = sizeof(struct history_version);
    struct import_plan plan = {
        .source = {SOURCE_SITE, gw_zalloc((history->count + 1) * size), history->count},
        .target = {0, gw_zalloc((copies->count + 1) * size), copies->count},
    };
    for (size_t i = 0; i < history->count; i++) {
        size_t begin = plan.names.length;
        import_source_id(prefix, &history->versions[history->count - 1 - i], "", &plan.names);
        plan.source.versions[i].name.length = plan.names.length - begin;
    }
    for (size_t i = 0, at = 0; i < history->count; at += plan.source.versions[i++].name.length)
        plan.source.versions[i].name.data = (const uint8_t *)plan.names.data + at;
    for (size_t i = 0; i < copies->count; i++) {
        struct history_version *copy = &plan.target.versions[i];
        const char *id = catena_version_source_id(&copies->items[i]);
        copy->item = &copies->items[i];
        if (import_copy_is_ours(prefix, copy->item)) {
            copy->sender = SOURCE_SITE;
            copy->name = slice_of(id, (size_t)(import_copy_digest(copy->item) - id));
        }
    }
    plan.is_inconsistent = !history_match(&plan.source, &plan.target) ||
                           (history->count > 0 && !history->versions[history->count - 1].is_latest);
    (void)history_plan(&plan.source, &plan.target,
                       &(struct history_rules){.deletes = true, .is_failback = true});
    return plan;
}

void import_plan_release(struct import_plan *plan)
{
    free(plan->source.versions);
    free(plan->target.versions);
    text_release(&plan->names);
}
