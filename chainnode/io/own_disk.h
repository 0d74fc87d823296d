/* A node whose disk is not mounted starts on an empty directory. This file warns of that, and
 * handles the return of the real disk, whose incarnations are then too low to register (D59).
 * It also stops a node whose folders are deleted or replaced while it runs (R131). */
#ifndef CATENA_CHAINNODE_IO_OWN_DISK_H
#define CATENA_CHAINNODE_IO_OWN_DISK_H

struct identity;
struct node;
struct wire_beat_reply;

/* Call between identity_open and identity_start. */
void own_disk_log_if_empty(const struct identity *identity);
/* Call before the core sees the reply. If the masters ask for a higher incarnation, stores it and
 * halts the node with runs_again set. */
void own_disk_on_reply(struct node *node, const struct wire_beat_reply *reply);
/* Call once the store is open for good: a recovery replaces its folders. */
void own_disk_watch(struct node *node);
/* For each batch; it looks once a second. May halt the node. */
void own_disk_look(struct node *node);

#endif
