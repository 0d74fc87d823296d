#include "tools/catena/common/pool.h"

#include <unistd.h>

#include "tests/unit/base/suite.h"

static const struct cli cli = {.is_quiet = true, .timeout_ms = 60000};

static void stop_pool(const struct cli *unused, void *pool)
{
    (void)unused;
    pool_stop(pool);
}

/* The report stops the pool when pool_enter() has looked for room once. */
static bool enters(struct pool *pool, uint64_t weight)
{
    pool_report(pool, stop_pool, pool);
    bool is_in = pool_enter(pool, weight);
    pool->is_stopped = false;
    return is_in;
}

static void leave_and_close(struct pool *pool, uint64_t first, uint64_t second)
{
    pool_leave(pool, first);
    pool_leave(pool, second);
    pool_close(pool);
    ck_assert_uint_eq(pool->weight, 0);
}

START_TEST(count_is_bounded)
{
    struct pool pool;
    pool_open(&pool, &(struct pool_setup){.cli = &cli, .count_max = 2});
    ck_assert(enters(&pool, 1));
    ck_assert(enters(&pool, 1));
    ck_assert(!enters(&pool, 1));
    pool_leave(&pool, 1);
    ck_assert(enters(&pool, 1));
    leave_and_close(&pool, 1, 1);
}
END_TEST

START_TEST(bytes_are_bounded)
{
    struct pool pool;
    pool_open(&pool, &(struct pool_setup){.cli = &cli, .weight_max = 10});
    ck_assert(enters(&pool, 6));
    ck_assert(!enters(&pool, 6));
    ck_assert(enters(&pool, 4));
    pool_leave(&pool, 6);
    ck_assert(enters(&pool, 6));
    leave_and_close(&pool, 4, 6);
}
END_TEST

START_TEST(piece_larger_than_the_pool_goes_alone)
{
    struct pool pool;
    pool_open(&pool, &(struct pool_setup){.cli = &cli, .weight_max = 10});
    ck_assert(enters(&pool, 100));
    ck_assert(!enters(&pool, 0));
    pool_leave(&pool, 100);
    ck_assert(!pool_wait(&pool));
    pool_close(&pool);
}
END_TEST

struct tally {
    struct pool pool;
    pthread_t main;
    unsigned printed;
    atomic_uint closed;
};

static void *open_local(void *context)
{
    return context;
}

static void close_local(void *local)
{
    ((struct tally *)local)->closed++;
}

static void print(const struct cli *unused, void *report)
{
    struct tally *tally = report;
    (void)unused;
    tally->printed += pthread_equal(pthread_self(), tally->main) != 0;
}

static void report(void *task)
{
    pool_report(task, print, pool_local());
}

static void continue_in_another(void *task)
{
    pool_add(task, report, task);
}

START_TEST(all_tasks_run_and_the_main_thread_prints_their_reports)
{
    struct tally tally = {.main = pthread_self()};
    pool_open(&tally.pool, &(struct pool_setup){.cli = &cli,
                                                .threads = 3,
                                                .count_max = 8,
                                                .context = &tally,
                                                .open = open_local,
                                                .close = close_local});
    for (unsigned i = 0; i < 1000; i++) {
        ck_assert(pool_enter(&tally.pool, 1));
        pool_run(&tally.pool, 1, continue_in_another, &tally.pool);
    }
    pool_stop(&tally.pool);
    ck_assert(!pool_enter(&tally.pool, 0));
    pool_close(&tally.pool);
    ck_assert_uint_eq(tally.printed, 1000);
    ck_assert_uint_eq(tally.closed, 3);
    ck_assert_uint_eq(tally.pool.weight, 0);
}
END_TEST

START_TEST(races_are_counted_and_outages_are_timed)
{
    struct pool pool;
    struct cli hasty = {.timeout_ms = 1};
    struct pool_retry retry = {0};
    pool_open(&pool, &(struct pool_setup){.cli = &cli});
    for (unsigned i = 1; i < POOL_RACES_MAX; i++)
        ck_assert(pool_retry(&pool, &retry, false));
    ck_assert(!pool_retry(&pool, &retry, false));
    ck_assert(pool_retry(&pool, &retry, true));
    pool.setup.cli = &hasty;
    ck_assert(!pool_retry(&pool, &retry, true));
    pool.setup.is_patient = true;
    ck_assert(pool_retry(&pool, &retry, true));
    pool_stop(&pool);
    ck_assert(!pool_retry(&pool, &retry, true));
    pool_close(&pool);
}
END_TEST

/* What a terminal of unknown width gets after a minute. */
static void draw(uint64_t done, uint64_t total, char *out, size_t size)
{
    char title[200] = {0};
    int ends[2];
    memset(title, 't', sizeof title - 1);
    struct progress progress = {.what = title, .is_shown = true, .began_ms = clock_ms() - 60000};
    int usual = dup(STDERR_FILENO);
    ck_assert(usual >= 0 && pipe(ends) == 0 && dup2(ends[1], STDERR_FILENO) >= 0);
    progress_update(&progress, done, total, 7);
    ck_assert(dup2(usual, STDERR_FILENO) >= 0 && close(usual) == 0 && close(ends[1]) == 0);
    ssize_t length = read(ends[0], out, size - 1);
    ck_assert(length > 0 && close(ends[0]) == 0);
    out[length] = '\0';
    ck_assert_uint_lt(strlen(out), strlen("\r\033[K") + 80);
}

START_TEST(progress_fits_one_line)
{
    char line[512];
    draw(1u << 20, 4u << 20, line, sizeof line);
    ck_assert_ptr_nonnull(strstr(line, "t  [######..................]  25%  7 files  1.0 MiB  "));
    ck_assert_ptr_nonnull(strstr(line, " left"));
    draw(5u << 20, 4u << 20, line, sizeof line); /* a file has grown */
    ck_assert(strstr(line, "#] 100%") != NULL && strstr(line, " left") == NULL);
    draw(1u << 20, PROGRESS_UNKNOWN, line, sizeof line);
    ck_assert_ptr_nonnull(strstr(line, "t  7 files  1.0 MiB  "));
}
END_TEST

SUITE_MAIN("cli_pool", count_is_bounded, bytes_are_bounded, piece_larger_than_the_pool_goes_alone,
           all_tasks_run_and_the_main_thread_prints_their_reports,
           races_are_counted_and_outages_are_timed, progress_fits_one_line)
