/* Records and names of the journal. */
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "base/store/journal/journal_format.h"
#include "base/system/file.h"
#include "base/text.h"

enum {
    AT_MAGIC = 0,
    AT_KIND = 4,
    AT_SEGMENT = 8,
    AT_OFFSET = 16,
    AT_SEQUENCE = 24,
    AT_SYNCED = 32,
    AT_OLDEST = 40,
    AT_LENGTH = 48,
    AT_BODY_CHECKSUM = 56,
    AT_CHECKSUM = 64,
};

#define JOURNAL_MAGIC 0x434a4e31u /* "CJN1" */

_Static_assert(AT_CHECKSUM + 8 == (int)JOURNAL_HEADER_BYTES, "the header ends with its checksum");

void journal_header_encode(const struct journal_header *header, uint8_t *out)
{
    bytes_put_u32(out + AT_MAGIC, JOURNAL_MAGIC);
    bytes_put_u32(out + AT_KIND, header->kind);
    bytes_put_u64(out + AT_SEGMENT, header->segment);
    bytes_put_u64(out + AT_OFFSET, header->offset);
    bytes_put_u64(out + AT_SEQUENCE, header->sequence);
    bytes_put_u64(out + AT_SYNCED, header->synced);
    bytes_put_u64(out + AT_OLDEST, header->oldest);
    bytes_put_u64(out + AT_LENGTH, header->length);
    bytes_put_u64(out + AT_BODY_CHECKSUM, header->checksum);
    bytes_put_u64(out + AT_CHECKSUM, hash_bytes(slice_of(out, AT_CHECKSUM), 0));
}

bool journal_header_at(struct slice file, uint64_t segment, size_t offset,
                       struct journal_header *ret_header)
{
    if (file.length < JOURNAL_HEADER_BYTES || offset > file.length - JOURNAL_HEADER_BYTES)
        return false;
    const uint8_t *in = file.data + offset;
    if (bytes_get_u32(in + AT_MAGIC) != JOURNAL_MAGIC ||
        bytes_get_u64(in + AT_CHECKSUM) != hash_bytes(slice_of(in, AT_CHECKSUM), 0))
        return false;
    uint32_t kind = bytes_get_u32(in + AT_KIND);
    *ret_header = (struct journal_header){
        .kind = (enum journal_kind)kind,
        .segment = bytes_get_u64(in + AT_SEGMENT),
        .offset = bytes_get_u64(in + AT_OFFSET),
        .sequence = bytes_get_u64(in + AT_SEQUENCE),
        .synced = bytes_get_u64(in + AT_SYNCED),
        .oldest = bytes_get_u64(in + AT_OLDEST),
        .length = bytes_get_u64(in + AT_LENGTH),
        .checksum = bytes_get_u64(in + AT_BODY_CHECKSUM),
    };
    return kind >= JOURNAL_BEGIN && kind <= JOURNAL_SEAL && ret_header->segment == segment &&
           ret_header->offset == offset;
}

bool journal_record_at(struct slice file, uint64_t segment, size_t offset,
                       struct journal_header *ret_header)
{
    if (!journal_header_at(file, segment, offset, ret_header))
        return false;
    size_t begin = offset + JOURNAL_HEADER_BYTES;
    return ret_header->length <= file.length - begin &&
           checksum_bytes(slice_of(file.data + begin, ret_header->length)) == ret_header->checksum;
}

/* ---- names ---- */

static const char suffix[] = ".journal";

const char *journal_path(const char *directory, uint64_t segment, char path[JOURNAL_PATH_BYTES])
{
    return text_format(path, JOURNAL_PATH_BYTES, "%s/%0*llu%s", directory, JOURNAL_NAME_DIGITS,
                       (unsigned long long)segment, suffix);
}

const char *journal_spare_path(const char *directory, char path[JOURNAL_PATH_BYTES])
{
    return text_format(path, JOURNAL_PATH_BYTES, "%s/spare", directory);
}

/* 0: another file. */
static uint64_t segment_of(const char *name)
{
    if (strlen(name) != JOURNAL_NAME_DIGITS + strlen(suffix) ||
        strspn(name, "0123456789") != JOURNAL_NAME_DIGITS ||
        strcmp(name + JOURNAL_NAME_DIGITS, suffix) != 0)
        return 0;
    return strtoull(name, NULL, 10);
}

static int compare(const void *a, const void *b)
{
    uint64_t left = *(const uint64_t *)a;
    uint64_t right = *(const uint64_t *)b;
    return (left > right) - (left < right);
}

enum err journal_list(const char *directory, uint64_t **ret_segments, size_t *ret_count)
{
    DIR *files = opendir(directory);
    if (files == NULL)
        return err_of_errno(errno);
    uint64_t *segments = NULL;
    size_t count = 0;
    errno = 0;
    for (struct dirent *entry; (entry = readdir(files)) != NULL; errno = 0) {
        uint64_t segment = segment_of(entry->d_name);
        if (segment == 0)
            continue;
        segments = mem_realloc(segments, (count + 1) * sizeof *segments);
        segments[count++] = segment;
    }
    enum err err = errno == 0 ? ERR_OK : ERR_IO;
    (void)closedir(files);
    if (err != ERR_OK) {
        mem_free(segments);
        return err;
    }
    if (count > 0)
        qsort(segments, count, sizeof *segments, compare);
    *ret_segments = segments;
    *ret_count = count;
    return ERR_OK;
}

enum err journal_remove(const char *directory)
{
    char path[JOURNAL_PATH_BYTES];
    uint64_t *segments = NULL;
    size_t count = 0;
    enum err err = journal_list(directory, &segments, &count);
    if (err != ERR_OK)
        return err == ERR_NOT_FOUND ? ERR_OK : err;
    for (size_t i = 0; i < count; i++)
        if (unlink(journal_path(directory, segments[i], path)) != 0)
            err = err_of_errno(errno);
    mem_free(segments);
    if (unlink(journal_spare_path(directory, path)) != 0 && errno != ENOENT)
        err = err_of_errno(errno);
    return err;
}
