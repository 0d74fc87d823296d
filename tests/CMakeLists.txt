# Each subdirectory is one kind of test.
if(CATENA_TESTS)
  # Over four hundred programs: gold links them in half of the time.
  include(CheckLinkerFlag)
  check_linker_flag(C -fuse-ld=gold CATENA_HAS_GOLD)
  if(CATENA_HAS_GOLD)
    add_link_options(-fuse-ld=gold)
  endif()
  foreach(directory lib runner style unit scenario cost planted model sim fuzz integration)
    add_subdirectory(${directory})
  endforeach()
endif()
