/* The content type of a file name, by its extension. */
#ifndef CATENA_TOOLS_SHARED_CONTENT_TYPE_H
#define CATENA_TOOLS_SHARED_CONTENT_TYPE_H

#include "base/slice.h"

/* Looks `name` (a file name, path or key) up in /etc/mime.types, which is read at the first call.
 * Without that file, it uses the tarball's copy. Returns NULL if the extension is unknown or
 * neither can be read. The result is valid until the process ends. Thread-safe. */
const char *content_type_of(const char *name);

/* A parsed mime.types: lines of "TYPE EXTENSION...", with '#' starting a comment. Lines whose type
 * could not be sent in an HTTP header are skipped. If an extension is listed twice, the first line
 * wins. */
struct content_types;
struct content_types *content_types_parse(struct slice text);
void content_types_free(struct content_types *types);
/* Case is ignored, and the longest known extension wins ("a.spdx.json"). Leading dots do not start
 * an extension (".json" has none). The result belongs to `types`; NULL if there is none. */
const char *content_types_find(const struct content_types *types, const char *name);

#endif
