#include "tools/gateway/admin/page.h"

#include <stddef.h>
#include <string.h>

const struct gw_page_file *gw_page_find(const char *path)
{
    for (const struct gw_page_file *file = gw_page_files; file->path != NULL; file++)
        if (strcmp(file->path, path) == 0)
            return file;
    return NULL;
}
