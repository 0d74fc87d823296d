# Real processes on loopback. Labelled `integration`. Each has its own directory and free ports, and waits for conditions: they
# share the processors. Alone (RUN_SERIAL) run those that judge how long something takes.
add_executable(must_show must_show.c lib/cluster.c lib/history.c lib/workload.c)
target_link_libraries(must_show PRIVATE catena_static Threads::Threads)
set_target_properties(must_show PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
foreach(scenario kill-roles kill-all race pause-tail swap-roles)
  add_test(NAME must_show_${scenario}
           COMMAND must_show ${CMAKE_BINARY_DIR}/bin ${scenario})
  set_tests_properties(must_show_${scenario} PROPERTIES
                       LABELS integration TIMEOUT 420 RUN_SERIAL ON)
endforeach()
# catena-chaos does the same to separate hosts each time.
set_tests_properties(must_show_kill-roles must_show_kill-all must_show_pause-tail PROPERTIES LABELS "integration;long")

add_executable(node_alone node_alone.c)
target_link_libraries(node_alone PRIVATE catena_transport catena_store)
set_target_properties(node_alone PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_test(NAME node_alone COMMAND node_alone $<TARGET_FILE:catena-node>)
set_tests_properties(node_alone PROPERTIES LABELS integration TIMEOUT 120)

add_executable(hostile_peer hostile_peer.c)
target_link_libraries(hostile_peer PRIVATE catena_test_lib catena_wire_codec)
set_target_properties(hostile_peer PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
add_test(NAME bad_input
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/bad_input.sh ${CMAKE_BINARY_DIR}/bin
                 ${CMAKE_BINARY_DIR}/tests/hostile_peer)
set_tests_properties(bad_input PROPERTIES LABELS integration TIMEOUT 300)

catena_unit_test(test_history LIBS Threads::Threads SOURCES lib/history.c)

add_test(NAME cli COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/cli_test.sh ${CMAKE_BINARY_DIR}/bin)
set_tests_properties(cli PROPERTIES LABELS integration TIMEOUT 300)

# integration_script(NAME SCRIPT TIMEOUT [long] ARGUMENT...): a script over real processes.
function(integration_script name script timeout)
  set(labels integration)
  if("long" IN_LIST ARGN)
    list(REMOVE_ITEM ARGN long)
    list(APPEND labels long)
  endif()
  add_test(NAME ${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT ${timeout} SKIP_RETURN_CODE 77)
endfunction()
set(bin ${CMAKE_BINARY_DIR}/bin)
# The promise is 10,000 files and 1 GiB; the smaller tree shows the same on every run.
integration_script(tree_roundtrip tree_roundtrip.sh 300 ${bin} 2000 128)
integration_script(tree_roundtrip_full tree_roundtrip.sh 900 long ${bin} 10000 1024)
foreach(test any_replica full_disk put_interrupted nodes_change scrub home links reload tls rights tls_only versions)
  integration_script(${test} ${test}.sh 300 ${bin})
endforeach()
foreach(test tls_over masters_change up_shapes)
  integration_script(${test} ${test}.sh 300 long ${bin})
endforeach()
integration_script(versions_many versions.sh 600 long ${bin} many)
integration_script(metrics metrics.sh 300 ${bin})
integration_script(direct_reads direct_reads.sh 120 ${bin})
integration_script(masters_restored masters_restored.sh 300 long ${bin})
integration_script(masters_moved masters_moved.sh 300 ${bin})
integration_script(power_off power_off.sh 120 ${bin})
if(NOT CATENA_SANITIZE)
  add_library(few_threads MODULE few_threads.c)
  target_link_libraries(few_threads PRIVATE ${CMAKE_DL_LIBS})
  integration_script(few_threads few_threads.sh 120 ${bin} $<TARGET_FILE:few_threads>)
endif()
integration_script(lost_values lost_values.sh 120 ${bin})
integration_script(measured measured.sh 300 long ${bin})
integration_script(power_off_all power_off.sh 200 long ${bin} all)
integration_script(install install_test.sh 120 ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
if(NOT CATENA_SANITIZE)
  integration_script(packages packages.sh 300 long ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
  integration_script(debian_hosts debian_hosts.sh 2400 long ${CMAKE_SOURCE_DIR})
endif()

add_executable(multipart multipart.c multipart_load.c lib/cluster.c lib/history.c lib/parts.c)
target_link_libraries(multipart PRIVATE catena_static catena_node_parts Threads::Threads)
set_target_properties(multipart PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
integration_script(multipart multipart.sh 300 long ${CMAKE_BINARY_DIR}/bin ${CMAKE_BINARY_DIR}/tests/multipart)
# Uploads that are idle for 3 s are dropped.
set_tests_properties(multipart PROPERTIES RUN_SERIAL ON)

integration_script(s3_gateway s3_gateway.sh 600 ${CMAKE_BINARY_DIR}/bin)
integration_script(s3_audit s3_audit.sh 120 ${CMAKE_BINARY_DIR}/bin)
integration_script(s3_protocol s3_protocol.sh 600 ${CMAKE_BINARY_DIR}/bin http)
integration_script(s3_protocol_https s3_protocol.sh 600 long ${CMAKE_BINARY_DIR}/bin https)
integration_script(s3_kills s3_kills.sh 600 long ${CMAKE_BINARY_DIR}/bin)
integration_script(page page.sh 300 ${CMAKE_BINARY_DIR}/bin)
integration_script(quotas quotas.sh 300 ${CMAKE_BINARY_DIR}/bin)
integration_script(admin_keys admin_keys.sh 300 ${CMAKE_BINARY_DIR}/bin)
# Each time those that differ most in what they send; the AWS command lines, which are slow, speak through the releases of
# botocore that boto3 has. With all of them the table in docs/s3-clients.md is compared.
integration_script(s3_clients s3_clients.sh 600 ${CMAKE_BINARY_DIR}/bin ${CMAKE_SOURCE_DIR}/docs/s3-clients.md
                   boto3 boto3-1.26 sdk-js rclone restic curl)
integration_script(s3_clients_all s3_clients.sh 900 long ${CMAKE_BINARY_DIR}/bin ${CMAKE_SOURCE_DIR}/docs/s3-clients.md)
integration_script(s3_list_while_killed s3_long.sh 600 long ${CMAKE_BINARY_DIR}/bin list)
integration_script(s3_race_while_killed s3_long.sh 600 long ${CMAKE_BINARY_DIR}/bin race)
integration_script(s3_memory s3_long.sh 2400 long ${CMAKE_BINARY_DIR}/bin soak 20)
integration_script(s3_many_uploads s3_many.sh 1500 long ${CMAKE_BINARY_DIR}/bin)
integration_script(s3_copy_5gb s3_long.sh 1200 long ${CMAKE_BINARY_DIR}/bin copy)

# Real hosts, real faults (docs/chaos.md). The short run takes a minute; what is judged does not depend on the machine's load.
if(NOT CATENA_SANITIZE)
  set(bin ${CMAKE_BINARY_DIR}/bin)
  integration_script(chaos chaos.sh 400 ${bin} held --seed 1 --pace 25 --only kill-worker,kill-host,cut-link,pause-long,kill-all,kill-leader)
  integration_script(chaos_long chaos.sh 5000 long ${bin} held --seconds 3600)
  integration_script(chaos_gateway chaos_gateway.sh 200 long ${bin})
  # A server of S3 that breaks promises; a fault that is not noticed is a judge that cannot fail.
  integration_script(chaos_s3 chaos_s3.sh 300 ${bin} none=held "lost-write=acknowledged and missing" "short-list=in the wrong lists")
  integration_script(chaos_s3_all chaos_s3.sh 600 long ${bin} none=held "no-conditions=ignores If-None-Match"
                     "old-value=not linearizable" "flipped-byte=bytes that nobody wrote" "old-list=in the wrong lists"
                     "two-winners=more than one winner" "lost-swap=not linearizable" "lost-deletion=not linearizable"
                     "lost-part=bytes that nobody wrote" "late-completion=not linearizable")
  integration_script(disk_hangs disk_hangs.sh 120 ${bin})
  integration_script(chaos_notices chaos.sh 400 long ${bin} broken --only disk-lies)
endif()

# Releases beside today's. Their binaries are built once, from the repository's history.
add_executable(steady steady.c lib/cluster.c lib/history.c lib/workload.c)
target_link_libraries(steady PRIVATE catena_static Threads::Threads)
set_target_properties(steady PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
integration_script(busy_restart busy_restart.sh 900 long ${CMAKE_BINARY_DIR}/bin)
integration_script(grow_drain grow_drain.sh 300 ${CMAKE_BINARY_DIR}/bin ${CMAKE_BINARY_DIR}/tests/steady)
integration_script(split_chains split_chains.sh 300 ${CMAKE_BINARY_DIR}/bin ${CMAKE_BINARY_DIR}/tests/steady)
integration_script(cut_off cut_off.sh 200 ${CMAKE_BINARY_DIR}/bin ${CMAKE_BINARY_DIR}/tests/steady)
# Each time the last one; the others with --long.
file(STRINGS ${CMAKE_SOURCE_DIR}/tests/releases.txt releases REGEX "^[0-9]")
list(TRANSFORM releases REPLACE "^[0-9]+ " "")
list(GET releases 0 first)
list(GET releases -1 last)
foreach(release ${releases})
  set(long long)
  if(release STREQUAL last)
    set(long)
  endif()
  integration_script(released_build_${release} ../lib/released 1200 ${long} ${release})
  set_tests_properties(released_build_${release} PROPERTIES FIXTURES_SETUP released_${release})
  integration_script(released_store_${release} released_store.sh 300 ${long}
                     ${CMAKE_BINARY_DIR}/bin ${CMAKE_BINARY_DIR}/tests/multipart ${release})
  integration_script(released_cluster_${release} released_cluster.sh 300 ${long}
                     ${CMAKE_BINARY_DIR}/bin ${CMAKE_BINARY_DIR}/tests/steady ${release})
  set_tests_properties(released_store_${release} released_cluster_${release} PROPERTIES FIXTURES_REQUIRED released_${release})
endforeach()

# The longest first, and what others wait for: else two processors wait at the end for the last one.
set(cost 900)
set(longest released_build_${first} released_build_${last} s3_clients s3_protocol chaos s3_gateway tree_roundtrip)
if(CATENA_SANITIZE)
  list(REMOVE_ITEM longest chaos)
endif()
foreach(test ${longest})
  set_tests_properties(${test} PROPERTIES COST ${cost})
  math(EXPR cost "${cost} - 100")
endforeach()

# A topic with several tests has a file of its own.
file(GLOB topics CONFIGURE_DEPENDS *.cmake)
foreach(topic ${topics})
  include(${topic})
endforeach()
