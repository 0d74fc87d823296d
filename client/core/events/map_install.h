/* Updates the client's copy of the cluster map from the masters' CONFIG messages (complete or
 * delta, in pages) and from what nodes report. Operations and connections follow at once. */
#ifndef CATENA_CLIENT_CORE_EVENTS_MAP_INSTALL_H
#define CATENA_CLIENT_CORE_EVENTS_MAP_INSTALL_H

#include "client/core/state/op.h"

/* A page is kept until the last one of its version has come (nothing of a half-received map is ever
 * used). Only answers to our own outstanding poll count. */
void map_receive_config(struct cl_core *core, struct peer *peer, const struct wire_config *config);
/* Installs the chain configurations that are newer than ours; true if one was. */
bool map_install_rows(struct cl_core *core, const struct wire_row *rows, uint32_t count);
/* Installs the addresses that are newer than ours (R52); true if one was. The caller reroutes. */
bool map_install_addresses(struct cl_core *core, const struct wire_node_info *nodes,
                           uint32_t count);
/* Installs what is newer in a node's refusal: configurations, and their members' addresses (R52).
 * True if a configuration was newer. */
bool map_install_refusal(struct cl_core *core, const struct wire_refused *refused);

#endif
