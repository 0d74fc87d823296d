/* What stands between two stars is searched for with a bit for each of its elements: it is set
 * while the text so far ends with all elements up to that one (Baeza-Yates and Gonnet, "A new
 * approach to text searching", 1992). The time grows with the length of the text times a 64th of
 * the pattern's, whatever they consist of. To compare again from each place on would take their
 * product, and who writes a policy may choose it to be slow for everybody. */
#include "tools/gateway/s3/policy/policy_pattern.h"

#include <ctype.h>
#include <stdlib.h>

#include "tools/gateway/text/encode.h"

enum { BLOCK = 64 }; /* elements in a word */

/* How a pattern holds `*` and `?` that are not wildcards. UTF-8 never has these bytes. */
enum { LITERAL_STAR = 0xfe, LITERAL_QUESTION_MARK = 0xff };

void gw_policy_append_literal(struct text *pattern, struct slice bytes)
{
    for (size_t i = 0; i < bytes.length; i++) {
        uint8_t byte = bytes.data[i];
        byte = byte == '*' ? LITERAL_STAR : byte == '?' ? LITERAL_QUESTION_MARK : byte;
        text_append_bytes(pattern, slice_of(&byte, 1));
    }
}

/* The byte that an element other than a wildcard matches. */
static uint8_t literal_of(uint8_t element)
{
    return element == LITERAL_STAR ? '*' : element == LITERAL_QUESTION_MARK ? '?' : element;
}

/* Elements of a pattern without stars, and which of them take a byte. */
struct block {
    uint64_t takers[256];
    uint64_t any; /* each `?`: takes any byte, and those that belong to the same character */
    uint64_t last;
};

/* Within a character of UTF-8. */
static bool is_inner(uint8_t byte)
{
    return (byte & 0xc0) == 0x80;
}

/* Behind the character that begins there. */
static size_t after_character(struct slice text, size_t at)
{
    for (at++; at < text.length && is_inner(text.data[at]); at++)
        continue;
    return at;
}

static bool is_same(uint8_t a, uint8_t b, bool ignores_case)
{
    return ignores_case ? tolower(a) == tolower(b) : a == b;
}

static void block_init(struct block *block, struct slice elements, bool ignores_case)
{
    *block = (struct block){.last = UINT64_C(1) << (elements.length - 1)};
    for (size_t i = 0; i < elements.length; i++) {
        uint8_t byte = elements.data[i];
        uint64_t bit = UINT64_C(1) << i;
        if (byte == '?') {
            block->any |= bit;
            continue;
        }
        byte = literal_of(byte);
        block->takers[byte] |= bit;
        if (ignores_case) {
            block->takers[tolower(byte)] |= bit;
            block->takers[toupper(byte)] |= bit;
        }
    }
}

/* Whether the text ends with the elements, or with is_anywhere, whether they are in it: then
 * *ret_end is behind the first that ends. before, NULL if these are the first elements: for each
 * byte, whether those before them end there; it is replaced by the same about these. */
static bool scan(const struct block *block, struct slice text, uint8_t *before, bool is_first,
                 bool is_anywhere, size_t *ret_end)
{
    uint64_t state = 0;
    for (size_t i = 0; i < text.length; i++) {
        uint8_t byte = text.data[i];
        uint64_t staying = is_inner(byte) ? state & block->any : 0;
        uint64_t leaving = state ^ staying;
        uint64_t entering = is_first ? 1 : before[i];
        if (before != NULL)
            before[i] = (leaving & block->last) != 0;
        state = (((leaving << 1) | entering) & (block->takers[byte] | block->any)) | staying;
        if (is_anywhere && (state & block->last) != 0) {
            *ret_end = i + 1;
            return true;
        }
    }
    return (state & block->last) != 0;
}

/* Elements without a star, as scan(). */
static bool find(struct slice elements, struct slice text, bool ignores_case, bool is_anywhere,
                 size_t *ret_end)
{
    bool is_found = false;
    if (elements.length > text.length)
        return false;
    uint8_t *before = elements.length > BLOCK ? gw_zalloc(text.length) : NULL;
    for (size_t first = 0; first < elements.length; first += BLOCK) {
        struct block block;
        size_t left = elements.length - first;
        bool is_end = left <= BLOCK;
        block_init(&block, slice_of(elements.data + first, is_end ? left : BLOCK), ignores_case);
        is_found = scan(&block, text, before, first == 0, is_anywhere && is_end, ret_end);
    }
    free(before);
    return is_found;
}

/* The end of the text that so many elements can take: each takes one byte that begins a character
 * at most. */
static struct slice tail_for(struct slice text, size_t elements)
{
    size_t at = text.length;
    for (; at > 0 && (elements > 0 || is_inner(text.data[at - 1])); at--)
        elements -= !is_inner(text.data[at - 1]);
    return slice_of(text.data + at, text.length - at);
}

/* The elements before the first star have one place. */
static bool skip_beginning(const char **pattern, struct slice *text, bool ignores_case)
{
    size_t at = 0;
    for (; **pattern != '\0' && **pattern != '*'; ++*pattern) {
        if (at == text->length)
            return false;
        if (**pattern == '?')
            at = after_character(*text, at);
        else if (!is_same(literal_of((uint8_t) * *pattern), text->data[at++], ignores_case))
            return false;
    }
    *text = slice_of(text->data + at, text->length - at);
    return true;
}

bool gw_policy_matches(const char *pattern, struct slice text, bool ignores_case)
{
    if (!skip_beginning(&pattern, &text, ignores_case))
        return false;
    if (*pattern == '\0')
        return text.length == 0;
    for (;;) {
        size_t end = 0;
        pattern += strspn(pattern, "*");
        struct slice elements = slice_of(pattern, strcspn(pattern, "*"));
        if (elements.length == 0)
            return true;
        pattern += elements.length;
        if (*pattern == '\0')
            return find(elements, tail_for(text, elements.length), ignores_case, false, &end);
        /* The first place leaves the most to what follows. */
        if (!find(elements, text, ignores_case, true, &end))
            return false;
        if (pattern[-1] == '?')
            end = after_character(text, end - 1);
        text = slice_of(text.data + end, text.length - end);
    }
}
