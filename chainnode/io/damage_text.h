/* What a reading of a chain found wrong, in words. */
#ifndef CATENA_CHAINNODE_IO_DAMAGE_TEXT_H
#define CATENA_CHAINNODE_IO_DAMAGE_TEXT_H

#include "chainnode/core/integrity/verify.h"

/* Printable, never empty; cut to the size. */
void damage_text(const struct cn_verified *verified, char *ret_text, size_t size);

#endif
