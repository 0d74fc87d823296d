#include "chainnode/core/state/write_window.h"

enum { WAIT_US = BOUND_WRITE_WAIT_MS * 1000, LIMIT_KEPT_US = 6 * WAIT_US };

void cn_write_window_dropped(struct cn_core *core, struct cn_entry *entry)
{
    core->write_window.bytes -= entry->bytes;
    entry->window_bytes = 0;
}

/* The entry has waited for what was in the window with it. At that pace, the new limit is worked
 * off in WAIT_US. Fast commits double the limit in each round trip. */
void cn_write_window_committed(struct cn_core *core, struct cn_entry *entry)
{
    struct cn_write_window *window = &core->write_window;
    uint64_t waited_us = core->now_us - entry->ordered_us;
    if (waited_us > WAIT_US && !PLANTED(R119_WAIT_IGNORED)) {
        uint64_t bytes = entry->window_bytes * WAIT_US / waited_us;
        window->limit_bytes = bytes > BOUND_WRITE_WINDOW_MIN ? bytes : BOUND_WRITE_WINDOW_MIN;
        window->until_us = core->now_us + LIMIT_KEPT_US;
    } else if (waited_us < WAIT_US / 2) {
        window->limit_bytes += entry->bytes;
    }
    cn_write_window_dropped(core, entry);
}
