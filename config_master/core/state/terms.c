#include "config_master/core/state/terms.h"

#include <string.h>

enum { TERM_BYTES = 16 };

void cm_terms_begin(struct cm_terms *terms, uint64_t id, uint64_t after)
{
    if (terms->count > 0 && terms->items[terms->count - 1].id == id)
        return;
    if (terms->count == CM_TERMS) {
        terms->count--;
        memmove(terms->items, terms->items + 1, terms->count * sizeof terms->items[0]);
        terms->floor = terms->items[0].after;
    }
    terms->items[terms->count++] = (struct cm_term){.id = id, .after = after};
}

uint64_t cm_terms_id_at(const struct cm_terms *terms, uint64_t index)
{
    for (uint32_t i = terms->count; i > 0; i--)
        if (terms->items[i - 1].after < index)
            return terms->items[i - 1].id;
    return 0;
}

void cm_terms_write(struct cm_writer *writer, const struct cm_terms *terms)
{
    cm_write_u64(writer, terms->floor);
    cm_write_u32(writer, terms->count);
    for (uint32_t i = 0; i < terms->count; i++) {
        cm_write_u64(writer, terms->items[i].id);
        cm_write_u64(writer, terms->items[i].after);
    }
}

void cm_terms_read(struct cm_reader *reader, struct cm_terms *ret_terms)
{
    ret_terms->floor = cm_read_u64(reader);
    ret_terms->count = cm_read_count(reader, CM_TERMS, TERM_BYTES);
    uint64_t least = ret_terms->floor;
    for (uint32_t i = 0; i < ret_terms->count; i++) {
        struct cm_term *term = &ret_terms->items[i];
        term->id = cm_read_u64(reader);
        term->after = cm_read_u64(reader);
        if (term->id == 0 || term->after < least)
            reader->failed = true;
        least = term->after;
    }
}
