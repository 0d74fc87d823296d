/* The state of coding/. */
#ifndef CATENA_CHAINNODE_CORE_CODING_STRUCTS_H
#define CATENA_CHAINNODE_CORE_CODING_STRUCTS_H

#include "chainnode/core/snapshot/structs.h"

/* coder.h has the state of the work itself. */
struct cn_coding {
    uint64_t changes; /* the value of cn_groups.changes when the map was last examined */
    uint64_t due_us;  /* when the coder has work again */
};

struct cn_core_coding {
    struct cn_core_snapshot below;
    struct cn_coding coding;
};
#define CN_CODING(core) (&CN_CORE_FLOOR(coding, core)->coding)

#endif
