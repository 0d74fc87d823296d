# A program of its own, so that catena needs no RocksDB.
catena_sources(sources .)
add_executable(catena-salvage main.c ${sources})
target_link_libraries(catena-salvage PRIVATE catena_cli catena_cn_salvage catena_node_parts)
install(TARGETS catena-salvage COMPONENT server)
install(FILES ${CMAKE_SOURCE_DIR}/docs/man/catena-salvage.1 DESTINATION share/man/man1 COMPONENT server)
