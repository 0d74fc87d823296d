#include "chainnode/core/replica/set_aside_table.h"

#include "base/bytes.h"
#include "chainnode/core/format/disk_chains.h"
#include "chainnode/core/format/rows_codec.h"
#include "chainnode/core/format/rows_sum.h"
#include "chainnode/core/format/set_aside_stored.h"
#include "chainnode/core/replica/structs.h"
#include "chainnode/core/state/state.h"

enum { FORMAT = 1, KEY_BYTES = 6, HEAD_BYTES = 8, RECORD_BYTES = HEAD_BYTES + 8 * 8 };

static struct cn_key key_of(uint32_t number)
{
    struct cn_key key = cn_key_state(number);
    key.bytes[0] = 'a';
    return key;
}

void cn_set_aside_put(struct cn_set_aside *aside, struct kv_batch *batch)
{
    const struct wire_copy *copy = &aside->copy;
    uint8_t value[RECORD_BYTES] = {FORMAT, copy->state, copy->flags & WIRE_COPY_INCOMPLETE,
                                   (uint8_t)aside->splits};
    const uint64_t numbers[] = {copy->position.epoch,
                                copy->position.lsn,
                                copy->restart.epoch,
                                copy->restart.position.epoch,
                                copy->restart.position.lsn,
                                copy->objects,
                                copy->bytes,
                                copy->locked};
    bytes_put_u32(value + 4, copy->chain);
    for (size_t i = 0; i < ARRAY_COUNT(numbers); i++)
        bytes_put_u64(value + HEAD_BYTES + 8 * i, numbers[i]);
    struct cn_key key = key_of(copy->number);
    kv_batch_put(batch, CN_FAMILY_META, cn_key_slice(&key), slice_of(value, sizeof value), NULL);
    aside->is_dirty = false;
}

static bool decode(struct slice key, struct slice value, struct cn_set_aside *ret_aside)
{
    if (key.length != KEY_BYTES || value.length != RECORD_BYTES || value.data[0] != FORMAT)
        return false;
    const uint8_t *in = value.data + HEAD_BYTES;
    struct wire_copy copy = {
        .number = bytes_get_u32(key.data + 2),
        .chain = bytes_get_u32(value.data + 4),
        .state = value.data[1],
        .flags = value.data[2] & WIRE_COPY_INCOMPLETE,
        .position = {bytes_get_u64(in), bytes_get_u64(in + 8)},
        .restart = {bytes_get_u64(in + 16), {bytes_get_u64(in + 24), bytes_get_u64(in + 32)}},
        .objects = bytes_get_u64(in + 40),
        .bytes = bytes_get_u64(in + 48),
        .locked = bytes_get_u64(in + 56),
    };
    *ret_aside = (struct cn_set_aside){.copy = copy, .splits = value.data[3]};
    return copy.number >= CN_SET_ASIDE_FIRST && copy.number < 2 * CN_SET_ASIDE_FIRST &&
           copy.chain < BOUND_CHAINS && copy.state >= WIRE_COPY_MOVING &&
           copy.state <= WIRE_COPY_DISCARDING && ret_aside->splits <= CN_SPLITS_MAX;
}

enum err cn_set_aside_load(struct cn_core *core)
{
    struct kv_scan rows =
        kv_scan_begin(&core->kv, CN_FAMILY_META, slice_of_text("a/"), slice_of_text("a0"));
    while (kv_scan_next(&rows)) {
        struct cn_set_aside read;
        if (!decode(rows.key, rows.value, &read)) {
            rows.err = ERR_CORRUPT;
            break;
        }
        struct cn_set_aside *aside = mem_alloc(sizeof *aside);
        *aside = read;
        (void)map_put(&CN_RESCUE(core)->set_aside, aside->copy.number, aside);
    }
    return kv_scan_end(&rows);
}

/* `states` has a bit for each enum wire_copy_state that is wanted. */
static enum err stored_next(const struct kv *kv, uint32_t from, unsigned states,
                            struct wire_copy *ret_copy)
{
    struct cn_key first = key_of(from);
    struct kv_scan rows =
        kv_scan_begin(kv, CN_FAMILY_META, cn_key_slice(&first), slice_of_text("a0"));
    struct cn_set_aside read;
    bool is_found = false;
    while (!is_found && kv_scan_next(&rows))
        is_found = decode(rows.key, rows.value, &read) && (states >> read.copy.state & 1) != 0;
    enum err err = kv_scan_end(&rows);
    if (err != ERR_OK || !is_found)
        return err != ERR_OK ? err : ERR_NOT_FOUND;
    *ret_copy = read.copy;
    return ERR_OK;
}

enum err cn_set_aside_stored_next(const struct kv *kv, uint32_t from, struct wire_copy *ret_copy)
{
    return stored_next(kv, from, 1u << WIRE_COPY_SET_ASIDE | 1u << WIRE_COPY_RECOVERED, ret_copy);
}

enum err cn_set_aside_needed_next(const struct kv *kv, uint32_t from, struct wire_copy *ret_copy)
{
    return stored_next(kv, from, 1u << WIRE_COPY_MOVING | 1u << WIRE_COPY_SET_ASIDE, ret_copy);
}

enum err cn_set_aside_stored_get(const struct kv *kv, uint32_t number,
                                 struct cn_set_aside *ret_aside)
{
    struct cn_key key = key_of(number);
    struct buf *record;
    enum err err = kv_get(kv, CN_FAMILY_META, cn_key_slice(&key), &record);
    if (err == ERR_OK &&
        (record == NULL || !decode(cn_key_slice(&key), buf_slice(record), ret_aside)))
        err = record == NULL ? ERR_NOT_FOUND : ERR_CORRUPT;
    buf_unref(record);
    return err;
}

void cn_set_aside_release(struct cn_core *core)
{
    size_t cursor = 0;
    struct cn_set_aside *aside;
    while ((aside = map_next(&CN_RESCUE(core)->set_aside, &cursor, NULL)) != NULL)
        mem_free(aside);
    map_release(&CN_RESCUE(core)->set_aside);
}

struct cn_set_aside *cn_set_aside_add(struct cn_core *core)
{
    struct cn_set_aside *aside = mem_calloc(1, sizeof *aside);
    aside->copy.number = CN_SET_ASIDE_FIRST;
    while (map_get(&CN_RESCUE(core)->set_aside, aside->copy.number) != NULL)
        aside->copy.number++;
    (void)map_put(&CN_RESCUE(core)->set_aside, aside->copy.number, aside);
    return aside;
}

void cn_set_aside_remove(struct cn_core *core, struct cn_set_aside *aside, struct kv_batch *batch)
{
    struct cn_key key = key_of(aside->copy.number);
    struct cn_key rest = cn_key_sum(aside->copy.number);
    kv_batch_delete(batch, CN_FAMILY_META, cn_key_slice(&key));
    kv_batch_delete(batch, CN_FAMILY_META, cn_key_slice(&rest));
    mem_free(map_remove(&CN_RESCUE(core)->set_aside, aside->copy.number));
}

struct cn_set_aside *cn_set_aside_moving(const struct cn_core *core, uint32_t chain)
{
    size_t cursor = 0;
    struct cn_set_aside *aside;
    while ((aside = map_next(&CN_RESCUE(core)->set_aside, &cursor, NULL)) != NULL)
        if (aside->copy.chain == chain && aside->copy.state == WIRE_COPY_MOVING)
            return aside;
    return NULL;
}

bool cn_set_aside_is_stuck(const struct cn_core *core, const struct cn_chain *source,
                           const struct cn_chain *heir)
{
    size_t cursor = 0;
    const struct cn_set_aside *aside;
    while ((aside = map_next(&CN_RESCUE(core)->set_aside, &cursor, NULL)) != NULL)
        if (aside->is_stuck && aside->source == source->id &&
            (heir == NULL || (aside->copy.chain == heir->id &&
                              aside->copy.restart.epoch == cn_restart_epoch(heir))))
            return true;
    return false;
}

bool cn_set_aside_is_unfinished(const struct cn_core *core, const struct cn_set_aside *aside)
{
    const struct cn_rescue_job *job = &CN_RESCUE(core)->job;
    return job->kind == CN_JOB_LEFTOVERS && job->to == aside->copy.number;
}

struct wire_set_aside cn_set_aside_summary(const struct cn_core *core)
{
    struct wire_set_aside summary = {.waiting = CN_RESCUE(core)->waiting};
    size_t cursor = 0;
    const struct cn_set_aside *aside;
    while ((aside = map_next(&CN_RESCUE(core)->set_aside, &cursor, NULL)) != NULL) {
        if (aside->copy.state != WIRE_COPY_DISCARDING)
            summary.flags |= aside->copy.flags & WIRE_COPY_UNREADABLE;
        if (aside->copy.state == WIRE_COPY_MOVING)
            summary.waiting++;
        if (aside->copy.state != WIRE_COPY_SET_ASIDE)
            continue;
        summary.undecided++;
        summary.objects += aside->copy.objects;
    }
    if (CN_RESCUE(core)->awaits_child)
        summary.flags |= WIRE_COPY_AWAITS_CHILD;
    if (core->is_full && (summary.waiting > 0 || CN_RESCUE(core)->job.kind == CN_JOB_SPLIT))
        summary.flags |= WIRE_COPY_NO_SPACE;
    return summary;
}
