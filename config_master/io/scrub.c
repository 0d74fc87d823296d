#include "config_master/io/scrub.h"

#include <limits.h>
#include <sys/stat.h>

#include "base/contract.h"
#include "base/system/clock.h"
#include "base/system/directory_watch.h"
#include "config_master/io/master.h"

enum {
    MASTER_SCRUB_EVERY_MS = 3600000,
    MASTER_SCRUB_RETRY_MS = 10000,
    NOTICE_S = 86400,
    FLAG_BITS = 8,
};

static const uint64_t SECOND_US = 1000000;

/* A store that is written again is a new folder. */
static void watch_stores(struct master *master)
{
    static const char *const stores[] = {"store", "store.copy"};
    directory_watch_free(master->scrub.stores);
    master->scrub.stores =
        directory_watch_new(master->settings->own.directory, stores, ARRAY_COUNT(stores));
}

void master_scrub_begin(struct master *master)
{
    static const char *const itself[] = {"."};
    master->scrub.directory = directory_watch_new(master->settings->own.directory, itself, 1);
    watch_stores(master);
}

void master_scrub_end(struct master *master)
{
    directory_watch_free(master->scrub.directory);
    directory_watch_free(master->scrub.stores);
}

static void look_at_directory(struct master *master)
{
    char text[PATH_MAX];
    struct master_scrub *scrub = &master->scrub;
    if (atomic_load(&scrub->has_lost_directory))
        master_halt(
            master, ERR_DISK_LOST,
            text_format(text, sizeof text,
                        "%.200s was deleted, moved or replaced while the master ran. Put it "
                        "back, or replace this master (docs/guides/troubleshooting.md)",
                        master->settings->own.directory));
    if (master->now_us < scrub->look_due_us)
        return;
    scrub->look_due_us = master->now_us + SECOND_US;
    store_writer_ask_idle(master->writer);
}

void master_scrub_look(struct master *master)
{
    struct master_scrub *scrub = &master->scrub;
    uint64_t result = atomic_load(&scrub->result);
    if (result != scrub->reported) {
        struct server_event tick = {.kind = SERVER_EVENT_TICK};
        scrub->reported = result;
        server_set_store(master->server,
                         (struct cm_master_store){.flags = (uint8_t)result,
                                                  .scrub_order = (uint32_t)(result >> FLAG_BITS)});
        master_step(master, &tick);
    }
    look_at_directory(master);
    uint32_t order = server_scrub_order(master->server);
    uint64_t every_ms =
        (result & WIRE_STORE_DAMAGED) != 0 ? MASTER_SCRUB_RETRY_MS : MASTER_SCRUB_EVERY_MS;
    if (scrub->asked_us != 0 && master->now_us < scrub->asked_us + every_ms * 1000 &&
        order == atomic_load(&scrub->order))
        return;
    scrub->asked_us = master->now_us;
    atomic_store(&scrub->order, order);
    atomic_store(&scrub->is_asked, true);
    store_writer_ask_idle(master->writer);
}

/* DIR.damaged is where a host or an operator puts the directory of a corrupt master. Renaming it
 * has set its ctime. */
static bool is_recent_replacement(const char *directory)
{
    char path[PATH_MAX];
    struct stat status;
    return stat(text_format(path, sizeof path, "%s.damaged", directory), &status) == 0 &&
           clock_wall_ms() / 1000 < (uint64_t)status.st_ctime + NOTICE_S;
}

enum err master_scrub_run(struct master *master)
{
    struct master_scrub *scrub = &master->scrub;
    if (directory_watch_look(scrub->directory) != NULL) {
        atomic_store(&scrub->has_lost_directory, true);
        transport_wake(master->transport);
        return ERR_DISK_LOST;
    }
    /* A write can make a repair too. */
    if (!atomic_exchange(&scrub->is_asked, false) && directory_watch_look(scrub->stores) == NULL &&
        scrub->repairs == store_pair_repairs(master->store))
        return ERR_OK;
    uint64_t result = (uint64_t)atomic_load(&scrub->order) << FLAG_BITS | WIRE_STORE_SCRUBBED;
    bool is_intact = false;
    enum err err = store_pair_verify(master->store, &is_intact);
    watch_stores(master);
    struct small_files_result files = small_files_verify();
    if (files.rewritten > 0 || scrub->repairs != store_pair_repairs(master->store))
        scrub->repaired_us = clock_boot_us();
    scrub->repairs = store_pair_repairs(master->store);
    if (err != ERR_OK || !is_intact || files.damaged > 0)
        result |= WIRE_STORE_DAMAGED;
    if (scrub->repaired_us != 0 && clock_boot_us() < scrub->repaired_us + NOTICE_S * SECOND_US)
        result |= WIRE_STORE_REPAIRED;
    if (is_recent_replacement(master->settings->own.directory))
        result |= WIRE_STORE_REPLACED;
    atomic_store(&scrub->result, result);
    transport_wake(master->transport);
    return err;
}
