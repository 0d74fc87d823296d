/* D261: when a silent process is killed. The process is real, and the time is ours. */
#include <signal.h>
#include <sys/wait.h>

#include "tests/unit/base/suite.h"
#include "tools/catena/server/child.h"

static struct child child;
static uint64_t now_ms = 1;

static void start(void)
{
    child_init(&child, LOCAL_GATEWAY);
    words_split(&child.arguments, "/bin/sleep 600", " ");
    child.is_wanted = true;
    (void)child_tend(&child, now_ms, 0);
    ck_assert_int_gt(child.process.pid, 0);
    child.is_ready = true;
}

static void stay_silent(uint64_t ms)
{
    for (uint64_t end_ms = now_ms + ms; now_ms < end_ms;) {
        child_note_probe(&child, false, now_ms);
        uint64_t next_ms = child_tend(&child, now_ms, 0);
        now_ms = next_ms < end_ms ? next_ms : end_ms;
    }
}

/* The signal that has ended it. A SIGKILL that was sent before wins over our SIGTERM. */
static int end(void)
{
    int status = 0;
    (void)kill(child.process.pid, SIGTERM);
    ck_assert_int_eq(waitpid(child.process.pid, &status, 0), child.process.pid);
    child_exited(&child, status, now_ms);
    child_release(&child);
    return WTERMSIG(status);
}

START_TEST(a_minute_of_silence_ends_it)
{
    start();
    stay_silent(61000);
    ck_assert_int_eq(end(), SIGKILL);
}
END_TEST

START_TEST(an_answer_starts_the_minute_again)
{
    start();
    stay_silent(59000);
    child_note_probe(&child, true, now_ms);
    stay_silent(59000);
    ck_assert_int_eq(end(), SIGTERM);
}
END_TEST

START_TEST(pauses_of_the_server_do_not_count)
{
    start();
    stay_silent(1000);
    now_ms += 3600000;
    for (int i = 0; i < 50; i++) {
        stay_silent(1000);
        now_ms += 2000;
    }
    ck_assert_int_eq(end(), SIGTERM);
}
END_TEST

SUITE_MAIN("server_child", a_minute_of_silence_ends_it, an_answer_starts_the_minute_again,
           pauses_of_the_server_do_not_count)
