#include "tools/catena/peers/host.h"

#include "base/daemon/log.h"
#include "base/hash.h"
#include "base/system/clock.h"
#include "tools/catena/peers/authority.h"

enum { CERTIFICATE_CHECK_US = 10000000 };

struct peer host_self(const struct peers *peers)
{
    struct peer self = {.name = "127.0.0.1", .port = peers->options->port};
    if (peers->state.name[0] != '\0')
        memcpy(self.name, peers->state.name, sizeof self.name);
    return self;
}

const char *host_current_name(const struct peers *peers)
{
    return peers->advertised.name[0] != '\0' ? peers->advertised.name
                                             : survey_own_name(&peers->survey, peers->state.name);
}

bool host_has_node(const struct peers *peers, uint32_t id)
{
    for (size_t i = 0; i < peers->options->disk_count; i++)
        if (peers->node_ids[i] == id)
            return true;
    return false;
}

struct greeting host_greeting(const struct peers *peers)
{
    struct greeting greeting = {.state = peers->state,
                                .process = peers->process,
                                .master_id = peers->master_id,
                                .disk_count = (uint32_t)peers->options->disk_count};
    if (peers->is_master_corrupt) /* it must not hold up a restore */
        greeting.master_id = 0;
    memcpy(greeting.peers, peers->survey.list.text, sizeof greeting.peers);
    return greeting;
}

bool host_commit(struct peers *peers, struct host_state *next, struct text *why)
{
    if (!host_state_store(peers->options, next, why))
        return false;
    peers->state = *next;
    if (peers->greeter != NULL) {
        struct greeting greeting = host_greeting(peers);
        greeter_set_greeting(peers->greeter, &greeting);
    }
    return true;
}

struct certificate *host_parse_authority(const struct host_state *state, struct text *why)
{
    char pem[HOST_AUTHORITY_SIZE];
    struct text error;
    text_init(&error);
    struct certificate *authority = certificate_parse(authority_for_servers(state, pem), &error);
    if (authority == NULL)
        text_append(why, "the cluster's certificate authority %s", text_cstr(&error));
    text_release(&error);
    return authority;
}

bool host_use_authority(struct peers *peers, const struct host_state *state, struct text *why)
{
    certificate_free(peers->authority);
    peers->authority = host_parse_authority(state, why);
    return peers->authority != NULL;
}

/* `problem` keeps the gravest one. */
static void renew(struct peers *peers, const char *directory, enum certificate_role role,
                  uint32_t number, enum host_renewal *worst, struct text *problem)
{
    struct text why;
    text_init(&why);
    enum host_renewal renewal = host_certificate_renew(peers->authority, directory, role, number,
                                                       (int64_t)(clock_wall_ms() / 1000), &why);
    if (renewal == HOST_RENEWAL_DONE && peers->certificates_due_us != 0) {
        log_info("certificate_issued", "role=%s id=%u", certificate_role_name(role), number);
        peers->reloads++;
    }
    if (renewal > *worst) {
        *worst = renewal;
        text_clear(problem);
        text_append(problem, "%s", text_cstr(&why));
    }
    text_release(&why);
}

bool host_certify(struct peers *peers, struct text *why)
{
    const struct peers_options *options = peers->options;
    enum host_renewal worst = HOST_RENEWAL_NOT_DUE;
    struct text problem;
    text_init(&problem);
    renew(peers, options->home, CERTIFICATE_OPERATOR, 0, &worst, &problem);
    renew(peers, options->home, CERTIFICATE_GATEWAY, peers->state.number, &worst, &problem);
    if (peers->master_id != 0)
        renew(peers, options->home, CERTIFICATE_MASTER, peers->master_id, &worst, &problem);
    for (size_t i = 0; i < options->disk_count + options->donor_count; i++)
        renew(peers, options->disks[i].directory, CERTIFICATE_NODE, peers->node_ids[i], &worst,
              &problem);
    peers->certificates_due_us = clock_boot_us() + CERTIFICATE_CHECK_US;
    host_warn(peers, TOPIC_CERTIFICATES, "certificate_not_renewed", text_cstr(&problem));
    if (worst == HOST_RENEWAL_FAILED)
        text_append(why, "%s", text_cstr(&problem));
    text_release(&problem);
    return worst != HOST_RENEWAL_FAILED;
}

static struct slice next_address(const char **cursor)
{
    struct slice address = slice_of(*cursor, strcspn(*cursor, ","));
    *cursor += address.length + ((*cursor)[address.length] == ',');
    return address;
}

static void add_addresses(char list[HOST_MASTERS_SIZE], const char *more)
{
    while (*more != '\0') {
        struct slice address = next_address(&more);
        bool is_new = true;
        size_t count = 0;
        for (const char *at = list; *at != '\0'; count++)
            is_new = !slice_equal(next_address(&at), address) && is_new;
        size_t used = strlen(list);
        if (is_new && count < BOUND_MASTERS)
            text_format(list + used, HOST_MASTERS_SIZE - used, "%s%.*s", count == 0 ? "" : ",",
                        (int)address.length, (const char *)address.data);
    }
}

void host_find_masters(const struct peers *peers, const char *known, char out[HOST_MASTERS_SIZE])
{
    const struct survey *survey = &peers->survey;
    const struct peer self = host_self(peers);
    char address[PEER_ADDRESS_SIZE];
    out[0] = '\0';
    if (peers->master_id != 0)
        add_addresses(out, peer_address(&self, PEERS_PORT_MASTER, address));
    for (size_t i = 0; i < survey->list.count; i++) {
        const struct greeting *greeting = survey_greeting(survey, i);
        if (greeting != NULL && greeting->master_id != 0)
            add_addresses(out, peer_address(&survey->list.items[i], PEERS_PORT_MASTER, address));
    }
    add_addresses(out, known);
    add_addresses(out, survey->list.text);
    if (out[0] == '\0')
        add_addresses(out, peer_address(&self, PEERS_PORT_MASTER, address));
}

void host_warn(struct peers *peers, size_t topic, const char *event, const char *text)
{
    char quoted[2048];
    uint64_t hash = hash_bytes(slice_of_text(text), 0);
    if (text[0] != '\0' && hash != peers->warnings[topic])
        log_warning(event, "text=%s", log_quote(slice_of_text(text), quoted, sizeof quoted));
    peers->warnings[topic] = hash;
}
