catena_unit_test(test_kv_walked LIBS catena_store catena_test_files)
target_link_options(test_kv_walked PRIVATE -Wl,--wrap=kv_rocksdb_compact)
catena_unit_test(test_kv_reclaim LIBS catena_store catena_test_files)
target_link_options(test_kv_reclaim PRIVATE -Wl,--wrap=kv_rocksdb_pin)
