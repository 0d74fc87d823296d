/* A nemesis does one kind of harm to a running cluster, and takes it away again.
 *
 * Each says what has to be survived and how long users may wait for it, and has one line in
 * nemesis.c. Most only fill in a struct host_fault or link_fault; the others have a function. */
#ifndef CATENA_TOOLS_CHAOS_NEMESIS_H
#define CATENA_TOOLS_CHAOS_NEMESIS_H

#include "tools/chaos/rig/rig.h"

enum nemesis_needs {
    NEEDS_NAMESPACES = 1, /* what a proxy cannot do: losing single packets */
    NEEDS_SMALL_DISK = 2, /* a file system of its own for one node */
    NEEDS_LAYER = 4,      /* layer_disk.c under the daemons */
    NEEDS_NAMING = 8,    /* no harm, or one that nobody survives: only when asked for by its name */
    NEEDS_OLDER = 32,    /* the programs of another release */
    NEEDS_GATEWAYS = 64, /* some workload goes through S3 */
    NEEDS_TLS = 128,
    NEEDS_PEACE = 16,         /* waits for a whole cluster: not while another one does harm */
    NEEDS_COMMAND = 256,      /* the program `catena` */
    NEEDS_CURRENT = 512,      /* servers of this release: older ones are known to fail it */
    NEEDS_SMALL_DISKS = 1024, /* a file system of its own for every node */
    /* Leaves some data with a single copy, which a fault that loses a disk could destroy: it is
     * paired only with the events of events.h. */
    NEEDS_EVENT = 2048,
    NEEDS_LEAD = 4096,    /* always the first fault of a pair, also of a pair of events */
    NEEDS_SERVER = 8192,  /* hosts that run `catena server` */
    NEEDS_CODING = 16384, /* a run with --coding */
    /* Uses up the margin of coded objects: never paired with a fault that destroys data. */
    NEEDS_MARGIN = 32768,
};

/* Whether `catena status` has to name the fault while it lasts. */
enum telling { UNJUDGED, TOLD };

/* Harm to one host, as its steps in their order. */
struct host_fault {
    struct host *(*choose)(struct rig *rig);
    void (*begin)(struct rig *rig, struct host *host);
    uint32_t hold_ms;
    enum telling telling;
    void (*end)(struct rig *rig, struct host *host); /* NULL: `begin` is the whole fault */
};

/* Harm to some links, for the nemesis' lasts_ms. */
struct link_fault {
    /* Gives them the state with rig_link(), and names them with rig_say(). */
    void (*choose)(struct rig *rig, enum link_state state);
    enum link_state state;
    enum telling telling;
};

struct nemesis {
    const char *name;
    const char *harm;     /* what it does */
    const char *survival; /* what has to hold besides the verdicts that always have to */
    uint32_t read_ms;     /* the longest that a read may wait, of a quiet machine */
    uint32_t write_ms;
    uint32_t whole_ms; /* from the end of the harm until every chain has all replicas */
    uint32_t lasts_ms; /* about */
    unsigned needs;
    /* Optional. Runs on the healthy cluster, before either fault of a pair begins. False: it has
     * called rig_decline(), and neither the harm nor `check` follows. */
    bool (*prepare)(struct rig *rig);
    /* The harm is one of these three. */
    struct host_fault host;
    struct link_fault links;
    void (*run)(struct rig *rig);
    /* Optional. Judges the recovery, after both faults of a pair have ended. */
    void (*check)(struct rig *rig);
};

extern const struct nemesis *const nemeses[];
extern const size_t nemeses_count;
enum { NEMESES_MAX = 128 };
/* Its position in `nemeses`. */
size_t nemesis_index(const struct nemesis *nemesis);
/* Whether it works on hosts that run `catena server`. */
bool nemesis_suits_server(const struct nemesis *nemesis);
/* NULL: there is none of that name. */
const struct nemesis *nemesis_find(const char *name);

/* One fault of a run: a harm, or two at once. */
struct strike {
    const struct nemesis *nemesis;
    const struct nemesis *beside; /* done while the first one lasts; NULL: none */
};
/* "NAME" or "NAME+NAME", of STRIKE_NAME_BYTES. */
enum { STRIKE_NAME_BYTES = 48 };
void strike_name(const struct strike *strike, char *name);
/* False: there is no such nemesis, or the two cannot be done at once. */
bool strike_find(const char *name, struct strike *ret_strike);
/* Whether it is a pair of two different events (events.h). Those may overlap despite NEEDS_PEACE.
 */
bool strike_is_of_events(const struct strike *strike);
/* Whether the second may be done while the first lasts. */
bool strike_is_possible(const struct strike *strike);
/* Prepares, does and checks its faults. The caller waits for the cluster to recover. */
void strike_run(const struct strike *strike, struct rig *rig);

#endif
