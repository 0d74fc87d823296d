#include "tools/chaos/history/outage.h"

#include <stdlib.h>
#include <string.h>

#include "base/buf.h"

/* By worker: when it was last answered. */
struct waits {
    uint64_t *answered_us;
    uint32_t count;
};

static uint64_t *wait_of(struct waits *waits, uint32_t worker)
{
    if (worker >= waits->count) {
        uint32_t count = 2 * worker + 16;
        waits->answered_us = mem_realloc(waits->answered_us, count * sizeof(uint64_t));
        for (uint32_t i = waits->count; i < count; i++)
            waits->answered_us[i] = 0;
        waits->count = count;
    }
    return &waits->answered_us[worker];
}

static bool is_answer(const struct record *record)
{
    return record->outcome != RECORD_UNKNOWN && record->outcome != RECORD_FAILED;
}

static uint64_t longer(uint64_t longest, uint64_t since_us, uint64_t until_us, uint64_t from_us,
                       uint64_t to_us)
{
    bool touches = since_us != 0 && until_us > from_us && since_us < to_us && until_us > since_us;
    return touches && until_us - since_us > longest ? until_us - since_us : longest;
}

uint64_t outage_longest(const struct book *book, const char *prefix, bool is_read, uint64_t from_us,
                        uint64_t to_us)
{
    uint64_t longest = 0;
    for (uint32_t p = 0; p < book->count; p++) {
        const struct page *page = book->pages[p];
        if (strncmp(page->name, prefix, strlen(prefix)) != 0)
            continue;
        struct waits waits = {0};
        /* A worker has one operation at a time: its records are in order of calls and of returns.
         */
        for (uint32_t i = 0; i < page->count; i++) {
            const struct record *record = &page->records[i];
            if ((record->kind == LINEAR_READ) != is_read)
                continue;
            uint64_t *answered_us = wait_of(&waits, record->worker);
            if (*answered_us == 0)
                *answered_us = record->call_us;
            if (!is_answer(record))
                continue;
            longest = longer(longest, *answered_us, record->return_us, from_us, to_us);
            *answered_us = record->return_us;
        }
        /* Who is not answered any more waits at least until the end. */
        for (uint32_t i = 0; i < waits.count; i++)
            longest = longer(longest, waits.answered_us[i], to_us, from_us, to_us);
        mem_free(waits.answered_us);
    }
    return longest;
}

static int compare_workers(const void *left, const void *right)
{
    const struct record *a = *(const struct record *const *)left;
    const struct record *b = *(const struct record *const *)right;
    if (a->worker != b->worker)
        return a->worker < b->worker ? -1 : 1;
    return a->call_us < b->call_us ? -1 : a->call_us > b->call_us;
}

/* Worker after worker, each in the order of its calls. */
static const struct record **gather(const struct book *book, const char *group, size_t *ret_count)
{
    size_t count = 0;
    for (uint32_t p = 0; p < book->count; p++)
        count += page_is_of(book->pages[p], group) ? book->pages[p]->count : 0;
    const struct record **records = mem_calloc(count + 1, sizeof(struct record *));
    *ret_count = 0;
    for (uint32_t p = 0; p < book->count; p++) {
        if (!page_is_of(book->pages[p], group))
            continue;
        for (uint32_t i = 0; i < book->pages[p]->count; i++)
            records[(*ret_count)++] = &book->pages[p]->records[i];
    }
    qsort(records, count, sizeof(struct record *), compare_workers);
    return records;
}

struct wait *waits_find(const struct book *book, const char *group, size_t *ret_count)
{
    size_t count = 0;
    const struct record **records = gather(book, group, &count);
    struct wait *waits = mem_calloc(count + 1, sizeof *waits);
    *ret_count = 0;
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || records[i - 1]->worker != records[i]->worker || is_answer(records[i - 1]))
            waits[(*ret_count)++].from_us = records[i]->call_us;
        waits[*ret_count - 1].to_us = records[i]->return_us;
    }
    mem_free(records);
    return waits;
}

uint64_t waits_longest(const struct wait *waits, size_t count, uint64_t from_us, uint64_t to_us)
{
    uint64_t longest = 0;
    for (size_t i = 0; i < count; i++)
        longest = longer(longest, waits[i].from_us, waits[i].to_us, from_us, to_us);
    return longest;
}
