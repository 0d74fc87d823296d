integration_script(disk_not_mounted disk_not_mounted.sh 300 ${CMAKE_BINARY_DIR}/bin)
