# Placement: pure functions. Needs nothing but base.
add_library(catena_placement STATIC balance.c blocks.c generate.c groups.c hash.c quota.c rebalance.c reorder.c returns.c roles.c split.c zone.c)
target_link_libraries(catena_placement PUBLIC catena_base)
