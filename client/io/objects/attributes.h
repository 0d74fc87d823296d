/* Between struct catena_attributes and the records of base/object_meta.h. No I/O. */
#ifndef CATENA_CLIENT_IO_ATTRIBUTES_H
#define CATENA_CLIENT_IO_ATTRIBUTES_H

#include "base/object_meta.h"
#include "client/include/catena.h"

/* Checks the attributes as the gateway checks a request, and adds their records. Fails also if the
 * writer is full afterwards. Sets the thread's error text. */
enum catena_status attributes_write(struct gw_record_writer *writer,
                                    const struct catena_attributes *attributes);
/* Whether struct catena_attributes has a field for this kind of record. */
bool attributes_include(unsigned kind);

#endif
