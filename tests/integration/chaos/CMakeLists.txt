# catena-chaos: separate hosts and real faults (docs/internals/chaos.md). Its verdicts do not depend on the machine's load.
integration_script(chaos_mount chaos_mount.sh 900 long ${bin})
if(CATENA_SANITIZE)
  return()
endif()

integration_script(chaos chaos.sh 400 ${bin} held --seed 1 --pace 25
                   --only kill-worker,kill-host,cut-link,pause-long,kill-all,kill-leader)
set_tests_properties(chaos PROPERTIES COST 500)
integration_script(chaos_gateway chaos_gateway.sh 200 long ${bin})
integration_script(chaos_server chaos.sh 600 long ${bin} held --server --seed 1 --pace 10
                   --only kill-children,kill-supervisor,power-cut-host,cut-host,disk-wiped,power-cut-all,restart-rolling)
integration_script(chaos_notices chaos.sh 400 long ${bin} broken --only disk-lies)
integration_script(chaos_full_links chaos.sh 400 long ${bin} held --seed 1 --pace 10 --workloads register,large --only full-links)

# An S3 server that breaks one promise at a time. The checker must notice each.
integration_script(chaos_s3 chaos_s3.sh 300 ${bin} none=held "lost-write=acknowledged and missing" "short-list=in the wrong lists")
integration_script(chaos_s3_all chaos_s3.sh 600 long ${bin} none=held "no-conditions=ignores If-None-Match"
                   "old-value=not linearizable" "flipped-byte=bytes that nobody wrote" "old-list=in the wrong lists"
                   "two-winners=more than one winner" "lost-swap=not linearizable" "lost-deletion=not linearizable"
                   "lost-part=bytes that nobody wrote" "late-completion=not linearizable")

if(NOT CATENA_PLANTED)
  # The part soak, from new seeds: a campaign over all pairs of events, and random pairs of faults.
  set(third 0)
  foreach(events failover,power-cut,corruption full-disk,drain,split recreate,restore,restart-from)
    math(EXPR third "${third} + 1")
    integration_script(chaos_campaign_${third} chaos_campaign.sh 2400 long ${bin} --seconds 1320 --pace 10 --events ${events})
  endforeach()
  integration_script(chaos_pairs chaos.sh 1500 long ${bin} held --seconds 600 --pairs --tls --pace 50)
  integration_script(chaos_bank chaos_bank.sh 1500 long ${bin} 600)
  # The part coding. Six power cuts reach all steps.
  string(REPEAT ,power-cut-coding 6 cuts)
  integration_script(chaos_coding_faults chaos.sh 900 long ${bin} held --coding --workloads coding,s3.upload --pace 10
                     --only holders-killed,holders-wiped,holder-full,fragments-corrupt,coding-changed${cuts})
  integration_script(chaos_coding_pairs chaos_coding.sh 1800 long ${bin} 900)
  integration_script(chaos_coding_events chaos_campaign.sh 2100 long ${bin} --seconds 900 --coding --workloads coding --pace 10)
  integration_script(chaos_skipped chaos_skipped.sh 200 long ${bin})
  return()
endif()

# The library has its own copy of everything, and so its own choice of a bug.
target_sources(catena_client_io PRIVATE ${CMAKE_SOURCE_DIR}/tests/lib/planted_env.c)
foreach(program catena-chaos catena-gateway catena-master catena-node)
  target_sources(${program} PRIVATE ${CMAKE_CURRENT_LIST_DIR}/chaos_planted.c)
endforeach()
foreach(program catena-master catena-node)
  target_compile_definitions(${program} PRIVATE IN_SERVER)
  target_link_options(${program} PRIVATE LINKER:--wrap=fdatasync,--wrap=patience_judge,--wrap=SSL_get_error)
endforeach()
target_compile_definitions(catena-master PRIVATE IN_MASTER)
target_link_options(catena-master PRIVATE LINKER:--wrap=cm_op_transfer_leader)
target_compile_definitions(catena-node PRIVATE IN_NODE)
target_link_options(catena-node PRIVATE LINKER:--wrap=cn_halt,--wrap=pread)
target_compile_definitions(catena-chaos PRIVATE IN_CLIENT)
foreach(call put list append lock_fence cluster_get access_key_revoke admin_node_drain lock_acquire watch_next
             get admin_scrub_start bucket_delete quota_set multi_get transaction_check snapshot_delete bucket_coding_set)
  target_link_options(catena-chaos PRIVATE LINKER:--wrap=catena_${call})
endforeach()

foreach(share RANGE 1 12)
  add_test(NAME planted_chaos_all_${share} COMMAND ${CMAKE_CURRENT_LIST_DIR}/chaos_planted.sh ${bin} . ${share}/12)
  set_tests_properties(planted_chaos_all_${share} PROPERTIES LABELS "planted;long" TIMEOUT 3600)
endforeach()
