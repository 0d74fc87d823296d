#include "tools/catena/mirror/mirror_origin.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/hash.h"
#include "base/snapshot_name.h"
#include "base/text.h"

/* A source id is this, then four numbers: the origin's site, epoch and LSN, and the sender. */
#define ID_PREFIX "catena"
#define ID_NUMBER ":%016" PRIx64
enum { ID_NUMBERS = 4, ID_DIGITS = 16 };

uint64_t mirror_site(const char *cluster, const char *bucket, uint64_t created_ms, struct slice key)
{
    struct text name = {0};
    /* A snapshot is the same site as its bucket, so that a mirror can continue from either. */
    int length = (int)snapshot_ref_bucket(slice_of_text(bucket)).length;
    text_append(&name, "%s/%.*s/%" PRIu64 "/", cluster, length, bucket, created_ms);
    text_append_bytes(&name, key);
    uint64_t site = checksum_bytes(slice_of(name.data, name.length));
    text_release(&name);
    return site;
}

static bool parse_source_id(const char *text, uint64_t numbers[ID_NUMBERS])
{
    if (text == NULL || strncmp(text, ID_PREFIX, strlen(ID_PREFIX)) != 0)
        return false;
    text += strlen(ID_PREFIX);
    for (size_t i = 0; i < ID_NUMBERS; i++, text += 1 + ID_DIGITS) {
        if (text[0] != ':' || strspn(text + 1, "0123456789abcdef") != ID_DIGITS)
            return false;
        numbers[i] = strtoull(text + 1, NULL, 16);
    }
    return text[0] == '\0';
}

void mirror_version_init(struct history_version *version, const struct catena_version_item *item,
                         const char *source_id, uint64_t site)
{
    uint64_t numbers[ID_NUMBERS];
    _Static_assert(sizeof version->origin == 3 * sizeof(uint64_t), "its bytes are the name");
    *version = (struct history_version){.item = item,
                                        .name = slice_of(&version->origin, sizeof version->origin),
                                        .origin = {site, item->place}};
    if (!parse_source_id(source_id, numbers))
        return;
    version->origin = (struct history_origin){numbers[0], {numbers[1], numbers[2]}};
    version->sender = numbers[3];
}

const char *mirror_source_id(const struct history_version *version, uint64_t sender,
                             char text[MIRROR_SOURCE_ID_SIZE])
{
    const struct history_origin *origin = &version->origin;
    return text_format(text, MIRROR_SOURCE_ID_SIZE,
                       ID_PREFIX ID_NUMBER ID_NUMBER ID_NUMBER ID_NUMBER, origin->site,
                       origin->place.epoch, origin->place.lsn, sender);
}
