catena_unit_test(test_kv_check LIBS catena_test_values)
target_link_options(test_kv_check PRIVATE -Wl,--wrap=pread -Wl,--wrap=pread64)
