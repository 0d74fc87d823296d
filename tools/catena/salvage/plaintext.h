/* The bytes of an object as its file has them: decrypted, unless --ciphertext was given. */
#ifndef CATENA_TOOLS_CATENA_SALVAGE_PLAINTEXT_H
#define CATENA_TOOLS_CATENA_SALVAGE_PLAINTEXT_H

#include "chainnode/salvage/value.h"
#include "tools/catena/common/unseal.h"

struct plaintext {
    const struct salvage_object *object;
    const struct unseal *unseal; /* NULL: the bytes are taken as they are stored */
    uint64_t size;
};

/* Of a loaded object. Returns why it cannot be decrypted, or NULL. */
const char *plaintext_open(struct plaintext *text, const struct salvage_object *object,
                           const struct unseal *unseal);
/* As salvage_value_read. */
enum err plaintext_read(const struct plaintext *text, salvage_take_fn *take, void *context,
                        char ret_reason[SALVAGE_REASON_BYTES]);
/* Whether the regular file has these bytes; its size is right. The stores are read only if the
 * object has no checksums of them. */
bool plaintext_is_in_file(const struct plaintext *text, int fd);

#endif
