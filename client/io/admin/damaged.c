/* The list of corrupt objects: asked of all running nodes concurrently, and merged. */
#include <stdlib.h>
#include <string.h>

#include "base/contract.h"
#include "base/features.h"
#include "base/generic/array.h"
#include "base/generic/u64.h"
#include "base/system/clock.h"
#include "client/io/own_transport.h"
#include "client/io/status.h"
#include "wire/transport/identity.h"

enum { ANSWER_MS = 5000, EVENTS_MAX = 64 };

_Static_assert((int)CATENA_DAMAGED_RECORDS == (int)WIRE_DAMAGED_RECORDS,
               "the kinds are the wire's");

/* An item, and the range of the ids of the snapshots that it affects. */
struct finding {
    struct catena_damaged item;
    uint64_t snapshot_first; /* UINT64_MAX if there is none */
    uint64_t snapshot_last;
    uint32_t awaited;
};

/* All snapshots of one bucket. */
struct catalog {
    struct catalog *next;
    char bucket[BOUND_BUCKET_NAME_MAX + 1];
    struct catena_snapshot *snapshots;
    size_t count;
};

struct result {
    struct catena_damaged_list list;
    struct catalog *catalogs; /* list.snapshots points into them */
};

struct asking {
    struct transport *transport;
    const struct catena_cluster *cluster;
    bool *is_awaited; /* by the node's place in the cluster */
    size_t awaited;
    struct catena_damaged_list *list;
    struct finding *findings;
    size_t count;
    bool is_denied;
    uint32_t absent; /* a node that is down or has not answered; 0: none */
};

static void note_incomplete(struct asking *asking, size_t place, const char *why)
{
    struct catena_damaged_list *list = asking->list;
    if (list->is_complete)
        (void)text_format(list->incomplete_text, sizeof list->incomplete_text, "node %u: %s",
                          asking->cluster->nodes[place].node, why);
    list->is_complete = false;
}

/* `why` is NULL if the node has told everything. */
static void end_node(struct asking *asking, size_t place, const char *why)
{
    asking->is_awaited[place] = false;
    asking->awaited--;
    if (why == NULL)
        return;
    note_incomplete(asking, place, why);
    if (asking->absent == 0)
        asking->absent = asking->cluster->nodes[place].node;
}

/* Under the bucket's own name, a value of its snapshots would be taken for the current object. */
static char *copy_bucket(const struct wire_damaged *item)
{
    static const char suffix[] = "@*";
    char *text = bytes_copy(item->bucket.data, item->bucket.length);
    if (item->is_kept) {
        text = mem_realloc(text, item->bucket.length + sizeof suffix);
        memcpy(text + item->bucket.length, suffix, sizeof suffix);
    }
    return text;
}

static bool is_registered(const struct catena_cluster *cluster, uint32_t node)
{
    for (size_t i = 0; i < cluster->node_count; i++)
        if (cluster->nodes[i].node == node)
            return true;
    return false;
}

static void add_item(struct asking *asking, uint32_t node, const struct wire_damaged *item)
{
    asking->findings =
        array_grow_by_count(asking->findings, asking->count, sizeof *asking->findings);
    struct finding *finding = &asking->findings[asking->count++];
    finding->snapshot_first = item->snapshot_last == 0 ? UINT64_MAX : item->snapshot_first;
    finding->snapshot_last = item->snapshot_last;
    finding->awaited = is_registered(asking->cluster, item->awaited) ? item->awaited : 0;
    finding->item = (struct catena_damaged){
        .kind = item->kind <= WIRE_DAMAGED_RECORDS ? (enum catena_damaged_kind)item->kind
                                                   : CATENA_DAMAGED_UNNAMED,
        .chain = item->chain,
        .bucket = copy_bucket(item),
        .key = bytes_copy(item->key.data, item->key.length),
        .key_length = item->key.length,
        .version = {.epoch = item->version.epoch, .lsn = item->version.lsn},
        .id = {.epoch = item->id.epoch, .lsn = item->id.lsn},
        .pieces = item->pieces,
        .is_lost = item->lost,
        .is_coded = item->is_coded,
        .nodes = {node},
        .node_count = 1,
        .end_bucket = bytes_copy(item->end_bucket.data, item->end_bucket.length),
        .end_key = bytes_copy(item->end_key.data, item->end_key.length),
        .end_key_length = item->end_key.length,
    };
}

static void add_key(struct asking *asking, const struct wire_damaged *item)
{
    struct catena_damaged_list *list = asking->list;
    list->lost_keys =
        array_grow_by_count(list->lost_keys, list->lost_key_count, sizeof *list->lost_keys);
    list->lost_keys[list->lost_key_count++] = (struct catena_lost_key){
        .chain = item->chain,
        .bucket = copy_bucket(item),
        .key = bytes_copy(item->key.data, item->key.length),
        .key_length = item->key.length,
        .may_be_deleted = item->may_be_deleted,
    };
}

static void ask_page(struct asking *asking, uint64_t conn, const struct wire_damage_listed *after)
{
    struct wire_message message = {.type = WIRE_DAMAGE_LIST};
    message.u.damage_list = (struct wire_damage_list){.request = 1,
                                                      .chain = after->chain,
                                                      .upload = after->upload,
                                                      .wants_names = true,
                                                      .name = after->name};
    (void)transport_send(asking->transport, conn, &message);
    transport_flush(asking->transport);
}

static void take_page(struct asking *asking, size_t place, uint64_t conn,
                      const struct wire_damage_listed *listed)
{
    for (uint32_t i = 0; i < listed->items_count; i++) {
        if (listed->items[i].is_named)
            add_key(asking, &listed->items[i]);
        else
            add_item(asking, asking->cluster->nodes[place].node, &listed->items[i]);
    }
    asking->list->is_searching = asking->list->is_searching || listed->is_searching;
    if (listed->is_searching)
        note_incomplete(asking, place, "it is still searching its value log for lost keys");
    if (listed->has_more_names)
        note_incomplete(asking, place, "its value log has more lost keys than it lists");
    if (listed->incomplete)
        note_incomplete(asking, place,
                        "it has more corrupt pieces than it lists; the others appear when "
                        "these are repaired or deleted");
    if (listed->truncated)
        ask_page(asking, conn, listed);
    else
        end_node(asking, place, NULL);
}

static void take_event(struct asking *asking, const struct transport_event *event)
{
    size_t place = (size_t)event->tag - 1;
    const struct wire_message *message = &event->message;
    if (place >= asking->cluster->node_count || !asking->is_awaited[place])
        return;
    if (event->kind == TRANSPORT_OPENED &&
        identity_matches(&message->u.hello, WIRE_ROLE_NODE, asking->cluster->nodes[place].node)) {
        ask_page(asking, event->conn, &(struct wire_damage_listed){0});
    } else if (event->kind != TRANSPORT_MESSAGE) {
        end_node(asking, place, event->text[0] != '\0' ? event->text : err_text(event->err));
    } else if (message->type == WIRE_DAMAGE_LISTED) {
        take_page(asking, place, event->conn, &message->u.damage_listed);
    } else if (message->type == WIRE_REFUSED) {
        asking->is_denied = asking->is_denied || message->u.refused.err == ERR_ACCESS;
        end_node(asking, place, "it refused the request");
    }
}

static void ask_all(struct asking *asking)
{
    const struct catena_cluster *cluster = asking->cluster;
    struct transport_event *events = mem_alloc(EVENTS_MAX * sizeof *events);
    for (size_t i = 0; i < cluster->node_count; i++) {
        asking->is_awaited[i] = strcmp(cluster->nodes[i].state, "down") != 0;
        asking->awaited += asking->is_awaited[i];
        if (asking->is_awaited[i])
            transport_dial(asking->transport, cluster->nodes[i].address, i + 1, ANSWER_MS);
        else if (asking->absent == 0)
            asking->absent = cluster->nodes[i].node;
    }
    uint64_t until_us = clock_monotonic_us() + ANSWER_MS * UINT64_C(1000);
    for (uint64_t now_us; asking->awaited > 0 && (now_us = clock_monotonic_us()) < until_us;) {
        uint32_t taken = transport_wait(asking->transport, events, EVENTS_MAX, until_us - now_us);
        for (uint32_t i = 0; i < taken; i++) {
            take_event(asking, &events[i]);
            wire_message_release(&events[i].message);
        }
        if (taken > 0)
            until_us = clock_monotonic_us() + ANSWER_MS * UINT64_C(1000);
    }
    for (size_t i = 0; i < cluster->node_count; i++)
        if (asking->is_awaited[i])
            end_node(asking, i, "it did not answer in time");
    mem_free(events);
}

/* ---- merging ---- */

static int compare_numbers(uint64_t a, uint64_t b)
{
    return a < b ? -1 : a > b;
}

/* 0: the items speak of the same thing. */
static int compare_subjects(const struct catena_damaged *a, const struct catena_damaged *b)
{
    const int orders[] = {
        strcmp(a->bucket, b->bucket),
        slice_compare(slice_of(a->key, a->key_length), slice_of(b->key, b->key_length)),
        compare_numbers(a->kind, b->kind),
        compare_numbers(a->is_coded, b->is_coded),
        compare_numbers(a->chain, b->chain),
        compare_numbers(b->version.epoch, a->version.epoch),
        compare_numbers(b->version.lsn, a->version.lsn),
        strcmp(a->end_bucket, b->end_bucket),
        slice_compare(slice_of(a->end_key, a->end_key_length),
                      slice_of(b->end_key, b->end_key_length)),
    };
    for (size_t i = 0; i < ARRAY_COUNT(orders); i++)
        if (orders[i] != 0)
            return orders[i];
    return 0;
}

static int compare_items(const void *left, const void *right)
{
    const struct catena_damaged *a = &((const struct finding *)left)->item;
    const struct catena_damaged *b = &((const struct finding *)right)->item;
    int order = compare_subjects(a, b);
    return order != 0 ? order : compare_numbers(a->nodes[0], b->nodes[0]);
}

static void item_release(struct catena_damaged *item)
{
    mem_free(item->bucket);
    mem_free(item->key);
    mem_free(item->end_bucket);
    mem_free(item->end_key);
}

static void absorb(struct finding *into, struct finding *other)
{
    struct catena_damaged *last = &into->item;
    struct catena_damaged *item = &other->item;
    if (item->kind != CATENA_DAMAGED_RECORDS)
        last->pieces += item->pieces;
    else if (item->pieces > last->pieces)
        last->pieces = item->pieces;
    last->is_lost = last->is_lost || item->is_lost;
    if (last->nodes[last->node_count - 1] != item->nodes[0] &&
        last->node_count < CATENA_DAMAGED_NODES_MAX)
        last->nodes[last->node_count++] = item->nodes[0];
    into->snapshot_first = u64_min(into->snapshot_first, other->snapshot_first);
    into->snapshot_last = u64_max(into->snapshot_last, other->snapshot_last);
    into->awaited = into->awaited != 0 ? into->awaited : other->awaited;
    item_release(item);
}

static void merge(struct asking *asking)
{
    if (asking->count == 0)
        return;
    qsort(asking->findings, asking->count, sizeof *asking->findings, compare_items);
    struct finding *last = &asking->findings[0];
    for (size_t i = 1; i < asking->count; i++) {
        if (compare_subjects(&last->item, &asking->findings[i].item) == 0)
            absorb(last, &asking->findings[i]);
        else
            *++last = asking->findings[i];
    }
    asking->count = (size_t)(last - asking->findings) + 1;
}

static int compare_keys(const void *left, const void *right)
{
    const struct catena_lost_key *a = left;
    const struct catena_lost_key *b = right;
    int order = strcmp(a->bucket, b->bucket);
    return order != 0
               ? order
               : slice_compare(slice_of(a->key, a->key_length), slice_of(b->key, b->key_length));
}

static void key_release(struct catena_lost_key *key)
{
    mem_free(key->bucket);
    mem_free(key->key);
}

/* A key is named by each of its records, and by each replica. */
static void merge_keys(struct catena_damaged_list *list)
{
    if (list->lost_key_count == 0)
        return;
    qsort(list->lost_keys, list->lost_key_count, sizeof *list->lost_keys, compare_keys);
    struct catena_lost_key *last = &list->lost_keys[0];
    for (size_t i = 1; i < list->lost_key_count; i++) {
        struct catena_lost_key *key = &list->lost_keys[i];
        if (compare_keys(last, key) != 0) {
            *++last = *key;
            continue;
        }
        last->may_be_deleted = last->may_be_deleted && key->may_be_deleted;
        key_release(key);
    }
    list->lost_key_count = (size_t)(last - list->lost_keys) + 1;
}

/* ---- snapshots ---- */

/* The items are sorted by bucket, so only the latest catalog is worth comparing. */
static const struct catalog *catalog_of(struct catena_client *client, struct result *result,
                                        const char *name)
{
    struct catalog catalog = {.next = result->catalogs};
    text_format(catalog.bucket, sizeof catalog.bucket, "%.*s", (int)strcspn(name, "@"), name);
    if (catalog.next != NULL && strcmp(catalog.next->bucket, catalog.bucket) == 0)
        return catalog.next;
    if (catena_snapshot_list(client, catalog.bucket, &catalog.snapshots, &catalog.count) !=
        CATENA_OK) {
        result->list.is_complete = false;
        text_format(result->list.incomplete_text, sizeof result->list.incomplete_text, "%s",
                    catena_error_text());
    }
    result->catalogs = mem_alloc(sizeof catalog);
    *result->catalogs = catalog;
    return result->catalogs;
}

static struct catena_damaged_snapshots snapshots_of(const struct catalog *catalog,
                                                    const struct finding *finding)
{
    struct catena_damaged_snapshots range = {0};
    for (size_t i = 0; i < catalog->count; i++) {
        const struct catena_snapshot *snapshot = &catalog->snapshots[i];
        if (snapshot->id < finding->snapshot_first || snapshot->id > finding->snapshot_last)
            continue;
        if (range.count++ == 0)
            range.items = snapshot;
    }
    return range;
}

/* The list takes the findings' items over. */
static void fill_list(struct catena_client *client, const struct asking *asking,
                      struct result *result)
{
    struct catena_damaged_list *list = &result->list;
    list->count = asking->count;
    list->items = mem_calloc(list->count + 1, sizeof *list->items);
    list->snapshots = mem_calloc(list->count + 1, sizeof *list->snapshots);
    list->awaited = mem_calloc(list->count + 1, sizeof *list->awaited);
    for (size_t i = 0; i < list->count; i++) {
        const struct finding *finding = &asking->findings[i];
        list->items[i] = finding->item;
        if (finding->item.is_lost) /* R206: any node may have a retired copy */
            list->awaited[i] = finding->awaited != 0 ? finding->awaited : asking->absent;
        if (finding->snapshot_last != 0)
            list->snapshots[i] =
                snapshots_of(catalog_of(client, result, finding->item.bucket), finding);
    }
}

/* ---- the calls ---- */

static enum catena_status get(struct catena_client *client, const struct catena_cluster *cluster,
                              struct result *result)
{
    if (cluster->features < FEATURES_REPAIR)
        return fail_text(CATENA_UNSUPPORTED,
                         "listing corrupt objects needs feature level 6; catena status says what "
                         "the cluster waits for, and shows corruption by chain");
    struct asking asking = {
        .transport = own_transport_new(client, cluster), .cluster = cluster, .list = &result->list};
    if (asking.transport == NULL)
        return fail_text(CATENA_INTERNAL, "no threads are left to ask the nodes");
    asking.is_awaited = mem_calloc(cluster->node_count + 1, sizeof *asking.is_awaited);
    ask_all(&asking);
    transport_free(asking.transport);
    mem_free(asking.is_awaited);
    merge(&asking);
    merge_keys(&result->list);
    fill_list(client, &asking, result);
    mem_free(asking.findings);
    if (asking.is_denied)
        return fail_text(status_of_err(ERR_ACCESS),
                         "listing corrupt objects needs an operator's certificate");
    return succeed();
}

enum catena_status catena_damaged_get(struct catena_client *client,
                                      struct catena_damaged_list **ret_list)
{
    struct catena_cluster *cluster = NULL;
    if (ret_list == NULL)
        return fail_text(CATENA_INVALID, "ret_list must not be NULL");
    enum catena_status status = catena_cluster_get(client, &cluster);
    if (status != CATENA_OK)
        return status;
    struct result *result = mem_calloc(1, sizeof *result);
    struct catena_damaged_list *list = &result->list;
    list->is_complete = true;
    status = get(client, cluster, result);
    catena_cluster_free(cluster);
    if (status == CATENA_OK)
        *ret_list = list;
    else
        catena_damaged_free(list);
    return status;
}

void catena_damaged_free(struct catena_damaged_list *list)
{
    if (list == NULL)
        return;
    for (size_t i = 0; i < list->count; i++)
        item_release(&list->items[i]);
    for (size_t i = 0; i < list->lost_key_count; i++)
        key_release(&list->lost_keys[i]);
    mem_free(list->lost_keys);
    mem_free(list->items);
    mem_free(list->snapshots);
    mem_free(list->awaited);
    struct result *result = CONTAINER_OF(list, struct result, list);
    while (result->catalogs != NULL) {
        struct catalog *catalog = result->catalogs;
        result->catalogs = catalog->next;
        free(catalog->snapshots);
        mem_free(catalog);
    }
    mem_free(result);
}
