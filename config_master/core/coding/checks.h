/* Whether the cluster can carry what an operator asks for, and what it then tolerates (R110). A
 * check returns ERR_OK, or an error and a sentence for the operator in `why`. */
#ifndef CATENA_CONFIG_MASTER_CORE_CODING_CHECKS_H
#define CATENA_CONFIG_MASTER_CORE_CODING_CHECKS_H

#include "config_master/core/coding/context.h"

struct cm_why {
    char text[400];
};

/* These need a survey in the same step. */
enum err cm_coding_check_shape(struct cm_core *core, struct cm_shape shape, struct cm_why *why);
/* Whether the bucket's coded chunks fit as replicas, along with those that are being decoded. */
enum err cm_coding_check_off(struct cm_core *core, const struct cm_bucket *bucket,
                             struct cm_why *why);
/* With k = 0, that of replicas. */
struct wire_tolerance cm_coding_tolerance(struct cm_core *core, struct cm_shape shape);
/* Whether there are several zones, and a group of the shape cannot survive the loss of each. */
bool cm_coding_needs_all_zones(struct cm_core *core, struct cm_shape shape);
/* Whether a group of the shape leaves no running node on which a slot could be rebuilt. */
bool cm_coding_lacks_spare(struct cm_core *core, struct cm_shape shape);

/* These make their own survey. They return ERR_BUSY while another change is being committed, so
 * the caller passes the id of its own proposal to cm_coding_await(). */
enum err cm_coding_check_drain(struct cm_core *core, const struct cm_node *node,
                               struct cm_why *why);
enum err cm_coding_check_maintenance(struct cm_core *core, const struct cm_node *node,
                                     struct cm_why *why);
void cm_coding_await(struct cm_core *core, uint64_t proposal);

#endif
