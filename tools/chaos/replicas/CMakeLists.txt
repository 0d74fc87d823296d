# Looks into the stores of stopped nodes.
add_library(catena_replicas STATIC replicas.c stripes.c)
target_link_libraries(catena_replicas PUBLIC catena_node_parts catena_base)
