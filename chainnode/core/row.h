/* Rows and configuration: what the master (and peers, R5) say about chains, nodes and buckets. */
#ifndef CATENA_CHAINNODE_CORE_ROW_H
#define CATENA_CHAINNODE_CORE_ROW_H

#include "chainnode/core/types/cn_internal.h"

void cn_recv_rows(struct cn_core *core, const struct wire_rows *rows);
void cn_recv_row_ask(struct cn_core *core, uint32_t node, const struct wire_row_ask *ask);
void cn_recv_decided(struct cn_core *core, const struct wire_decided *decided);
void cn_peers_refresh(struct cn_core *core);
void cn_config_pages_drop(struct cn_core *core);
void cn_recv_config(struct cn_core *core, const struct wire_message *message);

#endif
