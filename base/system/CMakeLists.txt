# Help with the operating system, for drivers and tools. Cores do not link this.
add_library(catena_system STATIC allowance.c clock.c condition.c device_read.c directory_lock.c directory_watch.c disk_read.c failed_reads.c file.c
  home.c host.c listener.c process.c typed_file.c)

# The version can change with any commit or edit, so every build checks it.
set(check_version ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DNUMBER=${PROJECT_VERSION} -DOUT=${CMAKE_BINARY_DIR}
                  -P ${CMAKE_SOURCE_DIR}/tools/packaging/version.cmake)
add_custom_target(catena_version COMMAND ${check_version} COMMENT "Checking the version" VERBATIM
                  BYPRODUCTS ${CMAKE_BINARY_DIR}/release.c ${CMAKE_BINARY_DIR}/release.cmake)
target_sources(catena_system PRIVATE ${CMAKE_BINARY_DIR}/release.c)
add_dependencies(catena_system catena_version)
target_link_libraries(catena_system PUBLIC catena_base Threads::Threads)
