# Tests of real processes on loopback, one folder for each subject (README.md).

set(bin ${CMAKE_BINARY_DIR}/bin)
set(helpers ${CMAKE_BINARY_DIR}/tests) # the programs of integration_program
set(lib ${CMAKE_CURRENT_SOURCE_DIR}/lib)

# integration_program(NAME SOURCE... LIBS LIBRARY...): a program that tests run. It is never installed.
function(integration_program name)
  cmake_parse_arguments(ARG "" "" LIBS ${ARGN})
  add_executable(${name} ${ARG_UNPARSED_ARGUMENTS})
  target_link_libraries(${name} PRIVATE ${ARG_LIBS})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${helpers})
endfunction()

# integration_script(NAME SCRIPT TIMEOUT [long] ARGUMENT...): a test that runs a script of the current folder, or a program
# with an absolute path. The folder's name is one of its labels, which puts a long test into a part of tests/run --long.
function(integration_script name script timeout)
  cmake_path(GET CMAKE_CURRENT_SOURCE_DIR FILENAME folder)
  set(labels integration ${folder})
  if("long" IN_LIST ARGN)
    list(REMOVE_ITEM ARGN long)
    list(APPEND labels long)
  endif()
  cmake_path(ABSOLUTE_PATH script NORMALIZE)
  if(CATENA_SANITIZE)
    list(PREPEND script ${lib}/sanitized.sh)
  endif()
  add_test(NAME ${name} COMMAND ${script} ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT ${timeout} SKIP_RETURN_CODE 77
                       ENVIRONMENT_MODIFICATION CATENA_SERVER=set:off) # or commands would find any server of this host
endfunction()

foreach(folder lib chaos cli cluster coding containers copies disks endurance kubernetes library manual mount overload peers platforms release s3 salvage sampled tls)
  add_subdirectory(${folder})
endforeach()
