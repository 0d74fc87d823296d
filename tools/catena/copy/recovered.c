#include "tools/catena/copy/recovered.h"

#include "base/text.h"
#include "tools/catena/common/versions.h"

/* Returns LOST, and sets *ret_seen to SEEN (CATENA_RECOVERED_PREFIX). Without such a source id
 * both are 0.0, so the version is copied only to a key that has nothing. */
static struct catena_version lost_of(const struct catena_version_item *item, const char **ret_seen)
{
    const size_t skip = strlen(CATENA_RECOVERED_PREFIX);
    const char *id = catena_version_source_id(item);
    char text[CATENA_VERSION_TEXT_SIZE];
    struct catena_version lost = {0};
    if (id == NULL || strncmp(id, CATENA_RECOVERED_PREFIX, skip) != 0 ||
        strchr(id + skip, ':') == NULL)
        id = CATENA_RECOVERED_PREFIX "0.0:0.0";
    *ret_seen = strchr(id + skip, ':') + 1;
    (void)catena_version_parse(
        text_format(text, sizeof text, "%.*s", (int)strcspn(id + skip, ":"), id + skip), &lost);
    return lost;
}

/* A disk that returned late has added its versions on top, even old ones. So the last write before
 * the restart counts, unless a person has written the key since. */
static const struct catena_version_item *last_lost(const struct catena_versions *all,
                                                   const char **ret_seen)
{
    const struct catena_version_item *last = all->items;
    for (size_t i = 1; i < all->count && lost_of(last, ret_seen).epoch != 0; i++)
        if (versions_before(lost_of(last, ret_seen), lost_of(&all->items[i], ret_seen)))
            last = &all->items[i];
    (void)lost_of(last, ret_seen);
    return last;
}

/* Only a listing shows the version of a delete marker. It comes after the stat, so that the
 * condition fails for any write that it has missed. */
bool recovered_choose(struct copy *copy, const struct name *from, const struct name *to,
                      struct catena_version *ret_id, struct catena_op_options *op)
{
    struct catena_client *client = copy->cli->client;
    struct catena_versions all = {0};
    struct catena_versions now = {0};
    struct catena_info info = {0};
    char current[CATENA_VERSION_TEXT_SIZE] = "0.0";
    const char *seen = "";
    enum catena_status status =
        catena_stat(client, to->bucket, to->key, to->key_length, NULL, &info);
    op->condition = status == CATENA_OK ? CATENA_IF_VERSION : CATENA_IF_ABSENT;
    op->version = info.version;
    if (status == CATENA_OK || status == CATENA_NO_KEY)
        status = catena_key_versions(client, to->bucket, to->key, to->key_length, 1, false, &now);
    if (status == CATENA_OK)
        status =
            catena_key_versions(client, from->bucket, from->key, from->key_length, 0, false, &all);
    if (now.count > 0)
        (void)catena_version_format(now.items->version, current);
    const struct catena_version_item *last = all.count > 0 ? last_lost(&all, &seen) : NULL;
    bool is_wanted = last != NULL && !last->is_marker && strcmp(seen, current) == 0;
    if (status != CATENA_OK)
        copy_status_failed(copy, status, catena_error_text(), "store", to->key);
    else if (is_wanted)
        *ret_id = last->id;
    else if (last == NULL || last->is_marker ||
             (last->size == info.size && last->checksum == info.checksum))
        copy->skipped++; /* nothing differs, as after an earlier run */
    else
        copy_skipped(copy,
                     cli_format("skipped %s/%s: it may have a newer write", to->bucket, to->key));
    catena_versions_release(&all);
    catena_versions_release(&now);
    catena_info_release(&info);
    return is_wanted;
}
