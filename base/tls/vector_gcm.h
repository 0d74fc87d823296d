/* AES-128-GCM with the vector instructions of recent x86 processors, for OpenSSL's TLS (D41).
 *
 * OpenSSL 3.0 encrypts one block at a time; Intel's multi-buffer library does four, and is 2.5
 * times as fast. This is a provider that hands OpenSSL's calls for that one cipher over to it. The
 * handshake, the records, keys and nonces stay OpenSSL's, and the bytes on the wire are the same.
 *
 * The library is loaded when it is there, and no program needs it. */
#ifndef CATENA_BASE_TLS_VECTOR_GCM_H
#define CATENA_BASE_TLS_VECTOR_GCM_H

#include <openssl/types.h>

/* What to ask the context below for. */
#define VECTOR_GCM_PROPERTIES "?provider=catena"

/* A context that has the cipher beside all of OpenSSL's own algorithms; it lives as long as the
 * process, and the program's default context is left alone. NULL, which OpenSSL takes for that
 * default: no such processor or library, an OpenSSL that is as fast by itself, or FIPS is on. */
OSSL_LIB_CTX *vector_gcm_context(void);

#endif
