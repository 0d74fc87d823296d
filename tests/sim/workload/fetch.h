/* Reads all bytes of an object that a GET has found: inline, in chunks, or in parts. */
#ifndef CATENA_TESTS_SIM_FETCH_H
#define CATENA_TESTS_SIM_FETCH_H

#include "tests/sim/workload/topic.h"
#include "wire/manifest.h"

/* `bytes` are valid during the call, and complete if `err` is ERR_OK. */
typedef void fetch_done(void *actor, enum err err, struct slice bytes);

/* An actor that can fetch. It is the first member of a workload's own struct. */
struct fetcher {
    struct actor actor;
    fetch_done *done;
    uint32_t chain;
    uint32_t chunk; /* of `part`, the next to read */
    struct wire_part part;
    struct buf *manifest;
    struct wire_manifest parts; /* that are left */
    struct buf *bytes;          /* `length` is how many have arrived */
    uint64_t size;
};

/* `found` is the successful answer to a GET. May call `done` before it returns. */
void fetch(struct fetcher *fetcher, const struct cl_effect *found, fetch_done *done);

#endif
