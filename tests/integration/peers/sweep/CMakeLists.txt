# The host sweep (README.md). Its cells are too many for a sanitizer's tree.
if(CATENA_SANITIZE)
  return()
endif()
integration_script(disk_states disk_states.sh 1800 long ${bin} --only "^[^:]*$")
integration_script(disk_states_units disk_states.sh 2400 long ${bin} --only ^unit)
integration_script(stop_order_clean stop_order.sh 5400 long ${bin} --only ^clean)
integration_script(stop_order_other stop_order.sh 5400 long ${bin} --only "^([^c]|coded)")
