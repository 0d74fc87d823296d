/* Tells a reader where the fragments of a coded chunk are (R103). */
#ifndef CATENA_CHAINNODE_CORE_READ_STUB_ANSWER_H
#define CATENA_CHAINNODE_CORE_READ_STUB_ANSWER_H

#include "chainnode/core/types/cn_internal.h"
#include "wire/stripe.h"

#define CN_CODED_TEXT                                                                              \
    "the object is erasure coded, which this program does not support: read it with release 0.5 "  \
    "or newer, or through an S3 gateway"

/* For the answer to a client's request; valid until the next step. A retired group has no holders.
 * NULL: the request was refused. */
const struct wire_coded_chunk *cn_describe_stub(struct cn_core *core, const struct cn_event *event,
                                                const struct wire_stub *stub, bool knows_stubs,
                                                bool wants_addresses);

/* A CHUNK_GET for which the driver has found a stub. */
void cn_recv_chunk_get(struct cn_core *core, const struct cn_event *event);

#endif
