/* The options that put, get, cp, mv and sync share. A command lists those that it has; they are
 * found by name. */
#ifndef CATENA_TOOLS_CATENA_COPY_OPTIONS_H
#define CATENA_TOOLS_CATENA_COPY_OPTIONS_H

#include "tools/catena/common/cli.h"
#include "tools/catena/common/filter.h"
#include "tools/catena/common/preview.h"

#define COPY_PRESERVE                                                                              \
    {                                                                                              \
        "preserve", 'p', NULL, "keep modes, owners, times, symbolic links and pipes"               \
    }
#define COPY_INCLUDE                                                                               \
    {                                                                                              \
        "include", 0, "PATTERN", "copy the paths that match; may be repeated"                      \
    }
#define COPY_EXCLUDE                                                                               \
    {                                                                                              \
        "exclude", 0, "PATTERN", "leave out the paths that match; may be repeated"                 \
    }
#define COPY_NO_GUESS                                                                              \
    {                                                                                              \
        "no-guess-content-type", 0, NULL, "do not derive a content type from the extension"        \
    }

struct copy_options {
    bool is_sync; /* what the target has already is left out */
    bool is_dry_run;
    bool is_sidecar;
    bool preserves;
    bool keeps_existing; /* --if-none-match */
    bool is_recovered;   /* cp --recovered */
    bool deletes;
    struct filter filter;
};

/* The caller releases their filter. */
void copy_options_parse(const struct cli *cli, struct copy_options *ret_options);

#endif
