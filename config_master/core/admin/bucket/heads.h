/* Requests that change what heads do with a bucket. Heads decide by their map, so such a request is
 * answered when those of all chains have acknowledged the map with the change (R37). */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_BUCKET_HEADS_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_BUCKET_HEADS_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"
#include "config_master/core/state/cm_state.h"

/* The change of a bucket is in the state: the heads have to hear of it. */
void cm_heads_await(struct cm_core *core, struct cm_request *request,
                    const struct cm_answer *answer);
/* The lowest map version that the heads of all chains have installed; 0 if one is unknown. */
uint64_t cm_heads_version(const struct cm_core *core);
/* Answers the request if the map of known_version has its change, or if the bucket is gone. */
void cm_heads_answer_if_known(struct cm_core *core, struct cm_request *request,
                              uint64_t known_version);

#endif
