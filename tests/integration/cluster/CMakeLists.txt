# Nodes and masters: failover, changes of membership, recovery, monitoring.

# These measure how long a failover takes, so they run alone.
integration_program(must_show must_show.c ${lib}/cluster.c ${lib}/history.c ${lib}/workload.c LIBS catena_static Threads::Threads)
foreach(scenario kill-roles kill-all race pause-tail swap-roles)
  add_test(NAME must_show_${scenario} COMMAND must_show ${bin} ${scenario})
  set_tests_properties(must_show_${scenario} PROPERTIES LABELS integration TIMEOUT 420 RUN_SERIAL ON)
endforeach()
# The test `chaos` injects the same faults in every run.
set_tests_properties(must_show_kill-roles must_show_kill-all must_show_pause-tail PROPERTIES LABELS "integration;long")

integration_program(node_alone node_alone.c LIBS catena_transport catena_store)
add_test(NAME node_alone COMMAND node_alone $<TARGET_FILE:catena-node>)
set_tests_properties(node_alone PROPERTIES LABELS integration TIMEOUT 120)

integration_program(hostile_peer hostile_peer.c LIBS catena_test_lib catena_wire_codec)
add_test(NAME bad_input COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/bad_input.sh ${bin} ${helpers}/hostile_peer)
set_tests_properties(bad_input PROPERTIES LABELS integration TIMEOUT 300)

foreach(test any_replica links masters_moved metrics nodes_change quotas_events reload restore_pauses)
  integration_script(${test} ${test}.sh 300 ${bin})
endforeach()
integration_script(masters_change masters_change.sh 300 long ${bin})
integration_script(masters_restored masters_restored.sh 300 long ${bin})
integration_script(busy_restart busy_restart.sh 900 long ${bin})

# Under a steady load.
integration_script(grow_drain grow_drain.sh 300 ${bin} ${helpers}/steady)
integration_script(split_chains split_chains.sh 300 ${bin} ${helpers}/steady)
integration_script(cut_off cut_off.sh 200 ${bin} ${helpers}/steady)

# chain-restart-from, and the data that returning replicas set aside.
integration_program(rescue_parts rescue_parts.c LIBS catena_static)
integration_script(rescue rescue.sh 300 ${bin} ${helpers}/rescue_parts)
integration_script(rescue_restored rescue.sh 300 long ${bin} ${helpers}/rescue_parts restored)

if(NOT CATENA_SANITIZE) # a sanitizer's runtime must be the first library that is loaded
  add_library(few_threads MODULE few_threads.c)
  target_link_libraries(few_threads PRIVATE ${CMAKE_DL_LIBS})
  integration_script(few_threads few_threads.sh 120 ${bin} $<TARGET_FILE:few_threads>)
endif()
