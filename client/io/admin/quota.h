/* Converts a quota to its public form. */
#ifndef CATENA_CLIENT_IO_ADMIN_QUOTA_H
#define CATENA_CLIENT_IO_ADMIN_QUOTA_H

#include "client/include/catena.h"
#include "wire/messages.h"

void quota_fill(const struct wire_quota *from, struct catena_quota *quota);

#endif
