#include "config_master/core/admin/tls_only.h"

#include "base/text.h"
#include "config_master/core/admin/request.h"
#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"
#include "config_master/core/leader/live.h"
#include "config_master/core/state/trust.h"
#include "config_master/core/status/certificates.h"

/* NULL: it goes on when only TLS is spoken. */
static const char *why_shut_out(uint8_t tls)
{
    if ((tls & WIRE_TLS_IS_TOLD) == 0)
        return "is down, or of an older release";
    if ((tls & WIRE_TLS_HAS_CERTIFICATE) == 0)
        return "has no certificate";
    return (tls & WIRE_TLS_DIALS) == 0 ? "connects to others in plaintext (tls = accept)" : NULL;
}

static const char *why_open(uint8_t tls)
{
    return (tls & WIRE_TLS_IS_OPEN) != 0 ? "" : NULL;
}

/* 0 if its newest process was not heard. */
static uint8_t tls_of_node(const struct cm_core *core, const struct cm_node *node)
{
    const struct cm_live *live = map_get(&core->lives, node->id);
    bool is_here = live != NULL && live->incarnation == node->incarnation && live->conn != 0;
    return is_here ? live->tls : 0;
}

static void name(struct text *text, const char *role, uint32_t id, const char *why)
{
    if (why != NULL)
        text_append(text, "%s%s %u%s%s", text->length > 0 ? ", " : "", role, id,
                    why[0] == '\0' ? "" : " ", why);
}

static void name_all(const struct cm_core *core, const char *(*judge)(uint8_t tls),
                     struct text *text)
{
    for (uint32_t i = 0; i < core->masters_count; i++)
        name(text, "master", core->masters[i].master, judge(core->masters[i].tls));
    for (uint32_t i = 0; i < core->state->node_count; i++) {
        const struct cm_node *node = core->state->nodes[i];
        name(text, "node", node->id, judge(tls_of_node(core, node)));
    }
}

bool cm_tls_only_may(struct cm_core *core, struct cm_request *request)
{
    struct text names;
    if (request->a == 0)
        return true;
    text_init(&names);
    name_all(core, why_shut_out, &names);
    bool may = names.length == 0;
    if (!may)
        cm_request_reply(core, request, ERR_INVALID, 0, 0,
                         "start every server with a certificate and tls = dial, or remove it; "
                         "these would be locked out: %.400s",
                         text_cstr(&names));
    text_release(&names);
    return may;
}

void cm_tls_only_status(const struct cm_core *core, struct wire_message *message)
{
    struct text names;
    message->u.admin_reply.tls_only = cm_state_setting(core->state, CM_TLS_ONLY_SETTING, 0) != 0;
    if (!core->is_leader)
        return;
    cm_certificates_status(core, message);
    text_init(&names);
    name_all(core, why_open, &names);
    if (names.length > 0)
        message->u.admin_reply.plain_text = cm_message_format(message, "%.500s", text_cstr(&names));
    text_release(&names);
}
