add_subdirectory(history)
add_subdirectory(replicas)

# Breaks clusters. Knows the product by its public library and its programs only.
pkg_check_modules(CJSON REQUIRED IMPORTED_TARGET libcjson)
pkg_check_modules(SSL REQUIRED IMPORTED_TARGET libssl)
catena_sources(sources host nemesis report rig workload)
add_library(catena_chaos STATIC campaign.c check.c choose.c run.c s3_bucket.c s3_command.c s3_hook.c s3_run.c ${sources})
target_link_libraries(catena_chaos PUBLIC catena_history catena_replicas catena_static catena_daemon catena_tools_shared PkgConfig::CJSON PkgConfig::SSL Threads::Threads m)
# Loaded into the daemons that are tested. Sanitizers want to be loaded first themselves: without it then.
if(NOT CATENA_SANITIZE)
  add_library(catena_chaos_layer MODULE layer/layer.c layer/layer_clock.c layer/layer_connect.c layer/layer_disk.c
                                        layer/layer_hard_disk.c layer/layer_threads.c)
  target_link_libraries(catena_chaos_layer PRIVATE ${CMAKE_DL_LIBS} Threads::Threads)
  set_target_properties(catena_chaos_layer PROPERTIES PREFIX "" OUTPUT_NAME chaos-layer
                        LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib/catena)
  install(TARGETS catena_chaos_layer DESTINATION lib/catena COMPONENT chaos)
endif()
add_executable(catena-chaos main.c)
# What it runs.
add_dependencies(catena-chaos catena catena-gateway catena-master catena-node)
if(FUSE_FOUND)
  add_dependencies(catena-chaos catena-mount)
endif()
if(NOT CATENA_SANITIZE)
  add_dependencies(catena-chaos catena_chaos_layer)
endif()
target_link_libraries(catena-chaos PRIVATE catena_chaos)
install(TARGETS catena-chaos COMPONENT chaos)
