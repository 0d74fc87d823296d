# The commands of `catena`.

# Copies of `catena` in which another process acts at the worst moment.
integration_program(catena_raced catena_raced.c ${CMAKE_SOURCE_DIR}/tools/catena/main.c LIBS catena_cli)
target_link_options(catena_raced PRIVATE LINKER:--wrap=catena_versions_list,--wrap=catena_append,--wrap=catena_bucket_config_get)
integration_program(catena_meddled catena_meddled.c ${CMAKE_SOURCE_DIR}/tools/catena/main.c LIBS catena_cli)
target_link_options(catena_meddled PRIVATE LINKER:--wrap=upload_confirm,--wrap=sync_check_removals,--wrap=catena_admin_stop)
integration_program(catena_paused catena_paused.c ${CMAKE_SOURCE_DIR}/tools/catena/main.c LIBS catena_cli)
target_link_options(catena_paused PRIVATE LINKER:--wrap=catena_put_stream_commit)

integration_script(cli cli_test.sh 300 ${bin})
set_tests_properties(cli PROPERTIES COST 400)
integration_script(aws_profiles aws_profiles.sh 120 ${bin})
integration_script(home home.sh 300 ${bin})
integration_script(up_shapes up_shapes.sh 300 long ${bin})
integration_script(up_down_waits up_down_waits.sh 120 long ${bin})

# `catena server` on one host.
integration_script(server_backups server.sh 300 ${bin} backups)
integration_script(server_damaged_files server.sh 300 long ${bin} damaged_files)
integration_script(server_rebuilt server.sh 600 long ${bin} rebuilt up_rebuilt)
integration_script(server_options server.sh 120 ${bin} bad_options admin_api)
integration_script(server_alarms server.sh 300 ${bin} https_alarms markers drained_disk)
integration_script(server_unready server.sh 400 long ${bin} unready_alarm replaced_while_running)
integration_script(server_processes server.sh 600 long ${bin} restarts killed_early chains_never_stored pid_1 ports stops discovery)
integration_script(server_settings server.sh 600 long ${bin} keys admin_right warnings complete_at_once)
integration_script(server_mounts server.sh 600 long ${bin} disk_fails not_mounted subvolumes values_dirs)
integration_script(server_emptied server.sh 600 long ${bin} emptied folders_deleted emptied_in_scrub)
integration_script(server_chains_wait server.sh 400 long ${bin} chains_wait)
integration_script(server_gateway_hangs server.sh 600 long ${bin} gateway_hangs)
integration_script(server_addresses server.sh 300 long ${bin} addresses)
integration_script(server_disks server.sh 600 long ${bin} bad_directories disks_change node_removed master_lost full_disk
                   restore_left_over crowded)

# Files and trees. The promise is 10,000 files and 1 GiB; every run checks a smaller tree.
integration_script(cli_files cli_files.sh 300 ${bin} ${helpers}/catena_meddled)
integration_script(cli_dry_run on_local_cluster.sh 300 long ${bin} cli_dry_run.py)
integration_script(put_interrupted put_interrupted.sh 300 ${bin})
integration_script(tree_roundtrip tree_roundtrip.sh 300 ${bin} 100 64)
set_tests_properties(tree_roundtrip PROPERTIES COST 300)
integration_script(tree_roundtrip_full tree_roundtrip.sh 900 long ${bin} 10000 1024)

integration_script(cli_import cli_import.sh 300 ${bin} import_gateway.py test_objects_and_settings test_versions test_locks
  test_writes_of_applications_stay test_no_plaintext_where_encryption_is_asked_for test_passing_faults_are_retried
  test_corrupt_version_holds_back_newer_ones test_killed_run_is_resumed test_keys_that_the_listing_of_versions_omits)
integration_script(cli_import_all cli_import.sh 600 long ${bin} import_gateway.py)
integration_script(cli_import_proxy cli_import.sh 600 long ${bin} import_proxy.py)
integration_script(cli_import_servers import_servers.sh 1200 long ${bin} ${CMAKE_BINARY_DIR}/s3-servers)

# Snapshots and transactions.
integration_script(cli_snapshot_txn cli_cases.sh 300 ${bin} ${helpers} 9 cli_snapshot.Quick cli_txn.Quick)
integration_script(cli_snapshot_txn_slow cli_cases.sh 600 long ${bin} ${helpers} 9 cli_snapshot.Reading cli_snapshot.Restoring cli_txn.Slow)
integration_script(cli_snapshot_by_reference cli_cases.sh 300 long ${bin} ${helpers} 10 cli_snapshot.ByReference)
integration_script(cli_snapshot_txn_level_8 cli_cases.sh 300 long ${bin} ${helpers} 8 cli_snapshot.Level8 cli_txn.Level8)

# Erasure coding.
integration_script(cli_coding cli_coding.sh 300 ${bin} policies)
integration_script(cli_coding_events cli_coding.sh 600 long ${bin} events)
integration_script(cli_coding_level_8 cli_coding.sh 120 long ${bin} level_8)

integration_script(cli_retention cli_retention.sh 300 ${bin} ${helpers}/catena_raced)
integration_script(cli_follow cli_follow.sh 300 ${bin} ${helpers}/catena_raced)
integration_script(cli_lock cli_lock.sh 300 ${bin})
integration_script(cli_lock_counter cli_lock_counter.sh 600 long ${bin})
integration_script(cli_lock_counter_unfenced cli_lock_counter.sh 600 long ${bin} unfenced)
integration_script(cli_mirror cli_mirror.sh 300 ${bin})
integration_script(cli_mirror_outages cli_mirror.sh 900 long ${bin} outages)
integration_program(sealed_parts sealed_parts.c LIBS catena_tools_shared catena_static)
integration_script(cli_mirror_sites second_site.sh 300 ${bin} ${helpers} unversioned mass_deletion split_transaction adopted_second)
integration_script(cli_mirror_sites_features second_site.sh 900 long ${bin} ${helpers} locks sealed_parts rekey long_history s3_troubles
                   recreated removed_during_failback failback_lifecycle upload_of_a_killed_mirror appended_parts foreign_target)
integration_script(cli_mirror_sites_deletions second_site.sh 900 long ${bin} ${helpers} renames held_deletions
                   busy_source recreated_target rename_behind_the_listing)
integration_script(cli_mirror_sites_events second_site.sh 900 long ${bin} ${helpers} kills failover failover_again)
