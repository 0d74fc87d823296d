#include "tools/catena/import/import_transfer.h"

#include <stdlib.h>

#include "tools/catena/common/update.h"
#include "tools/catena/import/import_attributes.h"
#include "tools/catena/import/import_encryption.h"
#include "tools/catena/import/import_sink.h"
#include "tools/catena/import/import_source.h"
#include "tools/catena/import/import_verify.h"

struct transfer {
    struct import_worker *worker;
    const struct import_version *version;
    uint64_t *part_sizes;
    struct import_attributes attributes;
    struct import_download download;
    struct import_verifier verifier;
    struct import_sink sink;
    const char *verified;
};

static enum import_result copy_part(struct transfer *transfer, uint64_t size)
{
    enum import_result result = import_sink_begin_part(&transfer->sink, size);
    while (result == IMPORT_OK && size > 0) {
        struct slice bytes;
        result = import_download_read(&transfer->download, size, &bytes);
        if (result != IMPORT_OK)
            return result;
        import_verifier_update(&transfer->verifier, bytes);
        result = import_sink_write(&transfer->sink, bytes);
        size -= bytes.length;
    }
    import_verifier_end_part(&transfer->verifier);
    return result == IMPORT_OK ? import_sink_end_part(&transfer->sink, transfer->verifier.part)
                               : result;
}

static enum import_result verify(struct transfer *transfer)
{
    struct import_worker *worker = transfer->worker;
    struct gw_meta *meta = &transfer->attributes.meta;
    struct import_verdict verdict = import_verifier_end(&transfer->verifier, meta);
    if (verdict.checksum == IMPORT_DIFFERENT)
        return import_fail(worker, IMPORT_REFUSED,
                           "its bytes do not match the source's %s checksum",
                           gw_checksum_name(meta->checksum_kind));
    if (verdict.checksum == IMPORT_EQUAL)
        transfer->verified = "checksum";
    else if (verdict.etag == IMPORT_EQUAL)
        transfer->verified = "etag";
    else if (verdict.etag == IMPORT_UNKNOWN || transfer->attributes.has_opaque_etag ||
             !worker->bucket->import->checks_etags)
        transfer->verified = "size";
    else
        return import_fail(worker, IMPORT_REFUSED,
                           "its bytes do not match the source's ETag; if that server's ETags are "
                           "not MD5 digests, use --no-etag-check");
    return IMPORT_OK;
}

static enum import_result copy_bytes(struct transfer *transfer)
{
    uint32_t count = transfer->sink.part_count;
    import_verifier_begin(&transfer->verifier, &transfer->attributes.meta, count > 0);
    enum import_result result = import_sink_open(&transfer->sink);
    if (result == IMPORT_OK && count == 0)
        result = copy_part(transfer, transfer->version->size);
    for (uint32_t i = 0; result == IMPORT_OK && i < count; i++)
        result = copy_part(transfer, transfer->part_sizes[i]);
    if (result == IMPORT_OK)
        result = import_download_end(&transfer->download);
    if (result == IMPORT_OK)
        result = verify(transfer);
    import_verifier_release(&transfer->verifier);
    return result;
}

static enum import_result stage(struct transfer *transfer)
{
    struct import_worker *worker = transfer->worker;
    struct import_attributes *attributes = &transfer->attributes;
    struct import_sink *sink = &transfer->sink;
    bool must_encrypt = false;
    enum import_result result =
        import_source_parts(worker, transfer->version, &transfer->part_sizes, &sink->part_count);
    if (result == IMPORT_OK)
        result = import_download_open(&transfer->download);
    if (result == IMPORT_OK)
        result = import_attributes_read(worker, transfer->version, attributes);
    if (result == IMPORT_OK)
        result = import_encryption_decide(worker, attributes->is_encrypted, &sink->encrypts);
    if (result == IMPORT_OK)
        result = copy_bytes(transfer);
    /* Not every server counts the tags in its answer. */
    if (result == IMPORT_OK && (attributes->has_tags || worker->bucket->import->rechecks))
        result = import_attributes_fetch_tags(worker, transfer->version, attributes);
    if (sink->encrypts)
        gw_meta_take_sealed(&attributes->meta, &sink->sealed);
    else if (result == IMPORT_OK)
        result = import_encryption_decide(worker, attributes->is_encrypted, &must_encrypt);
    if (result == IMPORT_OK && must_encrypt)
        return import_fail(worker, IMPORT_RETRY, "encryption was turned on during the transfer");
    return result;
}

static enum import_result publish(struct transfer *transfer, struct catena_version after,
                                  struct catena_info *ret_info)
{
    struct import_worker *worker = transfer->worker;
    const struct import_bucket *bucket = worker->bucket;
    const struct import_version *version = transfer->version;
    struct catena_op_options options =
        update_options(bucket->import->cli, bucket->name, worker->key, NULL);
    uint8_t blob[GW_META_BYTES_MAX];
    char digest[IMPORT_DIGEST_SIZE];
    struct text source_id = {0};
    enum import_result result =
        version->is_marker
            ? IMPORT_OK
            : import_attributes_encode(worker, &transfer->attributes.meta, blob, &options);
    if (result != IMPORT_OK)
        return result;
    import_attributes_digest(slice_of(options.meta, options.meta_length), digest);
    import_source_id(bucket->id_prefix, version, digest, &source_id);
    const struct catena_import imported = {
        .struct_size = sizeof imported,
        .mtime_ms = version->mtime_ms,
        .source_id = text_cstr(&source_id),
        .after = after,
        .is_null = import_version_is_null(version),
    };
    options.imported = &imported;
    if (gw_protection_is_set(&transfer->attributes.protection))
        options.protection = &transfer->attributes.protection;
    if (version->is_marker)
        result = import_status(worker,
                               catena_delete(import_client(worker), bucket->name, worker->key.data,
                                             worker->key.length, &options, ret_info));
    else
        result = import_sink_publish(&transfer->sink, &options, ret_info);
    text_release(&source_id);
    return result;
}

enum import_result import_transfer(struct import_worker *worker,
                                   const struct import_version *version,
                                   struct catena_version *place, struct import_line *line)
{
    struct catena_info info = {0};
    struct transfer transfer = {.worker = worker,
                                .version = version,
                                .download = {.worker = worker, .version = version},
                                .sink.worker = worker};
    if (version->mtime_ms == 0)
        return import_fail(worker, IMPORT_REFUSED, "the source lists no valid modification time");
    if (worker->bucket->import->is_dry_run)
        return IMPORT_OK;
    enum import_result result = version->is_marker ? IMPORT_OK : stage(&transfer);
    if (result == IMPORT_OK)
        result = publish(&transfer, *place, &info);
    if (result == IMPORT_OK) {
        *place = info.version;
        line->id = import_version_is_null(version) ? CATENA_ID_NULL : catena_info_id(&info, NULL);
        line->verified = transfer.verified;
    }
    catena_info_release(&info);
    import_sink_release(&transfer.sink);
    gw_meta_release(&transfer.attributes.meta);
    free(transfer.part_sizes);
    return result;
}
