foreach(test admin backup bucket_config changes host_report init keys)
  catena_unit_test(cm_${test} LIBS catena_test_master)
endforeach()
catena_unit_test(cm_snapshot_heads LIBS catena_test_master)
