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
};
/* url: http://HOST[:PORT]. False: *why. Release in both cases. */
bool s3_target_init(struct s3_target *target, const char *url, const char *bucket,
                    bool is_virtual_host, const char *ca, struct text *why);
void s3_target_release(struct s3_target *target);

struct s3 {
    const struct s3_target *target;
    atomic_uint_fast64_t *requests; /* counts those of all; may be NULL */
    struct http http;
    struct http_answer answer; /* the last one */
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
};
enum http_outcome s3_send(struct s3 *s3, const struct s3_request *request);
enum http_outcome s3_receive(struct s3 *s3, const struct s3_request *request);
enum http_outcome s3_do(struct s3 *s3, const struct s3_request *request);

/* The text in the next <tag>...</tag> from *at on, without entities; *at goes behind it. False:
 * there is none. */
bool s3_xml_next(const char **at, const char *tag, struct text *out);
/* What went wrong, for people: status and code. */
void s3_describe(const struct s3 *s3, enum http_outcome outcome, struct text *out);

#endif
