add_library(catena_chain_snapshots STATIC snapshots.c)
target_link_libraries(catena_chain_snapshots PUBLIC catena_chain_set_aside)
foreach(name chain_snapshot_hold chain_snapshot_data chain_snapshot_faults chain_snapshot_losses
             chain_snapshot_random chain_snapshot_restore)
  catena_unit_test(${name} LIBS catena_chain_snapshots)
endforeach()
foreach(name chain_snapshot_given_up chain_snapshot_owners)
  catena_unit_test(${name} LIBS catena_chain_snapshots catena_chain_losses)
endforeach()
