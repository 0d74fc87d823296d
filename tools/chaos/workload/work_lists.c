/* Lists while objects come and go: who alone writes below a prefix finds there what it has written,
 * and nothing else. */
#include <string.h>

#include "base/system/clock.h"
#include "base/text.h"
#include "tools/chaos/workload/load.h"

enum { WORKERS = 3, NAMES = 24, PAGE = 7, BYTES = 40, REST_US = 200000 };

static struct {
    uint32_t generation; /* of the prefix: after an update without an answer there is a new one */
    bool is_there[NAMES];
} own[WORKERS];

static void name_key(const struct worker *worker, uint32_t name, char *key)
{
    (void)text_format(key, LOAD_KEY_BYTES, "list-%u/%u/%02u", worker->number,
                      own[worker->index].generation, name);
}

/* The next name that has to be in the list; NAMES: none. */
static uint32_t next_name(const struct worker *worker, uint32_t from)
{
    while (from < NAMES && !own[worker->index].is_there[from])
        from++;
    return from;
}

/* Goes on behind `*at`. False: the page is not what it should be. */
static bool compare(struct worker *worker, const char *prefix, const struct catena_list *list,
                    uint32_t *at)
{
    for (size_t i = 0; i < list->count; i++) {
        char key[LOAD_KEY_BYTES];
        uint32_t name = next_name(worker, *at);
        name_key(worker, name, key);
        if (!worker_expect(worker, PROMISE_OWN_LIST, prefix,
                           name < NAMES && strcmp(key, list->items[i].key) == 0,
                           "the list has %s instead of %s", list->items[i].key,
                           name == NAMES ? "its end" : key))
            return false;
        *at = name + 1;
    }
    uint32_t name = next_name(worker, *at);
    return worker_expect(worker, PROMISE_OWN_LIST, prefix, list->truncated || name == NAMES,
                         "the list ends before %02u", name);
}

static void list(struct worker *worker)
{
    char prefix[LOAD_KEY_BYTES];
    char after[LOAD_KEY_BYTES] = "";
    uint32_t at = 0;
    bool is_right = true;
    bool is_more = true;
    enum catena_status status = CATENA_OK;
    uint64_t call_us = clock_monotonic_us();
    (void)text_format(prefix, sizeof prefix, "list-%u/%u/", worker->number,
                      own[worker->index].generation);
    while (is_more && is_right && status == CATENA_OK) {
        struct catena_list page = {0};
        status = catena_list(worker->load->client, load_bucket, prefix, strlen(prefix), after,
                             strlen(after), "", PAGE, &page);
        if (status != CATENA_OK)
            break;
        is_right = compare(worker, prefix, &page, &at);
        is_more = page.truncated && page.count > 0;
        if (is_more)
            (void)text_format(after, sizeof after, "%s", page.items[page.count - 1].key);
        catena_list_release(&page);
    }
    prefix[strlen(prefix) - 1] = '\0';
    worker_note(worker, prefix, call_us, status);
}

static void step(struct worker *worker)
{
    char key[LOAD_KEY_BYTES];
    uint32_t name = (uint32_t)prng_below(&worker->prng, NAMES);
    bool *is_there = &own[worker->index].is_there[name];
    bool is_deletion = *is_there && prng_below(&worker->prng, 2) == 0;
    if (own[worker->index].generation == 0) /* a former life has left keys */
        own[worker->index].generation = worker_next_value(worker);
    name_key(worker, name, key);
    if (is_deletion)
        worker_delete(worker, key);
    else
        worker_put(worker, key, BYTES, CATENA_ALWAYS);
    if (worker->outcome == RECORD_UNKNOWN) {
        own[worker->index].generation = worker_next_value(worker);
        memset(own[worker->index].is_there, 0, sizeof own[worker->index].is_there);
    } else if (worker->outcome == RECORD_DONE) {
        *is_there = !is_deletion;
    }
    list(worker);
    worker_pause(worker, prng_below(&worker->prng, REST_US));
}

const struct workload work_lists = {
    .name = "list",
    .what = "lists while objects come and go: what was written is there, what was deleted is not",
    .workers = WORKERS,
    .step = step,
};
