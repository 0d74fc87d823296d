# Nodes and masters: failover, changes of membership, recovery, monitoring.

# These measure how long a failover takes, so they run alone.
integration_program(must_show must_show.c ${lib}/cluster.c ${lib}/history.c ${lib}/workload.c LIBS catena_static Threads::Threads)
integration_script(must_show_race ${helpers}/must_show 420 ${bin} race)
set_tests_properties(must_show_race PROPERTIES RUN_SERIAL ON)
foreach(scenario kill-roles kill-all pause-tail swap-roles) # the test `chaos` kills and pauses nodes in every run
  integration_script(must_show_${scenario} ${helpers}/must_show 420 long ${bin} ${scenario})
  set_tests_properties(must_show_${scenario} PROPERTIES RUN_SERIAL ON)
endforeach()

integration_program(node_alone node_alone.c LIBS catena_transport catena_store)
integration_script(node_alone ${helpers}/node_alone 120 ${bin}/catena-node)

integration_program(hostile_peer hostile_peer.c LIBS catena_test_lib catena_wire_codec)
integration_script(bad_input bad_input.sh 300 ${bin} ${helpers}/hostile_peer)
integration_script(repair_rate repair_rate.sh 300 long ${bin})

foreach(test any_replica links metrics no_quorum reload)
  integration_script(${test} ${test}.sh 300 ${bin})
endforeach()
foreach(test masters_change masters_moved masters_rebuilt masters_restored new_leader nodes_change quotas_events restore_pauses snapshots_events)
  integration_script(${test} ${test}.sh 300 long ${bin})
endforeach()
foreach(case master_first donor)
  integration_script(removed_disk_${case} removed_disk.sh 300 long ${bin} ${case})
endforeach()
integration_script(masters_rolled_back masters_rolled_back.sh 300 long ${bin})
integration_script(masters_outvoted masters_outvoted.sh 300 long ${bin})
integration_script(host_placement host_placement.sh 300 ${bin})
integration_script(busy_restart busy_restart.sh 900 long ${bin})
set_tests_properties(busy_restart PROPERTIES RUN_SERIAL ON) # it makes its own load
integration_script(catch_up catch_up.sh 600 long ${bin})

# Under a steady load.
integration_script(grow_drain grow_drain.sh 300 ${bin} ${helpers}/steady)
integration_script(split_chains split_chains.sh 300 ${bin} ${helpers}/steady)
integration_script(cut_off cut_off.sh 200 ${bin} ${helpers}/steady)

# chain-restart-from, and the data that returning replicas set aside.
integration_program(rescue_parts rescue_parts.c LIBS catena_static)
integration_script(rescue rescue.sh 300 ${bin} ${helpers}/rescue_parts)
integration_script(rescue_restored rescue.sh 300 long ${bin} ${helpers}/rescue_parts restored)
integration_script(rescue_twice rescue_twice.sh 300 ${bin})
integration_script(worst_day worst_day.sh 300 ${bin})
integration_script(preserved_space preserved_space.sh 300 ${bin})

if(NOT CATENA_SANITIZE) # a sanitizer's runtime must be the first library that is loaded
  add_library(few_threads MODULE few_threads.c)
  target_link_libraries(few_threads PRIVATE ${CMAKE_DL_LIBS})
  integration_script(few_threads few_threads.sh 120 long ${bin} $<TARGET_FILE:few_threads>)
  add_library(slewed_clock MODULE slewed_clock.c)
  integration_script(node_alone_slewed ${helpers}/node_alone 120 ${bin}/catena-node $<TARGET_FILE:slewed_clock>)
  add_library(no_links MODULE no_links.c)
  integration_script(preserved preserved.sh 300 ${bin} $<TARGET_FILE:no_links>)
  integration_script(preserved_full preserved_full.sh 300 ${bin} $<TARGET_FILE:no_links>)
endif()
