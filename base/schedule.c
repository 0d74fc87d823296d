#include "base/schedule.h"

#include "base/date.h"
#include "base/snapshot_name.h"

enum { SUFFIX_BYTES = sizeof "-YYYYMMDD-HHMMSS" - 1, DAY_S = 86400 };

_Static_assert(BOUND_SCHEDULE_NAME_BYTES + SUFFIX_BYTES <= BOUND_SNAPSHOT_NAME_BYTES,
               "the name of a scheduled snapshot fits");

const char *schedule_problem(const struct schedule *schedule)
{
    if (memchr(schedule->name, 0, sizeof schedule->name) == NULL ||
        !snapshot_name_is_valid(slice_of_text(schedule->name)))
        return "a schedule name has 1 to 24 characters: a-z, 0-9, and single hyphens between them";
    if (schedule->every_s == 0)
        return "the period of a schedule is at least one second";
    if (schedule->keep == 0)
        return "a schedule keeps at least one snapshot";
    if (schedule->lock_s / DAY_S >= BOUND_RETENTION_DAYS)
        return "a schedule locks its snapshots for less than 100 years";
    return NULL;
}

char *schedule_format(const struct schedule *schedule, char line[SCHEDULE_LINE_SIZE])
{
    return text_format(line, SCHEDULE_LINE_SIZE, "%s every=%us keep=%u lock=%us\n", schedule->name,
                       schedule->every_s, schedule->keep, schedule->lock_s);
}

static void skip(struct slice *rest, size_t length)
{
    *rest = slice_of(rest->data + length, rest->length - length);
}

static bool take_text(struct slice *rest, const char *text)
{
    size_t length = strlen(text);
    if (rest->length < length || memcmp(rest->data, text, length) != 0)
        return false;
    skip(rest, length);
    return true;
}

static bool take_number(struct slice *rest, uint32_t *ret_number)
{
    size_t before = rest->length;
    uint64_t number = 0;
    for (; rest->length > 0 && rest->data[0] >= '0' && rest->data[0] <= '9'; skip(rest, 1)) {
        number = number * 10 + (uint64_t)(rest->data[0] - '0');
        if (number > UINT32_MAX)
            return false;
    }
    *ret_number = (uint32_t)number;
    return rest->length < before;
}

bool schedule_next(struct slice *rest, struct schedule *ret_schedule)
{
    *ret_schedule = (struct schedule){0};
    for (size_t i = 0; i < BOUND_SCHEDULE_NAME_BYTES && rest->length > 0 && rest->data[0] > ' ';
         i++) {
        ret_schedule->name[i] = (char)rest->data[0];
        skip(rest, 1);
    }
    return take_text(rest, " every=") && take_number(rest, &ret_schedule->every_s) &&
           take_text(rest, "s keep=") && take_number(rest, &ret_schedule->keep) &&
           take_text(rest, " lock=") && take_number(rest, &ret_schedule->lock_s) &&
           take_text(rest, "s\n") && schedule_problem(ret_schedule) == NULL;
}

uint64_t schedule_period_ms(const struct schedule *schedule, uint64_t now_ms)
{
    return now_ms - now_ms % ((uint64_t)schedule->every_s * 1000);
}

char *schedule_snapshot_name(const struct schedule *schedule, uint64_t now_ms,
                             char name[BOUND_SNAPSHOT_NAME_BYTES + 1])
{
    struct date date = date_of(schedule_period_ms(schedule, now_ms));
    return text_format(name, BOUND_SNAPSHOT_NAME_BYTES + 1, "%s-%04u%02u%02u-%02u%02u%02u",
                       schedule->name, date.year % 10000, date.month, date.day, date.hour,
                       date.minute, date.second);
}

bool schedule_has_named(const struct schedule *schedule, const char *name)
{
    size_t length = strlen(schedule->name);
    return strlen(name) == length + SUFFIX_BYTES && memcmp(name, schedule->name, length) == 0;
}
