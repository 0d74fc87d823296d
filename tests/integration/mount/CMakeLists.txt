# Real mounts. The arguments of mount.sh are the number of nodes, then those of Python.
integration_script(mount mount.sh 600 ${bin} 1 -m unittest mount_files mount_hosts mount_model mount_failures.Quick mount_access)
integration_script(mount_contents mount.sh 600 ${bin} 1 -m unittest mount_contents mount_versions)
integration_script(mount_renames mount.sh 600 ${bin} 1 -m unittest mount_renames.Quick mount_scans mount_command)
integration_script(tree_model mount.sh 600 ${bin} 1 -m tree_model 1 1 3)

integration_script(mount_failures mount.sh 900 long ${bin} 1 -m unittest mount_failures.Slow)
integration_script(mount_contents_load mount.sh 900 long ${bin} 1 -m unittest mount_contents_load)
integration_script(mount_renames_slow mount.sh 900 long ${bin} 1 -m unittest mount_renames.Slow mount_renames.Corrupt)
integration_script(mount_programs mount.sh 3600 long ${bin} 3 -m unittest mount_programs)
integration_script(mount_times mount.sh 3600 long ${bin} 3 -m mount_times --files 20000)

integration_script(mount_model_hour mount.sh 4200 long ${bin} 3 -m mount_model --seconds 3600)
integration_script(mount_model_versions mount.sh 600 long ${bin} 3 -m mount_model --seconds 30 --versions)
integration_script(tree_model_many mount.sh 3600 long ${bin} 1 -m tree_model 100 100 9)
