#include "tools/gateway/admin/trend.h"

#include <inttypes.h>
#include <stdlib.h>

#include "tools/gateway/text/encode.h"

enum {
    HOUR_MS = 3600 * 1000,
    DAY_MS = 24 * HOUR_MS,
    OLD_STEP_MS = 6 * HOUR_MS,
    GROWTH_MS = 7 * DAY_MS
};

/* Small enough for the growth per day to fit into 63 bits. */
#define BYTES_MAX (UINT64_C(1) << 58)

_Static_assert(DAY_MS / TREND_STEP_MS + TREND_DAYS * (DAY_MS / OLD_STEP_MS) + 2 <=
                   TREND_SAMPLES_MAX,
               "there is room for a sample in every step");

static bool is_known(struct trend_sample sample)
{
    return sample.usable_bytes > 0 && sample.usable_bytes < BYTES_MAX &&
           sample.used_bytes < BYTES_MAX;
}

/* Keeps the first sample of each step. */
static bool append(struct trend *trend, struct trend_sample sample, uint64_t step_ms)
{
    if (trend->count > 0 &&
        trend->samples[trend->count - 1].time_ms / step_ms >= sample.time_ms / step_ms)
        return false;
    trend->samples[trend->count++] = sample;
    return true;
}

bool trend_add(struct trend *trend, struct trend_sample now)
{
    size_t count = trend->count;
    if (!is_known(now))
        return false;
    trend->count = 0;
    for (size_t i = 0; i < count && trend->samples[i].time_ms <= now.time_ms; i++) {
        uint64_t age_ms = now.time_ms - trend->samples[i].time_ms;
        if (age_ms / DAY_MS < TREND_DAYS)
            (void)append(trend, trend->samples[i], age_ms <= DAY_MS ? TREND_STEP_MS : OLD_STEP_MS);
    }
    return append(trend, now, TREND_STEP_MS);
}

/* The average over the last week. False: less than an hour of it is known. */
static bool find_growth(const struct trend *trend, struct trend_sample now, int64_t *ret_per_day)
{
    for (size_t i = 0; i < trend->count && is_known(now); i++) {
        struct trend_sample then = trend->samples[i];
        uint64_t age_ms = now.time_ms - then.time_ms;
        if (age_ms < HOUR_MS || age_ms > GROWTH_MS)
            continue;
        *ret_per_day =
            (int64_t)(((double)now.used_bytes - (double)then.used_bytes) * DAY_MS / (double)age_ms);
        return true;
    }
    return false;
}

static void write_sample(struct json *json, struct trend_sample sample)
{
    json_object(json, NULL);
    json_number(json, "time_ms", sample.time_ms);
    json_number(json, "used_bytes", sample.used_bytes);
    json_number(json, "usable_bytes", sample.usable_bytes);
    json_end(json);
}

void trend_write(const struct trend *trend, struct trend_sample now, struct json *json)
{
    int64_t per_day = 0;
    uint64_t left = now.usable_bytes > now.used_bytes ? now.usable_bytes - now.used_bytes : 0;
    json_array(json, "samples");
    for (size_t i = 0; i < trend->count && trend->samples[i].time_ms < now.time_ms; i++)
        write_sample(json, trend->samples[i]);
    if (is_known(now))
        write_sample(json, now);
    json_end(json);
    if (find_growth(trend, now, &per_day))
        json_signed(json, "bytes_per_day", per_day);
    else
        json_text(json, "bytes_per_day", NULL);
    if (per_day > 0)
        json_number(json, "days_until_full", left / (uint64_t)per_day);
    else
        json_text(json, "days_until_full", NULL);
}

void trend_encode(const struct trend *trend, struct text *out)
{
    for (size_t i = 0; i < trend->count; i++)
        text_append(out, "%" PRIu64 " %" PRIu64 " %" PRIu64 "\n", trend->samples[i].time_ms,
                    trend->samples[i].used_bytes, trend->samples[i].usable_bytes);
}

static bool take_number(char **line, uint64_t *ret_number)
{
    return *line != NULL && gw_parse_u64(strsep(line, " "), ret_number);
}

void trend_decode(struct slice bytes, struct trend *trend)
{
    char *copy = gw_copy_bytes(bytes.data, bytes.length);
    char *rest = copy;
    for (char *line = strsep(&rest, "\n"); rest != NULL; line = strsep(&rest, "\n")) {
        struct trend_sample sample = {0};
        if (take_number(&line, &sample.time_ms) && take_number(&line, &sample.used_bytes) &&
            take_number(&line, &sample.usable_bytes) && line == NULL)
            (void)trend_add(trend, sample);
    }
    free(copy);
}
