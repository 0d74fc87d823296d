/* Makes the struct catena_info that the public calls return. */
#ifndef CATENA_CLIENT_IO_INFO_H
#define CATENA_CLIENT_IO_INFO_H

#include "client/core/cl_core.h"
#include "client/include/catena.h"

/* Overwrites *info. catena_info_release() frees what it allocates. */
void info_fill(struct catena_info *info, const struct cl_result *result);

#endif
