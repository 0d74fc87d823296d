/* The gateway recognizes an operation that failed fast (catena_options.fail_fast_ms) by these words
 * of the error text. */
#ifndef CATENA_BASE_CHAIN_DOWN_H
#define CATENA_BASE_CHAIN_DOWN_H

#define CHAIN_DOWN_TEXT "has no live replica"

#endif
