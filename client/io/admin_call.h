/* Blocking requests to the masters (the ADMIN message). */
#ifndef CATENA_CLIENT_IO_ADMIN_CALL_H
#define CATENA_CLIENT_IO_ADMIN_CALL_H

#include "client/io/call.h"

struct admin_call {
    /* admin_op and its arguments. A deadline of 0 stands for the client's timeout. */
    struct cl_submit submit;
    /* Optional, as in struct wait. end->result->admin is NULL if the request has failed. */
    void (*take)(struct wait *wait, const struct call_end *end);
    void *context;
    /* Optional: the statuses for ERR_EXISTS and ERR_NOT_FOUND, instead of CATENA_INVALID. */
    enum catena_status if_exists;
    enum catena_status if_not_found;
    enum err *ret_err;        /* optional: the outcome, more exact than the status */
    struct buf **ret_payload; /* optional: the payload of the reply, which the caller releases */
};

/* Sends the request, waits for the reply, and sets this thread's error text. Refuses a client that
 * is NULL or must not block here; *ret_err and *ret_payload are then left alone. */
enum catena_status admin_call(struct catena_client *client, struct admin_call call);

#endif
