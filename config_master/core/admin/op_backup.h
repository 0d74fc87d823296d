/* BACKUP: the whole state at one moment, in pieces. The leader keeps the bytes until the last piece
 * is fetched, or nobody has asked for a while; what changes meanwhile is not in them. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_OP_BACKUP_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_OP_BACKUP_H

#include "config_master/core/admin/request.h"
#include "config_master/core/cm_core.h"

void cm_op_backup(struct cm_core *core, struct cm_request *request);
void cm_op_backup_ready(struct cm_core *core, struct cm_request *request);
void cm_backup_tick(struct cm_core *core);
void cm_backup_forget(struct cm_core *core);
/* How many complete backups this master has sent since it started. */
uint64_t cm_backups_sent(const struct cm_core *core);

#endif
