/* R68: only work that the disk completes excuses a wait. */
#include "base/store/value_log/disk_meter.h"

#include <stdbool.h>

#include "tests/unit/base/suite.h"

static struct disk_meter meter;
static uint64_t now_us;

/* Five seconds of accesses, one after the other, on a disk that was idle. */
static void work(uint64_t each_us, uint64_t bytes)
{
    meter = (struct disk_meter){0};
    for (now_us = 100000000; now_us < 105000000; now_us += each_us)
        disk_meter_add(&meter, now_us, now_us + each_us, bytes);
}

static void expect_report(uint64_t wait_ms, uint64_t reported_ms, bool has_latency)
{
    uint64_t batch_us = 200000;
    disk_meter_discount(&meter, now_us, &wait_ms, &batch_us);
    ck_assert_uint_eq(wait_ms, reported_ms);
    ck_assert_uint_eq(batch_us, has_latency ? 200000 : 0);
}

START_TEST(a_disk_that_seeks_or_streams_is_late_but_not_stalled)
{
    work(12000, 4096);
    expect_report(3000, 400, false);
    expect_report(20, 20, false);
    work(100000, 8 << 20);
    expect_report(3000, 400, false);
    work(100000, 1 << 20);
    expect_report(3000, 400, false);
}
END_TEST

START_TEST(a_busy_disk_that_stops_is_stalled_a_second_later)
{
    work(8000, 4096);
    now_us += 1000000;
    expect_report(3000, 1000, true);
}
END_TEST

START_TEST(a_wait_behind_a_run_of_reads_is_no_stall)
{
    work(800000, 1 << 20);
    for (int i = 0; i < 5; i++, now_us += 800000) {
        disk_meter_requested(&meter, 8 << 20);
        disk_meter_add(&meter, now_us, now_us + 10, 1 << 20);
        disk_meter_add(&meter, now_us, now_us + 800000, 1 << 20);
    }
    expect_report(3000, 400, false);
    for (int i = 0; i < 5; i++, now_us += 800000)
        disk_meter_add(&meter, now_us, now_us + 800000, 1 << 20);
    expect_report(3000, 3000, true);
}
END_TEST

START_TEST(a_disk_that_crawls_is_not_busy)
{
    work(500000, 1 << 20);
    expect_report(3000, 3000, true);
}
END_TEST

START_TEST(reads_from_the_page_cache_excuse_nothing)
{
    work(200, 1 << 20);
    expect_report(3000, 3000, true);
}
END_TEST

START_TEST(a_busy_disk_does_not_hide_a_hung_one_for_ever)
{
    work(8000, 4096);
    expect_report(10000, 10000, true);
}
END_TEST

/* So many heartbeats, 100 ms apart, with so many bytes written before each. */
static void write_for(unsigned beats, uint64_t bytes, bool has_caught_up)
{
    for (unsigned i = 0; i < beats; i++) {
        now_us += 100000;
        disk_meter_written(&meter, now_us, meter.written_bytes + bytes, has_caught_up);
    }
}

START_TEST(a_large_write_gets_the_time_that_a_slow_disk_needs)
{
    work(200, 0);
    write_for(200, 4096, true);
    expect_report(3000, 3000, true);
    write_for(1, 12000000, true);
    write_for(29, 0, false);
    expect_report(3000, 400, false);
    write_for(10, 0, false);
    expect_report(4000, 1000, true);
}
END_TEST

START_TEST(a_fast_disk_that_stops_under_load_is_soon_stalled)
{
    work(200, 0);
    write_for(300, 50000000, true);
    write_for(12, 0, false);
    uint64_t wait_ms = 1200;
    uint64_t batch_us = 0;
    disk_meter_discount(&meter, now_us, &wait_ms, &batch_us);
    ck_assert_uint_ge(wait_ms, 1000);
}
END_TEST

SUITE_MAIN("disk_meter", a_disk_that_seeks_or_streams_is_late_but_not_stalled,
           a_busy_disk_that_stops_is_stalled_a_second_later, a_disk_that_crawls_is_not_busy,
           a_wait_behind_a_run_of_reads_is_no_stall, reads_from_the_page_cache_excuse_nothing,
           a_busy_disk_does_not_hide_a_hung_one_for_ever,
           a_large_write_gets_the_time_that_a_slow_disk_needs,
           a_fast_disk_that_stops_under_load_is_soon_stalled)
