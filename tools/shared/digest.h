/* SHA and HMAC of short inputs, by OpenSSL: what signatures are made of. Any thread; what each
 * needs is made once for it. Ends the process if OpenSSL lacks them or memory is out. */
#ifndef CATENA_TOOLS_SHARED_DIGEST_H
#define CATENA_TOOLS_SHARED_DIGEST_H

#include "base/slice.h"

void gw_sha256(struct slice bytes, uint8_t digest[32]);
void gw_hmac_sha256(struct slice key, struct slice bytes, uint8_t digest[32]);
void gw_hmac_sha1(struct slice key, struct slice bytes, uint8_t digest[20]);
/* SipHash-2-4 (Aumasson and Bernstein, 2012), for tables whose order nobody may predict. */
void gw_siphash(const uint8_t key[16], struct slice bytes, uint8_t digest[16]);

#endif
