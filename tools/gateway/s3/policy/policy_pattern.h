/* Patterns of policies. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_S3_POLICY_PATTERN_H
#define CATENA_TOOLS_GATEWAY_S3_POLICY_PATTERN_H

#include <stdbool.h>

#include "base/text.h"
#include "tools/gateway/s3/policy/policy_budget.h"

/* Of the whole text: `*` stands for any bytes, `?` for one character (of UTF-8). */
bool gw_policy_matches(const char *pattern, struct slice text, bool ignores_case);

/* A text that many patterns are matched against. */
struct gw_policy_subject {
    struct slice text; /* borrowed */
    struct gw_policy_budget *budget;
    unsigned searches;      /* patterns so far that had to be searched for in the text */
    uint64_t trigrams[128]; /* after a few searches: a bit for each three bytes in a row, hashed */
};
void gw_policy_subject_init(struct gw_policy_subject *subject, struct slice text,
                            struct gw_policy_budget *budget);
/* As gw_policy_matches(), with case, and at the cost of the budget. */
bool gw_policy_subject_matches(struct gw_policy_subject *subject, const char *pattern);
/* How many bytes at the start of a pattern match only the same bytes. */
size_t gw_policy_fixed_length(const char *pattern);
/* How many parts of a pattern have to be searched for: those between two stars. */
size_t gw_policy_search_count(const char *pattern);

/* Appends bytes to a pattern so that their `*` and `?` match only themselves. */
void gw_policy_append_literal(struct text *pattern, struct slice bytes);

#endif
