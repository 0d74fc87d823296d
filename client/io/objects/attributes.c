#include "client/io/objects/attributes.h"

#include <strings.h>

#include "client/io/client.h"
#include "client/io/status.h"

_Static_assert((int)CATENA_META_MAX == GW_META_BYTES_MAX && CATENA_META_MAX == BOUND_META_BYTES,
               "the header tells the limit");

static const struct {
    const char *name;
    size_t offset;
} headers[GW_CONTENT_COUNT] = {
    [GW_CONTENT_TYPE] = {"content_type", offsetof(struct catena_attributes, content_type)},
    [GW_CONTENT_CACHE_CONTROL] = {"cache_control",
                                  offsetof(struct catena_attributes, cache_control)},
    [GW_CONTENT_DISPOSITION] = {"content_disposition",
                                offsetof(struct catena_attributes, content_disposition)},
    [GW_CONTENT_ENCODING] = {"content_encoding",
                             offsetof(struct catena_attributes, content_encoding)},
    [GW_CONTENT_LANGUAGE] = {"content_language",
                             offsetof(struct catena_attributes, content_language)},
    [GW_CONTENT_EXPIRES] = {"expires", offsetof(struct catena_attributes, expires)},
};

static const char **header_of(struct catena_attributes *attributes, unsigned content)
{
    return (const char **)(void *)((char *)attributes + headers[content].offset);
}

static bool is_header(unsigned kind)
{
    return kind >= GW_RECORD_CONTENT && kind < GW_RECORD_CONTENT + GW_CONTENT_COUNT;
}

bool attributes_include(unsigned kind)
{
    return is_header(kind) || kind == GW_RECORD_USER || kind == GW_RECORD_TAG;
}

/* ---- encoding ---- */

static enum catena_status refuse(const char *what, const char *name, const char *why)
{
    struct text shown;
    text_init(&shown);
    text_append_escaped(&shown, slice_of(name, strnlen(name, GW_TAG_KEY_MAX)));
    enum catena_status status =
        fail_text(CATENA_INVALID, "%s \"%s\": %s", what, text_cstr(&shown), why);
    text_release(&shown);
    return status;
}

static enum catena_status check_pairs(const char *what, const struct catena_pair *pairs,
                                      size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (pairs == NULL || pairs[i].name == NULL || pairs[i].value == NULL)
            return fail_text(CATENA_INVALID, "%s %zu: its name or value is NULL", what, i);
    return CATENA_OK;
}

static const char control_characters[] = "an HTTP header cannot hold control characters";

static enum catena_status write_headers(struct gw_record_writer *writer,
                                        struct catena_attributes attributes)
{
    for (unsigned i = 0; i < GW_CONTENT_COUNT; i++) {
        const char *value = *header_of(&attributes, i);
        if (value == NULL || value[0] == '\0')
            continue;
        if (!gw_header_value_is_good(slice_of_text(value)))
            return refuse(headers[i].name, value, control_characters);
        gw_records_put(writer, GW_RECORD_CONTENT + i, slice_of_text(value), (struct slice){0});
    }
    return CATENA_OK;
}

static enum catena_status write_metadata(struct gw_record_writer *writer,
                                         const struct catena_pair *pairs, size_t count)
{
    size_t bytes = 0;
    for (size_t i = 0; i < count; i++) {
        char lower[GW_USER_META_BYTES_MAX + 1];
        const char *name = pairs[i].name;
        size_t length = strlen(name);
        struct slice value = slice_of_text(pairs[i].value);
        bytes += length + value.length;
        if (bytes > GW_USER_META_BYTES_MAX)
            return fail_text(CATENA_TOO_LARGE,
                             "names and values of user metadata may have %d bytes together",
                             GW_USER_META_BYTES_MAX);
        if (!gw_header_name_is_good(slice_of(name, length)))
            return refuse("metadata", name,
                          "a name has ASCII letters, digits and ! # $ % & ' * + - . ^ _ ` | ~");
        if (!gw_header_value_is_good(value))
            return refuse("metadata", name, control_characters);
        for (size_t j = 0; j < i; j++)
            if (strcasecmp(pairs[j].name, name) == 0)
                return refuse("metadata", name, "the name is given twice");
        for (size_t j = 0; j <= length; j++) /* with the NUL */
            lower[j] = (char)(name[j] >= 'A' && name[j] <= 'Z' ? name[j] - 'A' + 'a' : name[j]);
        gw_records_put(writer, GW_RECORD_USER, slice_of(lower, length + 1), value);
    }
    return CATENA_OK;
}

static enum catena_status write_tags(struct gw_record_writer *writer,
                                     const struct catena_pair *tags, size_t count)
{
    if (count > GW_TAGS_OBJECT_MAX)
        return fail_text(CATENA_TOO_LARGE, "%zu tags; an object has at most %d", count,
                         GW_TAGS_OBJECT_MAX);
    for (size_t i = 0; i < count; i++) {
        const char *name = tags[i].name;
        struct slice value = slice_of_text(tags[i].value);
        if (name[0] == '\0' || !gw_tag_text_is_good(slice_of_text(name), GW_TAG_KEY_MAX) ||
            !gw_tag_text_is_good(value, GW_TAG_VALUE_MAX))
            return refuse("tag", name,
                          "tags have letters, digits, spaces and + - = . _ : / @, 1 to 128 in the "
                          "name and up to 256 in the value");
        if (strncasecmp(name, "aws:", 4) == 0)
            return refuse("tag", name, "S3 reserves names that begin with aws:");
        for (size_t j = 0; j < i; j++)
            if (strcmp(tags[j].name, name) == 0)
                return refuse("tag", name, "the name is given twice");
        gw_records_put(writer, GW_RECORD_TAG, slice_of(name, strlen(name) + 1), value);
    }
    return CATENA_OK;
}

enum catena_status attributes_write(struct gw_record_writer *writer,
                                    const struct catena_attributes *attributes)
{
    if (attributes == NULL || attributes->struct_size != sizeof *attributes)
        return fail_text(CATENA_INVALID, "begin the attributes with CATENA_ATTRIBUTES_INIT");
    enum catena_status status =
        check_pairs("metadata", attributes->metadata, attributes->metadata_count);
    if (status == CATENA_OK)
        status = check_pairs("tag", attributes->tags, attributes->tag_count);
    if (status == CATENA_OK)
        status = write_headers(writer, *attributes);
    if (status == CATENA_OK)
        status = write_metadata(writer, attributes->metadata, attributes->metadata_count);
    if (status == CATENA_OK)
        status = write_tags(writer, attributes->tags, attributes->tag_count);
    if (status == CATENA_OK && writer->is_full)
        return fail_text(CATENA_TOO_LARGE, "the attributes take more than %d bytes together",
                         CATENA_META_MAX);
    return status;
}

enum catena_status catena_attributes_encode(const struct catena_attributes *attributes,
                                            uint8_t meta[CATENA_META_MAX],
                                            struct catena_op_options *options)
{
    struct gw_record_writer writer;
    if (meta == NULL || options == NULL)
        return fail_text(CATENA_INVALID, "meta and options must not be NULL");
    gw_records_begin(&writer, meta);
    enum catena_status status = attributes_write(&writer, attributes);
    if (status != CATENA_OK)
        return status;
    options->meta = meta;
    options->meta_length = writer.length;
    return succeed();
}

/* ---- decoding ---- */

/* Copies the bytes to *strings and moves that past their NUL. The block is zeroed. */
static const char *add_string(char **strings, struct slice bytes)
{
    char *string = memcpy(*strings, bytes.data, bytes.length);
    *strings += bytes.length + 1;
    return string;
}

static size_t count_pairs(struct slice meta)
{
    size_t count = 0;
    size_t offset = 0;
    unsigned kind;
    struct slice bytes;
    while (gw_records_next(meta, &offset, &kind, &bytes))
        count += kind == GW_RECORD_USER || kind == GW_RECORD_TAG;
    return count;
}

static size_t read_pairs(struct slice meta, unsigned wanted, struct catena_pair *pairs,
                         char **strings)
{
    size_t count = 0;
    size_t offset = 0;
    unsigned kind;
    struct slice bytes;
    struct slice name;
    struct slice value;
    while (gw_records_next(meta, &offset, &kind, &bytes)) {
        if (kind != wanted || !gw_records_split(bytes, &name, &value))
            continue;
        pairs[count].name = add_string(strings, name);
        pairs[count++].value = add_string(strings, value);
    }
    return count;
}

enum catena_status catena_attributes_decode(const void *meta, size_t meta_length,
                                            struct catena_attributes **ret_attributes)
{
    if (ret_attributes == NULL || (meta == NULL && meta_length > 0))
        return fail_text(CATENA_INVALID, "meta or ret_attributes is NULL");
    struct slice records = slice_of(meta, meta_length);
    size_t pairs_max = count_pairs(records);
    /* The head of a record is longer than the NUL that its last string needs. */
    struct catena_attributes *attributes =
        mem_calloc(1, sizeof *attributes + pairs_max * sizeof(struct catena_pair) + meta_length);
    struct catena_pair *pairs = (struct catena_pair *)(void *)(attributes + 1);
    char *strings = (char *)(pairs + pairs_max);
    attributes->struct_size = sizeof *attributes;
    attributes->metadata = pairs;
    attributes->metadata_count = read_pairs(records, GW_RECORD_USER, pairs, &strings);
    pairs += attributes->metadata_count;
    attributes->tags = pairs;
    attributes->tag_count = read_pairs(records, GW_RECORD_TAG, pairs, &strings);

    size_t offset = 0;
    unsigned kind;
    struct slice bytes;
    while (gw_records_next(records, &offset, &kind, &bytes))
        if (is_header(kind))
            *header_of(attributes, kind - GW_RECORD_CONTENT) = add_string(&strings, bytes);
    *ret_attributes = attributes;
    return succeed();
}
