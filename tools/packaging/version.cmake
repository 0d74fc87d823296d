# Works out the version of a build (docs/internals/releasing.md#versions). It runs in every build:
#
#   cmake -DSOURCE=TREE -DNUMBER=0.6.0 -DOUT=DIRECTORY -P version.cmake
#
# It writes OUT/release.c for the programs and OUT/release.cmake for the packages, but only if they change.
# Whatever cannot be shown to be the unmodified commit with the tag vNUMBER is not a release.
cmake_policy(VERSION 3.25)

set(changes "")
if(EXISTS "${SOURCE}/.git") # git by itself would also find a repository around an unpacked archive
  execute_process(COMMAND git -C "${SOURCE}" log -1 --no-show-signature "--format=%H %ct %(describe:tags,match=v[0-9]*)"
                  OUTPUT_VARIABLE origin ERROR_QUIET)
  execute_process(COMMAND git -C "${SOURCE}" --no-optional-locks status --porcelain --untracked-files=normal
                  OUTPUT_VARIABLE changes RESULT_VARIABLE status ERROR_QUIET)
  if(NOT status EQUAL 0)
    set(origin "")
  endif()
else()
  file(READ "${SOURCE}/tools/packaging/archived_commit.txt" origin)
endif()

set(version "${NUMBER}-dev")
set(debian_version "${NUMBER}~dev") # for dpkg, a tilde sorts before the release
if(origin MATCHES "^([0-9a-f]+) ([0-9]+) ([^\n]*)")
  string(SUBSTRING "${CMAKE_MATCH_1}" 0 8 commit)
  set(ENV{SOURCE_DATE_EPOCH} "${CMAKE_MATCH_2}")
  set(tag "${CMAKE_MATCH_3}")
  string(TIMESTAMP time "%Y%m%d%H%M%S" UTC) # lets apt upgrade from one commit to a later one
  string(APPEND version "+g${commit}")
  string(APPEND debian_version "${time}+g${commit}")
  if(NOT changes STREQUAL "")
    string(APPEND version "-dirty")
    string(APPEND debian_version "+dirty")
  elseif(tag STREQUAL "v${NUMBER}")
    set(version "${NUMBER}")
    set(debian_version "${NUMBER}")
  endif()
endif()

file(CONFIGURE OUTPUT "${OUT}/release.c" @ONLY CONTENT [[
#include "base/system/release.h"

const char release_version[] = "@version@";
]])
file(CONFIGURE OUTPUT "${OUT}/release.cmake" @ONLY CONTENT [[
set(RELEASE_VERSION "@version@")
set(RELEASE_DEBIAN_VERSION "@debian_version@")
]])
