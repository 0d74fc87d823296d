/* Compares the versions of one key at a source and a target, and decides what happens to each: the
 * planner of `mirror --versions` (D98) and of `import` (D96). Pure.
 *
 * Version ids differ between servers, so versions are matched by *name*. A copy keeps the name of
 * its original in its source id (R73); mirror_origin.h and import_origin.h have the formats. */
#ifndef CATENA_TOOLS_CATENA_HISTORY_H
#define CATENA_TOOLS_CATENA_HISTORY_H

#include "base/slice.h"
#include "client/include/catena.h"

/* The site where an application wrote a version, and its place there. Zeros: unknown. */
struct history_origin {
    uint64_t site;
    struct catena_version place;
};

enum history_action {
    HISTORY_NONE,
    /* For versions of the source. */
    HISTORY_COPY,
    HISTORY_SKIP, /* the target lacks it, but has a later version that it would hide */
    /* For versions that only the target has. */
    HISTORY_REMOVE,
    HISTORY_KEEP, /* it did not come from this source, so it may be the only copy */
};

struct history_version {
    const struct catena_version_item *item; /* NULL: the version is at an S3 server */
    struct slice name;                      /* borrowed */
    struct history_origin origin;
    uint64_t sender; /* the site that it was copied from; 0: it is an original */
    const struct history_version *match; /* the newest of the same name on the other side */
    enum history_action action;
};

struct history {
    uint64_t site;
    struct history_version *versions; /* the newest first */
    size_t count;
};

struct history_rules {
    bool deletes;
    bool is_failback;
    uint64_t adopt_before_ms; /* older versions of the target count as copies from the source */
};

/* Sets `match` on both sides. False: the source has a name twice. */
bool history_match(struct history *source, struct history *target);
/* Cuts both matched histories below their newest common version whose place in the source is before
 * `changed`. False: they have none, and stay whole. The source's versions need their items. */
bool history_trim(struct history *source, struct history *target, struct catena_version changed);
/* Sets `action` in both matched histories. Returns NULL, or a version of the target that the source
 * has never had and that only a failback may hide: then nothing may be done. */
const struct history_version *history_plan(struct history *source, struct history *target,
                                           const struct history_rules *rules);

#endif
