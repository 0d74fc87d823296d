/* The state of the step, and the whole of a node and of a chain: the top floor. */
#ifndef CATENA_CHAINNODE_CORE_STRUCTS_H
#define CATENA_CHAINNODE_CORE_STRUCTS_H

#include "chainnode/core/reports/structs.h"

enum { CN_BEATS = 64 }; /* heartbeats whose send time is remembered (R30) */

/* When heartbeats leave, and what only they need. */
struct cn_heartbeat {
    uint64_t beat_sent_us[CN_BEATS];
    uint64_t next_beat_us;
    uint64_t early_beat_us; /* news do not cause a heartbeat before this time */
    bool is_full_report_wanted;
    uint64_t space_total;
    uint64_t space_free;
    uint64_t data_bytes;
};

struct cn_core_top {
    struct cn_core_reports below;
    struct cn_heartbeat heartbeat;
};
#define CN_HEARTBEAT(core) (&CN_CORE_FLOOR(top, core)->heartbeat)

_Static_assert(sizeof(struct cn_core_top) < 8192, "large state belongs behind a pointer");

struct cn_chain_top {
    struct cn_chain_write below;
};

#endif
