/* Names failed links in the answer to STATUS (case 14, R35). The core parts the two ends, and with
 * a spare node the chains are whole again within milliseconds: without this an operator sees a
 * healthy cluster whose updates stall now and then.
 *
 * Nobody tries a link that no chain uses, so its repair cannot be told, only the age of its last
 * failure. It decides nothing and raises no alarm: health is that of the chains. */
#ifndef CATENA_CONFIG_MASTER_CORE_CUT_LINKS_H
#define CATENA_CONFIG_MASTER_CORE_CUT_LINKS_H

#include "config_master/core/cm_core.h"

/* Longer than the longest pause, by default, before the masters try a link again. */
enum { CUT_LINKS_TOLD_US = 120000000 };

/* At the leader, after cm_outlook_status. Each chain with a member at the end of such a link gets a
 * trouble, or its own is continued. */
void cm_cut_links_status(const struct cm_core *core, struct wire_message *message);

#endif
