foreach(test next validate row)
  catena_unit_test(plan_${test} LIBS catena_chain_plan)
endforeach()
# Every input and every path there is: models, which sanitizers would slow down and say nothing about.
catena_unit_test(plan_enumerate OPTIMIZED LIBS catena_chain_plan)
catena_unit_test(plan_join OPTIMIZED LIBS catena_chain_plan)
catena_unit_test(plan_walk OPTIMIZED LIBS catena_chain_plan)
set_tests_properties(plan_enumerate plan_join plan_walk PROPERTIES LABELS "unit;model")
