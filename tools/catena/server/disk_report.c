#include "tools/catena/server/disk_report.h"

#include <string.h>

static const char more[] = " See the host's log for more.";

static void shorten(struct text *text)
{
    if (text->length <= DISK_REPORT_BYTES)
        return;
    text->length = DISK_REPORT_BYTES - strlen("...") - strlen(more);
    while ((text->data[text->length] & 0xc0) == 0x80) /* not within a character */
        text->length--;
    text_append(text, "...%s", more);
}

static const char *gap(const struct text *text)
{
    return text->length == 0 ? "" : " ";
}

void disk_report_alarms(const struct volumes *volumes, const char *host,
                        const struct words *failures, struct text *text)
{
    if (volumes->count < volumes->own)
        text_append(text, "%sHost %s runs without %zu of its %zu disks", gap(text), host,
                    volumes->own - volumes->count, volumes->own);
    for (size_t i = volumes->count; i < volumes->own; i++)
        text_append(text, "%s%s.", i == volumes->count ? ": " : " Also, ",
                    text_cstr(&volumes->items[i].problem));
    for (size_t i = 0; i < failures->count; i++)
        text_append(text, "%sOn host %s, %s.", gap(text), host, failures->items[i]);
    shorten(text);
}

/* What stands before and after the subjects of an event: [0] for one, [1] for several. */
static const struct {
    const char *before;
    const char *after;
} phrases[][2] = {
    [INVENTORY_FOUND_EMPTY] = {{"found", " empty"}, {"found", " empty"}},
    [INVENTORY_NODE_REPLACED] = {{"gave up node", ", whose disk is gone"},
                                 {"gave up nodes", ", whose disks are gone"}},
    [INVENTORY_MASTER_REPLACED] = {{"gave up master", ""}, {"gave up masters", ""}},
    [INVENTORY_ROLLED_BACK] = {{"found an older copy in", ""}, {"found older copies in", ""}},
};

/* Appends "; it BEFORE a, b and c AFTER". False: there is no such event. */
static bool print_events(const struct inventory *inventory, enum inventory_event event,
                         uint64_t now_ms, struct text *text)
{
    struct words subjects = {0};
    inventory_list_events(inventory, event, now_ms, &subjects);
    size_t count = subjects.count;
    if (count > 0) {
        text_append(text, "; it %s %s", phrases[event][count > 1].before, subjects.items[0]);
        for (size_t i = 1; i < count; i++)
            text_append(text, "%s%s", i + 1 < count ? ", " : " and ", subjects.items[i]);
        text_append(text, "%s", phrases[event][count > 1].after);
    }
    words_release(&subjects);
    return count > 0;
}

void disk_report_notices(const struct inventory *inventory, const char *host, uint64_t now_ms,
                         struct text *text)
{
    struct text events = {0};
    (void)print_events(inventory, INVENTORY_FOUND_EMPTY, now_ms, &events);
    bool has_replaced = print_events(inventory, INVENTORY_NODE_REPLACED, now_ms, &events);
    (void)print_events(inventory, INVENTORY_MASTER_REPLACED, now_ms, &events);
    (void)print_events(inventory, INVENTORY_ROLLED_BACK, now_ms, &events);
    if (events.length > 0)
        text_append(text, "%sThe disks of host %s changed within the last day:%s.", gap(text), host,
                    events.data + 1);
    if (has_replaced)
        text_append(text, " If a disk is merely not mounted: stop that server, mount the disk, and "
                          "start it.");
    text_release(&events);
    shorten(text);
}
