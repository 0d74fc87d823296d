#include "tools/catena/mirror/mirror_headers.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>

#include "base/hash.h"
#include "base/sealed.h"
#include "tools/catena/common/unseal.h"
#include "tools/shared/escape.h"

enum { MD5_BYTES = 16, MD5_DIGITS = 2 * MD5_BYTES };

static void add(struct mirror_headers *headers, const char *name, const char *value)
{
    attributes_add(&headers->texts, slice_of_text(name), slice_of_text(value));
}

/* NULL: it does not begin so. */
static const char *after(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

/* Returns how much of S3's room for user metadata they take. */
static size_t add_attributes(struct mirror_headers *headers, const struct attributes *attributes)
{
    size_t user_bytes = 0;
    struct text tags;
    text_init(&tags);
    for (size_t i = 0; i < attributes->count; i++) {
        const struct attribute *attribute = &attributes->items[i];
        const char *tag = after(attribute->name, "tag.");
        const char *user = after(attribute->name, "meta.");
        /* A class is a mere label here, and means prices and delays elsewhere. */
        bool stays_here = strcmp(attribute->name, "storage-class") == 0 ||
                          strcmp(attribute->name, "meta." META_USER_MIRROR) == 0;
        if (stays_here)
            continue;
        if (tag != NULL) {
            text_append(&tags, "%s", tags.length > 0 ? "&" : "");
            gw_uri_encode(&tags, slice_of_text(tag), false);
            text_append(&tags, "=");
            gw_uri_encode(&tags, slice_of_text(attribute->value), false);
        } else if (user != NULL) {
            char *name = cli_format("x-amz-meta-%s", user);
            for (char *c = name; *c != '\0'; c++)
                *c = (char)tolower((unsigned char)*c);
            add(headers, name, attribute->value);
            user_bytes += strlen(user) + attribute->length;
            free(name);
        } else if (strcmp(attribute->name, "website-redirect-location") == 0) {
            add(headers, "x-amz-website-redirect-location", attribute->value);
        } else {
            add(headers, strcmp(attribute->name, "acl") == 0 ? "x-amz-acl" : attribute->name,
                attribute->value);
        }
    }
    if (tags.length > 0)
        add(headers, "x-amz-tagging", text_cstr(&tags));
    text_release(&tags);
    return user_bytes;
}

static void make_stamp(struct mirror_headers *headers, uint64_t hash)
{
    for (size_t i = 0; i < headers->texts.count; i++) {
        hash = hash_bytes(slice_of_text(headers->texts.items[i].name), hash);
        hash = hash_bytes(slice_of_text(headers->texts.items[i].value), hash);
    }
    (void)text_format(headers->stamp, sizeof headers->stamp, "%016" PRIx64, hash);
}

char *mirror_headers_make(struct slice meta, uint64_t value_print,
                          struct mirror_headers *ret_headers)
{
    uint8_t bytes[GW_META_BYTES_MAX];
    size_t length = 0;
    struct attributes attributes = {0};
    struct mirror_headers headers = {0};
    if (meta_is_sealed(meta)) {
        add(&headers, "x-amz-server-side-encryption", "AES256");
        unseal_meta(memcpy(bytes, meta.data, meta.length), meta.length);
        meta.data = bytes;
    }
    if (gw_records_are_in(meta))
        attributes_from_meta(meta, &attributes);
    /* Users of the library can store anything, such as the end of a line and another header. */
    char *problem = attributes_to_meta(&attributes, bytes, &length);
    size_t user_bytes = add_attributes(&headers, &attributes);
    attributes_release(&attributes);
    make_stamp(&headers, value_print);
    headers.user_bytes = user_bytes + strlen(META_USER_MIRROR) + strlen(headers.stamp);
    if (headers.user_bytes <= GW_USER_META_BYTES_MAX)
        add(&headers, MIRROR_STAMP_HEADER, headers.stamp);
    headers.count = headers.texts.count;
    headers.items = cli_alloc((headers.count + 1) * sizeof *headers.items);
    for (size_t i = 0; i < headers.count; i++)
        headers.items[i] =
            (struct s3_header){headers.texts.items[i].name, headers.texts.items[i].value};
    *ret_headers = headers;
    return problem;
}

void mirror_headers_add_md5(struct mirror_headers *headers, const uint8_t *md5)
{
    char digits[MD5_DIGITS + 1];
    if (headers->user_bytes + 1 + MD5_DIGITS > GW_USER_META_BYTES_MAX)
        return;
    gw_hex_encode(md5, MD5_BYTES, digits);
    struct attribute *stamp = &headers->texts.items[headers->count - 1];
    free(stamp->value);
    stamp->value = cli_format("%s:%s", headers->stamp, digits);
    stamp->length = strlen(stamp->value);
    headers->items[headers->count - 1].value = stamp->value;
}

/* False also where the ETag is no MD5 of the bytes: with keys of KMS, or in a form of the server's
 * own. An ETag of parts does contradict: this copy was put in one piece. */
static bool etag_contradicts(const struct http_answer *answer, const char *md5)
{
    const char *encryption = http_answer_field(answer, "x-amz-server-side-encryption");
    const char *etag = answer->etag + (answer->etag[0] == '"');
    if (strspn(etag, "0123456789abcdefABCDEF") != MD5_DIGITS ||
        (encryption != NULL && strcmp(encryption, "AES256") != 0))
        return false;
    return strncasecmp(etag, md5, MD5_DIGITS) != 0;
}

bool mirror_headers_match(const struct mirror_headers *headers, uint64_t size,
                          const struct http_answer *answer)
{
    const char *stamp = http_answer_field(answer, MIRROR_STAMP_HEADER);
    const char *length = http_answer_field(answer, "content-length");
    const char *rest = stamp == NULL ? NULL : after(stamp, headers->stamp);
    uint64_t found_size = size; /* a proxy that compresses may leave the length out */
    if (rest == NULL || (length != NULL && !cli_parse_u64(length, UINT64_MAX, &found_size)) ||
        found_size != size)
        return false;
    return rest[0] == '\0' || (rest[0] == ':' && !etag_contradicts(answer, rest + 1));
}

void mirror_headers_release(struct mirror_headers *headers)
{
    attributes_release(&headers->texts);
    free(headers->items);
}
