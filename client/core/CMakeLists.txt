catena_sources(sources .)
add_library(catena_client_core STATIC ${sources})
target_link_libraries(catena_client_core PUBLIC catena_placement catena_wire)
