/* One coded chunk for the bench of core_bench.h. Nodes 1..3 are its chain; the holders are further
 * nodes, which a test makes misbehave. The same stub and codec as in a node are used. */
#ifndef CATENA_TESTS_UNIT_CLIENT_CODED_HOLDERS_H
#define CATENA_TESTS_UNIT_CLIENT_CODED_HOLDERS_H

#include "tests/unit/client/core_bench.h"
#include "wire/stripe.h"

enum {
    FIRST_HOLDER = 4,
    SPARE_NODE = FIRST_HOLDER + BOUND_FRAGMENTS,
    NEW_NODE, /* not in the client's map */
    NODES_END,
    BLOCK = 64,
    CHUNK_MAX = 4096,
};

enum behaviour {
    HEALTHY,
    AWAY,
    SILENT, /* its requests wait, and are answered if it recovers */
    BUSY,
    MISSING,
    REPORTS_CORRUPT,
    FLIPS_BITS,
    SENDS_NEIGHBOUR, /* an intact fragment of another slot */
    TRUNCATES,
    BEHAVIOURS,
};

enum chain_answer { STUB, PLAIN_CHUNK, PURGED };

struct holders {
    struct bench *bench;
    uint8_t chunk[CHUNK_MAX];
    uint8_t fragments[BOUND_FRAGMENTS][CHUNK_MAX];
    struct wire_stub stub;
    uint8_t encoded[WIRE_STUB_BYTES_MAX];
    struct wire_slot_holder slots[BOUND_FRAGMENTS];
    enum behaviour nodes[NODES_END];
    enum chain_answer chain;
    uint64_t op;
    /* These describe the latest read. */
    struct wire_chunk_range range;
    uint32_t stubs_sent;
    size_t bytes_sent;
    uint64_t began_us;
};

struct holders *holders_new(uint8_t data, uint8_t parity, uint32_t size);
void holders_free(struct holders *h);
/* Codes the chunk in a new attempt. The fragments of the former one are gone. */
void holders_encode(struct holders *h, uint8_t data, uint8_t parity);
struct wire_coded_chunk holders_coded(struct holders *h);
struct wire_slot_holder *slot_of(struct holders *h, unsigned number);
void holder_becomes(struct holders *h, unsigned number, enum behaviour behaviour);
/* Sends a map, in which the silent nodes are down. */
void holders_send_map(struct holders *h);

/* Fills in what names the chunk, and submits the read. */
void read_submit(struct holders *h, struct cl_submit submit);
void holders_answer(struct holders *h, struct bench_sent *sent);
/* Answers requests until there are none. No time passes. */
void holders_serve(struct holders *h);
/* Serves and lets time pass until the latest read ends, with `err`. Checks its bytes. */
const struct bench_done *read_finish(struct holders *h, enum err err);
/* A successful read; length 0: the whole chunk. Returns its duration in microseconds. */
uint64_t read_range(struct holders *h, uint32_t offset, uint32_t length);

#endif
