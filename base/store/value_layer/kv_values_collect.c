/* Giving space back: the live records of a segment that is mostly garbage are appended again, their
 * rows are moved in one synced write, and then the segment has no live bytes. */
#include "base/buf.h"
#include "base/contract.h"
#include "base/store/reclaim/kv_reclaim.h"
#include "base/store/space/kv_headroom.h"
#include "base/store/value_layer/kv_values_internal.h"
#include "base/text.h"

/* Looking at the row behind a record that turns out to be garbage costs about this much. */
enum { GARBAGE_BYTES_COST = 4096 };
/* Of the collection after one write, so that the writes behind it do not wait long. */
enum { COLLECT_BYTES_MAX = 4 << 20 };

/* The records that a step has moved. */
struct step {
    uint64_t cost;
    uint64_t copied;
    struct value_log_record first; /* its key is not valid */
    struct move {
        uint64_t from;
        uint64_t to;
        uint64_t bytes;
    } * moves;
    size_t count;
    size_t capacity;
};

static struct move *add_move(struct step *step)
{
    if (step->count == step->capacity) {
        step->capacity = step->capacity == 0 ? 16 : step->capacity * 2;
        step->moves = mem_realloc(step->moves, step->capacity * sizeof *step->moves);
    }
    return &step->moves[step->count++];
}

/* Does the row of this record's key still name it? */
static enum err is_named(struct kv_values *values, const struct value_log_record *record,
                         bool *ret_is_named)
{
    *ret_is_named = false;
    if (record->family >= kv_rocksdb_family_count(values->db) ||
        !kv_values_has(values, record->family))
        return ERR_OK;
    struct value_pointer pointer;
    enum err err = kv_values_look_up(values, record->family, record->key, ret_is_named, &pointer);
    *ret_is_named = err == ERR_OK && *ret_is_named && pointer.segment == record->pointer.segment &&
                    pointer.offset == record->pointer.offset;
    return err;
}

static enum err move(struct kv_values *values, struct step *step,
                     const struct value_log_record *record)
{
    struct value_log *log = values->log;
    struct buf *value = buf_new(record->pointer.length);
    enum err err = value_log_read(log, &record->pointer, record->key.length, value->data);
    if (err != ERR_OK) {
        /* The chain has the value elsewhere; here reading it tells, as it would have. */
        buf_unref(value);
        value_log_collect_damaged(log);
        return ERR_OK;
    }
    const struct slice piece = buf_slice(value);
    struct value_pointer pointer;
    err = value_log_append(log, record->family, record->key, &piece, 1, &pointer);
    buf_unref(value);
    if (err != ERR_OK)
        return err;
    kv_values_stage_pointer(values, record->family, record->key, &pointer);
    uint64_t bytes = value_log_record_bytes(record->key.length, pointer.length);
    *add_move(step) =
        (struct move){.from = record->pointer.segment, .to = pointer.segment, .bytes = bytes};
    if (step->count == 1)
        step->first = *record;
    step->copied += bytes;
    step->cost += bytes;
    return ERR_OK;
}

static enum err fill(struct kv_values *values, struct step *step, uint64_t bytes_max)
{
    struct value_log *log = values->log;
    struct value_log_record record;
    while (step->cost < bytes_max && value_log_collect_next(log, &record)) {
        bool named = false;
        enum err err = is_named(values, &record, &named);
        if (err == ERR_OK && named)
            err = move(values, step, &record);
        if (err != ERR_OK) {
            value_log_collect_back(log, step->count > 0 ? &step->first : &record);
            return err;
        }
        step->cost += GARBAGE_BYTES_COST;
    }
    enum err err = step->count > 0 ? value_log_sync(log) : ERR_OK;
    if (err != ERR_OK)
        value_log_collect_back(log, &step->first);
    return err;
}

static enum err move_rows(struct kv_values *values, const struct step *step, char *ret_text,
                          size_t text_size)
{
    struct value_log *log = values->log;
    enum err err = kv_journal_commit(values->journal, true, ret_text, text_size);
    if (err != ERR_OK) {
        values->is_frozen = true;
        return err == ERR_NO_SPACE ? ERR_OK : err;
    }
    for (size_t i = 0; i < step->count; i++) {
        value_log_live(log, step->moves[i].to, (int64_t)step->moves[i].bytes);
        value_log_live(log, step->moves[i].from, -(int64_t)step->moves[i].bytes);
    }
    value_log_collect_count(log, step->copied);
    value_log_counted(log);
    value_log_rows_durable(log);
    return ERR_OK;
}

static enum err sync_rows(struct kv_values *values, char *ret_text, size_t text_size)
{
    enum err err = kv_journal_sync(values->journal, ret_text, text_size);
    if (err == ERR_OK)
        value_log_rows_durable(values->log);
    return err;
}

static enum err collect_step(struct kv_values *values, struct step *step, uint64_t bytes_max,
                             char *ret_text, size_t text_size)
{
    struct value_log *log = values->log;
    enum err err = fill(values, step, bytes_max);
    if (err != ERR_OK) {
        kv_journal_discard(values->journal);
        value_log_counted(log);
        if (ret_text != NULL)
            text_format(ret_text, text_size, "collecting large values: %s", err_text(err));
        return err;
    }
    if (step->count > 0)
        return move_rows(values, step, ret_text, text_size);
    return ERR_OK;
}

/* As the disk fills up, segments with less and less garbage are worth collecting. */
static void offer_more(struct kv_values *values)
{
    unsigned share = kv_reclaim_share(values->reclaim);
    if (share > KV_RECLAIM_SHARE_DEFAULT)
        value_log_offer(values->log, share);
}

static enum err collect(struct kv_values *values, uint64_t bytes_max, bool *ret_more,
                        char *ret_text, size_t text_size)
{
    *ret_more = false;
    if (values->is_frozen)
        return ERR_OK;
    struct value_log *log = values->log;
    struct step step = {0};
    enum err err = ERR_OK;
    offer_more(values);
    /* Without room for the live values of a segment, only what is garbage as a whole goes. */
    bool is_full = value_log_can_collect(log) &&
                   !kv_headroom_claim(values->headroom, value_log_collect_bytes(log));
    if (!is_full && value_log_can_collect(log))
        err = collect_step(values, &step, bytes_max, ret_text, text_size);
    mem_free(step.moves);
    if (err == ERR_NO_SPACE || err == ERR_SHORTAGE) { /* later */
        is_full = true;
        err = ERR_OK;
    }
    if (err == ERR_OK && value_log_waits_for_rows(log))
        err = sync_rows(values, ret_text, text_size);
    if (err != ERR_OK)
        return err;
    value_log_unlink(log);
    offer_more(values);
    *ret_more = value_log_waits(log) || (!is_full && value_log_can_collect(log));
    return ERR_OK;
}

/* Whoever writes pays for the space, with at most half of what it wrote: writes go on at more than
 * half of their rate, and moving so much usually frees three times as much. */
enum err kv_values_collect_after(struct kv_values *values, uint64_t appended, char *ret_text,
                                 size_t text_size)
{
    if (appended == 0 || !value_log_must_collect(values->log))
        return ERR_OK;
    bool has_more = false;
    uint64_t bytes_max = appended / 2;
    return collect(values, bytes_max < COLLECT_BYTES_MAX ? bytes_max : COLLECT_BYTES_MAX, &has_more,
                   ret_text, text_size);
}

enum err kv_values_idle(struct kv_values *values, uint64_t bytes_max, bool *ret_more,
                        char *ret_text, size_t text_size)
{
    *ret_more = false;
    enum err err = value_log_rest(values->log);
    if (err == ERR_OK)
        return collect(values, bytes_max, ret_more, ret_text, text_size);
    if (ret_text != NULL)
        text_format(ret_text, text_size, "large values: %s", err_text(err));
    return err;
}
