# The driver of the node's core, in two libraries: parts that tests use alone, and the loop with its network.
add_library(catena_node_parts STATIC chunk_reader.c load/commit_cost.c load/cpu_wait.c load/written.c families.c reclaimer.c scrub.c scrub_codec.c settings.c space.c turn.c
                                     get_queue.c values_dir.c coding/mailbox.c coding/scrub_fragments.c coding/work_pool.c
                                     preserved/tolerant.c)
target_link_libraries(catena_node_parts PUBLIC catena_store catena_cn_core catena_wire Threads::Threads)

add_library(catena_node_io STATIC corrupt_restart.c corruption.c damage_text.c effects.c figures.c figures_print.c inbound.c keeper.c learn.c loop.c masters.c obituary.c own_disk.c load/commit.c load/peers.c pulse.c rebuild.c rights.c start.c
                                  gets.c coding/callbacks.c recovery/replicas.c scrub_set_aside.c supervisor.c verifier.c verifier/files.c verifier/pass.c verifier/walk.c
                                  core_log.c preserved/folders.c verifier/preserved.c)
target_link_libraries(catena_node_io PUBLIC catena_node_parts catena_cn_core catena_transport)

add_executable(catena-node ../main.c ../all_reads.c)
target_link_libraries(catena-node PRIVATE catena_node_io ${CMAKE_DL_LIBS})
install(TARGETS catena-node COMPONENT server)
if(CATENA_PLANTED)
  target_sources(catena-node PRIVATE ${CMAKE_SOURCE_DIR}/tests/lib/planted_env.c)
endif()
