/* Encodings of S3 requests: percent, hexadecimal, base64; names in lower case; secret comparison.
 * Pure functions of their arguments. */
#ifndef CATENA_TOOLS_GATEWAY_TEXT_ENCODE_H
#define CATENA_TOOLS_GATEWAY_TEXT_ENCODE_H

#include "base/daemon/args.h" /* struct text, struct slice */
#include "tools/shared/escape.h"

/* text: 4 * ((length + 2) / 3) + 1 bytes. */
void gw_base64_encode(const uint8_t *bytes, size_t length, char *text);
/* Strict: padding required, no blanks. False also when more than size bytes would come out. */
bool gw_base64_decode(const char *text, uint8_t *bytes, size_t size, size_t *ret_length);

/* gw_uri_decode() into a string that the caller frees. NULL: a broken escape, or a NUL. */
char *gw_uri_decode_text(struct slice raw, bool plus_is_space);

/* A value for a header of an answer: as it is, or with letters beyond ASCII in encoded words (RFC
 * 2047), since strict clients take nothing else. What is not UTF-8 counts as Latin-1. */
void gw_word_encode(struct text *out, const char *value);

/* The first \u0000 or malformed \u escape, or NULL. cJSON decodes both as NUL, which would cut a
 * string short. */
const char *gw_json_find_bad_escape(const char *json);

/* In time that does not depend on where they differ. */
bool gw_secret_equal(const char *a, const char *b);

/* Characters of a token, such as the name of a header (RFC 9110, 5.6.2). */
bool gw_is_token_byte(uint8_t c);
/* At least one of them, and nothing else. */
bool gw_is_token(const char *text);

/* Of ASCII letters. It adds no NUL, and `out` may be `text`. */
void gw_copy_in_lower_case(const char *text, size_t length, char *out);
bool gw_is_equal_ignoring_case(const char *a, const char *b);
/* choices: with | between them, such as "GET|HEAD". */
bool gw_is_one_of(const char *text, const char *choices);
bool gw_starts_with(const char *text, const char *prefix);
bool gw_starts_with_ignoring_case(const char *text, const char *prefix);
/* Decimal digits only; false on overflow or anything else. */
bool gw_parse_u64(const char *text, uint64_t *ret_value);
/* Copies; the result is the caller's to free(). Ends the process when memory is out. */
char *gw_copy(const char *text);
char *gw_copy_bytes(const void *bytes, size_t length);
void *gw_zalloc(size_t bytes);
/* Copies the text and a NUL. False, and nothing is written: the text is empty, or does not fit. */
bool gw_copy_into(char *array, size_t size, struct slice text);

#endif
