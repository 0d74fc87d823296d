# Style is a test (CONTRIBUTING.md). Each script prints what is wrong, where, and what to write instead.
foreach(check layers circles floors headers_alone format banned files docs limits rules compose self_test)
  add_test(NAME style_${check}
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${check}.sh
           WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(style_${check} PROPERTIES LABELS style TIMEOUT 300)
endforeach()

add_test(NAME style_options
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/options.sh ${CMAKE_BINARY_DIR}/bin
         WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
add_test(NAME style_help COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/help.py ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(style_options style_help PROPERTIES LABELS style TIMEOUT 300)

add_test(NAME style_reference COMMAND ${CMAKE_SOURCE_DIR}/tools/reference/generate.py --check)
add_test(NAME style_chart COMMAND ${CMAKE_SOURCE_DIR}/tools/reference/chart.py --check)
set_tests_properties(style_reference style_chart PROPERTIES LABELS style TIMEOUT 300)

# The pages describe all programs, so they can only be compared if all are built.
if(FUSE_FOUND)
  add_test(NAME style_option_pages
           COMMAND ${CMAKE_SOURCE_DIR}/tools/reference/options.py --check --bin ${CMAKE_BINARY_DIR}/bin)
  set_tests_properties(style_option_pages PROPERTIES LABELS style TIMEOUT 300)
endif()

# The linters, on the files that lint_exempt.txt does not list. The tree's path as a word of its own would make tests/run
# build all of it.
foreach(linter exempt clang-tidy shellcheck ruff mypy analyzer)
  string(REPLACE - _ name style_lint_${linter})
  add_test(NAME ${name}
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint.py ${linter} --build=${CMAKE_BINARY_DIR}
           WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES LABELS style TIMEOUT 300)
endforeach()
set_tests_properties(style_lint_analyzer style_headers_alone PROPERTIES LABELS long TIMEOUT 1800)
# These start a process on every core.
set_tests_properties(style_format style_lint_clang_tidy style_lint_shellcheck PROPERTIES PROCESSORS 2)

# CI builds only a part of clang's tree. This gets its warnings for the rest.
if(CMAKE_C_COMPILER_ID STREQUAL Clang AND CATENA_SANITIZE STREQUAL thread)
  add_test(NAME clang_warnings
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint.py warnings --build=${CMAKE_BINARY_DIR}
           WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(clang_warnings PROPERTIES LABELS warnings TIMEOUT 900 COST 900 PROCESSORS 2)
endif()
