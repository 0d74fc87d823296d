#include "tools/gateway/text/address.h"

#include <openssl/x509v3.h>

#include "tools/gateway/text/encode.h"

enum { TEXT_SIZE = 48 };

bool gw_address_parse(struct slice text, struct gw_address *ret_address)
{
    char terminated[TEXT_SIZE];
    ASN1_OCTET_STRING *parsed =
        gw_copy_into(terminated, TEXT_SIZE, text) ? a2i_IPADDRESS(terminated) : NULL;
    if (parsed == NULL)
        return false;
    *ret_address = (struct gw_address){.length = (size_t)ASN1_STRING_length(parsed)};
    memcpy(ret_address->bytes, ASN1_STRING_get0_data(parsed), ret_address->length);
    ASN1_OCTET_STRING_free(parsed);
    return true;
}

struct gw_address gw_address_unmapped(struct gw_address address)
{
    static const uint8_t prefix[12] = {[10] = 0xff, 0xff};
    struct gw_address four = {.length = 4};
    if (address.length != 16 || memcmp(address.bytes, prefix, sizeof prefix) != 0)
        return address;
    memcpy(four.bytes, address.bytes + sizeof prefix, four.length);
    return four;
}

bool gw_address_range_parse(struct slice text, struct gw_address_range *ret_range)
{
    const uint8_t *slash = memchr(text.data, '/', text.length);
    size_t length = slash == NULL ? text.length : (size_t)(slash - text.data);
    struct gw_address base;
    char digits[TEXT_SIZE];
    if (!gw_address_parse(slice_of(text.data, length), &base))
        return false;
    uint64_t bits = 8 * base.length;
    if (slash != NULL &&
        (!gw_copy_into(digits, TEXT_SIZE, slice_of(slash + 1, text.length - length - 1)) ||
         !gw_parse_u64(digits, &bits) || bits > 8 * base.length))
        return false;
    *ret_range = (struct gw_address_range){.base = base, .bits = (unsigned)bits};
    return true;
}

bool gw_address_range_contains(const struct gw_address_range *range, struct gw_address address)
{
    size_t whole = range->bits / 8;
    unsigned rest = range->bits % 8;
    uint8_t mask = (uint8_t)(0xff00u >> rest);
    if (range->base.length == 4)
        address = gw_address_unmapped(address);
    return address.length == range->base.length &&
           memcmp(address.bytes, range->base.bytes, whole) == 0 &&
           (rest == 0 || ((address.bytes[whole] ^ range->base.bytes[whole]) & mask) == 0);
}
