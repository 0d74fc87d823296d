/* What commands share that run until they are stopped: tail -f, watch, mirror. Main thread. */
#ifndef CATENA_TOOLS_CATENA_FOLLOW_H
#define CATENA_TOOLS_CATENA_FOLLOW_H

#include "tools/catena/common/cli.h"

/* Waits so long. False, and at once: Ctrl-C, or nobody reads standard output any more. */
bool follow_pause(uint32_t wait_ms);
/* After each call of the library. True: the cluster is away, and a moment has passed; try again.
 * One remark tells the beginning of an outage and one its end, for which *is_away is kept. */
bool follow_outlasts(const struct cli *cli, enum catena_status status, bool *is_away);

#endif
