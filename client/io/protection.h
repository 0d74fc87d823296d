/* Retention and legal holds: between the public form and the flags WIRE_PROTECT_*. */
#ifndef CATENA_CLIENT_IO_PROTECTION_H
#define CATENA_CLIENT_IO_PROTECTION_H

#include "client/include/catena.h"

enum catena_status protection_check(const char *bucket, const struct catena_protection *protection);
uint8_t protection_flags(const struct catena_protection *protection);
struct catena_protection protection_of(uint8_t flags, uint64_t retain_ms);
uint8_t protection_flag_of_mode(enum catena_retention mode);
enum catena_retention protection_mode_of_flags(uint8_t flags);

#endif
