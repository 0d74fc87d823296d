/* Bytes as text in URLs and signatures. Pure. */
#ifndef CATENA_TOOLS_SHARED_ESCAPE_H
#define CATENA_TOOLS_SHARED_ESCAPE_H

#include "base/text.h"

/* Unreserved characters (A-Z a-z 0-9 - . _ ~) as they are, all else as %XX in capitals; slashes
 * stay when keep_slash. This is the encoding of SigV4 and of encoding-type=url. */
void gw_uri_encode(struct text *out, struct slice bytes, bool keep_slash);

/* Appends the decoded bytes. False: a % that is not followed by two hexadecimal digits. */
bool gw_uri_decode(struct text *out, struct slice text, bool plus_is_space);

/* Exactly 2 * length lower or upper case digits. */
bool gw_hex_decode(const char *text, uint8_t *bytes, size_t length);

/* Lower case. text: 2 * length + 1 bytes. */
void gw_hex_encode(const uint8_t *bytes, size_t length, char *text);

#endif
