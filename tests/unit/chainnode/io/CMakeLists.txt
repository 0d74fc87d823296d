catena_unit_test(test_families LIBS catena_node_parts SOURCES temp_dir.c)
catena_unit_test(test_reclaimer LIBS catena_node_parts)
catena_unit_test(test_scrub LIBS catena_node_parts)
catena_unit_test(test_settings LIBS catena_node_parts)
target_compile_definitions(test_settings PRIVATE
                           EXAMPLE_FILE="${CMAKE_SOURCE_DIR}/tools/packaging/etc/catena-node.conf.example")
catena_unit_test(test_space LIBS catena_node_parts)
catena_unit_test(test_commit LIBS catena_node_io catena_test_files)
catena_unit_test(test_commit_cost LIBS catena_node_parts)
catena_unit_test(test_cpu_wait LIBS catena_node_parts)
catena_unit_test(test_written LIBS catena_node_parts)
catena_unit_test(test_turn LIBS catena_node_parts)
catena_unit_test(test_inbound LIBS catena_cn_core catena_store catena_tls catena_wire catena_test_page
                 SOURCES inbound_peers.c inbound_reads.c ${CMAKE_SOURCE_DIR}/chainnode/io/inbound.c
                         ${CMAKE_SOURCE_DIR}/chainnode/io/effects.c
                         ${CMAKE_SOURCE_DIR}/chainnode/io/load/cpu_wait.c
                         ${CMAKE_SOURCE_DIR}/chainnode/io/load/written.c
                         ${CMAKE_SOURCE_DIR}/chainnode/io/corrupt_restart.c
                         ${CMAKE_SOURCE_DIR}/chainnode/io/families.c
                         ${CMAKE_SOURCE_DIR}/chainnode/io/own_disk.c
                         ${CMAKE_SOURCE_DIR}/chainnode/io/rights.c
                         ${CMAKE_SOURCE_DIR}/chainnode/io/keeper.c
                         ${CMAKE_SOURCE_DIR}/wire/transport/trust.c
                         ${CMAKE_SOURCE_DIR}/chainnode/io/space.c)
target_compile_definitions(test_inbound PRIVATE PAGE="${CMAKE_SOURCE_DIR}/docs/reference/rights.md")
catena_unit_test(node_rights LIBS catena_tls catena_wire SOURCES ${CMAKE_SOURCE_DIR}/chainnode/io/rights.c)
catena_unit_test(test_masters LIBS catena_daemon catena_wire
                 SOURCES ${CMAKE_SOURCE_DIR}/chainnode/io/masters.c)
catena_unit_test(test_chunk_reader LIBS catena_node_parts catena_cn_core)
target_link_options(test_chunk_reader PRIVATE -Wl,--wrap=clock_monotonic_us)
catena_unit_test(test_get_queue LIBS catena_node_parts)
catena_unit_test(test_work_pool LIBS catena_node_io)
target_link_options(test_work_pool PRIVATE -Wl,--wrap=pthread_create)
catena_unit_test(test_peers LIBS catena_node_io catena_test_lib SOURCES ../../transport/harness.c)
catena_unit_test(test_recovery LIBS catena_node_io catena_test_files)
target_link_options(test_recovery PRIVATE -Wl,--wrap=file_write,--wrap=fsetxattr,--wrap=journal_begin
                    -Wl,--wrap=kv_rocksdb_flush_all)
catena_unit_test(test_rebuild LIBS catena_node_io catena_test_files)
catena_unit_test(test_verifier LIBS catena_node_io catena_chain_world catena_test_files)
catena_unit_test(test_supervisor LIBS catena_node_parts catena_transport
                 SOURCES ${CMAKE_SOURCE_DIR}/chainnode/io/supervisor.c
                         ${CMAKE_SOURCE_DIR}/chainnode/io/keeper.c
                         ${CMAKE_SOURCE_DIR}/chainnode/io/obituary.c)
target_link_options(test_supervisor PRIVATE -Wl,--wrap=waitpid)
catena_unit_test(test_start LIBS catena_node_io catena_test_files)
target_link_options(test_start PRIVATE -Wl,--wrap=transport_dial,--wrap=cn_core_new,--wrap=node_loop)
catena_unit_test(test_corrupt_restart LIBS catena_node_io catena_test_files)
catena_unit_test(test_corruption LIBS catena_node_io catena_chain_set_aside catena_test_files)
catena_unit_test(test_scrub_codec LIBS catena_node_parts)
catena_unit_test(test_fragments LIBS catena_node_io catena_test_files)
