/* TLS of the HTTP engine, and plain sockets behind the same calls. tls.c is the only file that
 * knows OpenSSL's ssl.h. Nothing here blocks: sockets are non-blocking. */
#ifndef CATENA_TOOLS_GATEWAY_HTTP_TLS_H
#define CATENA_TOOLS_GATEWAY_HTTP_TLS_H

#include "base/daemon/args.h"
#include "base/tls/key_update.h"

struct http_tls; /* certificate and key */

/* NULL: error says why. */
struct http_tls *http_tls_new(const char *certificate, const char *private_key, struct text *error);
/* Connections that use it keep what they need. NULL is allowed. */
void http_tls_free(struct http_tls *tls);

/* Must not move while it is open. */
struct http_wire {
    int fd;
    void *session; /* NULL: plain */
    struct key_usage keys;
    uint64_t plain_read; /* bytes so far; with TLS, OpenSSL counts them */
    uint64_t plain_written;
    uint64_t delivered; /* written bytes that the peer is known to have acknowledged */
};
enum http_wire_result {
    HTTP_WIRE_DONE,    /* at least one byte moved; the handshake is complete */
    HTTP_WIRE_BLOCKED, /* when the socket is ready again */
    HTTP_WIRE_ENDED,   /* reading: the other side sends no more */
    HTTP_WIRE_FAILED,
};
/* tls NULL: plain. False: no memory. The wire owns fd in every case. */
bool http_wire_open(struct http_wire *wire, int fd, struct http_tls *tls);
enum http_wire_result http_wire_handshake(struct http_wire *wire);
enum http_wire_result http_wire_read(struct http_wire *wire, void *bytes, size_t size,
                                     size_t *ret_length);
/* is_last: no more follows at once; otherwise the kernel may wait for it. */
enum http_wire_result http_wire_write(struct http_wire *wire, const void *bytes, size_t length,
                                      bool is_last, size_t *ret_written);
/* Bytes of the TCP stream so far, so with TLS also parts of records. */
struct http_traffic {
    uint64_t received;  /* not counting what http_wire_discard() threw away */
    uint64_t delivered; /* acknowledged by the peer */
    bool is_delivering; /* written bytes still wait in the kernel */
};
/* Makes a system call only if bytes may still wait. */
struct http_traffic http_wire_traffic(struct http_wire *wire);
/* True if the TLS keys are used up and cannot be updated: close after the current response. */
bool http_wire_needs_reconnect(const struct http_wire *wire);
/* After the handshake: "1.2" or "1.3". NULL for a plain connection. */
const char *http_wire_tls_version(const struct http_wire *wire);
/* Nothing more is sent; what still comes is no longer decrypted. */
void http_wire_end(struct http_wire *wire);
/* After http_wire_end: throws away what is there. */
enum http_wire_result http_wire_discard(struct http_wire *wire, void *scratch, size_t size,
                                        size_t *ret_length);
void http_wire_close(struct http_wire *wire);

#endif
