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
#include "tools/catena/copy/download.h"

/* Before a file that has changed is read again, so that its writer can finish. */
enum { RETRY_PAUSE_NS = 100000000 };

static void moved(const struct transfer *transfer, uint64_t bytes)
{
    if (transfer->moved != NULL)
        transfer->moved(transfer->context, bytes);
}

static void before_error(const struct transfer *transfer)
{
    if (transfer->before_error != NULL)
        transfer->before_error(transfer->context);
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

static const char *verb_up(const struct transfer *transfer)
{
    return transfer->is_append ? "append to" : "store";
}

/* One attempt to send what a descriptor gives. */
struct sending {
    int fd;
    struct upload *upload; /* NULL: the bytes are sent as they come, with the options' metadata */
    struct catena_op_options op;
    char *buffer;
    size_t length;  /* of the piece in the buffer */
    uint64_t total; /* these two: of all pieces */
    struct checksum_stream *sum;
    uint64_t sent;
    bool is_torn; /* nothing was stored or printed: the file changed while it was read */
};

/* Reads until the buffer is full or the end. */
static enum cli_exit fill(const struct transfer *transfer, struct sending *sending)
{
    size_t length = 0;
    if (sending->fd < 0) {
        length = strlen(sending->upload->target);
        memcpy(sending->buffer, sending->upload->target, length);
    }
    while (sending->fd >= 0 && length < TRANSFER_PIECE_BYTES) {
        if (interrupt_seen())
            return interrupted(transfer, "nothing was stored");
        ssize_t got = read(sending->fd, sending->buffer + length, TRANSFER_PIECE_BYTES - length);
        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0)
            return local_error(transfer, cli_format("cannot read %s: %s; nothing was stored",
                                                    transfer->path, strerror(errno)));
        if (got == 0)
            break;
        length += (size_t)got;
    }
    sending->length = length;
    sending->total += length;
    checksum_stream_update(sending->sum, slice_of(sending->buffer, length));
    return CLI_OK;
}

/* After the last piece was read. */
static enum cli_exit confirm(const struct transfer *transfer, struct sending *sending)
{
    struct upload *upload = sending->upload;
    if (upload != NULL) {
        sending->is_torn =
            !upload_confirm(upload, sending->total, checksum_stream_value(sending->sum));
        sending->op.meta = upload->meta;
        sending->op.meta_length = upload->meta_length;
    }
    if (interrupt_seen()) {
        sending->is_torn = false;
        return interrupted(transfer, "nothing was stored");
    }
    return sending->is_torn ? CLI_FAILED : CLI_OK;
}

static enum cli_exit outcome(const struct transfer *transfer, enum catena_status status)
{
    return status == CATENA_OK ? CLI_OK : status_error(transfer, status, verb_up(transfer));
}

/* The value is longer than the piece in the buffer: a stream. It ends with the first piece that is
 * not full, even if the file grows afterwards. */
static enum cli_exit send_stream(const struct transfer *transfer, struct sending *sending,
                                 struct catena_info *ret_info)
{
    const struct name *name = transfer->name;
    struct catena_put_stream *stream = NULL;
    enum cli_exit exit = outcome(
        transfer, (transfer->is_append ? catena_append_stream_open : catena_put_stream_open)(
                      transfer->cli->client, name->bucket, name->key, name->key_length,
                      &sending->op, &stream));
    while (exit == CLI_OK && sending->length > 0) {
        exit = outcome(transfer, catena_put_stream_write(stream, sending->buffer, sending->length));
        if (exit != CLI_OK)
            break;
        sending->sent += sending->length;
        moved(transfer, sending->length);
        if (sending->length < TRANSFER_PIECE_BYTES)
            break;
        exit = fill(transfer, sending);
    }
    if (exit == CLI_OK)
        exit = confirm(transfer, sending);
    if (exit == CLI_OK && sending->upload != NULL)
        exit = outcome(transfer, catena_put_stream_set_options(stream, &sending->op));
    if (exit == CLI_OK && transfer->transaction != NULL)
        return outcome(transfer, catena_transaction_put_stream(transfer->transaction, stream));
    if (exit == CLI_OK)
        return outcome(transfer, catena_put_stream_commit(stream, ret_info));
    catena_put_stream_abort(stream);
    return exit;
}

static enum cli_exit send_whole(const struct transfer *transfer, struct sending *sending,
                                struct catena_info *ret_info)
{
    const struct name *name = transfer->name;
    struct catena_client *client = transfer->cli->client;
    enum cli_exit exit = confirm(transfer, sending);
    if (exit != CLI_OK || (sending->length == 0 && transfer->is_append))
        return exit;
    enum catena_status status;
    if (transfer->transaction != NULL)
        status =
            catena_transaction_put(transfer->transaction, name->bucket, name->key, name->key_length,
                                   sending->buffer, sending->length, &sending->op);
    else if (transfer->is_append)
        status = catena_append(client, name->bucket, name->key, name->key_length, sending->buffer,
                               sending->length, &sending->op, NULL, ret_info);
    else
        status = catena_put(client, name->bucket, name->key, name->key_length, sending->buffer,
                            sending->length, &sending->op, ret_info);
    if (status == CATENA_OK)
        moved(transfer, sending->length);
    return outcome(transfer, status);
}

static enum cli_exit send_once(const struct transfer *transfer, struct sending *sending,
                               const struct catena_op_options *op, struct catena_info *ret_info)
{
    const struct name *name = transfer->name;
    sending->op =
        update_options(transfer->cli, name->bucket, slice_of(name->key, name->key_length), op);
    sending->buffer = cli_alloc(TRANSFER_PIECE_BYTES);
    sending->sum = checksum_stream_new();
    enum cli_exit exit = fill(transfer, sending);
    if (exit == CLI_OK)
        exit = sending->length == TRANSFER_PIECE_BYTES ? send_stream(transfer, sending, ret_info)
                                                       : send_whole(transfer, sending, ret_info);
    checksum_stream_free(sending->sum);
    free(sending->buffer);
    return exit;
}

enum cli_exit transfer_up(const struct transfer *transfer, int fd,
                          const struct catena_op_options *op, struct catena_info *ret_info)
{
    struct sending sending = {.fd = fd};
    return send_once(transfer, &sending, op, ret_info);
}

enum cli_exit transfer_up_file(const struct transfer *transfer, struct upload *upload,
                               const struct catena_op_options *op, struct catena_info *ret_info)
{
    for (unsigned attempt = 0; attempt < UPLOAD_ATTEMPTS; attempt++) {
        struct sending sending = {.fd = upload->fd, .upload = upload};
        if (attempt > 0) {
            (void)nanosleep(&(struct timespec){.tv_nsec = RETRY_PAUSE_NS}, NULL);
            upload_rewind(upload);
        }
        enum cli_exit exit = send_once(transfer, &sending, op, ret_info);
        if (!sending.is_torn)
            return exit;
        moved(transfer, 0 - sending.sent);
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

/* False: *ret_exit says why. */
static bool write_piece(const struct transfer *transfer, struct source *source,
                        struct local_file *file, struct slice piece, enum cli_exit *ret_exit)
{
    char *error = NULL;
    if (local_file_write(file, piece.data, piece.length, &error)) {
        checksum_stream_update(source->sum, piece);
        moved(transfer, piece.length);
        return true;
    }
    if (interrupt_seen()) {
        free(error);
        *ret_exit = interrupted(transfer, "the copy is incomplete");
    } else {
        *ret_exit = local_error(transfer, error);
    }
    return false;
}

static bool write_opened(const struct transfer *transfer, struct source *source,
                         struct local_file *file, struct slice stored, enum cli_exit *ret_exit)
{
    while (stored.length > 0) {
        struct slice plain;
        if (!seal_read(source->reader, &stored, &plain)) {
            *ret_exit = local_error(
                transfer,
                cli_format("cannot fetch %s/%s: it is corrupt, or not encrypted as it says",
                           transfer->name->bucket, transfer->name->key));
            return false;
        }
        if (plain.length > 0 && !write_piece(transfer, source, file, plain, ret_exit))
            return false;
    }
    return true;
}

static enum cli_exit pump_down(const struct transfer *transfer, struct source *source,
                               struct local_file *file)
{
    enum cli_exit exit = CLI_OK;
    bool is_good = true;
    char *buffer = cli_alloc(TRANSFER_PIECE_BYTES);
    while (is_good) {
        size_t length = 0;
        if (interrupt_seen()) {
            exit = interrupted(transfer, "the copy is incomplete");
            break;
        }
        enum catena_status status =
            catena_get_stream_read(source->stream, buffer, TRANSFER_PIECE_BYTES, &length);
        if (status != CATENA_OK) {
            exit = status_error(transfer, status, "fetch");
            break;
        }
        if (length == 0)
            break;
        struct slice piece = slice_of(buffer, length);
        is_good = source->reader != NULL ? write_opened(transfer, source, file, piece, &exit)
                                         : write_piece(transfer, source, file, piece, &exit);
    }
    free(buffer);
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
    if (info->version.epoch != version.epoch || info->version.lsn != version.lsn)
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
