# The overload sweep: three hosts in network namespaces, with one resource saturated at a time (README.md).
integration_program(overload_load load.c exchange.c LIBS catena_tools_shared)
integration_program(overload_delay delay.c LIBS catena_system)

# A sanitizer's tree is too slow to fill a link, and its memory is not the product's.
if(NOT CATENA_SANITIZE)
  set(programs ${bin} --generator ${helpers}/overload_load --delay ${helpers}/overload_delay)
  integration_script(overload_oracle oracle_test.py 60)
  integration_script(overload_sample sweep.py 600 ${programs} --sample 2 --seed 149)
  integration_script(overload_sweep sweep.py 3400 long ${programs})
  integration_script(overload_lasting lasting.py 3400 long ${programs})
  integration_script(overload_clients client_sweep.py 3400 long ${bin})
  set_tests_properties(overload_sample overload_sweep overload_lasting overload_clients PROPERTIES RUN_SERIAL TRUE)
endif()
