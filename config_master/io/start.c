/* Building and ending the process. Order: directory, store, founding rows, core, network, threads.
 */
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/contract.h"
#include "base/daemon/daemon.h"
#include "base/daemon/log.h"
#include "base/daemon/places.h"
#include "base/daemon/ready.h"
#include "base/daemon/small_file.h"
#include "base/daemon/tls_only.h"
#include "base/features.h"
#include "base/system/clock.h"
#include "base/system/file.h"
#include "base/system/host.h"
#include "base/system/release.h"
#include "base/text.h"
#include "config_master/io/figures.h"
#include "config_master/io/master.h"
#include "config_master/io/rebuild.h"
#include "config_master/io/restore.h"
#include "config_master/io/scrub.h"
#include "wire/transport/address.h"
#include "wire/transport/thread_room.h"

enum {
    TEXT_BYTES = 2048,
    QUEUE_BYTES_MAX = 64 << 20,
    FILES_KEPT = 1024, /* for the store */
    GROUP_BYTES_MAX = 8 << 20,
    GROUP_BATCHES_MAX = 256,
    PATH_BYTES = 3200,
    STORE_IDLE_US = 1000,
};

struct process {
    struct master master;
    struct daemon_stop stop;
    bool is_write_failed;    /* the writer's own until it is joined */
    struct buf *backup_file; /* --restore on an empty directory; else NULL */
    struct backup backup;
    struct buf *rebuilt; /* the founding state of --rebuild; else NULL */
    uint64_t rebuilt_index;
    char text[TEXT_BYTES];
};

/* ---- what the threads call ---- */

static enum err store_write(void *context, const struct kv_batch *const *batches, size_t count,
                            bool sync)
{
    struct process *process = context;
    char text[TEXT_BYTES / 2] = "";
    char quoted[TEXT_BYTES];
    PRE(sync);
    enum err err = store_pair_write(process->master.store, batches, count, text, sizeof text);
    if (err == ERR_OK)
        return ERR_OK;
    process->is_write_failed = true;
    log_error("store_write_failed", "err=%s text=%s", err_name(err),
              log_quote(slice_of_text(text), quoted, sizeof quoted));
    return err;
}

static enum err store_idle(void *context, bool *ret_more)
{
    struct process *process = context;
    *ret_more = false;
    enum err err = master_scrub_run(&process->master);
    process->is_write_failed = err != ERR_OK;
    return err;
}

static void store_wake(void *context)
{
    struct process *process = context;
    transport_wake(process->master.transport);
}

/* "node-registered node=3 ..." becomes event=node-registered node=3 ... */
static void log_line(enum log_level level, const char *line)
{
    char event[64];
    size_t length = strcspn(line, " ");
    if (length >= sizeof event) {
        log_write(level, "trace", "line=%s", line);
        return;
    }
    memcpy(event, line, length);
    event[length] = '\0';
    if (line[length] == '\0')
        log_event(level, event);
    else
        log_write(level, event, "%s", line + length + 1);
}

/* What the cluster core decides is the story of the cluster; its plans and roles are told in other
 * words as well. */
static void cluster_trace(void *context, const char *line)
{
    (void)context;
    bool is_detail = strncmp(line, "chain-plan", 10) == 0 ||
                     strncmp(line, "chain-decided", 13) == 0 || strncmp(line, "role ", 5) == 0;
    bool is_alarm =
        strncmp(line, "chain-halted", 12) == 0 || strncmp(line, "histories-differ", 16) == 0 ||
        strncmp(line, "disk-rolled-back", 16) == 0 || strncmp(line, "member-damaged", 14) == 0 ||
        strncmp(line, "masters-rolled-back", 19) == 0;
    enum log_level level = is_detail ? LOG_LEVEL_DEBUG : LOG_LEVEL_INFO;
    if (is_alarm)
        level = LOG_LEVEL_WARNING;
    if (log_is_on(level))
        log_line(level, line);
}

static void server_trace(void *context, const char *line)
{
    (void)context;
    char quoted[TEXT_BYTES];
    log_info("masters", "text=%s", log_quote(slice_of_text(line), quoted, sizeof quoted));
}

static void raft_trace(void *context, const char *line)
{
    (void)context;
    log_debug("raft", "%s", line);
}

/* ---- the parts, in order ---- */

static const char FOUNDED[] = "this master's store has been founded\n";
static const char RESTORED[] = "this master's store has been founded from a backup\n";

static char *path_of(const struct process *process, const char *name, char path[PATH_BYTES])
{
    return text_format(path, PATH_BYTES, "%s/%s", process->master.settings->own.directory, name);
}

static bool parse_mark(void *ret_is_restored, struct slice contents)
{
    *(bool *)ret_is_restored = slice_equal(contents, slice_of_text(RESTORED));
    return *(bool *)ret_is_restored || slice_equal(contents, slice_of_text(FOUNDED));
}

/* ERR_NOT_FOUND: the store has not been founded. Any other result says that it has. */
static enum err load_mark(const struct process *process, bool *ret_is_restored)
{
    char path[PATH_BYTES];
    *ret_is_restored = false;
    return small_file_load(path_of(process, "founded", path), 4096, parse_mark, ret_is_restored,
                           NULL);
}

static enum err store_mark(const struct process *process, bool is_restored)
{
    char path[PATH_BYTES];
    return small_file_store(path_of(process, "founded", path),
                            slice_of_text(is_restored ? RESTORED : FOUNDED), SMALL_FILE_TWICE);
}

/* R139. The file `corrupt` tells `catena server` that another start will not help. */
static enum err give_up(struct process *process, const char *why)
{
    const struct service *own = &process->master.settings->own;
    char path[PATH_BYTES];
    text_format(
        process->text, TEXT_BYTES,
        "cannot open the store in %.200s: %.400s. This master may have forgotten votes or log "
        "entries, so it does not start. Unless catena server runs it, move its directory to "
        "%.200s.damaged, and keep it. If the "
        "other masters have a quorum, run catena admin master-remove %u, start this one with "
        "--join, and add it again. If not, start it with --restore BACKUP: the objects are kept, "
        "but changes to keys, buckets and settings after that backup may be lost. Without a "
        "backup, use --rebuild",
        own->directory, why, own->directory, own->id);
    (void)file_write(path_of(process, "corrupt", path), slice_of_text(process->text));
    return ERR_CORRUPT;
}

/* Like --bootstrap, --restore means the first start only: the option may stay where it is. A
 * directory that was founded otherwise has other masters' log. */
static enum err read_backup(struct process *process)
{
    const struct master_settings *settings = process->master.settings;
    bool is_restored;
    if (settings->restore[0] == '\0')
        return ERR_OK;
    enum err err = load_mark(process, &is_restored);
    if (err == ERR_NOT_FOUND)
        return restore_read(settings, &process->backup_file, &process->backup, process->text,
                            TEXT_BYTES);
    if (is_restored)
        return ERR_OK;
    text_format(process->text, TEXT_BYTES,
                "%.200s already holds a master: --restore needs an empty directory. Move the old "
                "one aside, and keep it until the cluster works again",
                settings->own.directory);
    return ERR_EXISTS;
}

static enum err open_identity(struct process *process)
{
    struct master *master = &process->master;
    const struct master_settings *settings = master->settings;
    const struct uuid *cluster =
        process->backup_file == NULL ? &settings->own.cluster : &process->backup.cluster;
    enum err err = identity_open(settings->own.directory, "master", settings->own.id, cluster,
                                 &master->identity, process->text, TEXT_BYTES);
    if (err == ERR_CORRUPT)
        return give_up(process, "its identity is missing or corrupt in both copies");
    if (err != ERR_OK)
        return err;
    ready_clear(settings->own.directory);
    if (uuid_is_zero(&master->identity->disk) && !settings->bootstrap && !settings->join &&
        process->backup_file == NULL && !settings->rebuild) {
        text_format(
            process->text, TEXT_BYTES,
            "the directory %.200s holds no master yet: create a cluster with --bootstrap, or "
            "start with --join and then run catena admin master-add %u HOST:PORT (if this master "
            "lost its disk, first run catena admin master-remove %u)",
            settings->own.directory, settings->own.id, settings->own.id);
        return ERR_INVALID;
    }
    if (settings->rebuild && uuid_is_zero(&master->identity->cluster) && uuid_is_zero(cluster)) {
        text_format(process->text, TEXT_BYTES,
                    "--rebuild needs --cluster UUID for an empty directory: it is in the file "
                    "`identity` in each node's directory");
        return ERR_INVALID;
    }
    if (uuid_is_zero(&master->identity->cluster))
        identity_adopt(master->identity, cluster);
    return ERR_OK;
}

/* The rebuilt master gets a new disk id, so that no former master takes it for one of its own. */
static enum err replace_former(struct process *process)
{
    struct identity *identity = process->master.identity;
    identity->disk = (struct uuid){0};
    identity->source = SMALL_FILE_CHECKED;
    return rebuild_set_aside(process->master.settings, process->text, TEXT_BYTES);
}

/* R154. The directory stays as it is until all nodes obey, so a refusal changes nothing. */
static enum err rebuild(struct process *process)
{
    struct master *master = &process->master;
    struct buf *former = NULL;
    if (!rebuild_is_ordered(master->settings))
        return ERR_OK;
    enum err err =
        rebuild_read_former(master->settings, master->identity, &former, process->text, TEXT_BYTES);
    const struct backup backup = {.cluster = master->identity->cluster, .state = buf_slice(former)};
    if (err == ERR_OK)
        err = restore_run(master->settings, master->identity, &backup, &master->stop_asked,
                          &process->rebuilt, &process->rebuilt_index, process->text, TEXT_BYTES);
    buf_unref(former);
    buf_keep_secret(process->rebuilt);
    return err != ERR_OK || uuid_is_zero(&master->identity->disk) ? err : replace_former(process);
}

static enum err start_identity(struct process *process)
{
    return identity_start(process->master.identity, clock_wall_ms(), process->text, TEXT_BYTES);
}

/* A new directory gets its identity first. Any other keeps the one that it has until both stores
 * are current, because that tells whether an older release ran last. */
static enum err open_store(struct process *process)
{
    struct master *master = &process->master;
    const char *directory = master->settings->own.directory;
    char text[TEXT_BYTES / 4] = "";
    bool is_new = uuid_is_zero(&master->identity->disk);
    enum err err = is_new ? start_identity(process) : ERR_OK;
    if (err != ERR_OK)
        return err;
    err = store_pair_open(directory, master->identity->source, &master->store, text, sizeof text);
    if (err == ERR_CORRUPT)
        return give_up(process, text);
    if (err != ERR_OK) {
        text_format(process->text, TEXT_BYTES, "cannot open the store in %.200s: %s (%s)",
                    directory, err_text(err), text);
        return err;
    }
    return is_new ? ERR_OK : start_identity(process);
}

/* What is told to people; the others dial what --masters or master-add says. */
static const char *address_of(const struct master_settings *settings, const char *bound)
{
    if (settings->own.advertise[0] != '\0')
        return settings->own.advertise;
    const struct raft_server *self = raft_configuration_find(&settings->founders, settings->own.id);
    return self != NULL && address_is_any(bound) ? self->address : bound;
}

/* A restored master is alone at first: the others are added as to any cluster. */
static struct raft_configuration only_self(const struct master_settings *settings)
{
    struct raft_configuration alone = {.count = 1};
    alone.servers[0].id = settings->own.id;
    text_format(alone.servers[0].address, sizeof alone.servers[0].address, "%s",
                address_of(settings, settings->own.listen));
    return alone;
}

/* `state`: of a restore, at that index; else NULL. */
static enum err write_founding(struct process *process, struct buf *state, uint64_t index)
{
    struct master *master = &process->master;
    const struct master_settings *settings = master->settings;
    static const struct raft_configuration nobody;
    const struct raft_configuration alone = only_self(settings);
    struct kv_batch *batch = kv_batch_new();
    if (state != NULL)
        server_bootstrap_state(batch, &alone, index, state);
    else
        server_bootstrap(batch, settings->bootstrap ? &settings->founders : &nobody);
    char text[TEXT_BYTES / 2] = "";
    const struct kv_batch *const batches[] = {batch};
    enum err err = store_pair_write(master->store, batches, 1, text, sizeof text);
    kv_batch_free(batch);
    process->is_write_failed = err != ERR_OK;
    if (err == ERR_OK)
        err = store_mark(process, state != NULL);
    if (err == ERR_OK && process->rebuilt != NULL)
        err = rebuild_note_done(settings);
    if (err != ERR_OK)
        text_format(process->text, TEXT_BYTES, "cannot write to %.200s: %s (%.300s)",
                    settings->own.directory, err_text(err), text);
    else
        log_info("founded", "masters=%u waits=%s",
                 state != NULL         ? 1
                 : settings->bootstrap ? settings->founders.count
                                       : 0,
                 settings->join ? "true" : "false");
    return err;
}

static enum err restore_store(struct process *process)
{
    struct master *master = &process->master;
    struct buf *state = NULL;
    uint64_t index = 0;
    enum err err = restore_run(master->settings, master->identity, &process->backup,
                               &master->stop_asked, &state, &index, process->text, TEXT_BYTES);
    if (err == ERR_OK)
        err = write_founding(process, state, index);
    buf_unref(state);
    return err;
}

/* Founding rows are written into an empty store, once. A store that was founded and is empty now
 * has been lost: with new rows this master could vote a second time in a term, so it has to be
 * removed and added again with another disk (case 51). */
static enum err found_store(struct process *process)
{
    struct master *master = &process->master;
    const struct master_settings *settings = master->settings;
    const struct kv kv = store_pair_interface(master->store);
    enum err err = ERR_OK;
    bool is_empty = server_store_is_empty(&kv, &err);
    if (err != ERR_OK) {
        text_format(process->text, TEXT_BYTES, "the store in %.200s cannot be read: %s",
                    settings->own.directory, err_text(err));
        return err;
    }
    bool is_restored;
    bool is_marked = load_mark(process, &is_restored) != ERR_NOT_FOUND;
    if (!is_empty) {
        err = store_mark(process, is_restored || process->backup_file != NULL);
        text_format(process->text, TEXT_BYTES, "cannot write %.200s/founded: %s",
                    settings->own.directory, err_text(err));
        return err;
    }
    if (is_marked)
        return give_up(process, "it is lost, with its copy");
    if (process->backup_file != NULL)
        return restore_store(process);
    if (process->rebuilt != NULL)
        return write_founding(process, process->rebuilt, process->rebuilt_index);
    if (!settings->bootstrap && !settings->join) {
        text_format(process->text, TEXT_BYTES,
                    "the store in %.200s was never initialized: start with --bootstrap or --join",
                    settings->own.directory);
        return ERR_INVALID;
    }
    return write_founding(process, NULL, 0);
}

/* If the cluster knows another one, this master has moved. Not by what it happens to be bound to:
 * others may reach it by a name, or through a gateway. "": it is not sure. */
static const char *own_address(const struct master_settings *settings)
{
    const char *address = address_of(settings, settings->own.listen);
    const struct raft_server *self = raft_configuration_find(&settings->founders, settings->own.id);
    bool is_listed = self != NULL && strcmp(self->address, address) == 0;
    return settings->own.advertise[0] != '\0' || is_listed ? address : "";
}

static bool parse_moves(void *moved, struct slice contents)
{
    char list[PATH_BYTES];
    struct text ignored = {0};
    text_format(list, sizeof list, "%.*s", (int)contents.length, (const char *)contents.data);
    list[strcspn(list, "\n")] = '\0';
    bool is_valid = master_settings_split(list, moved, &ignored);
    text_release(&ignored);
    return is_valid;
}

static enum err start_server(struct process *process)
{
    struct master *master = &process->master;
    char path[PATH_BYTES];
    text_format(path, sizeof path, "%s/addresses", master->settings->own.directory);
    (void)small_file_load(path, sizeof path, parse_moves, &master->moved, NULL);
    struct server_options options = {.disk = master->identity->disk,
                                     .pid = (uint32_t)getpid(),
                                     .features_max = master->settings->features_max,
                                     .listed = master->settings->founders,
                                     .moved = master->moved,
                                     .trace = {.emit = server_trace}};
    text_format(options.address, sizeof options.address, "%s", own_address(master->settings));
    master_settings_cm(master->settings, &options.cm);
    master_settings_raft(master->settings, &options.raft);
    options.cm.cluster = master->identity->cluster;
    options.cm.trace.emit = cluster_trace;
    if (log_is_on(LOG_LEVEL_DEBUG))
        options.raft.trace.emit = raft_trace;
    master->now_us = clock_boot_us();
    const struct kv kv = store_pair_interface(master->store);
    enum err err = server_new(&options, random_seed(), master->now_us, &kv, &master->server);
    if (err == ERR_CORRUPT)
        return give_up(process, "its records contradict each other");
    if (err != ERR_OK)
        text_format(process->text, TEXT_BYTES, "the store in %.200s cannot be used: %s",
                    master->settings->own.directory, err_text(err));
    else
        (void)unlink(path_of(process, "corrupt", path));
    return err;
}

static enum err start_network(struct process *process)
{
    struct master *master = &process->master;
    const struct master_settings *settings = master->settings;
    char software[BOUND_NAME_BYTES + 1];
    (void)text_format(software, sizeof software, "catena-master %s", release_version);
    const struct transport_options options = {
        .hello =
            {
                .wire_version = WIRE_VERSION,
                .cluster = master->identity->cluster,
                .role = WIRE_ROLE_MASTER,
                .id = settings->own.id,
                .incarnation = (uint64_t)getpid(), /* masters have no incarnations: for status */
                .disk = master->identity->disk,
                .software = slice_of_text(software),
                .features = FEATURES_KNOWN,
                .features_max = settings->features_max,
                .address = slice_of_text(own_address(settings)),
            },
        .connections_max = places_bound(settings->own.connections_max, FILES_KEPT),
        .queue_bytes_max = QUEUE_BYTES_MAX,
        .frame_payload_bytes_max = BOUND_FRAME_PAYLOAD_BYTES,
        .tls = settings->own.tls,
        .reports_rejections = true,
        .trouble = places_refused,
    };
    if (!tls_only_check(&settings->own, process->text, TEXT_BYTES))
        return ERR_ACCESS;
    master->transport = transport_new(&options);
    daemon_stop_attach(&process->stop, store_wake, process);
    char bound[BOUND_ADDRESS_BYTES + 1] = "";
    char text[TEXT_BYTES / 2] = "";
    enum err err = transport_listen(master->transport, settings->own.listen, bound, sizeof bound,
                                    text, sizeof text);
    if (err != ERR_OK) {
        text_format(process->text, TEXT_BYTES, "%s", text[0] == '\0' ? err_text(err) : text);
        return err;
    }
    if ((transport_tls(master->transport) & WIRE_TLS_IS_OPEN) != 0)
        tls_only_warn(&settings->own, bound);
    text_format(master->address, sizeof master->address, "%s", address_of(settings, bound));
    const struct links_options links = {
        .tag_base = MASTER_TAG_MASTERS,
        .dial_timeout_ms = 500,
        .redial_min_ms = 10,
        .redial_max_ms = 250,
        .id_max = UINT32_MAX,
        .role = WIRE_ROLE_MASTER,
        .seed = random_seed(),
    };
    master->links = links_new(master->transport, &links);
    return ERR_OK;
}

static void start_writer(struct process *process)
{
    const struct store_writer_options writer = {
        .write = store_write,
        .idle = store_idle,
        .idle_us = STORE_IDLE_US,
        .wake = store_wake,
        .context = process,
        .group_bytes_max = GROUP_BYTES_MAX,
        .group_batches_max = GROUP_BATCHES_MAX,
    };
    master_scrub_begin(&process->master);
    process->master.writer = store_writer_new(&writer);
    master_figures_begin(process->master.figures);
}

static enum err announce(struct process *process)
{
    struct master *master = &process->master;
    char line[PATH_BYTES];
    text_format(line, sizeof line, "ready role=master id=%u pid=%u address=%s",
                master->settings->own.id, (unsigned)getpid(), master->address);
    log_info("listening", "id=%u address=%s pid=%u dir=%s", master->settings->own.id,
             master->address, (unsigned)getpid(), master->settings->own.directory);
    enum err err =
        ready_announce(master->settings->own.directory, master->settings->own.ready_fd, line);
    if (err != ERR_OK)
        text_format(process->text, TEXT_BYTES, "cannot announce readiness in %.300s: %s",
                    master->settings->own.directory, err_text(err));
    return err;
}

static enum err start(struct process *process)
{
    enum err err = master_figures_open(&process->master, process->text, TEXT_BYTES);
    if (err == ERR_OK)
        err = read_backup(process);
    if (err == ERR_OK)
        err = open_identity(process);
    if (err == ERR_OK)
        err = rebuild(process);
    if (err == ERR_OK)
        err = open_store(process);
    if (err == ERR_OK)
        err = found_store(process);
    if (err == ERR_OK)
        err = start_server(process);
    if (err == ERR_OK)
        err = start_network(process);
    if (err == ERR_OK)
        start_writer(process);
    if (err == ERR_OK)
        err = announce(process);
    return err;
}

/* ---- the end ---- */

static void stop(struct process *process)
{
    struct master *master = &process->master;
    master_figures_close(master->figures);
    store_writer_free(master->writer);
    master_scrub_end(master);
    /* After a failed write the store must not be touched again, not even to close it: RocksDB would
     * try to write out what it holds. */
    if (process->is_write_failed)
        _exit(1);
    server_effects_release(&master->effects);
    server_free(master->server);
    if (master->links != NULL)
        links_free(master->links);
    daemon_stop_attach(&process->stop, NULL, NULL);
    if (master->transport != NULL)
        transport_free(master->transport);
    master_inbound_release(master);
    store_pair_close(master->store);
    identity_close(master->identity);
}

static void reload(void *context)
{
    const struct master *master = context;
    master_settings_reload(master->settings);
}

int master_run(const struct master_settings *settings)
{
    char why[THREAD_ROOM_TEXT_BYTES];
    if (!thread_room_is_there(THREAD_ROOM_SERVER, why)) {
        (void)fprintf(stderr, "catena-master: %s\n", why);
        return 1;
    }
    struct process *process = mem_calloc(1, sizeof *process);
    struct master *master = &process->master;
    master->settings = settings;
    server_effects_init(&master->effects);
    map_init(&master->grants);
    map_init(&master->plain);
    seen_table_init(&master->seen);
    daemon_files_limit_raise();
    daemon_stop_start(&process->stop, &master->stop_asked);
    daemon_stop_reload(&process->stop, reload, master);
    int status = 0;
    enum err err = start(process);
    buf_unref(process->backup_file);
    buf_unref(process->rebuilt);
    if (err == ERR_CANCELLED) {
        log_info("stopping", "text=\"asked to stop before it was restored\"");
    } else if (err != ERR_OK) {
        (void)fprintf(stderr, "catena-master: %s\n", process->text);
        status = 1;
    } else {
        master_loop(master);
        if (master->is_halted) {
            log_error("halted", "err=%s", err_name(master->halt_err));
            (void)fprintf(stderr, "catena-master: %s\n", master->halt_text);
            status = 1;
        }
    }
    stop(process);
    daemon_stop_end(&process->stop);
    log_info("stopped", "status=%d", status);
    mem_free(process);
    return status;
}
