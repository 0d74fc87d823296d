#include "tools/mount/rules/xattr.h"

#include <ctype.h>
#include <errno.h>
#include <linux/limits.h>
#include <stdlib.h>
#include <sys/xattr.h>

#include "base/text.h"
#include "tools/shared/file_meta.h"

#define USER "user."
#define CATENA "user.catena."
#define META "meta."
#define CODED "meta.xattr-"

/* Left free for ETag, identity and the file's own fields, which a write-back must never miss. */
enum { RESERVED_BYTES = 512 };

/* What follows the prefix; NULL: it begins otherwise. */
static const char *after(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

bool xattr_is_supported(const char *name)
{
    return after(name, USER) != NULL;
}

/* Names of headers have no case, and their values lose blanks. */
static void append_coded(struct text *text, struct slice bytes, bool is_name)
{
    for (size_t i = 0; i < bytes.length; i++) {
        uint8_t c = bytes.data[i];
        bool is_plain =
            is_name ? islower(c) || isdigit(c) || c == '.' || c == '-' : isgraph(c) && c != '%';
        text_append(text, is_plain ? "%c" : "%%%02x", c);
    }
}

static void append_decoded(struct text *text, const char *coded)
{
    for (; *coded != '\0'; coded++) {
        uint8_t c = (uint8_t)*coded;
        if (c == '%' && isxdigit((uint8_t)coded[1]) && isxdigit((uint8_t)coded[2])) {
            c = (uint8_t)strtoul((char[]){coded[1], coded[2], '\0'}, NULL, 16);
            coded += 2;
        }
        text_append_bytes(text, slice_of(&c, 1));
    }
}

static bool is_file_field(const char *stored_name)
{
    const char *name = after(stored_name, META);
    return name != NULL && file_meta_owns(slice_of_text(name));
}

static void show(const struct attribute *stored, struct attributes *shown)
{
    struct text name = {0};
    struct text value = {0};
    const char *coded = after(stored->name, CODED);
    if (coded != NULL) {
        text_append(&name, USER);
        append_decoded(&name, coded);
        append_decoded(&value, stored->value);
    } else {
        text_append(&name, CATENA "%s", stored->name);
        text_append_bytes(&value, slice_of(stored->value, stored->length));
    }
    if (name.length <= XATTR_NAME_MAX && strlen(name.data) == name.length)
        attributes_add(shown, slice_of_text(name.data), slice_of(value.data, value.length));
    text_release(&name);
    text_release(&value);
}

void xattr_list(struct slice meta, struct attributes *ret_attributes)
{
    struct attributes stored;
    *ret_attributes = (struct attributes){0};
    if (file_meta_is_foreign(meta))
        return;
    attributes_from_meta(meta, &stored);
    for (size_t i = 0; i < stored.count; i++)
        if (!is_file_field(stored.items[i].name))
            show(&stored.items[i], ret_attributes);
    attributes_release(&stored);
}

static void to_stored(const char *name, struct slice value, struct text *ret_name,
                      struct text *ret_value)
{
    if (after(name, CATENA) == NULL) {
        text_append(ret_name, CODED);
        append_coded(ret_name, slice_of_text(after(name, USER)), true);
        append_coded(ret_value, value, false);
        return;
    }
    bool is_header = after(name, CATENA META) != NULL;
    for (const char *c = after(name, CATENA); *c != '\0'; c++)
        text_append(ret_name, "%c", is_header ? tolower((uint8_t)*c) : *c);
    text_append_bytes(ret_value, value);
}

static bool has_room(const struct attributes *attributes)
{
    size_t user_bytes = FILE_META_USER_BYTES;
    size_t all_bytes = RESERVED_BYTES;
    for (size_t i = 0; i < attributes->count; i++) {
        const struct attribute *attribute = &attributes->items[i];
        all_bytes += strlen(attribute->name) + attribute->length;
        if (after(attribute->name, META) != NULL)
            user_bytes += strlen(after(attribute->name, META)) + attribute->length;
    }
    return user_bytes <= GW_USER_META_BYTES_MAX && all_bytes <= GW_META_BYTES_MAX;
}

static bool is_attribute(unsigned kind)
{
    return kind == GW_RECORD_USER || kind == GW_RECORD_TAG || kind == GW_RECORD_PRIVATE ||
           kind == GW_RECORD_CLASS || kind == GW_RECORD_REDIRECT ||
           (kind >= GW_RECORD_CONTENT && kind < GW_RECORD_CONTENT + GW_CONTENT_COUNT);
}

/* The attributes, and the records of `old` that are none: ETag, checksums. */
static int pack(const struct attributes *attributes, struct slice old, struct buf **ret_meta)
{
    uint8_t out[GW_META_BYTES_MAX];
    struct gw_record_writer writer = {.out = out};
    struct slice bytes;
    unsigned kind = 0;
    char *problem = attributes_to_meta(attributes, out, &writer.length);
    if (problem != NULL) {
        free(problem);
        return EINVAL;
    }
    if (writer.length == 0)
        gw_records_begin(&writer, out);
    for (size_t offset = 0; gw_records_next(old, &offset, &kind, &bytes);)
        if (!is_attribute(kind))
            gw_records_put(&writer, kind, bytes, (struct slice){0});
    if (writer.is_full)
        return ENOSPC;
    *ret_meta = buf_copy(slice_of(out, writer.length));
    return 0;
}

/* Returns whether the name was among them. */
static bool all_but(struct slice meta, const char *name, struct attributes *others)
{
    struct attributes old;
    bool is_found = false;
    attributes_from_meta(meta, &old);
    for (size_t i = 0; i < old.count; i++) {
        const struct attribute *item = &old.items[i];
        if (is_file_field(item->name))
            continue;
        if (strcmp(item->name, name) == 0)
            is_found = true;
        else
            attributes_add(others, slice_of_text(item->name), slice_of(item->value, item->length));
    }
    attributes_release(&old);
    return is_found;
}

int xattr_change(struct slice meta, const char *name, const struct slice *value, int flags,
                 struct buf **ret_meta)
{
    if (!xattr_is_supported(name) || file_meta_is_foreign(meta) || strcmp(name, CATENA "raw") == 0)
        return ENOTSUP;
    struct text stored_name = {0};
    struct text stored_value = {0};
    struct attributes attributes = {0};
    to_stored(name, value != NULL ? *value : slice_of_text(""), &stored_name, &stored_value);
    bool is_found = all_but(meta, text_cstr(&stored_name), &attributes);
    /* `cp -a` of what `catena cp` brought out sets meta.mode too. The file's real mode counts. */
    if (value != NULL && !is_file_field(text_cstr(&stored_name)))
        attributes_add(&attributes, slice_of(stored_name.data, stored_name.length),
                       slice_of(stored_value.data, stored_value.length));
    int error = 0;
    if (is_found && (flags & XATTR_CREATE))
        error = EEXIST;
    else if (!is_found && (value == NULL || (flags & XATTR_REPLACE)))
        error = ENODATA;
    else if (value != NULL && !has_room(&attributes))
        error = ENOSPC;
    else
        error = pack(&attributes, meta, ret_meta);
    attributes_release(&attributes);
    text_release(&stored_name);
    text_release(&stored_value);
    return error;
}
