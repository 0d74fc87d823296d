# Bucket policies, public access, trusted proxies and renewed HTTPS certificates.
integration_script(s3_policy_context s3_policy_context.sh 200 ${CMAKE_BINARY_DIR}/bin)
integration_script(s3_policy_level s3_policy_level.sh 200 long ${CMAKE_BINARY_DIR}/bin)
