# What one operation costs, counted: the figures belong to the optimized build of gcc.
add_executable(cost_operation operation.c)
target_link_libraries(cost_operation PRIVATE catena_chain_world catena_test_core_bench catena_transport)
set_target_properties(cost_operation PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND CMAKE_C_COMPILER_ID STREQUAL "GNU" AND NOT CATENA_SANITIZE
   AND CMAKE_C_COMPILER_VERSION VERSION_LESS 13)
  target_sources(cost_operation PRIVATE allocator.c)
  add_test(NAME cost_instructions
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/instructions $<TARGET_FILE:cost_operation>)
  set_tests_properties(cost_instructions PROPERTIES LABELS unit TIMEOUT 120 SKIP_RETURN_CODE 77)
endif()

# Fills a node with up to 10^8 objects, for tools/bench/scale.
add_executable(bulk_load bulk_load.c ${CMAKE_SOURCE_DIR}/tools/bench/keys.c ${CMAKE_SOURCE_DIR}/tools/bench/values.c)
target_link_libraries(bulk_load PRIVATE catena_node_parts catena_cn_core m)
set_target_properties(bulk_load PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
