/* The position of a watch as text. Users store it, so this form is read for ever:
 *
 *   "w1"  cluster  name  bucket  history  chain_count  a cursor for each chain  checksum
 *
 * A number is written five bits to a digit, the lowest first; digits of the second half of the
 * alphabet say that another follows. The checksum is the low 30 bits of that of all text before
 * it. */
#include "base/hash.h"
#include "client/core/cl_feed.h"

#define FORM "w1"

enum { DIGIT_BITS = 5, DIGIT_MORE = 1 << DIGIT_BITS, HASH_MASK = (1 << 30) - 1 };

static const char alphabet[] = "0123456789abcdefghijklmnopqrstuv"
                               "wxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_";

uint64_t cl_position_name(struct slice bucket)
{
    return checksum_bytes(bucket) & HASH_MASK;
}

static void append_number(struct text *text, uint64_t number)
{
    for (; number >= DIGIT_MORE; number >>= DIGIT_BITS)
        text_append_bytes(text, slice_of(&alphabet[DIGIT_MORE + number % DIGIT_MORE], 1));
    text_append_bytes(text, slice_of(&alphabet[number], 1));
}

void cl_position_format(const struct cl_position *position, struct text *text)
{
    size_t begin = text->length;
    text_append(text, FORM);
    append_number(text, position->cluster);
    append_number(text, position->name);
    append_number(text, position->bucket);
    append_number(text, position->history);
    append_number(text, position->chain_count);
    for (uint32_t chain = 0; chain < position->chain_count; chain++)
        append_number(text, position->next[chain]);
    struct slice summed = slice_of(text->data + begin, text->length - begin);
    append_number(text, checksum_bytes(summed) & HASH_MASK);
}

static bool take_number(struct slice text, size_t *at, uint64_t *ret_number)
{
    uint64_t number = 0;
    for (unsigned shift = 0; shift < 64 && *at < text.length; shift += DIGIT_BITS) {
        const char *found = memchr(alphabet, text.data[(*at)++], sizeof alphabet - 1);
        if (found == NULL)
            return false;
        uint64_t digit = (uint64_t)(found - alphabet);
        number |= (digit % DIGIT_MORE) << shift;
        if (digit < DIGIT_MORE) {
            *ret_number = number;
            return true;
        }
    }
    return false;
}

static bool take_cursors(struct slice text, size_t at, struct cl_position *position)
{
    for (uint32_t chain = 0; chain < position->chain_count; chain++)
        if (!take_number(text, &at, &position->next[chain]) || position->next[chain] == 0)
            return false;
    uint64_t expected = checksum_bytes(slice_of(text.data, at)) & HASH_MASK;
    uint64_t checksum;
    return take_number(text, &at, &checksum) && checksum == expected && at == text.length;
}

bool cl_position_parse(struct slice text, struct cl_position *ret_position)
{
    struct cl_position position;
    size_t at = sizeof FORM - 1;
    uint64_t count;
    if (!slice_starts_with(text, slice_of_text(FORM)) ||
        !take_number(text, &at, &position.cluster) || !take_number(text, &at, &position.name) ||
        !take_number(text, &at, &position.bucket) || !take_number(text, &at, &position.history) ||
        !take_number(text, &at, &count) || count == 0 || count > BOUND_CHAINS)
        return false;
    position.chain_count = (uint32_t)count;
    position.next = mem_calloc(count, sizeof *position.next);
    if (!take_cursors(text, at, &position)) {
        mem_free(position.next);
        return false;
    }
    *ret_position = position;
    return true;
}
