#include "chainnode/core/read/list_versions.h"

#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_version.h"
#include "wire/version_id.h"

/* One of the two ranges of a bucket, and its next row. */
struct range {
    struct kv_iterator *rows;
    bool has_row;
    struct cn_object_key key;
    struct slice row;
    struct cn_object_row decoded;
    uint64_t found;
};

struct cn_version_walk {
    const struct kv *kv;
    uint32_t chain;
    uint64_t bucket;
    struct range objects;
    struct range versions;
    struct range *told; /* its row was given out: the next call moves on */
    enum err err;
    /* The key whose versions are told now; its null version waits for its turn. */
    bool is_in_key;
    bool is_newest;
    uint8_t name[BOUND_KEY_BYTES];
    size_t name_length;
    struct buf *null_row;
    struct origin null_made;
};

/* An object from before versioning. A kept one may have another bit (objects/kept.h). */
static bool is_plain(uint8_t kind)
{
    return (kind & CN_VERSION_HAS) == 0;
}

static void advance(struct cn_version_walk *walk, struct range *range)
{
    struct slice key;
    range->has_row =
        walk->err == ERR_OK && kv_iterator_next(walk->kv, range->rows, &key, &range->row);
    if (range->has_row) {
        range->found++;
        range->has_row = cn_object_key_decode(key, &range->key) &&
                         cn_object_row_decode(range->row, &range->decoded);
        if (!range->has_row)
            walk->err = ERR_CORRUPT;
    } else if (walk->err == ERR_OK) {
        walk->err = kv_iterator_err(walk->kv, range->rows);
    }
}

static struct slice name_of(const struct cn_version_walk *walk)
{
    return slice_of(walk->name, walk->name_length);
}

static void drop_null(struct cn_version_walk *walk)
{
    buf_unref(walk->null_row);
    walk->null_row = NULL;
}

/* Another row follows in the iterator before its turn comes. */
static void hold_null(struct cn_version_walk *walk, const struct range *range)
{
    drop_null(walk);
    walk->null_row = buf_copy(range->row);
    walk->null_made = is_plain(range->decoded.kind) ? range->decoded.version : range->decoded.made;
}

/* The key of the next version. Its object's row shows the newest one and is passed; between the
 * beginnings of both walks an object of before versioning may have got its row as a version. */
static void enter_key(struct cn_version_walk *walk)
{
    struct range *objects = &walk->objects;
    struct range *versions = &walk->versions;
    memcpy(walk->name, versions->key.name.data, versions->key.name.length);
    walk->name_length = versions->key.name.length;
    walk->is_in_key = true;
    walk->is_newest = true;
    if (objects->has_row && slice_equal(objects->key.name, name_of(walk))) {
        if (is_plain(objects->decoded.kind))
            hold_null(walk, objects);
        advance(walk, objects);
    }
    if (!wire_id_is_null(versions->key.id))
        return;
    if (PLANTED(D47_LIST_WITHOUT_NULL))
        drop_null(walk);
    else
        hold_null(walk, versions);
    advance(walk, versions);
}

static bool is_of_key(const struct cn_version_walk *walk)
{
    return walk->versions.has_row && slice_equal(walk->versions.key.name, name_of(walk));
}

static uint8_t kind_of(struct cn_version_walk *walk, uint8_t row_kind)
{
    unsigned kind = WIRE_VERSION_THERE | (walk->is_newest ? WIRE_VERSION_NEWEST : 0);
    if (is_plain(row_kind) || (row_kind & CN_VERSION_NULL) != 0)
        kind |= WIRE_VERSION_NULL;
    if ((row_kind & CN_VERSION_MARKER) != 0)
        kind |= WIRE_VERSION_MARKER;
    walk->is_newest = false;
    return (uint8_t)kind;
}

/* False: the key has no more. */
static bool next_of_key(struct cn_version_walk *walk, struct cn_listed_version *ret_version)
{
    const struct range *versions = &walk->versions;
    bool has_row = is_of_key(walk);
    if (walk->null_row != NULL &&
        (!has_row || origin_compare(walk->null_made, versions->decoded.made) > 0)) {
        struct cn_object_row row;
        if (!cn_object_row_decode(buf_slice(walk->null_row), &row))
            IMPOSSIBLE("it was decoded before");
        *ret_version = (struct cn_listed_version){.name = name_of(walk),
                                                  .row = buf_slice(walk->null_row),
                                                  .made = walk->null_made,
                                                  .kind = kind_of(walk, row.kind)};
        walk->null_made = (struct origin){0}; /* told; the row stays until the next call */
        walk->told = NULL;
        return true;
    }
    if (!has_row)
        return false;
    *ret_version = (struct cn_listed_version){.name = name_of(walk),
                                              .row = versions->row,
                                              .made = versions->decoded.made,
                                              .kind = kind_of(walk, versions->decoded.kind)};
    walk->told = &walk->versions;
    return true;
}

bool cn_version_walk_next(struct cn_version_walk *walk, struct cn_listed_version *ret_version,
                          enum err *ret_err)
{
    if (walk->told != NULL)
        advance(walk, walk->told);
    walk->told = NULL;
    if (walk->null_row != NULL && origin_is_none(walk->null_made))
        drop_null(walk);
    while (walk->err == ERR_OK) {
        if (walk->is_in_key && next_of_key(walk, ret_version))
            return true;
        walk->is_in_key = false;
        struct range *objects = &walk->objects;
        struct range *versions = &walk->versions;
        if (walk->err != ERR_OK || (!objects->has_row && !versions->has_row))
            break;
        if (versions->has_row &&
            (!objects->has_row || slice_compare(versions->key.name, objects->key.name) <= 0)) {
            enter_key(walk);
            continue;
        }
        if (!is_plain(
                objects->decoded.kind)) { /* its versions were removed between both beginnings */
            advance(walk, objects);
            continue;
        }
        walk->is_newest = true;
        *ret_version = (struct cn_listed_version){.name = objects->key.name,
                                                  .row = objects->row,
                                                  .made = objects->decoded.version,
                                                  .kind = kind_of(walk, 0)};
        walk->told = objects;
        return true;
    }
    *ret_err = walk->err;
    return false;
}

/* Behind one version of a key: only the newest that is left shows whether another one is. */
static void enter_behind(struct cn_version_walk *walk, struct origin after)
{
    enter_key(walk);
    bool has_newer = is_of_key(walk) && origin_compare(walk->versions.decoded.made, after) >= 0;
    if (walk->null_row != NULL && origin_compare(walk->null_made, after) >= 0) {
        has_newer = true;
        drop_null(walk);
    }
    walk->is_newest = !has_newer;
    if (!is_of_key(walk) || origin_compare(walk->versions.decoded.made, after) < 0)
        return;
    struct cn_key from = cn_key_version(walk->chain, walk->bucket, name_of(walk), after);
    walk->kv->ops->iterator_seek(walk->versions.rows, cn_key_slice(&from));
    advance(walk, &walk->versions);
    if (is_of_key(walk) && origin_compare(walk->versions.decoded.made, after) == 0)
        advance(walk, &walk->versions);
}

struct cn_version_walk *cn_version_walk_new(const struct kv *kv, uint32_t chain,
                                            const struct wire_list *list, struct slice end)
{
    struct cn_version_walk *walk = mem_calloc(1, sizeof *walk);
    walk->kv = kv;
    walk->chain = chain;
    walk->bucket = list->bucket;
    struct slice none = slice_of(NULL, 0);
    bool is_behind = slice_compare(list->start_after, list->prefix) > 0;
    bool is_within = is_behind && !id128_is_none(list->after_id);
    struct slice first = is_behind ? list->start_after : list->prefix;
    struct cn_key from = cn_key_object(chain, list->bucket, first);
    struct cn_key to = end.length > 0 ? cn_key_object(chain, list->bucket, end)
                                      : cn_key_object(chain, list->bucket + 1, none);
    /* The older view comes first: what has become a version since is seen twice, and not never. */
    walk->objects.rows =
        kv_iterate_heads(walk->kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    from = is_behind && !is_within ? cn_key_versions_end(chain, list->bucket, first)
                                   : cn_key_versions(chain, list->bucket, first);
    to = end.length > 0 ? cn_key_versions(chain, list->bucket, end)
                        : cn_key_object(chain, (list->bucket | CN_SHADOW_BIT) + 1, none);
    walk->versions.rows =
        kv_iterate_heads(walk->kv, CN_FAMILY_OBJECTS, cn_key_slice(&from), cn_key_slice(&to));
    advance(walk, &walk->objects);
    advance(walk, &walk->versions);
    if (is_within && walk->versions.has_row &&
        slice_equal(walk->versions.key.name, list->start_after))
        enter_behind(walk, wire_id_turned_back(list->after_id));
    return walk;
}

void cn_version_walk_seek(struct cn_version_walk *walk, struct slice name)
{
    struct cn_key object = cn_key_object(walk->chain, walk->bucket, name);
    struct cn_key version = cn_key_versions(walk->chain, walk->bucket, name);
    walk->kv->ops->iterator_seek(walk->objects.rows, cn_key_slice(&object));
    walk->kv->ops->iterator_seek(walk->versions.rows, cn_key_slice(&version));
    walk->told = NULL;
    walk->is_in_key = false;
    drop_null(walk);
    advance(walk, &walk->objects);
    advance(walk, &walk->versions);
}

void cn_version_walk_found(const struct cn_version_walk *walk, uint64_t *ret_objects,
                           uint64_t *ret_versions)
{
    *ret_objects = walk->objects.found;
    *ret_versions = walk->versions.found;
}

void cn_version_walk_free(struct cn_version_walk *walk)
{
    if (walk == NULL)
        return;
    walk->kv->ops->iterator_free(walk->objects.rows);
    walk->kv->ops->iterator_free(walk->versions.rows);
    drop_null(walk);
    mem_free(walk);
}
