/* The prefixes that may stand before BUCKET/KEY on a command line (docs/reference/cli.md). Pure. */
#ifndef CATENA_TOOLS_SHARED_NAME_MARK_H
#define CATENA_TOOLS_SHARED_NAME_MARK_H

#include <string.h>

#define NAME_MARK "catena:"

/* The text after its prefix; all of it if it has none. */
static inline const char *name_without_mark(const char *text)
{
    static const char *const marks[] = {NAME_MARK "//", NAME_MARK, "s3://", "//"};
    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++)
        if (strncmp(text, marks[i], strlen(marks[i])) == 0)
            return text + strlen(marks[i]);
    return text;
}

#endif
