#include "tests/sim/check/check_history.h"

void history_check(struct world *world, const struct history *history,
                   struct origin (*version_of)(const void *context, uint32_t value),
                   const void *context)
{
    struct text text;
    text_init(&text);
    if (history_judge(history, version_of, context, &text) != HISTORY_GOOD) {
        struct text line;
        text_init(&line);
        for (uint32_t i = 0; i < history->count; i++) {
            text_clear(&line);
            history_describe(history, i, &line);
            world_trace(world, "%s", text_cstr(&line));
        }
        text_release(&line);
        world_fail(world, "%s", text_cstr(&text));
    }
    text_release(&text);
}
