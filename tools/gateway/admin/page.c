#include "tools/gateway/admin/page.h"

#include <stddef.h>
#include <string.h>

const struct gw_page_file *gw_page_find(const char *path)
{
    static const struct gw_page_file files[] = {
        {"/", "text/html; charset=utf-8", &gw_index_html},
        {"/page.css", "text/css; charset=utf-8", &gw_page_css},
        {"/page.js", "text/javascript; charset=utf-8", &gw_page_js},
        {"/s3.js", "text/javascript; charset=utf-8", &gw_s3_js},
        {"/browse.js", "text/javascript; charset=utf-8", &gw_browse_js},
    };
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++)
        if (strcmp(files[i].path, path) == 0)
            return &files[i];
    return NULL;
}
