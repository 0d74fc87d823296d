# Quotas and locks through splits, failures, the deletion of a bucket, and an upgrade from the first release.
integration_script(quotas_events quotas_events.sh 300 ${CMAKE_BINARY_DIR}/bin)
integration_script(quotas_upgrade quotas_upgrade.sh 300 long ${CMAKE_BINARY_DIR}/bin ${first})
set_tests_properties(quotas_upgrade PROPERTIES FIXTURES_REQUIRED released_${first})
