#include "client/io/protection.h"

#include "client/io/status.h"
#include "wire/messages.h"

enum catena_status protection_check(const char *bucket, const struct catena_protection *protection)
{
    if ((unsigned)protection->mode > CATENA_RETENTION_COMPLIANCE)
        return fail_text(CATENA_INVALID, "%s: unknown mode of retention %d", bucket,
                         (int)protection->mode);
    if ((protection->mode == CATENA_RETENTION_NONE) != (protection->until_ms == 0))
        return fail_text(CATENA_INVALID, "%s: a retention has both a mode and a date", bucket);
    return CATENA_OK;
}

uint8_t protection_flag_of_mode(enum catena_retention mode)
{
    if (mode == CATENA_RETENTION_NONE)
        return 0;
    return mode == CATENA_RETENTION_GOVERNANCE ? WIRE_PROTECT_GOVERNANCE : WIRE_PROTECT_COMPLIANCE;
}

enum catena_retention protection_mode_of_flags(uint8_t flags)
{
    if ((flags & WIRE_PROTECT_COMPLIANCE) != 0)
        return CATENA_RETENTION_COMPLIANCE;
    return (flags & WIRE_PROTECT_GOVERNANCE) != 0 ? CATENA_RETENTION_GOVERNANCE
                                                  : CATENA_RETENTION_NONE;
}

uint8_t protection_flags(const struct catena_protection *protection)
{
    return (uint8_t)(protection_flag_of_mode(protection->mode) |
                     (protection->legal_hold ? WIRE_PROTECT_HOLD : 0));
}

struct catena_protection protection_of(uint8_t flags, uint64_t retain_ms)
{
    return (struct catena_protection){
        .mode = protection_mode_of_flags(flags),
        .until_ms = retain_ms,
        .legal_hold = (flags & WIRE_PROTECT_HOLD) != 0,
    };
}
