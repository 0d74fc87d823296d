#include "base/daemon/metrics.h"
#include "base/features.h"
#include "base/system/clock.h"
#include "base/system/host.h"
#include "base/system/release.h"
#include "config_master/io/figures_internal.h"

enum { LOOP_LATE_US = 3000000, DISK_LATE_US = 1000000 };

/* The newest copy, for the port's thread; NULL: the loop has not begun. */
static const struct figures_copy *take_copy(struct figures *figures)
{
    (void)pthread_mutex_lock(&figures->mutex);
    bool has_begun = figures->has_begun;
    figures->told = figures->copy;
    (void)pthread_mutex_unlock(&figures->mutex);
    return has_begun && figures->told.made_us != 0 ? &figures->told : NULL;
}

bool master_figures_is_ready(void *context, struct text *why)
{
    struct figures *figures = context;
    const struct figures_copy *copy = take_copy(figures);
    if (copy == NULL) {
        text_append(why, "it is starting; see its log for progress");
        return false;
    }
    uint64_t now_us = clock_boot_us();
    uint64_t waited_us = store_writer_waited_us(figures->master->writer);
    if (waited_us >= DISK_LATE_US)
        text_append(why, "its disk has not answered for %llu s",
                    (unsigned long long)(waited_us / 1000000));
    else if (now_us > copy->made_us + LOOP_LATE_US)
        text_append(why, "it has been stalled for %llu s",
                    (unsigned long long)((now_us - copy->made_us) / 1000000));
    else if (copy->configured == 0)
        text_append(why, "it waits to be added: catena admin master-add %u HOST:PORT",
                    figures->master->settings->own.id);
    else if (copy->server.leader == 0)
        text_append(why,
                    "it knows no leader: check that a majority of the masters is up and reachable");
    else if (copy->to_apply > 0)
        text_append(why, "it has yet to apply %llu entries of the Raft log",
                    (unsigned long long)copy->to_apply);
    return why->length == 0;
}

/* ---- this master ---- */

static void print_disk(const struct master *master, struct text *out)
{
    uint64_t total_bytes = 0;
    uint64_t free_bytes = 0;
    if (host_disk_space(master->settings->own.directory, &total_bytes, &free_bytes) != ERR_OK)
        return;
    metrics_one(out, "catena_master_disk_size_bytes", "gauge", total_bytes,
                "Size of the file system that holds the data directory.");
    metrics_one(out, "catena_master_disk_free_bytes", "gauge", free_bytes,
                "Free space of the file system that holds the data directory.");
}

static void print_master(const struct figures_copy *copy, struct text *out)
{
    const struct server_status *server = &copy->server;
    uint64_t lease_us = server->lease_until_us;
    metrics_one(out, "catena_master_leading", "gauge", server->role == RAFT_LEADER,
                "1 if this master is the leader.");
    metrics_one(out, "catena_master_has_leader", "gauge", server->leader != 0,
                "1 if this master knows a leader.");
    metrics_one(out, "catena_master_leader_changes_total", "counter", copy->leader_changes,
                "Leader changes that this master has seen since it started.");
    metrics_one(out, "catena_master_term", "gauge", server->term, "Current Raft term.");
    metrics_one(out, "catena_master_log_index", "gauge", server->last_index,
                "Index of the last entry in this master's Raft log.");
    metrics_one(out, "catena_master_applied_index", "gauge", server->applied_index,
                "Index of the last Raft log entry that this master has applied.");
    metrics_one_us(
        out, "catena_master_lease_seconds", "gauge",
        lease_us > copy->made_us ? lease_us - copy->made_us : 0,
        "Time for which the leader may still grant leases without hearing from a quorum.");
    metrics_one(out, "catena_master_links", "gauge", copy->links,
                "Other masters that this master is connected to.");
    metrics_one(
        out, "catena_master_backup_timestamp_seconds", "gauge", copy->backup_ms / 1000,
        "When this master last sent a complete backup, as Unix time; 0 if not since its start.");
    metrics_one(
        out, "catena_master_refused_messages_total", "counter",
        server->refused_messages + server->refused_disks,
        "Messages from other masters refused as malformed or as coming from the wrong disk.");
}

/* ---- the cluster ---- */

static void print_nodes(const struct figures_cluster *cluster, struct text *out)
{
    const char *name = "catena_cluster_node_up";
    metrics_begin(out, name, "gauge", "1 if the leader considers the node alive.");
    for (uint32_t i = 0; i < cluster->node_count; i++)
        metrics_add(out, name, cluster->nodes[i].is_alive, "node=\"%u\"", cluster->nodes[i].id);
    name = "catena_cluster_node_chains";
    metrics_begin(out, name, "gauge", "Chains that have a replica on the node.");
    for (uint32_t i = 0; i < cluster->node_count; i++)
        metrics_add(out, name, cluster->nodes[i].chains, "node=\"%u\"", cluster->nodes[i].id);
    name = "catena_cluster_node_disk_size_bytes";
    metrics_begin(out, name, "gauge",
                  "Approximate size of the node's file system, as reported to the leader.");
    for (uint32_t i = 0; i < cluster->node_count; i++)
        metrics_add(out, name, cluster->nodes[i].space_total, "node=\"%u\"", cluster->nodes[i].id);
    name = "catena_cluster_node_disk_free_bytes";
    metrics_begin(out, name, "gauge",
                  "Approximate free space of the node's file system, as reported to the leader.");
    for (uint32_t i = 0; i < cluster->node_count; i++)
        metrics_add(out, name, cluster->nodes[i].space_free, "node=\"%u\"", cluster->nodes[i].id);
}

static void print_jobs(const struct figures_cluster *cluster, struct text *out)
{
    const struct cm_job_summary *jobs = cluster->jobs;
    const char *name = "catena_cluster_jobs_running";
    metrics_begin(out, name, "gauge", "Background jobs that have started and not finished.");
    for (enum cm_job job = 0; job < CM_JOB_COUNT; job++)
        metrics_add(out, name, jobs[job].running, "kind=\"%s\"", cm_job_name(job));
    name = "catena_cluster_jobs_stuck";
    metrics_begin(out, name, "gauge", "Background jobs that have stopped making progress.");
    for (enum cm_job job = 0; job < CM_JOB_COUNT; job++)
        metrics_add(out, name, jobs[job].stuck, "kind=\"%s\"", cm_job_name(job));
    name = "catena_cluster_jobs_chains_left";
    metrics_begin(out, name, "gauge", "Chains that background jobs have yet to finish.");
    for (enum cm_job job = 0; job < CM_JOB_COUNT; job++)
        metrics_add(out, name, jobs[job].chains_left, "kind=\"%s\"", cm_job_name(job));
    name = "catena_cluster_jobs_idle_seconds";
    metrics_begin(out, name, "gauge", "Longest time since a running background job made progress.");
    for (enum cm_job job = 0; job < CM_JOB_COUNT; job++)
        metrics_add_us(out, name, jobs[job].idle_us, "kind=\"%s\"", cm_job_name(job));
    name = "catena_cluster_jobs_progress_total";
    metrics_begin(out, name, "counter",
                  "Checks, one per second and background job, that found progress.");
    for (enum cm_job job = 0; job < CM_JOB_COUNT; job++)
        metrics_add(out, name, jobs[job].advances, "kind=\"%s\"", cm_job_name(job));
    metrics_one(
        out, "catena_cluster_scrubs_overdue", "gauge", cluster->scrubs_overdue,
        "Nodes that have not completed a scrub in time, or whose scrub is too slow to do so.");
}

static void print_cluster(const struct figures_copy *copy, struct text *out)
{
    const struct figures_chains *chains = &copy->cluster.chains;
    const char *name = "catena_cluster_chains";
    metrics_begin(
        out, name, "gauge",
        "Chains by state: whole (healthy), short (under-replicated) or down (not serving).");
    metrics_add(out, name, chains->whole, "state=\"whole\"");
    metrics_add(out, name, chains->is_short, "state=\"short\"");
    metrics_add(out, name, chains->down, "state=\"down\"");
    metrics_one(out, "catena_cluster_chains_frozen", "gauge", chains->frozen,
                "Chains that are quiesced, for role balancing, a split or a planned stop.");
    metrics_one(out, "catena_cluster_copies_running", "gauge", chains->copies,
                "Resyncs in progress.");
    metrics_one(out, "catena_cluster_buckets", "gauge", copy->cluster.buckets, "Buckets.");
    metrics_one(out, "catena_cluster_snapshots", "gauge", copy->cluster.snapshots,
                "Snapshots of buckets.");
    metrics_one(out, "catena_cluster_snapshots_overdue", "gauge", copy->cluster.snapshots_overdue,
                "Buckets with a scheduled snapshot that is more than a minute late.");
    metrics_one(out, "catena_cluster_access_keys", "gauge", copy->cluster.keys,
                "Access keys that the masters store.");
    name = "catena_cluster_master_up";
    metrics_begin(out, name, "gauge", "1 if the leader can reach the master.");
    for (uint32_t i = 0; i < copy->server.masters_count; i++)
        metrics_add(out, name, copy->server.masters[i].reachable, "master=\"%u\"",
                    copy->server.masters[i].master);
    print_nodes(&copy->cluster, out);
    print_jobs(&copy->cluster, out);
}

static void print_layout(const struct wire_layout *layout, struct text *out)
{
    metrics_one(out, "catena_cluster_hosts", "gauge", layout->hosts,
                "Hosts with a node that is not drained.");
    metrics_one(out, "catena_cluster_chains_exposed", "gauge", layout->chains_exposed,
                "Chains with all replicas on one host, or in one of several zones.");
    metrics_one(out, "catena_cluster_chains_advised", "gauge", layout->chains_advised,
                "Number of chains to split to if the cluster has outgrown its chains, else 0.");
    metrics_one(out, "catena_cluster_usable_bytes", "gauge", layout->usable_bytes,
                "Estimated capacity for objects after replication; 0 if unknown.");
    metrics_one(out, "catena_cluster_used_bytes", "gauge", layout->used_bytes,
                "Estimated size of the stored data, counting one replica.");
    metrics_one(out, "catena_cluster_nodes_nearly_full", "gauge", layout->nodes_nearly_full,
                "Nodes that use at least 80 percent of their usable space.");
}

static void print_coding(const struct wire_coding_status *coding, struct text *out)
{
    metrics_one(out, "catena_cluster_coded_bytes", "gauge", coding->total.coded_bytes,
                "Object data that is erasure coded.");
    metrics_one(out, "catena_cluster_coding_fragment_bytes", "gauge", coding->total.fragment_bytes,
                "Size of the fragments of erasure-coded data, parity included.");
    metrics_one(out, "catena_cluster_coding_saved_bytes", "gauge", coding->saved_bytes,
                "Disk space that erasure coding saves, compared with replicas.");
    metrics_one(out, "catena_cluster_coding_backlog_bytes", "gauge", coding->total.backlog_bytes,
                "Object data that is due to be erasure coded, or to return to replicas.");
    metrics_one(out, "catena_cluster_coding_rebuild_bytes", "gauge", coding->rebuild_bytes,
                "Approximate size of the fragments that are left to rebuild or to move.");
    const char *name = "catena_cluster_coding_groups";
    metrics_begin(out, name, "gauge",
                  "Coding groups by state: healthy, degraded (lacks fragments) or unreadable "
                  "(lacks too many).");
    metrics_add(out, name, coding->groups_total - coding->groups_degraded, "state=\"healthy\"");
    metrics_add(out, name, coding->groups_degraded - coding->groups_unreadable,
                "state=\"degraded\"");
    metrics_add(out, name, coding->groups_unreadable, "state=\"unreadable\"");
    name = "catena_cluster_coding_margin";
    metrics_begin(out, name, "gauge",
                  "Further nodes that the weakest coding group may lose; negative if data is "
                  "unreadable, absent without groups.");
    if (coding->groups_total > 0)
        text_append(out, "%s %d\n", name, (int)coding->margin);
}

static void print_status(const struct figures_status *status, struct text *out)
{
    print_layout(&status->layout, out);
    print_coding(&status->coding, out);
    metrics_one(out, "catena_cluster_alarm", "gauge", status->has_alarms,
                "1 if the cluster has an alarm; catena status describes it.");
    metrics_one(
        out, "catena_cluster_notice", "gauge", status->has_notices,
        "1 if catena status has a notice, such as a node that started on an empty directory.");
    metrics_one(out, "catena_cluster_write_floor", "gauge", status->write_floor,
                "Replicas that a chain needs to accept writes.");
    metrics_one(out, "catena_cluster_single_disk_writes_total", "counter", status->single.total,
                "Writes acknowledged on a single disk although the cluster has more replicas.");
    metrics_one(out, "catena_cluster_single_disk_writes_recent", "gauge", status->single.recent,
                "Writes on a single disk that catena status reports; 0 after a day without any.");
    metrics_one(out, "catena_cluster_copies_damaged", "gauge", status->damaged,
                "Replicas with corruption that is not repaired yet.");
    metrics_one(out, "catena_cluster_moves", "gauge", status->moves,
                "Replica moves that are running or planned for rebalancing or a drain.");
    metrics_one(out, "catena_cluster_moves_left_bytes", "gauge", status->moves_left_bytes,
                "Approximate bytes left to rebalance.");
    metrics_one(out, "catena_cluster_old_copies", "gauge", status->old_copies,
                "Stale replicas that are waiting to be deleted.");
    metrics_one(out, "catena_cluster_features", "gauge", status->features,
                "Feature level that the cluster uses.");
    metrics_one(out, "catena_cluster_quotas", "gauge", status->quotas,
                "Buckets and access keys that have a quota.");
    metrics_one(out, "catena_cluster_quotas_reached", "gauge", status->quotas_reached,
                "Quotas that are used up.");
    metrics_one(out, "catena_cluster_stopped", "gauge", status->is_stopped,
                "1 from the start of a planned stop until the cluster has started again.");
    metrics_one(out, "catena_cluster_time_seconds", "gauge", status->time_ms / 1000,
                "Committed time that decides when retentions end, as Unix time; 0 if no bucket has "
                "object lock and no snapshot has a lock.");
}

void master_figures_print(void *context, struct text *out)
{
    struct figures *figures = context;
    struct text why;
    const char *name = "catena_master_info";
    metrics_begin(out, name, "gauge",
                  "Always 1; the labels give the master's id, release and highest feature level.");
    metrics_add(out, name, 1, "master=\"%u\",version=\"%s\",features=\"%d\"",
                figures->master->settings->own.id, release_version, FEATURES_KNOWN);
    text_init(&why);
    metrics_one(out, "catena_master_ready", "gauge", master_figures_is_ready(figures, &why),
                "1 if the master is ready: it knows the leader and has applied the Raft log.");
    text_release(&why);
    service_print(&figures->master->settings->own, out);
    const struct figures_copy *copy = take_copy(figures);
    if (copy == NULL)
        return;
    print_master(copy, out);
    print_disk(figures->master, out);
    store_writer_print(figures->master->writer, "catena_master", out);
    if (copy->has_cluster)
        print_cluster(copy, out);
    if (copy->has_cluster && copy->has_status)
        print_status(&copy->status, out);
}
