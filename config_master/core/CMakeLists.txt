# The configuration master's core: replicated state and its leader. No I/O.
catena_sources(sources .)
add_library(catena_cm_core STATIC ${sources})
target_link_libraries(catena_cm_core PUBLIC catena_chain_plan catena_placement catena_wire catena_base)
