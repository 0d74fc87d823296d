if(NOT FUSE_FOUND)
  add_test(NAME mount_is_built COMMAND sh -c "echo 'catena-mount was not built: install libfuse3-dev'; exit 1")
  set_tests_properties(mount_is_built PROPERTIES LABELS unit)
  return()
endif()

foreach(name mount_locks mount_meta mount_names)
  catena_unit_test(${name} LIBS catena_mount)
endforeach()
