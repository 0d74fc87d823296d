foreach(test coding_policy coding_groups)
  catena_unit_test(cm_${test} LIBS catena_test_master)
endforeach()
