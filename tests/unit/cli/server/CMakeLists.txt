foreach(name server_child server_directories server_health server_launch server_volumes)
  catena_unit_test(${name} LIBS catena_cli catena_test_files)
endforeach()
