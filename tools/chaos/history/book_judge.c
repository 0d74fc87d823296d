#include <stdlib.h>

#include "base/buf.h"
#include "base/hash.h"
#include "base/text.h"
#include "tools/chaos/history/book.h"
#include "tools/chaos/history/history.h"

const char *judgement_text(enum judgement judgement)
{
    static const char *const texts[JUDGEMENTS] = {
        "good",
        "not linearizable",
        "acknowledged and missing",
        "went back in time",
        "executed twice",
        "more than one winner",
        "bytes that nobody wrote",
        "in the wrong lists",
        "too hard to check",
    };
    return texts[judgement];
}

/* Versions and values name each other: whoever saw one with the other is a witness. */
struct witnesses {
    struct map by_version; /* hash of the version -> record */
    struct map by_value;
};

static uint64_t version_hash(struct origin version)
{
    return hash_bytes(slice_of(&version, sizeof version), 0);
}

static bool names_value(const struct record *record)
{
    return record->outcome == RECORD_DONE && record->kind != LINEAR_DELETE && record->value != 0;
}

static enum judgement find_witnesses(struct witnesses *witnesses, const struct page *page,
                                     struct text *why)
{
    for (uint32_t i = 0; i < page->count; i++) {
        struct record *record = &page->records[i];
        if (!names_value(record) || origin_is_none(record->version))
            continue;
        const struct record *other = map_put(&witnesses->by_value, record->value, record);
        if (other != NULL && origin_compare(other->version, record->version) != 0) {
            text_append(why, "%s: value %u has the versions %llu.%llu and %llu.%llu", page->name,
                        record->value, (unsigned long long)other->version.epoch,
                        (unsigned long long)other->version.lsn,
                        (unsigned long long)record->version.epoch,
                        (unsigned long long)record->version.lsn);
            return JUDGED_TWICE;
        }
        (void)map_put(&witnesses->by_version, version_hash(record->version), record);
    }
    return JUDGED_GOOD;
}

/* LINEAR_ANY: nobody saw what has that version. */
static uint32_t value_of(const struct witnesses *witnesses, struct origin version)
{
    const struct record *witness = map_get(&witnesses->by_version, version_hash(version));
    return witness == NULL ? LINEAR_ANY : witness->value;
}

static struct origin version_of(const void *context, uint32_t value)
{
    const struct witnesses *witnesses = context;
    const struct record *witness = map_get(&witnesses->by_value, value);
    return witness == NULL ? (struct origin){0, 0} : witness->version;
}

/* Of a key that nobody deletes. */
static enum judgement judge_presence(const struct page *page, const struct record *first,
                                     struct text *why)
{
    for (uint32_t i = 0; i < page->count; i++) {
        const struct record *record = &page->records[i];
        if (record->outcome == RECORD_DONE && record->kind == LINEAR_READ && record->value == 0 &&
            record->call_us > first->return_us) {
            text_append(why, "%s: value %u was acknowledged, and worker %u found nothing later",
                        page->name, first->value, record->worker);
            return JUDGED_MISSING;
        }
    }
    return JUDGED_GOOD;
}

/* Of a key that nobody deletes. */
static enum judgement judge_creators(const struct page *page, struct text *why)
{
    const struct record *creator = NULL;
    for (uint32_t i = 0; i < page->count; i++) {
        const struct record *record = &page->records[i];
        if (record->outcome != RECORD_DONE || record->kind != LINEAR_PUT ||
            record->condition != WIRE_CONDITION_ABSENT)
            continue;
        if (creator != NULL) {
            text_append(why, "%s: workers %u and %u both created it", page->name, creator->worker,
                        record->worker);
            return JUDGED_WINNERS;
        }
        creator = record;
    }
    return JUDGED_GOOD;
}

/* What can be said without a search, in plainer words than "not linearizable". */
static enum judgement judge_plainly(const struct page *page, struct text *why)
{
    const struct record *first = NULL; /* the earliest acknowledged put */
    bool is_deleted = false;
    for (uint32_t i = 0; i < page->count; i++) {
        const struct record *record = &page->records[i];
        if (record->kind == LINEAR_DELETE && record->outcome != RECORD_FAILED)
            is_deleted = true;
        if (record->outcome == RECORD_GARBLED) {
            text_append(why, "%s: the read of worker %u returned bytes that nobody wrote",
                        page->name, record->worker);
            return JUDGED_GARBLED;
        }
        if (record->kind == LINEAR_PUT && record->outcome == RECORD_DONE &&
            (first == NULL || record->return_us < first->return_us))
            first = record;
    }
    if (is_deleted || first == NULL)
        return JUDGED_GOOD;
    /* A key has one verdict, and a lost value lets a second creator in: whichever showed first, the
     * loss is told, or the report would say that nothing acknowledged is missing. */
    enum judgement judgement = judge_presence(page, first, why);
    return judgement == JUDGED_GOOD ? judge_creators(page, why) : judgement;
}

/* A value is there once, so only one can replace it. */
static enum judgement judge_replacements(const struct page *page, struct text *why)
{
    struct map replaced; /* value -> record */
    const struct record *other = NULL;
    map_init(&replaced);
    for (uint32_t i = 0; i < page->count && other == NULL; i++) {
        struct record *record = &page->records[i];
        if (record->kind == LINEAR_PUT && record->outcome == RECORD_DONE &&
            record->expected_value != 0)
            other = map_put(&replaced, record->expected_value, record);
        if (other != NULL)
            text_append(why, "%s: an update is lost: workers %u and %u both replaced value %u",
                        page->name, other->worker, record->worker, record->expected_value);
    }
    map_release(&replaced);
    return other == NULL ? JUDGED_GOOD : JUDGED_NOT_LINEARIZABLE;
}

struct moment {
    uint64_t at_us;
    uint32_t record;
    bool is_return;
};

/* At the same microsecond nobody can tell the order: calls come first, so that the operations count
 * as concurrent. */
static int compare_moments(const void *left, const void *right)
{
    const struct moment *a = left;
    const struct moment *b = right;
    if (a->at_us != b->at_us)
        return a->at_us < b->at_us ? -1 : 1;
    if (a->is_return != b->is_return)
        return a->is_return ? 1 : -1;
    return a->record < b->record ? -1 : a->record > b->record;
}

static struct linear_op to_op(const struct record *record, const struct witnesses *witnesses)
{
    static const enum linear_outcome outcomes[] = {
        [RECORD_DONE] = LINEAR_DONE,       [RECORD_REFUSED] = LINEAR_REFUSED,
        [RECORD_MISSING] = LINEAR_MISSING, [RECORD_UNKNOWN] = LINEAR_UNKNOWN,
        [RECORD_GONE] = LINEAR_GONE,
    };
    struct linear_op op = {.kind = record->kind,
                           .outcome = outcomes[record->outcome],
                           .condition = record->condition,
                           .value = record->value,
                           .current = LINEAR_ANY,
                           .tag = record->worker};
    if (record->condition == WIRE_CONDITION_MATCH) {
        op.match = record->expected_value != 0 ? record->expected_value
                                               : value_of(witnesses, record->expected);
        /* It may hold all the same: a lost put can have written that version, which somebody was
         * told in a refusal. All that is known is that something was there. */
        if (op.match == LINEAR_ANY && record->outcome != RECORD_REFUSED)
            op.condition = WIRE_CONDITION_EXISTS;
    }
    if (record->outcome == RECORD_REFUSED && !origin_is_none(record->version))
        op.current = value_of(witnesses, record->version);
    return op;
}

/* Not part of the history: what did not happen, and reads that showed nothing. */
static bool counts(const struct record *record)
{
    return record->outcome != RECORD_FAILED &&
           (record->kind != LINEAR_READ || record->outcome == RECORD_DONE);
}

static void fill_history(struct history *history, const struct page *page,
                         const struct witnesses *witnesses)
{
    struct moment *moments = mem_calloc(2 * (size_t)page->count + 1, sizeof *moments);
    uint32_t *ops = mem_calloc((size_t)page->count + 1, sizeof *ops);
    uint32_t count = 0;
    for (uint32_t i = 0; i < page->count; i++) {
        const struct record *record = &page->records[i];
        if (!counts(record))
            continue;
        moments[count++] = (struct moment){record->call_us, i, false};
        moments[count++] = (struct moment){record->return_us, i, true};
    }
    qsort(moments, count, sizeof *moments, compare_moments);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t at = moments[i].record;
        if (moments[i].is_return) {
            history->ops[ops[at]].return_at = i + 1;
            continue;
        }
        struct linear_op op = to_op(&page->records[at], witnesses);
        op.call_at = i + 1;
        ops[at] = history->count;
        history_record(history, &op);
    }
    mem_free(moments);
    mem_free(ops);
}

static int compare_calls(const void *left, const void *right)
{
    const struct record *a = left;
    const struct record *b = right;
    return a->call_us < b->call_us ? -1 : a->call_us > b->call_us;
}

static enum judgement judge_order(const struct page *page, const struct witnesses *witnesses,
                                  struct text *why)
{
    struct history history = {0};
    (void)text_format(history.name, sizeof history.name, "%s", page->name);
    fill_history(&history, page, witnesses);
    enum history_verdict verdict = history_judge(&history, version_of, witnesses, why);
    history_release(&history);
    switch (verdict) {
    case HISTORY_GOOD:
        return JUDGED_GOOD;
    case HISTORY_OLD:
        return JUDGED_OLD;
    case HISTORY_TOO_HARD:
        return JUDGED_TOO_HARD;
    case HISTORY_BAD:
        break;
    }
    return JUDGED_NOT_LINEARIZABLE;
}

/* Surely there or surely absent while a list was made. Without a search, and in the history's own
 * times: at the same microsecond nothing is sure. */
static enum judgement judge_lists(const struct page *page, struct text *why)
{
    static const struct witnesses nobody;
    struct linear_op *ops = mem_calloc((size_t)page->count + 1, sizeof *ops);
    uint32_t count = 0;
    uint32_t at = 0;
    for (uint32_t i = 0; i < page->count; i++) {
        const struct record *record = &page->records[i];
        if (!counts(record) || record->outcome == RECORD_REFUSED)
            continue;
        ops[count] = to_op(record, &nobody);
        ops[count].call_at = record->call_us + 1; /* 0 is "never" */
        ops[count++].return_at = record->return_us + 1;
    }
    struct listing *listings = mem_calloc((size_t)page->listings_count + 1, sizeof *listings);
    for (uint32_t i = 0; i < page->listings_count; i++)
        listings[i] =
            (struct listing){page->listings[i].call_at + 1, page->listings[i].return_at + 2,
                             page->listings[i].is_listed};
    enum listing_verdict verdict = listing_check(ops, count, listings, page->listings_count, &at);
    if (verdict != LISTING_GOOD)
        text_append(why, "%s: the list from %llu to %llu us %s", page->name,
                    (unsigned long long)page->listings[at].call_at,
                    (unsigned long long)page->listings[at].return_at,
                    verdict == LISTING_MISSES ? "leaves it out, though it was there all the time"
                                              : "has it, though it was not there at any time");
    mem_free(ops);
    mem_free(listings);
    return verdict == LISTING_GOOD ? JUDGED_GOOD : JUDGED_LIST;
}

enum judgement page_judge(struct page *page, struct text *why)
{
    struct witnesses witnesses;
    map_init(&witnesses.by_version);
    map_init(&witnesses.by_value);
    if (page->count > 0)
        qsort(page->records, page->count, sizeof *page->records, compare_calls);
    enum judgement judgement = judge_plainly(page, why);
    if (judgement == JUDGED_GOOD)
        judgement = judge_replacements(page, why);
    if (judgement == JUDGED_GOOD && page->listings_count > 0)
        judgement = judge_lists(page, why);
    if (judgement == JUDGED_GOOD)
        judgement = find_witnesses(&witnesses, page, why);
    if (judgement == JUDGED_GOOD)
        judgement = judge_order(page, &witnesses, why);
    map_release(&witnesses.by_version);
    map_release(&witnesses.by_value);
    return judgement;
}

/* The page as it was at that time: what had been called and not answered is unknown. */
static bool is_broken_by(const struct page *page, uint64_t until_us)
{
    struct text why;
    struct page past = {
        .name = page->name,
        .records = mem_calloc(page->count + 1u, sizeof *page->records),
        .listings = mem_calloc(page->listings_count + 1u, sizeof *page->listings),
    };
    for (uint32_t i = 0; i < page->count; i++) {
        struct record record = page->records[i];
        if (record.return_us > until_us && record.outcome != RECORD_FAILED)
            record.outcome = RECORD_UNKNOWN;
        if (record.call_us <= until_us)
            past.records[past.count++] = record;
    }
    for (uint32_t i = 0; i < page->listings_count; i++) {
        if (page->listings[i].return_at <= until_us)
            past.listings[past.listings_count++] = page->listings[i];
    }
    text_init(&why);
    bool is_broken = page_judge(&past, &why) != JUDGED_GOOD;
    text_release(&why);
    mem_free(past.records);
    mem_free(past.listings);
    return is_broken;
}

uint64_t page_broken_us(const struct page *page)
{
    uint64_t good_us = 0;
    uint64_t bad_us = 0;
    for (uint32_t i = 0; i < page->count; i++)
        bad_us = page->records[i].return_us > bad_us ? page->records[i].return_us : bad_us;
    for (uint32_t i = 0; i < page->listings_count; i++)
        bad_us = page->listings[i].return_at > bad_us ? page->listings[i].return_at : bad_us;
    while (bad_us - good_us > 1) {
        uint64_t middle_us = good_us + (bad_us - good_us) / 2;
        if (is_broken_by(page, middle_us))
            bad_us = middle_us;
        else
            good_us = middle_us;
    }
    return bad_us;
}
