/* The place of this host in its cluster: identity, ids, addresses, certificates and masters.
 *
 * This module decides and starts no process. `catena server` runs what the plan says. It calls
 * every function from one thread, which may block; another thread restarts processes meanwhile.
 *
 * Sequence: peers_open, peers_plan until it is PEERS_OK, peers_step repeatedly, peers_close. */
#ifndef CATENA_TOOLS_CATENA_PEERS_H
#define CATENA_TOOLS_CATENA_PEERS_H

#include "base/text.h"
#include "client/include/catena.h"
#include "tools/catena/peers/types.h"

enum peers_outcome {
    PEERS_OK,
    PEERS_WAITING,   /* `why` says for what: "host b to answer" */
    PEERS_SUSPENDED, /* like PEERS_WAITING, and the gateway must not run any more */
    PEERS_FAILED,    /* `why` says what is wrong and what to do; the server stops */
};

struct peers;

/* Checks `peers`, `secret` and `advertise`, given `port`. False: `why` has the error. */
bool peers_check_options(const struct peers_options *options, struct text *why);
/* The options must outlive the result. NULL: `why` has the error. */
struct peers *peers_open(const struct peers_options *options, struct text *why);
/* Makes the first plan. Blocks for a few seconds at most. The caller stores the cluster and the
 * node ids in the directories before it starts any process. */
enum peers_outcome peers_plan(struct peers *peers, struct peers_plan *plan, struct text *why);
/* Reconciles the cluster (chains, masters, replicas, certificates), and may change the plan.
 * `client` and `view` are NULL while no master answers. PEERS_WAITING: the host is not ready. */
enum peers_outcome peers_step(struct peers *peers, struct catena_client *client,
                              const struct catena_cluster *view, struct peers_plan *plan,
                              struct text *why);
/* After `home` has changed in the options, or a master was moved into it. */
void peers_change_home(struct peers *peers);
/* Whether a directory with this node of another host may run here, as a donor (R207). */
bool peers_may_donate(const struct peers *peers, const struct catena_cluster *view, uint32_t node);
/* As far as this host last knew. */
bool peers_has_one_master(const struct peers *peers);
/* Appends a sentence for `catena status` about the certificate authority, if there is any. */
void peers_report_authority(struct peers *peers, struct text *alarms, struct text *notices);
/* For a host that no leader answers: what it probably waits for, if the other hosts have replaced
 * the authority without it. NULL: nothing suggests that. */
const char *peers_lockout(const struct peers *peers);
uint32_t peers_host_number(const struct peers *peers);
void peers_close(struct peers *peers);

#endif
