/* "Did you mean": the word of a list that a person most likely wanted to type. */
#ifndef CATENA_TOOLS_CATENA_SIMILAR_H
#define CATENA_TOOLS_CATENA_SIMILAR_H

#include <stddef.h>

enum { SIMILAR_FAR = 99 };

/* How many letters were mistyped, left out, added or exchanged with their neighbour; SIMILAR_FAR if
 * they are too many for a word of that length to be meant. */
unsigned similar_distance(const char *typed, const char *word);

#endif
