catena_unit_test(cm_settings LIBS catena_master_io)
target_compile_definitions(cm_settings PRIVATE
                           EXAMPLE_FILE="${CMAKE_SOURCE_DIR}/tools/packaging/etc/catena-master.conf.example")
catena_unit_test(cm_rights SOURCES ../server/masters.c LIBS catena_master_io catena_test_lib catena_test_page)
target_compile_definitions(cm_rights PRIVATE PAGE="${CMAKE_SOURCE_DIR}/docs/reference/rights.md")
catena_unit_test(cm_disk LIBS catena_master_io catena_test_files)
target_link_options(cm_disk PRIVATE -Wl,--wrap=kv_store_write_many,--wrap=kv_store_close)
catena_unit_test(cm_store_pair SOURCES ../../store/unreadable/bad_sectors.c LIBS catena_master_io catena_test_files)
