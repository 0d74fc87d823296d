/* The node's driver: everything around the core that one worker process has. Internal to this
 * folder.
 *
 * start.c builds it, loop.c runs it, inbound.c sorts what arrives, effects.c does what the core
 * says. */
#ifndef CATENA_CHAINNODE_IO_NODE_H
#define CATENA_CHAINNODE_IO_NODE_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/daemon/identity.h"
#include "base/map.h"
#include "base/store/store_writer.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/io/chunk_reader.h"
#include "chainnode/io/coding/mailbox.h"
#include "chainnode/io/coding/work_pool.h"
#include "chainnode/io/get_queue.h"
#include "chainnode/io/load/cpu_wait.h"
#include "chainnode/io/load/peers.h"
#include "chainnode/io/masters.h"
#include "chainnode/io/pulse.h"
#include "chainnode/io/rights.h"
#include "chainnode/io/settings.h"
#include "chainnode/io/space.h"
#include "chainnode/io/turn.h"
#include "chainnode/io/verifier.h"
#include "wire/transport/links.h"

struct directory_watch;
struct folders;
struct keeper;
struct kv_store;

enum {
    NODE_TAG_MASTERS = 1,
    NODE_TAG_PEERS = 2,
    NODE_REQUEST_TYPES = WIRE_FRAGMENT_GET + 1, /* those of clients are below */
};

/* Who is at the other end of an accepted connection, from its hello. */
struct inbound {
    uint64_t conn;
    enum wire_role role;
    uint32_t id;
    uint64_t incarnation;
    uint32_t features;
    struct rights_holder holder;
};

struct node_counters {
    uint64_t refused_types; /* messages that this connection may not send */
    uint64_t refused_busy;  /* reads beyond the bounds of their queue (R125) */
    uint64_t lost_sends;    /* to a peer without a connection, or whose queue is full */
    uint64_t requests[NODE_REQUEST_TYPES]; /* of clients, by type */
    uint64_t copied_in_bytes;              /* of chains that are copied */
    uint64_t copied_out_bytes;
    uint64_t sums_compared; /* chains that were read whole */
    uint64_t sums_wrong;
};

enum { CORRUPTION_QUEUE = 64 };

struct corrupt_read {
    uint64_t conn;
    struct wire_chunk_get get;
};

/* What the readers have found, on its way to the core (corruption.h). */
struct corruption {
    pthread_mutex_t mutex;
    struct corrupt_read reads[CORRUPTION_QUEUE]; /* guarded by the mutex */
    atomic_uint count;
};

/* All but what is atomic belongs to whoever has the turn. */
struct node {
    struct turn turn;
    uint64_t sleeps_until_us; /* the loop's own thread */
    bool wants_own;           /* that thread has something to do earlier */
    const struct node_settings *settings;
    uint32_t worker_pid;
    uint32_t supervisor_pid;
    int report_fd;                         /* to the supervisor; -1: there is none */
    char address[BOUND_ADDRESS_BYTES + 1]; /* advertised */

    struct identity *identity;
    struct directory_watch *folders; /* own_disk.h, like the next two */
    uint64_t folders_due_us;
    bool lacked_folder; /* at the last look */
    struct kv_store *store;
    const struct kv *kv;
    struct transport *transport;
    struct masters *masters;
    struct keeper *keeper;
    struct links *peers;
    struct peers *paths;   /* what travels on `peers`, and back */
    uint64_t paths_due_us; /* when the core is told of them again */
    struct store_writer *writer;
    struct chunk_reader *reader;
    struct work_pool *works;
    struct work_pool *scans; /* for CN_WORK_SCAN */
    struct folders *preserved;
    struct mailbox mailbox;
    struct verifier *verifier;
    struct pulse *pulse;
    struct cpu_wait cpu_wait;
    struct disk_meter *disk_meter;
    struct kv_cached cached; /* what GETs read */
    struct get_queue *gets;
    struct figures *figures;    /* NULL: nobody wants them */
    uint64_t batches_submitted; /* to the writer, and of them reported stored */
    uint64_t batches_stored;
    atomic_uint_fast64_t batches_waiting; /* for the writer */
    _Atomic uint32_t disk_wait_us;        /* commit_cost_wait_us, as the writer has last found it */
    uint64_t members_us;                  /* when the verifier was told last which copies serve */
    struct cn_core *core;
    struct cn_effects effects;
    struct map inbound; /* conn -> struct inbound */
    struct space space;
    struct space values_space; /* total_bytes is 0 unless the values have their own file system */
    uint64_t volume;           /* host_volume_id() of the directory that holds the values */
    struct corruption corruption;
    struct node_counters counters;

    uint64_t now_us; /* read after the events of the batch were received (R14) */
    uint64_t wall_ms;
    uint32_t chain_count; /* of the cluster, as the masters say; 0: not known yet */
    /* About: the core decides by its own. Read by the thread of figures. */
    atomic_uint_fast64_t lease_until_us;
    bool is_ready;       /* a master has accepted us */
    bool is_standing_by; /* it has logged that it waits to be needed as a donor (R148) */
    bool is_halted;
    enum err halt_err;
    bool has_store_failed; /* it must not be touched again, not even to close it */
    bool has_damage;       /* the verifier knows of some */
    bool can_rebuild;      /* an order to write the store anew may be given (rebuild.h) */
    bool runs_again;       /* the worker starts again in this process (own_disk.h, D165) */
    bool wants_again;      /* the process begins again */
    char halt_text[512];
    bool rebuild_lacked_space;   /* the rewrite at this start failed for that reason */
    uint64_t rebuild_free_bytes; /* what was free then */
    atomic_bool stop_asked;
    atomic_bool has_corrupt_table;    /* a write failed because a compaction had met one */
    atomic_bool has_unread_fragments; /* the scrub has met a corrupt SST file among them */
    atomic_uint walks_unsaved; /* over the fragments: ended, with findings that are not durable */
    unsigned walks_stepped;    /* those of them that the core has been told of */
    uint64_t index_failures;   /* the last cn_core_fragment_index_failures */
    atomic_bool may_journal;   /* the cluster's level allows it (FEATURES_JOURNAL) */
    atomic_bool may_upgrade_store; /* the same for FEATURES_STORE_UPGRADE */
};

/* Steps the core with an event of this batch and runs the effects at once: what an effect points to
 * is the core's memory and lasts until its next step. */
void node_step(struct node *node, struct cn_event *event);

/* gets.c: the same for a client's GET, which may have to wait for the disk. */
void node_step_get(struct node *node, struct cn_event *event);
/* Goes on with the GETs whose wait is over. */
void node_resume_gets(struct node *node);

/* effects.c */
void node_run_effects(struct node *node);
void node_halt(struct node *node, enum err err, const char *text);
/* Halts, to start again and repair corrupt data. That replaces any earlier reason. */
void node_halt_to_repair(struct node *node, const char *text);
/* Answers a request with REFUSED. */
void node_refuse(struct node *node, uint64_t conn, uint64_t request, enum err err,
                 const char *text);
/* For a read that there is no room or time for: the client tries again. */
void node_refuse_busy(struct node *node, uint64_t conn, const struct wire_message *request);

/* core_log.c: makes a new core write to the log. */
void node_log_core(struct cn_options *options);

/* inbound.c: one transport event. Releases its message. */
void node_on_event(struct node *node, struct transport_event *event);
void node_inbound_release(struct node *node);

/* loop.c: until asked to stop or halted. */
void node_loop(struct node *node);
/* Any thread that holds no lock: something arrived from the network. Runs the loop here, or leaves
 * that to the thread that does. `context` is the node. */
void node_arrived(void *context);
/* The store's writer has stored something. It runs the loop itself, once and while it has nothing
 * to write: what comes of that is mostly for the writer again. */
void node_stored(struct node *node);
/* Any thread that holds no lock: runs the loop once if no other thread does. */
void node_visit(struct node *node);
/* The same, after posting the mail. `context` is the node. */
void node_post(void *context, const struct mail *mail);

/* start.c: the worker's whole life; see supervisor.h. */
int node_run(const struct node_settings *settings, int report_fd, uint32_t supervisor_pid);

#endif
