/* A cluster as the target of a mirror. Values and metadata arrive as they are stored, encrypted
 * ones too.
 *
 * Each update has the condition that the target is as it was seen. Else one whose outcome was
 * unknown could take effect after the next, and bring an older value back. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/contract.h"
#include "base/hash.h"
#include "base/object_meta.h"
#include "base/sealed.h"
#include "tools/catena/common/update.h"
#include "tools/catena/mirror/mirror_target.h"

enum { PIECE_BYTES = 1048576 };

struct cluster {
    struct mirror_target target;
    struct cli *cli;
    struct catena_client *client;
    bool is_source;
};

/* The metadata of a copy whose bytes have that checksum. A value of parts has no checksum of its
 * bytes to compare the copy's with, so a record says that the two belong together. False: nothing
 * shows that they do. */
static bool meta_of_copy(const struct catena_info *source, uint64_t checksum,
                         struct gw_record_writer *meta)
{
    char stamp[40];
    struct slice given = slice_of(source->meta, source->meta_length);
    if (given.length > 0)
        memcpy(meta->out, given.data, given.length);
    meta->length = given.length;
    if (source->part_count == 0 && !catena_info_is_appended(source))
        return checksum == source->checksum;
    if (given.length == 0)
        gw_records_begin(meta, meta->out);
    else if (!gw_records_are_in(given) && !meta_is_sealed(given))
        return false;
    (void)text_format(stamp, sizeof stamp, "%016" PRIx64 "%016" PRIx64, mirror_value_print(source),
                      checksum);
    gw_records_put(meta, GW_RECORD_MIRROR, slice_of_text(stamp), (struct slice){0});
    return !meta->is_full;
}

static bool is_copy(const struct catena_info *there, const struct catena_info *source)
{
    uint8_t bytes[GW_META_BYTES_MAX];
    struct gw_record_writer meta = {.out = bytes};
    return there->size == source->size && meta_of_copy(source, there->checksum, &meta) &&
           slice_equal(slice_of(bytes, meta.length), slice_of(there->meta, there->meta_length));
}

/* *ret_op: for an update of what was found. */
static enum catena_status look(const struct cluster *cluster, struct slice key,
                               struct catena_info *ret_info, struct catena_op_options *ret_op)
{
    const char *bucket = cluster->target.name->bucket;
    enum catena_status status =
        catena_stat(cluster->client, bucket, key.data, key.length, NULL, ret_info);
    *ret_op = update_options(cluster->cli, bucket, key, NULL);
    if (!cluster->is_source) /* a lock of the source says nothing here, whatever the bucket is
                                called */
        ret_op->fence = NULL;
    ret_op->condition = status == CATENA_OK ? CATENA_IF_VERSION : CATENA_IF_ABSENT;
    if (status == CATENA_OK)
        ret_op->version = ret_info->version;
    return status;
}

static struct mirror_result pump(struct mirror_source *source, struct catena_put_stream *stream,
                                 uint64_t *ret_checksum)
{
    struct mirror_result result = mirror_plainly(MIRROR_DONE);
    struct checksum_stream *sum = checksum_stream_new();
    size_t length = source->size < PIECE_BYTES ? (size_t)source->size : PIECE_BYTES;
    uint8_t *piece = cli_alloc(length);
    for (uint64_t left = source->size; left > 0 && result.outcome == MIRROR_DONE; left -= length) {
        length = left < length ? (size_t)left : length;
        result = mirror_source_read(source, piece, length);
        if (result.outcome != MIRROR_DONE)
            break;
        checksum_stream_update(sum, slice_of(piece, length));
        result = mirror_result_of(catena_put_stream_write(stream, piece, length), "target");
    }
    *ret_checksum = checksum_stream_value(sum);
    checksum_stream_free(sum);
    free(piece);
    return result;
}

static struct mirror_result copy(const struct cluster *cluster, struct slice key,
                                 struct mirror_source *source, struct catena_op_options op)
{
    static const struct unseal as_stored = {.is_ciphertext = true};
    uint8_t bytes[GW_META_BYTES_MAX];
    struct gw_record_writer meta = {.out = bytes};
    struct catena_put_stream *stream = NULL;
    uint64_t checksum = 0;
    struct mirror_result result = mirror_source_open(source, &as_stored);
    if (result.outcome == MIRROR_DONE)
        result =
            mirror_result_of(catena_put_stream_open(cluster->client, cluster->target.name->bucket,
                                                    key.data, key.length, &op, &stream),
                             "target");
    if (result.outcome == MIRROR_DONE)
        result = pump(source, stream, &checksum);
    if (result.outcome == MIRROR_DONE) {
        (void)meta_of_copy(&source->info, checksum, &meta);
        op.meta = bytes;
        op.meta_length = meta.length;
        result = mirror_result_of(catena_put_stream_set_options(stream, &op), "target");
    }
    if (result.outcome == MIRROR_DONE)
        return mirror_result_of(catena_put_stream_commit(stream, NULL), "target");
    catena_put_stream_abort(stream);
    return result;
}

static struct mirror_result store(void *link, struct slice key, struct mirror_source *source)
{
    const struct cluster *cluster = link;
    struct catena_info there = {0};
    struct catena_op_options op;
    enum catena_status status = look(cluster, key, &there, &op);
    if (status != CATENA_OK && status != CATENA_NO_KEY)
        return mirror_result_of(status, "target");
    bool is_same = status == CATENA_OK && is_copy(&there, &source->info);
    catena_info_release(&there);
    if (is_same)
        return mirror_plainly(MIRROR_SAME);
    source->size = source->info.size;
    return cluster->target.is_dry_run ? mirror_plainly(MIRROR_DONE)
                                      : copy(cluster, key, source, op);
}

static struct mirror_result remove_key(void *link, struct slice key)
{
    const struct cluster *cluster = link;
    struct catena_info there = {0};
    struct catena_op_options op;
    enum catena_status status = look(cluster, key, &there, &op);
    catena_info_release(&there);
    if (status == CATENA_OK && !cluster->target.is_dry_run)
        status = catena_delete(cluster->client, cluster->target.name->bucket, key.data, key.length,
                               &op, NULL);
    return status == CATENA_NO_KEY ? mirror_plainly(MIRROR_SAME)
                                   : mirror_result_of(status, "target");
}

static struct mirror_result list(void *link, struct mirror_page *page)
{
    const struct cluster *cluster = link;
    return mirror_result_of(mirror_page_list(page, cluster->client, cluster->target.name),
                            "target");
}

static struct mirror_result is_source(void *link, bool *ret_is)
{
    const struct cluster *cluster = link;
    *ret_is = cluster->is_source;
    return mirror_plainly(MIRROR_DONE);
}

/* All threads share the client. */
static void *link_open(struct mirror_target *target)
{
    return CONTAINER_OF(target, struct cluster, target);
}

static void link_close(void *link)
{
    (void)link;
}

static void cluster_free(struct mirror_target *target)
{
    struct cluster *cluster = CONTAINER_OF(target, struct cluster, target);
    catena_close(cluster->client);
    free(target->place);
    free(cluster);
}

static const char *uuid_of(struct catena_client *client, char uuid[CATENA_CLUSTER_TEXT_SIZE])
{
    char *masters = NULL;
    uuid[0] = '\0';
    (void)catena_masters_get(client, uuid, &masters);
    free(masters);
    return uuid;
}

enum cli_exit mirror_cluster_new(struct cli *cli, const struct name *name,
                                 struct mirror_target **ret_target)
{
    char here[CATENA_CLUSTER_TEXT_SIZE];
    char there[CATENA_CLUSTER_TEXT_SIZE];
    struct catena_client *client = NULL;
    struct catena_options options = CATENA_OPTIONS_INIT;
    options.masters = cli_value(cli, "to-masters");
    options.certificate = cli_value(cli, "to-certificate");
    options.timeout_ms = cli->timeout_ms;
    options.knows_encrypted = true;
    enum catena_status status = catena_open(&options, &client);
    if (status != CATENA_OK)
        return cli_status_error(cli, status, NULL, "cannot connect to the target, %s",
                                options.masters);
    bool is_here = strcmp(uuid_of(cli->client, here), uuid_of(client, there)) == 0;
    if (!is_here && cli_value(cli, "fence") != NULL) {
        catena_close(client);
        return cli_error(cli, CLI_USAGE, "--fence is for a target in the same cluster");
    }
    struct cluster *cluster = cli_alloc(sizeof *cluster);
    *cluster = (struct cluster){.cli = cli, .client = client, .is_source = is_here};
    cluster->target = (struct mirror_target){
        .name = name,
        .place = cli_format("cluster %s", there),
        .link_open = link_open,
        .link_close = link_close,
        .list = list,
        .store = store,
        .remove = remove_key,
        .is_source = is_source,
        .free = cluster_free,
    };
    *ret_target = &cluster->target;
    return CLI_OK;
}
