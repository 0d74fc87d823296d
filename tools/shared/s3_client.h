/* Requests of S3, signed (SigV4), and their answers. */
#ifndef CATENA_TOOLS_SHARED_S3_CLIENT_H
#define CATENA_TOOLS_SHARED_S3_CLIENT_H

#include <stdatomic.h>

#include "tools/shared/credentials.h"
#include "tools/shared/s3_http.h"
#include "tools/shared/signature.h"

enum { S3_NAME_SIZE = 128 };

struct s3_target {
    struct http_server server;
    char host[HTTP_HOST_SIZE + 80]; /* the header, which is signed */
    char path[S3_NAME_SIZE];        /* before the key: "/BUCKET", or "" where the host names it */
    char bucket[64];
    char prefix[64]; /* of every key that is touched */
    const char *region;
    struct credentials credentials;
    /* For s3_call(). */
    uint32_t retry_ms;          /* how long after its first failure a request is still repeated */
    bool fails_fast;            /* only throttling is waited out, not an outage */
    bool (*is_cancelled)(void); /* ends the wait; may be NULL */
};
/* url: http://HOST[:PORT]; bucket "": the server itself. False: *why. Release in both cases. */
bool s3_target_init(struct s3_target *target, const char *url, const char *bucket,
                    bool is_virtual_host, const char *ca, struct text *why);
void s3_target_release(struct s3_target *target);
bool s3_region_is_valid(struct slice region);

struct s3 {
    const struct s3_target *target;
    atomic_uint_fast64_t *requests; /* counts those of all; may be NULL */
    struct http http;
    struct http_answer answer; /* the last one */
    /* What s3_call() has learned; they replace the target's. */
    char region[REGION_BYTES_MAX + 1];
    struct credentials *renewed;
};
void s3_init(struct s3 *s3, const struct s3_target *target, atomic_uint_fast64_t *requests);
void s3_release(struct s3 *s3);

struct s3_request {
    const char *method;
    const char *key;                 /* without the prefix; NULL: the bucket itself */
    const char *query;               /* NULL: none; sorted, encoded, each with a "=" */
    const char *condition;           /* "If-Match"; NULL: none */
    const char *etag;                /* of the condition, as the server wrote it */
    const struct s3_header *headers; /* further ones, in any order; they are signed */
    size_t header_count;
    struct slice body;
    /* s3_call(): the body of a successful answer is an object's, and is left for http_read(). */
    bool is_streamed;
};
/* These three send a request once. */
enum http_outcome s3_send(struct s3 *s3, const struct s3_request *request);
enum http_outcome s3_receive(struct s3 *s3, const struct s3_request *request);
enum http_outcome s3_do(struct s3 *s3, const struct s3_request *request);
/* Sends a request, and repeats it with exponential backoff where that is safe: any request that was
 * throttled or not sent, and GET and HEAD also after a lost answer or a server error. An <Error>
 * inside a 200 becomes status 500. If the server names another region, that is used from then on.
 * If the session token has expired, the credentials are read again. */
enum http_outcome s3_call(struct s3 *s3, const struct s3_request *request);
/* The body of the last answer. */
struct slice s3_body(const struct s3 *s3);
/* Whether the last answer has that <Code>. */
bool s3_error_is(const struct s3 *s3, const char *code);

/* The text in the next <tag>...</tag> from *at on, without entities; *at goes behind it. False:
 * there is none. */
bool s3_xml_next(const char **at, const char *tag, struct text *out);
/* What went wrong, for people: status and code. */
void s3_describe(const struct s3 *s3, enum http_outcome outcome, struct text *out);
/* The same, and the server's message. */
void s3_explain(const struct s3 *s3, enum http_outcome outcome, struct text *out);

#endif
