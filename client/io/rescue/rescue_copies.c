/* The list of the nodes' stale and set-aside copies (R62). */
#include <stdlib.h>

#include "client/io/rescue/rescue_link.h"
#include "client/io/status.h"

_Static_assert((int)CATENA_COPY_DISCARDING == (int)WIRE_COPY_DISCARDING, "the states are the same");

/* The size of struct catena_copy is part of the ABI. So the times follow the array of copies. */
struct listed {
    struct catena_copy copy;
    uint64_t written_ms;
};

struct list {
    struct listed *items;
    size_t count;
};

static uint64_t *times_of(const struct catena_copies *copies)
{
    return (uint64_t *)(void *)(copies->items + copies->count);
}

static struct catena_copy copy_of(uint32_t node, const struct wire_copy *wire)
{
    return (struct catena_copy){
        .node = node,
        .chain = wire->chain,
        .number = wire->number,
        .state = wire->state <= WIRE_COPY_DISCARDING ? (enum catena_copy_state)wire->state
                                                     : CATENA_COPY_STALE,
        .is_incomplete = (wire->flags & WIRE_COPY_INCOMPLETE) != 0,
        .is_unreadable = (wire->flags & WIRE_COPY_UNREADABLE) != 0,
        .lacks_space = (wire->flags & WIRE_COPY_NO_SPACE) != 0,
        .is_counted = (wire->flags & WIRE_COPY_UNCOUNTED) == 0,
        .is_unsplit = (wire->flags & WIRE_COPY_UNSPLIT) != 0,
        .position = version_of(wire->position),
        .restart_epoch = wire->restart.epoch,
        .restart_position = version_of(wire->restart.position),
        .objects = wire->objects,
        .bytes = wire->bytes,
        .locked = wire->locked,
    };
}

static enum catena_status add_copies(struct rescue_link *link, struct list *copies)
{
    struct wire_rescue ask = {.step = WIRE_RESCUE_COPIES};
    for (bool has_more = true; has_more;) {
        struct wire_message reply;
        enum catena_status status = rescue_link_ask(link, ask, &reply);
        if (status != CATENA_OK)
            return status;
        const struct wire_rescued *page = &reply.u.rescued;
        uint32_t from = ask.number;
        copies->items = mem_realloc(copies->items, (copies->count + page->copies_count + 1) *
                                                       sizeof *copies->items);
        for (uint32_t i = 0; i < page->copies_count; i++) {
            copies->items[copies->count++] =
                (struct listed){copy_of(link->node, &page->copies[i]), page->copies[i].written_ms};
            ask.number = page->copies[i].number + 1;
        }
        has_more = page->truncated && ask.number > from;
        wire_message_release(&reply);
    }
    return CATENA_OK;
}

static int compare(const void *left, const void *right)
{
    const struct catena_copy *a = &((const struct listed *)left)->copy;
    const struct catena_copy *b = &((const struct listed *)right)->copy;
    int order = origin_compare(origin_of(b->position), origin_of(a->position));
    if (a->chain != b->chain)
        return a->chain < b->chain ? -1 : 1;
    if (order != 0)
        return order;
    if (a->node != b->node)
        return a->node < b->node ? -1 : 1;
    return a->number < b->number ? -1 : a->number > b->number;
}

static void sort_into(struct list *list, struct catena_copies *copies)
{
    if (list->count == 0)
        return;
    qsort(list->items, list->count, sizeof *list->items, compare);
    copies->items = mem_calloc(list->count, sizeof *copies->items + sizeof(uint64_t));
    copies->count = list->count;
    for (size_t i = 0; i < list->count; i++) {
        copies->items[i] = list->items[i].copy;
        times_of(copies)[i] = list->items[i].written_ms;
    }
}

enum catena_status catena_admin_copies_list(struct catena_client *client,
                                            struct catena_copies *ret_copies)
{
    struct catena_cluster *cluster = NULL;
    struct rescue_link link;
    struct list list = {0};
    if (ret_copies == NULL)
        return fail_text(CATENA_INVALID, "ret_copies must not be NULL");
    enum catena_status status = catena_cluster_get(client, &cluster);
    if (status != CATENA_OK)
        return status;
    struct catena_copies copies = {.silent_nodes =
                                       mem_calloc(cluster->node_count + 1, sizeof(uint32_t))};
    status = rescue_link_open(client, &link);
    for (size_t i = 0; i < cluster->node_count && status == CATENA_OK; i++) {
        const struct catena_node *node = &cluster->nodes[i];
        enum catena_status asked =
            strcmp(node->state, "down") == 0 ? CATENA_UNREACHABLE : rescue_link_dial(&link, node);
        if (asked == CATENA_OK)
            asked = add_copies(&link, &list);
        if (asked == status_of_err(ERR_ACCESS))
            status = asked;
        else if (asked != CATENA_OK)
            copies.silent_nodes[copies.silent_count++] = node->node;
    }
    rescue_link_close(&link);
    catena_cluster_free(cluster);
    sort_into(&list, &copies);
    mem_free(list.items);
    if (status != CATENA_OK) {
        catena_copies_release(&copies);
        return status;
    }
    *ret_copies = copies;
    return succeed();
}

uint64_t catena_copies_written_ms(const struct catena_copies *copies, size_t index)
{
    return copies == NULL || index >= copies->count ? 0 : times_of(copies)[index];
}

void catena_copies_release(struct catena_copies *copies)
{
    if (copies == NULL)
        return;
    mem_free(copies->items);
    mem_free(copies->silent_nodes);
    *copies = (struct catena_copies){0};
}
