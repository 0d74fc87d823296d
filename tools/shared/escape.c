#include "tools/shared/escape.h"

static bool is_unreserved(uint8_t c)
{
    return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '.' || c == '_' || c == '~';
}

void gw_uri_encode(struct text *out, struct slice bytes, bool keep_slash)
{
    static const char digits[] = "0123456789ABCDEF";
    size_t begin = 0; /* of a run that stays as it is */
    for (size_t i = 0; i < bytes.length; i++) {
        uint8_t c = bytes.data[i];
        if (is_unreserved(c) || (c == '/' && keep_slash))
            continue;
        char piece[3] = {'%', digits[c >> 4], digits[c & 15]};
        if (i > begin)
            text_append_bytes(out, slice_of(bytes.data + begin, i - begin));
        text_append_bytes(out, slice_of(piece, 3));
        begin = i + 1;
    }
    if (bytes.length > begin)
        text_append_bytes(out, slice_of(bytes.data + begin, bytes.length - begin));
}

static int hex_value(uint8_t c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    c = (uint8_t)(c | 0x20);
    return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

bool escape_uri_decode(struct text *out, struct slice text, bool plus_is_blank)
{
    for (size_t i = 0; i < text.length; i++) {
        uint8_t byte = text.data[i];
        if (byte == '%') {
            if (text.length - i < 3 || hex_value(text.data[i + 1]) < 0 ||
                hex_value(text.data[i + 2]) < 0)
                return false;
            byte = (uint8_t)(hex_value(text.data[i + 1]) * 16 + hex_value(text.data[i + 2]));
            i += 2;
        } else if (byte == '+' && plus_is_blank) {
            byte = ' ';
        }
        text_append_bytes(out, slice_of(&byte, 1));
    }
    return true;
}

void gw_hex_encode(const uint8_t *bytes, size_t length, char *text)
{
    static const char digits[] = "0123456789abcdef";
    for (size_t i = 0; i < length; i++) {
        text[2 * i] = digits[bytes[i] >> 4];
        text[2 * i + 1] = digits[bytes[i] & 15];
    }
    text[2 * length] = '\0';
}
