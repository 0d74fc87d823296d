integration_script(restore_pauses restore_pauses.sh 300 ${CMAKE_BINARY_DIR}/bin)
