#include "config_master/core/leader/quotas.h"

#include "base/buf.h"
#include "base/contract.h"
#include "base/features.h"
#include "base/generic/owning_map.h"
#include "base/generic/u64.h"
#include "base/hash.h"
#include "base/planted.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/live.h"
#include "placement/placement.h"

enum {
    UNKNOWN_FOR_US =
        2000000,         /* so long a bucket waits for nodes that have not told what they have */
    BOOK_US = 10,        /* pause for each book after all were looked at */
    NEAR_OBJECTS = 1000, /* where so little is left, or an eighth, changes are told at once */
    NEAR_BYTES = 67108864,
    NEARLY_FULL = 900, /* per mille: what status tells of */
    STATUS_MOST = 32,
};

struct amount {
    int64_t objects;
    int64_t bytes;
};

struct cm_quota_owner {
    struct slice id; /* in the state */
    struct cm_limit limit;
    struct amount has;
    uint32_t buckets;
    uint32_t uncounted;
    uint32_t missing;
    bool is_known;
};

/* What one chain has of a bucket. */
struct cm_figure {
    bool has_amount; /* false: the chain is still counting, and no earlier amount is known */
    struct amount has;
    struct amount first; /* the first amount of this chain that this leader knew */
    uint32_t splits;     /* `has` covers the keys that the chain had after this many splits */
    uint64_t epoch;      /* in which the chain's head told it */
    uint8_t flags;       /* WIRE_USAGE_* */
};

/* A bucket that a quota concerns, its own or its owner's. */
struct cm_quota_book {
    struct list_node place;
    uint64_t bucket;
    uint64_t changed;
    uint64_t since; /* the change with which it came */
    uint64_t since_us;
    bool is_current; /* scratch of make_books */
    bool is_known;
    bool is_due;
    struct cm_limit limit;
    uint32_t owner; /* in owners, or owner_count */
    struct map figures;
    struct amount has;
    uint32_t uncounted;
    uint32_t missing;      /* chains whose usage `has` lacks */
    struct wire_room room; /* as told */
};

void cm_quotas_begin(struct cm_core *core)
{
    core->quotas = (struct cm_quotas){.state_changes = UINT64_MAX};
    map_init(&core->quotas.books);
    list_init(&core->quotas.order);
}

void cm_quotas_reset(struct cm_core *core)
{
    size_t cursor = 0;
    struct cm_quota_book *book;
    while ((book = map_next(&core->quotas.books, &cursor, NULL)) != NULL) {
        map_free_values(&book->figures);
        mem_free(book);
    }
    map_release(&core->quotas.books);
    mem_free(core->quotas.owners);
    cm_quotas_begin(core);
}

/* ---- which buckets ---- */

static void make_owners(struct cm_quotas *quotas, const struct cm_state *state)
{
    mem_free(quotas->owners);
    quotas->owners = mem_calloc(state->key_count + 1, sizeof *quotas->owners);
    quotas->owner_count = 0;
    for (uint32_t i = 0; i < state->key_count; i++) {
        const struct cm_key *key = &state->keys[i];
        if (key->quota.bytes != 0 || key->quota.objects != 0)
            quotas->owners[quotas->owner_count++] =
                (struct cm_quota_owner){.id = cm_key_id(key), .limit = key->quota};
    }
}

static uint32_t find_owner(const struct cm_quotas *quotas, struct slice id)
{
    uint32_t low = 0;
    uint32_t high = quotas->owner_count;
    while (low < high && id.length > 0) {
        uint32_t middle = low + (high - low) / 2;
        int order = slice_compare(quotas->owners[middle].id, id);
        if (order == 0)
            return middle;
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return quotas->owner_count;
}

static void change(struct cm_quotas *quotas, struct cm_quota_book *book)
{
    book->changed = ++quotas->changes;
    list_remove(&book->place);
    list_append(&quotas->order, &book->place);
}

static struct cm_quota_book *make_book(struct cm_core *core, uint64_t bucket)
{
    struct cm_quotas *quotas = &core->quotas;
    struct cm_quota_book *book = map_get(&quotas->books, bucket);
    if (book == NULL) {
        book = mem_calloc(1, sizeof *book);
        book->bucket = bucket;
        list_init(&book->place);
        map_init(&book->figures);
        (void)map_put(&quotas->books, bucket, book);
    }
    if (book->room.flags == 0) { /* new, or again */
        book->room = (struct wire_room){.bucket = bucket, .flags = WIRE_ROOM_NEAR};
        change(quotas, book);
        book->since = book->changed;
        book->since_us = core->now_us;
        book->is_known = false;
        book->is_due = true;
    }
    return book;
}

/* The state has other quotas, buckets or owners than the books. Those of buckets that no quota
 * concerns any more stay until the next leader: nodes have to hear of it. */
static void make_books(struct cm_core *core)
{
    struct cm_quotas *quotas = &core->quotas;
    const struct cm_state *state = core->state;
    quotas->state_changes = state->quotas_changes;
    if (state->quotas_version == 0)
        return;
    make_owners(quotas, state);
    for (uint32_t i = 0; i < state->bucket_count; i++) {
        const struct cm_bucket *bucket = state->buckets[i];
        uint32_t owner = quotas->owner_count == 0 ? 0 : find_owner(quotas, cm_bucket_owner(bucket));
        if (bucket->quota.bytes == 0 && bucket->quota.objects == 0 && owner == quotas->owner_count)
            continue;
        struct cm_quota_book *book = make_book(core, bucket->id);
        book->limit = bucket->quota;
        book->owner = owner;
        book->is_current = true;
    }
    LIST_FOREACH_SAFE (node, &quotas->order) {
        struct cm_quota_book *book = CONTAINER_OF(node, struct cm_quota_book, place);
        if (!book->is_current && book->room.flags != 0) {
            map_free_values(&book->figures);
            book->room = (struct wire_room){.bucket = book->bucket};
            change(quotas, book);
        }
        book->is_current = false;
    }
    quotas->is_due = true;
    quotas->due_us = 0;
}

/* ---- what they have, and what is left ---- */

/* The two halves of a split report at different times (R50). Until the old chain has reported
 * without the keys that it gave away, its figure covers the new chain too. */
static bool is_counted_by_parent(const struct cm_core *core, const struct cm_quota_book *book,
                                 uint32_t chain)
{
    uint32_t founded = core->state->chains_founded;
    if (founded == 0 || chain < founded || PLANTED(R51_SPLIT_COUNTED_TWICE))
        return false;
    const struct cm_figure *parent = map_get(&book->figures, pl_split_parent(founded, chain));
    return parent != NULL && parent->has_amount &&
           parent->splits < pl_splits(founded, chain + 1, chain);
}

static void add_up(const struct cm_core *core, struct cm_quota_book *book)
{
    static const struct cm_figure none = {0};
    book->is_due = false;
    book->has = (struct amount){0};
    book->uncounted = 0;
    book->missing = 0;
    for (uint32_t chain = 0; chain < core->state->chain_count; chain++) {
        const struct cm_figure *figure = map_get(&book->figures, chain);
        figure = figure == NULL ? &none : figure;
        bool is_covered = is_counted_by_parent(core, book, chain);
        book->uncounted += (figure->flags & WIRE_USAGE_UNCOUNTED) != 0 ? 1 : 0;
        book->missing += figure->has_amount || is_covered ? 0 : 1;
        book->has.objects += figure->has.objects - (is_covered ? figure->first.objects : 0);
        book->has.bytes += figure->has.bytes - (is_covered ? figure->first.bytes : 0);
    }
}

static bool has_everybody_told(const struct cm_core *core, const struct cm_quota_book *book)
{
    if (core->now_us >= book->since_us + UNKNOWN_FOR_US)
        return true;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_live *live = map_get(&core->lives, core->state->nodes[i]->id);
        if (cm_is_alive(core, core->state->nodes[i]->id) &&
            (live == NULL || live->quotas_used < book->since))
            return false;
    }
    return true;
}

static int64_t smaller(uint64_t limit, int64_t has, int64_t room, unsigned flag, uint8_t *flags)
{
    int64_t left = (limit > INT64_MAX ? INT64_MAX : (int64_t)limit) - has;
    if (limit == 0 || left >= room)
        return room;
    *flags |= (uint8_t)flag;
    return left;
}

static bool is_near(int64_t left, uint64_t limit, int64_t little)
{
    return limit != 0 && (left < little || (uint64_t)left < limit / 8);
}

/* For a write to several of the owner's buckets (R171), and for shares of the quota (R51). */
static void describe_owner(const struct cm_quota_owner *owner, struct wire_room *room)
{
    uint8_t ignored = 0;
    room->owner = hash_bytes(owner->id, 0) | 1U;
    room->owner_buckets = owner->buckets;
    room->owner_objects =
        (uint64_t)smaller(owner->limit.objects, owner->has.objects, INT64_MAX, 0, &ignored);
    room->owner_bytes =
        (uint64_t)smaller(owner->limit.bytes, owner->has.bytes, INT64_MAX, 0, &ignored);
}

static struct wire_room room_of(const struct cm_quotas *quotas, const struct cm_quota_book *book)
{
    uint8_t flags = WIRE_ROOM_KNOWN;
    uint32_t missing = book->missing;
    struct amount left = {.objects = INT64_MAX, .bytes = INT64_MAX};
    const struct cm_limit *own = &book->limit;
    left.objects =
        smaller(own->objects, book->has.objects, left.objects, WIRE_ROOM_OBJECTS, &flags);
    left.bytes = smaller(own->bytes, book->has.bytes, left.bytes, WIRE_ROOM_BYTES, &flags);
    bool near = is_near(left.objects, own->objects, NEAR_OBJECTS) ||
                is_near(left.bytes, own->bytes, NEAR_BYTES);
    if (book->owner < quotas->owner_count) {
        const struct cm_quota_owner *owner = &quotas->owners[book->owner];
        left.objects = smaller(owner->limit.objects, owner->has.objects, left.objects,
                               WIRE_ROOM_OBJECTS | WIRE_ROOM_OBJECTS_OF_KEY, &flags);
        left.bytes = smaller(owner->limit.bytes, owner->has.bytes, left.bytes,
                             WIRE_ROOM_BYTES | WIRE_ROOM_BYTES_OF_KEY, &flags);
        missing = owner->missing;
        near = near || is_near(left.objects, owner->limit.objects, NEAR_OBJECTS) ||
               is_near(left.bytes, owner->limit.bytes, NEAR_BYTES);
    }
    struct wire_room room = {.bucket = book->bucket,
                             .objects = (uint64_t)left.objects,
                             .bytes = (uint64_t)left.bytes,
                             .flags = (uint8_t)(flags | (near ? WIRE_ROOM_NEAR : 0)),
                             .missing = missing};
    if (book->owner < quotas->owner_count)
        describe_owner(&quotas->owners[book->owner], &room);
    return room;
}

static bool is_same(const struct wire_room *a, const struct wire_room *b)
{
    return a->objects == b->objects && a->bytes == b->bytes && a->flags == b->flags &&
           a->missing == b->missing && a->owner == b->owner &&
           a->owner_buckets == b->owner_buckets && a->owner_objects == b->owner_objects &&
           a->owner_bytes == b->owner_bytes;
}

static void add_up_owners(struct cm_quotas *quotas)
{
    for (uint32_t i = 0; i < quotas->owner_count; i++) {
        struct cm_quota_owner *owner = &quotas->owners[i];
        owner->has = (struct amount){0};
        owner->buckets = 0;
        owner->uncounted = 0;
        owner->missing = 0;
        owner->is_known = true;
    }
    LIST_FOREACH (node, &quotas->order) {
        const struct cm_quota_book *book = CONTAINER_OF(node, struct cm_quota_book, place);
        if (book->room.flags == 0 || book->owner >= quotas->owner_count)
            continue;
        struct cm_quota_owner *owner = &quotas->owners[book->owner];
        owner->has.objects += book->has.objects;
        owner->has.bytes += book->has.bytes;
        owner->buckets++;
        owner->uncounted += book->uncounted;
        owner->missing += book->missing;
        owner->is_known = owner->is_known && book->is_known;
    }
}

static void look(struct cm_core *core)
{
    struct cm_quotas *quotas = &core->quotas;
    if (quotas->state_changes != core->state->quotas_changes)
        make_books(core);
    if ((!quotas->is_due && quotas->unknown == 0) || core->now_us < quotas->due_us)
        return;
    quotas->is_due = false;
    quotas->due_us = core->now_us + quotas->books.count * BOOK_US;
    quotas->unknown = 0;
    LIST_FOREACH (node, &quotas->order) {
        struct cm_quota_book *book = CONTAINER_OF(node, struct cm_quota_book, place);
        if (book->room.flags == 0)
            continue;
        if (book->is_due)
            add_up(core, book);
        book->is_known = book->is_known || has_everybody_told(core, book);
        quotas->unknown += book->is_known ? 0 : 1;
    }
    add_up_owners(quotas);
    uint64_t before = quotas->changes;
    LIST_FOREACH_SAFE (node, &quotas->order) {
        struct cm_quota_book *book = CONTAINER_OF(node, struct cm_quota_book, place);
        if (book->changed > before)
            break; /* they follow the others */
        bool is_owner_known =
            book->owner >= quotas->owner_count || quotas->owners[book->owner].is_known;
        if (book->room.flags == 0 || !book->is_known || !is_owner_known)
            continue;
        struct wire_room room = room_of(quotas, book);
        if (is_same(&room, &book->room))
            continue;
        book->room = room;
        change(quotas, book);
    }
}

static struct cm_figure *figure_of(struct cm_quota_book *book, uint32_t chain)
{
    struct cm_figure *figure = map_get(&book->figures, chain);
    if (figure == NULL) {
        figure = mem_calloc(1, sizeof *figure);
        (void)map_put(&book->figures, chain, figure);
    }
    return figure;
}

static void set_amount(struct cm_figure *figure, struct amount has, uint32_t splits)
{
    if (!figure->has_amount)
        figure->first = has;
    figure->has_amount = true;
    figure->has = has;
    figure->splits = splits;
}

/* A chain reports for the first time since it was split. If its new half has not reported yet, what
 * the chain has less than before is that half's. */
static void pass_to_half(const struct cm_state *state, struct cm_quota_book *book, uint32_t chain,
                         const struct cm_figure *before, struct amount has)
{
    uint64_t half_chain = chain + ((uint64_t)state->chains_founded << before->splits);
    if (half_chain >= state->chain_count)
        return;
    struct cm_figure *half = figure_of(book, (uint32_t)half_chain);
    struct amount given = {
        .objects = before->has.objects > has.objects ? before->has.objects - has.objects : 0,
        .bytes = before->has.bytes > has.bytes ? before->has.bytes - has.bytes : 0,
    };
    if (!half->has_amount)
        set_amount(half, given, before->splits + 1);
}

static void take_amount(const struct cm_state *state, struct cm_quota_book *book,
                        struct cm_figure *figure, const struct wire_usage *usage)
{
    uint32_t founded = state->chains_founded == 0 ? state->chain_count : state->chains_founded;
    uint32_t splits = pl_splits(founded, state->chain_count, usage->chain);
    if (usage->generation != 0 && usage->generation <= splits) {
        splits = usage->generation - 1;
    } else if (usage->generation == 0 && (usage->flags & WIRE_USAGE_FOREIGN) != 0) {
        /* Older releases count what they gave away until it is deleted, little by little. */
        if (figure->has_amount)
            return;
        splits -= splits > 0 ? 1 : 0;
    }
    struct amount has = {.objects = (int64_t)usage->objects, .bytes = (int64_t)usage->bytes};
    if (figure->has_amount && splits > figure->splits)
        pass_to_half(state, book, usage->chain, figure, has);
    set_amount(figure, has, splits);
}

static void take(struct cm_core *core, const struct wire_usage *usage)
{
    struct cm_quota_book *book = map_get(&core->quotas.books, usage->bucket);
    if (book == NULL || book->room.flags == 0 || usage->chain >= core->state->chain_count)
        return;
    struct cm_figure *figure = figure_of(book, usage->chain);
    if (usage->epoch < figure->epoch)
        return; /* a later head has reported */
    figure->epoch = usage->epoch;
    figure->flags = usage->flags;
    /* While a head counts, the chain's last known amount stands. */
    if ((usage->flags & WIRE_USAGE_UNCOUNTED) == 0)
        take_amount(core->state, book, figure, usage);
    book->is_due = true;
    core->quotas.is_due = true;
}

void cm_quotas_told(struct cm_core *core, struct cm_live *live, const struct wire_heartbeat *beat)
{
    if (beat->quotas_term != core->term)
        return;
    for (uint32_t i = 0; i < beat->usages_count; i++)
        take(core, &beat->usages[i]);
    live->quotas_heard = u64_max(live->quotas_heard, beat->quotas_heard);
    live->quotas_used = u64_max(live->quotas_used, beat->quotas_used);
}

void cm_quotas_order(struct cm_core *core, const struct wire_heartbeat *beat,
                     struct wire_message *message)
{
    if (core->state->features < FEATURES_QUOTAS)
        return;
    look(core);
    struct cm_quotas *quotas = &core->quotas;
    struct wire_beat_reply *reply = &message->u.beat_reply;
    uint64_t heard = beat->quotas_term == core->term ? beat->quotas_heard : 0;
    reply->quotas_term = core->term;
    reply->quotas_told = quotas->changes;
    reply->quotas_all = true;
    struct list_node *first = &quotas->order;
    uint32_t count = 0;
    while (first->previous != &quotas->order &&
           CONTAINER_OF(first->previous, struct cm_quota_book, place)->changed > heard) {
        first = first->previous;
        count++;
    }
    if (count == 0)
        return;
    if (count > BOUND_USAGES) {
        count = BOUND_USAGES;
        reply->quotas_all = false;
    }
    struct wire_room *rooms = cm_message_alloc(message, count * sizeof *rooms);
    for (uint32_t i = 0; i < count; i++, first = first->next) {
        const struct cm_quota_book *book = CONTAINER_OF(first, struct cm_quota_book, place);
        rooms[i] = book->room;
        if (!reply->quotas_all)
            reply->quotas_told = book->changed;
    }
    reply->rooms = rooms;
    reply->rooms_count = count;
}

bool cm_quotas_are_heard(struct cm_core *core, uint64_t *change)
{
    look(core);
    if (core->quotas.unknown > 0)
        return false;
    if (*change == 0)
        *change = core->quotas.changes;
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_live *live = map_get(&core->lives, core->state->nodes[i]->id);
        if (cm_is_alive(core, core->state->nodes[i]->id) &&
            (live == NULL || live->quotas_heard < *change))
            return false;
    }
    return true;
}

/* ---- for people ---- */

static uint64_t positive(int64_t value)
{
    return value < 0 ? 0 : (uint64_t)value;
}

static bool describe_bucket(const struct cm_core *core, const struct cm_bucket *bucket,
                            struct wire_quota *ret_quota)
{
    if (bucket->quota.bytes == 0 && bucket->quota.objects == 0)
        return false;
    const struct cm_quota_book *book = map_get(&core->quotas.books, bucket->id);
    *ret_quota = (struct wire_quota){.name = slice_of_text(bucket->name),
                                     .bytes = bucket->quota.bytes,
                                     .objects = bucket->quota.objects,
                                     .buckets = 1};
    if (book == NULL)
        return true;
    ret_quota->used_bytes = positive(book->has.bytes);
    ret_quota->used_objects = positive(book->has.objects);
    ret_quota->is_known = book->is_known;
    ret_quota->uncounted = book->uncounted;
    return true;
}

static bool describe_key(const struct cm_core *core, const struct cm_key *key,
                         struct wire_quota *ret_quota)
{
    uint32_t place = find_owner(&core->quotas, cm_key_id(key));
    if (place == core->quotas.owner_count)
        return false;
    const struct cm_quota_owner *owner = &core->quotas.owners[place];
    *ret_quota = (struct wire_quota){
        .is_key = true,
        .name = owner->id,
        .bytes = owner->limit.bytes,
        .objects = owner->limit.objects,
        .used_bytes = positive(owner->has.bytes),
        .used_objects = positive(owner->has.objects),
        .buckets = owner->buckets,
        .is_known = owner->is_known,
        .uncounted = owner->uncounted,
    };
    return true;
}

static bool is_used(uint64_t used, uint64_t limit, uint32_t per_mille)
{
    return limit != 0 && used >= limit / 1000 * per_mille + limit % 1000 * per_mille / 1000;
}

static bool has_used(const struct wire_quota *quota, uint32_t per_mille)
{
    return is_used(quota->used_bytes, quota->bytes, per_mille) ||
           is_used(quota->used_objects, quota->objects, per_mille);
}

uint32_t cm_quotas_list(struct cm_core *core, bool is_key, struct slice after, uint32_t at_least,
                        struct wire_quota *quotas, uint32_t most)
{
    const struct cm_state *state = core->state;
    uint32_t count = 0;
    look(core);
    uint32_t end = is_key ? state->key_count : state->bucket_count;
    uint32_t first = 0;
    if (after.length > 0)
        first = is_key ? cm_state_key_after(state, after) : cm_state_bucket_after(state, after);
    for (uint32_t i = first; i < end && count < most; i++) {
        bool is_there = is_key ? describe_key(core, &state->keys[i], &quotas[count])
                               : describe_bucket(core, state->buckets[i], &quotas[count]);
        if (is_there && (at_least == 0 || has_used(&quotas[count], at_least)))
            count++;
    }
    return count;
}

void cm_quotas_status(struct cm_core *core, struct wire_message *message)
{
    if (core->state->quotas_version == 0)
        return;
    struct wire_admin_reply *reply = &message->u.admin_reply;
    struct wire_quota *quotas = cm_message_alloc(message, 2 * STATUS_MOST * sizeof *quotas);
    struct slice all = slice_of(NULL, 0);
    reply->quotas = quotas;
    reply->quotas_count = cm_quotas_list(core, false, all, NEARLY_FULL, quotas, STATUS_MOST);
    reply->quotas_count +=
        cm_quotas_list(core, true, all, NEARLY_FULL, &quotas[reply->quotas_count], STATUS_MOST);
    for (uint32_t kind = 0; kind < 2; kind++) {
        uint32_t end = kind == 0 ? core->state->bucket_count : core->state->key_count;
        for (uint32_t i = 0; i < end; i++) {
            struct wire_quota quota;
            bool is_there = kind == 0 ? describe_bucket(core, core->state->buckets[i], &quota)
                                      : describe_key(core, &core->state->keys[i], &quota);
            reply->quotas_set += is_there ? 1 : 0;
            reply->quotas_reached += is_there && has_used(&quota, 1000) ? 1 : 0;
        }
    }
}
