/* Erasure coding: the policies of buckets, and its part of the cluster's status. */
#ifndef CATENA_CLIENT_IO_ADMIN_CODING_H
#define CATENA_CLIENT_IO_ADMIN_CODING_H

#include "client/include/catena.h"
#include "wire/messages.h"

/* The result lives in `memory`. */
struct catena_coding *coding_status_copy(struct wire_backing *memory,
                                         const struct wire_coding_status *from);

#endif
