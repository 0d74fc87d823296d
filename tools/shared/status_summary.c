#include "tools/shared/status_summary.h"

#include <stdlib.h>

#include "base/buf.h"
#include "base/text.h"
#include "tools/shared/cluster_view.h"
#include "tools/shared/coding_view.h"

enum { DISK_HIGH_PERCENT = 85, DAY_S = 86400 };

/* ---- hosts: a and b are indexes of nodes ---- */

static uint64_t count_replicas(const struct catena_cluster *cluster, uint32_t node)
{
    uint64_t count = 0;
    for (size_t i = 0; i < cluster->chain_count; i++)
        for (size_t k = 0; k < cluster->chains[i].member_count; k++)
            count += cluster->chains[i].members[k].node == node;
    return count;
}

static void write_host(struct json *json, const struct catena_cluster *cluster, size_t a)
{
    uint64_t alive = 0;
    uint64_t total = 0;
    uint64_t available = 0;
    uint64_t replicas = 0;
    json_object(json, NULL);
    json_text(json, "host", cluster->placements[a].host);
    json_text(json, "zone", cluster->nodes[a].zone);
    json_array(json, "nodes");
    for (size_t b = a; b < cluster->node_count; b++) {
        const struct catena_node *node = &cluster->nodes[b];
        if (!view_share_host(cluster, a, b))
            continue;
        json_number(json, NULL, node->node);
        alive += view_node_is_alive(node);
        total += node->space_total;
        available += node->space_free;
        replicas += count_replicas(cluster, node->node);
    }
    json_end(json);
    json_number(json, "nodes_alive", alive);
    json_number(json, "space_total", total);
    json_number(json, "space_free", available);
    json_number(json, "replicas", replicas);
    json_end(json);
}

void status_summary_hosts(struct json *json, const struct catena_cluster *cluster)
{
    json_array(json, "by_host");
    for (size_t a = 0; a < cluster->node_count; a++)
        if (view_is_first_of_host(cluster, a))
            write_host(json, cluster, a);
    json_end(json);
}

/* ---- causes ---- */

enum severity { SEVERITY_ERROR, SEVERITY_WARNING, SEVERITY_INFO, SEVERITIES };

struct cause {
    struct cause *later;
    enum severity severity;
    struct text text;
    const char *advice;
    const struct catena_node *absent;     /* the first absent node of a host, or NULL */
    const struct catena_trouble *trouble; /* of its worst chain, or NULL */
    size_t chains_down;
    size_t chains_short;
};

struct causes {
    const struct catena_cluster *cluster;
    struct cause *first;
    struct cause **end;
    struct cause *no_leader; /* NULL: there is a leader */
    const void **of_chain;   /* [chain_count]: its cause, or NULL */
};

__attribute__((format(printf, 4, 5))) static struct cause *
add(struct causes *causes, enum severity severity, const char *advice, const char *format, ...)
{
    va_list arguments;
    struct cause *cause = mem_alloc(sizeof *cause);
    *cause = (struct cause){.severity = severity, .advice = advice};
    va_start(arguments, format);
    text_append_v(&cause->text, format, arguments);
    va_end(arguments);
    *causes->end = cause;
    causes->end = &cause->later;
    return cause;
}

static void add_cluster(struct causes *causes)
{
    static const char *const stops[] = {"", "being stopped", "stopped", "starting"};
    const struct catena_cluster *cluster = causes->cluster;
    struct view_health health = view_health(cluster);
    if (cluster->stop != CATENA_STOP_NONE)
        add(causes, SEVERITY_WARNING, "", "the cluster is %s: %s", stops[cluster->stop],
            cluster->stop_text);
    else if (health.chains_frozen > 0)
        add(causes, SEVERITY_INFO, "", "%zu chain(s) quiesced for role balancing or a split",
            health.chains_frozen);
    if (!health.has_leader)
        causes->no_leader =
            add(causes, SEVERITY_ERROR, "start a majority of the masters; " VIEW_RESTORE_ADVICE,
                "the masters have no leader, so the data is unavailable");
    else if (!health.has_chains)
        add(causes, SEVERITY_ERROR, "start the nodes, then run catena admin init",
            "there are no chains yet, so nothing can be stored");
    for (size_t i = 0; i < cluster->master_count; i++)
        if (!cluster->masters[i].is_reachable)
            add(causes, SEVERITY_WARNING,
                health.has_leader
                    ? "start it, or replace its host and run catena admin master-remove ID"
                    : "start it",
                "master %u at %s is unreachable", cluster->masters[i].master,
                cluster->masters[i].address);
    if (health.has_alarms)
        add(causes, SEVERITY_ERROR, "", "%s", cluster->alarms);
    if (cluster->notices != NULL && cluster->notices[0] != '\0')
        add(causes, SEVERITY_INFO, "", "%s", cluster->notices);
    if (cluster->quotas_reached > 0)
        add(causes, SEVERITY_INFO, "delete objects, or raise the quota", "%u quota(s) reached",
            cluster->quotas_reached);
}

static const char disk_advice[] = "mount, repair or replace the disk that the host's alarm names";

/* Such a host starts its nodes by itself when their disks work. Only its alarm tells. */
static bool lacks_disks(const struct catena_cluster *cluster, size_t node)
{
    char words[320];
    if (cluster->alarms == NULL || cluster->placements == NULL)
        return false;
    text_format(words, sizeof words, "Host %s runs without", cluster->placements[node].host);
    return strstr(cluster->alarms, words) != NULL;
}

static void add_absent_nodes(struct causes *causes, size_t a)
{
    struct text text = {0};
    const struct catena_node *first = view_absent_nodes(causes->cluster, a, &text);
    if (first != NULL)
        add(causes, SEVERITY_WARNING,
            view_is_rolled_back(causes->cluster) ? "it waits for current masters: see the alarm"
            : lacks_disks(causes->cluster, a)
                ? disk_advice
                : "start the node, or remove it if it is gone permanently",
            "%s", text_cstr(&text))
            ->absent = first;
    text_release(&text);
}

/* The node that the masters advise to start. They name it only in that text; if it is not found,
 * the chain just gets a cause of its own. */
static const struct catena_node *awaited_node(const struct catena_cluster *cluster,
                                              const struct catena_trouble *trouble)
{
    static const char prefix[] = "start node";
    if (strncmp(trouble->advice, prefix, strlen(prefix)) != 0)
        return NULL;
    const char *number = trouble->advice + strcspn(trouble->advice, "0123456789");
    return view_node(cluster, (uint32_t)strtoul(number, NULL, 10));
}

const char *status_summary_advice(const struct catena_cluster *cluster,
                                  const struct catena_trouble *trouble)
{
    const struct catena_node *node = awaited_node(cluster, trouble);
    bool is_disk = node != NULL && lacks_disks(cluster, (size_t)(node - cluster->nodes)) &&
                   trouble->chain < cluster->chain_count &&
                   view_chain_serves(cluster, &cluster->chains[trouble->chain]);
    return is_disk ? disk_advice : trouble->advice;
}

static struct cause *cause_of(struct causes *causes, const struct catena_trouble *trouble)
{
    const struct catena_cluster *cluster = causes->cluster;
    const struct catena_node *node = awaited_node(cluster, trouble);
    for (struct cause *cause = causes->first; cause != NULL; cause = cause->later) {
        if (cause->absent != NULL && node != NULL &&
            view_share_host(cluster, (size_t)(cause->absent - cluster->nodes),
                            (size_t)(node - cluster->nodes)))
            return cause;
        if (cause->trouble != NULL && strcmp(cause->trouble->why, trouble->why) == 0 &&
            strcmp(cause->trouble->advice, trouble->advice) == 0)
            return cause;
    }
    return add(causes, SEVERITY_WARNING, "", "chain %u: %s", trouble->chain, trouble->why);
}

static void add_chains(struct causes *causes)
{
    const struct catena_cluster *cluster = causes->cluster;
    struct cause *rest = causes->no_leader; /* the masters explain only the first chains */
    for (size_t i = 0; i < cluster->chain_count; i++) {
        const struct catena_chain *chain = &cluster->chains[i];
        const struct catena_trouble *trouble = view_trouble(cluster, chain->chain);
        bool is_down = !view_chain_serves(cluster, chain);
        bool is_short = !is_down && view_serving_count(chain) < chain->replicas;
        if (!is_down && !is_short && trouble == NULL)
            continue;
        if (trouble == NULL && rest == NULL)
            rest = add(causes, SEVERITY_WARNING, "", "%schains are degraded",
                       cluster->trouble_count > 0 ? "more " : "");
        struct cause *cause = trouble == NULL ? rest : cause_of(causes, trouble);
        if (cause->trouble == NULL || (is_down && cause->chains_down == 0))
            cause->trouble = trouble;
        if (is_down || view_serving_count(chain) < cluster->write_floor)
            cause->severity = SEVERITY_ERROR;
        cause->chains_down += is_down;
        cause->chains_short += is_short;
        causes->of_chain[i] = cause;
    }
}

static void add_groups(struct causes *causes)
{
    const struct catena_coding *coding = causes->cluster->coding;
    if (coding == NULL || coding->groups_degraded == 0)
        return;
    struct cause *cause =
        add(causes, coding->margin > 0 ? SEVERITY_WARNING : SEVERITY_ERROR, "", "erasure coding: ");
    cause->advice = view_coding_trouble(coding, &cause->text);
}

static void add_disks(struct causes *causes)
{
    const struct catena_cluster *cluster = causes->cluster;
    struct cause *full = NULL;
    for (size_t i = 0; i < cluster->node_count; i++) {
        const struct catena_node *node = &cluster->nodes[i];
        const struct catena_scrub *scrub = view_scrub(cluster, node->node);
        uint32_t replicas = scrub != NULL ? scrub->damaged : 0;
        for (size_t k = 0; replicas > 0 && k < scrub->damage_count; k++) {
            const struct catena_damage *damage = &scrub->damages[k];
            if (damage->chain != CATENA_NO_CHAIN || damage->repaired_ms != 0 ||
                damage->is_unverified)
                continue;
            add(causes, SEVERITY_WARNING, "check its disk; it may not start again as it is",
                "node %u has a damaged file: %s", node->node, damage->text);
            replicas--;
        }
        if (replicas > 0)
            add(causes, SEVERITY_WARNING, "check its disk; catena admin damaged lists the objects",
                "node %u has %u corrupt replica(s)", node->node, replicas);
        if (!view_node_is_alive(node) || node->space_total <= node->space_free)
            continue;
        uint64_t percent = (node->space_total - node->space_free) * 100 / node->space_total;
        if (percent < DISK_HIGH_PERCENT)
            continue;
        if (full == NULL)
            full = add(causes, SEVERITY_WARNING, "delete objects, free space there, or add a node",
                       "disk space is running out:");
        else
            text_append(&full->text, ",");
        text_append(&full->text, " node %u is %u %% full", node->node, (unsigned)percent);
    }
}

static void add_certificates(struct causes *causes, uint64_t now_s)
{
    const struct catena_cluster *cluster = causes->cluster;
    const struct catena_certificate *first = cluster->certificates;
    size_t count = view_certificates_ending(cluster, now_s, VIEW_CERTIFICATE_DAYS);
    if (count == 0)
        return;
    for (size_t i = 0; i < cluster->certificate_count; i++)
        if (cluster->certificates[i].until_s < first->until_s)
            first = &cluster->certificates[i];
    bool is_urgent = view_certificates_ending(cluster, now_s, VIEW_CERTIFICATE_URGENT_DAYS) > 0;
    struct cause *cause =
        add(causes, is_urgent ? SEVERITY_ERROR : SEVERITY_WARNING,
            "run catena cert renew, then send SIGHUP", "the certificate of %s", first->role);
    if (first->number != 0)
        text_append(&cause->text, "-%u", first->number);
    if (first->until_s <= now_s)
        text_append(&cause->text, " has expired");
    else
        text_append(&cause->text, " expires within %u day(s)",
                    (unsigned)((first->until_s - now_s + DAY_S - 1) / DAY_S));
    if (count > 1)
        text_append(&cause->text, "; %zu more need renewal", count - 1);
}

static void write_cause(struct json *json, const struct causes *causes, struct cause *cause)
{
    static const char *const severities[] = {"error", "warning", "info"};
    const struct catena_trouble *trouble = cause->trouble;
    if (cause->chains_down > 0)
        text_append(&cause->text, "; %zu chain(s) unavailable", cause->chains_down);
    if (cause->chains_short > 0)
        text_append(&cause->text, "; %zu chain(s) under-replicated", cause->chains_short);
    json_object(json, NULL);
    json_text(json, "severity", severities[cause->severity]);
    json_text(json, "text", text_cstr(&cause->text));
    json_text(json, "next", trouble == NULL ? "" : trouble->next);
    json_text(json, "advice",
              trouble == NULL ? cause->advice : status_summary_advice(causes->cluster, trouble));
    json_array(json, "chains");
    for (size_t i = 0; i < causes->cluster->chain_count; i++)
        if (causes->of_chain[i] == cause)
            json_number(json, NULL, causes->cluster->chains[i].chain);
    json_end(json);
    json_end(json);
}

void status_summary_causes(struct json *json, const struct catena_cluster *cluster, uint64_t now_s)
{
    struct causes causes = {.cluster = cluster, .end = &causes.first};
    causes.of_chain = mem_calloc(cluster->chain_count + 1, sizeof *causes.of_chain);
    add_cluster(&causes);
    for (size_t a = 0; a < cluster->node_count; a++)
        if (view_is_first_of_host(cluster, a))
            add_absent_nodes(&causes, a);
    if (cluster->stop == CATENA_STOP_NONE && !view_is_rolled_back(cluster)) {
        add_chains(&causes);
        add_groups(&causes);
    }
    add_disks(&causes);
    add_certificates(&causes, now_s);
    json_array(json, "causes");
    for (enum severity severity = SEVERITY_ERROR; severity < SEVERITIES; severity++)
        for (struct cause *cause = causes.first; cause != NULL; cause = cause->later)
            if (cause->severity == severity)
                write_cause(json, &causes, cause);
    json_end(json);
    while (causes.first != NULL) {
        struct cause *cause = causes.first;
        causes.first = cause->later;
        text_release(&cause->text);
        mem_free(cause);
    }
    mem_free(causes.of_chain);
}
