/* Where notifications may go: the operator's file, with a line for each target.
 *
 *   target NAME URL [token=SECRET] [ca=FILE]
 *
 * Users choose among the names. If they could give a URL, they could make the gateway call whatever
 * it reaches. A URL may hold a secret, so no message repeats one. */
#ifndef CATENA_TOOLS_GATEWAY_NOTIFY_TARGETS_H
#define CATENA_TOOLS_GATEWAY_NOTIFY_TARGETS_H

#include "base/text.h"

enum { GW_TARGETS_MAX = 64, GW_TARGET_NAME_SIZE = 65, GW_TARGET_TEXT_SIZE = 2049 };

struct gw_target {
    char name[GW_TARGET_NAME_SIZE];
    char url[GW_TARGET_TEXT_SIZE];
    char token[GW_TARGET_TEXT_SIZE]; /* "": none */
    char ca[GW_TARGET_TEXT_SIZE];    /* "": the authorities of the system */
};

struct gw_targets; /* any thread */

/* Without any target. */
struct gw_targets *gw_targets_new(void);
/* Replaces them all. False: error says what is wrong in which line, and the old ones stay. */
bool gw_targets_load(struct gw_targets *targets, const char *path, struct text *error);
/* A copy, since they may be replaced. ret_target may be NULL. False: there is none of that name. */
bool gw_targets_find(struct gw_targets *targets, const char *name, struct gw_target *ret_target);
void gw_targets_free(struct gw_targets *targets);

#endif
