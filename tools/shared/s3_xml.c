#include "tools/shared/s3_xml.h"

#include <stdlib.h>

enum { REFERENCE_BYTES_MAX = 12 };

struct tag {
    enum { TAG_OPEN, TAG_CLOSE, TAG_EMPTY } kind;
    struct slice name;
    const uint8_t *begin;
};

static struct slice from(struct slice text, const uint8_t *at)
{
    return slice_of(at, text.length - (size_t)(at - text.data));
}

/* Skips text, declarations and comments. */
static bool take_tag(struct slice *rest, struct tag *ret_tag)
{
    while (rest->length > 0) {
        const uint8_t *begin = memchr(rest->data, '<', rest->length);
        const uint8_t *end = begin == NULL ? NULL : memchr(begin, '>', from(*rest, begin).length);
        if (end == NULL)
            return false;
        *rest = from(*rest, end + 1);
        if (begin[1] == '?' || begin[1] == '!')
            continue;
        *ret_tag = (struct tag){.kind = end[-1] == '/' ? TAG_EMPTY : TAG_OPEN, .begin = begin};
        if (begin[1] == '/')
            ret_tag->kind = TAG_CLOSE;
        const uint8_t *name = begin + 1 + (ret_tag->kind == TAG_CLOSE);
        size_t length = 0;
        while (name + length < end && name[length] > ' ' && name[length] != '/')
            length++;
        ret_tag->name = slice_of(name, length);
        return true;
    }
    return false;
}

bool s3_xml_take(struct slice *rest, struct s3_xml_element *ret_element)
{
    struct slice left = *rest;
    struct tag tag;
    if (!take_tag(&left, &tag) || tag.kind == TAG_CLOSE)
        return false;
    struct s3_xml_element element = {.name = tag.name, .content = slice_of(left.data, 0)};
    for (size_t depth = tag.kind == TAG_OPEN; depth > 0;) {
        if (!take_tag(&left, &tag))
            return false;
        depth += tag.kind == TAG_OPEN;
        depth -= tag.kind == TAG_CLOSE;
        element.content.length = (size_t)(tag.begin - element.content.data);
    }
    if (!slice_equal(tag.name, element.name))
        return false;
    *rest = left;
    *ret_element = element;
    return true;
}

bool s3_xml_child(struct slice parent, const char *name, struct slice *ret_content)
{
    struct s3_xml_element element;
    while (s3_xml_take(&parent, &element)) {
        if (slice_equal(element.name, slice_of_text(name))) {
            *ret_content = element.content;
            return true;
        }
    }
    return false;
}

bool s3_xml_child_is(struct slice parent, const char *name, const char *value)
{
    struct slice content;
    return s3_xml_child(parent, name, &content) && slice_equal(content, slice_of_text(value));
}

bool s3_xml_contains(struct slice document, const char *text)
{
    return document.length > 0 &&
           memmem(document.data, document.length, text, strlen(text)) != NULL;
}

bool s3_xml_text(struct slice parent, const char *name, struct text *out)
{
    struct slice content;
    text_clear(out);
    if (!s3_xml_child(parent, name, &content))
        return false;
    s3_xml_decode(content, out);
    return true;
}

bool s3_xml_root_is(struct slice document, const char *name)
{
    struct tag tag;
    while (document.length > 0 && document.data[0] <= ' ')
        document = from(document, document.data + 1);
    return slice_starts_with(document, slice_of_text("<")) && take_tag(&document, &tag) &&
           slice_equal(tag.name, slice_of_text(name));
}

static void append_utf8(struct text *out, unsigned long code)
{
    static const uint8_t first[] = {0x00, 0xc0, 0xe0, 0xf0};
    uint8_t bytes[4];
    size_t more = (size_t)(code >= 0x80) + (code >= 0x800) + (code >= 0x10000);
    for (size_t i = more; i > 0; i--, code >>= 6)
        bytes[i] = (uint8_t)(0x80 | (code & 0x3f));
    bytes[0] = (uint8_t)(first[more] | code);
    text_append_bytes(out, slice_of(bytes, more + 1));
}

/* The text begins with '&'. Returns how many of its bytes were used. */
static size_t append_reference(struct slice text, struct text *out)
{
    static const char *const entities[][2] = {
        {"&amp;", "&"}, {"&lt;", "<"}, {"&gt;", ">"}, {"&quot;", "\""}, {"&apos;", "'"}};
    for (size_t i = 0; i < sizeof entities / sizeof entities[0]; i++) {
        if (slice_starts_with(text, slice_of_text(entities[i][0]))) {
            text_append_bytes(out, slice_of_text(entities[i][1]));
            return strlen(entities[i][0]);
        }
    }
    char copy[REFERENCE_BYTES_MAX + 1] = "";
    memcpy(copy, text.data, text.length < REFERENCE_BYTES_MAX ? text.length : REFERENCE_BYTES_MAX);
    const char *digits = copy + 2 + (copy[2] == 'x');
    char *end = NULL;
    unsigned long code = strtoul(digits, &end, copy[2] == 'x' ? 16 : 10);
    bool is_number = copy[1] == '#' && end != digits && *end == ';' && code <= 0x10ffff;
    append_utf8(out, is_number ? code : '&');
    return is_number ? (size_t)(end - copy) + 1 : 1;
}

void s3_xml_decode(struct slice content, struct text *out)
{
    while (content.length > 0) {
        const uint8_t *mark = memchr(content.data, '&', content.length);
        size_t used = mark == NULL ? content.length : (size_t)(mark - content.data);
        if (used > 0)
            text_append_bytes(out, slice_of(content.data, used));
        else
            used = append_reference(content, out);
        content = from(content, content.data + used);
    }
}
