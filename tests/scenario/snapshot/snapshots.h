/* For the tests of fixture.h: scripted masters that take snapshots, and clients that read them. */
#ifndef CATENA_TESTS_SCENARIO_SNAPSHOT_SNAPSHOTS_H
#define CATENA_TESTS_SCENARIO_SNAPSHOT_SNAPSHOTS_H

#include "chainnode/core/format/rows_codec.h"
#include "tests/scenario/chain/lib/fixture.h"

enum { CURRENT = 0 }; /* in place of a snapshot: the bucket itself */

/* What the masters have heard from a node in its last heartbeat. */
struct heard {
    struct wire_cut_report cut;
    struct wire_map_snapshot offer; /* its name points to `name` */
    char name[BOUND_SNAPSHOT_NAME_BYTES];
    uint64_t stored_map;
    struct wire_snapshot_loss loss; /* the first one */
    uint32_t losses_count;
};
extern struct heard heard[WORLD_NODES + 1];

void snapshots_set_up(void);

/* These push a map, and let no time pass. A snapshot is named "daily", and locked until its id. */
uint64_t begin_snapshot(void);
void set_snapshot(uint64_t id, enum wire_snapshot_state state);
void unlist_snapshot(uint64_t id);

/* Whether the heads of all chains have reported their cuts. */
bool is_cut(uint64_t id);
uint64_t take_snapshot(void);
/* Deletes it, and waits until its chunks would be purged. */
void delete_snapshot(uint64_t id);

void put(const char *key, const char *value);
/* Stages the value as one chunk, and sends `request` with it. */
uint64_t send_chunked(const char *key, const char *value, struct wire_put request);
void put_chunked(const char *key, const char *value);
/* A restore of the key by reference (R177). */
uint64_t send_restore(const char *key, uint64_t snapshot);

/* All chains must have the same tail. */
uint64_t send_list(struct wire_list list);
/* Reads all pages, and every listed object with its chunks: "key=value ...". Long values are cut
 * short. With `want_meta`, ids, versions and metadata are included. Valid until the next call. */
const char *show_by(struct wire_list list);
const char *show(uint64_t snapshot);

size_t count_kept(uint32_t node);
/* The key of the node's first kept record in chain 0. */
struct cn_key first_kept(uint32_t node);

#endif
