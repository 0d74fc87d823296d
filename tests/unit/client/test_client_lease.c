#include "base/system/clock.h"
#include "client/io/locks/lease.h"
#include "tests/unit/base/suite.h"

/* The holder learns of the end of its lease when the renewal in flight times out. */
START_TEST(a_call_ends_within_the_lease_although_ntp_slows_the_engine_by_a_tenth)
{
    enum { TTL_MS = 600000 };
    struct lease lease;
    lease_init(&lease, NULL, TTL_MS);
    lease_begin(&lease, clock_boot_us());
    uint64_t deadline_us = lease_deadline_us(&lease);
    uint64_t lasts_ms = (deadline_us - engine_now_us()) / 1000 * 10 / 9;
    ck_assert_uint_lt(lasts_ms, TTL_MS);
    ck_assert_uint_gt(lasts_ms, TTL_MS / 2);
    lease_release(&lease);
}
END_TEST

SUITE_MAIN("client_lease", a_call_ends_within_the_lease_although_ntp_slows_the_engine_by_a_tenth)
