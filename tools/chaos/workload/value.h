/* The bytes of a value name the put that wrote them. */
#ifndef CATENA_TOOLS_CHAOS_VALUE_H
#define CATENA_TOOLS_CHAOS_VALUE_H

#include <stddef.h>
#include <stdint.h>

enum { VALUE_BYTES_MIN = 16 };

void value_fill(uint32_t value, void *bytes, size_t length);
/* 0: these are not, to the last byte, what one put wrote. */
uint32_t value_parse(const void *bytes, size_t length);
/* How long the value is that begins there, by its first VALUE_BYTES_MIN bytes. */
size_t value_length(const void *bytes);

#endif
