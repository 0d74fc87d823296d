#include "tools/chaos/workload/gateway_objects.h"

#include "base/buf.h"
#include "base/system/clock.h"
#include "tools/chaos/workload/value.h"

static const char *note_of(const struct worker *worker, char *note)
{
    return text_format(note, LOAD_KEY_BYTES, "%s-1", worker->workload->name);
}

unsigned gateway_ask(struct worker *worker, const char *bucket, const struct s3_request *request,
                     uint32_t *ret_value)
{
    char note[LOAD_KEY_BYTES];
    struct s3 s3;
    struct s3_target target = worker->load->gateway;
    (void)text_format(target.path, sizeof target.path, "/%s", bucket);
    s3_init(&s3, &target, NULL);
    uint64_t call_us = clock_monotonic_us();
    unsigned status = s3_do(&s3, request) == HTTP_ANSWERED ? s3.answer.status : 0;
    if (ret_value != NULL)
        *ret_value = value_parse(s3.answer.body.data, s3.answer.body.length);
    s3_release(&s3);
    worker_note(worker, note_of(worker, note), call_us,
                status / 100 == 2 || status == 404 ? CATENA_OK : CATENA_UNREACHABLE);
    return status;
}

struct gateway_object gateway_put(struct worker *worker, const char *bucket, const char *prefix,
                                  size_t length, const struct s3_header *header)
{
    struct gateway_object object = {.value = worker_next_value(worker)};
    uint8_t *bytes = mem_alloc(length);
    value_fill(object.value, bytes, length);
    const struct s3_request request = {
        .method = "PUT",
        .key = text_format(object.key, sizeof object.key, "%s%u", prefix, object.value),
        .headers = header,
        .header_count = header != NULL,
        .body = slice_of(bytes, length),
    };
    if (gateway_ask(worker, bucket, &request, NULL) != 200)
        object.key[0] = '\0';
    mem_free(bytes);
    return object;
}

void gateway_expect(struct worker *worker, const char *bucket, const struct gateway_object *object,
                    enum promise promise)
{
    char note[LOAD_KEY_BYTES];
    uint32_t value = 0;
    const struct s3_request request = {.method = "GET", .key = object->key};
    unsigned status = gateway_ask(worker, bucket, &request, &value);
    if (status == 200 || status == 404)
        (void)worker_expect(worker, promise, note_of(worker, note),
                            status == 200 && value == object->value, "%s/%s %s", bucket,
                            object->key, status == 404 ? "is gone" : "has other bytes");
}

void gateway_delete(struct worker *worker, const char *bucket, struct gateway_object *object)
{
    (void)gateway_ask(worker, bucket, &(struct s3_request){.method = "DELETE", .key = object->key},
                      NULL);
    object->key[0] = '\0';
}
