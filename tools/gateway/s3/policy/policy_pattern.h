/* Patterns of policies. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_S3_POLICY_PATTERN_H
#define CATENA_TOOLS_GATEWAY_S3_POLICY_PATTERN_H

#include <stdbool.h>

#include "base/text.h"

/* Of the whole text: `*` stands for any bytes, `?` for one character (of UTF-8). */
bool gw_policy_matches(const char *pattern, struct slice text, bool ignores_case);
/* Appends bytes to a pattern so that their `*` and `?` match only themselves. */
void gw_policy_append_literal(struct text *pattern, struct slice bytes);

#endif
