cmake_minimum_required(VERSION 3.25)
# The public header has the version, for whoever compiles against it; everything else takes it from there.
file(STRINGS client/include/catena.h numbers REGEX "^#define CATENA_VERSION_(MAJOR|MINOR|PATCH) ")
list(TRANSFORM numbers REPLACE "^.* " "")
list(JOIN numbers "." version)
project(catena VERSION ${version} LANGUAGES C)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS client/include/catena.h)

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_C_VISIBILITY_PRESET hidden)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)
set(CMAKE_ARCHIVE_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)

option(CATENA_TESTS "Build the tests" ON)
option(CATENA_WERROR "Treat warnings as errors" OFF)
option(CATENA_PLANTED "Planted bugs (base/planted.h): for tests/planted only, never installed" OFF)
set(CATENA_SANITIZE "" CACHE STRING "Sanitizers: address,undefined or thread")

add_compile_definitions(_GNU_SOURCE)
add_compile_options(-Wall -Wextra -Wconversion -Wshadow -Wstrict-prototypes -Wmissing-prototypes
                    -Wswitch-enum -Wvla -Wundef -fno-omit-frame-pointer)
if(CATENA_WERROR)
  add_compile_options(-Werror)
endif()
if(CATENA_PLANTED)
  add_compile_definitions(CATENA_PLANTED=1)
  install(CODE "message(FATAL_ERROR \"this tree has planted bugs: it is never installed\")")
endif()
if(CATENA_SANITIZE)
  add_compile_options(-fsanitize=${CATENA_SANITIZE} -fno-sanitize-recover=all -g1) # reports need lines only
  add_compile_definitions(CATENA_SANITIZED) # tests that take long by their number of seeds take fewer
  add_link_options(-fsanitize=${CATENA_SANITIZE})
  # -Og saves the simulated clusters more time than it costs the compiler. With sanitizers, gcc's optimizer gives false
  # warnings; the release tree has the true ones for every file.
  if(CMAKE_C_COMPILER_ID STREQUAL GNU AND CMAKE_BUILD_TYPE STREQUAL Debug)
    add_compile_options(-Og -w -pipe -ftrack-macro-expansion=0)
    set(CATENA_TOOLS_LEVEL -O0) # their tests are short
  endif()
endif()

find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(ISAL REQUIRED IMPORTED_TARGET libisal)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
# On x86-64 Debian's library also has each function for the vectors that the processor turns out to have.
include(CheckCSourceCompiles)
set(CMAKE_REQUIRED_LIBRARIES ${XXHASH_LINK_LIBRARIES})
check_c_source_compiles("#include <xxh_x86dispatch.h>
int main(void) { return (int)XXH3_64bits_dispatch(\"\", 0); }" CATENA_HAS_XXHASH_DISPATCH)
unset(CMAKE_REQUIRED_LIBRARIES)
find_library(NNG_LIBRARY nng REQUIRED)
find_library(CBOR_LIBRARY cbor REQUIRED)
find_library(ROCKSDB_LIBRARY rocksdb REQUIRED)

# Every library sees the tree's root, so an include line names its layer; what may be *linked* is what the
# directories below say, and tests/style checks the include lines against the same edges.
include_directories(${CMAKE_SOURCE_DIR})
enable_testing()

# catena_sources(VARIABLE FOLDER...): the C files in these folders and below them, without main.c.
function(catena_sources variable)
  list(TRANSFORM ARGN APPEND /*.c)
  file(GLOB_RECURSE found CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${ARGN})
  list(FILTER found EXCLUDE REGEX "(^|/)main\\.c$")
  set(${variable} ${found} PARENT_SCOPE)
endfunction()

# catena_unit_test([folder/]name LIBS lib... [SOURCES file...] [OPTIMIZED]): one libcheck program from name.c.
function(catena_unit_test path)
  cmake_path(GET path FILENAME name)
  cmake_parse_arguments(ARG OPTIMIZED "" "LIBS;SOURCES" ${ARGN})
  if(NOT CATENA_TESTS)
    return()
  endif()
  add_executable(${name} ${path}.c ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE ${ARG_LIBS} PkgConfig::CHECK)
  # Most tests spend milliseconds in their own files: optimizing those takes the compiler longer than it saves.
  if(NOT ARG_OPTIMIZED)
    target_compile_options(${name} PRIVATE -O0 -pipe)
  endif()
  if(CATENA_PLANTED)
    # Selects what CATENA_PLANTED_BUG names, before main.
    target_sources(${name} PRIVATE ${CMAKE_SOURCE_DIR}/tests/lib/planted_env.c)
    target_link_libraries(${name} PRIVATE catena_base)
  endif()
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  add_test(NAME ${name} COMMAND ${name})
  set(labels unit ${area_label})
  set_tests_properties(${name} PROPERTIES TIMEOUT 300 LABELS "${labels}")
  if(CMAKE_CROSSCOMPILING_EMULATOR) # more than ten times slower
    target_compile_definitions(${name} PRIVATE CATENA_EMULATED)
    set_tests_properties(${name} PROPERTIES TIMEOUT 900)
  endif()
endfunction()
if(CATENA_TESTS)
  pkg_check_modules(CHECK REQUIRED IMPORTED_TARGET check)
endif()

foreach(directory base wire placement config_master chainnode client tools tests)
  add_subdirectory(${directory})
endforeach()
