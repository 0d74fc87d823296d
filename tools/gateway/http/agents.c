#include "tools/gateway/http/agents.h"

#include <string.h>

#include "base/contract.h"
#include "tools/gateway/text/encode.h"

static const struct {
    const char *prefix;
    const char *part; /* anywhere after it */
    struct http_agent agent;
} known[] = {
    {"aws-cli/", "", {.wants_refusal = true, .wants_interim = true}},
    {"Boto3/", "", {.wants_refusal = true, .wants_interim = true}},
    /* The synchronous client. It waits without limit while it sends, and cannot repeat a stream. */
    {"aws-sdk-java/", " md/http#Apache", {.wants_interim = true}},
};

struct http_agent http_agent_of(const char *user_agent)
{
    for (size_t i = 0; user_agent != NULL && i < ARRAY_COUNT(known); i++)
        if (gw_starts_with(user_agent, known[i].prefix) &&
            strstr(user_agent, known[i].part) != NULL)
            return known[i].agent;
    return (struct http_agent){0};
}
