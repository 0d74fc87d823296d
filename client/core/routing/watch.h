/* Long polls for the map.
 *
 * Until a complete map is installed one master at a time is asked, and the next as well if that
 * one is late. From then on every connected
 * master holds one poll for what is newer than ours: whoever learns of a change first tells us, so
 * neither a dead nor a paused master delays a failover. A poll that brings nothing is not repeated
 * at once. */
#ifndef CATENA_CLIENT_CORE_ROUTING_WATCH_H
#define CATENA_CLIENT_CORE_ROUTING_WATCH_H

#include "client/core/state/op.h"

/* Dials the masters, gives up overdue polls and sends new ones. */
void watch_tick(struct cl_core *core);
/* The pages of a map are still arriving, so another master's must not displace them. */
bool watch_keeps_pages(const struct cl_core *core);
/* The master has answered its poll; was_news: with a newer map. */
void watch_answered(struct cl_core *core, struct peer *peer, bool was_news);

#endif
