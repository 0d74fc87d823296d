/* The order in which a worker starts. The linker replaces its dials and its loop (--wrap). */
#include "chainnode/io/node.h"
#include "tests/lib/temp_directory.h"
#include "tests/unit/base/suite.h"

static unsigned dials;
static unsigned dials_before_core;
static unsigned corrupt_starts; /* so many of the next starts of the core meet a corrupt block */

__typeof__(transport_dial) __wrap_transport_dial;
__typeof__(cn_core_new) __real_cn_core_new, __wrap_cn_core_new;
__typeof__(node_loop) __wrap_node_loop;

void __wrap_transport_dial(struct transport *transport, const char *address, uint64_t tag,
                           uint32_t timeout_ms)
{
    (void)transport;
    (void)address;
    (void)tag;
    (void)timeout_ms;
    dials++;
}

enum err __wrap_cn_core_new(const struct cn_options *options, uint64_t seed, uint64_t now_us,
                            const struct kv *kv, struct cn_core **ret_core)
{
    dials_before_core = dials;
    if (corrupt_starts > 0) {
        corrupt_starts--;
        return ERR_CORRUPT;
    }
    return __real_cn_core_new(options, seed, now_us, kv, ret_core);
}

void __wrap_node_loop(struct node *node)
{
    (void)node;
}

/* Returns its exit status. */
static int run_node(char *directory)
{
    struct node_settings settings;
    struct text text;
    text_init(&text);
    char *argv[] = {(char *)"catena-node",
                    (char *)"--id=1",
                    (char *)"--listen=127.0.0.1:0",
                    (char *)"--masters=127.0.0.1:1",
                    (char *)"--cluster=aaaaaaaa-aaaa-4aaa-aaaa-aaaaaaaaaaaa",
                    (char *)"--dir",
                    directory};
    enum args_outcome outcome = node_settings_parse(ARRAY_COUNT(argv), argv, &settings, &text);
    ck_assert_msg(outcome == ARGS_RUN, "%s", text_cstr(&text));
    dials = 0;
    int status = node_run(&settings, -1, 0);
    node_settings_release(&settings);
    text_release(&text);
    return status;
}

/* A master that is being restored takes a connection without heartbeats for a sign of other
 * masters, and the core may need long to read or rebuild its store. */
START_TEST(no_master_is_dialed_until_the_core_has_started)
{
    char directory[256];
    temp_directory_make(directory, sizeof directory);
    ck_assert_int_eq(run_node(directory), 0);
    ck_assert_uint_eq(dials_before_core, 0);
    ck_assert_uint_eq(dials, 1);
    temp_directory_remove(directory);
}
END_TEST

START_TEST(a_core_that_meets_a_corrupt_block_gets_one_more_start)
{
    for (unsigned failures = 1; failures <= 2; failures++) {
        char directory[256];
        temp_directory_make(directory, sizeof directory);
        corrupt_starts = failures;
        ck_assert((run_node(directory) == 0) == (failures == 1));
        ck_assert_uint_eq(dials, failures == 1 ? 1 : 0);
        temp_directory_remove(directory);
    }
}
END_TEST

SUITE_MAIN("test_start", no_master_is_dialed_until_the_core_has_started,
           a_core_that_meets_a_corrupt_block_gets_one_more_start)
