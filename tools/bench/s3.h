/* Load through an S3 gateway, beside the same load through the client library: signed requests over
 * HTTP/1.1 or HTTPS connections that stay open. Only what a measurement needs; not an S3 client. */
#ifndef CATENA_TOOLS_BENCH_S3_H
#define CATENA_TOOLS_BENCH_S3_H

#include "base/text.h"
#include "tools/bench/workload.h"
#include "tools/shared/s3_client.h"

enum { S3_HEAD_BYTES_MAX = 8192, S3_TIMEOUT_MS = 60000 };

/* Where and as whom. */
struct s3_server {
    struct s3_target target;
    struct sigv4_signer signer;
};

/* One connection and the exchange on it. */
struct s3_exchange {
    struct http http;
    struct text request; /* head */
    const uint8_t *body;
    uint64_t body_length;
    uint64_t sent; /* of head and body */
    char head[S3_HEAD_BYTES_MAX];
    size_t head_length;
    bool has_head;
    unsigned status;
    uint64_t expected; /* of the answer's body */
    uint64_t received;
};

enum s3_progress { S3_GOES_ON, S3_COMPLETE, S3_BROKEN };

/* False: error says why. The keys come from the environment. */
bool s3_server_init(struct s3_server *server, const struct bench_settings *settings,
                    struct text *error);
/* Creates the bucket unless it exists. False: error says why. */
bool s3_ensure_bucket(const struct s3_server *server, struct text *error);
/* The SHA-256 of the body as requests name it. */
void s3_hash(const void *body, uint64_t length, char text[SIGV4_HEX_SIZE]);
void s3_server_release(struct s3_server *server);

/* False: could not connect. Release it in both cases. */
bool s3_exchange_open(struct s3_exchange *exchange, const struct s3_server *server);
void s3_exchange_release(struct s3_exchange *exchange);
/* Makes the signed request; nothing is sent yet. Its value must stay. */
void s3_exchange_begin(struct s3_exchange *exchange, struct s3_server *server,
                       const struct request *request, const char *body_hash);
/* As far as the socket takes it. *ret_wants_write: not all was sent. */
enum s3_progress s3_exchange_send(struct s3_exchange *exchange, bool *ret_wants_write);
/* As far as there is something; body bytes are appended to `keep` unless it is NULL. */
enum s3_progress s3_exchange_receive(struct s3_exchange *exchange, struct text *keep);

/* Measurements. */
void s3_load(const struct bench_settings *settings, struct s3_server *server,
             enum bench_operation operation, uint64_t size_bytes, uint32_t inflight,
             uint32_t *existing, struct bench_result *result);
/* All keys of the bucket, again and again, in pages of 1,000; an operation is a key. */
void s3_list(const struct bench_settings *settings, struct s3_server *server,
             struct bench_result *result);

#endif
