/* A cluster of separate hosts on one machine, to be broken: what nemeses act on.
 *
 * Three masters, four nodes (seven with erasure coding), two clients with a gateway each.
 * Everything is done from one thread. */
#ifndef CATENA_TOOLS_CHAOS_RIG_H
#define CATENA_TOOLS_CHAOS_RIG_H

#include <stdatomic.h>

#include "base/prng.h"
#include "base/text.h"
#include "client/include/catena.h"
#include "tools/chaos/host/host.h"
#include "tools/chaos/workload/history_file.h"

enum {
    RIG_MASTERS = 3,
    RIG_NODES_DEFAULT = 4,
    RIG_NODES_MAX = 7, /* six holders of 4+2, and one more so that a node can be drained */
    RIG_CLIENTS = 2,
    RIG_GATEWAYS = RIG_CLIENTS,
    RIG_SERVERS_MAX = RIG_MASTERS + RIG_NODES_MAX,
    RIG_HOSTS_MAX = RIG_SERVERS_MAX + RIG_GATEWAYS + RIG_CLIENTS,
    RIG_CHAINS = 8,
    RIG_REPLICAS = 3,
    RIG_SMALL_DISK_MIB = 512,
    RIG_WHOLE_LIMIT_US = 60000000, /* for a recovery between two steps of a fault */
};

struct nemesis;
struct progress;

struct rig {
    /* Masters, nodes, gateways and clients. A spare host follows, which only a nemesis uses and
     * whose links are never cut. */
    struct host hosts[RIG_HOSTS_MAX + 1];
    uint32_t nodes;      /* how many hosts are of the kind HOST_NODE */
    uint32_t servers;    /* how many hosts have disks: masters and nodes */
    uint32_t host_count; /* without the spare host, so also the index of that one */
    struct network network;
    struct prng prng;
    struct catena_client *client;
    struct catena_cluster *answer;          /* the latest of rig_ask() */
    struct progress *progress[RIG_CLIENTS]; /* NULL before they are started */
    atomic_bool is_stopping;                /* somebody wants the run to end */
    bool is_broken;                         /* the test itself cannot go on; `trouble` says why */
    char dir[HOST_PATH_BYTES];
    char bin[HOST_PATH_BYTES];
    char catena[HOST_PATH_BYTES + 8]; /* the path of that program */
    char older[HOST_PATH_BYTES]; /* programs of an older release, with which servers begin; "": none
                                  */
    char layer[HOST_PATH_BYTES]; /* loaded into the hosts' programs; "": none */
    struct host *small;          /* a node with a small file system of its own; NULL: none */
    /* Every node has one. Asked for before rig_open(), which clears it if it cannot mount them. */
    bool are_all_disks_small;
    char cluster[37];
    char masters[RIG_MASTERS * ADDRESS_BYTES];
    char detail[120]; /* what the running nemesis has chosen */
    /* A second harm, done whole within the first wait of the first one; NULL: none, or it is done.
     */
    const struct nemesis *beside;
    void (*harm)(struct rig *rig, const struct nemesis *nemesis); /* does it */
    bool is_beside;                                               /* it is being done */
    bool is_pair_of_events;    /* both are events of the table (events.h), and have to overlap */
    bool is_beside_deferred;   /* waiting does not start the second one for now */
    bool is_pair;              /* there is or was one */
    uint64_t beside_lasted_us; /* 0 until it is done */
    char beside_detail[120];
    bool has_declined[2]; /* the first and the second fault called rig_decline() */
    struct text trouble;
    struct text why;               /* for the step whose result goes to rig_require() */
    struct history_writer history; /* open before rig_open() */
    bool is_under_way;             /* everybody has started, and was answered */
    bool has_restarted_chain;      /* fragments of its lost history stay until discarded (R151) */
    bool with_tls;                 /* set before rig_open() */
    bool with_server;              /* set before rig_open(): see rig_server.c */
    bool with_coding;              /* set before rig_open(): see rig_coding.h */
    uint32_t level;                /* of features, at the start */
};

/* Starts the servers, makes the chains and waits until they are whole. False: rig->trouble. */
bool rig_open(struct rig *rig, const char *dir, const char *bin, uint64_t seed,
              bool with_namespaces);
/* Before the clients; without them nothing goes through S3. */
void rig_start_gateways(struct rig *rig);
/* Starts the clients' load, which goes on until rig_stop_clients, and is written to that file. */
bool rig_start_clients(struct rig *rig, const char *history, uint32_t pace, const char *wanted);
/* False: a client did not end well. */
bool rig_stop_clients(struct rig *rig);
/* Returns when no worker of any client has a step in progress; none begins one until the clients
 * are released. False, with the clients released, if some do not finish theirs. */
bool rig_hold_clients(struct rig *rig);
void rig_release_clients(struct rig *rig);
void rig_stop_servers(struct rig *rig);
/* After the clients have ended: stops the servers, compares the disks of each chain's replicas, and
 * searches them for leftovers. If there are snapshots or fragments, removes them and does all that
 * again. Findings go into the history. Returns how many records were compared. */
uint64_t rig_inspect_stores(struct rig *rig);
/* Whether all chains and coding groups are complete, all servers answer, and there is no alarm.
 * Otherwise appends what is wrong to *why. */
bool rig_is_whole(struct rig *rig, struct text *why);
void rig_close(struct rig *rig);

/* Until it is whole and every client was answered after `since_us`. Time of that moment; 0: not
 * within the limit. */
uint64_t rig_wait_whole(struct rig *rig, uint64_t since_us, uint64_t limit_us, struct text *why);
/* The same for callers that need neither the time nor the reason. */
bool rig_becomes_whole(struct rig *rig, uint64_t since_us, uint64_t limit_us);
/* What `catena status` shows. NULL: the masters do not answer; the test goes on and asks again.
 * The rig owns the answer, which is valid until anybody asks again: waiting may do that. */
const struct catena_cluster *rig_ask(struct rig *rig);
/* A condition for rig_until: no chain is waiting to be split. */
bool rig_is_split_done(struct rig *rig, void *unused);
/* Does the second harm if nobody has waited so far. */
void rig_strike_beside(struct rig *rig);
/* The same, and waits until the cluster is whole: for harms that no cluster is promised to survive
 * together with any other. False: it is not. */
bool rig_strike_beside_first(struct rig *rig);
/* In a pair of events, the second one does not begin while it is deferred: the first one has not
 * taken effect yet. */
void rig_defer_beside(struct rig *rig, bool is_deferred);
/* Waits, and buries who dies meanwhile. False: the run is to end. */
bool rig_wait(struct rig *rig, uint64_t us);

/* ---- for nemeses ---- */
struct host *rig_master(struct rig *rig, uint32_t id);
struct host *rig_node(struct rig *rig, uint32_t id);
struct host *rig_gateway(struct rig *rig, uint32_t id);
struct host *rig_client(struct rig *rig, uint32_t id);
/* By the id that the cluster uses; the first node if no host has that one. */
struct host *rig_host_of_node(struct rig *rig, uint32_t node_id);
/* One that serves: a member of some chain. */
struct host *rig_any_node(struct rig *rig);
/* The one that leads; any if nobody says. */
struct host *rig_leader(struct rig *rig);
/* Two neighbours of one chain. */
void rig_any_link(struct rig *rig, struct host **ret_head, struct host **ret_next);
/* While it is away: `catena status` has to name it, soon.  Judges
 * nothing where two harms are done at once: the other one may have hidden or repaired it. */
void rig_expect_told(struct rig *rig, const struct host *host);
/* Likewise while its clock alone is a day ahead. */
void rig_expect_clock_told(struct rig *rig, const struct host *server);
/* Likewise while most masters' clocks are, if a bucket has object lock. */
void rig_expect_time_told(struct rig *rig);
/* Remembers what was chosen, for the report. */
void rig_say(struct rig *rig, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The running nemesis could do nothing, for this reason. */
void rig_decline(struct rig *rig, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Judges; the sentence says what was seen if the promise does not hold. Returns `holds`. */
bool rig_expect(struct rig *rig, enum promise promise, bool holds, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* The test itself cannot go on. */
void rig_give_up(struct rig *rig, const char *text);
/* Gives up unless the step is done, with the reason that it has appended to rig->why. */
void rig_require(struct rig *rig, bool is_done);
/* Runs a program (command_run), and gives up if it fails. */
void rig_run(struct rig *rig, const char *const *arguments);

void rig_kill(struct rig *rig, struct host *host);
void rig_kill_worker(struct rig *rig, struct host *host);
/* SIGSTOP while it has an update under way; returns when it stands still. */
void rig_pause_client(struct rig *rig, struct host *client);
/* All masters and nodes at once. */
void rig_kill_servers(struct rig *rig);
/* The host vanishes: nothing more comes from it, not even that a connection has ended. */
void rig_crash(struct rig *rig, struct host *host);
/* The same, and what was not synced is gone from its disk. */
void rig_cut_power(struct rig *rig, struct host *host);
/* All servers at once, while some disks are slower than others; then they are started again.
 * `tears`: a part of what was not synced stays (disk_forget). */
void rig_black_out(struct rig *rig, bool tears);
/* Its two halves: each node's disk gets a random delay below `slowest_us`; the cut, which ends
 * those delays, and the restart. */
void rig_slow_disks(struct rig *rig, uint64_t slowest_us);
void rig_cycle_power(struct rig *rig, bool tears);
void rig_cut_power_everywhere(struct rig *rig);
/* SIGTERM, and waits for the end. */
void rig_stop(struct rig *rig, struct host *host);
/* Also reconnects a host that crashed. */
void rig_start(struct rig *rig, struct host *host);
/* The command of a master or a node: the options that both have, and then `more` up to a NULL. */
enum { RIG_MORE_OPTIONS = 4 };
void rig_set_server_command(struct rig *rig, struct host *host, const char *program,
                            const char *const more[RIG_MORE_OPTIONS]);
/* From its next start on it runs the program of the other release. */
void rig_change_release(struct rig *rig, struct host *host);
/* The spare host becomes that node, at another address, with the same program and certificate. Its
 * directory and its start are the caller's. */
struct host *rig_prepare_clone(struct rig *rig, const struct host *node);
/* Hosts that ended although nobody killed them: the run goes on, its verdict is known. */
void rig_start_missing(struct rig *rig);

/* ---- disks of hosts that are off (rig_disks.c) ---- */
/* Everything in the directory `to`, which is made if it is not there, is replaced. */
void rig_copy_disk(struct rig *rig, const char *from, const char *to);
/* Of a host that runs, as a snapshot of its machine: it stands still meanwhile. */
void rig_snapshot_disk(struct rig *rig, struct host *host, const char *to);
/* Its clock is right until the cluster is whole: an empty disk takes its first incarnation from the
 * time of day, and the masters refuse one that is lower than the last until an operator acts. */
void rig_wipe_disk(struct rig *rig, struct host *host);
/* Killed, wiped and started again at once. */
void rig_restart_wiped(struct rig *rig, struct host *host);
/* Killed and wiped; nobody starts it while host->is_taken_away. */
void rig_take_away(struct rig *rig, struct host *host);
void rig_swap_disks(struct rig *rig, const struct host *one, const struct host *other);
/* The small file systems vanish with the run. This stops the servers and copies each to DIR.kept.
 */
void rig_keep_small_disks(struct rig *rig);
/* The node reads all that it has, and has repaired what was damaged. */
void rig_scrub(struct rig *rig, const struct host *node);
/* Whether a whole pass began since then. One that ran while the node's clock was ahead did not. */
bool rig_has_scrubbed(const struct catena_scrub *scrub, uint64_t since_ms);
/* One byte of a file below it is another one, wherever; *ret_name (of HOST_PATH_BYTES): in which
 * file. False: there is none. Legal while the host runs, too. */
bool rig_rot_disk(struct rig *rig, const struct host *host, char *ret_name);
/* A file loses its end, or is removed; otherwise the same. */
bool rig_truncate_file(struct rig *rig, const struct host *host, char *ret_name);
bool rig_remove_file(struct rig *rig, const struct host *host, char *ret_name);
/* Of a server that has ended by itself: with a message it may, by a signal it may not. */
void rig_expect_no_crash(struct rig *rig, const struct host *host);
/* Starts a server whose disk was spoilt. False: it does not stay up, and is off. */
bool rig_start_spoilt(struct rig *rig, struct host *host);
/* A node is killed, `spoil` is done so often, and then what the operations manual says: nothing, as
 * a rule; where the node says that it cannot start, an empty directory. */
void rig_spoil_node(struct rig *rig, bool (*spoil)(struct rig *, const struct host *, char *),
                    uint32_t times);

/* ---- what an operator orders (rig_orders.c) ---- */
/* Tries until it is true, and starts who ends meanwhile. After two minutes a promise is broken:
 * "HOST was not `what`". False then, and when the run is to end. */
bool rig_insist(struct rig *rig, bool (*attempt)(struct rig *rig, const struct host *host),
                const struct host *host, const char *what);
/* For orders whose answer was lost: the masters say that it is one of the cluster, or that it is
 * none. */
bool rig_lists(struct rig *rig, const struct host *host, bool as_member);
/* Tries `holds` until it is true or `limit_us` have passed, and starts hosts that end meanwhile. */
bool rig_until(struct rig *rig, uint64_t limit_us, bool (*holds)(struct rig *rig, void *context),
               void *context);
/* Runs `catena WORD...` against the cluster; `words` end with NULL. Its standard output is appended
 * to *output. Returns its exit status, or -1. */
int rig_command(struct rig *rig, const char *const *words, struct text *output);
/* The same without the output, and as a condition for rig_until. */
bool rig_command_succeeds(struct rig *rig, void *words);
/* Appends the reason and what `catena status` says now to status.log, among the hosts' logs. */
void rig_keep_status(struct rig *rig, const char *reason);
/* Until it has no chain or slot left; as the second fault of a pair, for ten seconds at most. */
bool rig_drain(struct rig *rig, const struct host *node);
/* The node is lost and the masters forget it; a new one takes its number, and gets chains. */
void rig_replace_node(struct rig *rig, struct host *node);

/* ---- hosts that run `catena server` (rig_server.c) ---- */
/* The nodes are on the last so many servers. */
uint32_t rig_node_count(const struct rig *rig);
/* Starts the hosts of --peers, and takes certificates for the gateways and clients from them. */
bool rig_start_peers(struct rig *rig);
/* Starts the other hosts, once the first ones have a master each. */
bool rig_join_others(struct rig *rig);
/* Updates master_id and node_id of the hosts. */
void rig_learn_ids(struct rig *rig, const struct catena_cluster *cluster);

/* ---- certificates (rig_certificates.c) ---- */
/* An authority, one for each server and gateway, and an operator's for us and the clients. */
void rig_issue_certificates(struct rig *rig);
/* A new one, and the former is revoked. */
void rig_change_certificate(struct rig *rig, const struct host *host);

/* ---- masters whose disks are lost (rig_masters.c) ---- */
/* One: it is removed, and added again with an empty disk. */
void rig_replace_master(struct rig *rig, struct host *master);
/* Tells the clients that what the masters hold may go back to a backup, from the first call to the
 * second. */
void rig_announce_restore(struct rig *rig);
/* What the masters know, into a file. False: there is none. */
bool rig_back_up(struct rig *rig, const char *path);
/* All: the first one is made from that file and what nodes know, and adds the others. What the
 * restore has paused is confirmed. */
void rig_restore_masters(struct rig *rig, const char *path);

void rig_link(struct rig *rig, const struct host *from, const struct host *to,
              enum link_state state);
/* Among the first `count` hosts. */
void rig_link_all(struct rig *rig, uint32_t count, enum link_state state);
/* Makes the links true for so long, and then all are open. */
void rig_hold_links(struct rig *rig, uint64_t us);
/* The same, and `catena status` has to name one of those links or a server at its end, if the
 * cluster is affected. */
void rig_hold_cut(struct rig *rig, uint64_t us);
/* The indexes of masters and nodes, in an order that is drawn anew. */
void rig_shuffle_servers(struct rig *rig, uint32_t order[RIG_SERVERS_MAX]);
/* From and to all other servers and clients. */
void rig_isolate(struct rig *rig, const struct host *host);
/* The two reach each other and nobody else, at once. */
void rig_leave_alone(struct rig *rig, const struct host *one, const struct host *other);
void rig_reconnect(struct rig *rig);
/* rig_link only notes; this makes it true, all at once. */
void rig_apply_links(struct rig *rig);

#endif
