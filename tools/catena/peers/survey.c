#include "tools/catena/peers/survey.h"

bool survey_is_complete(const struct survey *survey)
{
    for (size_t i = 0; i < survey->list.count; i++)
        if (survey->contacts[i].status == CONTACT_PENDING)
            return false;
    return true;
}

bool survey_is_solitary(const struct survey *survey)
{
    return survey->list.count == 0 ||
           (survey->list.count == 1 && survey->contacts[0].status == CONTACT_SELF);
}

const struct greeting *survey_greeting(const struct survey *survey, size_t index)
{
    if (index == survey->list.count)
        return survey->caller.state.phase == HOST_MEMBER ? &survey->caller : NULL;
    const struct contact *contact = &survey->contacts[index];
    return contact->status == CONTACT_ANSWERED ? &contact->greeting : NULL;
}

/* A new name restarts the host's processes, so a failure of DNS must not change it. */
const char *survey_own_name(const struct survey *survey, const char *current)
{
    const char *listed = NULL;
    const char *local = NULL;
    bool is_current_plausible = false;
    for (size_t i = 0; i < survey->list.count; i++) {
        const struct contact *contact = &survey->contacts[i];
        bool is_current = strcmp(survey->list.items[i].name, current) == 0;
        if (contact->status == CONTACT_SELF && (listed == NULL || is_current))
            listed = survey->list.items[i].name;
        if (contact->status == CONTACT_ANSWERED && local == NULL)
            local = contact->local_name;
        if (contact->status == CONTACT_ANSWERED ? strcmp(contact->local_name, current) == 0
                                                : is_current)
            is_current_plausible = true;
    }
    if (listed != NULL)
        return listed;
    if (local != NULL && !is_current_plausible)
        return local;
    return current[0] != '\0' ? current : survey->called_as;
}

static bool describe_answer(const struct survey *survey, size_t index, const char *address,
                            const struct uuid *cluster, struct text *out)
{
    const struct greeting *greeting = &survey->contacts[index].greeting;
    if (!uuid_is_zero(cluster) && !uuid_is_zero(&greeting->state.cluster) &&
        !uuid_equal(cluster, &greeting->state.cluster)) {
        char theirs[UUID_TEXT_SIZE];
        char ours[UUID_TEXT_SIZE];
        text_append(out,
                    "%s belongs to another cluster (%s, not %s): check --peers and the data "
                    "directories of both hosts",
                    address, uuid_format(&greeting->state.cluster, theirs),
                    uuid_format(cluster, ours));
        return true;
    }
    for (size_t i = 0; i < index; i++) {
        if (survey->contacts[i].status == survey->contacts[index].status &&
            uuid_equal(&survey->contacts[i].greeting.process, &greeting->process)) {
            text_append(out, "%s is the same host as %s: list each host once", address,
                        survey->list.items[i].name);
            return true;
        }
    }
    if (strcmp(greeting->peers, survey->list.text) == 0)
        return false;
    text_append(out,
                "%s has a different peer list (%s; here: %s): give every host the same --peers",
                address, greeting->peers[0] == '\0' ? "none" : greeting->peers, survey->list.text);
    return true;
}

bool survey_describe_problem(const struct survey *survey, size_t index, const struct uuid *cluster,
                             struct text *out)
{
    char address[PEER_ADDRESS_SIZE];
    peer_address(&survey->list.items[index], 0, address);
    switch (survey->contacts[index].status) {
    case CONTACT_PENDING:
        text_append(out, "%s has not answered yet", address);
        return true;
    case CONTACT_FAILED:
        text_append(out, "%s does not answer (%s)", address, survey->contacts[index].error);
        return true;
    case CONTACT_WRONG_SECRET:
        text_append(out, "%s has a different cluster secret: give every host the same one",
                    address);
        return true;
    case CONTACT_SELF:
    case CONTACT_ANSWERED:
        break;
    }
    return describe_answer(survey, index, address, cluster, out);
}
