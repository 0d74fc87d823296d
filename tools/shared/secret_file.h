/* Files with secrets: read whole, and only if their mode is safe (base/secret_mode.h). */
#ifndef CATENA_TOOLS_SHARED_SECRET_FILE_H
#define CATENA_TOOLS_SHARED_SECRET_FILE_H

#include "base/text.h"

enum { SECRET_FILE_MAX = 65536 };

struct secret_file {
    uint8_t *bytes;
    size_t length;
};

/* False: error says what is wrong with which file. */
bool secret_file_read(const char *path, struct secret_file *ret_file, struct text *error);
/* Overwrites. */
void secret_file_release(struct secret_file *file);

#endif
