# The S3 gateway.

# As a service.
integration_script(s3_gateway s3_gateway.sh 600 ${bin})
integration_script(s3_slow_clients s3_slow_clients.sh 200 ${bin})
integration_script(s3_overload s3_overload.sh 200 ${bin})
integration_script(s3_audit s3_audit.sh 120 ${bin})
integration_script(admin_api admin_api.sh 200 ${bin} contract)
integration_script(admin_api_faults admin_api.sh 400 long ${bin} faults)
integration_script(direct_reads direct_reads.sh 120 ${bin})
integration_script(ranged_reads ranged_reads.sh 300 ${bin})
integration_script(part_lists part_lists.sh 300 ${bin} ${helpers})
integration_program(many_parts many_parts.c LIBS catena_tools_shared catena_static)
integration_script(page page.sh 300 ${bin})
integration_script(console console.sh 1500 long ${bin})

# The protocol.
integration_script(s3_protocol s3_protocol.sh 600 ${bin} http)
integration_script(s3_protocol_https s3_protocol.sh 600 long ${bin} https)
integration_script(s3_features s3_features.sh 400 ${bin})
integration_script(s3_buckets s3_buckets.sh 200 ${bin})
integration_script(s3_lifecycle_resume s3_lifecycle_resume.sh 200 long ${bin})
if(NOT CATENA_SANITIZE) # it preloads a library
  integration_script(s3_lifecycle_clock s3_lifecycle_clock.sh 200 ${bin})
endif()
integration_script(s3_website_level s3_website_level.sh 200 long ${bin})

# Transactions, renames and snapshots.
integration_script(s3_atomic s3_atomic.sh 300 ${bin} s3_transactions s3_rename s3_snapshots s3_effects)
integration_script(s3_atomic_long s3_atomic.sh 1200 long ${bin} s3_atomic_long)
integration_script(s3_repeats s3_atomic.sh 300 long ${bin} s3_repeats)
integration_script(s3_atomic_level s3_atomic_level.sh 200 long ${bin})

# Encryption keys.
integration_script(s3_rekey s3_rekey.sh 300 ${bin})

# Keys, policies and quotas.
integration_script(admin_keys admin_keys.sh 300 long ${bin})
integration_script(key_policies key_policies.sh 300 ${bin} 0c545c7) # the last release without them
integration_script(key_policies_build ${CMAKE_SOURCE_DIR}/tests/lib/released 1200 0c545c7 catena catena-gateway)
set_tests_properties(key_policies_build PROPERTIES FIXTURES_SETUP key_policies COST 700)
set_tests_properties(key_policies PROPERTIES FIXTURES_REQUIRED key_policies)
integration_script(gateway_tables gateway_tables.sh 300 ${bin})
integration_script(s3_access s3_access.sh 200 ${bin})
integration_script(s3_policy_context s3_policy_context.sh 200 ${bin})
integration_script(s3_policy_level s3_policy_level.sh 200 long ${bin})
integration_script(s3_sweep s3_sweep.sh 200 ${bin} --sample 1)
integration_script(s3_sweep_all s3_sweep.sh 1800 long ${bin})
integration_script(quotas quotas.sh 300 ${bin})

# Temporary credentials.
integration_script(sts sts.sh 300 ${bin})
integration_script(sts_slow sts.sh 300 long ${bin} slow)
integration_script(sts_iceberg sts_iceberg.sh 900 long ${bin} ${CMAKE_BINARY_DIR}/iceberg)

# Real clients. CI has those whose requests differ most; the AWS command lines are slow, and share botocore with boto3.
# s3_clients_all has them all, and also compares the table in docs/guides/s3-clients.md.
set(table ${CMAKE_SOURCE_DIR}/docs/guides/s3-clients.md)
integration_script(s3_clients s3_clients.sh 600 ${bin} ${table} rclone curl)
integration_script(s3_clients_boto3 s3_clients.sh 600 ${bin} ${table} boto3)
integration_script(s3_clients_all s3_clients.sh 900 long ${bin} ${table})
integration_script(s3_versioned_clients s3_versioned_clients.sh 900 long ${bin})
integration_script(s3_terraform s3_terraform.sh 900 long ${bin})
integration_script(s3_registry s3_registry.sh 300 long ${bin})

# While nodes are killed.
integration_script(s3_kills s3_kills.sh 600 long ${bin})
integration_script(s3_list_while_killed s3_long.sh 600 long ${bin} list)
integration_script(s3_race_while_killed s3_long.sh 600 long ${bin} race)
integration_script(s3_notify_while_killed s3_features.sh 400 long ${bin} kills)

# Under load.
integration_script(s3_memory s3_long.sh 1200 long ${bin} soak 6)
integration_script(s3_many s3_many.sh 300 long ${bin} short)
integration_script(s3_many_uploads s3_many.sh 1500 long ${bin})
set_tests_properties(s3_memory s3_many s3_many_uploads PROPERTIES RUN_SERIAL ON) # they would starve the others
integration_script(s3_copy_5gb s3_long.sh 1200 long ${bin} copy)
set_tests_properties(s3_many_uploads s3_copy_5gb PROPERTIES RESOURCE_LOCK disk_space) # 50 GB each
set_tests_properties(s3_memory s3_many_uploads s3_clients_all PROPERTIES COST 1000)

set_tests_properties(s3_clients s3_clients_boto3 PROPERTIES COST 700)
# Their clients are CPU-bound: beside other tests, a step takes five times as long and exceeds its limit.
set_tests_properties(s3_protocol s3_protocol_https PROPERTIES COST 600 RUN_SERIAL TRUE)
set_tests_properties(s3_gateway PROPERTIES COST 400)
