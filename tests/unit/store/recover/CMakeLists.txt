# Damaged stores. RocksDB finds the pread of bad_sectors.c.
catena_unit_test(test_kv_recover SOURCES ../unreadable/bad_sectors.c LIBS catena_store catena_test_files)
target_link_options(test_kv_recover PRIVATE -Wl,--wrap=readdir)
catena_unit_test(test_kv_outdated LIBS catena_store catena_test_files)
target_link_options(test_kv_outdated PRIVATE -Wl,--wrap=link)
