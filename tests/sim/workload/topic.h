/* A topic is one more workload of a world, in a bucket of its own and with its own judge, such as
 * locks, appends or transactions. A world has at most one, so that it stays cheap. Its *actors*
 * each do one thing at a time. Watchers (check_changes.c) may follow any topic. */
#ifndef CATENA_TESTS_SIM_TOPIC_H
#define CATENA_TESTS_SIM_TOPIC_H

#include "client/core/cl_core.h"
#include "tests/sim/check/restarts.h"
#include "tests/sim/sim.h"

#define TOPIC_BUCKET "topic"

enum { TOPIC_KEYS = 6, TOPIC_DEADLINE_US = 3000000 };

struct topic {
    const char *name;
    void (*begin)(void);    /* its bucket is there */
    void (*read_all)(void); /* the cluster has healed; may be NULL, like the next two */
    void (*check)(void);    /* nothing is under way any more */
    void (*release)(void);
};

extern const struct topic topic_retention, topic_history, topic_locks, topic_appends, topic_imports,
    topic_transactions;
/* Runs in addition to the world's topic, or without one, if options.snapshots is set. */
extern const struct topic topic_snapshots;

/* ---- for main.c and workload.c ---- */

/* NULL: none. */
const struct topic *topic_of_seed(uint64_t seed);
const struct topic *topic_named(const char *name);
void topic_begin(struct world *world);
void topic_end(void);
bool topic_is_idle(void);
void topic_read_all(void);
void topic_check(void);
void topic_release(void);
/* After the last reads. It is done when the topic is idle again. */
void snapshots_delete_all(void);

/* ---- for topics ---- */

struct world *topic_world(void);
bool topic_is_running(void);
uint64_t topic_draw(uint64_t low, uint64_t high);
bool topic_once_in(uint64_t of);
struct id128 topic_draw_id(void);
/* "k0", "k1", ...: the keys that watchers follow. */
struct slice topic_key(uint32_t number);
struct place topic_place(struct slice key);
/* Zeroed, and freed with the world. */
void *topic_alloc(size_t bytes);

/* Every step gets the actor, which is the first member of a topic's own struct. */
typedef void actor_step(void *actor);

struct actor {
    struct list_node link;
    struct sim_process *client; /* NULL: any */
    struct cl_submit submit;    /* the newest; owns its payload */
    uint64_t called_us;
    struct update *update; /* what watchers are to hear of it, or NULL */
    bool insists;
    sim_done *done;
    actor_step *next;
};

/* Of `bytes`, zeroed; lives as long as the world. */
void *actor_new(size_t bytes);
/* Takes the payload over; the bucket is the topic's unless one is named. */
void actor_submit(struct actor *actor, const struct cl_submit *submit, sim_done *done);
/* Again and again until it is done, or there is no such key. If it never is, the world fails. */
void actor_insist(struct actor *actor, const struct cl_submit *submit, sim_done *done);
void actor_pause(struct actor *actor, uint64_t max_us, actor_step *next);
/* Before its next task, unless the workload has ended. */
void actor_rest(struct actor *actor, actor_step *next);
/* A put of an inline value, which it takes over. */
struct cl_submit topic_put(struct slice key, struct buf *value);
/* So many bytes that mean nothing. */
struct buf *topic_value(size_t bytes);

/* ---- check_changes.c ---- */

void changes_begin(uint32_t watchers);
/* NULL: it changes nothing that is watched. */
struct update *changes_called(const struct cl_submit *submit);
struct txn;
void changes_note_txn(struct update *update, const struct txn *txn, uint32_t key);
void changes_returned(struct update *update, const struct cl_result *result);
void changes_read_all(void);
void changes_check(void);
void changes_release(void);

#endif
