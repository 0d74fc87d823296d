#include "config_master/core/status/master_stores.h"

#include "config_master/core/leader/context.h"
#include "config_master/core/status/notices.h"

static bool reports(const struct cm_core *core, uint32_t index, unsigned flag)
{
    return core->masters[index].reachable && (core->master_stores[index].flags & flag) != 0;
}

void cm_master_stores_print(const struct cm_core *core, struct text *text)
{
    for (uint32_t i = 0; i < core->masters_count; i++)
        if (reports(core, i, WIRE_STORE_DAMAGED))
            text_append(text,
                        "master %u cannot verify or repair a file of its directory: see its log, "
                        "and check that disk and its free space. ",
                        core->masters[i].master);
}

void cm_master_stores_status(const struct cm_core *core, struct wire_message *message)
{
    char text[200];
    for (uint32_t i = 0; i < core->masters_count; i++) {
        if (reports(core, i, WIRE_STORE_REPLACED))
            cm_notice_add(message, text_format(text, sizeof text,
                                               "Master %u replaced a corrupt master within the "
                                               "last day: check that disk. The old directory is "
                                               "kept, with the suffix .damaged.",
                                               core->masters[i].master));
        else if (reports(core, i, WIRE_STORE_REPAIRED))
            cm_notice_add(message, text_format(text, sizeof text,
                                               "Master %u repaired a damaged file within the last "
                                               "day, and lost nothing: check that disk.",
                                               core->masters[i].master));
    }
}
