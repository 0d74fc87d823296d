#include "tools/chaos/workload/appended.h"

#include "base/map.h"
#include "tools/chaos/workload/value.h"

/* `found`: value -> where its record begins. */
static bool find_records(struct slice object, struct map *found, struct text *why)
{
    for (size_t at = 0, length = 0; at < object.length; at += length) {
        const uint8_t *record = object.data + at;
        length = object.length - at < VALUE_BYTES_MIN ? 0 : value_length(record);
        uint32_t value = length > object.length - at ? 0 : value_parse(record, length);
        if (value == 0) {
            text_append(why, "no whole record begins at byte %zu", at);
            return false;
        }
        if (map_put(found, value, (void *)(uintptr_t)record) != NULL) {
            text_append(why, "record %u is there twice", value);
            return false;
        }
    }
    return true;
}

static bool is_as_told(const struct appended *append, struct slice object, const uint8_t *record,
                       struct text *why)
{
    if (record == NULL && append->is_done)
        text_append(why, "record %u was acknowledged, and is missing", append->value);
    else if (record != NULL && !append->is_done)
        text_append(why, "record %u was said to have failed, and is there", append->value);
    else if (record != NULL && (uint64_t)(record - object.data) != append->offset)
        text_append(why, "record %u is at byte %td instead of %llu", append->value,
                    record - object.data, (unsigned long long)append->offset);
    else
        return true;
    return false;
}

bool appended_check(struct slice object, const struct appended *appends, size_t count,
                    struct text *why)
{
    struct map found;
    map_init(&found);
    bool is_good = find_records(object, &found, why);
    for (size_t i = 0; is_good && i < count; i++)
        is_good = is_as_told(&appends[i], object, map_get(&found, appends[i].value), why);
    map_release(&found);
    return is_good;
}
