#include "tools/catena/import/import_gaps.h"

#include "tools/catena/import/import_key.h"
#include "tools/catena/import/import_source.h"
#include "tools/shared/escape.h"

/* NOLINTBEGIN(misc-no-recursion): each level lists a longer prefix, and keys have at most 1,024
 * bytes */

enum { STEM_BYTES_MAX = 1024 };

struct search {
    struct import_worker *worker;
    struct slice prefix; /* during queue_prefix() */
    bool has_queued;
};

/* A proxy may replace the Server header, but SeaweedFS also ignores encoding-type here. */
static bool may_skip_keys(const struct import_worker *worker)
{
    const struct http_answer *answer = &worker->s3.answer;
    const char *server = http_answer_field(answer, "server");
    return (server != NULL && strstr(server, "SeaweedFS") != NULL) ||
           strstr(text_cstr(&answer->body), "<EncodingType>url<") == NULL;
}

static void queue(struct search *search, struct import_history *history)
{
    import_queue(search->worker->bucket, import_key_task, history);
    search->has_queued = true;
}

static enum import_result queue_if_below(void *context, struct import_history *history)
{
    struct search *search = context;
    if (slice_starts_with(import_history_key(history), search->prefix))
        queue(search, history);
    else
        import_histories_free(history);
    return IMPORT_OK;
}

/* Queues the keys that begin with the stem and that byte. */
static enum import_result queue_prefix(struct search *search, struct slice stem, uint8_t next)
{
    struct text prefix = {0};
    text_append_bytes(&prefix, stem);
    text_append_bytes(&prefix, slice_of(&next, 1));
    search->prefix = slice_of(prefix.data, prefix.length);
    enum import_result result =
        import_gaps_walk(search->worker, search->prefix, true, queue_if_below, search);
    text_release(&prefix);
    return result;
}

/* Notes which bytes below '/' follow the stem, in the keys and common prefixes of the last answer.
 */
static void find_next_bytes(const struct import_worker *worker, const struct s3_listing *page,
                            bool follows['/'])
{
    size_t at = page->prefix.length;
    const char *body = text_cstr(&worker->s3.answer.body);
    bool is_encoded = strstr(body, "<EncodingType>url<") != NULL;
    struct text raw = {0};
    struct text decoded = {0};
    for (size_t i = 0; i < page->count; i++) {
        const struct text *key = &page->entries[i].key;
        if (key->length > at && (uint8_t)key->data[at] < '/')
            follows[(uint8_t)key->data[at]] = true;
    }
    while (s3_xml_next(&body, "Prefix", &raw)) {
        text_clear(&decoded);
        const struct text *key =
            is_encoded && gw_uri_decode(&decoded, slice_of(raw.data, raw.length), true) ? &decoded
                                                                                        : &raw;
        if (key->length > at && (uint8_t)key->data[at] < '/')
            follows[(uint8_t)key->data[at]] = true;
    }
    text_release(&decoded);
    text_release(&raw);
}

/* No listing is sure to have all versions of the key `stem`, so it must not exist. */
static enum import_result check_absent(struct import_worker *worker, struct slice stem)
{
    struct text key = {0};
    text_append_bytes(&key, stem);
    worker->key = slice_of(key.data, key.length);
    enum import_result result = import_source_find(worker, "");
    if (result == IMPORT_OK || result == IMPORT_REFUSED)
        import_remark(worker, IMPORT_PROBLEM, NULL,
                      "the source may have left versions of this key out of its listing; compare "
                      "them by hand");
    worker->key = slice_of(NULL, 0);
    text_release(&key);
    return result == IMPORT_STOP ? result : IMPORT_OK;
}

static enum import_result search_stem(struct search *search, struct slice stem, bool is_directory)
{
    struct s3_listing page = {.prefix = stem, .wants_versions = true, .is_shallow = true};
    struct import_history *open = NULL;
    bool follows['/'] = {false};
    enum import_result result = import_source_list(search->worker, &page);
    /* Keys that continue with a byte above '/' come after all suspects, in both orders. */
    bool has_all = page.is_done || (page.after_key.length > stem.length &&
                                    (uint8_t)page.after_key.data[stem.length] > '/');
    if (result == IMPORT_OK && has_all) {
        find_next_bytes(search->worker, &page, follows);
        page.is_done = true;
        struct import_history *history =
            import_histories_pick(import_histories_add(&open, &page), stem);
        if (history != NULL)
            queue(search, history);
    } else if (result == IMPORT_OK) {
        result = check_absent(search->worker, stem);
    }
    s3_listing_release(&page);
    for (uint8_t next = 1; is_directory && next < '/' && result == IMPORT_OK; next++) {
        if (follows[next] || !has_all)
            result = queue_prefix(search, stem, next);
    }
    return result;
}

/* Stems that the previous page's last key has too were searched then. */
static enum import_result search_stems(struct search *search, const struct s3_listing *listing,
                                       struct slice previous)
{
    const uint8_t *last = (const uint8_t *)text_cstr(&listing->after_key);
    /* A null version lies apart from the others of its key, so then the whole key is a stem. */
    size_t end = listing->after_key.length + (strcmp(text_cstr(&listing->token), "null") == 0);
    enum import_result result = IMPORT_OK;
    for (size_t at = listing->prefix.length;
         at < end && at <= STEM_BYTES_MAX && result == IMPORT_OK; at++) {
        if (at > 0 && last[at] <= '/' && !slice_starts_with(previous, slice_of(last, at + 1)))
            result = search_stem(search, slice_of(last, at), last[at] == '/');
    }
    return result;
}

/* Like import_source_list(). If the source may skip keys after this page, it imports those before
 * it returns, so a partial history in the page does no harm. */
static enum import_result list_page(struct import_worker *worker, struct s3_listing *listing)
{
    struct search search = {.worker = worker};
    struct text previous = {0};
    text_append(&previous, "%s", text_cstr(&listing->after_key));
    enum import_result result = import_source_list(worker, listing);
    if (result == IMPORT_OK && listing->wants_versions && !listing->is_done &&
        may_skip_keys(worker))
        result = search_stems(&search, listing, slice_of(previous.data, previous.length));
    if (search.has_queued)
        pool_drain(&worker->bucket->pool);
    text_release(&previous);
    return result;
}

enum import_result import_gaps_walk(struct import_worker *worker, struct slice prefix,
                                    bool wants_versions, import_visit visit, void *context)
{
    struct s3_listing listing = {.prefix = prefix, .wants_versions = wants_versions};
    struct import_history *open = NULL;
    enum import_result result = IMPORT_OK;
    while (result == IMPORT_OK && !listing.is_done && !import_is_stopped(worker->bucket)) {
        result = list_page(worker, &listing);
        struct import_history *list =
            result == IMPORT_OK ? import_histories_add(&open, &listing) : NULL;
        while (list != NULL && result == IMPORT_OK)
            result = visit(context, import_histories_take(&list));
        import_histories_free(list);
        pool_pump(&worker->bucket->pool);
    }
    import_histories_free(open);
    s3_listing_release(&listing);
    return result;
}

/* NOLINTEND(misc-no-recursion) */
