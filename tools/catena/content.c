#include "tools/catena/content.h"

#include <errno.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/hash.h"
#include "base/sealed.h"
#include "tools/shared/object_meta.h"
#include "tools/shared/sealed_meta.h"

enum { PIECE_BYTES = 1048576 };

static int digit_of(uint8_t c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

/* The ETag, if it is one. */
static bool read_md5(struct slice meta, uint8_t *md5)
{
    size_t offset = 0;
    unsigned kind = 0;
    struct slice etag;
    while (gw_records_next(meta, &offset, &kind, &etag)) {
        if (kind != GW_RECORD_ETAG)
            continue;
        if (etag.length != (size_t)CONTENT_MD5_BYTES * 2)
            return false;
        for (size_t i = 0; i < CONTENT_MD5_BYTES; i++) {
            int high = digit_of(etag.data[2 * i]);
            int low = digit_of(etag.data[2 * i + 1]);
            if (high < 0 || low < 0)
                return false;
            md5[i] = (uint8_t)(high * 16 + low);
        }
        return true;
    }
    return false;
}

struct content content_of(const struct catena_list_item *item)
{
    struct slice meta = slice_of(item->meta, item->meta_length);
    struct sealed sealed;
    struct content content = {
        .size = item->size,
        .checksum = item->checksum,
        .mtime_ms = item->mtime_ms,
        .is_in_parts = item->part_count > 0,
        .is_sealed = meta_is_sealed(meta),
    };
    if (content.is_sealed && sealed_find(meta, &sealed)) {
        content.has_plain_size = sealed.has_size;
        content.plain_size = sealed.size;
        content.has_md5 = sealed.by == SEALED_BY_MASTER && read_md5(meta, content.md5);
    }
    return content;
}

uint64_t content_size(const struct content *content)
{
    return content->has_plain_size ? content->plain_size : content->size;
}

/* Gives all bytes to `update`. False: they could not be read, or Ctrl-C. */
static bool read_all(int fd, void (*update)(void *sum, struct slice bytes), void *sum)
{
    uint8_t *buffer = cli_alloc(PIECE_BYTES);
    off_t at = 0;
    ssize_t got = 0;
    while (!interrupt_seen() &&
           ((got = pread(fd, buffer, PIECE_BYTES, at)) > 0 || (got < 0 && errno == EINTR))) {
        if (got < 0)
            continue;
        update(sum, slice_of(buffer, (size_t)got));
        at += got;
    }
    free(buffer);
    return got == 0 && !interrupt_seen();
}

static void update_checksum(void *sum, struct slice bytes)
{
    checksum_stream_update(sum, bytes);
}

static bool has_checksum(int fd, uint64_t checksum)
{
    struct checksum_stream *sum = checksum_stream_new();
    bool is_same = read_all(fd, update_checksum, sum) && checksum_stream_value(sum) == checksum;
    checksum_stream_free(sum);
    return is_same;
}

static void update_md5(void *sum, struct slice bytes)
{
    (void)EVP_DigestUpdate(sum, bytes.data, bytes.length);
}

static bool has_md5(int fd, const uint8_t *md5)
{
    uint8_t found[EVP_MAX_MD_SIZE];
    EVP_MD_CTX *sum = EVP_MD_CTX_new();
    /* Where MD5 is forbidden nothing is the same. */
    bool is_same = sum != NULL && EVP_DigestInit_ex(sum, EVP_md5(), NULL) == 1 &&
                   read_all(fd, update_md5, sum) && EVP_DigestFinal_ex(sum, found, NULL) == 1 &&
                   memcmp(found, md5, CONTENT_MD5_BYTES) == 0;
    EVP_MD_CTX_free(sum);
    return is_same;
}

static bool is_in_time(const struct content *content, const struct stat *status,
                       enum content_source source)
{
    uint64_t mtime_ms =
        (uint64_t)status->st_mtim.tv_sec * 1000 + (uint64_t)status->st_mtim.tv_nsec / 1000000;
    return source == CONTENT_FROM_FILE ? mtime_ms <= content->mtime_ms
                                       : mtime_ms >= content->mtime_ms;
}

bool content_is_same(const struct content *content, int fd, enum content_source source)
{
    struct stat status;
    if (fstat(fd, &status) != 0 || !S_ISREG(status.st_mode))
        return false;
    uint64_t size = (uint64_t)status.st_size;
    if (size == content->size)
        return content->is_in_parts ? is_in_time(content, &status, source)
                                    : has_checksum(fd, content->checksum);
    if (!content->has_plain_size || size != content->plain_size)
        return false;
    return content->has_md5 ? has_md5(fd, content->md5) : is_in_time(content, &status, source);
}

static bool is_read_from(struct catena_get_stream *stream, int fd)
{
    struct checksum_stream *sum = checksum_stream_new();
    const void *bytes = NULL;
    size_t length = 0;
    enum catena_status status;
    while ((status = catena_get_stream_next(stream, PIECE_BYTES, &bytes, &length)) == CATENA_OK &&
           length > 0 && !interrupt_seen())
        checksum_stream_update(sum, slice_of(bytes, length));
    bool is_same = status == CATENA_OK && has_checksum(fd, checksum_stream_value(sum));
    checksum_stream_free(sum);
    return is_same;
}

bool content_is_same_log(const struct content *content, int fd, struct cli *cli, const char *bucket,
                         const char *key)
{
    struct stat status;
    struct catena_get_stream *stream = NULL;
    struct catena_info info = {0};
    bool is_same = content->is_in_parts && fstat(fd, &status) == 0 &&
                   (uint64_t)status.st_size == content->size &&
                   catena_get_stream_open(cli->client, bucket, key, strlen(key), 0, content->size,
                                          NULL, &stream, &info) == CATENA_OK &&
                   catena_info_is_appended(&info) && is_read_from(stream, fd);
    catena_get_stream_close(stream);
    catena_info_release(&info);
    return is_same;
}
