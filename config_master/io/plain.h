/* Clients that are connected without TLS: who would be cut off by `catena admin set tls-only 1`.
 * Each master knows its own ones, so whoever wants all asks every master: a STATUS request with the
 * name below, which only operators get an answer to. */
#ifndef CATENA_CONFIG_MASTER_IO_PLAIN_H
#define CATENA_CONFIG_MASTER_IO_PLAIN_H

#include "config_master/io/master.h"

/* An accepted connection was opened or closed. */
void plain_note(struct master *master, const struct transport_event *event);
/* True: the message asked for them, and was answered. */
bool plain_answer(struct master *master, const struct transport_event *event);

#endif
