/* The volume files of a host, in real directories. */
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/clock.h"
#include "base/system/file.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"
#include "tools/catena/server/disk_report.h"
#include "tools/catena/server/home.h"
#include "tools/catena/server/tree.h"
#include "tools/catena/server/volumes.h"

enum { DISKS = 3 };
enum situation { IN_SERVICE, NEW, FIRST_START, RESTORE };

/* Whether a host may start a master while the volume file of one disk cannot be written. */
static bool starts_master(enum situation situation, size_t failed)
{
    char root[256];
    char obstacle[PATH_MAX];
    struct words directories = {0};
    const struct volumes_options options = {.directories = &directories, .allows_same_disk = true};
    struct volumes volumes;
    struct peers_plan plan = {.cluster = {{1}}, .nodes = {{.id = 201}, {.id = 202}, {.id = 203}}};
    struct text error;
    text_init(&error);
    temp_directory_make(root, sizeof root);
    for (size_t i = 0; i < DISKS; i++)
        words_add(&directories, "%s/%zu", root, i);
    ck_assert(volumes_open(&volumes, &options, &error));
    volumes.has_served = situation != FIRST_START;
    ck_assert(situation == NEW || volumes_store(&volumes, &plan, &error));

    text_format(obstacle, sizeof obstacle, "%s/volume.new", directories.items[failed]);
    ck_assert_int_eq(mkdir(obstacle, 0700), 0);
    plan.master.id = 201;
    plan.is_restoring = situation == RESTORE;
    bool starts = volumes_store(&volumes, &plan, &error);
    for (size_t i = 0; starts && i < DISKS; i++)
        ck_assert_uint_eq(volumes.items[i].record.generation, i == failed ? 0 : 1);

    ck_assert_int_eq(rmdir(obstacle), 0);
    ck_assert(volumes_store(&volumes, &plan, &error));
    volumes_close(&volumes);
    ck_assert(volumes_open(&volumes, &options, &error));
    ck_assert_uint_eq(volumes.items[failed].record.generation, 1);
    volumes_close(&volumes);
    words_release(&directories);
    text_release(&error);
    temp_directory_remove(root);
    return starts;
}

START_TEST(a_failed_disk_stops_the_host_only_if_its_file_is_needed)
{
    ck_assert(starts_master(IN_SERVICE, 1));
    ck_assert(!starts_master(IN_SERVICE, 0));
    ck_assert(!starts_master(NEW, 1));
    ck_assert(!starts_master(FIRST_START, 1));
    ck_assert(!starts_master(RESTORE, 1));
}
END_TEST

/* ---- a host in service, with its master in the first directory ---- */

static struct {
    char root[256];
    struct words directories;
    struct volumes volumes;
    struct text error;
} host;

static const char *path_of(size_t disk, const char *name)
{
    static char paths[2][PATH_MAX];
    static size_t turn;
    return text_format(paths[turn++ % 2], PATH_MAX, "%s/%s", host.directories.items[disk], name);
}

/* As the server does after each change. */
static void store_plan(void)
{
    struct volumes *volumes = &host.volumes;
    struct peers_plan plan = {.cluster = {{1}}};
    plan.master.id = volume_has_master(&volumes->items[volumes->home]) ? 101 : 0;
    for (size_t i = 0; i < volumes->count; i++) {
        plan.nodes[i].id = 101 + (uint32_t)volumes->items[i].slot;
        ck_assert_int_eq(directory_make(path_of(volumes->items[i].slot, "host")), ERR_OK);
    }
    volumes->has_served = true;
    ck_assert(volumes_store(volumes, &plan, &host.error));
}

static bool reopen(void)
{
    const struct volumes_options options = {.directories = &host.directories,
                                            .allows_same_disk = true};
    volumes_close(&host.volumes);
    text_clear(&host.error);
    return volumes_open(&host.volumes, &options, &host.error);
}

static void add_master(size_t disk)
{
    ck_assert_int_eq(directory_make(path_of(disk, "master/store")), ERR_OK);
    ck_assert_int_eq(file_write(path_of(disk, "master/identity"), slice_of_text("id")), ERR_OK);
    ck_assert_int_eq(file_write(path_of(disk, "master/store/log"), slice_of_text("log")), ERR_OK);
}

static void start_host(size_t disks)
{
    temp_directory_make(host.root, sizeof host.root);
    for (size_t i = 0; i < disks; i++)
        words_add(&host.directories, "%s/%zu", host.root, i);
    ck_assert(reopen());
    add_master(0);
    store_plan();
}

static void end_host(void)
{
    volumes_close(&host.volumes);
    words_release(&host.directories);
    text_release(&host.error);
    temp_directory_remove(host.root);
}

/* The test write fails, and everything can still be read. */
static void set_failed(size_t disk, bool has_failed)
{
    const char *obstacle = path_of(disk, ".catena-probe.new");
    ck_assert_int_eq(has_failed ? mkdir(obstacle, 0700) : rmdir(obstacle), 0);
}

static void make_unreadable(size_t disk)
{
    ck_assert_int_eq(file_write(path_of(disk, "volume"), slice_of_text("?")), ERR_OK);
    ck_assert_int_eq(file_write(path_of(disk, "volume.copy"), slice_of_text("?")), ERR_OK);
}

static enum volumes_change check(void)
{
    return volumes_check(&host.volumes, UINT64_MAX, true, &host.error);
}

static bool reports(const char *words)
{
    struct text alarms = {0};
    struct text notices = {0};
    disk_report_alarms(&host.volumes, "a", &(struct words){0}, &alarms);
    disk_report_notices(&host.volumes.inventory, "a", clock_wall_ms(), &notices);
    ck_assert_uint_le(alarms.length, DISK_REPORT_BYTES);
    bool is_found =
        strstr(text_cstr(&alarms), words) != NULL || strstr(text_cstr(&notices), words) != NULL;
    text_release(&alarms);
    text_release(&notices);
    return is_found;
}

START_TEST(a_failed_disk_is_withdrawn_and_taken_back)
{
    start_host(6);
    ck_assert_int_eq(check(), VOLUMES_SAME);
    set_failed(1, true);
    ck_assert_int_eq(check(), VOLUMES_CHANGED);
    ck_assert(reports("without 1 of its 6 disks") && reports(host.directories.items[1]));
    ck_assert_uint_eq(host.volumes.items[1].slot, 2);
    ck_assert(reopen() && host.volumes.count == 5);
    ck_assert_int_eq(check(), VOLUMES_SAME);
    set_failed(1, false);
    ck_assert_int_eq(check(), VOLUMES_CHANGED);
    ck_assert(!reports("Host"));

    for (size_t i = 0; i < 6; i++)
        set_failed(i, true);
    ck_assert_int_eq(check(), VOLUMES_CHANGED);
    ck_assert(host.volumes.count == 1 && reports("log for more"));
    ck_assert(!reopen());
    end_host();
}
END_TEST

START_TEST(a_new_disk_does_not_start_a_cluster_while_the_old_one_is_out)
{
    start_host(1);
    set_failed(0, true);
    words_add(&host.directories, "%s/new", host.root);
    ck_assert(!reopen());
    end_host();
}
END_TEST

START_TEST(the_only_master_moves_and_its_old_copy_never_starts)
{
    struct volumes *volumes = &host.volumes;
    start_host(3);
    set_failed(0, true);
    set_failed(2, true);
    ck_assert(reopen());
    ck_assert_int_eq(home_move(volumes, &host.error), VOLUMES_SAME);
    set_failed(2, false);
    ck_assert_int_eq(check(), VOLUMES_CHANGED);
    ck_assert_int_eq(home_move(volumes, &host.error), VOLUMES_CHANGED);
    ck_assert_int_eq(access(path_of(1, "master/store/log"), F_OK), 0);

    /* A crash just before the last step. */
    ck_assert_int_eq(rename(path_of(1, "master"), path_of(1, "master.moving")), 0);
    ck_assert(reopen() && volumes->home_slot == 1 && volume_has_master(&volumes->items[0]));

    set_failed(0, false);
    make_unreadable(1);
    ck_assert(reopen() && volumes->home_slot == 2 && home_absent(volumes) != NULL);
    make_unreadable(2);
    ck_assert(reopen() && home_is_in_doubt(volumes));
    end_host();
}
END_TEST

START_TEST(an_unfinished_copy_of_the_master_is_removed_and_nothing_else)
{
    start_host(3);
    ck_assert_int_eq(tree_copy(path_of(0, "master"), path_of(1, "master.moving")), ERR_OK);
    ck_assert_int_eq(symlink(path_of(0, "master"), path_of(1, "master.moving/link")), 0);
    ck_assert(reopen() && host.volumes.home_slot == 0);
    ck_assert_int_ne(access(path_of(1, "master.moving"), F_OK), 0);
    ck_assert_int_ne(access(path_of(1, "master"), F_OK), 0);
    ck_assert_int_eq(access(path_of(0, "master/store/log"), F_OK), 0);
    end_host();
}
END_TEST

START_TEST(a_link_to_an_absent_disk_is_waited_for)
{
    char disk[PATH_MAX];
    start_host(3);
    volumes_close(&host.volumes);
    text_format(disk, sizeof disk, "%s/mounted", host.root);
    ck_assert_int_eq(rename(host.directories.items[2], path_of(0, "../unmounted")), 0);
    ck_assert_int_eq(symlink(disk, host.directories.items[2]), 0);
    ck_assert(reopen() && host.volumes.count == 2 && reports("leads nowhere"));
    ck_assert_int_eq(rename(path_of(0, "../unmounted"), disk), 0);
    ck_assert(reopen() && host.volumes.count == 3);
    end_host();
}
END_TEST

START_TEST(a_new_disk_does_not_vouch_for_the_only_master)
{
    struct volumes *volumes = &host.volumes;
    start_host(3);
    make_unreadable(1);
    ck_assert(reopen() && volumes->count == 2 && !home_is_in_doubt(volumes));
    volumes_close(volumes);
    temp_directory_remove(host.directories.items[2]);
    ck_assert_int_eq(directory_make(host.directories.items[2]), ERR_OK);
    ck_assert(reopen() && volumes->count == 2 && home_is_in_doubt(volumes));
    end_host();
}
END_TEST

START_TEST(with_two_disks_the_only_master_stays_and_needs_no_other)
{
    start_host(2);
    set_failed(0, true);
    ck_assert(reopen());
    ck_assert_int_eq(home_move(&host.volumes, &host.error), VOLUMES_SAME);
    set_failed(0, false);
    make_unreadable(1);
    ck_assert(reopen() && host.volumes.home_slot == 0 && !home_is_in_doubt(&host.volumes));
    end_host();
}
END_TEST

START_TEST(a_former_home_can_take_over_again)
{
    start_host(2);
    set_failed(0, true);
    ck_assert_int_eq(check(), VOLUMES_CHANGED);
    add_master(1);
    store_plan();
    set_failed(0, false);
    ck_assert_int_eq(check(), VOLUMES_CHANGED);
    store_plan();
    ck_assert_uint_eq(host.volumes.home_slot, 1);
    set_failed(1, true);
    ck_assert_int_eq(check(), VOLUMES_CHANGED);
    ck_assert(host.volumes.home_changes == 2 && !volume_has_master(&host.volumes.items[0]));
    ck_assert_int_eq(access(path_of(0, "master.removed/store/log"), F_OK), 0);
    end_host();
}
END_TEST

START_TEST(notices_outlast_a_restart_and_name_an_older_copy)
{
    start_host(2);
    ck_assert_int_eq(tree_copy(path_of(1, "host"), path_of(0, "earlier")), ERR_OK);
    volumes_note(&host.volumes, INVENTORY_NODE_REPLACED, "107");
    ck_assert(reopen() && reports("node 107") && !reports("older copy"));
    store_plan();
    ck_assert(reopen() && !reports("older copy"));
    ck_assert_int_eq(rename(path_of(0, "earlier/disks"), path_of(1, "host/disks")), 0);
    ck_assert(reopen() && reports("older copy"));

    struct text later = {0};
    disk_report_notices(&host.volumes.inventory, "a", clock_wall_ms() + 86400000, &later);
    ck_assert_uint_eq(later.length, 0);
    end_host();
}
END_TEST

START_TEST(a_disk_that_has_returned_is_not_called_gone)
{
    start_host(3);
    host.directories.count = 1;
    ck_assert(reopen());
    store_plan();
    volumes_note(&host.volumes, INVENTORY_NODE_REPLACED, "103");
    volumes_note(&host.volumes, INVENTORY_NODE_REPLACED, "102");
    bool names_both = reports("it gave up nodes 103 and 102, whose disks are gone. If");
    host.directories.count = 2;
    ck_assert(reopen());
    store_plan();
    ck_assert(reports("it gave up node 103, whose disk is gone. If"));
    host.directories.count = 3;
    ck_assert(reopen());
    store_plan();
    ck_assert(!reports("host a") && reopen() && !reports("host a"));
    ck_assert(names_both);
    end_host();
}
END_TEST

SUITE_MAIN("server_volumes", a_disk_that_has_returned_is_not_called_gone,
           a_failed_disk_stops_the_host_only_if_its_file_is_needed,
           a_failed_disk_is_withdrawn_and_taken_back,
           a_new_disk_does_not_start_a_cluster_while_the_old_one_is_out,
           the_only_master_moves_and_its_old_copy_never_starts,
           an_unfinished_copy_of_the_master_is_removed_and_nothing_else,
           a_link_to_an_absent_disk_is_waited_for, a_new_disk_does_not_vouch_for_the_only_master,
           with_two_disks_the_only_master_stays_and_needs_no_other,
           a_former_home_can_take_over_again, notices_outlast_a_restart_and_name_an_older_copy)
