/* Changes the attributes of a stored object: read its metadata, replace some records, and restamp
 * it on the condition that nobody has changed it in between. */
#include "base/sealed.h"
#include "client/io/call.h"
#include "client/io/client.h"
#include "client/io/engine.h"
#include "client/io/objects/attributes.h"
#include "client/io/status.h"
#include "client/io/target.h"

struct change {
    struct catena_client *client;
    struct target target; /* only as the checked arguments */
    const struct catena_op_options *options;
    const struct catena_attributes *attributes;
    bool is_tags_only;
};

static bool is_locked(const struct catena_info *info)
{
    struct catena_protection protection = catena_info_protection(info);
    return protection.legal_hold || protection.mode != CATENA_RETENTION_NONE;
}

/* An ETag that is derived from the version would change with this update, so it is stored first.
 * Object lock allows no such record to be added. */
static void keep_etag(struct gw_record_writer *writer, const struct catena_info *info)
{
    char etag[GW_ETAG_DERIVED_SIZE];
    struct slice stored;
    if (meta_records_find(slice_of(info->meta, info->meta_length), GW_RECORD_ETAG, &stored) ||
        is_locked(info))
        return;
    gw_etag_derive(info->checksum, info->version.epoch, info->version.lsn, etag);
    gw_records_put(writer, GW_RECORD_ETAG, slice_of_text(etag), (struct slice){0});
}

static enum catena_status make_meta(const struct change *change, const struct catena_info *info,
                                    struct gw_record_writer *writer)
{
    struct slice old = slice_of(info->meta, info->meta_length);
    if (meta_is_sealed(old))
        gw_records_seal(writer);
    else if (old.length > 0 && !gw_records_are_in(old))
        return fail_text(CATENA_UNSUPPORTED,
                         "%s/%s has metadata in a program's own format, which attributes would "
                         "destroy; catena_restamp replaces it",
                         change->target.bucket, (const char *)change->target.key);
    keep_etag(writer, info);
    size_t offset = 0;
    unsigned kind;
    struct slice bytes;
    while (gw_records_next(old, &offset, &kind, &bytes))
        if (change->is_tags_only ? kind != GW_RECORD_TAG : !attributes_include(kind))
            gw_records_put(writer, kind, bytes, (struct slice){0});
    return attributes_write(writer, change->attributes);
}

static enum catena_status try_change(const struct change *change, struct catena_info *ret_info)
{
    const struct target *target = &change->target;
    struct catena_op_options read = CATENA_OP_OPTIONS_INIT;
    struct catena_op_options write = options_whole(change->options);
    struct catena_info info = {0};
    uint8_t meta[GW_META_BYTES_MAX];
    struct gw_record_writer writer;
    gw_records_begin(&writer, meta);
    read.timeout_ms = write.timeout_ms;
    read.id = write.id;
    enum catena_status status =
        catena_stat(change->client, target->bucket, target->key, target->key_length, &read, &info);
    if (status == CATENA_OK)
        status = make_meta(change, &info, &writer);
    if (write.condition != CATENA_IF_VERSION) /* else the update fails if it is another one */
        write.version = info.version;
    write.condition = CATENA_IF_VERSION;
    write.meta = meta;
    write.meta_length = writer.length;
    catena_info_release(&info);
    if (status != CATENA_OK)
        return status;
    return catena_restamp(change->client, target->bucket, target->key, target->key_length,
                          change->is_tags_only, &write, ret_info);
}

static enum catena_status run_change(struct change *change, const char *bucket, const void *key,
                                     size_t key_length, struct catena_info *ret_info)
{
    if (ret_info != NULL)
        *ret_info = (struct catena_info){0};
    enum catena_status status =
        target_make(change->client, bucket, key, key_length, change->options, &change->target);
    if (status != CATENA_OK)
        return status;
    const struct catena_op_options *options = &change->target.options;
    uint64_t deadline_us = deadline_after(change->client, options->timeout_ms);
    if (options->meta_length > 0 || options->condition == CATENA_IF_ABSENT ||
        !id128_is_none(id_of_token(options)))
        status = fail_text(CATENA_INVALID,
                           "%s: a change of attributes takes no metadata, token or "
                           "CATENA_IF_ABSENT in its options",
                           bucket);
    else
        status = try_change(change, ret_info);
    /* Another writer came between the read and the update. */
    while (status == CATENA_CONDITION_FAILED && options->condition != CATENA_IF_VERSION) {
        catena_info_release(ret_info);
        status = engine_now_us() < deadline_us
                     ? try_change(change, ret_info)
                     : fail_text(CATENA_BUSY, "%s/%s: other writers kept changing it; try again",
                                 bucket, (const char *)change->target.key);
    }
    target_release(&change->target);
    return status;
}

enum catena_status catena_attributes_set(struct catena_client *client, const char *bucket,
                                         const void *key, size_t key_length,
                                         const struct catena_attributes *attributes,
                                         const struct catena_op_options *options,
                                         struct catena_info *ret_info)
{
    struct change change = {.client = client, .options = options, .attributes = attributes};
    return run_change(&change, bucket, key, key_length, ret_info);
}

enum catena_status catena_tags_set(struct catena_client *client, const char *bucket,
                                   const void *key, size_t key_length,
                                   const struct catena_pair *tags, size_t count,
                                   const struct catena_op_options *options,
                                   struct catena_info *ret_info)
{
    struct catena_attributes attributes = CATENA_ATTRIBUTES_INIT;
    attributes.tags = tags;
    attributes.tag_count = count;
    struct change change = {
        .client = client, .options = options, .attributes = &attributes, .is_tags_only = true};
    return run_change(&change, bucket, key, key_length, ret_info);
}
