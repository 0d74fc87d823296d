/* The bucket itself: its creation, versioning, object lock and settings. A setting that the target
 * already has is never replaced. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_SETTINGS_H
#define CATENA_TOOLS_CATENA_IMPORT_SETTINGS_H

#include "tools/catena/import/import.h"

/* Before the first version is written. It changes nothing if an encryption key is missing. */
enum import_result import_settings_begin(struct import_worker *worker);
/* After the last version: the default retention. */
enum import_result import_settings_end(struct import_worker *worker);

#endif
