#include <sys/stat.h>

#include "base/secret_mode.h"
#include "tests/unit/base/suite.h"

START_TEST(the_group_may_read_a_secret_that_was_handed_over)
{
    ck_assert(secret_mode_is_safe(S_IFREG | 0600, true));
    ck_assert(secret_mode_is_safe(S_IFREG | 0440, true));
    ck_assert(secret_mode_is_safe(S_IFREG | 0440, false));
    ck_assert(secret_mode_is_safe(S_IFREG | 0640, false));
    ck_assert(!secret_mode_is_safe(S_IFREG | 0640, true));
}
END_TEST

START_TEST(any_other_access_is_refused)
{
    for (unsigned mode = 0; mode <= 0777; mode++)
        if ((mode & (S_IWGRP | S_IXGRP | S_IRWXO)) != 0)
            ck_assert(!secret_mode_is_safe(mode, true) && !secret_mode_is_safe(mode, false));
}
END_TEST

SUITE_MAIN("secret_mode", the_group_may_read_a_secret_that_was_handed_over,
           any_other_access_is_refused)
