#include "tools/catena/transfer.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/catena/local.h"
#include "tools/catena/update.h"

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
    before_error(transfer);
    return cli_status_error(transfer->cli, status, NULL, "cannot %s %s/%s", verb,
                            transfer->name->bucket, transfer->name->key);
}

static const char *verb_up(const struct transfer *transfer)
{
    return transfer->is_append ? "append to" : "store";
}

/* Reads until the buffer is full or the end. False: *ret_exit says why. */
static bool fill(const struct transfer *transfer, int fd, char *buffer, size_t *ret_length,
                 enum cli_exit *ret_exit)
{
    size_t length = 0;
    while (length < TRANSFER_PIECE_BYTES) {
        if (interrupt_seen()) {
            *ret_exit = interrupted(transfer, "nothing was stored");
            return false;
        }
        ssize_t got = read(fd, buffer + length, TRANSFER_PIECE_BYTES - length);
        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0) {
            *ret_exit = local_error(transfer, cli_format("cannot read %s: %s; nothing was stored",
                                                         transfer->path, strerror(errno)));
            return false;
        }
        if (got == 0)
            break;
        length += (size_t)got;
    }
    *ret_length = length;
    return true;
}

/* The value is longer than the piece in buffer: a stream. */
static enum cli_exit stream_up(const struct transfer *transfer, int fd, char *buffer,
                               struct catena_op_options *op, struct catena_info *ret_info)
{
    const struct name *name = transfer->name;
    struct catena_put_stream *stream = NULL;
    enum cli_exit exit = CLI_OK;
    size_t length = TRANSFER_PIECE_BYTES;
    enum catena_status status =
        (transfer->is_append ? catena_append_stream_open : catena_put_stream_open)(
            transfer->cli->client, name->bucket, name->key, name->key_length, op, &stream);
    if (status != CATENA_OK)
        return status_error(transfer, status, verb_up(transfer));
    while (length > 0) {
        status = catena_put_stream_write(stream, buffer, length);
        if (status != CATENA_OK) {
            exit = status_error(transfer, status, verb_up(transfer));
            break;
        }
        moved(transfer, length);
        if (!fill(transfer, fd, buffer, &length, &exit))
            break;
    }
    if (exit == CLI_OK && interrupt_seen())
        exit = interrupted(transfer, "nothing was stored");
    if (exit != CLI_OK) {
        catena_put_stream_abort(stream);
        return exit;
    }
    status = catena_put_stream_commit(stream, ret_info);
    return status == CATENA_OK ? CLI_OK : status_error(transfer, status, verb_up(transfer));
}

enum cli_exit transfer_up(const struct transfer *transfer, int fd,
                          const struct catena_op_options *op, struct catena_info *ret_info)
{
    const struct name *name = transfer->name;
    enum cli_exit exit = CLI_OK;
    size_t length = 0;
    struct catena_client *client = transfer->cli->client;
    struct catena_op_options whole =
        update_options(transfer->cli, name->bucket, slice_of(name->key, name->key_length), op);
    char *buffer = cli_alloc(TRANSFER_PIECE_BYTES);
    if (!fill(transfer, fd, buffer, &length, &exit) || (length == 0 && transfer->is_append))
        goto out;
    if (length == TRANSFER_PIECE_BYTES) {
        exit = stream_up(transfer, fd, buffer, &whole, ret_info);
        goto out;
    }
    enum catena_status status;
    if (transfer->is_append)
        status = catena_append(client, name->bucket, name->key, name->key_length, buffer, length,
                               &whole, NULL, ret_info);
    else
        status = catena_put(client, name->bucket, name->key, name->key_length, buffer, length,
                            &whole, ret_info);
    if (status != CATENA_OK)
        exit = status_error(transfer, status, verb_up(transfer));
    else
        moved(transfer, length);
out:
    free(buffer);
    return exit;
}

/* What comes down: a stream of the object's bytes, or of what an encrypted one is stored as. */
struct source {
    struct catena_get_stream *stream;
    struct seal_reader *reader; /* NULL: the stream has its bytes */
};

static void close_source(struct source *source)
{
    catena_get_stream_close(source->stream);
    seal_reader_free(source->reader);
    *source = (struct source){0};
}

/* False: *ret_exit says why. */
static bool write_piece(const struct transfer *transfer, struct local_file *file,
                        struct slice piece, enum cli_exit *ret_exit)
{
    char *error = NULL;
    if (local_file_write(file, piece.data, piece.length, &error)) {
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

static bool write_opened(const struct transfer *transfer, struct seal_reader *reader,
                         struct local_file *file, struct slice stored, enum cli_exit *ret_exit)
{
    while (stored.length > 0) {
        struct slice plain;
        if (!seal_read(reader, &stored, &plain)) {
            *ret_exit = local_error(
                transfer, cli_format("cannot fetch %s/%s: it is damaged, or not encrypted as it "
                                     "says",
                                     transfer->name->bucket, transfer->name->key));
            return false;
        }
        if (plain.length > 0 && !write_piece(transfer, file, plain, ret_exit))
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
        is_good = source->reader != NULL
                      ? write_opened(transfer, source->reader, file, piece, &exit)
                      : write_piece(transfer, file, piece, &exit);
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

enum cli_exit transfer_down_file(const struct transfer *transfer, uint64_t offset, uint64_t length,
                                 struct catena_info *ret_info)
{
    struct source source = {0};
    struct local_file file;
    char *error = NULL;
    /* The object first: a missing one must not disturb the directory. */
    enum cli_exit exit = open_source(transfer, offset, length, &source, ret_info);
    if (exit != CLI_OK)
        return exit;
    if (!local_file_open(&file, transfer->path, &error)) {
        close_source(&source);
        return local_error(transfer, error);
    }
    interrupt_partial_file(file.temp);
    exit = pump_down(transfer, &source, &file);
    close_source(&source);
    if (exit == CLI_OK && transfer->keep != NULL && file.temp != NULL &&
        !keep_write(transfer->keep, file.fd, transfer->path,
                    slice_of(ret_info->meta, ret_info->meta_length), &error))
        exit = local_error(transfer, error);
    if (exit != CLI_OK)
        local_file_discard(&file);
    else if (!local_file_commit(&file, true, &error))
        exit = local_error(transfer, error);
    interrupt_partial_file(NULL);
    return exit;
}
