#include "tools/shared/file_meta.h"

#include <inttypes.h>
#include <sys/stat.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/object_meta.h"
#include "base/text.h"
#include "tools/shared/content_meta.h"

enum field { FIELD_MODE, FIELD_UID, FIELD_GID, FIELD_ATIME, FIELD_MTIME, FIELD_CTIME, FIELD_COUNT };
static const char *const field_names[FIELD_COUNT] = {"mode",  "uid",   "gid",
                                                     "atime", "mtime", "ctime"};
enum { IDENTITY_BYTES = 24, SECOND_NS = 1000000000, FRACTION_DIGITS = 9 };

/* FIELD_COUNT: none. */
static enum field field_of(struct slice name)
{
    enum field field = 0;
    while (field < FIELD_COUNT && !slice_equal(name, slice_of_text(field_names[field])))
        field++;
    return field;
}

bool file_meta_owns(struct slice name)
{
    return field_of(name) != FIELD_COUNT;
}

bool file_meta_is_foreign(struct slice meta)
{
    return meta.length > 0 && !gw_records_are_in(meta);
}

uint64_t file_meta_stamp(struct slice key, struct catena_version version)
{
    uint8_t bytes[16];
    bytes_put_u64(bytes, version.epoch);
    bytes_put_u64(bytes + 8, version.lsn);
    return hash_bytes(slice_of(bytes, sizeof bytes), hash_bytes(key, 0));
}

/* ---- reading ---- */

static bool parse_number(struct slice text, unsigned base, uint64_t maximum, uint64_t *ret_value)
{
    uint64_t value = 0;
    for (size_t i = 0; i < text.length; i++) {
        unsigned digit = (unsigned)(text.data[i] - '0');
        if (digit >= base || value > (maximum - digit) / base)
            return false;
        value = value * base + digit;
    }
    *ret_value = value;
    return text.length > 0;
}

static uint32_t read_id(struct slice text, uint32_t otherwise)
{
    uint64_t value = 0;
    return parse_number(text, 10, UINT32_MAX - 1, &value) ? (uint32_t)value : otherwise;
}

/* Whoever can put an object could make a device otherwise: those are regular files. */
static uint32_t read_mode(struct slice text, bool is_directory, uint32_t umask)
{
    uint64_t value = 0;
    /* Others write octal, "100644" or "0644", which are no modes in decimal. */
    bool is_decimal =
        !slice_starts_with(text, slice_of_text("0")) && parse_number(text, 10, UINT16_MAX, &value);
    if (!is_decimal && !parse_number(text, 8, UINT16_MAX, &value))
        value = (is_directory ? 0777 : 0666) & ~umask;
    uint32_t mode = (uint32_t)value;
    if (is_directory)
        return S_IFDIR | (mode & ALLPERMS);
    return S_ISLNK(mode) || S_ISFIFO(mode) || S_ISSOCK(mode) ? mode : S_IFREG | (mode & ALLPERMS);
}

/* The fraction counts forward before 1970 too, as in a timespec. */
static struct timespec read_time(struct slice text, struct timespec otherwise)
{
    if (text.length == 0)
        return otherwise;
    size_t sign = text.data[0] == '-';
    const uint8_t *point = memchr(text.data, '.', text.length);
    size_t whole = point == NULL ? text.length : (size_t)(point - text.data);
    size_t digits = point == NULL ? 0 : text.length - whole - 1;
    uint64_t seconds = 0;
    uint64_t fraction = 0;
    if (digits > FRACTION_DIGITS)
        digits = FRACTION_DIGITS;
    if (!parse_number(slice_of(text.data + sign, whole - sign), 10, INT64_MAX, &seconds) ||
        (point != NULL && !parse_number(slice_of(point + 1, digits), 10, SECOND_NS, &fraction)))
        return otherwise;
    for (; digits < FRACTION_DIGITS; digits++)
        fraction *= 10;
    return (struct timespec){.tv_sec = sign ? -(time_t)seconds : (time_t)seconds,
                             .tv_nsec = (long)fraction};
}

struct file_meta file_meta_read(struct slice key, const struct object *object, bool is_directory,
                                const struct file_defaults *defaults)
{
    struct file_meta file = {.identity = file_meta_stamp(key, object->version)};
    struct slice values[FIELD_COUNT + 1] = {0};
    struct slice bytes;
    struct slice name;
    struct slice value;
    unsigned kind = 0;
    for (size_t offset = 0; gw_records_next(buf_slice(object->meta), &offset, &kind, &bytes);) {
        if (kind == GW_RECORD_USER && gw_records_split(bytes, &name, &value))
            values[field_of(name)] = value;
        if (kind == GW_RECORD_FILE && bytes.length >= IDENTITY_BYTES &&
            bytes_get_u64(bytes.data + 16) == hash_bytes(key, 0)) {
            file.identity = bytes_get_u64(bytes.data);
            file.origin = bytes_get_u64(bytes.data + 8);
        }
    }
    struct timespec stored = {.tv_sec = (time_t)(object->mtime_ms / 1000),
                              .tv_nsec = (long)(object->mtime_ms % 1000) * 1000000};
    file.mode = read_mode(values[FIELD_MODE], is_directory, defaults->umask);
    file.uid = read_id(values[FIELD_UID], defaults->uid);
    file.gid = read_id(values[FIELD_GID], defaults->gid);
    file.mtime = read_time(values[FIELD_MTIME], stored);
    file.atime = read_time(values[FIELD_ATIME], file.mtime);
    file.ctime = read_time(values[FIELD_CTIME], stored);
    return file;
}

/* ---- writing ---- */

static void put_field(struct gw_record_writer *writer, enum field field, const char *value)
{
    const char *name = field_names[field];
    gw_records_put(writer, GW_RECORD_USER, slice_of(name, strlen(name) + 1), slice_of_text(value));
}

static void put_number(struct gw_record_writer *writer, enum field field, uint32_t value)
{
    char text[16];
    put_field(writer, field, text_format(text, sizeof text, "%" PRIu32, value));
}

static void put_time(struct gw_record_writer *writer, enum field field, struct timespec time)
{
    char text[40];
    put_field(
        writer, field,
        text_format(text, sizeof text, "%" PRId64 ".%09ld", (int64_t)time.tv_sec, time.tv_nsec));
}

/* A record that this release does not know may speak of the bytes, as the checksums do. */
bool file_meta_outlives_bytes(unsigned kind)
{
    return kind == GW_RECORD_USER || kind == GW_RECORD_TAG || kind == GW_RECORD_PRIVATE ||
           kind == GW_RECORD_PUBLIC || kind == GW_RECORD_CLASS || kind == GW_RECORD_REDIRECT ||
           (kind >= GW_RECORD_CONTENT && kind < GW_RECORD_CONTENT + GW_CONTENT_COUNT);
}

static void put_identity(struct gw_record_writer *writer, struct slice key,
                         const struct file_meta *file)
{
    uint8_t bytes[IDENTITY_BYTES];
    bytes_put_u64(bytes, file->identity);
    bytes_put_u64(bytes + 8, file->origin);
    bytes_put_u64(bytes + 16, hash_bytes(key, 0));
    gw_records_put(writer, GW_RECORD_FILE, slice_of(bytes, sizeof bytes), (struct slice){0});
}

static struct buf *compose(struct slice key, const struct file_meta *file, struct slice old,
                           const char *etag, bool is_move)
{
    uint8_t out[GW_META_BYTES_MAX];
    struct gw_record_writer writer;
    struct slice bytes;
    struct slice name;
    struct slice value;
    unsigned kind = 0;
    gw_records_begin(&writer, out);
    if (etag != NULL)
        gw_records_put(&writer, GW_RECORD_ETAG, slice_of_text(etag), (struct slice){0});
    for (size_t offset = 0; gw_records_next(old, &offset, &kind, &bytes);) {
        bool is_user = kind == GW_RECORD_USER && gw_records_split(bytes, &name, &value);
        enum field field = is_user ? field_of(name) : FIELD_COUNT;
        bool has_new_bytes = etag != NULL && !is_move;
        if (is_user && has_new_bytes && content_meta_describes_bytes(name))
            continue;
        bool is_replaced =
            kind == GW_RECORD_FILE || field == FIELD_MTIME || (!is_move && field != FIELD_COUNT);
        if (!is_replaced && (etag == NULL || file_meta_outlives_bytes(kind)))
            gw_records_put(&writer, kind, bytes, (struct slice){0});
    }
    put_identity(&writer, key, file);
    put_time(&writer, FIELD_MTIME, file->mtime);
    if (!is_move) {
        put_time(&writer, FIELD_ATIME, file->atime);
        put_time(&writer, FIELD_CTIME, file->ctime);
        put_number(&writer, FIELD_MODE, file->mode);
        put_number(&writer, FIELD_UID, file->uid);
        put_number(&writer, FIELD_GID, file->gid);
    }
    return writer.is_full ? NULL : buf_copy(slice_of(out, writer.length));
}

struct buf *file_meta_write(struct slice key, const struct file_meta *file, struct slice old,
                            const char *etag)
{
    return compose(key, file, old, etag, false);
}

struct buf *file_meta_move(struct slice key, const struct file_meta *file, struct slice old,
                           const char *etag)
{
    struct buf *meta = file_meta_is_foreign(old) ? NULL : compose(key, file, old, etag, true);
    return meta != NULL ? meta : buf_copy(old);
}
