/* A small world for chain node cores: several of them over memory stores, a scripted master and
 * clients, every message and every STORED under the test's control. One thread, no real time.
 *
 * world_run() delivers everything that is allowed to move, in order, until nothing moves. What a
 * test wants to hold back it holds: stores of a node, links, pushes of the master. */
#ifndef CATENA_TESTS_SCENARIO_CHAIN_CHAIN_WORLD_H
#define CATENA_TESTS_SCENARIO_CHAIN_CHAIN_WORLD_H

#include "base/list.h"
#include "base/prng.h"
#include "base/text.h"
#include "chainnode/core/cn_core.h"
#include "tests/lib/folder_driver.h"

enum {
    WORLD_NODES = 6, /* numbered from 1 */
    WORLD_SILENT_NODES_MAX = 12,
    WORLD_CHAINS = 8,
    WORLD_STORES = 16,
    WORLD_STRIPES_LISTED = 8,
    WORLD_BUCKET = 1,
    WORLD_HISTORY_MS = 20000,
    WORLD_HISTORY_BYTES = 100000,
};

struct world_message {
    uint32_t from;
    uint64_t incarnation;
    uint32_t to;
    struct wire_message message;
};

struct world_reply {
    uint64_t conn;
    struct wire_message message;
};

extern const struct uuid world_cluster;
/* What the drivers of all nodes say of their memory of failed reads (R200). */
extern bool world_has_unconfirmed_failures;

struct world_node {
    uint32_t id;
    struct world *world;
    uint64_t incarnation;
    struct kv_memory *store;
    struct kv kv;         /* what the core was given */
    struct cn_core *core; /* NULL: not running */
    uint64_t tokens[WORLD_STORES];
    bool is_sync[WORLD_STORES];
    struct kv_batch *late[WORLD_STORES]; /* not visible before they are stored */
    uint32_t tokens_count;
    uint32_t disk_wait_us; /* what its STORED events say (R194) */
    bool are_stores_held;
    bool are_stores_late; /* what is under way is not visible yet (base/kv.h) */
    bool is_paused;       /* SIGSTOP: takes no events */
    bool is_deaf;         /* the master's pushes do not reach it */
    bool is_beat_lost;    /* heartbeats and their replies are lost */
    uint64_t beats_unanswered;
    uint64_t map_version;     /* as it reported */
    bool says_full;           /* the same */
    uint32_t old_copies;      /* the same */
    uint32_t vacancies;       /* the same */
    uint64_t unrecorded_loss; /* the same */
    bool is_flush_due;
    enum err halted;
    uint32_t left_behind;    /* how often chains were to be */
    uint64_t lease_until_us; /* latest the master granted, by its own clock */
    uint32_t links_reported;
    uint32_t link_reported_peer;
    uint64_t syncs_sent;
    uint32_t peers_told; /* CN_EFFECT_PEER: a real driver reaches no other node */
    uint32_t verify_chain;
    uint32_t flags[WORLD_CHAINS]; /* of its last report of the chain */
    uint64_t twins[WORLD_CHAINS]; /* the same */
    uint64_t verify_token;        /* 0: nothing is to be verified */
    enum cn_depth verify_depth;
    bool is_verifier_held;
    struct list_node works; /* that have not run yet */
    bool are_works_held;
    struct folder_driver folders; /* its orders run with the works */
    bool are_folders_held;
    enum err folder_err;               /* of every folder that is to be made */
    uint64_t copied_lsn[WORLD_CHAINS]; /* the source's position at the end of its last resync */
    uint64_t changes_judged;           /* of its store, by world_check_sums() */
};

struct world_row {
    uint64_t epoch;
    uint64_t version;
    struct wire_member members[BOUND_CHAIN_MEMBERS];
    uint32_t members_count;
    struct wire_member joiner;
    bool frozen;
    uint32_t write_floor;
    uint32_t splits;
    struct wire_restart restarts[BOUND_RESTARTS];
    uint32_t restarts_count;
    bool is_synced; /* reported in this epoch */
    bool is_drained;
    bool is_halted;
    bool is_damaged; /* as its tail said last */
};

struct world {
    uint64_t now_us;
    struct world_node nodes[WORLD_NODES + 1];
    struct world_row rows[WORLD_CHAINS];
    uint32_t chains;
    uint32_t chains_founded; /* world_split.h */
    uint32_t chains_wanted;
    struct slice blocked_keys;
    uint64_t version;
    uint8_t bucket_state;
    uint8_t versioning; /* of the bucket (D47) */
    bool object_lock;   /* the same (R54) */
    uint8_t retention;  /* a day of this mode is its default */
    uint64_t history;   /* R56 */
    uint64_t time_ms;   /* committed; it stands until the test moves it (R55) */
    uint64_t clock_ms;
    uint64_t running_ms;                       /* committed when a heartbeat asks for it (R128) */
    const struct wire_map_snapshot *snapshots; /* the test owns them */
    uint32_t snapshots_count;
    struct wire_snapshot_gap snapshot_gap; /* all zero: there is none (R91) */
    const struct wire_group *groups;       /* the test owns them */
    uint32_t groups_count;
    struct wire_first_ids first_ids;       /* all zero: absence from the map deletes (R149) */
    const struct wire_deletion *deletions; /* the test owns them */
    uint32_t deletions_count;
    uint64_t deletions_floor;
    struct wire_coding_policy coding;      /* of the bucket */
    struct wire_bucket_info second_bucket; /* all zero: there is none */
    bool are_leases_off;
    bool tells_deaths;     /* maps say that nodes which do not run are down */
    uint32_t silent_nodes; /* maps list so many more live nodes, which only the filter hears of */
    bool any_replica;      /* every row says that members above the tail read too (R17) */
    uint64_t lease_us;
    uint64_t repair_rate;
    uint64_t coding_rate;
    uint64_t challenge;
    uint64_t rescued_version;        /* R100 */
    uint32_t features;               /* that the master has switched on: all */
    uint32_t scan_work;              /* of the nodes that start from now on (struct cn_options) */
    uint64_t (*clock_us)(void);      /* the same */
    struct cn_read_ahead read_ahead; /* the same */
    uint64_t key_log_bytes_max;      /* for nodes that start from now on; 0: the default */
    bool are_resyncs_full;           /* as if no key log reached back far enough (R65) */
    bool are_orders_off;             /* no slot or set-aside copy is ordered to be deleted (R147) */
    bool gives_up_old; /* the master needs no copy of a chain that its node has left (R44) */

    struct world_message *queue;
    size_t queue_count;
    size_t queue_capacity;
    bool is_link_cut[WORLD_NODES + 1][WORLD_NODES + 1];
    /* Called for each message before delivery; false loses it. */
    bool (*filter)(struct world *world, const struct world_message *message, void *context);
    void *filter_context;
    /* Called for each heartbeat that reached the master; true: the test answers it itself. */
    bool (*on_beat)(struct world *world, uint32_t node, const struct wire_heartbeat *beat,
                    void *context);
    void *on_beat_context;

    struct world_reply *replies;
    size_t replies_count;
    size_t replies_capacity;
    uint64_t next_request;
    uint64_t session;
    uint64_t seq[WORLD_CHAINS];

    struct text story;  /* trace lines of all nodes */
    struct text alarms; /* what a person must hear of, of all nodes */
    bool is_telling;
    struct prng prng;
    bool are_disks_broken; /* by the test: sums are not those of the rows */
    bool are_reads_cached; /* otherwise each read of a GET misses once (world_misses.h) */
    bool is_shuffled;      /* messages move in random order, some twice */
    uint32_t loss_in;      /* one in so many is lost, 0 = none */
    uint64_t delivered;
    /* A core judges all that it has in memory after each step. A test that piles up thousands of
     * entries lets it do so now and then: 0 or 1 = after each, n = after every n-th. */
    uint32_t judged_every;
    uint64_t steps;
};

struct world *world_new(uint32_t nodes, uint32_t chains);
void world_free(struct world *world);
void world_start(struct world *world, uint32_t node);
/* Stops it; of the batches that were not synced `keep` survive (SIZE_MAX: all, a kill -9). */
void world_crash(struct world *world, uint32_t node, size_t keep);
void world_restart(struct world *world, uint32_t node);

/* A new epoch of the chain: members in order, joiner 0 = none. Current incarnations. Not pushed. */
void world_row(struct world *world, uint32_t chain, const uint32_t *members, uint32_t count,
               uint32_t joiner);
/* Pushes the whole configuration to one node, or to all that listen. */
void world_push(struct world *world, uint32_t node);
void world_push_all(struct world *world);
void world_row_push(struct world *world, uint32_t chain, const char *members, uint32_t joiner);
void world_decided(struct world *world, uint32_t chain, uint32_t node);

/* Delivers messages and completes stores until nothing moves. */
void world_run(struct world *world);
/* Moves time in small steps, with ticks and heartbeats. */
void world_advance(struct world *world, uint64_t us);
bool world_step_message(struct world *world); /* the next one; false: none */
void world_complete_store(struct world *world, uint32_t node);
/* Runs the verification that the node has asked for, without waiting for its stores to complete. */
void world_verify_now(struct world *world, uint32_t id);
/* The node reads and verifies everything that it has of the chain. */
void world_scrub(struct world *world, uint32_t node, uint32_t chain);
void world_flush(struct world *world);
/* Runs the oldest work of a node, such as one slice of a scan. False: there is none, or it is held.
 */
bool world_complete_work(struct world *world, uint32_t id);
void world_take_folder(struct world_node *node, const struct cn_effect *effect);
/* Runs the node's oldest order for a folder. False: there is none, or it is held. */
bool world_complete_folder(struct world *world, uint32_t id);
/* Runs all works and such orders of all nodes. False: there was none. */
bool world_run_works(struct world *world);
/* The same with a flush before and after. */
void world_complete_works(struct world *world);
size_t world_count_messages(const struct world *world, enum wire_type type);
void world_event(struct world *world, uint32_t node, struct cn_event *event);
void world_lose_messages(struct world *world); /* all that are under way */

/* Clients. Each returns the request number; `seq` 0 takes the next one of the world's session. */
uint64_t world_put_at(struct world *world, uint32_t node, uint32_t chain, uint64_t session,
                      uint64_t seq, const char *key, const char *value, uint8_t condition,
                      struct origin match);
uint64_t world_put(struct world *world, uint32_t chain, const char *key, const char *value);
uint64_t world_delete(struct world *world, uint32_t chain, const char *key);
uint64_t world_get_at(struct world *world, uint32_t node, uint32_t chain, const char *key);
uint64_t world_get(struct world *world, uint32_t chain, const char *key);
uint64_t world_stage(struct world *world, uint32_t chain, const char *key, uint64_t upload,
                     uint32_t index, const char *bytes);
uint64_t world_publish(struct world *world, uint32_t chain, const char *key, uint64_t upload,
                       uint32_t chunks, uint32_t chunk_bytes, uint64_t size);
uint64_t world_abort(struct world *world, uint32_t chain, const char *key, uint64_t upload);
uint64_t world_list(struct world *world, uint32_t node, const char *prefix, const char *after,
                    const char *delimiter, uint32_t limit);
void world_client(struct world *world, uint32_t node, uint64_t conn, struct wire_message *message);
/* The reply to a request, or NULL. */
const struct wire_message *world_reply(const struct world *world, uint64_t request);
/* Lets time pass until there is one, for at most `us`. */
void world_await_reply(struct world *world, uint64_t request, uint64_t us);
void world_forget_replies(struct world *world);

struct cn_chain_view world_view(const struct world *world, uint32_t node, uint32_t chain);
uint32_t world_head(const struct world *world, uint32_t chain);
uint32_t world_tail(const struct world *world, uint32_t chain);
/* Rows of one family of one chain are the same on both nodes. */
bool world_same_rows(const struct world *world, uint32_t chain, uint32_t a, uint32_t b);
size_t world_rows(const struct world *world, uint32_t node, unsigned family, uint32_t chain);
/* Every node that rests keeps the sum of its rows (R38). world_run() ends with it, until a test
 * breaks a disk and says so. */
void world_check_sums(struct world *world);
/* Lets time pass, while `node` sees a backlog on the connections from all other nodes. */
void world_advance_backlogged(struct world *world, uint32_t node, uint64_t us);

#endif
