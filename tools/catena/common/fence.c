#include "tools/catena/common/fence.h"

#include <stdlib.h>

#include "tools/shared/escape.h"

static const char key_only[] = ":key";

void fence_append(struct text *out, const char *bucket, const struct catena_fence *fence,
                  bool is_key_only)
{
    char token[CATENA_VERSION_TEXT_SIZE];
    text_append(out, "%s%s/", out->length > 0 ? "," : "", bucket);
    gw_uri_encode(out, slice_of(fence->key, fence->key_length), true);
    text_append(out, "@%s%s", catena_version_format(fence->token, token),
                is_key_only ? key_only : "");
}

/* Takes `text` apart. */
static bool parse_one(char *text, struct fence *fence)
{
    const char *bucket = strsep(&text, "/");
    const char *name = strsep(&text, "@");
    if (text == NULL || bucket[0] == '\0' || strlen(bucket) >= sizeof fence->bucket ||
        !gw_uri_decode(&fence->name, slice_of_text(name), false))
        return false;
    char *scope = strchrnul(text, ':');
    fence->is_key_only = strcmp(scope, key_only) == 0;
    if (fence->is_key_only)
        *scope = '\0';
    (void)text_format(fence->bucket, sizeof fence->bucket, "%s", bucket);
    fence->shown.key = fence->name.data;
    fence->shown.key_length = fence->name.length;
    return name_key_problem(fence->name.data, fence->name.length) == NULL &&
           catena_version_parse(text, &fence->shown.token) && fence->shown.token.lsn != 0;
}

bool fences_parse(const char *text, struct fences *ret_fences)
{
    struct fences fences = {0};
    char *copy = cli_format("%s", text);
    bool is_good = true;
    for (char *rest = copy; rest != NULL && is_good;) {
        fences.items = cli_realloc(fences.items, (fences.count + 1) * sizeof *fences.items);
        struct fence *fence = &fences.items[fences.count++];
        text_init(&fence->name);
        is_good = parse_one(strsep(&rest, ","), fence);
    }
    free(copy);
    *ret_fences = fences;
    return is_good;
}

void fences_release(struct fences *fences)
{
    for (size_t i = 0; i < fences->count; i++)
        text_release(&fences->items[i].name);
    free(fences->items);
    *fences = (struct fences){0};
}

const struct catena_fence *fences_find(const struct fences *fences, const char *bucket,
                                       struct slice key)
{
    for (size_t i = fences->count; i-- > 0;) {
        const struct fence *fence = &fences->items[i];
        if (strcmp(fence->bucket, bucket) == 0 &&
            (!fence->is_key_only ||
             slice_equal(key, slice_of(fence->name.data, fence->name.length))))
            return &fence->shown;
    }
    return NULL;
}
