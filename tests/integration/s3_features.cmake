integration_script(s3_features s3_features.sh 400 ${CMAKE_BINARY_DIR}/bin)
integration_script(s3_notify_while_killed s3_features.sh 400 long ${CMAKE_BINARY_DIR}/bin kills)
integration_script(s3_versioned_clients s3_versioned_clients.sh 900 long ${CMAKE_BINARY_DIR}/bin)
