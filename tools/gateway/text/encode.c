#include "tools/gateway/text/encode.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <strings.h>

#include "base/buf.h"

static const char base64_digits[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

void gw_base64_encode(const uint8_t *bytes, size_t length, char *text)
{
    (void)EVP_EncodeBlock((unsigned char *)text, bytes, (int)length);
}

bool gw_base64_decode(const char *text, uint8_t *bytes, size_t size, size_t *ret_length)
{
    size_t length = strlen(text);
    if (length % 4 != 0)
        return false;
    size_t padding = 0;
    while (padding < 2 && padding < length && text[length - 1 - padding] == '=')
        padding++;
    size_t total = length / 4 * 3 - padding;
    if (total > size)
        return false;
    size_t done = 0;
    for (size_t i = 0; i < length; i += 4) {
        uint32_t word = 0;
        for (size_t j = 0; j < 4; j++) {
            const char *digit = text[i + j] == '\0' ? NULL : strchr(base64_digits, text[i + j]);
            bool is_padding = text[i + j] == '=' && i + j >= length - padding;
            if (digit == NULL && !is_padding)
                return false;
            word = word << 6 | (uint32_t)(is_padding ? 0 : digit - base64_digits);
        }
        for (int shift = 16; shift >= 0 && done < total; shift -= 8)
            bytes[done++] = (uint8_t)(word >> shift);
    }
    *ret_length = total;
    return true;
}

enum { WORD_BYTES_MAX = 45 }; /* 60 characters of base64: a word has at most 75 */

static void append_words(struct text *out, struct slice utf8)
{
    char base64[WORD_BYTES_MAX / 3 * 4 + 1];
    for (bool is_first = true; utf8.length > 0; is_first = false) {
        size_t length = utf8.length < WORD_BYTES_MAX ? utf8.length : WORD_BYTES_MAX;
        while (length < utf8.length && (utf8.data[length] & 0xc0) == 0x80)
            length--; /* letters stay whole */
        gw_base64_encode(utf8.data, length, base64);
        text_append(out, "%s=?UTF-8?B?%s?=", is_first ? "" : " ", base64);
        utf8 = slice_of(utf8.data + length, utf8.length - length);
    }
}

void gw_word_encode(struct text *out, const char *value)
{
    struct text utf8;
    const char *c = value;
    while (*c != '\0' && (uint8_t)*c < 0x80)
        c++;
    if (*c == '\0') {
        text_append_bytes(out, slice_of_text(value));
        return;
    }
    text_init(&utf8);
    if (utf8_is_valid(slice_of_text(value))) {
        text_append_bytes(&utf8, slice_of_text(value));
    } else {
        for (c = value; *c != '\0'; c++) {
            uint8_t byte = (uint8_t)*c;
            const uint8_t pair[2] = {(uint8_t)(0xc0 | byte >> 6), (uint8_t)(0x80 | (byte & 0x3f))};
            text_append_bytes(&utf8, byte < 0x80 ? slice_of(c, 1) : slice_of(pair, 2));
        }
    }
    append_words(out, slice_of(utf8.data, utf8.length));
    text_release(&utf8);
}

const char *gw_json_find_bad_escape(const char *json)
{
    for (const char *at = strchr(json, '\\'); at != NULL && at[1] != '\0';
         at = strchr(at + 2, '\\')) {
        if (at[1] == 'u' &&
            (strspn(at + 2, "0123456789abcdefABCDEF") < 4 || gw_starts_with(at + 2, "0000")))
            return at;
    }
    return NULL;
}

bool gw_secret_equal(const char *a, const char *b)
{
    size_t length = strlen(a);
    return length == strlen(b) && CRYPTO_memcmp(a, b, length) == 0;
}

bool gw_is_token_byte(uint8_t c)
{
    if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-')
        return true;
    return c != '\0' && strchr("!#$%&'*+.^_`|~", c) != NULL;
}

bool gw_is_token(const char *text)
{
    const char *end = text;
    while (gw_is_token_byte((uint8_t)*end))
        end++;
    return end > text && *end == '\0';
}

void gw_copy_in_lower_case(const char *text, size_t length, char *out)
{
    for (size_t i = 0; i < length; i++)
        out[i] = text[i] >= 'A' && text[i] <= 'Z' ? (char)(text[i] - 'A' + 'a') : text[i];
}

/* Each header of a request is compared with many names. Most differ in their first letter already,
 * whose case is one bit. */
static bool may_begin_alike(const char *a, const char *b)
{
    enum { CASE = 'a' ^ 'A' };
    return ((a[0] ^ b[0]) & ~CASE) == 0;
}

bool gw_is_equal_ignoring_case(const char *a, const char *b)
{
    return may_begin_alike(a, b) && strcasecmp(a, b) == 0;
}

bool gw_is_one_of(const char *text, const char *choices)
{
    for (;; choices++) {
        size_t length = strcspn(choices, "|");
        if (slice_equal(slice_of(choices, length), slice_of_text(text)))
            return true;
        choices += length;
        if (*choices == '\0')
            return false;
    }
}

bool gw_starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

bool gw_starts_with_ignoring_case(const char *text, const char *prefix)
{
    return prefix[0] == '\0' ||
           (may_begin_alike(text, prefix) && strncasecmp(text, prefix, strlen(prefix)) == 0);
}

bool gw_parse_u64(const char *text, uint64_t *ret_value)
{
    return args_parse_u64(text, ret_value);
}

void *gw_zalloc(size_t bytes)
{
    return mem_calloc(1, bytes);
}

char *gw_copy_bytes(const void *bytes, size_t length)
{
    char *copy = mem_alloc(length + 1);
    if (length > 0)
        memcpy(copy, bytes, length);
    copy[length] = '\0';
    return copy;
}

char *gw_copy(const char *text)
{
    return gw_copy_bytes(text, strlen(text));
}

bool gw_copy_into(char *array, size_t size, struct slice text)
{
    if (text.length == 0 || text.length >= size)
        return false;
    memcpy(array, text.data, text.length);
    array[text.length] = '\0';
    return true;
}

char *gw_uri_decode_text(struct slice raw, bool plus_is_space)
{
    struct text text = {0};
    text_reserve(&text, raw.length);
    if (!gw_uri_decode(&text, raw, plus_is_space) || strlen(text.data) != text.length)
        text_release(&text);
    return text.data;
}
