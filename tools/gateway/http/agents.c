#include "tools/gateway/http/agents.h"

#include "base/contract.h"
#include "base/slice.h"

static const struct {
    const char *prefix;
    struct http_agent agent;
} known[] = {
    {"aws-cli/", {.wants_refusal = true, .wants_interim = true}},
    {"Boto3/", {.wants_refusal = true, .wants_interim = true}},
};

struct http_agent http_agent_of(const char *user_agent)
{
    for (size_t i = 0; user_agent != NULL && i < ARRAY_COUNT(known); i++)
        if (slice_starts_with(slice_of_text(user_agent), slice_of_text(known[i].prefix)))
            return known[i].agent;
    return (struct http_agent){0};
}
