#include "tools/catena/server/volumes.h"

#include <stdlib.h>
#include <string.h>

#include "base/daemon/log.h"
#include "base/daemon/small_file.h"
#include "base/system/clock.h"
#include "tools/catena/common/progress.h"
#include "tools/catena/peers/host_files.h"
#include "tools/catena/server/backing.h"
#include "tools/catena/server/home.h"
#include "tools/catena/server/marker.h"
#include "tools/catena/server/mounts.h"

enum { QUOTED_SIZE = 1024 };

static const char *quoted(const char *text, char out[QUOTED_SIZE])
{
    return log_quote(slice_of_text(text), out, QUOTED_SIZE);
}

/* ---- pairs of directories ---- */

static bool check_apart(const char *a, const char *b, struct text *error)
{
    if (a == NULL || b == NULL || (!path_is_within(a, b) && !path_is_within(b, a)))
        return true;
    return fail_because(error, "%s and %s overlap: name each disk once", a, b);
}

static bool check_distinct(const struct volume *a, const struct volume *b, struct text *error)
{
    return check_apart(a->directory, b->directory, error) &&
           check_apart(a->directory, b->values_directory, error) &&
           check_apart(a->values_directory, b->directory, error) &&
           check_apart(a->values_directory, b->values_directory, error);
}

static bool check_records(const struct volume *a, const struct volume *b, struct text *error)
{
    char one[UUID_TEXT_SIZE];
    char other[UUID_TEXT_SIZE];
    if (a->record.node == 0 || b->record.node == 0)
        return true;
    if (!uuid_equal(&a->record.cluster, &b->record.cluster))
        return fail_because(error,
                            "%s belongs to cluster %s, but %s to cluster %s: name the directories "
                            "of only one cluster",
                            a->directory, uuid_format(&a->record.cluster, one), b->directory,
                            uuid_format(&b->record.cluster, other));
    if (a->record.node == b->record.node)
        return fail_because(error, "%s and %s both hold node %u: leave out the older copy",
                            a->directory, b->directory, a->record.node);
    return true;
}

static bool share_disk(const char *a, const char *b)
{
    struct words one = {0};
    struct words other = {0};
    backing_find(a, &one);
    backing_find(b, &other);
    bool is_shared = backing_is_shared(&one, &other);
    words_release(&one);
    words_release(&other);
    return is_shared;
}

/* With other hosts, the records of several hard disks may share an SSD (D183). */
static bool check_disks(const struct volumes *volumes, const struct volume *a,
                        const struct volume *b, struct text *error)
{
    char one[QUOTED_SIZE];
    char other[QUOTED_SIZE];
    const char *const of_a[] = {a->values_directory, a->directory};
    const char *const of_b[] = {b->values_directory, b->directory};
    bool may_share_ssd = volumes->options.has_other_hosts && (of_a[0] != NULL || of_b[0] != NULL);
    for (size_t pair = 0; pair < (may_share_ssd ? 3U : 4U); pair++) {
        const char *left = of_a[pair / 2];
        const char *right = of_b[pair % 2];
        if (left == NULL || right == NULL || !share_disk(left, right))
            continue;
        if (a->record.node == 0 || b->record.node == 0)
            return fail_because(error,
                                "%s and %s are on the same disk, so their replicas would be lost "
                                "together. Is a disk not mounted? Name one directory per disk, or "
                                "accept that with --allow-same-disk",
                                left, right);
        log_warning("same_disk", "directory=%s other=%s", quoted(left, one), quoted(right, other));
    }
    return true;
}

/* ---- whose directories they are ---- */

static uint32_t host_of(const struct volume *volume)
{
    return volume->record.node / HOST_IDS;
}

/* Evidence that this is the directory's own host: it was last used on this machine, and at this
 * path. Failing that, most directories decide. */
static size_t weigh_claim(const struct volumes *volumes, const struct volume *volume)
{
    struct inventory_entry entry;
    struct inventory inventory = inventory_read(volume->directory);
    bool is_at_own_path =
        inventory_find(&inventory, volume->directory, &entry) && entry.node == volume->record.node;
    size_t weight = (inventory_is_from_here(&inventory) ? 2U : 0U) + is_at_own_path;
    inventory_release(&inventory);
    weight *= PEERS_DISKS_MAX;
    for (size_t i = 0; i < volumes->listed; i++)
        weight += host_of(&volumes->items[i]) == host_of(volume);
    return weight;
}

/* A host that lost all its disks has the same failure domain as before, and a higher number. */
static bool is_successor(const struct volume *volume, const struct volume *former)
{
    struct host_state states[2];
    return host_of(volume) > host_of(former) && host_state_peek(volume->directory, &states[0]) &&
           host_state_peek(former->directory, &states[1]) &&
           strcmp(states[0].domain, states[1].domain) == 0;
}

/* *ret_host is 0 if all directories are new. */
static bool find_host(const struct volumes *volumes, uint32_t *ret_host, struct text *error)
{
    const struct volume *best = NULL;
    const struct volume *rival = NULL;
    size_t weights[PEERS_DISKS_MAX];
    size_t most = 0;
    for (size_t i = 0; i < volumes->listed; i++) {
        const struct volume *volume = &volumes->items[i];
        size_t weight = volume->record.node == 0 ? 0 : weigh_claim(volumes, volume);
        weights[i] = weight;
        if (weight > most || (weight == most && best != NULL && host_of(volume) > host_of(best))) {
            best = volume;
            most = weight;
        }
    }
    for (size_t i = 0; i < volumes->listed && best != NULL; i++)
        if (weights[i] == most && host_of(&volumes->items[i]) != host_of(best) &&
            !is_successor(best, &volumes->items[i]))
            rival = &volumes->items[i];
    *ret_host = best == NULL ? 0 : host_of(best);
    return rival == NULL || fail_because(error,
                                         "%s and %s belong to different hosts of the cluster: "
                                         "start once without the one that is not this host's, and "
                                         "then add it at another path",
                                         best->directory, rival->directory);
}

/* ---- admission ---- */

/* Nothing in it counts for this host. */
static void disown(struct volume *volume)
{
    volume->record = (struct volume_record){0};
    volume->sequence = 0;
}

/* R207. Its master and its files about the host stay as they are. */
static void admit_foreign(const struct volumes *volumes, struct volume *volume)
{
    struct text why = {0};
    volume->foreign_node = volume->record.node;
    if (volume->foreign_node == volume->invited_node) {
        volume_admit(volume, &volumes->inventory);
    } else {
        text_append(&why,
                    "%s holds node %u of another host: move the disk back, or remove or drain that "
                    "node, which then runs here as a donor. Keep the disk's contents, which may be "
                    "the only intact copy of some data",
                    volume->directory, volume->foreign_node);
        volume_withdraw(volume, VOLUME_FAILED, text_cstr(&why));
    }
    if (volume->state == VOLUME_IN_SERVICE)
        volume->state = VOLUME_DONOR;
    disown(volume);
    text_release(&why);
}

/* After volume_read. `others` is the number of items to compare it with. */
static void admit(struct volumes *volumes, struct volume *volume, uint32_t host, size_t others)
{
    struct text why = {0};
    bool is_valid = true;
    for (size_t i = 0; i < others && is_valid; i++)
        is_valid = &volumes->items[i] == volume || check_records(&volumes->items[i], volume, &why);
    volume->foreign_node = 0;
    if (!is_valid) {
        volume_withdraw(volume, VOLUME_REFUSED, text_cstr(&why));
        disown(volume);
    } else if (volume->record.node != 0 && host_of(volume) != host) {
        admit_foreign(volumes, volume);
    } else {
        volume_admit(volume, &volumes->inventory);
    }
    for (size_t i = 0; i < others && !volumes->options.allows_same_disk; i++) {
        const struct volume *other = &volumes->items[i];
        if (other != volume && other->state == VOLUME_IN_SERVICE &&
            volume->state == VOLUME_IN_SERVICE && !check_disks(volumes, other, volume, &why))
            volume_withdraw(volume, VOLUME_REFUSED, text_cstr(&why));
    }
    text_release(&why);
}

static bool is_listed(const struct volumes *volumes, uint32_t node)
{
    for (size_t i = 0; i < volumes->listed; i++)
        if (volumes->items[i].record.node == node)
            return true;
    return false;
}

/* The masters deal with the contents (R34). But only the host knows what was here before. */
static void note_change(struct volumes *volumes, const struct volume *volume)
{
    char text[QUOTED_SIZE];
    struct inventory *inventory = &volumes->inventory;
    struct inventory_entry former;
    if (volume->state != VOLUME_IN_SERVICE)
        return;
    if (volume->record.node == 0) {
        if (inventory_find(inventory, volume->directory, &former) &&
            !is_listed(volumes, former.node))
            (void)inventory_add_event(inventory, INVENTORY_FOUND_EMPTY, volume->directory,
                                      clock_wall_ms());
    } else if (volume->sequence != 0 &&
               volume->sequence < inventory_sequence_of(inventory, volume->record.node)) {
        log_warning("directory_rolled_back", "directory=%s", quoted(volume->directory, text));
        (void)inventory_add_event(inventory, INVENTORY_ROLLED_BACK, volume->directory,
                                  clock_wall_ms());
    }
}

static void log_problem(const struct volume *volume)
{
    char directory[QUOTED_SIZE];
    char problem[QUOTED_SIZE];
    log_error("directory_out_of_service", "directory=%s text=%s",
              quoted(volume->directory, directory), quoted(text_cstr(&volume->problem), problem));
}

static int rank_of(const struct volume *volume)
{
    return (volume->state != VOLUME_IN_SERVICE) + (volume->state == VOLUME_DONOR);
}

static int compare_volumes(const void *left, const void *right)
{
    const struct volume *a = left;
    const struct volume *b = right;
    if (rank_of(a) != rank_of(b))
        return rank_of(a) - rank_of(b);
    return (a->slot > b->slot) - (a->slot < b->slot);
}

static void arrange(struct volumes *volumes)
{
    qsort(volumes->items, volumes->listed, sizeof volumes->items[0], compare_volumes);
    volumes->count = volumes->own = 0;
    for (size_t i = 0; i < volumes->listed; i++) {
        volumes->count += volumes->items[i].state == VOLUME_IN_SERVICE;
        volumes->own += volumes->items[i].state != VOLUME_DONOR;
    }
    volumes->is_inventory_stored = false;
}

/* ---- the start ---- */

static bool read_all(struct volumes *volumes, struct text *error)
{
    const struct words *values = volumes->options.values_directories;
    for (size_t i = 0; i < volumes->listed; i++) {
        struct volume *volume = &volumes->items[i];
        volume->slot = i;
        volume->name = volumes->options.directories->items[i];
        volume->values_name = values == NULL || values->count == 0 ? NULL : values->items[i];
        if (volume->name[0] == '\0')
            return fail_because(error, "cannot create the directory \"\": name a data directory");
        volume_read(volume);
        for (size_t j = 0; j < i; j++)
            if (!check_distinct(&volumes->items[j], volume, error) ||
                !check_records(&volumes->items[j], volume, error))
                return false;
    }
    return true;
}

static void load_inventory(struct volumes *volumes, uint32_t host)
{
    const struct volume *newest = NULL;
    for (size_t i = 0; i < volumes->listed; i++) {
        const struct volume *volume = &volumes->items[i];
        if (volume->record.node != 0 && host_of(volume) == host &&
            (newest == NULL || volume->sequence > newest->sequence))
            newest = volume;
    }
    if (newest != NULL)
        volumes->inventory = inventory_read(newest->directory);
}

/* R219. */
static bool check_markers(const struct volumes *volumes, struct text *error)
{
    for (size_t i = 0; i < volumes->listed; i++)
        if (!volumes->options.uses_markers || volume_has(&volumes->items[i], "volume") ||
            volume_has(&volumes->items[i], "volume" SMALL_FILE_COPY_SUFFIX))
            return true;
    text_clear(error);
    for (size_t i = 0; i < volumes->listed; i++)
        marker_check(volumes->items[i].directory, error);
    return error->length == 0;
}

bool volumes_open(struct volumes *volumes, const struct volumes_options *options,
                  struct text *error)
{
    uint32_t host = 0;
    *volumes = (struct volumes){.options = *options, .listed = options->directories->count};
    if (!read_all(volumes, error) || !find_host(volumes, &host, error) ||
        !check_markers(volumes, error))
        return false;
    load_inventory(volumes, host);
    for (size_t i = 0; i < volumes->listed; i++) {
        struct volume *volume = &volumes->items[i];
        admit(volumes, volume, host, i);
        if (volume->state == VOLUME_REFUSED)
            return fail_because(error, "%s", text_cstr(&volume->problem));
        note_change(volumes, volume);
        volume->out_since_ms = clock_ms();
    }
    arrange(volumes);
    for (size_t i = 0; i < volumes->count; i++) {
        const struct volume_record *record = &volumes->items[i].record;
        volumes->has_served = volumes->has_served || record->has_served;
        volumes->cluster = record->node != 0 ? record->cluster : volumes->cluster;
    }
    /* New directories alone would create a second cluster, or join as another host. */
    if (volumes->count < volumes->listed && !volumes->has_served)
        return fail_because(error, "%s", text_cstr(&volumes->items[volumes->count].problem));
    for (size_t i = volumes->count; i < volumes->listed; i++)
        log_problem(&volumes->items[i]);
    volumes->home_slot = volumes->listed;
    return home_choose(volumes, error);
}

/* ---- while the host runs ---- */

/* A new directory has no record until the next plan, so it cannot stand in for the others. */
static size_t count_recorded(const struct volumes *volumes)
{
    size_t count = 0;
    for (size_t i = 0; i < volumes->listed; i++)
        count += volumes->items[i].state == VOLUME_IN_SERVICE && volumes->items[i].record.node != 0;
    return count;
}

static bool readmit(struct volumes *volumes, struct volume *volume, uint32_t host)
{
    char text[QUOTED_SIZE];
    struct text before = volume->problem;
    volume->problem = (struct text){0};
    volume_read(volume);
    admit(volumes, volume, host, volumes->listed);
    note_change(volumes, volume);
    if (volume->state == VOLUME_IN_SERVICE)
        log_info("directory_in_service", "directory=%s", quoted(volume->directory, text));
    else if (volume->state == VOLUME_DONOR)
        log_info("directory_donates", "directory=%s node=%u", quoted(volume->directory, text),
                 volume->foreign_node);
    else if (strcmp(text_cstr(&before), text_cstr(&volume->problem)) != 0)
        log_problem(volume);
    text_release(&before);
    return volume->state == VOLUME_IN_SERVICE || volume->state == VOLUME_DONOR;
}

/* It keeps its node, which stops by itself and starts empty (R131). The next plan stores the host's
 * files again. A master that it held is lost like one on a failed disk. */
static bool take_emptied(struct volumes *volumes, struct volume *volume, struct text *why)
{
    char text[QUOTED_SIZE];
    log_error("directory_emptied", "directory=%s", quoted(volume->directory, text));
    (void)inventory_add_event(&volumes->inventory, INVENTORY_FOUND_EMPTY, volume->directory,
                              clock_wall_ms());
    if (volume->slot == volumes->home_slot && !volume_has_master(volume))
        volumes->home_changes++;
    return volume_lock_again(volume, why);
}

/* The last directory stays, for its node may still serve reads. */
static enum volumes_change check_in_service(struct volumes *volumes, struct volume *volume,
                                            bool is_suspect, struct text *error)
{
    struct text why = {0};
    enum volumes_change change = VOLUMES_SAME;
    bool has_failed = !volume_still_works(volume, is_suspect, &why);
    if (!has_failed && volume_was_emptied(volume)) {
        has_failed = !take_emptied(volumes, volume, &why);
        change = VOLUMES_CHANGED;
    }
    bool is_gone = has_failed && !volume_is_in_place(volume);
    if (has_failed && count_recorded(volumes) > (volume->record.node != 0)) {
        volume_withdraw(volume, is_gone ? VOLUME_MISSING : VOLUME_FAILED, text_cstr(&why));
        volume->out_since_ms = clock_ms();
        log_problem(volume);
        for (size_t i = 0; i < volumes->listed; i++)
            volumes->items[i].was_empty = false;
        change = VOLUMES_CHANGED;
    } else if (is_gone) {
        text_append(error, "%s", text_cstr(&why));
        change = VOLUMES_FAILED;
    }
    text_release(&why);
    return change;
}

enum volumes_change volumes_check(struct volumes *volumes, uint64_t suspects, bool readmits,
                                  struct text *error)
{
    bool has_changed = false;
    uint32_t host = 0;
    for (size_t i = 0; i < volumes->count && host == 0; i++)
        host = host_of(&volumes->items[i]);
    for (size_t i = volumes->count; i < volumes->own && readmits; i++)
        has_changed = readmit(volumes, &volumes->items[i], host) || has_changed;
    for (size_t i = 0; i < volumes->count; i++) {
        struct volume *volume = &volumes->items[i];
        enum volumes_change change =
            check_in_service(volumes, volume, (suspects >> volume->slot & 1U) != 0, error);
        if (change == VOLUMES_FAILED)
            return change;
        has_changed = has_changed || change == VOLUMES_CHANGED;
    }
    if (!has_changed)
        return VOLUMES_SAME;
    /* The next plan stores the files of the directories in service again. */
    small_files_forget();
    for (size_t i = 0; i < volumes->listed; i++)
        volumes->items[i].is_verified = false;
    arrange(volumes);
    return home_choose(volumes, error) ? VOLUMES_CHANGED : VOLUMES_FAILED;
}

/* ---- storing ---- */

static void remember_directory(const struct volumes *volumes, const struct volume *volume,
                               const char *path, struct inventory *next)
{
    struct mount mount;
    struct inventory_entry entry;
    if (volume->state != VOLUME_IN_SERVICE) {
        if (inventory_find(&volumes->inventory, path, &entry))
            inventory_add(next, &entry);
        return;
    }
    bool is_known = mount_find(path, &mount);
    entry = (struct inventory_entry){.path = path,
                                     .mount_point = is_known ? mount.point : "",
                                     .is_whole = is_known && mount.is_whole,
                                     .node = path == volume->directory ? volume->record.node : 0,
                                     .sequence = volume->sequence};
    inventory_add(next, &entry);
}

static void forget_returned_nodes(const struct volumes *volumes, struct inventory *next)
{
    char number[16];
    for (size_t i = 0; i < volumes->count; i++) {
        text_format(number, sizeof number, "%u", volumes->items[i].record.node);
        inventory_drop_event(next, INVENTORY_NODE_REPLACED, number, clock_wall_ms());
    }
}

/* A full disk keeps its earlier copy. */
static void store_inventory(struct volumes *volumes)
{
    uint64_t sequence = inventory_sequence(&volumes->inventory);
    for (size_t i = 0; i < volumes->listed; i++)
        sequence = volumes->items[i].sequence > sequence ? volumes->items[i].sequence : sequence;
    struct inventory next = inventory_next(&volumes->inventory, ++sequence, clock_wall_ms());
    for (size_t i = 0; i < volumes->listed; i++) {
        const struct volume *volume = &volumes->items[i];
        remember_directory(volumes, volume, volume->directory, &next);
        if (volume->values_directory != NULL)
            remember_directory(volumes, volume, volume->values_directory, &next);
    }
    forget_returned_nodes(volumes, &next);
    inventory_release(&volumes->inventory);
    volumes->inventory = next;
    for (size_t i = 0; i < volumes->count; i++)
        if (inventory_write(&next, volumes->items[i].directory))
            volumes->items[i].sequence = sequence;
}

void volumes_note(struct volumes *volumes, enum inventory_event event, const char *subject)
{
    if (inventory_add_event(&volumes->inventory, event, subject, clock_wall_ms()))
        store_inventory(volumes);
}

/* A directory in service may keep an outdated file, like one that was left out. At worst it lets a
 * former home start a master that the others have removed. A restore removes no master, so there
 * only these files keep the former one from serving again. */
static bool is_record_required(const struct volumes *volumes, size_t index,
                               const struct peers_plan *plan)
{
    return index == volumes->home || !volumes->items[index].record.has_served || plan->is_restoring;
}

bool volumes_store(struct volumes *volumes, const struct peers_plan *plan, struct text *error)
{
    const struct volume *home = &volumes->items[volumes->home];
    uint32_t home_node = plan->nodes[volumes->home].id;
    if (home_node == 0)
        home_node = home->record.node;
    /* An absent home may return until a master is about to start in its successor. */
    if (plan->master.id != 0 && home_node != volumes->home_node) {
        volumes->home_node = home_node;
        volumes->generation++;
    }
    volumes->cluster = plan->cluster;
    struct volume_record record = {
        .cluster = plan->cluster,
        .home_node = volumes->home_node,
        .generation = volumes->generation,
        .has_served = volumes->has_served,
    };
    for (size_t i = 0; i < volumes->count; i++) {
        record.node = plan->nodes[i].id != 0 ? plan->nodes[i].id : volumes->items[i].record.node;
        if (record.node != 0 &&
            !volume_store(&volumes->items[i], &record, is_record_required(volumes, i, plan), error))
            return false;
    }
    /* The second copy records which directories have the first, so that each can tell when another
     * is put back to before this start. */
    for (int i = 0; i < (volumes->listed > 1 ? 2 : 1) && !volumes->is_inventory_stored; i++)
        store_inventory(volumes);
    for (size_t i = 0; i < volumes->count && !volumes->is_inventory_stored; i++)
        if (volumes->options.uses_markers)
            marker_store(volumes->items[i].directory);
    volumes->is_inventory_stored = true;
    return true;
}

void volumes_close(struct volumes *volumes)
{
    small_files_forget();
    for (size_t i = 0; i < volumes->listed; i++)
        volume_release(&volumes->items[i]);
    inventory_release(&volumes->inventory);
    volumes->count = volumes->own = volumes->listed = 0;
}
