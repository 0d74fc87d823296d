#include "config_master/io/figures.h"

#include "base/buf.h"
#include "base/contract.h"
#include "base/features.h"
#include "base/system/clock.h"
#include "config_master/core/admin/op_backup.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/snapshots/scheduler.h"
#include "config_master/core/state/cm_state.h"
#include "config_master/io/figures_internal.h"
#include "config_master/io/figures_status.h"

enum { PERIOD_US = 1000000, STATUS_PERIOD_US = 5000000, CHAINS_PER_BATCH = 2048 };
/* R162: a new leader exports nothing about the cluster for up to this long while nodes are suspect.
 * After that it counts them as down. */
enum { SUSPECTS_WAIT_US = 3000000 };

enum err master_figures_open(struct master *master, char *ret_text, size_t text_size)
{
    if (master->settings->own.admin_listen[0] == '\0')
        return ERR_OK;
    struct figures *figures = mem_calloc(1, sizeof *figures);
    figures->master = master;
    figures->goal = UINT64_MAX;
    int failed = pthread_mutex_init(&figures->mutex, NULL);
    PRE(failed == 0);
    const struct admin_port_options options = {
        .address = master->settings->own.admin_listen,
        .is_ready = master_figures_is_ready,
        .print = master_figures_print,
        .context = figures,
    };
    figures->port = admin_port_open(&options, ret_text, text_size);
    if (figures->port != NULL) {
        master->figures = figures;
        return ERR_OK;
    }
    (void)pthread_mutex_destroy(&figures->mutex);
    mem_free(figures);
    return ERR_IO;
}

/* The server takes it for a client that asks for status now and then. */
void master_figures_begin(struct figures *figures)
{
    if (figures == NULL)
        return;
    const struct wire_hello hello = {.wire_version = WIRE_VERSION,
                                     .cluster = figures->master->identity->cluster,
                                     .role = WIRE_ROLE_CLIENT,
                                     .features = FEATURES_KNOWN};
    struct server_event event = {
        .kind = SERVER_EVENT_CONNECTED, .conn = FIGURES_CONN, .hello = &hello};
    master_step(figures->master, &event);
    (void)pthread_mutex_lock(&figures->mutex);
    figures->has_begun = true;
    (void)pthread_mutex_unlock(&figures->mutex);
}

/* ---- the cluster, by its leading master ---- */

static const struct cm_state *state_of(const struct figures *figures)
{
    return cm_core_state(server_core(figures->master->server));
}

static void begin_cluster(struct figures *figures)
{
    const struct cm_state *state = state_of(figures);
    struct figures_cluster *cluster = &figures->next.cluster;
    *cluster = (struct figures_cluster){
        .node_count = state->node_count, .buckets = state->bucket_count, .keys = state->key_count};
    const struct cm_core *core = server_core(figures->master->server);
    for (enum cm_job job = 0; job < CM_JOB_COUNT; job++)
        cluster->jobs[job] = *cm_job_summary(core, job);
    cluster->scrubs_overdue = cm_scrubs_overdue(core);
    cluster->snapshots = state->snapshots.live_count - state->snapshots.hold_count;
    cluster->snapshots_overdue = cm_scheduler_overdue(core);
    for (uint32_t i = 0; i < state->node_count; i++) {
        bool is_suspect = cm_is_suspect(core, state->nodes[i]);
        cluster->has_suspects = cluster->has_suspects || is_suspect;
        cluster->nodes[i] = (struct figures_node){
            .id = state->nodes[i]->id,
            .incarnation = state->nodes[i]->incarnation,
            .is_alive = state->nodes[i]->state == WIRE_NODE_ALIVE && !is_suspect,
            .space_total = state->nodes[i]->space_total,
            .space_free = state->nodes[i]->space_free,
        };
    }
}

static struct figures_node *find_node(struct figures_cluster *cluster, uint32_t id)
{
    uint32_t low = 0;
    uint32_t high = cluster->node_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (cluster->nodes[middle].id == id)
            return &cluster->nodes[middle];
        if (cluster->nodes[middle].id < id)
            low = middle + 1;
        else
            high = middle;
    }
    return NULL;
}

static void count_chain(struct figures_cluster *cluster, const struct plan_row *row)
{
    uint32_t alive = 0;
    for (uint32_t i = 0; i < row->members_count; i++) {
        struct figures_node *node = find_node(cluster, row->members[i].node);
        if (node == NULL)
            continue;
        node->chains++;
        alive += node->is_alive && node->incarnation == row->members[i].incarnation ? 1 : 0;
    }
    if (alive == 0 || alive < row->members_count)
        cluster->chains.down++;
    else if (row->members_count < row->replicas)
        cluster->chains.is_short++;
    else
        cluster->chains.whole++;
    cluster->chains.frozen += row->frozen ? 1 : 0;
    cluster->chains.copies += row->joiner.node != 0 ? 1 : 0;
}

/* True: all were counted. */
static bool count_chains(struct figures *figures)
{
    const struct cm_state *state = state_of(figures);
    if (figures->next_chain == 0)
        begin_cluster(figures);
    uint32_t end = figures->next_chain + CHAINS_PER_BATCH;
    if (end > state->chain_count)
        end = state->chain_count;
    for (; figures->next_chain < end; figures->next_chain++)
        count_chain(&figures->next.cluster, &state->chains[figures->next_chain].active);
    return figures->next_chain >= state->chain_count;
}

static void ask_status(struct figures *figures)
{
    struct master *master = figures->master;
    struct wire_message message = {.type = WIRE_ADMIN};
    message.u.admin.op = WIRE_ADMIN_STATUS;
    figures->status_due_us = master->now_us + STATUS_PERIOD_US;
    struct server_event event = {
        .kind = SERVER_EVENT_RECEIVE, .conn = FIGURES_CONN, .message = &message};
    master_step(master, &event);
}

/* ---- this master ---- */

/* Ready is who has a leader and, since it has one, what the log held then. */
static void look_at_log(struct figures *figures, const struct server_status *server)
{
    if (server->leader == 0)
        figures->goal = UINT64_MAX;
    else if (figures->goal > server->last_index)
        figures->goal = server->last_index;
    figures->next.to_apply = figures->goal != UINT64_MAX && figures->goal > server->applied_index
                                 ? figures->goal - server->applied_index
                                 : 0;
}

void master_figures_look(struct figures *figures)
{
    if (figures == NULL || figures->master->now_us < figures->due_us)
        return;
    struct master *master = figures->master;
    struct figures_copy *next = &figures->next;
    bool is_leader = master->role == RAFT_LEADER;
    if (is_leader && !count_chains(figures))
        return;
    if (!is_leader)
        figures->status_due_us = 0;
    next->has_status = next->has_status && is_leader;
    if (is_leader && master->now_us >= figures->status_due_us)
        ask_status(figures);
    server_status(master->server, &next->server);
    look_at_log(figures, &next->server);
    next->made_us = master->now_us;
    next->configured = master->linked.count;
    next->leader_changes = master->leader_changes;
    next->links = links_up_count(master->links);
    if (!is_leader)
        figures->reports_due_us = 0;
    else if (figures->reports_due_us == 0)
        figures->reports_due_us = master->now_us + SUSPECTS_WAIT_US;
    bool has_suspects = is_leader && next->cluster.has_suspects;
    if (has_suspects)
        figures->status_due_us = 0; /* the alarm ends with their reports */
    next->has_cluster = is_leader && (!has_suspects || master->now_us >= figures->reports_due_us);
    uint64_t backups = cm_backups_sent(server_core(master->server));
    if (backups != next->backups)
        next->backup_ms = clock_wall_ms();
    next->backups = backups;
    (void)pthread_mutex_lock(&figures->mutex);
    figures->copy = *next;
    (void)pthread_mutex_unlock(&figures->mutex);
    figures->next_chain = 0;
    figures->due_us = master->now_us + PERIOD_US;
}

uint64_t master_figures_due_us(const struct figures *figures)
{
    return figures == NULL ? UINT64_MAX : figures->due_us;
}

void master_figures_close(struct figures *figures)
{
    if (figures == NULL)
        return;
    admin_port_close(figures->port);
    (void)pthread_mutex_destroy(&figures->mutex);
    mem_free(figures);
}
