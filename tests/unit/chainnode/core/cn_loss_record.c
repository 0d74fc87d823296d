/* R144: a loss record that is too large loses precision, and never a lost key. */
#include "base/text.h"
#include "chainnode/core/format/gap_log.h"
#include "chainnode/core/format/gaps.h"
#include "chainnode/core/format/loss_record.h"
#include "chainnode/core/format/rows_codec.h"
#include "tests/unit/base/suite.h"

/* The bounds of MANY ranges have more bytes than a record may. */
enum { CHAIN = 3, BUCKET = 1, NAME_BYTES = 1000, MANY = 40 };

static struct cn_key key_of(unsigned number)
{
    char name[NAME_BYTES + 1];
    return cn_key_object(CHAIN, BUCKET,
                         slice_of_text(text_format(name, sizeof name, "%0*u", NAME_BYTES, number)));
}

/* It has the key with this number, and not the next one. */
static void add_range(struct cn_gaps *gaps, unsigned family, unsigned number)
{
    const struct cn_key from = key_of(number);
    const struct cn_key to = key_of(number + 1);
    cn_gaps_add(gaps, family, cn_key_slice(&from), cn_key_slice(&to), true);
}

static bool is_lost(const struct cn_losses *losses, unsigned family, unsigned number)
{
    const struct cn_key key = key_of(number);
    for (uint32_t i = 0; i < losses->count; i++)
        if (cn_gaps_find(&losses->items[i].ranges, family, cn_key_slice(&key)) != NULL)
            return true;
    return false;
}

/* Replaces the losses by what a replica reads from their entry. */
static void store(struct cn_losses *losses)
{
    struct cn_loss_entry entry;
    struct buf *payload = cn_loss_entry_encode(losses, &(struct content_sum){0}, NULL);
    cn_losses_release(losses);
    ck_assert(cn_loss_entry_decode(buf_slice(payload), &entry));
    ck_assert(cn_losses_decode(CHAIN, entry.record, losses));
    buf_unref(payload);
}

START_TEST(names_go_first_and_then_the_key_log)
{
    for (unsigned changes = 1; changes <= 2 * MANY; changes += 2 * MANY - 1) {
        struct cn_losses losses = {0};
        struct cn_loss *loss = cn_losses_add(&losses);
        add_range(&loss->ranges, CN_FAMILY_OBJECTS, 0);
        add_range(&loss->ranges, CN_FAMILY_OBJECTS, 2);
        for (unsigned i = 0; i < MANY; i++)
            add_range(&loss->names, CN_FAMILY_OBJECTS, i);
        cn_gap_log_begin(&loss->log, (struct origin){1, 1});
        for (unsigned i = 0; i < changes; i++) {
            const struct cn_key key = key_of(i);
            cn_gap_log_add_change(&loss->log, CN_FAMILY_OBJECTS, cn_key_slice(&key), 2 + i, true);
        }
        store(&losses);
        ck_assert_uint_eq(losses.items->names.count, 0);
        /* A part of the log would pass an outdated record as current. */
        ck_assert(cn_gap_log_reaches(&losses.items->log, (struct origin){1, 1}) == (changes == 1));
        for (unsigned i = 0; i < 4; i++)
            ck_assert(is_lost(&losses, CN_FAMILY_OBJECTS, i) == (i % 2 == 0));
        cn_losses_release(&losses);
    }
}
END_TEST

START_TEST(merged_ranges_keep_every_key_in_its_family)
{
    enum { RANGES = (2 * MANY) + 1, OTHERS = 1000 };
    struct cn_losses losses = {0};
    struct cn_loss *loss = cn_losses_add(&losses);
    for (unsigned i = 0; i < RANGES; i++) {
        unsigned number = 2 * (i * 50 % RANGES); /* each once, in no order */
        add_range(&loss->ranges, CN_FAMILY_OBJECTS, number);
        add_range(&loss->ranges, CN_FAMILY_MULTI, OTHERS + number);
    }
    store(&losses);
    for (unsigned i = 0; i < RANGES; i++) {
        ck_assert(is_lost(&losses, CN_FAMILY_OBJECTS, 2 * i));
        ck_assert(is_lost(&losses, CN_FAMILY_MULTI, OTHERS + (2 * i)));
    }
    ck_assert(!is_lost(&losses, CN_FAMILY_OBJECTS, 2 * RANGES));
    ck_assert(!is_lost(&losses, CN_FAMILY_MULTI, OTHERS - 1));
    cn_losses_release(&losses);
}
END_TEST

START_TEST(merged_losses_are_open_and_tainted_if_one_of_them_is)
{
    for (unsigned odd_one = 0; odd_one <= 2; odd_one++) {
        struct cn_losses losses = {0};
        for (unsigned i = 0; i < MANY; i++) {
            struct cn_loss *loss = cn_losses_add(&losses);
            add_range(&loss->ranges, CN_FAMILY_OBJECTS, 2 * i);
            loss->missing.rows = 1;
            loss->is_tainted = i == odd_one;
            loss->given_up = i == odd_one ? (struct origin){0} : (struct origin){1, 1 + i};
        }
        store(&losses);
        ck_assert_uint_lt(losses.count, MANY - 2);
        ck_assert_uint_eq(losses.items->missing.rows, MANY - losses.count + 1);
        for (uint32_t i = 0; i < losses.count; i++) {
            ck_assert(origin_is_none(losses.items[i].given_up) == (i == 0));
            ck_assert(losses.items[i].is_tainted == (i == 0));
        }
        for (unsigned i = 0; i < MANY; i++)
            ck_assert(is_lost(&losses, CN_FAMILY_OBJECTS, 2 * i));
        cn_losses_release(&losses);
    }
}
END_TEST

SUITE_MAIN("cn_loss_record", names_go_first_and_then_the_key_log,
           merged_ranges_keep_every_key_in_its_family,
           merged_losses_are_open_and_tainted_if_one_of_them_is)
