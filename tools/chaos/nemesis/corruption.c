#include "tools/chaos/nemesis/corruption.h"

#include <cjson/cJSON.h>
#include <fcntl.h>
#include <fts.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/system/clock.h"
#include "tools/chaos/workload/value.h"

enum { MARK_BYTES = 32, MARK_OFFSET = 1000, BLOCK_BYTES = 1 << 20, SCRUB_RATE = 200 << 20 };

const char corruption_bucket[] = "chaos-corrupt";

/* ---- pieces in files ---- */

static void make_mark(const struct piece *piece, uint8_t mark[MARK_BYTES])
{
    bool is_record = piece->kind == PIECE_RECORD;
    size_t length = is_record ? PROBE_META_BYTES : piece->object->length;
    size_t offset = is_record ? PROBE_META_BYTES - MARK_BYTES : piece->offset + MARK_OFFSET;
    PRE(offset + MARK_BYTES <= length);
    uint8_t *bytes = mem_alloc(length);
    value_fill(piece->object->value, bytes, length);
    memcpy(mark, bytes + offset, MARK_BYTES);
    mem_free(bytes);
}

/* Blocks overlap by one byte less than a mark, so each mark is whole in exactly one of them. */
static uint32_t search_file(const char *path, const uint8_t *mark, bool flips, uint8_t *block)
{
    uint32_t count = 0;
    ssize_t length = 0;
    const uint8_t flipped = mark[0] ^ 1u;
    int fd = open(path, (flips ? O_RDWR : O_RDONLY) | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) /* the node has just deleted it */
        return 0;
    for (off_t at = 0; (length = pread(fd, block, BLOCK_BYTES, at)) >= MARK_BYTES;
         at += length - MARK_BYTES + 1) {
        const uint8_t *end = block + length;
        for (const uint8_t *found = block;
             (found = memmem(found, (size_t)(end - found), mark, MARK_BYTES)) != NULL; found++)
            count += !flips || pwrite(fd, &flipped, 1, at + (found - block)) == 1;
    }
    (void)close(fd);
    return count;
}

static bool may_hold(const char *suffix, const struct piece *piece)
{
    return (piece->kind != PIECE_RECORD && strcmp(suffix, ".seg") == 0) ||
           (piece->kind != PIECE_CHUNK && strcmp(suffix, ".sst") == 0);
}

uint32_t piece_search(const struct piece *piece, const char *dir, bool flips)
{
    char root[HOST_PATH_BYTES];
    uint8_t mark[MARK_BYTES];
    uint32_t count = 0;
    uint8_t *block = mem_alloc(BLOCK_BYTES);
    make_mark(piece, mark);
    char *roots[] = {text_format(root, sizeof root, "%s", dir), NULL};
    FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    FTSENT *entry;
    while (tree != NULL && (entry = fts_read(tree)) != NULL) {
        const char *suffix = strrchr(entry->fts_name, '.');
        if (entry->fts_info == FTS_F && suffix != NULL && may_hold(suffix, piece))
            count += search_file(entry->fts_path, mark, flips, block);
    }
    if (tree != NULL)
        (void)fts_close(tree);
    mem_free(block);
    return count;
}

uint32_t piece_search_nodes(struct rig *rig, const struct piece *piece, bool flips)
{
    uint32_t count = 0;
    for (uint32_t id = 1; id <= rig->nodes; id++)
        count += piece_search(piece, rig_node(rig, id)->dir, flips);
    return count;
}

bool corruption_strike(struct rig *rig, uint32_t (*corrupt)(struct host *node), uint32_t needed,
                       const char *excuse)
{
    struct text names = {0};
    uint32_t hit = 0;
    for (uint32_t id = 1; id <= rig->nodes; id++) {
        if (corrupt(rig_node(rig, id)) > 0)
            text_append(&names, "%s%s", hit++ == 0 ? "" : " ", rig_node(rig, id)->name);
    }
    if (hit < needed)
        rig_decline(rig, "%s", excuse);
    else
        rig_say(rig, "%s", text_cstr(&names));
    text_release(&names);
    return hit >= needed;
}

/* ---- the cluster ---- */

size_t corruption_prepare(struct rig *rig, struct probe *objects, size_t count,
                          uint32_t ret_nodes[RIG_NODES_MAX])
{
    uint32_t chain = 0;
    size_t replicas = 0;
    if (probe_make_bucket(rig, corruption_bucket))
        replicas = probe_locate(rig, &objects[0], &chain, ret_nodes);
    for (size_t i = 0; replicas > 0 && i < count; i++) {
        if (!probe_move_to(rig, &objects[i], chain) || probe_put(rig, &objects[i]) != CATENA_OK)
            replicas = 0;
    }
    if (replicas == 0)
        (void)probe_decline(rig);
    return replicas;
}

struct scrubs {
    uint64_t since_ms;
    bool is_done[RIG_NODES_MAX];
};

/* A node that starts again has forgotten that it was asked. */
static bool are_scrubbed(struct rig *rig, void *context)
{
    struct scrubs *scrubs = context;
    const struct catena_cluster *cluster = rig_ask(rig);
    for (size_t i = 0; cluster != NULL && i < cluster->scrub_count; i++) {
        const struct catena_scrub *scrub = &cluster->scrubs[i];
        bool *is_done = &scrubs->is_done[scrub->node - 1];
        *is_done = *is_done || rig_has_scrubbed(scrub, scrubs->since_ms);
        if (!*is_done && !scrub->is_running)
            (void)catena_admin_scrub_start(rig->client, scrub->node, SCRUB_RATE);
    }
    return memchr(scrubs->is_done, false, rig->nodes) == NULL;
}

void corruption_scrub(struct rig *rig)
{
    struct scrubs scrubs = {.since_ms = clock_wall_ms()};
    (void)rig_expect(
        rig, PROMISE_ORDERS, rig_until(rig, CORRUPTION_LIMIT_US, are_scrubbed, &scrubs),
        "not every node finished its scrub within %d s", CORRUPTION_LIMIT_US / 1000000);
}

static bool has_text(const cJSON *item, const char *name, const char *wanted)
{
    const char *text = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(item, name));
    return text != NULL && strcmp(text, wanted) == 0;
}

struct damage_list corruption_ask(struct rig *rig, const struct probe *object)
{
    struct damage_list list = {0};
    struct text output;
    const cJSON *item = NULL;
    text_init(&output);
    (void)rig_command(rig, (const char *[]){"admin", "damaged", "--json", NULL}, &output);
    cJSON *answer = cJSON_Parse(text_cstr(&output));
    const cJSON *items = cJSON_GetObjectItemCaseSensitive(answer, "damaged");
    list.is_complete =
        cJSON_IsArray(items) && cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(answer, "complete"));
    cJSON_ArrayForEach(item, items)
    {
        list.count++;
        if (has_text(item, "bucket", object->bucket) && has_text(item, "key", object->key)) {
            list.is_listed = true;
            list.is_lost = cJSON_IsTrue(cJSON_GetObjectItemCaseSensitive(item, "lost"));
        }
    }
    cJSON_Delete(answer);
    text_release(&output);
    return list;
}

bool corruption_is_replicated(struct rig *rig, void *object)
{
    uint32_t chain = 0;
    uint32_t nodes[RIG_NODES_MAX];
    return probe_locate(rig, object, &chain, nodes) >= RIG_REPLICAS;
}

struct healing {
    const struct probe *objects;
    size_t count;
    char why[300];
    bool is_wrong; /* an answer that no later one can make good */
};

static bool are_readable(struct rig *rig, void *context)
{
    struct healing *healing = context;
    for (size_t i = 0; i < healing->count; i++) {
        enum catena_status status = probe_try_get(rig->client, &healing->objects[i]);
        if (status == CATENA_OK)
            continue;
        healing->is_wrong = status == CATENA_INTERNAL || status == CATENA_NO_KEY;
        (void)text_format(healing->why, sizeof healing->why, "%s cannot be read: %s",
                          healing->objects[i].key,
                          status == CATENA_INTERNAL ? "it has other bytes" : catena_error_text());
        return healing->is_wrong;
    }
    return true;
}

static bool are_healed(struct rig *rig, void *context)
{
    struct healing *healing = context;
    for (size_t i = 0; i < healing->count; i++) {
        struct probe object = healing->objects[i];
        (void)text_format(healing->why, sizeof healing->why, "the chain of %s lacks a replica",
                          object.key);
        if (!corruption_is_replicated(rig, &object))
            return false;
    }
    struct damage_list list = corruption_ask(rig, &healing->objects[0]);
    (void)text_format(healing->why, sizeof healing->why, "catena admin damaged %s",
                      list.is_complete ? "still lists objects" : "gives no complete list");
    return list.is_complete && list.count == 0 && are_readable(rig, healing);
}

bool corruption_expect_healed(struct rig *rig, const struct probe *objects, size_t count)
{
    struct healing healing = {.objects = objects, .count = count};
    /* Either a reader or the scrub is the first to meet the corruption. */
    bool holds = prng_once_in(&rig->prng, 2) ||
                 (rig_until(rig, CORRUPTION_LIMIT_US, are_readable, &healing) && !healing.is_wrong);
    if (holds) {
        corruption_scrub(rig);
        holds = rig_until(rig, CORRUPTION_LIMIT_US, are_healed, &healing) && !healing.is_wrong;
    }
    return rig_expect(rig, PROMISE_RECOVERED, holds, "every piece is intact on some node, but %s",
                      healing.why);
}
