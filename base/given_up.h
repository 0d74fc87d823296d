/* A node reports corruption as repaired once its replica verifies again. That also happens after an
 * operator has given up unreadable records with chain-restart-from. The node then starts the text
 * of its report with this prefix, so that `catena status` does not call lost data repaired. The
 * prefix is stored and sent as part of the text, so it must stay the same between releases. */
#ifndef CATENA_BASE_GIVEN_UP_H
#define CATENA_BASE_GIVEN_UP_H

#include <stdbool.h>
#include <string.h>

#define GIVEN_UP_PREFIX "given up: "

static inline bool given_up_is_marked(const char *text)
{
    return strncmp(text, GIVEN_UP_PREFIX, strlen(GIVEN_UP_PREFIX)) == 0;
}

#endif
