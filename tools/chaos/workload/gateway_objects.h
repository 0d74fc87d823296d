/* Objects that a worker writes once through its gateway and judges itself: for the workloads whose
 * objects the library cannot read, or that the gateway deletes. */
#ifndef CATENA_TOOLS_CHAOS_GATEWAY_OBJECTS_H
#define CATENA_TOOLS_CHAOS_GATEWAY_OBJECTS_H

#include "tools/chaos/workload/load.h"

struct gateway_object {
    char key[LOAD_KEY_BYTES]; /* "": none is stored */
    uint32_t value;
};

/* One request for `bucket`, recorded with worker_note(). Returns its HTTP status, or 0 if there was
 * no answer. *ret_value (may be NULL) names the body of the answer (value.h). */
unsigned gateway_ask(struct worker *worker, const char *bucket, const struct s3_request *request,
                     uint32_t *ret_value);
/* A new object whose key begins with `prefix`; `header` may be NULL. Its key is "" unless the put
 * was acknowledged. */
struct gateway_object gateway_put(struct worker *worker, const char *bucket, const char *prefix,
                                  size_t length, const struct s3_header *header);
/* Reads it, and judges that it is there with its bytes. */
void gateway_expect(struct worker *worker, const char *bucket, const struct gateway_object *object,
                    enum promise promise);
/* Afterwards its key is "", whatever the answer. */
void gateway_delete(struct worker *worker, const char *bucket, struct gateway_object *object);

#endif
