integration_script(s3_buckets s3_buckets.sh 200 ${CMAKE_BINARY_DIR}/bin)
integration_script(s3_website_level s3_website_level.sh 200 long ${CMAKE_BINARY_DIR}/bin)
integration_script(s3_terraform s3_terraform.sh 900 long ${CMAKE_BINARY_DIR}/bin)
