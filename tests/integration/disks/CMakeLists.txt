# Disks that are full, corrupt, hanging, missing or without power.
integration_script(full_disk full_disk.sh 300 ${bin})
integration_script(full_disk_inline full_disk_recovers.sh 300 ${bin} inline)
foreach(kind tiny chunked large multipart versions history)
  integration_script(full_disk_${kind} full_disk_recovers.sh 600 long ${bin} ${kind})
endforeach()
integration_script(full_disk_corrupt full_disk_corrupt.sh 600 long ${bin})

integration_script(scrub scrub.sh 300 ${bin})
integration_script(corruption_chunks corruption.sh 300 ${bin} chunks)
foreach(case records lost compaction full advice scrub_full)
  integration_script(corruption_${case} corruption.sh 300 long ${bin} ${case})
endforeach()

integration_script(power_off power_off.sh 120 ${bin})
integration_script(power_off_all power_off.sh 200 long ${bin} all)
integration_script(lost_values lost_values.sh 120 ${bin})
integration_script(disk_not_mounted disk_not_mounted.sh 300 ${bin})
if(NOT CATENA_SANITIZE) # it preloads a library
  integration_script(disk_hangs disk_hangs.sh 120 ${bin})
endif()
