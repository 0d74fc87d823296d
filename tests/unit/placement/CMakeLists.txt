foreach(test hash hosts split zone blocks generate groups rebalance reorder)
  catena_unit_test(placement_${test} LIBS catena_placement)
endforeach()
