# Stores on a disk with bad sectors. RocksDB finds the pread of bad_sectors.c.
foreach(part tables logs)
  catena_unit_test(test_unreadable_${part} SOURCES bad_sectors.c LIBS catena_test_values)
endforeach()
target_link_options(test_unreadable_tables PRIVATE -Wl,--wrap=disk_read_wait)
