#include "base/store/rocksdb/kv_format.h"

#include <pthread.h>

static uint32_t crc_table[256];
static pthread_once_t crc_once = PTHREAD_ONCE_INIT;

uint64_t kv_format_fixed(const uint8_t *bytes, unsigned length)
{
    uint64_t value = 0;
    while (length-- > 0)
        value = value << 8 | bytes[length];
    return value;
}

bool kv_format_varint(struct slice *rest, uint64_t *ret_value)
{
    *ret_value = 0;
    for (unsigned shift = 0; shift < 64 && rest->length > 0; shift += 7) {
        uint8_t byte = rest->data[0];
        *rest = slice_of(rest->data + 1, rest->length - 1);
        *ret_value |= (uint64_t)(byte & 127) << shift;
        if (byte < 128)
            return true;
    }
    return false;
}

static void fill_crc_table(void)
{
    for (uint32_t byte = 0; byte < 256; byte++) {
        uint32_t crc = byte;
        for (unsigned bit = 0; bit < 8; bit++)
            crc = (crc >> 1) ^ ((crc & 1) != 0 ? UINT32_C(0x82f63b78) : 0);
        crc_table[byte] = crc;
    }
}

uint32_t kv_format_crc(struct slice bytes)
{
    (void)pthread_once(&crc_once, fill_crc_table);
    uint32_t crc = UINT32_MAX;
    for (size_t i = 0; i < bytes.length; i++)
        crc = (crc >> 8) ^ crc_table[(crc ^ bytes.data[i]) & 255];
    crc = ~crc;
    return ((crc >> 15) | (crc << 17)) + UINT32_C(0xa282ead8);
}
