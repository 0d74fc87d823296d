foreach(name cli_attributes cli_json cli_name cli_nested cli_options cli_local cli_view cli_pool cli_presign cli_sync
             cli_mirror_core cli_mirror_history cli_update tools_key_ring tools_seal tools_signature)
  catena_unit_test(${name} LIBS catena_cli)
endforeach()
catena_unit_test(tools_content LIBS catena_tools_shared)
catena_unit_test(tools_http_proxy LIBS catena_tools_shared)
catena_unit_test(tools_s3_http LIBS catena_tools_shared)
set(gateway ${CMAKE_SOURCE_DIR}/tools/gateway)
catena_unit_test(typed_files LIBS catena_cli catena_gateway_sts catena_gateway_tables
                 SOURCES typed_key_set.c ../tls/certificates.c ${gateway}/federation/federation.c ${gateway}/federation/fetch.c
                         ${gateway}/federation/key_cache.c ${gateway}/notify/targets.c ${gateway}/state/authorities.c
                         ${gateway}/state/ticker.c)
catena_unit_test(tools_s3_listing LIBS catena_tools_shared)
foreach(name cli_failure cli_filter cli_import_core cli_preserve cli_scrub_watch cli_upload)
  catena_unit_test(${name} LIBS catena_cli)
endforeach()
add_subdirectory(server)
catena_unit_test(bench_keys LIBS m SOURCES ${CMAKE_SOURCE_DIR}/tools/bench/keys.c)
set(bench ${CMAKE_SOURCE_DIR}/tools/bench)
catena_unit_test(bench_workload LIBS catena_static catena_base m
                 SOURCES ${bench}/histogram.c ${bench}/keys.c ${bench}/values.c ${bench}/workload.c)
catena_unit_test(cli_rekey_count LIBS catena_cli)
