/* One S3 request at a time on one non-blocking connection, for the load generator (load.c).
 *
 * Objects are named PREFIX/NUMBER, and the number decides an object's bytes. So every get is
 * verified, and nothing has to be remembered about a put except its number. */
#ifndef CATENA_TESTS_INTEGRATION_OVERLOAD_EXCHANGE_H
#define CATENA_TESTS_INTEGRATION_OVERLOAD_EXCHANGE_H

#include "tools/shared/signature.h"

enum { EXCHANGE_HEAD_BYTES = 4096, EXCHANGE_OUTCOME_SIZE = 48, TRANSACTION_PUTS = 4 };

/* A transaction puts the objects from its number on, TRANSACTION_PUTS of them. */
enum operation { OPERATION_PUT, OPERATION_GET, OPERATION_LIST, OPERATION_TRANSACTION };

struct objects {
    const char *bucket;
    const char *prefix;
    size_t size_bytes;
    uint8_t *pool; /* every value is a slice of it */
    struct sigv4_signer signer;
};

struct exchange {
    int fd;
    struct text request; /* the head, and a transaction's body */
    struct slice upload; /* follows the request */
    size_t sent_bytes;
    char head[EXCHANGE_HEAD_BYTES];
    size_t head_bytes;
    unsigned status;       /* 0 until the response's head is complete */
    struct slice expected; /* the value that a get has to return */
    size_t body_bytes;
    size_t received_bytes;
    struct text error; /* the body of a response other than 200 */
    bool is_wrong;
    bool is_reusable; /* the connection can take another request */
    /* Empty while the request is in flight; then "ok", an S3 error code, or what else went wrong.
     */
    char outcome[EXCHANGE_OUTCOME_SIZE];
};

/* The caller has set the bucket, the prefix and the size. The strings are borrowed. */
void objects_init(struct objects *objects, const char *access_key, const char *secret);
void objects_release(struct objects *objects);

/* Prepares the signed request; nothing is sent yet. */
void exchange_begin(struct exchange *exchange, struct objects *objects, const char *host,
                    enum operation operation, uint64_t number);
/* These two go on until the socket would block. Receiving sets the outcome. */
void exchange_send(struct exchange *exchange);
void exchange_receive(struct exchange *exchange);

#endif
