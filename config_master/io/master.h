/* The master's driver: everything around the joined core that the process has. Internal to this
 * folder.
 *
 * start.c builds and ends it, loop.c runs it, inbound.c sorts what arrives, effects.c does what the
 * server says: one thread steps the core, one writes the store,
 * nng's own threads move bytes. */
#ifndef CATENA_CONFIG_MASTER_IO_MASTER_H
#define CATENA_CONFIG_MASTER_IO_MASTER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/daemon/identity.h"
#include "base/map.h"
#include "base/store/store_writer.h"
#include "config_master/io/seen.h"
#include "config_master/io/settings.h"
#include "config_master/io/store_pair.h"
#include "config_master/server/server.h"
#include "wire/transport/links.h"

enum { MASTER_TAG_MASTERS = 1, MASTER_TAG_PROBES = 2 };

/* See scrub.h. */
struct master_scrub {
    /* From the loop to the writer. */
    atomic_bool is_asked;
    atomic_uint order;
    /* From the writer to the loop: the order above the low 8 bits, which are WIRE_STORE_*. */
    _Atomic uint64_t result;
    atomic_bool has_lost_directory;
    /* The loop's. */
    uint64_t asked_us; /* 0: never */
    uint64_t reported;
    uint64_t look_due_us;
    /* The writer's. */
    struct directory_watch *directory;
    struct directory_watch *stores;
    uint32_t repairs;     /* of the store, as last seen */
    uint64_t repaired_us; /* 0: never */
};

struct master {
    const struct master_settings *settings;
    char address[BOUND_ADDRESS_BYTES + 1]; /* advertised */
    struct identity *identity;
    struct store_pair *store; /* the writer's, once that runs */
    struct master_scrub scrub;
    struct transport *transport;
    struct links *links; /* to the other masters */
    struct map grants;   /* conn -> struct buf: what the certificates of clients grant, if any */
    struct map plain;    /* conn -> text: clients that are connected without TLS */
    struct seen_table seen;
    struct raft_configuration linked;
    struct raft_configuration moved; /* as in the file `addresses`, in the form of --masters */
    struct store_writer *writer;
    struct figures *figures; /* NULL: nobody wants them */
    struct server *server;
    struct server_effects effects;
    uint64_t now_us;
    uint64_t wrong_id_due_us; /* the next warning master_wrong_id is not logged before */
    enum raft_role role;      /* last logged */
    uint32_t leader;
    uint64_t term;
    bool refuses_leader;    /* as last logged (R153) */
    uint64_t trust_version; /* that the transport obeys (D42) */
    bool refuses_old;       /* programs that know no splits (R50) */
    uint64_t leader_changes;
    uint64_t led_term; /* the newest of which the leader was known */
    bool is_halted;
    enum err halt_err;
    char halt_text[512];
    atomic_bool stop_asked;
};

/* Steps the server with an event of this batch and runs the effects at once: what they point to
 * lasts until the next step. effects.c */
void master_step(struct master *master, struct server_event *event);
void master_halt(struct master *master, enum err err, const char *text);

/* inbound.c: one transport event. Releases its message. */
void master_on_event(struct master *master, struct transport_event *event);
void master_inbound_release(struct master *master);

/* trust.c: whom the cluster trusts may have changed. */
void master_trust_look(struct master *master);

/* loop.c: until asked to stop or halted. */
void master_loop(struct master *master);

/* start.c: the whole life of the process; returns its exit status. */
int master_run(const struct master_settings *settings);

#endif
