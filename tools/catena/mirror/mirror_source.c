#include "tools/catena/mirror/mirror_source.h"

#include <inttypes.h>

#include "tools/catena/common/versions.h"

struct mirror_result mirror_refusal(const char *why)
{
    return (struct mirror_result){MIRROR_REFUSED, CLI_FAILED, cli_format("%s", why)};
}

struct mirror_result mirror_result_of(enum catena_status status, const char *side)
{
    if (status == CATENA_OK)
        return mirror_plainly(MIRROR_DONE);
    if (status == CATENA_NO_KEY || status == CATENA_CONDITION_FAILED ||
        status == CATENA_NO_UPLOAD || status == CATENA_CANCELLED)
        return mirror_plainly(MIRROR_RACED);
    enum cli_exit exit = cli_exit_of(status);
    bool may_pass = cli_is_outage(status) || exit == CLI_NO_SPACE;
    return (struct mirror_result){may_pass ? MIRROR_LATER : MIRROR_REFUSED,
                                  exit == CLI_USAGE ? CLI_FAILED : exit,
                                  cli_format("the %s: %s", side, catena_error_text())};
}

struct mirror_result mirror_source_open_stored(struct mirror_source *source, uint64_t offset)
{
    struct catena_info *info = &source->info;
    struct catena_op_options op = CATENA_OP_OPTIONS_INIT;
    op.id = source->id;
    mirror_source_release(source);
    enum catena_status status =
        catena_get_stream_open(source->client, source->bucket, source->key.data, source->key.length,
                               offset, UINT64_MAX, &op, &source->stream, info);
    source->size = info->size;
    return mirror_result_of(status, "source");
}

struct mirror_result mirror_source_open(struct mirror_source *source, const struct unseal *unseal)
{
    struct catena_info *info = &source->info;
    struct mirror_result result = mirror_source_open_stored(source, 0);
    if (result.outcome != MIRROR_DONE ||
        !unseal_is_due(unseal, slice_of(info->meta, info->meta_length)))
        return result;
    if (unseal->ring == NULL)
        return mirror_refusal(
            "it is encrypted: --key-file FILE decrypts it, for the target to encrypt");
    struct seal_range stored;
    char *why = unseal_open(source->cli, unseal, source->bucket, source->key, info,
                            (struct seal_range){.length = UINT64_MAX}, &source->reader, &stored,
                            &source->size);
    return why == NULL ? mirror_plainly(MIRROR_DONE)
                       : (struct mirror_result){MIRROR_REFUSED, CLI_FAILED, why};
}

/* Makes more bytes ready, or gets nearer to that. */
static struct mirror_result advance(struct mirror_source *source)
{
    static const char damaged[] = "it is corrupt, or not encrypted as it says";
    const void *bytes = NULL;
    size_t length = 0;
    if (source->stored.length > 0)
        return seal_read(source->reader, &source->stored, &source->ready)
                   ? mirror_plainly(MIRROR_DONE)
                   : mirror_refusal(damaged);
    enum catena_status status = catena_get_stream_next(source->stream, SIZE_MAX, &bytes, &length);
    if (status == CATENA_OK && length == 0)
        return mirror_refusal(damaged);
    *(source->reader != NULL ? &source->stored : &source->ready) = slice_of(bytes, length);
    return mirror_result_of(status, "source");
}

struct mirror_result mirror_source_read(struct mirror_source *source, uint8_t *bytes, size_t length)
{
    struct mirror_result result =
        mirror_plainly(pool_goes_on(source->pool) ? MIRROR_DONE : MIRROR_RACED);
    while (length > 0 && result.outcome == MIRROR_DONE) {
        size_t taken = source->ready.length < length ? source->ready.length : length;
        if (taken == 0) {
            result = advance(source);
            continue;
        }
        bytes = mempcpy(bytes, source->ready.data, taken);
        length -= taken;
        source->ready = slice_of(source->ready.data + taken, source->ready.length - taken);
    }
    return result;
}

struct passage {
    const struct pool *pool;
    struct checksum_stream *sum;
};

static bool see_bytes(void *context, const void *bytes, size_t length)
{
    const struct passage *passage = context;
    if (passage->sum != NULL)
        checksum_stream_update(passage->sum, slice_of(bytes, length));
    return pool_goes_on(passage->pool);
}

struct mirror_result mirror_source_stage(struct mirror_source *source,
                                         const struct mirror_destination *to, bool appends,
                                         struct checksum_stream *sum,
                                         struct catena_put_stream **ret_stream)
{
    const struct catena_key key = {to->bucket, to->key.data, to->key.length};
    struct catena_stage_source from = {.struct_size = sizeof from,
                                       .stream = source->stream,
                                       .info = &source->info,
                                       .progress = see_bytes,
                                       .context = &(struct passage){source->pool, sum},
                                       .appends = appends,
                                       .label = "catena mirror"};
    enum catena_status status = catena_stage(to->client, &from, &key, &to->op, ret_stream);
    return mirror_result_of(status, from.has_failed ? "source" : "target");
}

void mirror_source_release(struct mirror_source *source)
{
    catena_get_stream_close(source->stream);
    seal_reader_free(source->reader);
    catena_info_release(&source->info);
    source->info = (struct catena_info){0};
    source->stream = NULL;
    source->reader = NULL;
    source->stored = source->ready = (struct slice){0};
}

bool mirror_is_listed(const struct catena_info *info, const struct catena_version_item *item)
{
    return !versions_equal(item->id, CATENA_ID_NULL) ||
           (info->size == item->size && info->checksum == item->checksum &&
            info->mtime_ms == item->mtime_ms);
}

uint64_t mirror_value_print(const struct catena_info *info)
{
    char text[80]; /* the same on every machine */
    (void)text_format(text, sizeof text, "%" PRIx64 " %" PRIx64 " %" PRIx64 " %" PRIx64, info->size,
                      info->checksum, info->upload.high, info->upload.low);
    return checksum_bytes(slice_of_text(text));
}
