/* Imports one bucket: lists both sides, and hands each key to the pool. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_BUCKET_H
#define CATENA_TOOLS_CATENA_IMPORT_BUCKET_H

#include "tools/catena/import/import.h"

/* Returns why it stopped early, which is already reported, or CLI_OK. */
enum cli_exit import_bucket_run(struct import_bucket *bucket);

#endif
