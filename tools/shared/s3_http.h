/* One connection of a client of HTTP/1.1, with one exchange at a time.
 *
 * Nothing is ever sent twice. Libraries for HTTP send a request again when a connection that was
 * kept open turns out to be closed; a write that happened is then answered as if it had been
 * refused, and catena-chaos finds the store wrong. Here such a request has no answer. */
#ifndef CATENA_TOOLS_SHARED_S3_HTTP_H
#define CATENA_TOOLS_SHARED_S3_HTTP_H

#include <openssl/types.h>

#include "base/text.h"
#include "base/tls/key_update.h"
#include "tools/shared/http_proxy.h"

enum { HTTP_HOST_SIZE = 300, HTTP_BUFFER_BYTES = 65536, HTTP_ETAG_SIZE = 160 };

struct http_server {
    char host[HTTP_HOST_SIZE]; /* to connect to: a name or an address, without brackets */
    char port[8];
    char name[HTTP_HOST_SIZE]; /* that its certificate has to have */
    SSL_CTX *tls;              /* NULL: plain */
    uint32_t timeout_ms;       /* of a whole exchange */
    bool is_patient;           /* it counts from the last byte that moved instead */
    struct http_proxy proxy;   /* zero: none */
};
/* True if requests go to the proxy, and so need the server in their first line. With TLS they go
 * through a tunnel instead. */
static inline bool http_server_is_forwarded(const struct http_server *server)
{
    return server->proxy.variable != NULL && server->tls == NULL;
}
/* ca "": the authorities of this machine. False: *why says what is wrong. */
bool http_server_tls(struct http_server *server, const char *ca, struct text *why);
void http_server_release(struct http_server *server);

/* How the body of the current answer is framed, and how much of it is unread. */
struct http_body {
    bool is_open; /* its end has not been read */
    bool has_length;
    bool is_chunked;
    bool is_in_chunk;
    bool is_in_trailers;
    bool is_last;  /* the connection is closed after it */
    uint64_t left; /* bytes of the body, or of the current chunk */
};

struct http {
    const struct http_server *server;
    int fd; /* -1: none */
    SSL *ssl;
    struct key_usage keys;
    uint64_t until_us;      /* of this exchange */
    bool has_body;          /* its request */
    unsigned proxy_status;  /* of the answer to the last CONNECT; 0: none */
    struct slice unsent[2]; /* the rest of the request's head and body */
    unsigned head_lines;    /* of the answer, while its head is being read */
    struct http_body body;
    bool is_polled;  /* the caller waits for `fd`; see http_open_polled */
    bool is_waiting; /* then: the last call stopped only because the socket was not ready */
    bool is_drained; /* then: the socket has nothing more, so asking it would waste a system call */
    uint8_t *buffer;
    size_t buffer_bytes;
    size_t at; /* what was read and not yet used: [at, end) */
    size_t end;
};
void http_init(struct http *http, const struct http_server *server);
void http_release(struct http *http);

enum http_outcome {
    HTTP_ANSWERED,
    HTTP_NOT_SENT, /* there was no connection: the server knows nothing of it */
    HTTP_LOST,     /* it may have been served */
};

struct http_answer {
    unsigned status;
    char etag[HTTP_ETAG_SIZE];    /* as the server wrote it; "": none */
    char version[HTTP_ETAG_SIZE]; /* x-amz-version-id, likewise */
    struct text fields;           /* the lines of the head, each with a NUL */
    struct text body;
    uint64_t body_bytes; /* http_receive_some() counts them, also those that it does not keep */
};
void http_answer_init(struct http_answer *answer);
void http_answer_release(struct http_answer *answer);
/* NULL: it has no such header. */
const char *http_answer_field(const struct http_answer *answer, const char *name);

/* `head`: to the empty line. After NOT_SENT there is nothing to receive; after anything else there
 * may be an answer: servers refuse a body before they have read it. */
enum http_outcome http_send(struct http *http, struct slice head, struct slice body);
/* has_body false: the method's answers have none (HEAD). Never NOT_SENT. */
enum http_outcome http_receive(struct http *http, bool has_body, struct http_answer *answer);
/* The same in steps, for bodies of any size. A body may be left unread; the next request then opens
 * a new connection. */
enum http_outcome http_receive_head(struct http *http, bool has_body, struct http_answer *answer);
/* The next bytes of the body, valid until the next call; empty at its end. False: it was cut off.
 */
bool http_read(struct http *http, struct slice *ret_bytes);
/* Appends the rest of the body to answer->body, up to 64 MiB. */
enum http_outcome http_receive_body(struct http *http, struct http_answer *answer);

/* ---- Many connections on one thread ----
 *
 * These functions never wait, and have no time limit: the caller polls `fd`, level-triggered. A
 * connection that has ended is not opened again, and its `fd` is -1. HEAD is not supported. */

enum http_progress { HTTP_WAITS, HTTP_DONE, HTTP_BROKEN };

/* Takes the place of http_init, and does wait for the connection. False: the server cannot be
 * reached, or the TLS handshake failed. Release it in both cases. */
bool http_open_polled(struct http *http, const struct http_server *server);
/* Begins a request and sends nothing yet. The bytes must stay until they are sent. */
void http_begin(struct http *http, struct slice head, struct slice body);
enum http_progress http_send_some(struct http *http);
/* Pass the same `answer` until it is done. Its body is only counted unless `keeps_body`. */
enum http_progress http_receive_some(struct http *http, struct http_answer *answer,
                                     bool keeps_body);

#endif
