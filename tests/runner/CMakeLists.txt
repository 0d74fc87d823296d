# tests/run checks itself (README.md).
set(python python3 -B)
add_test(NAME runner COMMAND ${python} -m unittest -v test_runner WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(runner PROPERTIES LABELS style TIMEOUT 300)

# "." is the top of the build tree. Its full path would make tests/run build all of it.
if(CATENA_PLANTED)
  add_test(NAME long_parts COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/check_parts.py . planted planted)
  set_tests_properties(long_parts PROPERTIES LABELS planted TIMEOUT 120 WORKING_DIRECTORY ${CMAKE_BINARY_DIR})
elseif(NOT CATENA_SANITIZE)
  add_test(NAME long_parts COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/check_parts.py . release long)
  set_tests_properties(long_parts PROPERTIES LABELS style TIMEOUT 120 WORKING_DIRECTORY ${CMAKE_BINARY_DIR})
endif()

# It builds a tree of its own.
add_test(NAME libfuzzer COMMAND ${CMAKE_SOURCE_DIR}/tests/fuzz/run --seconds 30)
set_tests_properties(libfuzzer PROPERTIES LABELS long TIMEOUT 3000)
