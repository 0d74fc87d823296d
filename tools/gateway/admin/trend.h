/* The history of the cluster's capacity: a sample every ten minutes for a day, then every six hours
 * for 90 days. Pure. */
#ifndef CATENA_TOOLS_GATEWAY_ADMIN_TREND_H
#define CATENA_TOOLS_GATEWAY_ADMIN_TREND_H

#include "base/text.h"
#include "tools/shared/json.h"

enum { TREND_STEP_MS = 10 * 60 * 1000, TREND_DAYS = 90, TREND_SAMPLES_MAX = 512 };

struct trend_sample {
    uint64_t time_ms;
    uint64_t used_bytes;
    uint64_t usable_bytes; /* 0: the sample is unknown */
};

struct trend {
    struct trend_sample samples[TREND_SAMPLES_MAX]; /* oldest first */
    size_t count;
};

/* True if the sample was kept. Samples with a later time go: the clock was set back. */
bool trend_add(struct trend *trend, struct trend_sample now);
/* The members of /capacity, with `now` as the last sample. */
void trend_write(const struct trend *trend, struct trend_sample now, struct json *json);
/* One line of three numbers for each sample. Decoding skips other lines. */
void trend_encode(const struct trend *trend, struct text *out);
void trend_decode(struct slice bytes, struct trend *trend);

#endif
