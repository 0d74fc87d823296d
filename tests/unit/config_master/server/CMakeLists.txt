catena_unit_test(test_server SOURCES masters.c LIBS catena_cm_server catena_test_lib)
catena_unit_test(server_rollback SOURCES masters.c LIBS catena_cm_server catena_test_lib)
