catena_sources(sources .)
add_library(catena_cn_core STATIC ${sources})
target_link_libraries(catena_cn_core PUBLIC catena_placement catena_wire catena_base)
