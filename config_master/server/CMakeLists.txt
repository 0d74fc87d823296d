# The cluster core may not exist yet in a partial tree.
add_library(catena_cm_server STATIC addresses.c clocks.c cores.c effects.c history.c identity.c masters.c peers.c
                                   route.c step.c)
target_link_libraries(catena_cm_server PUBLIC catena_raft catena_cm_core)
