/* admin damaged: lists what is corrupt by bucket, key and version. */
#ifndef CATENA_TOOLS_CATENA_ADMIN_DAMAGED_H
#define CATENA_TOOLS_CATENA_ADMIN_DAMAGED_H

#include "tools/catena/common/cli.h"

enum cli_exit admin_damaged_run(struct cli *cli);

#endif
