/* Decides the requests of one load and judges their answers. It does no I/O: load.c sends the
 * requests through the library, s3_load.c over HTTP. For one thread at a time. */
#ifndef CATENA_TOOLS_BENCH_WORKLOAD_H
#define CATENA_TOOLS_BENCH_WORKLOAD_H

#include "tools/bench/bench.h"
#include "tools/bench/values.h"

struct request {
    enum bench_operation operation; /* never BENCH_MIXED */
    uint32_t key;
    uint64_t offset; /* the bytes of the value that are sent or expected */
    uint64_t length;
    const uint8_t *value; /* of a put; valid until the request is reused */
    uint8_t *buffer;      /* owned; NULL until the first put of a mixed load */
    char name[VALUES_NAME_SIZE];
    size_t name_length;
};

struct workload {
    const struct bench_settings *settings;
    enum bench_operation operation;
    struct values values;
    struct keys keys;
    uint64_t begun;
    uint64_t limit; /* of `begun` */
    uint64_t random;
    uint64_t stride; /* between successive keys of a mixed load with --once */
    struct histogram histogram;
    struct bench_result *result;
};

/* Parses "put=1,get=9". A name alone has the weight 1. False: the text is malformed. */
bool workload_mix_parse(const char *text, struct bench_mix *ret_mix);
/* Ends the mixed loads of this process. Safe in a signal handler. */
void workload_interrupt(void);

/* `existing`: how many keys a load of gets can choose from. */
void workload_init(struct workload *workload, const struct bench_settings *settings,
                   enum bench_operation operation, uint64_t size_bytes, uint32_t existing,
                   struct bench_result *result);
void workload_release(struct workload *workload);
bool workload_has_more(const struct workload *workload);
/* The request is all zero before its first use. */
void workload_next(struct workload *workload, struct request *request);
void request_release(struct request *request);

/* Counts a request that has ended. The bytes of `answer` are needed only for mixed loads,
 * its length always. A missing key is an error unless the load itself deletes random keys. */
void workload_succeeded(struct workload *workload, const struct request *request,
                        struct slice answer, uint64_t latency_ns);
void workload_missed(struct workload *workload, const struct request *request, uint64_t latency_ns);
/* At the end of a paced load: requests that were due and never began have waited too. */
void workload_count_waiting(struct workload *workload, struct pace *pace, uint64_t end_ns,
                            uint64_t now_ns);
/* Counts an error, and keeps the text of the first. `detail` may be NULL. */
void bench_note_error(struct bench_result *result, const char *what, const char *detail);
/* Whether a blocking call returned CATENA_OK. If not, counts its error. */
bool bench_succeeded(struct bench_result *result, enum catena_status status);

#endif
