integration_script(s3_access s3_access.sh 200 ${CMAKE_BINARY_DIR}/bin)
