/* Copies may take longer than clients wait for the first byte of an answer (most a minute). Then
 * the answer begins with 200 before its outcome is known, as S3's does: blanks, and at the end the
 * document, which may be an error. Its length is said in advance, and blanks fill it up. */
#include "tools/gateway/response/slow.h"

#include <stdlib.h>

#include "base/system/clock.h"
#include "tools/gateway/response/fields.h"
#include "tools/gateway/text/encode.h"

enum {
    ANSWER_BYTES = 16 * 1024,
    DOCUMENT_BYTES = 8 * 1024, /* kept for the document */
    PAUSE_MIN_US = 50 * 1000,
};

static const char declaration[] = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";

struct slow {
    slow_step step;
    void (*release)(void *state);
    void *state;
    bool has_begun; /* the answer */
    bool is_first;
    struct text document; /* what the work ends with */
    size_t rest;          /* of the answer */
};

void s3_work(struct s3 *s3, slow_step step, void (*release)(void *state), void *state)
{
    struct slow *slow = gw_zalloc(sizeof *slow);
    *slow = (struct slow){.step = step, .release = release, .state = state, .rest = ANSWER_BYTES};
    text_init(&slow->document);
    s3->slow = slow;
    if (step(s3, state, clock_monotonic_us() + s3->gateway->config.answer_after_us))
        return;
    slow->has_begun = true;
    slow->is_first = true;
    s3_add_common_headers(s3);
    http_add_header(s3->exchange, "Content-Type", "application/xml");
    http_respond_stream(s3->exchange, 200, ANSWER_BYTES);
}

bool s3_is_working(const struct s3 *s3)
{
    return s3->slow != NULL && s3->slow->has_begun;
}

bool s3_work_end(struct s3 *s3, const struct text *document)
{
    if (!s3_is_working(s3))
        return false;
    /* The declaration, with which every document begins, was sent. */
    size_t sent = sizeof declaration - 1;
    text_append_bytes(&s3->slow->document,
                      slice_of(document->data + sent, document->length - sent));
    return true;
}

bool s3_work_produce(struct s3 *s3, const uint8_t **ret_bytes, size_t *ret_length)
{
    struct slow *slow = s3->slow;
    uint64_t pause_us = s3->gateway->config.answer_after_us / 2;
    if (slow->is_first) {
        slow->is_first = false;
        *ret_bytes = (const uint8_t *)declaration;
        *ret_length = sizeof declaration - 1;
        slow->rest -= *ret_length;
        return true;
    }
    if (pause_us < PAUSE_MIN_US)
        pause_us = PAUSE_MIN_US;
    uint64_t until_us = slow->rest > DOCUMENT_BYTES ? clock_monotonic_us() + pause_us : UINT64_MAX;
    if (!slow->step(s3, slow->state, until_us)) {
        *ret_bytes = (const uint8_t *)" ";
        *ret_length = 1;
        slow->rest--;
        return true;
    }
    while (slow->document.length < slow->rest)
        text_append_bytes(&slow->document, slice_of("\n", 1));
    *ret_bytes = (const uint8_t *)slow->document.data;
    *ret_length = slow->document.length;
    return slow->document.length == slow->rest;
}

void s3_work_release(struct s3 *s3)
{
    if (s3->slow == NULL)
        return;
    s3->slow->release(s3->slow->state);
    text_release(&s3->slow->document);
    free(s3->slow);
    s3->slow = NULL;
}
