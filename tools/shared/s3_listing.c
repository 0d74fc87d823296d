#include "tools/shared/s3_listing.h"

#include "base/buf.h"
#include "base/daemon/args.h"
#include "tools/shared/escape.h"
#include "tools/shared/s3_xml.h"

static struct slice bytes_of(const struct text *text)
{
    return slice_of(text_cstr(text), text->length);
}

static void append_parameter(struct text *query, const char *name, struct slice value)
{
    if (value.length == 0)
        return;
    text_append(query, "%s%s=", query->length > 0 ? "&" : "", name);
    gw_uri_encode(query, value, false);
}

/* The signature needs the parameters in alphabetical order. */
void s3_listing_query(const struct s3_listing *listing, struct text *query)
{
    bool is_v2 = !listing->wants_versions && !listing->is_v1;
    if (is_v2)
        append_parameter(query, "continuation-token", bytes_of(&listing->token));
    if (listing->is_shallow)
        append_parameter(query, "delimiter", slice_of_text("/"));
    append_parameter(query, "encoding-type", slice_of_text("url"));
    if (is_v2)
        append_parameter(query, "list-type", slice_of_text("2"));
    else
        append_parameter(query, listing->is_v1 ? "marker" : "key-marker",
                         bytes_of(&listing->after_key));
    append_parameter(query, "prefix", listing->prefix);
    if (is_v2 && listing->token.length == 0)
        append_parameter(query, "start-after", bytes_of(&listing->after_key));
    if (listing->wants_versions) {
        append_parameter(query, "version-id-marker", bytes_of(&listing->token));
        text_append(query, "&versions=");
    }
}

static bool read_key(struct slice parent, const char *name, bool is_encoded, struct text *out)
{
    struct text raw = {0};
    bool is_good = s3_xml_text(parent, name, is_encoded ? &raw : out) &&
                   (!is_encoded || gw_uri_decode(out, bytes_of(&raw), true));
    text_release(&raw);
    return is_good && out->length > 0;
}

static bool read_entry(struct s3_xml_element element, bool is_encoded, struct s3_entry *entry)
{
    struct slice content = element.content;
    struct text text = {0};
    bool is_object = slice_equal(element.name, slice_of_text("Contents"));
    *entry = (struct s3_entry){
        .is_marker = slice_equal(element.name, slice_of_text("DeleteMarker")),
        .is_latest = is_object || s3_xml_child_is(content, "IsLatest", "true"),
    };
    if (is_object || !s3_xml_text(content, "VersionId", &entry->version_id) ||
        entry->version_id.length == 0)
        text_append(&entry->version_id, "null");
    (void)s3_xml_text(content, "LastModified", &entry->modified);
    (void)s3_xml_text(content, "ETag", &text);
    struct slice etag = bytes_of(&text);
    if (etag.length >= 2 && etag.data[0] == '"' && etag.data[etag.length - 1] == '"')
        etag = slice_of(etag.data + 1, etag.length - 2);
    text_append_bytes(&entry->etag, etag);
    bool has_size = entry->is_marker || (s3_xml_text(content, "Size", &text) &&
                                         args_parse_u64(text_cstr(&text), &entry->size));
    text_release(&text);
    return has_size && read_key(content, "Key", is_encoded, &entry->key);
}

static void drop_entries(struct s3_listing *listing)
{
    for (size_t i = 0; i < listing->count; i++) {
        text_release(&listing->entries[i].key);
        text_release(&listing->entries[i].version_id);
        text_release(&listing->entries[i].etag);
        text_release(&listing->entries[i].modified);
    }
    mem_free(listing->entries);
    listing->entries = NULL;
    listing->count = 0;
}

static bool is_entry(struct slice name)
{
    return slice_equal(name, slice_of_text("Contents")) ||
           slice_equal(name, slice_of_text("Version")) ||
           slice_equal(name, slice_of_text("DeleteMarker"));
}

static const char *read_entries(struct s3_listing *listing, struct slice page, bool is_encoded)
{
    struct s3_xml_element element;
    struct slice rest = page;
    size_t count = 0;
    while (s3_xml_take(&rest, &element))
        count += is_entry(element.name);
    if (memchr(rest.data, '<', rest.length) != NULL)
        return "the listing is not well-formed XML";
    listing->entries = mem_alloc((count + 1) * sizeof *listing->entries);
    while (s3_xml_take(&page, &element)) {
        if (is_entry(element.name) &&
            !read_entry(element, is_encoded, &listing->entries[listing->count++]))
            return "an entry of the listing has no valid key or size";
    }
    return NULL;
}

static const char *advance(struct s3_listing *listing, struct slice page, bool is_encoded)
{
    struct text key = {0};
    struct text token = {0};
    (void)s3_xml_text(
        page, listing->wants_versions ? "NextVersionIdMarker" : "NextContinuationToken", &token);
    bool is_v1 = !listing->wants_versions && token.length == 0;
    bool has_position = !is_v1;
    if (listing->wants_versions) {
        has_position = read_key(page, "NextKeyMarker", is_encoded, &key);
    } else if (is_v1 && listing->count > 0) {
        text_append_bytes(&key, bytes_of(&listing->entries[listing->count - 1].key));
        has_position = true;
    }
    if (!has_position || (slice_equal(bytes_of(&key), bytes_of(&listing->after_key)) &&
                          slice_equal(bytes_of(&token), bytes_of(&listing->token)))) {
        text_release(&key);
        text_release(&token);
        return "the listing is truncated, but does not lead to a next page";
    }
    text_release(&listing->after_key);
    text_release(&listing->token);
    listing->after_key = key;
    listing->token = token;
    listing->is_v1 = is_v1;
    return NULL;
}

const char *s3_listing_parse(struct s3_listing *listing, struct slice answer)
{
    struct slice page;
    struct slice error;
    drop_entries(listing);
    if (!s3_xml_child(answer, listing->wants_versions ? "ListVersionsResult" : "ListBucketResult",
                      &page) ||
        s3_xml_child(page, "Error", &error))
        return "the answer is not a complete S3 listing";
    /* Some servers ignore encoding-type. */
    bool is_encoded = s3_xml_child_is(page, "EncodingType", "url");
    bool is_truncated = s3_xml_child_is(page, "IsTruncated", "true");
    const char *problem = read_entries(listing, page, is_encoded);
    if (problem == NULL && is_truncated)
        problem = advance(listing, page, is_encoded);
    if (problem != NULL)
        drop_entries(listing);
    else
        listing->is_done = !is_truncated;
    return problem;
}

void s3_listing_release(struct s3_listing *listing)
{
    drop_entries(listing);
    text_release(&listing->after_key);
    text_release(&listing->token);
}
