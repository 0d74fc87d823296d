# Clusters of `catena server`, with each host in its own network namespace.
integration_script(peers_form peers_form.sh 300 ${bin})
integration_script(peers_floor peers_floor.sh 400 long ${bin})
integration_script(peers_disks peers_disks.sh 600 long ${bin})
integration_script(peers_damaged peers_damaged.sh 600 long ${bin})
integration_script(peers_failures peers_failures.sh 900 long ${bin} ${helpers}/steady)
integration_script(peers_grow peers_grow.sh 600 long ${bin} named)
integration_script(peers_grow_unnamed peers_grow.sh 600 long ${bin} unnamed)
integration_script(peers_recovery peers_recovery.sh 900 long ${bin})
