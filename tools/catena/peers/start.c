/* The first plan: carries out what founding.h decides, and gives ids to new disks. */
#include "base/daemon/log.h"
#include "base/system/clock.h"
#include "base/system/host.h"
#include "base/system/typed_file.h"
#include "base/tls/issue.h"
#include "tools/catena/common/words.h"
#include "tools/catena/peers/authority.h"
#include "tools/catena/peers/founding.h"
#include "tools/catena/peers/membership.h"
#include "tools/catena/peers/peers.h"
#include "tools/catena/peers/plan.h"
#include "tools/catena/peers/replacement.h"

enum { CLAIM_TIMEOUT_MS = 2000, GROWTH_WAIT_US = 20000000 };

static int64_t now_s(void)
{
    return (int64_t)(clock_wall_ms() / 1000);
}

static bool make_authority(struct host_state *next, struct text *why)
{
    struct text pem;
    text_init(&pem);
    bool is_made = issue_authority(&next->cluster, now_s(), &pem, why);
    text_format(next->authority, sizeof next->authority, "%s", text_cstr(&pem));
    text_release(&pem);
    return is_made;
}

static bool create(struct host_state *next, struct text *why)
{
    if (next->phase == HOST_FOUNDING)
        return true;
    next->phase = HOST_FOUNDING;
    next->cluster = uuid_random();
    next->number = HOST_NUMBER_FOUNDER;
    return make_authority(next, why);
}

/* The masters accept each number once (R70). One whose reply is lost just stays unused. */
static enum catena_status claim_number(struct catena_client *client,
                                       const struct catena_cluster *view, uint32_t *ret_number)
{
    enum catena_status status = CATENA_OK;
    *ret_number = membership_free_number(view);
    while ((status = catena_admin_set(client, "host-number", *ret_number)) ==
           CATENA_CONDITION_FAILED)
        ++*ret_number;
    return status;
}

/* `needs_tls_only`: other servers of the cluster may still connect in plaintext, which the
 * processes of this host refuse. */
static enum peers_outcome join(struct peers *peers, const struct host_state *member,
                               bool needs_tls_only, struct host_state *next, struct text *why)
{
    next->cluster = member->cluster;
    authority_copy(next, member);
    (void)replacement_catch_up(peers, next);
    memcpy(next->masters, member->masters, sizeof next->masters);
    if (next->number != 0)
        return PEERS_OK;
    if (!host_use_authority(peers, next, why) ||
        host_certificate_renew(peers->authority, peers->options->home, CERTIFICATE_OPERATOR, 0,
                               now_s(), why) == HOST_RENEWAL_FAILED)
        return PEERS_FAILED;

    char masters[HOST_MASTERS_SIZE];
    char path[PATH_MAX];
    struct catena_client *client = NULL;
    struct catena_cluster *view = NULL;
    struct catena_options options = CATENA_OPTIONS_INIT;
    host_find_masters(peers, next->masters, masters);
    options.masters = masters;
    options.certificate = host_certificate_path(peers->options->home, CERTIFICATE_OPERATOR, path);
    options.timeout_ms = CLAIM_TIMEOUT_MS;
    enum catena_status status = catena_open(&options, &client);
    if (status == CATENA_OK)
        status = catena_cluster_get(client, &view);
    bool allows_plaintext = status == CATENA_OK && needs_tls_only && !view->tls_only;
    if (allows_plaintext)
        text_append(why, "the cluster to refuse plaintext, as catena server does: run catena admin "
                         "set tls-only 1");
    else if (status == CATENA_OK)
        status = claim_number(client, view, &next->number);
    if (status != CATENA_OK)
        text_append(why, "the masters of the existing cluster to admit this host (%s)",
                    catena_error_text());
    catena_cluster_free(view);
    catena_close(client);
    peers->growth_until_us = clock_boot_us() + GROWTH_WAIT_US;
    return status == CATENA_OK && !allows_plaintext ? PEERS_OK : PEERS_WAITING;
}

static bool read_authority(const char *path, struct host_state *member, struct text *why)
{
    struct certificate *authority = certificate_read(path, why);
    if (authority == NULL)
        return false;
    bool is_authority = authority->name.role == CERTIFICATE_AUTHORITY;
    member->cluster = authority->name.cluster;
    certificate_free(authority);
    if (!is_authority)
        return fail_because(
            why,
            "--join-authority: %s is not a certificate authority: name the file that "
            "catena cert authority wrote, or tls/authority.pem of catena up",
            path);
    struct buf *pem = typed_file_read_pem(path, TYPED_FILE_SECRET, why);
    bool fits = pem != NULL && authority_import(member, (const char *)pem->data);
    if (pem != NULL && !fits)
        text_append(why,
                    "--join-authority: %s has more than %d bytes of certificates and keys: name a "
                    "file with only the current authority and its key",
                    path, AUTHORITY_PEM_MAX);
    buf_unref(pem);
    return fits;
}

/* --join and --join-authority say what a member's greeting would (D185). */
static enum peers_outcome join_by_options(struct peers *peers, struct host_state *next,
                                          struct text *why)
{
    const struct peers_options *options = peers->options;
    struct host_state member = {0};
    struct peer_list masters;
    bool is_list = peer_list_parse(options->join, options->port, &masters, why);
    text_clear(why);
    if (!is_list || masters.count == 0) {
        text_append(why, "--join: \"%s\" is not a list of masters: write HOST:PORT,...",
                    options->join);
        return PEERS_FAILED;
    }
    if (!read_authority(options->join_authority, &member, why))
        return PEERS_FAILED;
    if (!uuid_is_zero(&next->cluster) && !uuid_equal(&next->cluster, &member.cluster)) {
        text_append(why,
                    "--join-authority: %s is of another cluster than the data directories: "
                    "correct it, or name empty directories",
                    options->join_authority);
        return PEERS_FAILED;
    }
    text_format(member.masters, sizeof member.masters, "%s", masters.text);
    next->phase = HOST_MEMBER;
    return join(peers, &member, true, next, why);
}

/* A restore takes the place of a corrupt master, unless another host has one. */
static enum peers_outcome prepare_restore(struct peers *peers, bool has_listened, struct text *why)
{
    if (!peers->wants_restore || !peers->is_master_corrupt)
        return PEERS_OK;
    if (founding_find_master(&peers->survey, &peers->state.cluster) != NULL) {
        peers->wants_restore = false;
        return PEERS_OK;
    }
    if (!has_listened) {
        text_append(why, "a moment, in case another host still runs a master");
        return PEERS_WAITING;
    }
    if (!host_master_set_aside(peers->options->home, why))
        return PEERS_FAILED;
    peers->master_id = 0;
    peers->is_master_initialized = false;
    peers->is_master_corrupt = false;
    return PEERS_OK;
}

static enum peers_outcome enter_cluster(struct peers *peers, bool has_listened,
                                        struct host_state *next, struct text *why)
{
    const struct founding_facts facts = {
        .state = &peers->state,
        .survey = &peers->survey,
        .home_problem = peers->options->home_problem,
        .disk_problem = peers->options->disk_problem,
        .has_master = peers->is_master_initialized,
        .has_served = peers->options->has_served,
        .has_listened = has_listened,
        .wants_restore = peers->wants_restore,
        .wants_rebuild = peers->wants_restore && peers->options->wants_rebuild,
    };
    const struct greeting *member = NULL;
    enum founding_action action = founding_decide(&facts, &member, why);
    if (peers->options->join != NULL && peers->state.phase == HOST_NEW && action != FOUNDING_JOIN &&
        action != FOUNDING_REFUSE)
        return join_by_options(peers, next, why);
    if (action != FOUNDING_CREATE)
        next->phase = HOST_MEMBER;
    switch (action) {
    case FOUNDING_WAIT:
        return PEERS_WAITING;
    case FOUNDING_REFUSE:
        return PEERS_FAILED;
    case FOUNDING_CREATE:
        return create(next, why) ? PEERS_OK : PEERS_FAILED;
    case FOUNDING_JOIN:
        return join(peers, &member->state, false, next, why);
    case FOUNDING_RECOVER:
        log_warning("authority_replaced", "text=\"host/state is lost in every directory\"");
        return make_authority(next, why) ? PEERS_OK : PEERS_FAILED;
    case FOUNDING_RESUME:
        break;
    }
    return PEERS_OK;
}

static void assign_ids(struct peers *peers, struct host_state *next)
{
    const struct peers_options *options = peers->options;
    for (size_t i = 0; i < options->disk_count + options->donor_count; i++)
        peers->node_ids[i] = options->disks[i].node_id;
    for (size_t i = 0; i < options->disk_count; i++) {
        while (peers->node_ids[i] == 0) {
            next->last_node_id = host_next_id(next->number, next->last_node_id);
            if (!host_has_node(peers, next->last_node_id))
                peers->node_ids[i] = next->last_node_id;
        }
    }
    if (peers->master_id == 0 && peers->is_master_initialized)
        peers->master_id = next->last_master_id; /* the master reports its damaged identity file */
    if (peers->master_id == 0 && (next->phase == HOST_FOUNDING || peers->wants_restore))
        peers->master_id = next->last_master_id = host_next_id(next->number, next->last_master_id);
    if (next->last_master_id == 0)
        next->last_master_id = peers->master_id;
}

/* By --advertise, or by an entry of the list. */
static bool is_name_given(const struct peers *peers)
{
    bool is_given = peers->advertised.name[0] != '\0';
    for (size_t i = 0; i < peers->survey.list.count; i++)
        is_given = is_given || peers->survey.contacts[i].status == CONTACT_SELF;
    return is_given;
}

/* The failure domain is chosen once. An address that was merely discovered makes a bad one, because
 * another host may get it later. */
static void assign_names(const struct peers *peers, struct host_state *next)
{
    host_state_rename(next, host_current_name(peers));
    if (peers->options->host != NULL)
        text_format(next->domain, sizeof next->domain, "%s", peers->options->host);
    else if (next->domain[0] == '\0' && is_name_given(peers) && !peer_name_is_loopback(next->name))
        text_format(next->domain, sizeof next->domain, "%s", next->name);
    else if (next->domain[0] == '\0')
        text_format(next->domain, sizeof next->domain, "host-%u", next->number);
}

/* A disk that was taken back may be ahead of the others, and may retire this host's secret. No
 * greeting must then carry its authority (R169). */
static void read_disks(struct peers *peers)
{
    host_state_refresh(peers->options, &peers->state);
    if (peers->greeter == NULL || !replacement_has_retired_secret(peers))
        return;
    greeter_stop(peers->greeter);
    peers->greeter = NULL;
    memset(peers->survey.contacts, 0, sizeof peers->survey.contacts);
    memset(&peers->survey.caller, 0, sizeof peers->survey.caller);
}

enum peers_outcome peers_plan(struct peers *peers, struct peers_plan *plan, struct text *why)
{
    read_disks(peers);
    bool has_listened =
        peers->greeter == NULL || clock_boot_us() - peers->opened_us >= GREETER_ROUND_MS * 1000ULL;
    if (peers->greeter != NULL)
        greeter_get_survey(peers->greeter, &peers->survey);
    /* An entry that has not been tried yet may be this host's, and would be its failure domain. */
    bool needs_name = peers->greeter != NULL && peers->state.domain[0] == '\0' &&
                      peers->options->host == NULL && !is_name_given(peers);
    if ((!has_listened || needs_name) && !survey_is_complete(&peers->survey)) {
        text_append(why, "the other hosts");
        return PEERS_WAITING;
    }
    struct host_state next = peers->state;
    enum peers_outcome outcome = prepare_restore(peers, has_listened, why);
    if (outcome == PEERS_OK)
        outcome = enter_cluster(peers, has_listened, &next, why);
    if (outcome != PEERS_OK)
        return outcome;
    bool is_new = uuid_is_zero(&peers->state.cluster);
    (void)replacement_catch_up(peers, &next); /* before any process trusts a replaced authority */
    assign_ids(peers, &next);
    assign_names(peers, &next);
    if (!host_use_authority(peers, &next, why) || !host_commit(peers, &next, why) ||
        !host_certify(peers, why))
        return PEERS_FAILED;
    char cluster[UUID_TEXT_SIZE];
    if (is_new)
        log_info(next.phase == HOST_FOUNDING ? "cluster_created" : "cluster_joined",
                 "cluster=%s host_number=%u", uuid_format(&next.cluster, cluster), next.number);
    host_plan_fill(peers, plan);
    return PEERS_OK;
}
