add_library(catena_test_core_bench STATIC core_bench.c)
target_link_libraries(catena_test_core_bench PUBLIC catena_client_core PkgConfig::CHECK)
set(label ${area_label})
set(area_label) # a core has no threads
foreach(test test_cl_admin test_cl_ask test_cl_get test_cl_list test_cl_map test_cl_multipart test_cl_reader test_cl_route test_cl_session test_cl_split
             test_cl_feed test_cl_guards test_cl_lock test_cl_transaction test_cl_update
             load/test_cl_commit load/test_cl_flow load/test_cl_late load/test_cl_nearest load/test_cl_window)
  catena_unit_test(${test} LIBS catena_test_core_bench)
endforeach()
catena_unit_test(test_cl_random OPTIMIZED LIBS catena_test_core_bench)
catena_unit_test(coded/test_cl_stripe LIBS catena_test_core_bench SOURCES coded/holders.c)
set(area_label ${label})
add_library(catena_test_fake_cluster STATIC fake_cluster.c fake_documents.c fake_multipart.c)
target_link_libraries(catena_test_fake_cluster PUBLIC catena_client_io catena_cm_core PkgConfig::CHECK)
foreach(test test_client_calls test_client_keys test_client_memory test_client_multipart test_client_objects)
  catena_unit_test(${test} LIBS catena_test_fake_cluster)
endforeach()
catena_unit_test(test_direct LIBS catena_client_io catena_test_files)
catena_unit_test(test_client_attributes LIBS catena_client_io)
catena_unit_test(test_client_lease LIBS catena_client_io)
catena_unit_test(test_known LIBS catena_client_io catena_test_files SOURCES ../tls/certificates.c)
catena_unit_test(test_client_wake LIBS catena_test_fake_cluster)
target_link_options(test_client_wake PRIVATE -Wl,--wrap=transport_take,--wrap=transport_sleep)
# The program of the documentation, against both libraries.
add_executable(client_example ${CMAKE_SOURCE_DIR}/docs/example.c)
target_link_libraries(client_example PRIVATE catena_shared)
add_executable(client_example_static ${CMAKE_SOURCE_DIR}/docs/example.c)
target_link_libraries(client_example_static PRIVATE catena_static)
set_target_properties(client_example client_example_static
                      PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
catena_unit_test(test_client_example LIBS catena_test_fake_cluster)
add_dependencies(test_client_example client_example catena_shared)
target_compile_definitions(test_client_example PRIVATE
  EXAMPLE="$<TARGET_FILE:client_example>" LIBRARY="$<TARGET_FILE:catena_shared>"
  HEADERS="${CMAKE_SOURCE_DIR}/client/include")
