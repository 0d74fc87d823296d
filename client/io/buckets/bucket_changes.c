/* The buckets that have changed, with their configurations (R129). */
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/contract.h"
#include "client/io/status.h"
#include "client/io/tables.h"

void catena_bucket_changes_release(struct catena_bucket_changes *changes)
{
    if (changes == NULL)
        return;
    for (size_t i = 0; i < changes->count; i++)
        free(changes->items[i].document);
    free(changes->items);
    *changes = (struct catena_bucket_changes){0};
}

static void clear(void *context)
{
    catena_bucket_changes_release(context);
}

static bool take(void *context, const struct wire_admin_reply *reply, struct slice rest,
                 char last[TABLE_NAME_SIZE])
{
    struct catena_bucket_changes *changes = context;
    if (reply->buckets_count > 0)
        changes->items = mem_realloc(changes->items, (changes->count + reply->buckets_count) *
                                                         sizeof *changes->items);
    for (uint32_t i = 0; i < reply->buckets_count; i++) {
        const struct wire_bucket_info *info = &reply->buckets[i];
        if (info->name.length == 0 || info->name.length > BOUND_BUCKET_NAME_MAX ||
            rest.length < WIRE_BUCKET_CHANGE_HEAD_BYTES)
            return false;
        size_t length = bytes_get_u32(rest.data + sizeof(uint64_t));
        size_t left = rest.length - WIRE_BUCKET_CHANGE_HEAD_BYTES;
        const uint8_t *document = rest.data + WIRE_BUCKET_CHANGE_HEAD_BYTES;
        if (length > left)
            return false;
        struct catena_bucket_change *change = &changes->items[changes->count++];
        *change = (struct catena_bucket_change){
            .bucket.created_ms = info->created_ms,
            .is_gone = info->state == WIRE_BUCKET_GONE,
            .is_deleting = info->state == WIRE_BUCKET_DELETING,
            .document = length == 0 ? NULL : memcpy(mem_alloc(length), document, length),
            .length = length,
            .version = bytes_get_u64(rest.data),
        };
        memcpy(change->bucket.name, info->name.data, info->name.length);
        memcpy(last, change->bucket.name, sizeof change->bucket.name);
        rest = slice_of(document + length, left - length);
    }
    return rest.length == 0;
}

enum catena_status catena_bucket_changes_get(struct catena_client *client,
                                             struct catena_table_position since,
                                             struct catena_bucket_changes *ret_changes)
{
    if (client == NULL || ret_changes == NULL)
        return fail_text(CATENA_INVALID, "client and ret_changes must not be NULL");
    struct catena_bucket_changes changes = {0};
    const struct table_reader reader = {
        .admin_op = WIRE_ADMIN_BUCKET_CHANGES, .take = take, .clear = clear, .context = &changes};
    enum catena_status status = table_read_changes(client, &reader, &since, &changes.is_whole);
    changes.position = since;
    if (status == CATENA_OK)
        *ret_changes = changes;
    return status;
}
