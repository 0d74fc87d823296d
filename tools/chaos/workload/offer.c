#include "tools/chaos/workload/offer.h"

#include <string.h>

#include "tools/chaos/workload/load.h"
#include "tools/chaos/workload/s3/s3_load.h"

bool offer_get(size_t index, struct offer *ret_offer)
{
    struct offer offer = {0};
    if (index >= workloads_count + s3_workloads_count)
        return false;
    if (index < workloads_count) {
        (void)text_format(offer.name, sizeof offer.name, "%s", workloads[index]->name);
        offer.what = workloads[index]->what;
        offer.level = workloads[index]->level;
        offer.needs_coding = workloads[index]->needs_coding;
        offer.program = workloads[index]->program;
        offer.obstacle = workloads[index]->obstacle;
    } else {
        const struct s3_workload *workload = s3_workloads[index - workloads_count];
        (void)text_format(offer.name, sizeof offer.name, OFFER_S3 "%s", workload->name);
        offer.what = workload->what;
    }
    offer.needs_gateway = strncmp(offer.name, OFFER_S3, strlen(OFFER_S3)) == 0;
    *ret_offer = offer;
    return true;
}

/* By the first word of the list. */
static bool is_meant(const char *wanted, const char *name)
{
    size_t length = strcspn(wanted, ",");
    return strncmp(wanted, name, length) == 0 && (name[length] == '\0' || name[length] == '.');
}

static const char *next_word(const char *wanted)
{
    wanted += strcspn(wanted, ",");
    return wanted + (*wanted == ',');
}

bool offer_is_wanted(const char *wanted, const char *name)
{
    bool is_wanted = *wanted == '\0' || strcmp(name, work_registers.name) == 0;
    for (; *wanted != '\0' && !is_wanted; wanted = next_word(wanted))
        is_wanted = is_meant(wanted, name);
    return is_wanted;
}

bool offer_check(const char *wanted, struct text *why)
{
    for (; *wanted != '\0'; wanted = next_word(wanted)) {
        struct offer offer;
        bool is_known = false;
        for (size_t i = 0; !is_known && offer_get(i, &offer); i++)
            is_known = is_meant(wanted, offer.name);
        if (!is_known) {
            text_append(why, "there is no workload \"%.*s\"; see catena-chaos list",
                        (int)strcspn(wanted, ","), wanted);
            return false;
        }
    }
    return true;
}
