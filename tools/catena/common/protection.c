#include "tools/catena/common/protection.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/bounds.h"
#include "base/system/clock.h"
#include "tools/catena/common/name.h"

enum { DAY_S = 86400, RETAINED_YEARS_MAX = 100, DRIFT_TOLD_MS = 120000 };

static const char *const modes[] = {
    [CATENA_RETENTION_NONE] = "none",
    [CATENA_RETENTION_GOVERNANCE] = "governance",
    [CATENA_RETENTION_COMPLIANCE] = "compliance",
};
static const char no_mode[] = "write governance:30d or compliance:7y, a mode and how long it lasts";
static const char too_long[] = "a retention lasts 100 years at most";

/* Returns what follows the mode and its colon; NULL: there is no mode. */
static const char *parse_mode(const char *text, enum catena_retention *ret_mode)
{
    for (unsigned mode = 0; mode < sizeof modes / sizeof modes[0]; mode++) {
        size_t length = strlen(modes[mode]);
        bool is_none = mode == CATENA_RETENTION_NONE;
        if (strncasecmp(text, modes[mode], length) == 0 && text[length] == (is_none ? '\0' : ':')) {
            *ret_mode = (enum catena_retention)mode;
            return is_none ? "" : text + length + 1;
        }
    }
    return NULL;
}

/* A number without a unit is refused: who means days must not get seconds. */
static bool parse_period(const char *text, const char *units, uint32_t *ret_count, char *ret_unit)
{
    size_t digits = strspn(text, "0123456789");
    if (digits == 0 || digits > 9 || strlen(text) != digits + 1 ||
        strchr(units, text[digits]) == NULL)
        return false;
    *ret_count = (uint32_t)strtoul(text, NULL, 10);
    *ret_unit = text[digits];
    return *ret_count > 0;
}

static time_t after_period(time_t now, uint32_t count, char unit)
{
    struct tm parts = {0};
    if (unit != 'y')
        return now + (time_t)count * (unit == 'd'   ? DAY_S
                                      : unit == 'h' ? 3600
                                      : unit == 'm' ? 60
                                                    : 1);
    (void)gmtime_r(&now, &parts);
    parts.tm_year += (int)count;
    return timegm(&parts);
}

bool protection_parse_date(const char *text, time_t *ret_time)
{
    static const char *const forms[] = {"%F", "%FT%TZ", "%F %TZ"};
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        struct tm parts = {0};
        const char *end = strptime(text, forms[i], &parts);
        if (end == NULL || *end != '\0')
            continue;
        int day = parts.tm_mday;
        *ret_time = timegm(&parts);
        return parts.tm_mday == day; /* February 30 has become a day of March */
    }
    return false;
}

bool protection_parse_seconds(const char *text, uint32_t *ret_seconds)
{
    uint32_t count = 0;
    char unit = 0;
    if (!parse_period(text, "smhd", &count, &unit) || after_period(0, count, unit) > UINT32_MAX)
        return false;
    *ret_seconds = (uint32_t)after_period(0, count, unit);
    return true;
}

const char *protection_parse_until(const char *text, uint64_t now_ms, uint64_t *ret_until_ms)
{
    /* Whole seconds, so that a time that was printed can be given again and shortens nothing. */
    time_t now = (time_t)((now_ms + 999) / 1000);
    time_t until = 0;
    uint32_t count = 0;
    char unit = 0;
    if (parse_period(text, "smhdy", &count, &unit))
        until = after_period(now, count, unit);
    else if (!protection_parse_date(text, &until))
        return "neither a period (12h, 30d, 7y) nor a time in UTC (2040-01-31, "
               "2040-01-31T12:00:00Z)";
    if (until < now)
        return "that time has passed";
    if (until > after_period(now, RETAINED_YEARS_MAX, 'y'))
        return too_long;
    *ret_until_ms = (uint64_t)until * 1000;
    return NULL;
}

const char *protection_parse(const char *text, uint64_t now_ms,
                             struct catena_protection *protection)
{
    const char *rest = parse_mode(text, &protection->mode);
    protection->until_ms = 0;
    if (rest == NULL)
        return no_mode;
    if (protection->mode == CATENA_RETENTION_NONE)
        return NULL;
    return protection_parse_until(rest, now_ms, &protection->until_ms);
}

const char *protection_parse_default(const char *text, struct catena_object_lock *ret_lock)
{
    uint32_t count = 0;
    char unit = 0;
    *ret_lock = (struct catena_object_lock){.is_on = true};
    const char *rest = parse_mode(text, &ret_lock->mode);
    if (rest == NULL)
        return no_mode;
    if (ret_lock->mode == CATENA_RETENTION_NONE)
        return NULL;
    if (!parse_period(rest, "dy", &count, &unit))
        return "a bucket's default is a number of days or years: 30d, 7y";
    *(unit == 'd' ? &ret_lock->days : &ret_lock->years) = count;
    return ret_lock->days > BOUND_RETENTION_DAYS || ret_lock->years > RETAINED_YEARS_MAX ? too_long
                                                                                         : NULL;
}

enum catena_status protection_of_bucket(struct cli *cli, const char *bucket,
                                        struct catena_object_lock *ret_lock)
{
    *ret_lock = (struct catena_object_lock){0};
    enum catena_status status = catena_bucket_object_lock_get(cli->client, bucket, ret_lock);
    return status == CATENA_UNSUPPORTED ? CATENA_OK : status;
}

void protection_print_retention(const struct catena_protection *protection)
{
    char time[SHOW_SIZE];
    (void)fputs(modes[protection->mode], stdout);
    if (protection->mode != CATENA_RETENTION_NONE)
        (void)printf(" until %s", show_time(protection->until_ms, time));
}

void protection_print_default(const struct catena_object_lock *lock)
{
    uint32_t count = lock->years > 0 ? lock->years : lock->days;
    (void)printf("object lock is %s", lock->is_on ? "on" : "off");
    if (lock->is_on)
        (void)printf("; default retention: %s", modes[lock->mode]);
    if (lock->mode != CATENA_RETENTION_NONE)
        (void)printf(" for %" PRIu32 " %s%s", count, lock->years > 0 ? "year" : "day",
                     count == 1 ? "" : "s");
}

void protection_json(struct json *json, const struct catena_protection *protection)
{
    json_text(json, "retention", modes[protection->mode]);
    json_number(json, "until_ms", protection->until_ms);
    json_bool(json, "legal_hold", protection->legal_hold);
}

void protection_json_default(struct json *json, const struct catena_object_lock *lock)
{
    json_bool(json, "object_lock", lock->is_on);
    json_text(json, "retention", modes[lock->mode]);
    json_number(json, "days", lock->days);
    json_number(json, "years", lock->years);
}

void protection_print_time(uint64_t time_ms)
{
    char time[SHOW_SIZE];
    uint64_t here_ms = clock_wall_ms();
    if (time_ms == 0)
        return;
    (void)printf("time     %s (committed time, which decides when retentions end)",
                 show_time(time_ms, time));
    if (here_ms > time_ms + DRIFT_TOLD_MS || time_ms > here_ms + DRIFT_TOLD_MS)
        (void)printf("; this machine has %s", show_time(here_ms, time));
    (void)printf("\n");
}

struct catena_protection protection_follow(struct catena_protection wanted,
                                           struct catena_protection held, bool may_bypass,
                                           uint64_t now_ms)
{
    bool is_active = held.until_ms > now_ms;
    bool binds = is_active && (held.mode == CATENA_RETENTION_COMPLIANCE || !may_bypass);
    if (wanted.until_ms <= now_ms) { /* a past date cannot be set */
        wanted.mode = is_active ? CATENA_RETENTION_NONE : held.mode;
        wanted.until_ms = is_active ? 0 : held.until_ms;
    }
    if (binds && (wanted.mode < held.mode || wanted.until_ms < held.until_ms)) {
        wanted.mode = held.mode;
        wanted.until_ms = held.until_ms;
    }
    return wanted;
}
