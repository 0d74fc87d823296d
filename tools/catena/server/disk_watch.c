#include "tools/catena/server/disk_watch.h"

#include "base/hash.h"
#include "base/system/clock.h"
#include "tools/catena/common/progress.h"
#include "tools/catena/server/disk_report.h"
#include "tools/catena/server/home.h"
#include "tools/shared/cluster_view.h"

enum {
    PROBE_EVERY_MS = 3000,
    REPORT_EVERY_MS = 10000,       /* a third of a report's lifetime */
    MISSING_HOME_WAIT_MS = 600000, /* for a mount, before the master is replaced */
    FAILURES_REPORTED = 3,
};

static void note_replacement(void *context, uint32_t id, bool is_master)
{
    char number[16];
    struct volumes *volumes = context;
    for (size_t i = 0; i < volumes->count && !is_master; i++)
        if (volumes->items[i].was_empty)
            volumes_note(volumes, INVENTORY_FOUND_EMPTY, volumes->items[i].directory);
    volumes_note(volumes, is_master ? INVENTORY_MASTER_REPLACED : INVENTORY_NODE_REPLACED,
                 text_format(number, sizeof number, "%u", id));
}

static void describe_home(const struct volumes *volumes, struct peers_options *options)
{
    const struct volume *absent = home_absent(volumes);
    options->home = volumes->items[volumes->home].directory;
    options->home_problem = absent == NULL ? NULL : text_cstr(&absent->problem);
    options->disk_problem =
        volumes->count == volumes->own ? NULL : text_cstr(&volumes->items[volumes->count].problem);
    options->awaits_master = absent != NULL && absent->state == VOLUME_MISSING &&
                             clock_ms() < absent->out_since_ms + MISSING_HOME_WAIT_MS;
}

void disk_watch_describe(struct server *server, struct peers_options *options)
{
    struct volumes *volumes = &server->volumes;
    describe_home(volumes, options);
    options->disk_count = volumes->count;
    options->lacks_disks = volumes->count < volumes->own;
    options->donor_count = volumes->listed - volumes->own;
    options->slot_count = volumes->listed;
    options->note_replacement = note_replacement;
    options->context = volumes;
    for (size_t i = 0; i < volumes->count; i++)
        options->disks[i] = (struct peers_disk){.directory = volumes->items[i].directory,
                                                .node_id = volumes->items[i].record.node,
                                                .slot = volumes->items[i].slot};
    for (size_t i = 0; i < options->donor_count; i++) {
        const struct volume *donor = &volumes->items[volumes->own + i];
        options->disks[volumes->count + i] = (struct peers_disk){
            .directory = donor->directory, .node_id = donor->foreign_node, .slot = donor->slot};
    }
}

static bool is_failing(const struct child *child)
{
    return child->is_wanted && !child->is_ready && child->failures > 0;
}

/* The slots in which a process keeps failing. */
static uint64_t find_suspects(struct server *server)
{
    const struct volumes *volumes = &server->volumes;
    uint64_t suspects = 0;
    server_lock(server);
    for (size_t slot = 0; slot < volumes->listed; slot++)
        if (is_failing(&server->children[SERVER_NODES + slot]) ||
            (slot == volumes->home_slot && is_failing(&server->children[SERVER_MASTER])))
            suspects |= UINT64_C(1) << slot;
    server_unlock(server);
    return suspects;
}

static void stop_withdrawn(struct server *server, bool has_home_changed)
{
    const struct volumes *volumes = &server->volumes;
    server_lock(server);
    for (size_t i = volumes->count; i < volumes->own; i++) {
        struct child *node = &server->children[SERVER_NODES + volumes->items[i].slot];
        node->is_wanted = false;
        node->has_lost_disk = true;
    }
    if (has_home_changed)
        server->children[SERVER_MASTER].is_wanted = false;
    server_unlock(server);
    server_wake_supervisor(server);
}

enum volumes_change disk_watch_check(struct disk_watch *watch, struct server *server,
                                     struct peers *peers, struct peers_options *options,
                                     struct text *error)
{
    struct volumes *volumes = &server->volumes;
    uint32_t home_changes = volumes->home_changes;
    bool is_due = clock_ms() >= watch->probe_due_ms;
    if (!volumes->has_served)
        return VOLUMES_SAME;
    enum volumes_change change =
        volumes_check(volumes, is_due ? find_suspects(server) : 0, is_due, error);
    bool has_moved = false;
    if (change == VOLUMES_SAME && is_due && peers_has_one_master(peers)) {
        change = home_move(volumes, error);
        has_moved = change == VOLUMES_CHANGED;
    }
    /* A withdrawn directory also rests for that long, so that its node has stopped. */
    if (is_due || change == VOLUMES_CHANGED)
        watch->probe_due_ms = clock_ms() + PROBE_EVERY_MS;
    if (change == VOLUMES_SAME)
        describe_home(volumes, options);
    if (change != VOLUMES_CHANGED)
        return change;
    stop_withdrawn(server, home_changes != volumes->home_changes);
    server_open_sockets(server);
    disk_watch_describe(server, options);
    if (has_moved || home_changes != volumes->home_changes)
        peers_change_home(peers);
    return change;
}

void disk_watch_invite(struct disk_watch *watch, struct server *server, const struct peers *peers,
                       const struct catena_cluster *view)
{
    struct volumes *volumes = &server->volumes;
    for (size_t i = volumes->count; i < volumes->own; i++) {
        struct volume *volume = &volumes->items[i];
        uint32_t node = volume->foreign_node;
        if (node != 0 && !peers_may_donate(peers, view, node))
            node = 0;
        if (node != 0 && node != volume->invited_node)
            watch->probe_due_ms = 0;
        volume->invited_node = node;
    }
}

/* ---- the report ---- */

/* One that the cluster no longer has was removed on purpose. */
static void list_failures(struct server *server, const struct catena_cluster *view,
                          struct words *failures)
{
    const struct volumes *volumes = &server->volumes;
    server_lock(server);
    for (size_t i = 0; i < volumes->count; i++) {
        const struct volume *volume = &volumes->items[i];
        const struct child *child = &server->children[SERVER_NODES + volume->slot];
        if (is_failing(child) && child->failures >= FAILURES_REPORTED &&
            view_node(view, volume->record.node) != NULL)
            words_add(failures, "the node of %s cannot start: %s", volume->directory,
                      child_failure(child));
    }
    server_unlock(server);
}

void disk_watch_report(struct disk_watch *watch, struct server *server, struct peers *peers,
                       const char *host, const char *waits_for, struct catena_client *client,
                       const struct catena_cluster *view)
{
    struct words failures = {0};
    struct text alarms = {0};
    struct text notices = {0};
    if (!view_health(view).has_leader)
        return;
    list_failures(server, view, &failures);
    if (waits_for != NULL)
        words_add(&failures, "the server is not ready: it waits for %s", waits_for);
    peers_report_authority(peers, &alarms, &notices);
    disk_report_alarms(&server->volumes, host, &failures, &alarms);
    disk_report_notices(&server->volumes.inventory, host, clock_wall_ms(), &notices);
    bool has_any = alarms.length + notices.length > 0;
    /* Even an empty one is sent once, to end that of the host's previous run. */
    uint64_t hash = hash_bytes(slice_of_text(text_cstr(&alarms)), has_any ? view->term : 0);
    hash = hash_bytes(slice_of_text(text_cstr(&notices)), hash) | 1;
    if (hash != watch->reported || (has_any && clock_ms() >= watch->report_due_ms)) {
        /* Masters of an older release refuse it. */
        (void)catena_admin_host_report(client, peers_host_number(peers), text_cstr(&alarms),
                                       text_cstr(&notices));
        watch->reported = hash;
        watch->report_due_ms = clock_ms() + REPORT_EVERY_MS;
    }
    text_release(&notices);
    text_release(&alarms);
    words_release(&failures);
}
