#include "tests/sim/workload/work_restores.h"

#include "tests/sim/workload/workload.h"
#include "wire/manifest.h"

enum { WRITERS = 2, KEYS = 4, CHUNK_BYTES_MAX = 2000 };

struct writer {
    struct actor actor;
    struct restore_source (*choose)(void);
    struct cl_submit put;              /* follows the chunk that is being staged */
    const struct wire_list_item *item; /* being restored; NULL: the snapshot lacks the key */
    struct origin version;             /* that the restore has made */
};

static void act(void *self);

static void submit(struct writer *writer, struct cl_submit request, sim_done *done)
{
    request.bucket = slice_of_text(RESTORED_BUCKET);
    request.key = writer->put.key;
    actor_submit(&writer->actor, &request, done);
}

static void rest(void *self, const struct cl_effect *effect)
{
    (void)effect;
    actor_rest(self, act);
}

/* ---- values of every form ---- */

static void complete(void *self, const struct cl_effect *effect)
{
    (void)effect;
    struct writer *writer = self;
    struct buf *choices = buf_new(WIRE_CHOICE_BYTES);
    wire_choice_encode(&(struct wire_choice){.number = 1}, choices->data);
    struct cl_submit request = topic_put(writer->put.key, choices);
    request.step = WIRE_PUT_COMPLETE;
    request.multi = writer->put.multi;
    request.part = 1;
    submit(writer, request, rest);
}

static void publish(void *self, const struct cl_effect *effect)
{
    struct writer *writer = self;
    if (effect->result.err == ERR_OK)
        submit(writer, writer->put, writer->put.step == WIRE_PUT_PART ? complete : rest);
    else
        actor_rest(self, act);
}

static void stage(void *self, const struct cl_effect *effect)
{
    (void)effect;
    struct writer *writer = self;
    struct cl_submit *put = &writer->put;
    struct cl_submit chunk = topic_put(put->key, topic_value(topic_draw(1, CHUNK_BYTES_MAX)));
    chunk.kind = CL_OP_STAGE;
    chunk.upload = put->upload = topic_draw_id();
    put->size = chunk.size;
    put->checksum = chunk.checksum;
    put->chunk_count = 1;
    put->chunk_bytes = (uint32_t)chunk.size;
    submit(writer, chunk, publish);
}

static void put_in_parts(struct writer *writer)
{
    writer->put.step = WIRE_PUT_PART;
    writer->put.multi = topic_draw_id();
    writer->put.part = 1;
    submit(writer,
           (struct cl_submit){.kind = CL_OP_PUT, .step = WIRE_PUT_OPEN, .multi = writer->put.multi},
           stage);
}

/* ---- restoring ---- */

static void looked(void *self, const struct cl_effect *effect)
{
    const struct writer *writer = self;
    const struct cl_result *now = &effect->result;
    const struct wire_list_item *item = writer->item;
    if (now->err == ERR_OK && origin_compare(now->version, writer->version) == 0 &&
        (now->size != item->size || now->checksum != item->checksum ||
         !slice_equal(now->meta, item->meta)))
        world_fail(topic_world(), "%.*s was restored, and is not what its snapshot shows",
                   (int)item->key.length, (const char *)item->key.data);
    actor_rest(self, act);
}

static void restored(void *self, const struct cl_effect *effect)
{
    struct writer *writer = self;
    enum err err = effect->result.err;
    writer->version = effect->result.version;
    if (err == (writer->item == NULL ? ERR_OK : ERR_NO_KEY) &&
        !workload_snapshot_may_hide(topic_world(), writer->actor.called_us, err))
        world_fail(topic_world(), "a restore of %.*s contradicts the listing of its snapshot: %s",
                   (int)writer->put.key.length, (const char *)writer->put.key.data, err_name(err));
    if (err == ERR_OK && writer->item != NULL)
        submit(writer, (struct cl_submit){.kind = CL_OP_STAT}, looked);
    else
        actor_rest(self, act);
}

static void restore(struct writer *writer, struct restore_source source)
{
    writer->item = view_find(source.objects, writer->put.key);
    submit(writer,
           (struct cl_submit){.kind = CL_OP_PUT, .step = WIRE_PUT_RESTORE, .multi.low = source.id},
           restored);
}

/* ---- the whole ---- */

static void act(void *self)
{
    struct writer *writer = self;
    struct slice key = topic_key((uint32_t)topic_draw(0, KEYS - 1));
    struct restore_source source = writer->choose();
    writer->put = (struct cl_submit){.kind = CL_OP_PUT, .key = key};
    uint64_t choice = topic_draw(0, source.id == 0 ? 7 : 15);
    if (choice >= 8) {
        restore(writer, source);
    } else if (choice >= 6) {
        submit(writer, (struct cl_submit){.kind = CL_OP_DELETE}, rest);
    } else if (choice == 5) {
        submit(writer, (struct cl_submit){.kind = CL_OP_PUT, .step = WIRE_PUT_RESTAMP, .meta = key},
               rest);
    } else if (choice == 4) {
        struct cl_submit put = topic_put(key, topic_value(topic_draw(1, CHUNK_BYTES_MAX)));
        put.step = topic_once_in(2) ? WIRE_PUT_APPEND : WIRE_PUT_VALUE;
        submit(writer, put, rest);
    } else if (choice == 3) {
        put_in_parts(writer);
    } else {
        writer->put.step = choice == 2 ? WIRE_PUT_APPEND : WIRE_PUT_VALUE;
        stage(writer, NULL);
    }
}

bool restores_are_on(const struct world *world)
{
    return world->options.snapshots && world->options.seed % 2 == 1;
}

static void create(void *self);

static void created(void *self, const struct cl_effect *effect)
{
    enum err err = effect->result.err;
    actor_rest(self, err == ERR_OK || err == ERR_BUCKET_EXISTS ? act : create);
}

static void create(void *self)
{
    submit(self, (struct cl_submit){.kind = CL_OP_BUCKET_CREATE, .wall_ms = 1}, created);
}

void restores_begin(struct restore_source (*choose)(void))
{
    for (uint32_t i = 0; i < WRITERS; i++) {
        struct writer *writer = actor_new(sizeof *writer);
        writer->choose = choose;
        actor_rest(&writer->actor, create);
    }
}
