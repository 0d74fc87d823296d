#include "base/daemon/known_masters.h"

#include <string.h>

#include "base/buf.h"
#include "base/daemon/small_file.h"
#include "base/system/file.h"
#include "base/text.h"

enum { FILE_BYTES_MAX = KNOWN_MASTERS_BYTES + 512 };

static const char head[] = "# Where the masters of this cluster were last heard of. Written by the "
                           "program; may be deleted.\nformat=1\ncluster=";
static const char middle[] = "\nmasters=";

bool known_masters_add(struct known_masters *known, struct slice address)
{
    size_t used = strlen(known->list);
    size_t comma = used == 0 ? 0 : 1;
    if (address.length == 0 || used + comma + address.length >= sizeof known->list)
        return false;
    for (size_t i = 0; i < address.length; i++)
        if (address.data[i] <= ' ' || address.data[i] == ',' || address.data[i] == 127)
            return false;
    if (comma != 0)
        known->list[used] = ',';
    memcpy(known->list + used + comma, address.data, address.length);
    known->list[used + comma + address.length] = '\0';
    return true;
}

bool known_masters_next(const struct known_masters *known, size_t *cursor,
                        struct slice *ret_address)
{
    const char *at = known->list + *cursor;
    size_t length = strcspn(at, ",");
    if (length == 0)
        return false;
    *ret_address = slice_of(at, length);
    *cursor += length + (at[length] == ',');
    return true;
}

bool known_masters_equal(const struct known_masters *a, const struct known_masters *b)
{
    return uuid_equal(&a->cluster, &b->cluster) && strcmp(a->list, b->list) == 0;
}

/* What follows `name`, up to the end of the line. */
static bool take_line(struct slice *rest, const char *name, struct slice *ret_value)
{
    size_t length = strlen(name);
    if (!slice_starts_with(*rest, slice_of(name, length)))
        return false;
    const uint8_t *value = rest->data + length;
    const uint8_t *end = memchr(value, '\n', rest->length - length);
    if (end == NULL)
        return false;
    *ret_value = slice_of(value, (size_t)(end - value));
    *rest = slice_of(end, rest->length - (size_t)(end - rest->data));
    return true;
}

static bool parse(struct slice content, struct known_masters *ret_known)
{
    char cluster[UUID_TEXT_SIZE] = "";
    struct slice value;
    *ret_known = (struct known_masters){0};
    if (!take_line(&content, head, &value) || value.length != UUID_TEXT_SIZE - 1)
        return false;
    memcpy(cluster, value.data, value.length);
    if (!uuid_parse(cluster, &ret_known->cluster) || !take_line(&content, middle, &value))
        return false;
    while (value.length > 0) {
        const uint8_t *comma = memchr(value.data, ',', value.length);
        size_t length = comma == NULL ? value.length : (size_t)(comma - value.data);
        if (length > BOUND_ADDRESS_BYTES ||
            !known_masters_add(ret_known, slice_of(value.data, length)))
            return false;
        size_t step = length + (comma != NULL);
        value = slice_of(value.data + step, value.length - step);
    }
    return ret_known->list[0] != '\0';
}

enum err known_masters_read(const char *path, struct known_masters *ret_known)
{
    struct buf *content = NULL;
    enum err err = file_read(path, FILE_BYTES_MAX, &content);
    if (err == ERR_TOO_LARGE || (err == ERR_OK && !parse(buf_slice(content), ret_known)))
        err = ERR_CORRUPT;
    buf_unref(content);
    return err;
}

enum err known_masters_write(const char *path, const struct known_masters *known)
{
    char cluster[UUID_TEXT_SIZE];
    struct text text;
    text_init(&text);
    text_append(&text, "%s%s%s%s\n", head, uuid_format(&known->cluster, cluster), middle,
                known->list);
    enum err err = small_file_store(path, slice_of(text.data, text.length), SMALL_FILE_ONCE);
    text_release(&text);
    return err;
}
