# The driver of the master: settings, and the loop with its network and store.
add_library(catena_master_io STATIC effects.c figures.c figures_print.c figures_status.c inbound.c loop.c plain.c rebuild.c restore.c rights.c scrub.c seen.c settings.c start.c store_image.c store_pair.c trust.c)
target_link_libraries(catena_master_io PUBLIC catena_store catena_cm_server catena_transport Threads::Threads)

add_executable(catena-master ../main.c)
target_link_libraries(catena-master PRIVATE catena_master_io)
install(TARGETS catena-master COMPONENT server)
if(CATENA_PLANTED)
  target_sources(catena-master PRIVATE ${CMAKE_SOURCE_DIR}/tests/lib/planted_env.c)
endif()
