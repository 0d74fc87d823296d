# Only a planted tree has something to hunt (cmake --preset planted).
if(CATENA_PLANTED)
  add_executable(planted_list list.c)
  target_link_libraries(planted_list PRIVATE catena_base)
  set_target_properties(planted_list PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

  # What tests/planted/run and the tests planted_model_* call, and nothing else of the tree.
  add_custom_target(planted)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS suites.txt)
  file(STRINGS suites.txt suites REGEX "^[a-z]")
  list(TRANSFORM suites REPLACE "^(directed|random) [a-z]+ " "")
  string(REPLACE " " ";" suites "${suites}")
  add_dependencies(planted planted_list catena-model ${suites})

  # The first suite that sees each one, from fixed seeds.
  add_test(NAME planted_quick
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --build ${CMAKE_BINARY_DIR} --quick)
  set_tests_properties(planted_quick PROPERTIES LABELS planted TIMEOUT 900)
else()
  add_test(NAME style_planted COMMAND ${CMAKE_SOURCE_DIR}/tests/style/planted.sh ${CMAKE_BINARY_DIR})
  set_tests_properties(style_planted PROPERTIES LABELS style TIMEOUT 60)
endif()
