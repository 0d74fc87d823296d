# Each subdirectory is one kind of test.
if(CATENA_TESTS)
  # Over four hundred programs: gold links them in half of the time.
  include(CheckLinkerFlag)
  check_linker_flag(C -fuse-ld=gold CATENA_HAS_GOLD)
  if(CATENA_HAS_GOLD)
    add_link_options(-fuse-ld=gold)
  endif()
  # The address sanitizer's tables need a relocation for each pointer, which doubles the time of a link.
  if(CATENA_SANITIZE AND CMAKE_C_COMPILER_ID STREQUAL GNU)
    add_link_options($<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-no-pie>)
  endif()
  foreach(directory lib runner style unit scenario cost planted model sim fuzz integration)
    add_subdirectory(${directory})
  endforeach()
endif()
