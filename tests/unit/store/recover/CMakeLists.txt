# Damaged stores. RocksDB finds the pread of bad_sectors.c.
catena_unit_test(test_kv_recover SOURCES ../unreadable/bad_sectors.c LIBS catena_store catena_test_files)
