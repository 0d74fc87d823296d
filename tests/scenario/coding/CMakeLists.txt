add_library(catena_chain_coding STATIC coded.c)
target_link_libraries(catena_chain_coding PUBLIC catena_chain_snapshots)
foreach(name chain_coding_objects chain_coding_faults chain_coding_fates chain_coding_power
             chain_coding_stale chain_coding_scrub)
  catena_unit_test(${name} LIBS catena_chain_coding)
endforeach()
catena_unit_test(chain_coding_restarts LIBS catena_chain_coding catena_chain_salvaged)
