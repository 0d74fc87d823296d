/* A salvage of nodes that stopped in the middle of a transaction (R78-R80). */
#include "base/hash.h"
#include "tests/scenario/chain/lib/world_multi.h"
#include "tests/scenario/salvage/salvaged.h"
#include "tests/scenario/transaction/attempt.h"

enum { MAP_STORED_US = 1500000 };

/* One message or one batch. False: nothing was left to move. */
static bool take_step(void)
{
    world_flush(world);
    if (world_step_message(world))
        return true;
    for (uint32_t node = 1; node <= 4; node++) {
        if (world->nodes[node].tokens_count > 0) {
            world_complete_store(world, node);
            return true;
        }
    }
    return false;
}

/* After each step of the commit, any replica of each chain shows all of it or none; all, once the
 * client has its answer. */
static void assert_atomic(struct attempt *attempt)
{
    static const char *const choices[] = {"1234", "13", "14", "23", "24"};
    struct text before = {0};
    struct text after = {0};
    world_advance(world, MAP_STORED_US);
    text_append(&before, "%s", salvaged("1234"));
    expect(prepare(attempt), ERR_OK);
    uint64_t request = commit(attempt);
    do {
        for (size_t i = 0; i < ARRAY_COUNT(choices); i++) {
            const char *found = salvaged(choices[i]);
            if (world_reply(world, request) == NULL && strcmp(found, text_cstr(&before)) == 0)
                continue;
            if (after.length == 0)
                text_append(&after, "%s", found);
            ck_assert_str_eq(found, text_cstr(&after));
        }
    } while (take_step());
    expect(request, ERR_OK);
    assert_finished();
    ck_assert_str_eq(salvaged("1234"), text_cstr(&after));
    ck_assert_str_ne(text_cstr(&before), text_cstr(&after));
    text_release(&before);
    text_release(&after);
}

static struct attempt *put_and_delete(void)
{
    struct attempt *attempt = put_both("new");
    add(attempt, WIRE_ACTION_DELETE, home_key_2, NULL);
    add(attempt, WIRE_ACTION_DELETE, other_key_2, NULL);
    return attempt;
}

START_TEST(a_transaction_comes_out_whole_or_not_at_all)
{
    take_snapshot();
    assert_atomic(put_and_delete());
}
END_TEST

START_TEST(what_a_transaction_replaces_becomes_a_version)
{
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    assert_atomic(put_and_delete());
    assert_atomic(put_both("newer"));
}
END_TEST

START_TEST(a_deletion_by_id_uncovers_the_version_before)
{
    world->versioning = WIRE_VERSIONING_ON;
    push_map();
    uint64_t request = plain_put(other_key, "second");
    expect(request, ERR_OK);
    struct origin id = world_reply(world, request)->u.updated.version;
    struct attempt *attempt = attempt_new();
    add(attempt, WIRE_ACTION_PUT, home_key, "new");
    struct wire_txn_part *part = add(attempt, WIRE_ACTION_DELETE, other_key, NULL);
    part->condition = WIRE_CONDITION_THAT;
    part->match = id;
    assert_atomic(attempt);
}
END_TEST

START_TEST(a_completion_finds_its_parts)
{
    uint8_t choice[WIRE_CHOICE_BYTES];
    expect(world_open(world, OTHER, other_key, 9), ERR_OK);
    expect(world_part(world, OTHER, other_key, 9, 1, 90, "parts"), ERR_OK);
    wire_choice_encode(&(struct wire_choice){.number = 1}, choice);
    struct attempt *attempt = attempt_new();
    add(attempt, WIRE_ACTION_PUT, home_key, "new");
    struct wire_txn_part *part = add(attempt, WIRE_ACTION_COMPLETE, other_key, NULL);
    attempt->payloads[1] = slice_of(choice, sizeof choice);
    part->checksum = checksum_bytes(attempt->payloads[1]);
    part->multi.low = 9;
    part->part = 1;
    assert_atomic(attempt);
    ck_assert_ptr_nonnull(strstr(salvaged("1234"), "=parts"));
}
END_TEST

START_TEST(without_its_home_a_prepared_put_is_set_aside)
{
    char word[32];
    world_advance(world, MAP_STORED_US);
    expect(prepare(put_both("new")), ERR_OK);
    const char *found = salvaged("34");
    ck_assert_ptr_nonnull(strstr(found, text_format(word, sizeof word, "aside:%s=new", other_key)));
    ck_assert_ptr_nonnull(strstr(found, text_format(word, sizeof word, "doubt:%s", other_key)));
    ck_assert_ptr_nonnull(strstr(found, text_format(word, sizeof word, " %s=old", other_key)));
}
END_TEST

int main(void)
{
    const TTest *tests[] = {
        a_transaction_comes_out_whole_or_not_at_all,  what_a_transaction_replaces_becomes_a_version,
        a_deletion_by_id_uncovers_the_version_before, a_completion_finds_its_parts,
        without_its_home_a_prepared_put_is_set_aside,
    };
    return fixture_run("salvage_transactions", tests, ARRAY_COUNT(tests), attempts_set_up);
}
