/* The volume files of a host, in real directories. */
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"
#include "tools/catena/server/volumes.h"

enum { DISKS = 3 };
enum situation { IN_SERVICE, NEW, FIRST_START, RESTORE };

/* Whether a host may start a master while the volume file of one disk cannot be written. */
static bool starts_master(enum situation situation, size_t failed)
{
    char root[256];
    char obstacle[PATH_MAX];
    struct words directories = {0};
    struct volumes volumes;
    struct peers_plan plan = {.cluster = {{1}}, .nodes = {{.id = 201}, {.id = 202}, {.id = 203}}};
    struct text error;
    text_init(&error);
    temp_directory_make(root, sizeof root);
    for (size_t i = 0; i < DISKS; i++)
        words_add(&directories, "%s/%zu", root, i);
    ck_assert(volumes_open(&volumes, &directories, true, &error));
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
    ck_assert(volumes_open(&volumes, &directories, true, &error));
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

SUITE_MAIN("server_volumes", a_failed_disk_stops_the_host_only_if_its_file_is_needed)
