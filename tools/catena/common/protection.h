/* Object lock as people write and read it. */
#ifndef CATENA_TOOLS_CATENA_PROTECTION_H
#define CATENA_TOOLS_CATENA_PROTECTION_H

#include <time.h>

#include "tools/catena/common/cli.h"
#include "tools/shared/json.h"

/* A time in UTC: 2040-01-31, or 2040-01-31T12:00:00Z. */
bool protection_parse_date(const char *text, time_t *ret_time);
/* A period of a fixed length, with its unit: 30s, 15m, 12h or 365d. */
bool protection_parse_seconds(const char *text, uint32_t *ret_seconds);

/* The parsers are pure, and return what is wrong (a constant), or NULL. */

/* "none", or MODE:UNTIL, with a period from now_ms on ("90m", "30d", "7y") or a time in UTC
 * ("2040-01-31", "2040-01-31T12:00:00Z"). Leaves the legal hold as it is. */
const char *protection_parse(const char *text, uint64_t now_ms,
                             struct catena_protection *protection);
/* UNTIL alone. */
const char *protection_parse_until(const char *text, uint64_t now_ms, uint64_t *ret_until_ms);
/* A bucket's default: "none", or MODE:PERIOD in days or years. */
const char *protection_parse_default(const char *text, struct catena_object_lock *ret_lock);

/* Of a bucket; in a cluster that is too old for it, it is off. Connected. */
enum catena_status protection_of_bucket(struct cli *cli, const char *bucket,
                                        struct catena_object_lock *ret_lock);

/* Words on standard output, without the end of the line. */
void protection_print_retention(const struct catena_protection *protection);
void protection_print_default(const struct catena_object_lock *lock);
/* Members of the object that is open. */
void protection_json(struct json *json, const struct catena_protection *protection);
void protection_json_default(struct json *json, const struct catena_object_lock *lock);
/* The line of `status` about the committed time (R55), if there is one. */
void protection_print_time(uint64_t time_ms);

/* What a copy with the protection `held` should get if its source has `wanted`. A retention that
 * binds the copy is only made stricter; may_bypass: governance mode does not bind. Pure. */
struct catena_protection protection_follow(struct catena_protection wanted,
                                           struct catena_protection held, bool may_bypass,
                                           uint64_t now_ms);

#endif
