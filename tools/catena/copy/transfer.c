#include "tools/catena/copy/transfer.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "base/hash.h"
#include "tools/catena/common/update.h"
#include "tools/catena/common/versions.h"
#include "tools/catena/copy/download.h"

/* Before a file that has changed is read again, so that its writer can finish. */
enum { RETRY_PAUSE_NS = 100000000 };
enum { PIECE_BYTES = 1048576 };

static void moved(const struct transfer *transfer, uint64_t bytes)
{
    if (transfer->pool == NULL)
        return;
    transfer->pool->bytes += bytes;
    pool_pump(transfer->pool);
}

static void before_error(const struct transfer *transfer)
{
    if (transfer->pool != NULL)
        progress_clear(&transfer->pool->progress);
}

static enum cli_exit interrupted(const struct transfer *transfer, const char *what)
{
    before_error(transfer);
    return cli_error(transfer->cli, CLI_INTERRUPTED, "interrupted: %s", what);
}

static enum cli_exit local_error(const struct transfer *transfer, char *text)
{
    before_error(transfer);
    enum cli_exit exit = cli_error(transfer->cli, CLI_FAILED, "%s", text);
    free(text);
    return exit;
}

static enum cli_exit status_error(const struct transfer *transfer, enum catena_status status,
                                  const char *verb)
{
    if (status == CATENA_CONDITION_FAILED && transfer->expects_condition)
        return CLI_CONDITION;
    before_error(transfer);
    return cli_status_error(transfer->cli, status, NULL, "cannot %s %s/%s", verb,
                            transfer->name->bucket, transfer->name->key);
}

/* One attempt to send what a descriptor gives. */
struct sending {
    const struct transfer *transfer;
    int fd;
    struct upload *upload; /* NULL: the bytes are sent as they come, with the options' metadata */
    char *buffer;
    bool is_at_end; /* it stays so even if the file grows */
    uint64_t total;
    struct checksum_stream *sum;
    bool is_torn; /* nothing was stored or printed: the file changed while it was read */
};

static enum catena_status read_piece(void *context, struct catena_part *part,
                                     const void **ret_bytes, size_t *ret_length)
{
    struct sending *sending = context;
    const struct transfer *transfer = sending->transfer;
    struct slice piece = slice_of(sending->buffer, 0);
    (void)part;
    if (sending->fd < 0 && !sending->is_at_end) {
        piece = slice_of_text(sending->upload->target);
        sending->is_at_end = true;
    }
    while (!sending->is_at_end && piece.length < PIECE_BYTES) {
        if (interrupt_seen())
            return CATENA_CANCELLED;
        ssize_t got = read(sending->fd, sending->buffer + piece.length, PIECE_BYTES - piece.length);
        if (got < 0 && errno != EINTR) {
            (void)local_error(transfer, cli_format("cannot read %s: %s; nothing was stored",
                                                   transfer->path, strerror(errno)));
            return CATENA_IO;
        }
        sending->is_at_end = got == 0;
        piece.length += got > 0 ? (size_t)got : 0;
    }
    sending->total += piece.length;
    checksum_stream_update(sending->sum, piece);
    moved(transfer, piece.length);
    *ret_bytes = piece.data;
    *ret_length = piece.length;
    return CATENA_OK;
}

/* Ends the stream. CATENA_CANCELLED: the file is torn, or the user has interrupted. */
static enum catena_status publish(struct sending *sending, struct catena_put_stream *stream,
                                  struct catena_op_options op, struct catena_info *ret_info)
{
    const struct transfer *transfer = sending->transfer;
    struct upload *upload = sending->upload;
    enum catena_status status = CATENA_OK;
    if (upload != NULL) {
        sending->is_torn =
            !upload_confirm(upload, sending->total, checksum_stream_value(sending->sum)) &&
            !interrupt_seen();
        op.meta = upload->meta;
        op.meta_length = upload->meta_length;
        status = catena_put_stream_set_options(stream, &op);
    }
    if (sending->is_torn || interrupt_seen())
        status = CATENA_CANCELLED;
    if (status != CATENA_OK || (transfer->is_append && sending->total == 0)) {
        catena_put_stream_abort(stream);
        return status;
    }
    return transfer->transaction != NULL
               ? catena_transaction_put_stream(transfer->transaction, stream)
               : catena_put_stream_commit(stream, ret_info);
}

static enum cli_exit send_once(struct sending *sending, const struct catena_op_options *condition,
                               struct catena_info *ret_info)
{
    const struct transfer *transfer = sending->transfer;
    const struct name *name = transfer->name;
    const struct catena_key target = {name->bucket, name->key, name->key_length};
    struct catena_op_options op = update_options(transfer->cli, name->bucket,
                                                 slice_of(name->key, name->key_length), condition);
    struct catena_stage_source source = CATENA_STAGE_SOURCE_INIT;
    struct catena_put_stream *stream = NULL;
    source.read = read_piece;
    source.context = sending;
    source.appends = transfer->is_append;
    sending->buffer = cli_alloc(PIECE_BYTES);
    sending->sum = checksum_stream_new();
    enum catena_status status = catena_stage(transfer->cli->client, &source, &target, &op, &stream);
    if (status == CATENA_OK)
        status = publish(sending, stream, op, ret_info);
    checksum_stream_free(sending->sum);
    free(sending->buffer);
    if (status == CATENA_OK)
        return CLI_OK;
    moved(transfer, 0 - sending->total);
    if (sending->is_torn || (source.has_failed && status == CATENA_IO)) /* read_piece() told */
        return CLI_FAILED;
    return status == CATENA_CANCELLED && interrupt_seen()
               ? interrupted(transfer, "nothing was stored")
               : status_error(transfer, status, transfer->is_append ? "append to" : "store");
}

enum cli_exit transfer_up(const struct transfer *transfer, int fd,
                          const struct catena_op_options *op, struct catena_info *ret_info)
{
    return send_once(&(struct sending){.transfer = transfer, .fd = fd}, op, ret_info);
}

enum cli_exit transfer_up_file(const struct transfer *transfer, struct upload *upload,
                               const struct catena_op_options *op, struct catena_info *ret_info)
{
    for (unsigned attempt = 0; attempt < UPLOAD_ATTEMPTS; attempt++) {
        struct sending sending = {.transfer = transfer, .fd = upload->fd, .upload = upload};
        if (attempt > 0) {
            (void)nanosleep(&(struct timespec){.tv_nsec = RETRY_PAUSE_NS}, NULL);
            upload_rewind(upload);
        }
        enum cli_exit exit = send_once(&sending, op, ret_info);
        if (!sending.is_torn)
            return exit;
    }
    return local_error(
        transfer, cli_format("cannot store %s: it changed while it was read, %u times in a row; "
                             "nothing was stored. Stop its writer, or copy from a snapshot",
                             transfer->path, UPLOAD_ATTEMPTS));
}

/* What comes down: a stream of the object's bytes, or of what an encrypted one is stored as. */
struct source {
    struct catena_get_stream *stream;
    struct seal_reader *reader;  /* NULL: the stream has its bytes */
    uint64_t size;               /* of the whole object, as a reader gets it */
    struct checksum_stream *sum; /* of what was written */
};

static void close_source(struct source *source)
{
    catena_get_stream_close(source->stream);
    seal_reader_free(source->reader);
    checksum_stream_free(source->sum);
    *source = (struct source){0};
}

static enum cli_exit write_piece(const struct transfer *transfer, struct source *source,
                                 struct local_file *file, struct slice piece)
{
    char *error = NULL;
    if (local_file_write(file, piece.data, piece.length, &error)) {
        checksum_stream_update(source->sum, piece);
        moved(transfer, piece.length);
        return CLI_OK;
    }
    if (!interrupt_seen())
        return local_error(transfer, error);
    free(error);
    return interrupted(transfer, "the copy is incomplete");
}

static enum cli_exit write_opened(const struct transfer *transfer, struct source *source,
                                  struct local_file *file, struct slice stored)
{
    enum cli_exit exit = CLI_OK;
    while (stored.length > 0 && exit == CLI_OK) {
        struct slice plain;
        if (!seal_read(source->reader, &stored, &plain))
            exit = local_error(
                transfer,
                cli_format("cannot fetch %s/%s: it is corrupt, or not encrypted as it says",
                           transfer->name->bucket, transfer->name->key));
        else if (plain.length > 0)
            exit = write_piece(transfer, source, file, plain);
    }
    return exit;
}

static enum cli_exit pump_down(const struct transfer *transfer, struct source *source,
                               struct local_file *file)
{
    enum cli_exit exit = CLI_OK;
    while (exit == CLI_OK) {
        const void *bytes = NULL;
        size_t length = 0;
        if (interrupt_seen())
            return interrupted(transfer, "the copy is incomplete");
        enum catena_status status =
            catena_get_stream_next(source->stream, PIECE_BYTES, &bytes, &length);
        if (status != CATENA_OK)
            return status_error(transfer, status, "fetch");
        if (length == 0)
            break;
        exit = (source->reader != NULL ? write_opened : write_piece)(transfer, source, file,
                                                                     slice_of(bytes, length));
    }
    return exit;
}

static enum catena_status open_range(const struct transfer *transfer, struct seal_range range,
                                     struct source *source, struct catena_info *ret_info)
{
    const struct name *name = transfer->name;
    return catena_get_stream_open(transfer->cli->client, name->bucket, name->key, name->key_length,
                                  range.offset, range.length, transfer->source, &source->stream,
                                  ret_info);
}

/* The stream becomes one of what has to be read for the range. *ret_size: of the plain value. */
static enum cli_exit open_sealed(const struct transfer *transfer, struct seal_range wanted,
                                 struct source *source, struct catena_info *info,
                                 uint64_t *ret_size)
{
    const struct name *name = transfer->name;
    struct seal_range stored;
    struct catena_version version = info->version;
    char *error = unseal_open(transfer->cli, transfer->unseal, name->bucket,
                              slice_of(name->key, name->key_length), info, wanted, &source->reader,
                              &stored, ret_size);
    if (error != NULL)
        return local_error(transfer, error);
    catena_get_stream_close(source->stream);
    source->stream = NULL;
    catena_info_release(info);
    *info = (struct catena_info){0};
    enum catena_status status = open_range(transfer, stored, source, info);
    if (status != CATENA_OK)
        return status_error(transfer, status, "fetch");
    if (!versions_equal(info->version, version))
        return local_error(transfer,
                           cli_format("cannot fetch %s/%s: it was replaced meanwhile; try again",
                                      name->bucket, name->key));
    unseal_meta(info->meta, info->meta_length);
    return CLI_OK;
}

static enum cli_exit open_source(const struct transfer *transfer, uint64_t offset, uint64_t length,
                                 struct source *source, struct catena_info *ret_info)
{
    const struct name *name = transfer->name;
    struct seal_range wanted = {.offset = offset, .length = length};
    enum cli_exit exit = CLI_OK;
    enum catena_status status = open_range(transfer, wanted, source, ret_info);
    if (status != CATENA_OK)
        return status_error(transfer, status, "fetch");
    uint64_t size = ret_info->size;
    source->sum = checksum_stream_new();
    if (unseal_is_due(transfer->unseal, slice_of(ret_info->meta, ret_info->meta_length)))
        exit = open_sealed(transfer, wanted, source, ret_info, &size);
    else if (unseal_problem(slice_of(ret_info->meta, ret_info->meta_length)) != NULL)
        exit = local_error(
            transfer, cli_format("cannot fetch %s/%s: %s", name->bucket, name->key,
                                 unseal_problem(slice_of(ret_info->meta, ret_info->meta_length))));
    if (exit == CLI_OK && offset != 0 && offset >= size) {
        before_error(transfer);
        exit = cli_error(transfer->cli, CLI_USAGE,
                         "cannot fetch %s/%s from byte %" PRIu64 ": out of range, it has %" PRIu64
                         " bytes",
                         name->bucket, name->key, offset, size);
    }
    source->size = size;
    if (exit != CLI_OK)
        close_source(source);
    return exit;
}

enum cli_exit transfer_down_fd(const struct transfer *transfer, int fd, uint64_t offset,
                               uint64_t length, struct catena_info *ret_info)
{
    struct source source = {0};
    enum cli_exit exit = open_source(transfer, offset, length, &source, ret_info);
    if (exit != CLI_OK)
        return exit;
    char path[] = "standard output";
    struct local_file file = {.fd = fd, .path = path};
    exit = pump_down(transfer, &source, &file);
    close_source(&source);
    return exit;
}

enum cli_exit transfer_down_read(const struct transfer *transfer, struct catena_read *read,
                                 struct local_file *file)
{
    const struct name *name = transfer->name;
    struct source source = {.stream = read->stream, .sum = checksum_stream_new()};
    struct seal_range stored;
    char *error = NULL;
    read->stream = NULL;
    if (unseal_is_due(transfer->unseal, slice_of(read->info.meta, read->info.meta_length)))
        error = unseal_open(transfer->cli, transfer->unseal, name->bucket,
                            slice_of(name->key, name->key_length), &read->info,
                            (struct seal_range){.length = UINT64_MAX}, &source.reader, &stored,
                            &source.size);
    enum cli_exit exit =
        error != NULL ? local_error(transfer, error) : pump_down(transfer, &source, file);
    close_source(&source);
    return exit;
}

/* The bytes of a link are few. They pass through a file in memory, to be decrypted like any others.
 */
static enum cli_exit write_special(const struct transfer *transfer, const struct local_place *place,
                                   struct source *source, const struct catena_info *info)
{
    char target[PATH_MAX];
    char name[] = "memory";
    char *error = NULL;
    struct local_file memory = {.fd = memfd_create("link", MFD_CLOEXEC), .path = name};
    if (memory.fd < 0)
        return local_error(transfer,
                           cli_format("cannot write %s: %s", place->path, strerror(errno)));
    enum cli_exit exit = pump_down(transfer, source, &memory);
    ssize_t length = pread(memory.fd, target, sizeof target, 0);
    if (exit == CLI_OK &&
        !download_special(transfer->keep, place, info,
                          slice_of(target, length < 0 ? 0 : (size_t)length), &error))
        exit = local_error(transfer, error);
    (void)close(memory.fd);
    return exit;
}

static enum cli_exit write_regular(const struct transfer *transfer, const struct local_place *place,
                                   struct source *source, const struct catena_info *info)
{
    struct local_file file;
    char *error = NULL;
    if (!local_file_open_at(&file, place, &error))
        return local_error(transfer, error);
    interrupt_partial_file(file.temp);
    enum cli_exit exit = pump_down(transfer, source, &file);
    if (exit != CLI_OK)
        local_file_discard(&file);
    else if (!download_finish(transfer->keep, &file, place, info, source->size,
                              checksum_stream_value(source->sum), true, &error))
        exit = local_error(transfer, error);
    interrupt_partial_file(NULL);
    return exit;
}

enum cli_exit transfer_down_file(const struct transfer *transfer, const struct local_place *place,
                                 uint64_t offset, uint64_t length, struct catena_info *ret_info)
{
    struct source source = {0};
    /* The object first: a missing one must not disturb the directory. */
    enum cli_exit exit = open_source(transfer, offset, length, &source, ret_info);
    if (exit != CLI_OK)
        return exit;
    exit = download_is_special(transfer->keep, place, ret_info, source.size)
               ? write_special(transfer, place, &source, ret_info)
               : write_regular(transfer, place, &source, ret_info);
    close_source(&source);
    return exit;
}
