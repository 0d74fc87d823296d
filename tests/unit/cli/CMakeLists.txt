foreach(name cli_attributes cli_json cli_name cli_nested cli_options cli_local cli_view cli_pool cli_presign cli_sync
             cli_mirror_core cli_update tools_key_ring tools_seal tools_signature)
  catena_unit_test(${name} LIBS catena_cli)
endforeach()
catena_unit_test(tools_content LIBS catena_tools_shared)
foreach(name cli_failure cli_filter cli_preserve cli_upload)
  catena_unit_test(${name} LIBS catena_cli)
endforeach()
catena_unit_test(bench_keys LIBS m SOURCES ${CMAKE_SOURCE_DIR}/tools/bench/keys.c)
