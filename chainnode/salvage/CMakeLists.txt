catena_sources(sources .)
add_library(catena_cn_salvage STATIC ${sources})
target_link_libraries(catena_cn_salvage PUBLIC catena_cn_core)
