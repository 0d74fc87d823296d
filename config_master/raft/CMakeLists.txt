add_library(catena_raft STATIC check.c election.c fingerprint.c follow.c history.c log.c membership.c raft.c read.c replicate.c
                               snapshot.c storage.c transfer.c)
target_link_libraries(catena_raft PUBLIC catena_wire catena_base)
