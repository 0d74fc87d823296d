/* The page of the administrator's port: which files it consists of. They lie in page/ and are part
 * of the program. */
#ifndef CATENA_TOOLS_GATEWAY_PAGE_H
#define CATENA_TOOLS_GATEWAY_PAGE_H

#include <stdint.h>

#include "base/slice.h"

extern const struct slice gw_index_html;
extern const struct slice gw_page_css;
extern const struct slice gw_page_js;
extern const struct slice gw_s3_js;
extern const struct slice gw_browse_js;

struct gw_page_file {
    const char *path;
    const char *type;
    const struct slice *bytes;
};

/* NULL: the page has no such file. */
const struct gw_page_file *gw_page_find(const char *path);

#endif
