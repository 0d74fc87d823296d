/* A message's header in a buffer of its own, for tests that take it apart or send it by hand. */
#ifndef CATENA_TESTS_LIB_WIRE_HEADER_H
#define CATENA_TESTS_LIB_WIRE_HEADER_H

#include "wire/codec/codec.h"

/* ERR_OK or ERR_TOO_LARGE. */
static inline enum err wire_encode_buf(const struct wire_message *message, struct buf **ret_header)
{
    enum { GUESS_BYTES = 512 };
    size_t bytes = 0;
    struct buf *header = buf_new(GUESS_BYTES);
    enum err err = wire_encode(message, header->data, GUESS_BYTES, &bytes);
    if (err == ERR_NO_SPACE) {
        buf_unref(header);
        header = buf_new(bytes);
        err = wire_encode(message, header->data, bytes, &bytes);
    }
    if (err != ERR_OK) {
        buf_unref(header);
        return err;
    }
    header->length = bytes;
    *ret_header = header;
    return ERR_OK;
}

#endif
