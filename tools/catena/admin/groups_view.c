#include "tools/catena/admin/groups_view.h"

#include <inttypes.h>
#include <stdio.h>

#include "tools/catena/common/name.h"
#include "tools/shared/coding_view.h"

enum { GROUPS_LISTED_MAX = 8 };

void view_print_coding_trouble(const struct catena_coding *coding)
{
    if (coding == NULL || coding->groups_degraded == 0)
        return;
    struct text trouble;
    text_init(&trouble);
    const char *advice = view_coding_trouble(coding, &trouble);
    (void)printf("         %s\n         to do: %s\n", text_cstr(&trouble), advice);
    text_release(&trouble);
}

void view_print_coding(const struct catena_coding *coding)
{
    char size[SHOW_SIZE];
    if (coding == NULL)
        return;
    (void)printf("coding   %s coded", show_bytes(coding->usage.coded_bytes, size));
    (void)printf(" in %s of fragments", show_bytes(coding->usage.fragment_bytes, size));
    (void)printf(", %s saved", show_bytes(coding->saved_bytes, size));
    (void)printf("; backlog %s%s", show_bytes(coding->usage.backlog_bytes, size),
                 coding->is_known ? "" : " (still counting)");
    if (coding->groups_total > 0)
        (void)printf("; smallest margin %" PRId32, coding->margin);
    (void)printf("\n");
    if (coding->slots_rebuilding > 0)
        (void)printf("         %" PRIu32 " slot(s) being rebuilt or moved, about %s left\n",
                     coding->slots_rebuilding, show_bytes(coding->rebuild_bytes, size));
}

static void print_slot(const struct catena_coding_slot *slot)
{
    if (slot->node == 0) {
        (void)printf(" none");
        return;
    }
    (void)printf(" %" PRIu32, slot->node);
    if (!slot->is_available)
        (void)printf(" (%s)", slot->is_complete ? "unavailable" : "rebuilding");
    else if (!slot->is_complete)
        (void)printf(" (from %" PRIu32 ")", slot->outgoing);
}

static void print_group(const struct catena_coding_group *group)
{
    char shape[VIEW_SHAPE_SIZE];
    char size[SHOW_SIZE];
    (void)printf("  %5" PRIu64 "  %-4s  margin %-2" PRId32 "  %10s  nodes", group->id,
                 view_shape_format(group->shape, shape), group->margin,
                 show_bytes(group->bytes, size));
    for (size_t i = 0; i < group->slot_count; i++)
        print_slot(&group->slots[i]);
    (void)printf("%s\n", group->is_open ? "" : "  -- takes no new data");
}

void view_print_groups(const struct catena_coding *coding, bool lists_all)
{
    uint32_t listed = 0;
    if (coding == NULL || coding->groups_total == 0)
        return;
    (void)printf("groups   %" PRIu32 "\n", coding->groups_total);
    for (size_t i = 0; i < coding->group_count; i++) {
        const struct catena_coding_group *group = &coding->groups[i];
        if (lists_all || (listed < GROUPS_LISTED_MAX && view_group_is_degraded(group))) {
            print_group(group);
            listed++;
        }
    }
    if (lists_all && listed < coding->groups_total)
        (void)printf("         and %" PRIu32 " more, none with a smaller margin\n",
                     coding->groups_total - listed);
    else if (listed < coding->groups_degraded)
        (void)printf("         and %" PRIu32
                     " more degraded group(s): see catena status --groups\n",
                     coding->groups_degraded - listed);
}
