/* Finding a piece of an object in a node's files, and flipping a bit of it. */
#include <check.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/buf.h"
#include "tools/chaos/nemesis/corruption.h"
#include "tools/chaos/workload/value.h"

enum { BYTES = CORRUPTION_CHUNK_BYTES + 5000 };

/* The offsets move the piece across the edge of the blocks in which files are read. */
START_TEST(one_bit_of_the_named_chunk_flips_wherever_it_lies)
{
    char dir[] = "/tmp/chaos-corruption-XXXXXX";
    char path[64];
    const struct probe object = probe_new("bucket", "key", BYTES);
    const struct piece first = {&object, PIECE_CHUNK, 0};
    const struct piece second = {&object, PIECE_CHUNK, CORRUPTION_CHUNK_BYTES};
    const struct piece in_table = {&object, PIECE_RECORD, 0};
    uint8_t *bytes = mem_alloc(BYTES);
    uint8_t *after = mem_alloc(BYTES);
    value_fill(object.value, bytes, BYTES);
    ck_assert(mkdtemp(dir) != NULL);
    int fd = open(text_format(path, sizeof path, "%s/1.seg", dir), O_RDWR | O_CREAT, 0600);
    for (off_t at = (1 << 20) - 1040; at <= (1 << 20) - 1000; at += 8) {
        int flipped = 0;
        ck_assert(ftruncate(fd, 0) == 0 && pwrite(fd, bytes, BYTES, at) == BYTES);
        ck_assert_uint_eq(piece_search(&in_table, dir, true), 0);
        ck_assert_uint_eq(piece_search(&first, dir, false), 1);
        ck_assert_uint_eq(piece_search(&first, dir, true), 1);
        ck_assert_uint_eq(piece_search(&first, dir, false), 0);
        ck_assert_uint_eq(piece_search(&second, dir, false), 1);
        ck_assert(pread(fd, after, BYTES, at) == BYTES);
        for (size_t i = 0; i < BYTES; i++)
            flipped += __builtin_popcount(bytes[i] ^ after[i]);
        ck_assert_int_eq(flipped, 1);
    }
    ck_assert(close(fd) == 0 && unlink(path) == 0 && rmdir(dir) == 0);
    mem_free(bytes);
    mem_free(after);
}

int main(void)
{
    Suite *suite = suite_create("chaos_corruption");
    TCase *tcase = tcase_create("all");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, one_bit_of_the_named_chunk_flips_wherever_it_lies);
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
