add_library(catena_wire STATIC access_key.c backing.c chunk_blocks.c claims.c excerpt.c manifest.c message.c restarts.c
            schema.c stripe.c)
target_link_libraries(catena_wire PUBLIC catena_base)
add_subdirectory(codec)
add_subdirectory(transport)
