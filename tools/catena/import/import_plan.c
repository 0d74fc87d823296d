#include "tools/catena/import/import_plan.h"

#include <inttypes.h>
#include <stdlib.h>

#include "tools/gateway/text/encode.h"

void import_source_id(const char *prefix, const struct import_version *version, const char *digest,
                      struct text *out)
{
    text_append(out, "%s%s", prefix, version->id);
    if (import_version_is_null(version))
        text_append(out, " %" PRIu64 " %" PRIu64 " %s", version->mtime_ms, version->size,
                    version->etag);
    text_append(out, " %s", digest);
}

bool import_source_id_is_ours(const char *prefix, const char *source_id)
{
    return source_id != NULL && gw_starts_with(source_id, prefix) &&
           strlen(source_id) > strlen(prefix) + IMPORT_DIGEST_SIZE;
}

static struct slice without_digest(const char *source_id)
{
    return slice_of(source_id, strlen(source_id) - (IMPORT_DIGEST_SIZE - 1));
}

bool import_copy_is_null(const struct import_copy *copy)
{
    return copy->id.epoch == 0;
}

char *import_copy_source_version(const char *prefix, const struct import_copy *copy)
{
    const char *id = copy->source_id + strlen(prefix);
    return import_copy_is_null(copy) ? gw_copy("null")
                                     : gw_copy_bytes(id, strlen(id) - IMPORT_DIGEST_SIZE);
}

bool import_copy_is_edited(const struct import_copy *copy)
{
    return strcmp(copy->source_id + without_digest(copy->source_id).length, copy->digest) != 0;
}

/* A version of the source, by its source id without the digest. */
struct named {
    struct slice name;
    struct text storage;
    size_t index;
};

static int by_name(const void *a, const void *b)
{
    return slice_compare(((const struct named *)a)->name, ((const struct named *)b)->name);
}

static void match(struct import_plan *plan, const struct named *names, size_t name_count,
                  struct import_copy *copy, size_t index)
{
    const struct named wanted = {.name = without_digest(copy->source_id)};
    const struct named *found = bsearch(&wanted, names, name_count, sizeof *names, by_name);
    copy->is_listed = found != NULL;
    if (found != NULL) {
        plan->copy_of[found->index] = index;
        if (found->index >= plan->first_new)
            plan->first_new = found->index + 1;
    } else if (import_copy_is_null(copy) && import_copy_is_edited(copy)) {
        plan->conflict = copy; /* a new null version would replace it */
    }
}

struct import_plan import_plan_make(const char *prefix, const struct import_history *history,
                                    struct import_copy *copies, size_t count)
{
    struct import_plan plan = {
        .copy_of = gw_zalloc((history->count + 1) * sizeof *plan.copy_of),
        .is_inconsistent = history->count > 0 && !history->versions[history->count - 1].is_latest,
    };
    struct named *names = gw_zalloc((history->count + 1) * sizeof *names);
    for (size_t i = 0; i < history->count; i++) {
        import_source_id(prefix, &history->versions[i], "", &names[i].storage);
        names[i].name = slice_of(names[i].storage.data, names[i].storage.length);
        names[i].index = i;
        plan.copy_of[i] = SIZE_MAX;
    }
    qsort(names, history->count, sizeof *names, by_name);
    for (size_t i = 1; i < history->count; i++)
        plan.is_inconsistent = plan.is_inconsistent || by_name(&names[i - 1], &names[i]) == 0;
    for (size_t i = 0; i < count; i++) {
        if (import_source_id_is_ours(prefix, copies[i].source_id))
            match(&plan, names, history->count, &copies[i], i);
        else
            plan.conflict = &copies[i];
    }
    for (size_t i = 0; i < history->count; i++)
        text_release(&names[i].storage);
    free(names);
    return plan;
}
