#include "chainnode/io/families.h"

#include <string.h>

#include "base/contract.h"
#include "base/store/space/kv_ballast.h"
#include "base/store/space/kv_space.h"
#include "base/system/file.h"
#include "base/text.h"
#include "chainnode/core/cn_core.h"
#include "chainnode/core/format/rows_codec.h"

enum {
    BLOOM_BITS = 10,
    SMALL_BUFFER_BYTES = 1 << 20,
    STATE_KEY_BYTES = 6, /* state and sum of a chain, with every write to it */
    CHAIN_KEY_BYTES = 4, /* copies, backups and logs write keys in their order */
    SMALL_FILE_BYTES = 128 << 10,
    BUFFERS_PER_FAMILY = 2, /* one fills while the other is written out */
};

/* Of the memory for write buffers, in hundredths; the families that are missing here are small. */
enum { SHARE_OBJECTS = 20, SHARE_CHUNKS = 14, SHARE_PENDING = 54, SHARE_SESSIONS = 6 };

/* The records of META that neither a scan nor the masters can give back (R136): set-aside and
 * preserved copies, and each replica's state, corrupt chunks, gaps, lineage, checksum and doubts;
 * the generation of the masters. */
static const char *const vital[] = {"a/", "c/", "d/", "g/", "l/", "m/f", "q/", "s/", "u/", NULL};

static uint64_t share(uint64_t write_buffer_bytes, uint64_t hundredths)
{
    uint64_t bytes = write_buffer_bytes / BUFFERS_PER_FAMILY * hundredths / 100;
    return bytes < SMALL_BUFFER_BYTES ? SMALL_BUFFER_BYTES : bytes;
}

void families_layout(const char *directory, uint64_t cache_bytes, uint64_t write_buffer_bytes,
                     struct families *ret_families)
{
    /* Objects and sessions are looked up by keys that are often absent: filters. So are chunks, by
     * each put: their bytes live in the value log (D10), and what a put replaces there is garbage.
     * Pending rows die young: most never reach a table. */
    const struct kv_store_family families[CN_FAMILY_COUNT] = {
        [CN_FAMILY_META] = {.name = "meta",
                            .holds_counts = true,
                            .vital = vital,
                            .often_replaced = true,
                            .write_buffer_bytes = SMALL_BUFFER_BYTES,
                            .place_key_bytes = STATE_KEY_BYTES},
        [CN_FAMILY_OBJECTS] = {.name = "objects",
                               .reclaimed = true,
                               .read_soon = true,
                               .head_bytes = cn_object_head_bytes,
                               .place_key_bytes = CHAIN_KEY_BYTES,
                               .bloom_bits = BLOOM_BITS,
                               .write_buffer_bytes = share(write_buffer_bytes, SHARE_OBJECTS)},
        [CN_FAMILY_CHUNKS] = {.name = "chunks",
                              .reclaimed = true,
                              .bloom_bits = BLOOM_BITS,
                              .external_min_bytes = FAMILIES_EXTERNAL_BYTES_MIN,
                              .write_buffer_bytes = share(write_buffer_bytes, SHARE_CHUNKS)},
        [CN_FAMILY_UPLOADS] = {.name = "uploads", .write_buffer_bytes = SMALL_BUFFER_BYTES},
        [CN_FAMILY_SESSIONS] = {.name = "sessions",
                                .often_replaced = true,
                                .bloom_bits = BLOOM_BITS,
                                .write_buffer_bytes = share(write_buffer_bytes, SHARE_SESSIONS)},
        [CN_FAMILY_PENDING] = {.name = "pending",
                               .single_deletes = true,
                               .short_lived = true,
                               .has_heirs = true,
                               .write_buffer_bytes = share(write_buffer_bytes, SHARE_PENDING)},
        [CN_FAMILY_PURGE] = {.name = "purge", .write_buffer_bytes = SMALL_BUFFER_BYTES},
        [CN_FAMILY_MULTI] = {.name = "multi",
                             .reclaimed = true,
                             .write_buffer_bytes = SMALL_BUFFER_BYTES},
        [CN_FAMILY_TOKENS] = {.name = "tokens", .write_buffer_bytes = SMALL_BUFFER_BYTES},
    };
    memcpy(ret_families->families, families, sizeof families);
    text_format(ret_families->path, sizeof ret_families->path, "%s/store", directory);
    ret_families->options = (struct kv_store_options){
        .directory = ret_families->path,
        .families = ret_families->families,
        .family_count = CN_FAMILY_COUNT,
        .create = true,
        .cache_bytes = cache_bytes,
    };
}

void families_make_space(const char *directory, const char *values_dir)
{
    struct families families;
    char path[FAMILIES_PATH_BYTES + 32];
    families_layout(directory, 0, 0, &families);
    kv_space_watch(directory, text_format(path, sizeof path, "%s/quota", families.path));
    if (values_dir[0] != '\0')
        kv_space_watch(values_dir,
                       text_format(path, sizeof path, "%s/quota.values", families.path));
    kv_ballast_halve_if_short(families.path);
}

void families_make_all_space(const char *directory)
{
    struct families families;
    families_layout(directory, 0, 0, &families);
    kv_ballast_remove(families.path);
}

enum err families_write_file(const char *directory, const char *path, struct slice contents)
{
    enum err err = file_write(path, contents);
    if (err != ERR_NO_SPACE)
        return err;
    struct families families;
    families_layout(directory, 0, 0, &families);
    kv_space_refused(directory);
    uint64_t held = kv_ballast_bytes(families.path);
    (void)kv_ballast_resize(families.path, held > SMALL_FILE_BYTES ? held - SMALL_FILE_BYTES : 0);
    return file_write(path, contents);
}

enum err families_open(const char *directory, uint64_t cache_bytes, uint64_t write_buffer_bytes,
                       struct kv_store **ret_store, char *ret_text, size_t text_size)
{
    struct families families;
    families_layout(directory, cache_bytes, write_buffer_bytes, &families);
    return kv_store_open(&families.options, ret_store, ret_text, text_size);
}
