# Retention, watches, locks and appends through catena.h.
add_executable(library_test library/appends.c library/harness.c library/locks.c library/main.c library/versions.c
                            library/watches.c lib/cluster.c lib/history.c)
target_link_libraries(library_test PRIVATE catena_client_io Threads::Threads)
set_target_properties(library_test PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_test(NAME library COMMAND library_test ${CMAKE_BINARY_DIR}/bin calm)
add_test(NAME library_failures COMMAND library_test ${CMAKE_BINARY_DIR}/bin failures)
set_tests_properties(library PROPERTIES LABELS integration TIMEOUT 300)
set_tests_properties(library_failures PROPERTIES LABELS "integration;long" TIMEOUT 900)
