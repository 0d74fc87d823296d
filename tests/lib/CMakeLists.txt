# What several kinds of tests share. The first links only pure layers, so the simulator can use it.
add_library(catena_test_lib STATIC folder_driver.c kv_memory.c kv_tree.c wire_random.c)
target_link_libraries(catena_test_lib PUBLIC catena_wire catena_base)

add_library(catena_test_kv STATIC kv_conformance.c)
target_link_libraries(catena_test_kv PUBLIC catena_base PkgConfig::CHECK)

add_library(catena_test_page STATIC page_table.c)
target_link_libraries(catena_test_page PUBLIC catena_system catena_base PkgConfig::CHECK)

add_library(catena_test_files STATIC temp_directory.c)
target_link_libraries(catena_test_files PUBLIC catena_base)

# Looks into a chain node's store.
add_library(catena_test_census STATIC chunk_census.c content_check.c)
target_link_libraries(catena_test_census PUBLIC catena_cn_core catena_base)

add_test(NAME waiting COMMAND python3 -B -m unittest -v test_waiting WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(waiting PROPERTIES LABELS style TIMEOUT 60)
