#include "tools/gateway/lifecycle/lifecycle_progress.h"

#include "base/bytes.h"
#include "base/contract.h"

enum { FORMAT = 1, NUMBERS_AT = 3, NUMBERS = 7, HEAD_BYTES = NUMBERS_AT + 8 * NUMBERS };
enum { FLAG_RELEASED = 1, FLAG_PREFIX = 2 };

_Static_assert((int)GW_LIFECYCLE_PREFIX_MAX <= (int)GW_KEY_BYTES_MAX, "a prefix is a position");

void lifecycle_progress_pass_key(struct lifecycle_progress *progress, struct slice key)
{
    PRE(key.length <= sizeof progress->key);
    if (key.length > 0)
        memcpy(progress->key, key.data, key.length);
    progress->key_length = key.length;
    progress->is_prefix = false;
    progress->upload = (struct catena_upload_id){0};
}

void lifecycle_progress_next_action(struct lifecycle_progress *progress)
{
    PRE(progress->action < GW_LIFECYCLE_ACTIONS);
    progress->action++;
    lifecycle_progress_pass_key(progress, slice_of(NULL, 0));
}

void lifecycle_progress_encode(const struct lifecycle_progress *progress, struct text *out)
{
    const uint64_t numbers[NUMBERS] = {
        progress->rules_hash, progress->begun_ms,    progress->saved_ms,  progress->due_ms,
        progress->kept,       progress->upload.high, progress->upload.low};
    uint8_t head[HEAD_BYTES] = {FORMAT, (uint8_t)progress->action,
                                (uint8_t)((progress->is_released ? FLAG_RELEASED : 0) |
                                          (progress->is_prefix ? FLAG_PREFIX : 0))};
    for (size_t i = 0; i < NUMBERS; i++)
        bytes_put_u64(head + NUMBERS_AT + 8 * i, numbers[i]);
    text_append_bytes(out, slice_of(head, sizeof head));
    text_append_bytes(out, slice_of(progress->key, progress->key_length));
}

bool lifecycle_progress_decode(struct slice bytes, struct lifecycle_progress *ret_progress)
{
    struct lifecycle_progress progress = {0};
    uint64_t *const numbers[NUMBERS] = {
        &progress.rules_hash, &progress.begun_ms,    &progress.saved_ms,  &progress.due_ms,
        &progress.kept,       &progress.upload.high, &progress.upload.low};
    if (bytes.length < HEAD_BYTES || bytes.length - HEAD_BYTES > sizeof progress.key ||
        bytes.data[0] != FORMAT || bytes.data[1] > GW_LIFECYCLE_ACTIONS)
        return false;
    lifecycle_progress_pass_key(&progress,
                                slice_of(bytes.data + HEAD_BYTES, bytes.length - HEAD_BYTES));
    progress.action = (enum gw_lifecycle_action)bytes.data[1];
    progress.is_released = (bytes.data[2] & FLAG_RELEASED) != 0;
    progress.is_prefix = (bytes.data[2] & FLAG_PREFIX) != 0;
    for (size_t i = 0; i < NUMBERS; i++)
        *numbers[i] = bytes_get_u64(bytes.data + NUMBERS_AT + 8 * i);
    *ret_progress = progress;
    return true;
}
