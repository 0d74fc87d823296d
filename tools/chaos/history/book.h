/* Everything that clients saw of a store, and what to think of it.
 *
 * A record is one operation of one client. The book keeps them by key, in any order, and judges
 * each key: is there one order that explains all answers, is everything that was acknowledged
 * there, did one of several creators win. Pure: reading and writing histories is the caller's. */
#ifndef CATENA_TOOLS_CHAOS_HISTORY_BOOK_H
#define CATENA_TOOLS_CHAOS_HISTORY_BOOK_H

#include "base/map.h"
#include "base/text.h"
#include "tools/chaos/history/check_linear.h"
#include "tools/chaos/history/check_listing.h"
#include "tools/chaos/history/transaction_log.h"

enum record_outcome {
    RECORD_DONE,    /* READ: `value` was there, 0 = nothing; PUT, DELETE: took effect */
    RECORD_REFUSED, /* the condition did not hold; `version` was there, if it is known */
    RECORD_MISSING, /* DELETE: nothing was there */
    RECORD_UNKNOWN, /* may have happened, at any time from the call on */
    RECORD_FAILED,  /* did not happen, and will not */
    RECORD_GARBLED, /* READ: bytes that no client wrote */
    RECORD_GONE,    /* DELETE: nothing is there now; whether something was is not told */
};

struct record {
    enum linear_kind kind;
    enum record_outcome outcome;
    enum wire_condition condition;
    struct origin expected;  /* WIRE_CONDITION_MATCH */
    uint32_t expected_value; /* the same, where clients name the value and not its version */
    struct origin version;   /* that the answer named; none: it named none */
    uint32_t value;          /* each is written by one put of the whole history */
    uint32_t worker;         /* who does one operation after the other */
    uint64_t call_us;        /* one clock for all clients */
    uint64_t return_us;
};

/* One key. */
struct page {
    char *name;
    struct record *records; /* none: only lists named it */
    uint32_t count;
    uint32_t capacity;
    struct listing *listings; /* that covered it; times in microseconds */
    uint32_t listings_count;
    uint32_t listings_capacity;
};

/* One list of all keys whose names begin with `prefix`, in one answer or many. */
struct book_list {
    char *prefix;
    uint64_t call_us;
    uint64_t return_us;
    struct map names; /* hash of the name -> anything */
};

struct book {
    struct page **pages; /* in the order of their first record */
    uint32_t count;
    uint32_t capacity;
    struct map by_name; /* hash of the name -> page */
    struct book_list *lists;
    uint32_t lists_count;
    uint32_t lists_capacity;
    struct transaction_log *logs; /* one for each group of keys that transactions use */
    uint32_t logs_count;
};

void book_init(struct book *book);
void book_release(struct book *book);
void book_add(struct book *book, struct slice key, const struct record *record);
/* A list that was answered to its end. Its names are added with book_list_name() at once. */
void book_add_list(struct book *book, const char *prefix, uint64_t call_us, uint64_t return_us);
void book_list_name(struct book *book, const char *name);
/* The log of that group, created if it is new. Valid until the next call. */
struct transaction_log *book_transaction_log(struct book *book, const char *group,
                                             uint32_t accounts);
/* After the last record and list: tells each page which lists covered it. Once. */
void book_spread_lists(struct book *book);

enum judgement {
    JUDGED_GOOD,
    JUDGED_NOT_LINEARIZABLE,
    JUDGED_MISSING, /* acknowledged, deleted by nobody, and not there */
    JUDGED_OLD,     /* an answer older than one that was given before */
    JUDGED_TWICE,   /* one update, executed twice */
    JUDGED_WINNERS, /* several created the same key */
    JUDGED_GARBLED,
    JUDGED_LIST,     /* left out of a list, or in it without being there */
    JUDGED_TOO_HARD, /* the search for an order gave up */
    JUDGEMENTS,
};
const char *judgement_text(enum judgement judgement);

/* *why is appended a sentence unless all is good. Sorts the page's records by call. */
enum judgement page_judge(struct page *page, struct text *why);
/* Of a page that is not good: when the first answer came that cannot be explained. Judges it some
 * dozen times. */
uint64_t page_broken_us(const struct page *page);
/* Its name is that word, up to the first "-". */
bool page_is_of(const struct page *page, const char *group);

#endif
