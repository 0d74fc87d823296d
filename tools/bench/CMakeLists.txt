# Uses the public client library, tools/shared, the option table and base only.
add_executable(catena-bench baseline.c contention.c histogram.c keys.c load.c main.c plot.c report.c s3_load.c
                            s3_server.c snapshots.c stream.c transaction_load.c values.c wanted.c workload.c)
target_link_libraries(catena-bench PRIVATE catena_static catena_tools_shared Threads::Threads m)
install(TARGETS catena-bench COMPONENT client)
