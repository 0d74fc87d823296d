#include "base/daemon/quotes.h"

#include <string.h>

#define BLANKS " \t\r"

size_t quotes_span(struct slice text)
{
    if (text.length < 2 || (text.data[0] != '"' && text.data[0] != '\''))
        return 0;
    const uint8_t *closing = memchr(text.data + 1, text.data[0], text.length - 1);
    return closing == NULL ? 0 : (size_t)(closing - text.data) + 1;
}

struct slice quotes_strip(struct slice value)
{
    if (value.length == 0 || quotes_span(value) != value.length)
        return value;
    return slice_of(value.data + 1, value.length - 2);
}

char *quotes_strip_in_place(char *value)
{
    size_t length = strlen(value);
    if (quotes_strip(slice_of(value, length)).length == length)
        return value;
    value[length - 1] = '\0';
    return value + 1;
}

static size_t word_length(const char *word)
{
    size_t name = strcspn(word, BLANKS "=\"'");
    size_t value = word[name] == '=' ? name + 1 : 0;
    size_t end = value + quotes_span(slice_of_text(word + value));
    bool is_quoted = end > value && strcspn(word + end, BLANKS) == 0;
    return is_quoted ? end : strcspn(word, BLANKS);
}

char *quotes_next_word(char **rest)
{
    char *word = *rest + strspn(*rest, BLANKS);
    if (*word == '\0' || *word == '#')
        return NULL;
    *rest = word + word_length(word);
    if (**rest != '\0')
        *(*rest)++ = '\0';
    return word;
}
