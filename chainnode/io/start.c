/* Building and ending one worker process. Order: directory, cluster, incarnation (durable before
 * anyone hears it, R4), store, network, core, threads. */
#include <poll.h>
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
#include "base/daemon/tls_only.h"
#include "base/features.h"
#include "base/store/kv_read_ahead.h"
#include "base/store/kv_store.h"
#include "base/store/space/kv_space.h"
#include "base/store/value_log/value_log.h"
#include "base/system/clock.h"
#include "base/system/directory_lock.h"
#include "base/system/directory_watch.h"
#include "base/system/failed_reads.h"
#include "base/system/host.h"
#include "base/system/release.h"
#include "base/text.h"
#include "chainnode/io/coding/callbacks.h"
#include "chainnode/io/corrupt_restart.h"
#include "chainnode/io/corruption.h"
#include "chainnode/io/families.h"
#include "chainnode/io/figures.h"
#include "chainnode/io/keeper.h"
#include "chainnode/io/learn.h"
#include "chainnode/io/load/commit.h"
#include "chainnode/io/node.h"
#include "chainnode/io/own_disk.h"
#include "chainnode/io/preserved/folders.h"
#include "chainnode/io/rebuild.h"
#include "chainnode/io/reclaimer.h"
#include "chainnode/io/supervisor.h"
#include "chainnode/io/values_dir.h"
#include "wire/transport/advertise.h"
#include "wire/transport/thread_room.h"

enum {
    TEXT_BYTES = 512,
    SCAN_THREADS = 4,
    QUEUE_BYTES_MAX = 64 << 20,
    FILES_KEPT = 16384, /* for tables, values and connections to other processes */
    ADDRESS_WAIT_US = 30000000,
    GROUP_BYTES_MAX = 64 << 20,
    GROUP_BATCHES_MAX = 256,
    READS_QUEUED_MAX = 1024,
    RECLAIM_PERIOD_US = 250000,
    STORE_IDLE_US = 20000,
    JOURNAL_RETRY_US = 10000000, /* after a full disk */
    COLLECT_BYTES_MAX = 4 << 20,
    ASKED_SCRUB_RATE = 100 << 20, /* somebody waits for it */
};

#define KEEP_DIRECTORY ". Keep the directory: catena salvage exports its objects"

struct worker {
    struct node node; /* first, so that the worker can be the context of coding/callbacks.h */
    struct kv_store *store;
    struct kv kv;
    struct directory_lock *values_lock; /* NULL without --values-dir */
    struct reclaimer *reclaimer;
    struct kv_read_ahead *read_ahead;
    uint64_t journal_retry_us;  /* the writing thread's */
    uint64_t upgrade_retry_us;  /* the writing thread's */
    struct commit_cost commits; /* the writing thread's */
    struct rebuild_result rebuild;
    bool has_lost_values;
    struct daemon_stop stop;
    char text[TEXT_BYTES];
};

/* ---- what the threads call ---- */

/* Once in the life of a store, as soon as no process may go back to a release that knows none. */
static enum err begin_journal(struct worker *worker)
{
    char text[TEXT_BYTES] = "";
    char quoted[TEXT_BYTES];
    if (!atomic_load_explicit(&worker->node.may_journal, memory_order_relaxed) ||
        kv_store_has_journal(worker->store) || clock_monotonic_us() < worker->journal_retry_us)
        return ERR_OK;
    enum err err = kv_store_begin_journal(worker->store, text, sizeof text);
    if (err == ERR_OK)
        log_info("journal_begun", "dir=%s", worker->node.settings->own.directory);
    else
        log_error("journal_not_begun", "err=%s text=%s", err_name(err),
                  log_quote(slice_of_text(text), quoted, sizeof quoted));
    worker->journal_retry_us = clock_monotonic_us() + JOURNAL_RETRY_US;
    return err == ERR_NO_SPACE || err == ERR_SHORTAGE ? ERR_OK : err;
}

/* Switches the store to the formats that the cluster's feature level allows. */
static enum err upgrade_store(struct worker *worker)
{
    enum err err = begin_journal(worker);
    if (err != ERR_OK || kv_store_is_upgraded(worker->store) ||
        !atomic_load(&worker->node.may_upgrade_store) || !kv_store_has_journal(worker->store) ||
        clock_monotonic_us() < worker->upgrade_retry_us)
        return err;
    char text[TEXT_BYTES] = "the disk is too full; the node tries again later";
    char quoted[TEXT_BYTES];
    err = kv_store_upgrade(worker->store, text, sizeof text);
    if (err == ERR_OK)
        log_info("store_upgraded", "dir=%s", worker->node.settings->own.directory);
    else
        log_error("store_not_upgraded", "err=%s text=%s", err_name(err),
                  log_quote(slice_of_text(text), quoted, sizeof quoted));
    worker->upgrade_retry_us = clock_monotonic_us() + JOURNAL_RETRY_US;
    return err == ERR_BUSY ? ERR_OK : err;
}

/* The writer reports every failure as a lost disk. */
static enum err note_result(struct worker *worker, enum err err)
{
    if (err == ERR_CORRUPT)
        atomic_store(&worker->node.has_corrupt_table, true);
    return err;
}

static enum err store_write(void *context, const struct kv_batch *const *batches, size_t count,
                            bool sync)
{
    struct worker *worker = context;
    char text[TEXT_BYTES] = "";
    char quoted[TEXT_BYTES];
    enum err err = upgrade_store(worker);
    if (err != ERR_OK)
        return note_result(worker, err);
    err = sync ? commit_write(&worker->node, &worker->commits, batches, count, text, sizeof text)
               : kv_store_write_many(worker->store, batches, count, false, text, sizeof text);
    if (err != ERR_OK)
        log_error("store_write_failed", "err=%s text=%s", err_name(err),
                  log_quote(slice_of_text(text), quoted, sizeof quoted));
    atomic_fetch_sub(&worker->node.batches_waiting, count);
    return note_result(worker, err);
}

static enum err store_idle(void *context, bool *ret_more)
{
    struct worker *worker = context;
    char text[TEXT_BYTES] = "";
    char quoted[TEXT_BYTES];
    enum err err = upgrade_store(worker);
    if (err != ERR_OK)
        return note_result(worker, err);
    err = kv_store_collect(worker->store, COLLECT_BYTES_MAX, ret_more, text, sizeof text);
    if (err != ERR_OK)
        log_error("store_collect_failed", "err=%s text=%s", err_name(err),
                  log_quote(slice_of_text(text), quoted, sizeof quoted));
    return note_result(worker, err);
}

static void store_reclaim(void *context)
{
    struct worker *worker = context;
    kv_store_tend(worker->store);
}

static void store_wake(void *context)
{
    struct worker *worker = context;
    transport_wake(worker->node.transport);
}

static void store_written(void *context)
{
    struct worker *worker = context;
    node_stored(&worker->node);
}

static bool pulse_post(void *context, uint64_t conn, const struct wire_message *message)
{
    struct worker *worker = context;
    return transport_post(worker->node.transport, conn, message);
}

static void get_load(void *context, struct kv_load *loads)
{
    struct worker *worker = context;
    kv_load_run(worker->store, loads);
}

static void get_loaded(void *context)
{
    struct worker *worker = context;
    node_visit(&worker->node);
}

static void chunk_reply(void *context, uint64_t conn, const struct wire_message *message)
{
    struct worker *worker = context;
    (void)transport_post(worker->node.transport, conn, message);
}

static bool chunk_is_full(void *context, uint64_t conn)
{
    struct worker *worker = context;
    return transport_is_full(worker->node.transport, conn);
}

static struct buf *chunk_part(void *context, struct slice key, uint32_t offset, uint32_t length)
{
    struct worker *worker = context;
    return kv_store_read_part(worker->store, CN_FAMILY_CHUNKS, key, offset, length);
}

static bool chunk_place(void *context, struct slice key, struct value_place *ret_place)
{
    struct worker *worker = context;
    return kv_store_place(worker->store, CN_FAMILY_CHUNKS, key, ret_place);
}

static void chunk_run(void *context, const struct slice *keys, size_t count)
{
    struct worker *worker = context;
    kv_store_request_run(worker->store, CN_FAMILY_CHUNKS, keys, count);
}

static bool chunk_corrupt(void *context, uint64_t conn, const struct wire_chunk_get *request,
                          enum err err)
{
    struct worker *worker = context;
    log_error("chunk_corrupt", "err=%s chain=%u upload=%016llx%016llx index=%u", err_name(err),
              request->chain, (unsigned long long)request->upload.high,
              (unsigned long long)request->upload.low, request->index);
    return err == ERR_CORRUPT && corruption_post(&worker->node, conn, request);
}

static void *view_open(void *context, bool has_values, struct kv *ret_kv)
{
    struct worker *worker = context;
    struct kv_store_view *view = kv_store_view_open(worker->store, has_values);
    if (view != NULL)
        *ret_kv = kv_store_view_interface(view);
    return view;
}

static void drop_cache(void *context)
{
    struct worker *worker = context;
    kv_store_drop_cache(worker->store);
}

static void view_close(void *context, void *view)
{
    (void)context;
    kv_store_view_close(view);
}

static bool is_read_ahead(void *context, uint64_t stream, unsigned family, struct slice from,
                          struct slice to, struct slice end)
{
    struct worker *worker = context;
    return kv_read_ahead_is_ready(worker->read_ahead, stream, family, from, to, end);
}

static bool has_values(void *context, uint64_t stream, struct kv_batch *wanted)
{
    struct worker *worker = context;
    return kv_read_ahead_has_values(worker->read_ahead, stream, wanted);
}

static uint64_t users_bytes(void *context)
{
    struct worker *worker = context;
    return store_writer_stats(worker->node.writer).bytes +
           chunk_reader_stats(worker->node.reader).bytes;
}

/* ---- the parts, in order ---- */

static enum err start_identity(struct worker *worker)
{
    struct node *node = &worker->node;
    const struct node_settings *settings = node->settings;
    enum err err = identity_open(settings->own.directory, "node", settings->own.id,
                                 &settings->own.cluster, &node->identity, worker->text, TEXT_BYTES);
    if (err != ERR_OK)
        return err;
    ready_clear(settings->own.directory);
    own_disk_log_if_empty(node->identity);
    families_make_space(settings->own.directory, settings->values_dir);
    if (uuid_is_zero(&node->identity->cluster)) {
        struct uuid cluster;
        err = learn_cluster(settings, &node->stop_asked, &cluster);
        if (err != ERR_OK) {
            text_format(worker->text, TEXT_BYTES, "stopped before any master named its cluster");
            return err;
        }
        identity_adopt(node->identity, &cluster);
    }
    return identity_start(node->identity, clock_wall_ms(), worker->text, TEXT_BYTES);
}

static enum err start_rebuild(struct worker *worker, enum rebuild_cause cause)
{
    const struct node_settings *settings = worker->node.settings;
    const struct rebuild_options options = {.directory = settings->own.directory,
                                            .cluster = worker->node.identity->cluster,
                                            .cache_bytes = settings->cache_bytes,
                                            .write_buffer_bytes = settings->write_buffer_bytes,
                                            .cause = cause};
    struct rebuild_result *result = &worker->rebuild;
    char text[TEXT_BYTES] = "";
    enum err err = rebuild_run(&options, result, text, sizeof text);
    if (err != ERR_OK && result->has_failed)
        text_format(worker->text, TEXT_BYTES,
                    "the store in %.100s is damaged, and its recovery has failed (%.200s). Remove "
                    "that cause and start again. Keep the directory: catena salvage exports its "
                    "objects",
                    settings->own.directory, text);
    else if (err != ERR_OK)
        text_format(worker->text, TEXT_BYTES, "cannot open the store in %.200s: %.280s",
                    settings->own.directory, text);
    rebuild_log(settings->own.directory, result, text);
    /* Once more only if there is something new to salvage. */
    worker->node.can_rebuild = !result->has_failed || result->unread_count > 0;
    worker->node.rebuild_lacked_space = result->lacked_space;
    worker->node.rebuild_free_bytes = kv_space_free_bytes(settings->own.directory);
    return err;
}

static enum err open_store(struct worker *worker, char text[TEXT_BYTES])
{
    const struct node_settings *settings = worker->node.settings;
    struct families families;
    families_layout(settings->own.directory, settings->cache_bytes, settings->write_buffer_bytes,
                    &families);
    families.options.never_compacts = worker->rebuild.has_failed;
    text[0] = '\0';
    return kv_store_open(&families.options, &worker->store, text, TEXT_BYTES);
}

/* With `is_recovered`, a corrupt store is an error. */
static enum err start_store(struct worker *worker, bool is_recovered)
{
    const struct node_settings *settings = worker->node.settings;
    char text[TEXT_BYTES] = "";
    char quoted[TEXT_BYTES];
    enum err err = open_store(worker, text);
    if (err == ERR_CORRUPT && !is_recovered) {
        log_error("store_damaged", "text=%s",
                  log_quote(slice_of_text(text), quoted, sizeof quoted));
        err = start_rebuild(worker, REBUILD_ANYWAY);
        if (err != ERR_OK)
            return err;
        err = open_store(worker, text);
    }
    if (err != ERR_OK) {
        text_format(worker->text, TEXT_BYTES, "cannot open the store in %.200s: %s (%.200s)%s",
                    settings->own.directory, err_text(err), text,
                    err == ERR_CORRUPT ? KEEP_DIRECTORY : "");
        return err;
    }
    worker->has_lost_values = text[0] != '\0';
    if (worker->has_lost_values)
        log_error("values_lost", "text=%s", log_quote(slice_of_text(text), quoted, sizeof quoted));
    worker->kv = kv_store_interface(worker->store);
    worker->node.kv = &worker->kv;
    worker->node.store = worker->store;
    return ERR_OK;
}

/* The network of a host that starts may come up after this process. */
static enum err choose_address(struct worker *worker, const char *bound)
{
    struct node *node = &worker->node;
    const struct node_settings *settings = node->settings;
    const char *masters[BOUND_MASTERS];
    char quoted[TEXT_BYTES];
    for (uint32_t i = 0; i < settings->master_count; i++)
        masters[i] = settings->masters[i];
    uint64_t until_us = clock_boot_us() + ADDRESS_WAIT_US;
    bool is_told = false;
    const char *address = settings->own.advertise[0] == '\0' ? bound : settings->own.advertise;
    for (;;) {
        enum err err = advertise_choose(address, masters, settings->master_count, node->address,
                                        sizeof node->address, worker->text, TEXT_BYTES);
        if (err == ERR_OK || atomic_load(&node->stop_asked) || clock_boot_us() >= until_us)
            return err;
        if (!is_told)
            log_warning("no_address", "text=%s",
                        log_quote(slice_of_text(worker->text), quoted, sizeof quoted));
        is_told = true;
        (void)poll(NULL, 0, 200);
    }
}

static enum err start_network(struct worker *worker)
{
    struct node *node = &worker->node;
    const struct node_settings *settings = node->settings;
    char software[BOUND_NAME_BYTES + 1];
    (void)text_format(software, sizeof software, "catena-node %s", release_version);
    const struct transport_options options = {
        .hello =
            {
                .wire_version = WIRE_VERSION,
                .cluster = node->identity->cluster,
                .role = WIRE_ROLE_NODE,
                .id = settings->own.id,
                .incarnation = node->identity->incarnation,
                .disk = node->identity->disk,
                .software = slice_of_text(software),
                .features = FEATURES_KNOWN,
            },
        .connections_max = places_bound(settings->own.connections_max, FILES_KEPT),
        .queue_bytes_max = QUEUE_BYTES_MAX,
        .frame_payload_bytes_max = BOUND_FRAME_PAYLOAD_BYTES,
        .tls = settings->own.tls,
        .listens_locally = !settings->encrypts_locally,
        .trouble = places_refused,
        .arrived = node_arrived,
        .arrived_context = node,
    };
    if (!tls_only_check(&settings->own, worker->text, TEXT_BYTES))
        return ERR_ACCESS;
    node->transport = transport_new(&options);
    daemon_stop_attach(&worker->stop, store_wake, worker);
    char bound[BOUND_ADDRESS_BYTES + 1] = "";
    char text[TEXT_BYTES / 2] = "";
    enum err err = transport_listen(node->transport, settings->own.listen, bound, sizeof bound,
                                    text, sizeof text);
    if (err != ERR_OK) {
        text_format(worker->text, TEXT_BYTES, "%s", text[0] == '\0' ? err_text(err) : text);
        return err;
    }
    if ((transport_tls(node->transport) & WIRE_TLS_IS_OPEN) != 0)
        tls_only_warn(&settings->own, bound);
    if (choose_address(worker, bound) != ERR_OK)
        return ERR_NOT_READY;
    const struct links_options peers = {
        .tag_base = NODE_TAG_PEERS,
        .id_max = UINT32_MAX,
        .role = WIRE_ROLE_NODE,
        .dial_timeout_ms = 1000,
        .redial_min_ms = 10,
        .redial_max_ms = 500,
        .seed = random_seed(),
    };
    node->peers = links_new(node->transport, &peers);
    node->paths = peers_new(node->transport, node->peers);
    return ERR_OK;
}

static enum err start_core(struct worker *worker)
{
    struct node *node = &worker->node;
    const struct node_settings *settings = node->settings;
    struct cn_options options = {
        .node = settings->own.id,
        .incarnation = node->identity->incarnation,
        .cluster = node->identity->cluster,
        .disk = node->identity->disk,
        .address = slice_of_text(node->address),
        .zone = slice_of_text(settings->zone),
        .weight = settings->weight,
        .pid = node->worker_pid,
        .heartbeat_us = settings->heartbeat_us,
        .idle_us = settings->idle_us,
        .neighbour_us = settings->neighbour_us,
        .upload_idle_us = settings->upload_idle_us,
        .purge_grace_us = settings->purge_grace_us,
        .pending_bytes_max = settings->pending_bytes,
        .has_lost_values = worker->has_lost_values,
        .read_ahead = {.is_ready = is_read_ahead, .has_values = has_values, .context = worker},
        .clock_us = clock_monotonic_us,
        .has_unconfirmed_failures = failed_reads_are_unconfirmed,
    };
    if (host_boot_id(&options.boot) != ERR_OK)
        options.boot = uuid_random(); /* never equal: a higher incarnation proves nothing (R4) */
    node_log_core(&options);
    folders_tell(node->preserved, &options);
    options.on_slot.call = node_log_slot;
    uint32_t suspect;
    options.has_met_corruption =
        corrupt_restart_is_recent(settings->own.directory, clock_wall_ms(), &suspect);
    node->now_us = clock_boot_us();
    enum err err = cn_core_new(&options, random_seed(), node->now_us, node->kv, &node->core);
    if (err != ERR_OK)
        text_format(worker->text, TEXT_BYTES,
                    "the store in %.300s cannot be read: %s" KEEP_DIRECTORY,
                    settings->own.directory, err_text(err));
    return err;
}

/* The store has opened, but the core has met a corrupt block in it. */
static enum err start_core_recovered(struct worker *worker)
{
    char quoted[TEXT_BYTES];
    log_error("store_damaged", "text=%s",
              log_quote(slice_of_text("records that a start needs cannot be read"), quoted,
                        sizeof quoted));
    kv_store_close(worker->store);
    worker->node.store = worker->store = NULL;
    enum err err = start_rebuild(worker, REBUILD_ANYWAY);
    if (err == ERR_OK)
        err = start_store(worker, true);
    return err == ERR_OK ? start_core(worker) : err;
}

/* Last: a master that is being restored gives up if a node is connected but sends no heartbeats. */
static void start_masters(struct node *node)
{
    const struct node_settings *settings = node->settings;
    struct known_masters known;
    keeper_read(settings->own.directory, &node->identity->cluster, &known);
    node->keeper = keeper_new(settings->own.directory, &known);
    struct masters_options masters = {
        .count = settings->master_count,
        .known = &known,
        .heartbeat_us = settings->heartbeat_us,
        .tag_base = NODE_TAG_MASTERS,
        .seed = random_seed(),
    };
    for (uint32_t i = 0; i < settings->master_count; i++)
        masters.addresses[i] = settings->masters[i];
    node->masters = masters_new(node->transport, &masters);
}

static void start_threads(struct worker *worker)
{
    struct node *node = &worker->node;
    const struct store_writer_options writer = {
        .write = store_write,
        .idle = store_idle,
        .idle_us = STORE_IDLE_US,
        .wake = store_written,
        .context = worker,
        .group_bytes_max = GROUP_BYTES_MAX,
        .group_batches_max = GROUP_BATCHES_MAX,
    };
    const struct chunk_reader_options reader = {
        .kv = node->kv,
        .reply = chunk_reply,
        .is_full = chunk_is_full,
        .corrupt = chunk_corrupt,
        .coded = node_chunk_is_coded,
        .fragment_corrupt = node_fragment_is_corrupt,
        .read_part = chunk_part,
        .place = chunk_place,
        .request_run = chunk_run,
        .host_user = host_user_id(),
        .context = worker,
        .threads = node->settings->readers,
        .queue_max = READS_QUEUED_MAX,
        .wait_us_max = READ_WAIT_MS * 1000ULL,
    };
    const struct reclaimer_options reclaimer = {
        .reclaim = store_reclaim,
        .context = worker,
        .period_us = RECLAIM_PERIOD_US,
    };
    folders_start(node->preserved, worker->store, node_post, node);
    worker->reclaimer = reclaimer_new(&reclaimer);
    worker->read_ahead = kv_read_ahead_new(worker->store);
    node->disk_meter = disk_meter_own();
    const struct verifier_options verifier = {
        .cluster = node->identity->cluster,
        .directory = node->settings->own.directory,
        .has_new_tables = worker->rebuild.is_done,
        .scrub = {.rate = node->settings->scrub_rate,
                  .asked_rate = ASKED_SCRUB_RATE,
                  .is_paced = node->settings->is_scrub_paced,
                  .every_ms = node->settings->scrub_every_us / 1000},
        .store = worker->store,
        .open = view_open,
        .close = view_close,
        .drop_cache = drop_cache,
        .users_bytes = users_bytes,
        .fragments = {.corrupt = node_fragment_is_corrupt,
                      .ended = node_fragments_scrubbed,
                      .are_saved = node_findings_are_saved,
                      .context = node},
        .has_lost_values = worker->has_lost_values,
        .wake = store_wake,
        .context = worker,
    };
    node->writer = store_writer_new(&writer);
    corruption_init(&node->corruption);
    node->reader = chunk_reader_new(&reader);
    kv_cached_init(&node->cached, worker->store);
    node->gets = get_queue_new(
        &(struct get_queue_options){.load = get_load, .loaded = get_loaded, .context = worker});
    const struct work_pool_options works = {.name = "coding",
                                            .kv = node->kv,
                                            .threads = node->settings->readers,
                                            .done = node_work_done,
                                            .context = node};
    node->works = work_pool_new(&works);
    const struct work_pool_options scans = {.name = "scan",
                                            .kv = node->kv,
                                            .threads = SCAN_THREADS,
                                            .done = node_work_done,
                                            .context = node};
    node->scans = work_pool_new(&scans);
    node->verifier = verifier_new(&verifier);
    const struct pulse_options pulse = {.period_us = node->settings->heartbeat_us,
                                        .disk_meter = node->disk_meter,
                                        .post = pulse_post,
                                        .context = worker};
    node->pulse = pulse_new(&pulse);
    uint32_t suspect;
    if (corrupt_restart_is_recent(node->settings->own.directory, clock_wall_ms(), &suspect))
        verifier_ask(node->verifier, suspect);
    for (uint32_t i = 0; i < worker->rebuild.unread_count; i++) {
        /* Known from here on, or the next order would lack them again. Those that this node serves
         * are read for the core, which has them taken out. */
        verifier_bad_table(node->verifier, worker->rebuild.unread[i]);
        verifier_ask(node->verifier, worker->rebuild.unread[i]);
    }
    space_init(&node->space, node->settings->reserve_bytes);
    space_init(&node->values_space, node->settings->reserve_bytes);
    const char *values_dir = node->settings->values_dir;
    node->volume =
        host_volume_id(values_dir[0] != '\0' ? values_dir : node->settings->own.directory);
    node_figures_begin(node->figures);
}

static enum err start(struct worker *worker)
{
    enum err err = node_figures_open(&worker->node, worker->text, TEXT_BYTES);
    if (err == ERR_OK)
        err = start_identity(worker);
    uint32_t suspect;
    bool is_stuck =
        corrupt_restart_is_recent(worker->node.settings->own.directory, clock_wall_ms(), &suspect);
    if (err == ERR_OK)
        err = start_rebuild(worker, is_stuck ? REBUILD_IF_STUCK : REBUILD_IF_DUE);
    if (err == ERR_OK)
        err = values_dir_open(worker->node.identity, worker->node.settings->values_dir,
                              &worker->values_lock, worker->text, TEXT_BYTES);
    if (err == ERR_OK)
        err =
            folders_find(worker->node.identity, &worker->node.preserved, worker->text, TEXT_BYTES);
    if (err == ERR_OK)
        err = start_store(worker, false);
    if (err == ERR_OK)
        err = start_network(worker);
    if (err != ERR_OK)
        return err;
    err = start_core(worker);
    if (err == ERR_CORRUPT)
        err = start_core_recovered(worker);
    if (err != ERR_OK)
        return err;
    own_disk_watch(&worker->node);
    start_threads(worker);
    start_masters(&worker->node);
    return ERR_OK;
}

/* ---- the end ---- */

/* The core first falls silent, then everything that was handed to the store is written, then the
 * network goes: threads that still post replies need it. */
static void stop(struct worker *worker)
{
    struct node *node = &worker->node;
    if (node->writer != NULL)
        node_figures_log(node);
    /* After a failed write the store must not be touched again, not even to close it: RocksDB would
     * try to write out what it holds. */
    if (node->has_store_failed)
        _exit(node->wants_again ? SUPERVISOR_AGAIN : 1);
    struct verifier *verifier = node->verifier;
    node_figures_close(node->figures);
    pulse_free(node->pulse);
    work_pool_free(node->works);
    get_queue_free(node->gets);
    work_pool_free(node->scans);
    chunk_reader_free(node->reader); /* it may ask the verifier */
    verifier_free(verifier);
    kv_read_ahead_free(worker->read_ahead);
    if (worker->reclaimer != NULL)
        kv_store_stop_tending(worker->store);
    store_writer_free(node->writer);
    reclaimer_free(worker->reclaimer);
    folders_stop(node->preserved);
    if (node->core != NULL)
        cn_core_free(node->core);
    cn_effects_release(&node->effects);
    char text[TEXT_BYTES] = "";
    if (node->core != NULL && !node->is_halted &&
        kv_store_flush(worker->store, text, sizeof text) != ERR_OK)
        log_warning("flush_failed", "text=\"%s\"", text);
    masters_free(node->masters);
    keeper_free(node->keeper);
    peers_free(node->paths);
    if (node->peers != NULL)
        links_free(node->peers);
    daemon_stop_attach(&worker->stop, NULL, NULL);
    if (node->transport != NULL)
        transport_free(node->transport);
    node_inbound_release(node);
    mailbox_release(&node->mailbox); /* its scans may have iterators */
    folders_free(node->preserved);
    kv_store_close(worker->store);
    directory_watch_free(node->folders);
    directory_lock_free(worker->values_lock);
    identity_close(node->identity);
}

static void reload(void *context)
{
    const struct node *node = context;
    node_settings_reload(node->settings);
}

static int run_once(const struct node_settings *settings, int report_fd, uint32_t supervisor_pid,
                    bool is_first, bool *ret_again)
{
    char why[THREAD_ROOM_TEXT_BYTES];
    if (!thread_room_is_there(THREAD_ROOM_SERVER, why)) {
        (void)fprintf(stderr, "catena-node: %s\n", why);
        return 1;
    }
    struct worker *worker = mem_calloc(1, sizeof *worker);
    struct node *node = &worker->node;
    node->settings = settings;
    node->worker_pid = (uint32_t)getpid();
    node->supervisor_pid = supervisor_pid;
    node->report_fd = report_fd;
    turn_init(&node->turn);
    mailbox_init(&node->mailbox);
    map_init(&node->inbound);
    cn_effects_init(&node->effects);
    daemon_files_limit_raise();
    daemon_stop_start(&worker->stop, &node->stop_asked);
    daemon_stop_reload(&worker->stop, reload, node);
    int status = 0;
    enum err err = start(worker);
    if (err == ERR_NO_SPACE)
        kv_space_refused(settings->own.directory);
    if (err == ERR_NO_SPACE && is_first) {
        node->runs_again = true; /* it may have found a quota, and then releases ballast */
    } else if (err != ERR_OK) {
        if (err == ERR_NO_SPACE)
            families_make_all_space(settings->own.directory);
        (void)fprintf(stderr, "catena-node: %s%s\n", worker->text,
                      err == ERR_NO_SPACE ? "; free disk space or raise the quota" : "");
        status =
            atomic_load(&node->stop_asked) ? 0 : (err == ERR_NO_SPACE ? SUPERVISOR_NO_SPACE : 1);
    } else {
        log_info("started", "id=%u incarnation=%llu pid=%u supervisor=%u address=%s dir=%s",
                 settings->own.id, (unsigned long long)node->identity->incarnation,
                 node->worker_pid, supervisor_pid, node->address, settings->own.directory);
        node_loop(node);
        if (node->is_halted && !node->runs_again) {
            char quoted[2 * TEXT_BYTES];
            log_error("halted", "err=%s text=%s", err_name(node->halt_err),
                      log_quote(slice_of_text(node->halt_text), quoted, sizeof quoted));
            (void)fprintf(stderr, "catena-node: %s\n", node->halt_text);
            status = node->wants_again ? SUPERVISOR_AGAIN : 1;
        }
    }
    stop(worker);
    *ret_again = node->runs_again && !atomic_load(&node->stop_asked);
    daemon_stop_end(&worker->stop);
    log_info("stopped", "status=%d", status);
    turn_release(&node->turn);
    mem_free(worker);
    return status;
}

/* Again in the same process: a supervisor or --ready-fd still waits for the first start. */
int node_run(const struct node_settings *settings, int report_fd, uint32_t supervisor_pid)
{
    for (bool is_first = true;; is_first = false) {
        bool again = false;
        int status = run_once(settings, report_fd, supervisor_pid, is_first, &again);
        if (!again)
            return status;
    }
}
