/* Quotes in the files that operators write (D93). A value may be enclosed in a pair of " or ',
 * which is not part of it and protects blanks and #. There are no escapes, and a quote in any other
 * position is an ordinary character. */
#ifndef CATENA_BASE_DAEMON_QUOTES_H
#define CATENA_BASE_DAEMON_QUOTES_H

#include "base/slice.h"

/* The length of the quoted string at the start of text, including both quotes; 0 if there is none.
 */
size_t quotes_span(struct slice text);
/* The value without its enclosing quotes, if it has any. */
struct slice quotes_strip(struct slice value);
/* The same for a string, which it shortens. Returns a pointer into it. */
char *quotes_strip_in_place(char *value);

/* Cuts the next word out of a line and advances *rest. NULL at the end of the line or at a comment.
 * "A B" and NAME="A B" are one word each, and are returned with their quotes. */
char *quotes_next_word(char **rest);

#endif
