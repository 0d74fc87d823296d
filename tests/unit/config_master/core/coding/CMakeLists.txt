foreach(test coding_policy coding_groups reboot)
  catena_unit_test(cm_${test} LIBS catena_test_master)
endforeach()
