integration_program(steady steady.c cluster.c history.c workload.c LIBS catena_static Threads::Threads)
catena_unit_test(test_history LIBS Threads::Threads SOURCES history.c)
