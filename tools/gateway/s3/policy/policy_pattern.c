/* What stands between two stars is searched for with a bit for each of its elements: it is set
 * while the text so far ends with all elements up to that one (Baeza-Yates and Gonnet, "A new
 * approach to text searching", 1992). The time grows with the length of the text times a 64th of
 * the pattern's, whatever they consist of. To compare again from each place on would take their
 * product, and who writes a policy may choose it to be slow for everybody. Most patterns need
 * no search at all: they differ at their start or end, or have three bytes in a row that the text
 * lacks. */
#include "tools/gateway/s3/policy/policy_pattern.h"

#include <ctype.h>
#include <stdlib.h>

#include "tools/gateway/text/encode.h"

enum {
    BLOCK = 64,        /* elements in a word */
    BLOCK_STEPS = 150, /* to set up the search for them */
    BYTE_STEPS = 2,    /* for each byte of a text or pattern that is looked at */
    PATTERN_STEPS = 20,
    UNSIEVED_SEARCHES = 2, /* so few cost less than collecting the text's trigrams */
    TRIGRAM_BITS = 13,
};

/* How a pattern holds `*` and `?` that are not wildcards. UTF-8 never has these bytes. */
enum { LITERAL_STAR = 0xfe, LITERAL_QUESTION_MARK = 0xff };

void gw_policy_append_literal(struct text *pattern, struct slice bytes)
{
    text_append_bytes(pattern, bytes);
    uint8_t *added = (uint8_t *)pattern->data + pattern->length - bytes.length;
    for (size_t i = 0; i < bytes.length; i++) {
        if (added[i] == '*' || added[i] == '?')
            added[i] = added[i] == '*' ? LITERAL_STAR : LITERAL_QUESTION_MARK;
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
                 struct gw_policy_budget *budget, size_t *ret_end)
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
        size_t scanned = is_found && is_anywhere && is_end ? *ret_end : text.length;
        if (!gw_policy_spend(budget, BLOCK_STEPS + BYTE_STEPS * scanned)) {
            is_found = false;
            break;
        }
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

/* The elements before the first star have one place. Also if they differ, the text is advanced by
 * what was compared. */
static inline bool skip_beginning(const char **pattern, struct slice *text, bool ignores_case)
{
    const char *element = *pattern;
    size_t at = 0;
    for (; *element != '\0' && *element != '*' && at < text->length; element++) {
        if (*element == '?')
            at = after_character(*text, at);
        else if (!is_same(literal_of((uint8_t)*element), text->data[at++], ignores_case))
            break;
    }
    *pattern = element;
    if (at > 0)
        *text = slice_of(text->data + at, text->length - at);
    return *element == '\0' || *element == '*';
}

/* What follows the last star. */
static bool ends_with(struct slice elements, struct slice text, bool ignores_case,
                      struct gw_policy_budget *budget)
{
    size_t end = 0;
    if (memchr(elements.data, '?', elements.length) != NULL)
        return find(elements, tail_for(text, elements.length), ignores_case, false, budget, &end);
    if (elements.length > text.length)
        return false;
    const uint8_t *tail = text.data + text.length - elements.length;
    for (size_t i = 0; i < elements.length; i++) {
        if (!is_same(literal_of(elements.data[i]), tail[i], ignores_case))
            return false;
    }
    return true;
}

/* pattern: what skip_beginning() has left. */
static bool matches_rest(const char *pattern, struct slice text, bool ignores_case,
                         struct gw_policy_budget *budget)
{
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
            return ends_with(elements, text, ignores_case, budget);
        /* The first place leaves the most to what follows. */
        if (!find(elements, text, ignores_case, true, budget, &end))
            return false;
        if (pattern[-1] == '?') { /* outside UTF-8, a character can have any length */
            size_t last = end - 1;
            end = after_character(text, last);
            (void)gw_policy_spend(budget, end - last);
        }
        text = slice_of(text.data + end, text.length - end);
    }
}

bool gw_policy_matches(const char *pattern, struct slice text, bool ignores_case)
{
    return skip_beginning(&pattern, &text, ignores_case) &&
           matches_rest(pattern, text, ignores_case, NULL);
}

size_t gw_policy_fixed_length(const char *pattern)
{
    static const char special[] = {'*', '?', (char)LITERAL_STAR, (char)LITERAL_QUESTION_MARK, 0};
    return strcspn(pattern, special);
}

size_t gw_policy_search_count(const char *pattern)
{
    size_t stars = 0;
    for (; *pattern != '\0'; pattern++)
        stars += *pattern == '*';
    return stars == 0 ? 0 : stars - 1;
}

/* ---- many patterns, one text ---- */

/* Of the last three bytes in `window`; Fibonacci hashing. */
static uint32_t trigram_of(uint32_t window)
{
    return ((window & 0xffffff) * 0x9e3779b1U) >> (32 - TRIGRAM_BITS);
}

static void collect_trigrams(struct gw_policy_subject *subject)
{
    _Static_assert(sizeof subject->trigrams * 8 == 1 << TRIGRAM_BITS, "a bit for each hash");
    uint32_t window = 0;
    memset(subject->trigrams, 0, sizeof subject->trigrams);
    for (size_t i = 0; i < subject->text.length; i++) {
        window = window << 8 | subject->text.data[i];
        uint32_t bit = trigram_of(window);
        subject->trigrams[bit / 64] |= UINT64_C(1) << bit % 64;
    }
    (void)gw_policy_spend(subject->budget, BLOCK_STEPS + BYTE_STEPS * subject->text.length);
}

/* False: the pattern has three fixed bytes in a row that the text does not have. */
static bool passes_sieve(struct gw_policy_subject *subject, const char *pattern)
{
    if (subject->searches <= UNSIEVED_SEARCHES) {
        if (gw_policy_search_count(pattern) == 0 || ++subject->searches <= UNSIEVED_SEARCHES)
            return true;
        collect_trigrams(subject);
    }
    uint32_t window = 0;
    for (size_t fixed = 0; *pattern != '\0'; pattern++) {
        fixed = *pattern == '*' || *pattern == '?' ? 0 : fixed + 1;
        window = window << 8 | literal_of((uint8_t)*pattern);
        uint32_t bit = trigram_of(window);
        if (fixed >= 3 && (subject->trigrams[bit / 64] >> bit % 64 & 1) == 0)
            return false;
    }
    return true;
}

void gw_policy_subject_init(struct gw_policy_subject *subject, struct slice text,
                            struct gw_policy_budget *budget)
{
    subject->text = text;
    subject->budget = budget;
    subject->searches = 0;
}

bool gw_policy_subject_matches(struct gw_policy_subject *subject, const char *pattern)
{
    struct slice text = subject->text;
    const char *rest = pattern;
    bool may_match = skip_beginning(&rest, &text, false);
    size_t looked_at = subject->text.length - text.length + (may_match ? strlen(rest) : 0);
    return gw_policy_spend(subject->budget, PATTERN_STEPS + BYTE_STEPS * looked_at) && may_match &&
           passes_sieve(subject, rest) && matches_rest(rest, text, false, subject->budget);
}
