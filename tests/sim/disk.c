/* A disk: batches are written in groups, each synced group takes a while, and what was not synced
 * may be lost, any suffix of it. Batches become visible to reads early or late within what
 * base/kv.h allows. */
#include "base/buf.h"
#include "base/contract.h"
#include "base/generic/u64.h"
#include "tests/sim/check/check_torn.h"
#include "tests/sim/deletion/deletions.h"
#include "tests/sim/deletion/losses.h"
#include "tests/sim/deletion/orders.h"
#include "tests/sim/fault/faults.h"
#include "tests/sim/sim.h"

enum { WAIT_MAX_US = 400000 };

struct disk_write {
    struct list_node node;
    uint64_t token;
    struct kv_batch *batch; /* NULL once applied */
    bool sync;
};

struct sim_disk {
    struct sim_process *process;
    struct kv_memory *store;
    struct list_node queue; /* oldest first */
    uint32_t in_group;      /* of the queue: being written now */
    uint64_t group;         /* number of the group being written */
    uint64_t latency_min_us;
    uint64_t latency_max_us;
    uint64_t stalled_until_us;
    uint64_t groups_us[2]; /* how long the last two groups take */
    enum err fails;        /* what the next group says */
    bool has_failed;
    uint64_t applied; /* how many batches the store has */
    struct kv_memory *image;
    uint64_t image_applied;
    unsigned families;
};

struct sim_disk *disk_new(struct sim_process *process, unsigned families)
{
    struct sim_disk *disk = mem_calloc(1, sizeof *disk);
    disk->process = process;
    disk->families = families;
    disk->store = kv_memory_new(families);
    list_init(&disk->queue);
    disk_set_latency(disk, 50, 400);
    return disk;
}

static void drop_first(struct sim_disk *disk)
{
    struct disk_write *write = CONTAINER_OF(disk->queue.next, struct disk_write, node);
    list_remove(&write->node);
    kv_batch_free(write->batch);
    mem_free(write);
}

void disk_free(struct sim_disk *disk)
{
    while (!list_is_empty(&disk->queue))
        drop_first(disk);
    kv_memory_free(disk->store);
    kv_memory_free(disk->image);
    mem_free(disk);
}

struct kv_memory *disk_store(struct sim_disk *disk)
{
    return disk->store;
}

void disk_set_latency(struct sim_disk *disk, uint64_t min_us, uint64_t max_us)
{
    disk->latency_min_us = min_us;
    disk->latency_max_us = max_us;
}

void disk_stall(struct sim_disk *disk, uint64_t us)
{
    disk->stalled_until_us = disk->process->world->now_us + us;
}

void disk_fail_next(struct sim_disk *disk, enum err err)
{
    disk->fails = err;
}

void disk_swap(struct sim_disk *a, struct sim_disk *b)
{
    struct kv_memory *store = a->store;
    a->store = b->store;
    b->store = store;
    uint64_t applied = a->applied;
    a->applied = b->applied;
    b->applied = applied;
}

void disk_take_image(struct sim_disk *disk)
{
    kv_memory_free(disk->image);
    disk->image = kv_memory_clone(disk->store);
    kv_memory_mend(disk->image);
    disk->image_applied = disk->applied;
}

bool disk_has_failed(const struct sim_disk *disk)
{
    return disk->has_failed;
}

void disk_wipe(struct sim_disk *disk)
{
    kv_memory_wipe(disk->store);
    kv_memory_free(disk->image);
    disk->image = NULL;
}

bool disk_has_image(const struct sim_disk *disk)
{
    return disk->image != NULL;
}

static uint64_t next_batch_number(const struct sim_disk *disk)
{
    uint64_t number = disk->applied + 1;
    LIST_FOREACH (node, &disk->queue)
        number += CONTAINER_OF(node, struct disk_write, node)->batch != NULL;
    return number;
}

/* `next` is the number that the next batch would have had. A node that refuses to start on a
 * swapped disk loses nothing, and this count says nothing about its own disk. */
static void keep_batches(struct sim_disk *disk, uint64_t kept, uint64_t next)
{
    disk->applied = kept;
    if (disk->process->kind == SIM_NODE && kept + 1 < next)
        orders_note_lost_batches(disk->process, kept);
}

void disk_restore_image(struct sim_disk *disk)
{
    PRE(disk->image != NULL && list_is_empty(&disk->queue));
    kv_memory_free(disk->store);
    disk->store = disk->image;
    disk->image = NULL;
    keep_batches(disk, disk->image_applied, next_batch_number(disk));
}

static void apply(struct sim_disk *disk, struct disk_write *write)
{
    if (write->batch == NULL)
        return;
    enum err err = kv_memory_apply(disk->store, write->batch);
    PRE(err == ERR_OK);
    kv_batch_free(write->batch);
    write->batch = NULL;
    disk->applied++;
}

static void write_group(struct sim_disk *disk);

/* fsync failed: some of it may be there, nobody knows (case 40). */
static void group_failed(struct sim_disk *disk)
{
    struct disk_write *write = CONTAINER_OF(disk->queue.next, struct disk_write, node);
    struct sim_item *item = sim_item_new(SIM_ITEM_STORED);
    item->token = write->token;
    item->err = disk->fails;
    process_post(disk->process, disk->process->generation, item);
    disk->has_failed = true;
    disk->in_group = 0; /* nothing is written any more: the process halts */
    disk->group++;
}

static void group_written(struct world *world, void *subject, uint64_t group)
{
    struct sim_disk *disk = subject;
    if (disk->group != group || disk->in_group == 0)
        return;
    if (world->now_us < disk->stalled_until_us) {
        world_plan(world, disk->stalled_until_us - world->now_us, group_written, disk, group);
        return;
    }
    /* A copy that is lost for good has to be one of several. */
    if (disk->fails != ERR_OK &&
        (disk->fails == ERR_NO_SPACE || fault_can_spare_disk(disk->process))) {
        group_failed(disk);
        return;
    }
    disk->fails = ERR_OK;
    bool sync = false;
    uint32_t applied_later = 0;
    uint32_t count = 0;
    struct list_node *node;
    for (node = disk->queue.next; node != &disk->queue; node = node->next, count++) {
        struct disk_write *write = CONTAINER_OF(node, struct disk_write, node);
        if (count < disk->in_group) {
            sync = sync || write->sync;
            apply(disk, write);
        } else if (write->batch == NULL) {
            applied_later++;
        }
    }
    if (sync)
        kv_memory_sync_oldest(disk->store, kv_memory_unsynced(disk->store) - applied_later);
    for (; disk->in_group > 0; disk->in_group--) {
        struct disk_write *write = CONTAINER_OF(disk->queue.next, struct disk_write, node);
        struct sim_item *item = sim_item_new(SIM_ITEM_STORED);
        item->token = write->token;
        process_post(disk->process, disk->process->generation, item);
        drop_first(disk);
    }
    write_group(disk);
}

static void write_group(struct sim_disk *disk)
{
    struct world *world = disk->process->world;
    struct list_node *node;
    for (node = disk->queue.next; node != &disk->queue; node = node->next)
        disk->in_group++;
    if (disk->in_group == 0)
        return;
    uint64_t us = world_draw(world, disk->latency_min_us, disk->latency_max_us);
    disk->groups_us[++disk->group % 2] = us;
    world_plan(world, us, group_written, disk, disk->group);
}

uint32_t disk_wait_us(const struct sim_disk *disk)
{
    uint64_t us = u64_min(2 * (disk->groups_us[0] + disk->groups_us[1]), WAIT_MAX_US);
    return disk->process->world->options.second_faults ? (uint32_t)us : 0;
}

struct kv_memory *disk_preview(const struct sim_disk *disk)
{
    struct kv_memory *copy = kv_memory_clone(disk->store);
    kv_memory_mend(copy);
    LIST_FOREACH (node, &disk->queue) {
        const struct kv_batch *batch = CONTAINER_OF(node, struct disk_write, node)->batch;
        enum err err = batch == NULL ? ERR_OK : kv_memory_apply(copy, batch);
        PRE(err == ERR_OK);
    }
    return copy;
}

void disk_write(struct sim_disk *disk, uint64_t token, struct kv_batch *batch, bool sync)
{
    if (disk->process->kind == SIM_NODE) {
        deletions_judge(disk->process, batch, next_batch_number(disk));
        torn_judge(disk->process, batch);
    }
    struct disk_write *write = mem_calloc(1, sizeof *write);
    write->token = token;
    write->batch = batch;
    write->sync = sync;
    list_init(&write->node);
    list_append(&disk->queue, &write->node);
    if (world_once_in(disk->process->world, 2)) {
        struct list_node *node;
        for (node = disk->queue.next; node != &disk->queue; node = node->next)
            apply(disk, CONTAINER_OF(node, struct disk_write, node));
    }
    if (disk->in_group == 0 && !disk->has_failed)
        write_group(disk);
}

void disk_crash(struct sim_disk *disk)
{
    uint64_t next = next_batch_number(disk);
    disk->fails = ERR_OK;
    disk->has_failed = false;
    struct world *world = disk->process->world;
    struct list_node *node;
    for (node = disk->queue.next; node != &disk->queue && world_once_in(world, 2);
         node = node->next)
        apply(disk, CONTAINER_OF(node, struct disk_write, node));
    uint64_t first_queued = next;
    for (; !list_is_empty(&disk->queue); first_queued--)
        drop_first(disk);
    disk->in_group = 0;
    disk->group++;
    size_t unsynced = kv_memory_unsynced(disk->store);
    size_t kept = world_draw(world, 0, unsynced);
    kv_memory_crash(disk->store, kept);
    keep_batches(disk, disk->applied - (unsynced - kept), next);
    if (disk->process->kind == SIM_NODE && first_queued < next)
        losses_note_interrupted(disk->process, u64_max(first_queued, disk->applied + 1));
}
