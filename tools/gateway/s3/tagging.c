#include "tools/gateway/s3/tagging.h"

#include <stdlib.h>

#include "base/buf.h"
#include "tools/gateway/s3/xml.h"
#include "tools/gateway/s3/xml_document.h"
#include "tools/gateway/text/encode.h"
#include "tools/gateway/text/request.h"

void gw_tags_add(struct gw_tags *tags, struct slice key, struct slice value)
{
    tags->items = mem_realloc(tags->items, (tags->count + 1) * sizeof *tags->items);
    tags->items[tags->count++] = (struct gw_tag){
        .key = gw_copy_bytes(key.data, key.length),
        .value = gw_copy_bytes(value.data, value.length),
    };
}

void gw_tags_remove(struct gw_tags *tags, const char *key)
{
    size_t kept = 0;
    for (size_t i = 0; i < tags->count; i++) {
        if (strcmp(tags->items[i].key, key) != 0) {
            tags->items[kept++] = tags->items[i];
        } else {
            free(tags->items[i].key);
            free(tags->items[i].value);
        }
    }
    tags->count = kept;
}

void gw_tags_copy(const struct gw_tags *from, struct gw_tags *ret_tags)
{
    *ret_tags = (struct gw_tags){0};
    for (size_t i = 0; i < from->count; i++)
        gw_tags_add(ret_tags, slice_of_text(from->items[i].key),
                    slice_of_text(from->items[i].value));
}

void gw_tags_release(struct gw_tags *tags)
{
    for (size_t i = 0; i < tags->count; i++) {
        free(tags->items[i].key);
        free(tags->items[i].value);
    }
    free(tags->items);
    *tags = (struct gw_tags){0};
}

/* ---- rules ---- */

static enum s3_error check(const struct gw_tags *tags, size_t count_max, const char **ret_detail)
{
    if (tags->count > count_max) {
        *ret_detail = count_max == GW_TAGS_OBJECT_MAX ? "Object tags cannot be greater than 10"
                                                      : "Bucket tags cannot be greater than 50";
        return S3_InvalidTag;
    }
    for (size_t i = 0; i < tags->count; i++) {
        const struct gw_tag *tag = &tags->items[i];
        *ret_detail = "The TagKey you have provided is invalid";
        if (tag->key[0] == '\0' || !gw_tag_text_is_good(slice_of_text(tag->key), GW_TAG_KEY_MAX))
            return S3_InvalidTag;
        *ret_detail = "The TagValue you have provided is invalid";
        if (!gw_tag_text_is_good(slice_of_text(tag->value), GW_TAG_VALUE_MAX))
            return S3_InvalidTag;
        *ret_detail = "System tags cannot be added/updated by requester";
        if (gw_starts_with_ignoring_case(tag->key, "aws:"))
            return S3_InvalidTag;
        *ret_detail = "Cannot provide multiple Tags with the same key";
        for (size_t j = 0; j < i; j++) {
            if (strcmp(tags->items[j].key, tag->key) == 0)
                return S3_InvalidTag;
        }
    }
    *ret_detail = NULL;
    return S3_OK;
}

/* ---- in ---- */

enum s3_error gw_tags_from_header(const char *header, size_t count_max, struct gw_tags *ret_tags,
                                  const char **ret_detail)
{
    struct gw_query query;
    *ret_tags = (struct gw_tags){0};
    bool is_good = gw_query_parse(header, &query);
    for (size_t i = 0; is_good && i < query.count; i++)
        gw_tags_add(ret_tags, slice_of_text(query.parameters[i].name),
                    slice_of_text(query.parameters[i].value));
    gw_query_release(&query);
    *ret_detail = "The header 'x-amz-tagging' shall be encoded as UTF-8 then URLEncoded URL query "
                  "parameters without tag name duplicates.";
    return is_good ? check(ret_tags, count_max, ret_detail) : S3_InvalidArgument;
}

static const char tag_set_path[] = "/Tagging/TagSet";

struct tag_reading {
    const char *path; /* of the list */
    struct gw_tags *tags;
    size_t count_max;
    char *key; /* of the open tag; NULL: not seen yet */
    char *value;
    bool has_set;
};

static void drop_open_tag(struct tag_reading *tagging)
{
    free(tagging->key);
    free(tagging->value);
    tagging->key = NULL;
    tagging->value = NULL;
}

static void tagging_close(struct gw_xml_reading *reading)
{
    struct tag_reading *tagging = reading->context;
    if (!gw_starts_with(reading->path, tagging->path))
        return;
    const char *below = reading->path + strlen(tagging->path);
    if (strcmp(below, "/Tag/Key") == 0) {
        gw_xml_take_text(reading, &tagging->key);
    } else if (strcmp(below, "/Tag/Value") == 0) {
        gw_xml_take_text(reading, &tagging->value);
    } else if (*below == '\0') {
        if (tagging->has_set)
            gw_xml_stop(reading);
        tagging->has_set = true;
    } else if (strcmp(below, "/Tag") == 0) {
        if (tagging->key == NULL || tagging->value == NULL)
            gw_xml_stop(reading);
        else if (tagging->tags->count <= tagging->count_max) /* one too many is enough to refuse */
            gw_tags_add(tagging->tags, slice_of_text(tagging->key), slice_of_text(tagging->value));
        drop_open_tag(tagging);
    }
}

static bool read_list(struct slice document, const char *path, size_t count_max,
                      struct gw_tags *ret_tags)
{
    struct tag_reading tagging = {.path = path, .tags = ret_tags, .count_max = count_max};
    *ret_tags = (struct gw_tags){0};
    bool is_good = gw_xml_read_document(document, NULL, tagging_close, &tagging);
    drop_open_tag(&tagging);
    return is_good && tagging.has_set;
}

enum s3_error gw_tags_from_list(struct slice document, const char *path, size_t count_max,
                                struct gw_tags *ret_tags, const char **ret_detail)
{
    *ret_detail = NULL;
    if (!read_list(document, path, count_max, ret_tags))
        return S3_MalformedXML;
    return check(ret_tags, count_max, ret_detail);
}

enum s3_error gw_tags_from_xml(struct slice document, size_t count_max, struct gw_tags *ret_tags,
                               const char **ret_detail)
{
    return gw_tags_from_list(document, tag_set_path, count_max, ret_tags, ret_detail);
}

bool gw_tags_from_stored(struct slice document, struct gw_tags *ret_tags)
{
    *ret_tags = (struct gw_tags){0};
    return document.data == NULL || read_list(document, tag_set_path, SIZE_MAX, ret_tags);
}

bool gw_tags_equal(const struct gw_tags *a, const struct gw_tags *b)
{
    size_t shared = 0;
    for (size_t i = 0; i < a->count; i++) {
        for (size_t j = 0; j < b->count; j++)
            shared += strcmp(a->items[i].key, b->items[j].key) == 0 &&
                      strcmp(a->items[i].value, b->items[j].value) == 0;
    }
    return shared == a->count && shared == b->count;
}

/* ---- out ---- */

void gw_tags_append_list(const struct gw_tags *tags, const char *name, struct text *out)
{
    gw_xml_open(out, name);
    for (size_t i = 0; i < tags->count; i++) {
        gw_xml_open(out, "Tag");
        gw_xml_element_text(out, "Key", tags->items[i].key);
        gw_xml_element_text(out, "Value", tags->items[i].value);
        gw_xml_close(out, "Tag");
    }
    gw_xml_close(out, name);
}

void gw_tags_to_xml(const struct gw_tags *tags, struct text *out)
{
    gw_xml_open_root(out, "Tagging");
    gw_tags_append_list(tags, "TagSet", out);
    gw_xml_close(out, "Tagging");
}
