/* Administrative requests: admission, the way through the log, answers. What each one means is in
 * its op_*.c file. */
#ifndef CATENA_CONFIG_MASTER_CORE_ADMIN_ADMIN_H
#define CATENA_CONFIG_MASTER_CORE_ADMIN_ADMIN_H

#include "config_master/core/admin/context.h"
#include "config_master/core/cm_core.h"

struct cm_admin *cm_admin_new(void);
/* Frees core->admin. Requests in progress get no answer. */
void cm_admin_free(struct cm_core *core);
/* Handles an ADMIN message, on any master. */
void cm_admin_start(struct cm_core *core, uint64_t conn, const struct wire_message *message);
/* False: not the id of a request. */
bool cm_admin_proposed(struct cm_core *core, uint64_t id, enum err err);
void cm_admin_read_ready(struct cm_core *core, uint64_t id, enum err err);
/* The connection is gone: its requests are dropped. */
void cm_admin_forget(struct cm_core *core, uint64_t conn);
/* Leadership is lost: every request is answered. */
void cm_admin_reset(struct cm_core *core);
void cm_admin_tick(struct cm_core *core);
uint64_t cm_admin_deadline_us(const struct cm_core *core);
/* Answers the requests that wait for the heads of all chains, if those have acknowledged. */
void cm_admin_check_heads(struct cm_core *core);

#endif
