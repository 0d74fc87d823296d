# Each subdirectory is one kind of test.
if(CATENA_TESTS)
  foreach(directory lib runner style unit scenario cost planted model sim fuzz integration)
    add_subdirectory(${directory})
  endforeach()
endif()
