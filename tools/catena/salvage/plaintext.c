#include "tools/catena/salvage/plaintext.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/text.h"
#include "tools/catena/copy/content.h"

enum { COMPARED_BYTES = 65536 };

static const char *new_reader(const struct plaintext *text, struct seal_reader **ret_reader,
                              uint64_t *ret_size)
{
    const struct cn_object_state *state = &text->object->state;
    struct catena_parts sizes = {.items = cli_alloc((state->part_count + 1) * sizeof *sizes.items)};
    struct salvage_parts parts = salvage_parts_of(text->object);
    struct wire_part part;
    while (salvage_parts_next(&parts, &part))
        sizes.items[sizes.count++].size = part.size;
    const char *why =
        unseal_open_whole(text->unseal, state->meta, state->size, &sizes, ret_reader, ret_size);
    free(sizes.items);
    return why;
}

const char *plaintext_open(struct plaintext *text, const struct salvage_object *object,
                           const struct unseal *unseal)
{
    *text = (struct plaintext){.object = object, .size = object->state.size};
    if (!unseal_is_due(unseal, object->state.meta))
        return NULL;
    if (unseal->ring == NULL)
        return "it is encrypted: give its key with --key-file, or take it as it is stored with "
               "--ciphertext";
    struct seal_reader *reader = NULL;
    text->unseal = unseal;
    const char *why = new_reader(text, &reader, &text->size);
    seal_reader_free(reader);
    return why;
}

struct decrypting {
    struct seal_reader *reader;
    salvage_take_fn *take;
    void *context;
    uint64_t bytes;
    bool is_corrupt;
};

static bool decrypt(void *context, struct slice stored)
{
    struct decrypting *decrypting = context;
    while (stored.length > 0) {
        struct slice plain;
        decrypting->is_corrupt = !seal_read(decrypting->reader, &stored, &plain);
        if (decrypting->is_corrupt ||
            (plain.length > 0 && !decrypting->take(decrypting->context, plain)))
            return false;
        decrypting->bytes += plain.length;
    }
    return true;
}

enum err plaintext_read(const struct plaintext *text, salvage_take_fn *take, void *context,
                        char ret_reason[SALVAGE_REASON_BYTES])
{
    if (text->unseal == NULL)
        return salvage_value_read(text->object, take, context, ret_reason);
    struct decrypting decrypting = {.take = take, .context = context};
    uint64_t size = 0;
    enum err err = ERR_OK;
    decrypting.is_corrupt = new_reader(text, &decrypting.reader, &size) != NULL;
    if (!decrypting.is_corrupt)
        err = salvage_value_read(text->object, decrypt, &decrypting, ret_reason);
    seal_reader_free(decrypting.reader);
    if (!decrypting.is_corrupt && (err != ERR_OK || decrypting.bytes == size))
        return err;
    (void)text_format(ret_reason, SALVAGE_REASON_BYTES, "its bytes cannot be decrypted");
    return ERR_CORRUPT;
}

static bool compare(void *context, struct slice bytes)
{
    const int *fd = context;
    uint8_t found[COMPARED_BYTES];
    while (bytes.length > 0 && !interrupt_seen()) {
        ssize_t count = read(*fd, found, bytes.length < sizeof found ? bytes.length : sizeof found);
        if (count <= 0 || memcmp(found, bytes.data, (size_t)count) != 0)
            return false;
        bytes = slice_of(bytes.data + count, bytes.length - (size_t)count);
    }
    return bytes.length == 0;
}

bool plaintext_is_in_file(const struct plaintext *text, int fd)
{
    char reason[SALVAGE_REASON_BYTES];
    if (text->unseal != NULL || !salvage_value_has_checksums(text->object))
        return plaintext_read(text, compare, &fd, reason) == ERR_OK;
    struct salvage_parts parts = salvage_parts_of(text->object);
    struct wire_part part;
    for (uint64_t offset = 0; salvage_parts_next(&parts, &part); offset += part.size) {
        uint64_t checksum;
        if (part.size > 0 &&
            !(content_checksum(fd, offset, part.size, &checksum) && checksum == part.checksum))
            return false;
    }
    return true;
}
