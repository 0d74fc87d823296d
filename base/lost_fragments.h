/* A read that reaches too few fragments has no status code of its own, because released programs
 * retry by the codes that they know. The gateway recognizes it by these words of the error text. */
#ifndef CATENA_BASE_LOST_FRAGMENTS_H
#define CATENA_BASE_LOST_FRAGMENTS_H

#define LOST_FRAGMENTS_TEXT "fragments of an erasure-coded chunk"

#endif
