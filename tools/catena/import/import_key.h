/* Brings one key of the target up to date, and reports each of its versions. */
#ifndef CATENA_TOOLS_CATENA_IMPORT_KEY_H
#define CATENA_TOOLS_CATENA_IMPORT_KEY_H

#include "tools/catena/import/import.h"

/* A history without versions stands for a key that the source did not list. */
void import_key(struct import_worker *worker, struct import_history *history);
/* Why Catena cannot store a key, or NULL. */
const char *import_key_problem(struct slice key);

#endif
