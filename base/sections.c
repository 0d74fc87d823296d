#include "base/sections.h"

#include "base/bytes.h"
#include "base/text.h"

bool sections_split(struct slice document, struct sections *ret_sections)
{
    *ret_sections = (struct sections){0};
    if (document.length == 0 || document.data[0] != SECTIONS_FORMAT)
        return document.length == 0;
    struct slice rest = slice_of(document.data + 1, document.length - 1);
    struct slice bytes;
    unsigned number = 0;
    unsigned last = 0;
    bool is_sorted = true;
    while (is_sorted && section_next(&rest, &number, &bytes)) {
        is_sorted = number > last;
        ret_sections->at[number] = bytes;
        last = number;
    }
    if (is_sorted && rest.length == 0)
        return true;
    *ret_sections = (struct sections){0};
    return false;
}

void sections_join(const struct sections *sections, struct text *out)
{
    static const uint8_t format = SECTIONS_FORMAT;
    text_append_bytes(out, slice_of(&format, 1));
    for (unsigned number = 1; number < SECTION_NUMBERS; number++) {
        if (sections->at[number].data == NULL)
            continue;
        uint8_t head[SECTION_HEAD_BYTES] = {(uint8_t)number};
        bytes_put_u32(head + 1, (uint32_t)sections->at[number].length);
        text_append_bytes(out, slice_of(head, sizeof head));
        text_append_bytes(out, sections->at[number]);
    }
}
