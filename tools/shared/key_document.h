/* An access key as JSON, for the command line and the admin API. Never with a secret. */
#ifndef CATENA_TOOLS_SHARED_KEY_DOCUMENT_H
#define CATENA_TOOLS_SHARED_KEY_DOCUMENT_H

#include "client/include/catena.h"
#include "tools/shared/json.h"

/* "read" */
const char *key_right_name(enum catena_right right);
/* Writes the members into an open object. */
void key_document_write(struct json *json, const struct catena_key_entry *entry);

#endif
