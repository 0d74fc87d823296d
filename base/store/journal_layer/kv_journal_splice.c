#include "base/store/journal_layer/kv_journal_splice.h"

#include "base/bytes.h"
#include "base/common_prefix.h"
#include "base/contract.h"
#include "base/hash.h"
#include "base/list.h"
#include "base/map.h"

enum {
    NAME_BYTES = 32,           /* payloads are looked up by so many of their first bytes */
    BASES_BYTES_MAX = 8 << 20, /* beyond this, the least recently written ones are forgotten */
};

/* ---- the format ---- */

void kv_splice_encode_header(const struct kv_splice *splice, uint8_t out[KV_SPLICE_HEADER_BYTES])
{
    PRE(splice->own.length <= UINT32_MAX);
    bytes_put_u64(out, splice->earlier);
    bytes_put_u32(out + 8, splice->shared_bytes);
    bytes_put_u32(out + 12, (uint32_t)splice->own.length);
}

static bool is_within(struct slice segment, uint64_t offset, uint64_t length)
{
    return offset <= segment.length && length <= segment.length - offset;
}

static bool decode(struct slice segment, uint64_t offset, struct kv_splice *ret_splice)
{
    if (!is_within(segment, offset, KV_SPLICE_HEADER_BYTES))
        return false;
    const uint8_t *in = segment.data + offset;
    *ret_splice = (struct kv_splice){
        .earlier = bytes_get_u64(in),
        .shared_bytes = bytes_get_u32(in + 8),
        .own = slice_of(in + KV_SPLICE_HEADER_BYTES, bytes_get_u32(in + 12)),
    };
    return is_within(segment, offset + KV_SPLICE_HEADER_BYTES, ret_splice->own.length) &&
           ret_splice->shared_bytes <= offset;
}

bool kv_splice_length(struct slice segment, uint64_t offset, size_t *ret_length)
{
    struct kv_splice splice;
    if (!decode(segment, offset, &splice))
        return false;
    *ret_length = splice.shared_bytes + splice.own.length;
    return true;
}

/* From the end to the beginning: each splice supplies what lies behind its shared bytes. */
bool kv_place_read(struct slice segment, uint64_t place, size_t length, uint8_t *out)
{
    for (unsigned depth = 0; (place & KV_PLACE_SPLICE) != 0; depth++) {
        struct kv_splice splice;
        if (depth == KV_SPLICE_DEPTH_MAX || !decode(segment, place & ~KV_PLACE_SPLICE, &splice) ||
            length > splice.shared_bytes + splice.own.length)
            return false;
        if (length > splice.shared_bytes) {
            memcpy(out + splice.shared_bytes, splice.own.data, length - splice.shared_bytes);
            length = splice.shared_bytes;
        }
        place = splice.earlier;
    }
    if (!is_within(segment, place, length))
        return false;
    memcpy(out, segment.data + place, length);
    return true;
}

/* ---- the writer's bases ---- */

struct base {
    struct list_node node;
    uint64_t name;
    struct buf *payload;
    uint64_t place;
    unsigned depth; /* how many splices a reader of that place passes */
};

struct kv_bases {
    struct map by_name;
    struct list_node by_age; /* the oldest first */
    size_t bytes;
};

struct kv_bases *kv_bases_new(void)
{
    struct kv_bases *bases = mem_calloc(1, sizeof *bases);
    map_init(&bases->by_name);
    list_init(&bases->by_age);
    return bases;
}

static void forget(struct kv_bases *bases, struct base *base)
{
    (void)map_remove(&bases->by_name, base->name);
    list_remove(&base->node);
    bases->bytes -= sizeof *base + base->payload->length;
    buf_unref(base->payload);
    mem_free(base);
}

static void forget_oldest(struct kv_bases *bases, size_t bytes_kept)
{
    LIST_FOREACH_SAFE (node, &bases->by_age) {
        if (bases->bytes <= bytes_kept)
            return;
        forget(bases, CONTAINER_OF(node, struct base, node));
    }
}

void kv_bases_clear(struct kv_bases *bases)
{
    forget_oldest(bases, 0);
}

void kv_bases_free(struct kv_bases *bases)
{
    if (bases == NULL)
        return;
    kv_bases_clear(bases);
    map_release(&bases->by_name);
    mem_free(bases);
}

bool kv_bases_splice(struct kv_bases *bases, struct buf *payload, uint64_t offset,
                     struct kv_splice *ret_splice)
{
    if (payload->length < NAME_BYTES || payload->length > BASES_BYTES_MAX / 2)
        return false;
    uint64_t name = checksum_bytes(slice_of(payload->data, NAME_BYTES));
    struct base *earlier = map_get(&bases->by_name, name);
    size_t shared = earlier == NULL || earlier->depth == KV_SPLICE_DEPTH_MAX
                        ? 0
                        : common_prefix_bytes(buf_slice(earlier->payload), buf_slice(payload));
    struct base *base = mem_alloc(sizeof *base);
    *base = (struct base){.name = name, .payload = buf_ref(payload), .place = offset};
    if (shared >= NAME_BYTES) {
        *ret_splice = (struct kv_splice){
            .earlier = earlier->place,
            .shared_bytes = (uint32_t)shared,
            .own = slice_of(payload->data + shared, payload->length - shared),
        };
        base->place |= KV_PLACE_SPLICE;
        base->depth = earlier->depth + 1;
    }
    if (earlier != NULL)
        forget(bases, earlier);
    forget_oldest(bases, BASES_BYTES_MAX - sizeof *base - payload->length);
    (void)map_put(&bases->by_name, name, base);
    list_append(&bases->by_age, &base->node);
    bases->bytes += sizeof *base + payload->length;
    return shared >= NAME_BYTES;
}
