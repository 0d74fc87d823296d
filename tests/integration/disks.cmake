# Full disks beyond full_disk.sh: each kind of object, and a disk that is full to the last byte.
integration_script(full_disk_inline full_disk_recovers.sh 300 ${CMAKE_BINARY_DIR}/bin inline)
foreach(kind tiny chunked large multipart versions history)
  integration_script(full_disk_${kind} full_disk_recovers.sh 600 long ${CMAKE_BINARY_DIR}/bin ${kind})
endforeach()
integration_script(full_disk_corrupt full_disk_corrupt.sh 600 long ${CMAKE_BINARY_DIR}/bin)
