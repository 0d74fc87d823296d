/* The state of read/. */
#ifndef CATENA_CHAINNODE_CORE_READ_STRUCTS_H
#define CATENA_CHAINNODE_CORE_READ_STRUCTS_H

#include "chainnode/core/objects/structs.h"

/* The watches and listings that are in progress. */
struct cn_readers {
    struct list_node polls; /* requests for changes that wait */
    uint32_t polls_count;
    uint32_t polls_left;             /* so many at the front still wait for their look */
    struct list_node polls_unloaded; /* those whose records no thread has begun to load */
    uint32_t polls_loading;          /* loads in flight */
    struct list_node lists;          /* all listings, oldest first (list_queue.h) */
    struct list_node scans;          /* the running scans that serve them */
};

struct cn_core_read {
    struct cn_core_objects below;
    struct cn_readers readers;
};
#define CN_READERS(core) (&CN_CORE_FLOOR(read, core)->readers)

#endif
