foreach(test next validate row enumerate walk)
  catena_unit_test(plan_${test} LIBS catena_chain_plan)
endforeach()
# Every input and every path there is: models, which sanitizers would slow down and say nothing about.
set_tests_properties(plan_enumerate plan_walk PROPERTIES LABELS "unit;model")
