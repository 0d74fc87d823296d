# Installs the manual. Runs at install time, with MANUAL_SOURCE (the source tree) and MANUAL_DESTINATION set.
#
# The manual is README.md, the pages in docs/, and every page and image that they link to, directly or through other pages.
# Links to source code are not followed. The files keep their paths from the source tree, so relative links work, and so
# does a message that names docs/guides/troubleshooting.md.
cmake_policy(VERSION 3.25)

file(GLOB queue RELATIVE "${MANUAL_SOURCE}" "${MANUAL_SOURCE}/README.md" "${MANUAL_SOURCE}/docs/*.md" "${MANUAL_SOURCE}/docs/*/*.md")
set(seen ${queue})
while(queue)
  list(POP_FRONT queue path)
  cmake_path(GET path PARENT_PATH directory)
  file(INSTALL "${MANUAL_SOURCE}/${path}" DESTINATION "${MANUAL_DESTINATION}/${directory}")
  if(NOT path MATCHES "\\.md$")
    continue()
  endif()

  file(READ "${MANUAL_SOURCE}/${path}" text)
  string(REPLACE "](" "\nlink:" text "${text}") # an unmatched bracket would join the elements of a CMake list
  string(REGEX MATCHALL "\nlink:[^]#) \n]+" links "${text}")
  list(TRANSFORM links REPLACE "^\nlink:" "")
  list(FILTER links EXCLUDE REGEX "^https?:")
  list(FILTER links INCLUDE REGEX "(\\.md|\\.png|LICENSE)$")
  foreach(link IN LISTS links)
    cmake_path(APPEND directory "${link}" OUTPUT_VARIABLE target)
    cmake_path(NORMAL_PATH target)
    if(NOT target IN_LIST seen)
      list(APPEND seen "${target}")
      list(APPEND queue "${target}")
    endif()
  endforeach()
endwhile()
