#include "config_master/core/status/cut_links.h"

#include "config_master/core/leader/context.h"
#include "config_master/core/leader/effects.h"

enum {
    LINKS_TOLD = 16,
    WHY_BYTES = 128, /* of a trouble on the wire: a longer one would spoil the whole answer */
};

struct failure {
    uint32_t low;
    uint32_t high;
    uint64_t age_us;
};

/* The newest ones, the newest first. */
static uint32_t find_failures(const struct cm_core *core, struct failure *failures)
{
    /* A new leader dates all places to its own beginning; the last one is the last to be used. */
    uint64_t begun_us = core->link_evidence[CM_BAD_LINKS - 1].learnt_us;
    uint32_t count = 0;
    for (uint32_t i = 0; i < core->state->bad_link_count; i++) {
        const struct cm_bad_link *link = &core->state->bad_links[i];
        uint64_t learnt_us = core->link_evidence[i].learnt_us;
        struct failure failure = {link->low, link->high, core->now_us - learnt_us};
        if (learnt_us <= begun_us || failure.age_us > CUT_LINKS_TOLD_US)
            continue;
        uint32_t at = count;
        for (; at > 0 && failures[at - 1].age_us > failure.age_us; at--)
            failures[at] = failures[at - 1];
        failures[at] = failure;
        count += count < LINKS_TOLD ? 1 : 0;
    }
    return count;
}

static const struct failure *failure_of(const struct plan_row *row, const struct failure *failures,
                                        uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (cm_row_has_node(row, failures[i].low) || cm_row_has_node(row, failures[i].high))
            return &failures[i];
    }
    return NULL;
}

static void tell(const struct failure *failure, struct wire_message *message,
                 struct wire_trouble *trouble)
{
    struct slice why = cm_message_format(
        message, "%.*s%sthe link between nodes %u and %u failed %llu s ago",
        (int)trouble->why.length, trouble->why.data, trouble->why.length > 0 ? "; " : "",
        failure->low, failure->high, (unsigned long long)failure->age_us / 1000000);
    if (why.length > WHY_BYTES)
        return;
    trouble->why = why;
    if (trouble->advice.length == 0)
        trouble->advice = cm_message_format(message, "check the network between nodes %u and %u",
                                            failure->low, failure->high);
}

static struct wire_trouble of_whole_chain(uint32_t chain)
{
    return (struct wire_trouble){
        .chain = chain,
        .why = slice_of_text(""),
        .next = slice_of_text("chains avoid it for a while, and may try it again"),
        .advice = slice_of_text(""),
    };
}

void cm_cut_links_status(const struct cm_core *core, struct wire_message *message)
{
    struct wire_admin_reply *reply = &message->u.admin_reply;
    struct failure failures[LINKS_TOLD + 1];
    uint32_t failure_count = find_failures(core, failures);
    if (failure_count == 0)
        return;
    struct wire_trouble *troubles = cm_message_alloc(message, BOUND_TROUBLES * sizeof *troubles);
    uint32_t room = BOUND_TROUBLES - reply->troubles_count; /* chains that are short come first */
    uint32_t taken = 0;
    uint32_t count = 0;
    for (uint32_t chain = 0; chain < core->state->chain_count && count < BOUND_TROUBLES; chain++) {
        const struct failure *failure =
            failure_of(&core->state->chains[chain].active, failures, failure_count);
        if (taken < reply->troubles_count && reply->troubles[taken].chain == chain) {
            troubles[count++] = reply->troubles[taken++];
        } else if (failure != NULL && room > 0) {
            troubles[count++] = of_whole_chain(chain);
            room--;
        } else {
            continue;
        }
        if (failure != NULL)
            tell(failure, message, &troubles[count - 1]);
    }
    reply->troubles = troubles;
    reply->troubles_count = count;
}
