/* Narrows the answer to a GET to the parts that it selects (R126). */
#ifndef CATENA_CHAINNODE_CORE_READ_EXCERPT_ANSWER_H
#define CATENA_CHAINNODE_CORE_READ_EXCERPT_ANSWER_H

#include "wire/messages.h"

/* `object` is the filled-in body of a reply, whose payload may be replaced. A corrupt manifest
 * stays whole, so that the reader finds it corrupt. */
void cn_answer_excerpt(const struct wire_get *get, struct wire_object *object);

#endif
