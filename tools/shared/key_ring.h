/* Master keys of a file: a line each, 32 bytes in hex or base64; blank lines and those that begin
 * with '#' are skipped. The first one is for new objects, the others open older ones. */
#ifndef CATENA_TOOLS_SHARED_KEY_RING_H
#define CATENA_TOOLS_SHARED_KEY_RING_H

#include "base/text.h"
#include "tools/shared/seal.h"

struct key_ring;

/* False: error says what is wrong, and never what the keys are. */
bool key_ring_parse(struct slice content, struct key_ring **ret_ring, struct text *error);
/* Also refuses a file with an unsafe mode (base/secret_mode.h). */
bool key_ring_load(const char *path, struct key_ring **ret_ring, struct text *error);
/* Overwrites the keys. NULL is fine. */
void key_ring_free(struct key_ring *ring);

size_t key_ring_count(const struct key_ring *ring);
const uint8_t *key_ring_key(const struct key_ring *ring, size_t index);
/* NULL: it is not there. */
const uint8_t *key_ring_find(const struct key_ring *ring, const uint8_t id[SEAL_KEY_ID_BYTES]);

#endif
