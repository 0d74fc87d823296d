# `catena salvage` on the directories of real processes. That of earlier releases is in ../release.
integration_script(salvage_cluster cluster.sh 300 ${bin})
integration_script(salvage_host host.sh 300 long ${bin})
