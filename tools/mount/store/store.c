#include "tools/mount/store/store.h"

#include <openssl/evp.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/contract.h"
#include "base/daemon/log.h"
#include "base/hash.h"
#include "base/object_meta.h"
#include "base/sealed.h"
#include "base/system/clock.h"
#include "base/system/host.h"
#include "base/text.h"
#include "tools/mount/rules/content_guess.h"
#include "tools/shared/escape.h"

enum { LOG_EVERY_US = 100000, MD5_BYTES = 16 };
/* Enough to get past "a.c", "a.h" and "a.o" on the way to "a/". */
enum { FIND_KEYS = 5 };
/* A certificate can be renewed with other grants, and the feature level can rise. */
enum { WRITABLE_TRUST_US = 10000000, NO_APPENDS_TRUST_US = 60000000 };
/* A placeholder is retained this long instead of for the bucket's default period. */
enum { PLACEHOLDER_RETENTION_MS = 60000 };

static int errno_of(enum catena_status status)
{
    static const struct {
        enum catena_status status;
        int number;
    } numbers[] = {
        {CATENA_OK, 0},
        {CATENA_NO_KEY, ENOENT},
        {CATENA_CONDITION_FAILED, STORE_CONFLICT},
        {CATENA_PROTECTED, EPERM},
        {CATENA_HELD, EAGAIN},
        {CATENA_CANCELLED, EINTR},
        {CATENA_NO_UPLOAD, STORE_DISPLACED},
        {CATENA_NO_BUCKET, ENODEV},
        {CATENA_NO_SPACE, ENOSPC},
        {CATENA_QUOTA, EDQUOT},
        {CATENA_TOO_LARGE, EFBIG},
        {CATENA_UNSUPPORTED, ENOTSUP},
        {CATENA_INVALID, EACCES}, /* keys and sizes are checked before: rights remain */
    };
    for (size_t i = 0; i < ARRAY_COUNT(numbers); i++)
        if (numbers[i].status == status)
            return numbers[i].number;
    return EIO;
}

int store_errno(struct store *store, enum catena_status status)
{
    int error = errno_of(status);
    store->is_unreachable = status == CATENA_TIMEOUT || status == CATENA_UNREACHABLE ||
                            status == CATENA_OUTCOME_UNKNOWN;
    if (error == EACCES)
        store->writable_until_us = 0;
    if (error == 0 || error == ENOENT || error == STORE_CONFLICT || error == EAGAIN ||
        error == EINTR)
        return error;
    uint64_t now_us = clock_monotonic_us();
    if (now_us - store->logged_us >= LOG_EVERY_US) {
        char quoted[1024];
        store->logged_us = now_us;
        log_warning("operation_failed", "status=%s why=%s", catena_status_name(status),
                    log_quote(slice_of_text(catena_error_text()), quoted, sizeof quoted));
    }
    return error;
}

struct catena_op_options store_options(const struct store *store,
                                       const struct catena_version *version)
{
    struct catena_op_options options = CATENA_OP_OPTIONS_INIT;
    if (store->is_unreachable)
        options.timeout_ms = MIN(store->timeout_ms, STORE_IMPATIENT_MS);
    if (version != NULL) {
        options.condition = version_equal(*version, (struct catena_version){0}) ? CATENA_IF_ABSENT
                                                                                : CATENA_IF_VERSION;
        options.version = *version;
    }
    return options;
}

/* ---- reading ---- */

/* Releases the info. */
static int take_object(int error, struct catena_info *info, struct object *ret_object)
{
    if (error == ENOENT)
        *ret_object = (struct object){0};
    if (error == 0)
        *ret_object = (struct object){
            .exists = true,
            .version = info->version,
            .size = info->size,
            .checksum = info->checksum,
            .mtime_ms = info->mtime_ms,
            .meta = buf_copy(slice_of(info->meta, info->meta_length)),
            .has_parts = info->part_count > 0,
            .append_id = catena_info_is_appended(info) ? info->upload.low : 0,
        };
    catena_info_release(info);
    return error == ENOENT ? 0 : error;
}

int store_stat(struct store *store, struct slice key, struct object *ret_object)
{
    struct catena_op_options options = store_options(store, NULL);
    struct catena_info info = {0};
    int error = store_errno(
        store, catena_stat(store->client, store->bucket, key.data, key.length, &options, &info));
    return take_object(error, &info, ret_object);
}

/* For calls that take no deadline of their own. */
static int probe(struct store *store)
{
    struct object object = {0};
    int error = store->is_unreachable ? store_stat(store, slice_of_text(PATH_OWN), &object) : 0;
    object_release(&object);
    return error;
}

int store_list(struct store *store, struct slice prefix, struct slice after, const char *delimiter,
               uint32_t limit, struct catena_list *ret_list)
{
    int error = probe(store);
    if (error != 0)
        return error;
    return store_errno(store, catena_list_with_meta(store->client, store->bucket, prefix.data,
                                                    prefix.length, after.data, after.length,
                                                    delimiter, limit, ret_list));
}

int store_find_directory(struct store *store, const struct path *path,
                         struct store_directory *ret_directory)
{
    struct path prefix;
    struct catena_list list = {0};
    *ret_directory = (struct store_directory){0};
    if (!path_prefix(path, &prefix))
        return 0;
    int error = store_list(store, path_slice(&prefix), (struct slice){0}, NULL, 2, &list);
    for (size_t i = 0; error == 0 && i < list.count; i++) {
        bool is_marker = list.items[i].key_length == prefix.length;
        ret_directory->exists = true;
        ret_directory->has_content |= !is_marker || list.items[i].size > 0;
        if (is_marker)
            ret_directory->marker = object_of_item(&list.items[i]);
    }
    catena_list_release(&list);
    return error;
}

bool store_is_guard(const struct store *store, struct slice key, const struct object *object)
{
    struct file_meta own = file_meta_read(key, object, true, &store->defaults);
    struct file_meta plain = file_meta_read(key, &(struct object){0}, true, &store->defaults);
    return key.length > 0 && key.data[key.length - 1] == '/' &&
           (own.mode != plain.mode || own.uid != plain.uid || own.gid != plain.gid);
}

int store_renew_marker(struct store *store, struct slice key, const struct object *marker,
                       struct catena_version replaces)
{
    struct catena_list list = {0};
    struct object made = {0};
    char quoted[512];
    int error = store_list(store, key, key, NULL, 1, &list);
    bool is_empty = list.count == 0;
    catena_list_release(&list);
    if (error != 0 || is_empty)
        return error;
    struct file_meta file = file_meta_read(key, marker, true, &store->defaults);
    file.identity = random_seed();
    file.origin = 0;
    struct store_put put = {.key = key, .replaces = replaces, .file = &file, .is_move = true};
    put.old_meta = buf_slice(marker->meta);
    error = store_put(store, &put, &made);
    object_release(&made);
    if (error == 0)
        log_warning("directory_kept", "directory=%s", log_quote(key, quoted, sizeof quoted));
    return error == 0 || error == STORE_CONFLICT ? ENOTEMPTY : error;
}

/* Keys that begin with "a" are in this order: "a", such as "a.c", "a/", "a/b", such as "ab".
 * False: the listing ends among the second kind, so a directory may follow. */
static bool read_name(const struct catena_list *list, size_t name_length, bool *ret_is_directory,
                      const struct catena_list_item **ret_item)
{
    *ret_is_directory = false;
    *ret_item = NULL;
    for (size_t i = 0; i < list->count; i++) {
        const struct catena_list_item *item = &list->items[i];
        if (item->key_length == name_length) {
            *ret_item = item;
            continue;
        }
        uint8_t next = (uint8_t)item->key[name_length];
        *ret_is_directory = next == '/';
        if (*ret_is_directory)
            *ret_item = item->key_length == name_length + 1 ? item : NULL;
        if (next >= '/')
            return true;
    }
    return !list->truncated;
}

int store_find(struct store *store, const struct path *path, bool *ret_is_directory,
               struct object *ret_object)
{
    struct catena_list list = {0};
    struct store_directory directory = {0};
    const struct catena_list_item *item = NULL;
    bool is_directory = false;
    int error = store_list(store, path_slice(path), (struct slice){0}, NULL, FIND_KEYS, &list);
    if (error == 0 && !read_name(&list, path->length, &is_directory, &item))
        error = store_find_directory(store, path, &directory);
    if (error == 0) {
        *ret_is_directory = is_directory || directory.exists;
        *ret_object = directory.exists || item == NULL ? directory.marker : object_of_item(item);
    }
    catena_list_release(&list);
    return error;
}

int store_open(struct store *store, struct slice key, uint64_t offset, uint64_t length,
               struct catena_get_stream **ret_stream, struct object *ret_object)
{
    struct catena_op_options options = store_options(store, NULL);
    struct catena_info info = {0};
    *ret_stream = NULL;
    int error = store_errno(store, catena_get_stream_open(store->client, store->bucket, key.data,
                                                          key.length, offset, length, &options,
                                                          ret_stream, &info));
    return take_object(error, &info, ret_object);
}

int store_read(struct store *store, struct catena_get_stream *stream, void *bytes, size_t length)
{
    for (size_t done = 0, got = 0; done < length; done += got) {
        int error = store_errno(
            store, catena_get_stream_read(stream, (uint8_t *)bytes + done, length - done, &got));
        if (error != 0)
            return error == ENOENT ? ESTALE : error;
        if (got == 0)
            return EIO;
    }
    return 0;
}

int store_source_open(struct store *store, struct slice key, struct catena_version version,
                      struct store_source *ret_source)
{
    struct catena_op_options options = store_options(store, NULL);
    struct catena_info info = {0};
    *ret_source = (struct store_source){0};
    int error = store_errno(store, catena_get_stream_open(store->client, store->bucket, key.data,
                                                          key.length, 0, UINT64_MAX, &options,
                                                          &ret_source->stream, &ret_source->info));
    if (error != 0)
        return error == ENOENT ? STORE_CONFLICT : error == EIO ? STORE_UNREADABLE : error;
    catena_info_copy(&ret_source->info, &info);
    (void)take_object(0, &info, &ret_source->object);
    return version_equal(ret_source->object.version, version) &&
                   !meta_is_sealed(buf_slice(ret_source->object.meta))
               ? 0
               : STORE_CONFLICT;
}

void store_source_close(struct store_source *source)
{
    catena_get_stream_close(source->stream);
    catena_info_release(&source->info);
    object_release(&source->object);
}

int store_begins_with(struct store *store, struct slice key, const struct object *old,
                      bool *ret_begins)
{
    struct catena_get_stream *stream = NULL;
    struct object now = {0};
    struct checksum_stream *sum = checksum_stream_new();
    uint8_t *piece = mem_alloc(MIN(old->size, STORE_PIECE_BYTES));
    int error = store_open(store, key, 0, old->size, &stream, &now);
    bool is_long_enough = now.size >= old->size;
    for (uint64_t at = 0; error == 0 && is_long_enough && at < old->size; at += STORE_PIECE_BYTES) {
        size_t length = MIN(old->size - at, STORE_PIECE_BYTES);
        error = store_read(store, stream, piece, length);
        if (error == 0)
            checksum_stream_update(sum, slice_of(piece, length));
    }
    *ret_begins = error == 0 && is_long_enough && checksum_stream_value(sum) == old->checksum;
    catena_get_stream_close(stream);
    object_release(&now);
    checksum_stream_free(sum);
    mem_free(piece);
    return error == ESTALE ? 0 : error;
}

/* ---- writing ---- */

/* Listing the parts of an upload is the one request that takes the right to write and changes
 * nothing (docs/reference/rights.md). */
int store_check_writable(struct store *store, struct slice key)
{
    struct catena_parts parts = {0};
    struct catena_upload_id unknown = {.high = 1, .low = 1};
    uint64_t now_us = clock_monotonic_us();
    if (now_us < store->writable_until_us)
        return 0;
    int error = probe(store);
    if (error != 0)
        return error;
    enum catena_status status = catena_multipart_parts(store->client, store->bucket, key.data,
                                                       key.length, unknown, 0, 1, &parts);
    error = store_errno(store, status == CATENA_NO_UPLOAD ? CATENA_OK : status);
    catena_parts_release(&parts);
    if (error == 0)
        store->writable_until_us = now_us + WRITABLE_TRUST_US;
    return error;
}

/* A small object costs one message either way, and a put keeps the MD5 as its ETag. But a put
 * would end an appended object for those who follow it. */
bool store_takes_appends(const struct store *store)
{
    return clock_monotonic_us() >= store->no_appends_until_us;
}

bool store_prefers_append(const struct store *store, const struct object *object)
{
    return (object->append_id != 0 || object->size > BOUND_INLINE_BYTES) &&
           store_takes_appends(store);
}

struct upload {
    const struct store_put *put;
    struct catena_op_options options;
    EVP_MD_CTX *md5;    /* NULL for an append, or if forbidden: gateways make up an ETag then */
    bool keeps_digests; /* of its source; it has no md5 then */
    uint8_t *piece;
    uint64_t offset; /* of the next piece */
    int read_error;
    struct buf *meta;
    struct catena_info info;
};

static enum catena_status next_piece(void *context, struct catena_part *part,
                                     const void **ret_bytes, size_t *ret_length)
{
    struct upload *upload = context;
    const struct store_put *put = upload->put;
    size_t length = MIN(put->size - upload->offset, STORE_PIECE_BYTES);
    (void)part;
    if (length > 0 && put->read != NULL)
        upload->read_error = put->read(put->context, upload->offset, upload->piece, length);
    else if (length > 0)
        memcpy(upload->piece, (const uint8_t *)put->bytes + upload->offset, length);
    upload->offset += length;
    *ret_bytes = upload->piece;
    *ret_length = length;
    return upload->read_error == 0 ? CATENA_OK : CATENA_IO;
}

static bool add_to_md5(void *context, const void *bytes, size_t length)
{
    const struct upload *upload = context;
    if (upload->md5 != NULL)
        (void)EVP_DigestUpdate(upload->md5, bytes, length);
    return true;
}

static void guess_content_type(struct upload *upload)
{
    const struct store_put *put = upload->put;
    struct buf *meta = upload->meta;
    if (!S_ISREG(put->file->mode) || (put->is_move && put->moved_from.length == 0))
        return;
    upload->meta =
        content_guess_apply(meta, content_guess_of(put->key), content_guess_of(put->moved_from));
    buf_unref(meta);
}

/* After the last piece. */
static int make_meta(const struct store *store, struct upload *upload)
{
    const struct store_put *put = upload->put;
    uint8_t digest[EVP_MAX_MD_SIZE];
    char etag[2 * MD5_BYTES + 1] = "";
    if (put->file == NULL || put->how == STORE_APPEND_TO_ANY)
        return 0;
    if (upload->md5 != NULL && EVP_DigestFinal_ex(upload->md5, digest, NULL) == 1)
        gw_hex_encode(digest, MD5_BYTES, etag);
    upload->meta = (put->is_move ? file_meta_move : file_meta_write)(
        put->key, put->file, put->old_meta, upload->keeps_digests ? NULL : etag);
    if (upload->meta == NULL)
        return ENOSPC;
    if (store->guesses_content_type)
        guess_content_type(upload);
    upload->options.meta = upload->meta->data;
    upload->options.meta_length = upload->meta->length;
    return 0;
}

static int upload_errno(struct store *store, const struct upload *upload, enum catena_status status)
{
    bool is_append = upload->put->how != STORE_REPLACE;
    if (is_append && status == CATENA_UNSUPPORTED)
        store->no_appends_until_us = clock_monotonic_us() + NO_APPENDS_TRUST_US;
    /* TOO_LARGE: the object has too many parts. A put joins them. */
    if (is_append && (status == CATENA_UNSUPPORTED || status == CATENA_TOO_LARGE))
        return ENOTSUP;
    return store_errno(store, status);
}

static enum catena_status send_whole(struct store *store, struct upload *upload)
{
    const struct store_put *put = upload->put;
    if (put->how != STORE_REPLACE)
        return catena_append(store->client, store->bucket, put->key.data, put->key.length,
                             upload->piece, put->size, &upload->options, NULL, &upload->info);
    return catena_put(store->client, store->bucket, put->key.data, put->key.length, upload->piece,
                      put->size, &upload->options, &upload->info);
}

static enum catena_status send_placeholder(struct store *store, struct upload *upload)
{
    struct catena_protection brief = {.mode = CATENA_RETENTION_GOVERNANCE,
                                      .until_ms = clock_wall_ms() + PLACEHOLDER_RETENTION_MS};
    bool is_retained = store->has_default_retention;
    upload->options.cause = CATENA_CAUSE_TEMPORARY;
    upload->options.protection = is_retained ? &brief : NULL;
    enum catena_status status = send_whole(store, upload);
    upload->options.protection = NULL;
    if (status == CATENA_INVALID && is_retained) { /* another bucket by now, or a wrong clock */
        store->has_default_retention = false;
        status = send_whole(store, upload);
    }
    *upload->put->ret_placeholder_id = catena_info_id(&upload->info, NULL);
    return status;
}

static int put_whole(struct store *store, struct upload *upload)
{
    const struct store_put *put = upload->put;
    const void *bytes;
    size_t length;
    if (next_piece(upload, NULL, &bytes, &length) != CATENA_OK)
        return upload->read_error;
    (void)add_to_md5(upload, bytes, length);
    int error = make_meta(store, upload);
    if (error != 0)
        return error;
    return upload_errno(store, upload,
                        put->ret_placeholder_id != NULL ? send_placeholder(store, upload)
                                                        : send_whole(store, upload));
}

/* Frees the stream. */
static enum catena_status commit_rename(struct store *store, const struct store_put *put,
                                        struct catena_put_stream *stream)
{
    struct catena_transaction *transaction = NULL;
    struct catena_op_options unchanged = store_options(store, &put->rename->source);
    struct catena_op_options absent = store_options(store, &(struct catena_version){0});
    enum catena_status status = catena_transaction_begin(store->client, &transaction);
    if (status != CATENA_OK) {
        catena_put_stream_abort(stream);
        return status;
    }
    /* The commit reports a failure of these. */
    (void)catena_transaction_put_stream(transaction, stream);
    (void)catena_transaction_delete(transaction, store->bucket, put->moved_from.data,
                                    put->moved_from.length, &unchanged);
    (void)catena_transaction_check(transaction, store->bucket, put->rename->absent_key.data,
                                   put->rename->absent_key.length, &absent);
    status = catena_transaction_commit(transaction, NULL);
    catena_transaction_free(transaction);
    return status;
}

static int put_pieces(struct store *store, struct upload *upload)
{
    const struct store_put *put = upload->put;
    struct catena_put_stream *stream = NULL;
    const struct catena_key target = {store->bucket, put->key.data, put->key.length};
    struct catena_stage_source source = {
        .struct_size = sizeof source,
        .stream = put->source != NULL ? put->source->stream : NULL,
        .info = put->source != NULL ? &put->source->info : NULL,
        .read = put->source != NULL ? NULL : next_piece,
        .progress = add_to_md5,
        .context = upload,
        .appends = put->how != STORE_REPLACE,
    };
    enum catena_status status =
        catena_stage(store->client, &source, &target, &upload->options, &stream);
    int error = upload->read_error != 0 ? upload->read_error : upload_errno(store, upload, status);
    if ((error == EIO || error == ENOENT) && source.has_failed && put->source != NULL)
        return error == EIO ? STORE_UNREADABLE : STORE_CONFLICT;
    if (error == 0)
        error = make_meta(store, upload);
    if (error == 0)
        error = store_errno(store, catena_put_stream_set_options(stream, &upload->options));
    if (error == 0 && put->rename != NULL)
        return store_errno(store, commit_rename(store, put, stream));
    if (error == 0)
        return upload_errno(store, upload, catena_put_stream_commit(stream, &upload->info));
    catena_put_stream_abort(stream);
    return error;
}

static struct catena_op_options options_of_put(const struct store *store,
                                               const struct store_put *put)
{
    struct catena_op_options options = store_options(store, &put->replaces);
    options.token_low = put->token;
    options.fence = put->fence;
    if (put->how == STORE_APPEND_TO_ANY) {
        options.condition = CATENA_IF_EXISTS;
    } else if (put->how == STORE_APPEND && options.condition == CATENA_IF_ABSENT) {
        /* The version is not known. The token may still have an outcome; nothing else matches. */
        options.condition = CATENA_IF_VERSION;
        options.version = (struct catena_version){.epoch = UINT64_MAX, .lsn = UINT64_MAX};
    }
    return options;
}

/* An ETag that names parts is kept only with them. */
static bool has_sound_etag(const struct store_source *source)
{
    struct slice etag;
    return source != NULL &&
           meta_records_find(buf_slice(source->object.meta), GW_RECORD_ETAG, &etag) &&
           (source->object.has_parts || memchr(etag.data, '-', etag.length) == NULL);
}

int store_put(struct store *store, const struct store_put *put, struct object *ret_object)
{
    /* A cluster that is back gets the whole time-out for what may be the only try. */
    int error = probe(store);
    if (error != 0)
        return error;
    bool is_append = put->how != STORE_REPLACE;
    bool keeps_digests = has_sound_etag(put->source);
    struct upload upload = {
        .put = put,
        .options = options_of_put(store, put),
        .md5 = is_append || keeps_digests ? NULL : EVP_MD_CTX_new(),
        .keeps_digests = keeps_digests,
        .piece = put->source != NULL ? NULL : mem_alloc(MIN(put->size, STORE_PIECE_BYTES)),
    };
    if (upload.md5 != NULL && EVP_DigestInit_ex(upload.md5, EVP_md5(), NULL) != 1) {
        EVP_MD_CTX_free(upload.md5);
        upload.md5 = NULL;
    }
    bool is_whole = put->size <= STORE_PIECE_BYTES && put->source == NULL;
    error = is_whole ? put_whole(store, &upload) : put_pieces(store, &upload);
    if (error == 0) {
        store->writable_until_us = clock_monotonic_us() + WRITABLE_TRUST_US;
        *ret_object = (struct object){
            .exists = true,
            .version = upload.info.version,
            .size = is_append ? upload.info.size : put->size,
            .checksum = is_append ? 0 : upload.info.checksum,
            .mtime_ms = clock_wall_ms(),
            .meta = buf_ref(upload.meta),
            .has_parts = is_append || upload.info.part_count > 0,
        };
    }
    catena_info_release(&upload.info);
    buf_unref(upload.meta);
    mem_free(upload.piece);
    EVP_MD_CTX_free(upload.md5);
    return error == ENOENT ? STORE_CONFLICT : error;
}

int store_restamp(struct store *store, struct slice key, const struct object *object,
                  struct buf *meta, struct object *ret_object)
{
    struct catena_op_options options = store_options(store, &object->version);
    struct catena_info info = {0};
    options.meta = meta->data;
    options.meta_length = meta->length;
    enum catena_status status =
        catena_restamp(store->client, store->bucket, key.data, key.length, true, &options, &info);
    int error = status == CATENA_PROTECTED ? EPERM : store_errno(store, status); /* not logged */
    if (error == 0) {
        *ret_object = *object;
        ret_object->version = info.version;
        ret_object->meta = buf_ref(meta);
    }
    catena_info_release(&info);
    return error == ENOENT ? STORE_CONFLICT : error;
}

int store_copy_with_meta(struct store *store, struct slice key, const struct object *object,
                         const struct file_meta *file, struct slice meta, struct object *ret_object)
{
    struct store_source source;
    const struct store_put put = {
        .key = key,
        .replaces = object->version,
        .size = object->size,
        .source = &source,
        .file = file,
        .old_meta = meta,
        .is_move = true,
    };
    int error = store_source_open(store, key, object->version, &source);
    if (error == 0)
        error = store_put(store, &put, ret_object);
    store_source_close(&source);
    return error == STORE_UNREADABLE ? EIO : error == STORE_DISPLACED ? STORE_CONFLICT : error;
}

void store_remove_placeholder(struct store *store, struct slice key, struct catena_version id)
{
    /* A later put replaces the null version, so that id may be another object's by now. */
    if (version_equal(id, (struct catena_version){0}) || version_equal(id, CATENA_ID_NULL))
        return;
    struct catena_op_options options = store_options(store, NULL);
    options.id = id;
    options.if_older = true;
    options.cause = CATENA_CAUSE_TEMPORARY;
    options.bypass_governance = store->has_default_retention;
    if (catena_delete(store->client, store->bucket, key.data, key.length, &options, NULL) ==
        CATENA_PROTECTED)
        store->has_default_retention = true; /* since the mount began */
}

void store_learn_bucket(struct store *store)
{
    enum catena_versioning versioning = CATENA_VERSIONING_OFF;
    struct catena_object_lock lock = {0};
    if (catena_bucket_versioning_get(store->client, store->bucket, &versioning) != CATENA_OK ||
        versioning == CATENA_VERSIONING_OFF)
        return;
    store->no_appends_until_us = UINT64_MAX; /* versioning is never switched off again */
    if (catena_bucket_object_lock_get(store->client, store->bucket, &lock) == CATENA_OK)
        store->has_default_retention = lock.mode != CATENA_RETENTION_NONE;
}

int store_delete(struct store *store, struct slice key, const struct catena_version *version)
{
    struct catena_op_options options = store_options(store, version);
    return store_errno(
        store, catena_delete(store->client, store->bucket, key.data, key.length, &options, NULL));
}

/* ---- space ---- */

static void limit_to(uint64_t limit, uint64_t used, uint64_t *total, uint64_t *left)
{
    if (limit == 0)
        return;
    *total = MIN(*total, limit);
    *left = MIN(*left, limit - MIN(used, limit));
}

/* Not every certificate may read the quotas; the cluster's space is the answer then. */
static void apply_quota(struct store *store, struct store_space *space)
{
    struct catena_quota quota;
    if (catena_quota_get(store->client, false, store->bucket, &quota) != CATENA_OK)
        return;
    limit_to(quota.bytes, quota.used_bytes, &space->total_bytes, &space->free_bytes);
    limit_to(quota.objects, quota.used_objects, &space->total_objects, &space->free_objects);
}

int store_space(struct store *store, struct store_space *ret_space)
{
    struct catena_cluster *cluster = NULL;
    int error = probe(store);
    if (error == 0)
        error = store_errno(store, catena_cluster_get(store->client, &cluster));
    if (error != 0)
        return error;
    uint32_t replicas = cluster->chain_count > 0 ? MAX(cluster->chains[0].replicas, 1) : 1;
    *ret_space = (struct store_space){.total_objects = UINT32_MAX, .free_objects = UINT32_MAX};
    for (size_t i = 0; i < cluster->node_count; i++) {
        ret_space->total_bytes += cluster->nodes[i].space_total / replicas;
        ret_space->free_bytes += cluster->nodes[i].space_free / replicas;
    }
    catena_cluster_free(cluster);
    apply_quota(store, ret_space);
    return 0;
}
