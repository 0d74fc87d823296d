#include "base/daemon/metrics.h"
#include "base/features.h"
#include "base/store/kv_store.h"
#include "base/system/clock.h"
#include "base/system/release.h"
#include "chainnode/io/figures_internal.h"

enum { DISK_LATE_US = 1000000, LOOP_LATE_US = 3000000 };

static bool take_copy(struct figures *figures, struct figures_copy *ret_copy)
{
    (void)pthread_mutex_lock(&figures->mutex);
    bool has_begun = figures->has_begun;
    *ret_copy = figures->copy;
    (void)pthread_mutex_unlock(&figures->mutex);
    return has_begun;
}

/* So long something has waited for the disk. */
static uint64_t disk_waited_us(const struct node *node)
{
    uint64_t write_us = store_writer_waited_us(node->writer);
    uint64_t read_us = chunk_reader_waited_us(node->reader);
    return write_us > read_us ? write_us : read_us;
}

bool node_figures_is_ready(void *context, struct text *why)
{
    struct figures *figures = context;
    struct figures_copy copy;
    if (!take_copy(figures, &copy)) {
        text_append(why, "it is starting; see its log for progress");
        return false;
    }
    uint64_t waited_us = disk_waited_us(figures->node);
    uint64_t now_us = clock_boot_us();
    uint64_t lease_us = atomic_load(&figures->node->lease_until_us);
    if (waited_us >= DISK_LATE_US)
        text_append(why, "its disk has not answered for %llu s",
                    (unsigned long long)(waited_us / 1000000));
    else if (copy.made_us != 0 && now_us > copy.made_us + LOOP_LATE_US)
        text_append(why, "it has been stalled for %llu s, most likely by its disk",
                    (unsigned long long)((now_us - copy.made_us) / 1000000));
    else if (lease_us == 0)
        text_append(why, "no master has given it a lease yet: check that the masters in --masters "
                         "are up and have a leader, and that no other node uses its --id");
    else if (now_us >= lease_us)
        text_append(why, "it has had no lease for %llu s: no leader answers it",
                    (unsigned long long)((now_us - lease_us) / 1000000));
    return why->length == 0;
}

static void print_chains(const struct figures_chains *chains, struct text *out)
{
    static const char *const roles[FIGURES_ROLES] = {
        [CN_ROLE_NONE] = "none", [CN_ROLE_HEAD] = "head",     [CN_ROLE_MIDDLE] = "middle",
        [CN_ROLE_TAIL] = "tail", [CN_ROLE_SINGLE] = "single", [CN_ROLE_JOINER] = "joiner",
    };
    const char *name = "catena_node_chains";
    metrics_begin(
        out, name, "gauge",
        "Replicas on this node by role; none is a stale replica, joiner the target of a resync.");
    for (unsigned i = 0; i < FIGURES_ROLES; i++)
        metrics_add(out, name, chains->by_role[i], "role=\"%s\"", roles[i]);
    metrics_one(out, "catena_node_chains_halted", "gauge", chains->halted,
                "Chains that this node has halted because their replicas contradict each other.");
    metrics_one(out, "catena_node_chains_damaged", "gauge", chains->damaged,
                "Replicas on this node with missing or unreadable records.");
    metrics_one(out, "catena_node_updates_pending", "gauge", chains->pending,
                "Uncommitted writes on this node.");
}

static void print_resyncs(const struct cn_resyncs *resyncs, struct text *out)
{
    const char *name = "catena_node_resyncs_total";
    metrics_begin(out, name, "counter",
                  "Resyncs to this node that have begun, by kind and reason.");
    for (enum wire_resync_reason reason = 0; reason < WIRE_RESYNC_REASON_COUNT; reason++)
        metrics_add(out, name, resyncs->by_reason[reason], "kind=\"%s\",reason=\"%s\"",
                    cn_resync_kind_name(reason), cn_resync_reason_name(reason));
    metrics_one(out, "catena_node_key_log_bytes", "gauge", resyncs->key_log_bytes,
                "Size of the logs of keys that absent replicas have missed.");
}

static void print_transactions(const struct cn_transaction_counts *counts, struct text *out)
{
    const char *name = "catena_node_transactions_total";
    metrics_begin(out, name, "counter",
                  "Attempts of transactions that this node has decided: committed or aborted.");
    metrics_add(out, name, counts->committed, "outcome=\"committed\"");
    metrics_add(out, name, counts->aborted, "outcome=\"aborted\"");
    metrics_one(out, "catena_node_transaction_waits_total", "counter", counts->waits,
                "Writes and transactions that had to wait for a key.");
    metrics_one(out, "catena_node_transactions_open", "gauge", counts->open,
                "Unfinished transactions in the chains that this node heads.");
    metrics_one(out, "catena_node_transaction_oldest_seconds", "gauge", counts->oldest_us / 1000000,
                "Age of the oldest unfinished transaction in the chains that this node heads.");
}

static void print_fragments(const struct cn_fragment_counts *counts, struct text *out)
{
    metrics_one(out, "catena_node_fragments", "gauge", counts->stored,
                "Fragments of coded chunks that this node stores.");
    metrics_one(out, "catena_node_fragments_bytes", "gauge", counts->stored_bytes,
                "Size of the fragments that this node stores.");
    metrics_one(
        out, "catena_node_fragments_lacking", "gauge", counts->lacking,
        "Fragments that this node knows to be missing or corrupt, and has not rebuilt yet.");
    metrics_one(out, "catena_node_fragments_corrupt_total", "counter", counts->corrupt,
                "Fragments that could not be read or failed their checksum.");
    metrics_one(out, "catena_node_fragments_rebuilt_total", "counter", counts->rebuilt,
                "Fragments that this node has rebuilt, or copied from a former holder.");
    metrics_one(out, "catena_node_fragments_rebuilt_bytes_total", "counter", counts->rebuilt_bytes,
                "Size of the fragments that this node has rebuilt or copied.");
    metrics_one(out, "catena_node_slots_auditing", "gauge", counts->audits,
                "Slots that this node is rebuilding, or comparing with the rest of their group.");
    metrics_one(out, "catena_node_coding_attempts_unconfirmed", "gauge", counts->unconfirmed,
                "Coding attempts with fragments here that their chain has not confirmed yet.");
}

static void print_space(const struct figures_copy *copy, struct text *out)
{
    metrics_one(out, "catena_node_data_bytes", "gauge", copy->space.data_bytes,
                "Approximate bytes that this node stores.");
    metrics_one(out, "catena_node_objects", "gauge", copy->objects,
                "Approximate number of objects in this node's replicas.");
    metrics_one(out, "catena_node_disk_size_bytes", "gauge", copy->space.total_bytes,
                "Size of the file system that holds the data directory.");
    metrics_one(out, "catena_node_disk_free_bytes", "gauge", copy->space.free_bytes,
                "Free space of the file system that holds the data directory.");
    metrics_one(out, "catena_node_disk_reserve_bytes", "gauge", space_reserve_bytes(&copy->space),
                "Free space below which this node refuses puts.");
    metrics_one(out, "catena_node_preserved_bytes", "gauge", copy->pinned_bytes,
                "Disk space that discarding this node's preserved copies would free.");
    const struct space *values =
        copy->values_space.total_bytes == 0 ? &copy->space : &copy->values_space;
    metrics_one(out, "catena_node_values_disk_size_bytes", "gauge", values->total_bytes,
                "Size of the file system that holds the value log.");
    metrics_one(out, "catena_node_values_disk_free_bytes", "gauge", values->free_bytes,
                "Free space of the file system that holds the value log.");
    metrics_one(out, "catena_node_values_disk_reserve_bytes", "gauge", space_reserve_bytes(values),
                "Free space for the value log below which this node refuses puts.");
}

static void print_scrub(const struct figures_copy *copy, struct text *out)
{
    const struct wire_scrub *scrub = &copy->scrub;
    metrics_one(out, "catena_node_sums_compared_total", "counter", copy->counters.sums_compared,
                "Scans that compared a replica's records with its replica checksum.");
    metrics_one(out, "catena_node_sums_wrong_total", "counter", copy->counters.sums_wrong,
                "Scans of a replica that found corruption.");
    metrics_one(out, "catena_node_scrub_damaged_chains", "gauge", scrub->damaged,
                "Chains in which this node has found corruption that is not repaired yet.");
    metrics_one(out, "catena_node_chunks_corrupt", "gauge", copy->corruption.chunks,
                "Chunks that are known to be corrupt and are not repaired yet.");
    metrics_one(out, "catena_node_chunks_lost", "gauge", copy->corruption.chunks_lost,
                "Corrupt chunks of which no running node has an intact copy.");
    metrics_one(out, "catena_node_chunks_repaired_total", "counter",
                copy->corruption.chunks_repaired,
                "Corrupt chunks that were replaced from another node.");
    metrics_one(out, "catena_node_records_repaired_total", "counter",
                copy->corruption.records_repaired,
                "Lost records that were restored from other nodes.");
    metrics_one(out, "catena_node_scrub_running", "gauge", scrub->state == WIRE_SCRUB_RUNNING,
                "1 while this node runs a scrub.");
    metrics_one(out, "catena_node_scrub_read_bytes", "gauge", scrub->bytes_done,
                "Bytes that the running scrub has read.");
    metrics_one_us(out, "catena_node_scrub_last_end_timestamp_seconds", "gauge",
                   scrub->last_ended_ms * 1000,
                   "Unix time at which the last complete scrub ended; 0 if there was none.");
}

static void print_traffic(const struct figures_copy *copy, struct text *out)
{
    const char *name = "catena_node_requests_total";
    metrics_begin(out, name, "counter", "Client requests by message type.");
    for (unsigned i = 0; i < NODE_REQUEST_TYPES; i++)
        if (copy->counters.requests[i] > 0)
            metrics_add(out, name, copy->counters.requests[i], "type=\"%s\"", wire_type_name(i));
    name = "catena_node_copied_bytes_total";
    metrics_begin(out, name, "counter",
                  "Resync bytes received from (in) and sent to (out) other nodes.");
    metrics_add(out, name, copy->counters.copied_in_bytes, "direction=\"in\"");
    metrics_add(out, name, copy->counters.copied_out_bytes, "direction=\"out\"");
    name = "catena_node_connections";
    metrics_begin(out, name, "gauge", "Accepted connections by kind of peer: client or node.");
    metrics_add(out, name, copy->clients, "peer=\"client\"");
    metrics_add(out, name, copy->nodes, "peer=\"node\"");
    metrics_one(out, "catena_node_links", "gauge", copy->links,
                "Other nodes that this node is connected to.");
}

static void print_journal(const struct kv_store_journal *journal, struct text *out)
{
    metrics_one(out, "catena_node_journal_segments", "gauge", journal->segments,
                "WAL segments that a restart would replay; 0 if the store has no WAL yet.");
    metrics_one(out, "catena_node_journal_written_bytes_total", "counter", journal->written_bytes,
                "Bytes written to the WAL.");
    metrics_one(out, "catena_node_journal_replayed_bytes", "gauge", journal->replayed_bytes,
                "Bytes of WAL replayed at the last start.");
    metrics_one_us(out, "catena_node_journal_replay_seconds", "gauge", journal->replay_us,
                   "Duration of the WAL replay at the last start.");
}

static void print_values(struct kv_store_values values, struct text *out)
{
    metrics_one(out, "catena_node_values_segments", "gauge", values.segments,
                "Segment files of the value log.");
    metrics_one(out, "catena_node_values_live_bytes", "gauge", values.live_bytes,
                "Bytes in the value log that records point to.");
    metrics_one(out, "catena_node_values_garbage_bytes", "gauge", values.bytes - values.live_bytes,
                "Bytes of deleted and replaced values that the value log has not freed yet.");
    metrics_one(out, "catena_node_values_copied_bytes_total", "counter", values.collected_bytes,
                "Live bytes that garbage collection of the value log has copied.");
    metrics_one(
        out, "catena_node_start_scanned_records", "gauge", values.scanned_records,
        "Records that the last start read to count the value log's live bytes; normally 0.");
}

static uint64_t property_sum(struct kv_store *store, const char *name)
{
    uint64_t sum = 0;
    for (unsigned family = 0; family < CN_FAMILY_COUNT; family++)
        sum += kv_store_property(store, family, name);
    return sum;
}

/* All families share the block cache. What it does not get of --cache is for recent records. */
static void print_memory(const struct node *node, struct text *out)
{
    struct kv_store *store = node->store;
    const char *name = "catena_node_memory_bytes";
    metrics_begin(out, name, "gauge",
                  "Memory of the store by part: block_cache, recent_records, memtables or "
                  "table_readers.");
    metrics_add(out, name, kv_store_property(store, 0, "rocksdb.block-cache-usage"),
                "part=\"block_cache\"");
    metrics_add(out, name,
                node->settings->cache_bytes -
                    kv_store_property(store, 0, "rocksdb.block-cache-capacity"),
                "part=\"recent_records\"");
    metrics_add(out, name, property_sum(store, "rocksdb.size-all-mem-tables"),
                "part=\"memtables\"");
    metrics_add(out, name, property_sum(store, "rocksdb.estimate-table-readers-mem"),
                "part=\"table_readers\"");
}

static void print_parts(const struct node *node, struct text *out)
{
    struct chunk_reader_stats chunks = chunk_reader_stats(node->reader);
    metrics_one(out, "catena_node_chunks_read_total", "counter", chunks.served,
                "Chunks of large values that this node has served.");
    metrics_one(out, "catena_node_chunks_read_bytes_total", "counter", chunks.bytes,
                "Bytes of the chunks that this node has served.");
    uint64_t now_us = clock_boot_us();
    uint64_t lease_us = atomic_load((atomic_uint_fast64_t *)(uintptr_t)&node->lease_until_us);
    metrics_one_us(out, "catena_node_lease_seconds", "gauge",
                   lease_us > now_us ? lease_us - now_us : 0,
                   "Approximate time left on this node's lease to serve reads.");
    metrics_one_us(out, "catena_node_disk_wait_seconds", "gauge", disk_waited_us(node),
                   "How long the oldest pending read or write has waited for the disk.");
    store_writer_print(node->writer, "catena_node", out);
    const struct kv_store_journal journal = kv_store_journal(node->store);
    print_journal(&journal, out);
    print_values(kv_store_values(node->store), out);
    print_memory(node, out);
}

void node_figures_print(void *context, struct text *out)
{
    struct figures *figures = context;
    const struct node *node = figures->node;
    struct figures_copy copy;
    struct text why;
    bool has_begun = take_copy(figures, &copy);
    const char *name = "catena_node_info";
    metrics_begin(out, name, "gauge",
                  "Always 1; the labels give the node's id, release and highest feature level.");
    metrics_add(out, name, 1, "node=\"%u\",version=\"%s\",features=\"%d\"", node->settings->own.id,
                release_version, FEATURES_KNOWN);
    text_init(&why);
    metrics_one(out, "catena_node_ready", "gauge", node_figures_is_ready(figures, &why),
                "1 if the node is ready: it holds a lease and its disk responds.");
    text_release(&why);
    service_print(&node->settings->own, out);
    if (!has_begun)
        return;
    print_parts(node, out);
    if (copy.made_us == 0)
        return;
    print_chains(&copy.chains, out);
    print_resyncs(&copy.resyncs, out);
    print_transactions(&copy.transactions, out);
    print_fragments(&copy.fragments, out);
    print_space(&copy, out);
    print_scrub(&copy, out);
    print_traffic(&copy, out);
}
