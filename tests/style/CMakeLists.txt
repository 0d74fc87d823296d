# Style is a test (CONTRIBUTING.md). Each script prints what is wrong, where, and what to write instead.
foreach(check layers circles headers_alone format banned files docs limits self_test)
  add_test(NAME style_${check}
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${check}.sh
           WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(style_${check} PROPERTIES LABELS style TIMEOUT 300)
endforeach()

add_test(NAME style_options
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/options.sh ${CMAKE_BINARY_DIR}/bin
         WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_tests_properties(style_options PROPERTIES LABELS style TIMEOUT 300)
