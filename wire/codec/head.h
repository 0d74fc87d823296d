/* The head of a CBOR item (RFC 8949, 3): a major type in the upper three bits of its first byte,
 * and a number in the rest of that byte or in the 1, 2, 4 or 8 bytes after it. Messages consist of
 * little else, and a call into libcbor for each takes several times as long (D207). */
#ifndef CATENA_WIRE_CODEC_HEAD_H
#define CATENA_WIRE_CODEC_HEAD_H

enum {
    HEAD_NUMBER = 0x00,
    HEAD_BYTES = 0x40,
    HEAD_ARRAY = 0x80,
    HEAD_FALSE = 0xf4, /* true is the next one */
};

/* Smaller numbers lie in the first byte. These say how wide the number is that follows it. */
enum { HEAD_U8 = 24, HEAD_U16, HEAD_U32, HEAD_U64 };

#endif
