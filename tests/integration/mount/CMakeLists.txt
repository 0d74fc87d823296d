# Real mounts. The arguments of mount.sh are the number of nodes, then those of Python.
integration_script(mount mount.sh 600 ${bin} 1 -m unittest -v mount_files mount_hosts mount_model mount_failures.Quick mount_access)
integration_script(mount_contents mount.sh 600 ${bin} 1 -m unittest -v mount_contents mount_versions)
integration_script(mount_renames mount.sh 600 ${bin} 1 -m unittest -v mount_renames.Quick mount_renames.Atomic mount_scans mount_command
                   mount_renames.Elsewhere mount_snapshots)
integration_script(tree_model mount.sh 600 ${bin} 1 -m tree_model 1 1 3)

# The only test of real processes that .ci/run repeats under the thread sanitizer.
integration_script(threads mount.sh 300 ${bin} 2 -m threads)
set_property(TEST threads APPEND PROPERTY LABELS threaded)
set_tests_properties(threads PROPERTIES COST 1000)

integration_script(mount_failures mount.sh 900 long ${bin} 1 -m unittest -v mount_failures.Slow)
integration_script(mount_contents_load mount.sh 900 long ${bin} 1 -m unittest -v mount_contents_load)
integration_script(mount_renames_slow mount.sh 900 long ${bin} 1 -m unittest -v mount_renames.Slow mount_renames.Corrupt)
# Below feature level 9, files are renamed with a journal.
integration_script(mount_level_8 mount.sh 900 long ${bin} 1 -m unittest -v mount_renames.Quick mount_hosts mount_files)
set_property(TEST mount_level_8 APPEND PROPERTY ENVIRONMENT MOUNT_FEATURES_MAX=8)
integration_script(mount_programs mount.sh 3600 long ${bin} 3 -m unittest -v mount_programs)
integration_script(mount_times mount.sh 900 long ${bin} 3 -m mount_times --files 200 --rounds 2)
set_tests_properties(mount_programs PROPERTIES COST 1000)

integration_script(mount_model_long mount.sh 1200 long ${bin} 3 -m mount_model --seconds 600) # in the part soak
integration_script(mount_model_versions mount.sh 600 long ${bin} 3 -m mount_model --seconds 30 --versions)
integration_script(tree_model_many mount.sh 3600 long ${bin} 1 -m tree_model 100 40 9)
