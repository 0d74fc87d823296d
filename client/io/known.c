#include "client/io/known.h"

#include <string.h>

#include "base/text.h"
#include "wire/transport/forks.h"

bool known_find(struct known *known, char *const *masters, uint32_t count, struct tls **ret_tls,
                struct text *error)
{
    *ret_tls = NULL;
    if (!home_find(masters, count, &known->home))
        return true;
    known->masters = count;
    if (!known->home.is_tls_only) {
        known->state = KNOWN_PLAIN;
        known->tls = *ret_tls = tls_new_unread(known->home.certificate);
        return true;
    }
    known->state = KNOWN_TLS;
    known->tls = *ret_tls = tls_new(known->home.certificate, TLS_DIAL, error);
    return *ret_tls != NULL;
}

/* False: the file cannot be read, and everything stays as it is. */
static bool turn_to(struct known *known, enum known_state state, enum tls_use use)
{
    struct text unused;
    text_init(&unused);
    forks_block();
    bool is_turned = tls_use_of(known->tls) == use || tls_reload(known->tls, use, &unused);
    forks_unblock();
    text_release(&unused);
    if (is_turned)
        known->state = state;
    return is_turned;
}

/* Whether every address was tried, and none led to a master of that cluster. */
static bool has_tried_all(struct known *known, const struct transport_event *event)
{
    known->is_answered = known->is_answered || event->err == ERR_ACCESS;
    for (uint32_t i = 0; i < known->failed_count; i++)
        if (known->failed[i] == event->tag)
            return known->is_answered && known->failed_count == known->masters;
    if (known->failed_count < KNOWN_MASTERS_MAX)
        known->failed[known->failed_count++] = event->tag;
    return known->is_answered && known->failed_count == known->masters;
}

static void judge_failed(struct known *known, const struct transport_event *event)
{
    if (known->state == KNOWN_PLAIN && event->err == ERR_ACCESS && !event->is_tls)
        (void)turn_to(known, KNOWN_FIRM, TLS_DIAL);
    else if (known->state == KNOWN_TLS && has_tried_all(known, event))
        (void)turn_to(known, KNOWN_DOUBTED, TLS_ACCEPT);
    else if (known->state == KNOWN_DOUBTED && event->err == ERR_ACCESS && !event->is_tls)
        (void)turn_to(known, KNOWN_FIRM, TLS_DIAL);
}

/* Nothing but our hello has gone there, and nothing else will. */
static void refuse(struct known *known, const struct uuid *cluster)
{
    char theirs[UUID_TEXT_SIZE];
    char ours[UUID_TEXT_SIZE];
    char who[64];
    bool is_other = !uuid_is_zero(cluster) && !uuid_equal(cluster, &known->home.cluster);
    text_format(who, sizeof who, "%s%s", is_other ? "cluster " : "a plaintext process",
                is_other ? uuid_format(cluster, theirs) : "");
    text_format(known->remark, sizeof known->remark,
                "cluster %s takes TLS only, and %s is there in its place",
                uuid_format(&known->home.cluster, ours), who);
    text_format(known->refusal, sizeof known->refusal,
                "%s, which accepts plaintext connections: nothing was sent to it. To start the one "
                "that belongs there: catena up --dir %.300s%s",
                known->remark, known->home.directory,
                is_other ? ". If you mean the other one: export CATENA_CERTIFICATE= (empty), and "
                           "repeat the command"
                         : "");
}

static bool judge_stranger(struct known *known, struct transport_event *event)
{
    char theirs[UUID_TEXT_SIZE];
    char ours[UUID_TEXT_SIZE];
    const struct uuid *cluster = &event->message.u.hello.cluster;
    if (known->home.is_gone && !uuid_is_zero(cluster) &&
        !uuid_equal(cluster, &known->home.cluster)) {
        text_format(known->remark, sizeof known->remark,
                    "these masters' addresses belonged to cluster %s, which took TLS only and is "
                    "gone; now cluster %s is there, and accepts plaintext connections",
                    uuid_format(&known->home.cluster, ours), uuid_format(cluster, theirs));
        known->state = KNOWN_OTHER;
        return false;
    }
    (void)turn_to(known, KNOWN_FIRM, TLS_DIAL);
    refuse(known, cluster);
    wire_message_release(&event->message);
    event->message = (struct wire_message){0};
    event->kind = TRANSPORT_FAILED;
    event->err = ERR_ACCESS;
    text_format(event->text, sizeof event->text, "%s", known->remark);
    return true;
}

/* What was found says more than what each later attempt meets. */
static void explain(struct known *known, struct transport_event *event)
{
    if (known->remark[0] == '\0')
        return; /* nor is it written once the client is open: its user may read it */
    if (event->kind == TRANSPORT_OPENED)
        known->remark[0] = known->refusal[0] = '\0';
    else if (event->kind == TRANSPORT_FAILED && event->is_tls)
        text_format(event->text, sizeof event->text, "%s", known->remark);
}

bool known_judge(struct known *known, struct transport_event *event)
{
    if (known->state == KNOWN_NOTHING || known->state == KNOWN_OTHER || !event->is_dialed)
        return false;
    if (known->state == KNOWN_FIRM) {
        explain(known, event);
        return false;
    }
    if (event->kind == TRANSPORT_FAILED)
        judge_failed(known, event);
    if (event->kind != TRANSPORT_OPENED || known->state == KNOWN_PLAIN)
        return false;
    if (!event->is_proven)
        return judge_stranger(known, event);
    (void)turn_to(known, KNOWN_FIRM, TLS_DIAL);
    return false;
}
