/* A daemon gives free memory back to the kernel (D271). */
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/daemon/daemon.h"
#include "tests/unit/base/suite.h"

static atomic_uint waits;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): glibc's and the linker's
 */
void *__libc_malloc(size_t bytes); /* glibc's heap, also under a sanitizer */
void __libc_free(void *block);
int __real_sigtimedwait(const sigset_t *set, siginfo_t *info, const struct timespec *timeout);
int __wrap_sigtimedwait(const sigset_t *set, siginfo_t *info, const struct timespec *timeout);

/* The first wait ends at once. */
int __wrap_sigtimedwait(const sigset_t *set, siginfo_t *info, const struct timespec *timeout)
{
    return __real_sigtimedwait(set, info, waits++ == 0 ? &(struct timespec){0} : timeout);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

static bool is_resident(char *address)
{
    unsigned char state = 0;
    size_t page_bytes = (size_t)sysconf(_SC_PAGESIZE);
    ck_assert_int_eq(mincore(address - ((uintptr_t)address % page_bytes), 1, &state), 0);
    return (state & 1) != 0;
}

START_TEST(free_pages_below_a_block_in_use_are_given_back)
{
    enum { BLOCKS = 64, BLOCK_BYTES = 65536 };
    char *blocks[BLOCKS];
    for (unsigned i = 0; i < BLOCKS; i++)
        blocks[i] = memset(__libc_malloc(BLOCK_BYTES), 1, BLOCK_BYTES);
    for (unsigned i = 0; i + 1 < BLOCKS; i++)
        __libc_free(blocks[i]);
    ck_assert(is_resident(blocks[BLOCKS / 2]));

    atomic_bool asked = false;
    struct daemon_stop stop;
    daemon_stop_start(&stop, &asked);
    while (waits < 2)
        (void)sched_yield();
    ck_assert(!is_resident(blocks[BLOCKS / 2]));
    ck_assert(!asked);
    daemon_stop_end(&stop);
    __libc_free(blocks[BLOCKS - 1]);
}
END_TEST

SUITE_MAIN("daemon_trim", free_pages_below_a_block_in_use_are_given_back)
