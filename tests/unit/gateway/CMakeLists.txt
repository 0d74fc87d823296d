if(TARGET catena_gateway_s3)
  foreach(name gw_encode gw_http_time)
    catena_unit_test(${name} LIBS catena_gateway_text)
  endforeach()
  foreach(name gw_crowd gw_http_head gw_http_server gw_http_tls gw_pace gw_turns)
    catena_unit_test(${name} LIBS catena_gateway_http)
  endforeach()
  foreach(name gw_actions gw_aws_chunked gw_checksum gw_condition gw_cors gw_form gw_host gw_lifecycle gw_meta gw_multipart gw_notification gw_policy gw_post_policy gw_range gw_route gw_settings gw_sigv2
               gw_sigv4 gw_tagging gw_xml)
    catena_unit_test(${name} LIBS catena_gateway_s3)
  endforeach()
  foreach(name gw_audit gw_bucket_config gw_keys gw_log gw_metrics gw_signing_keys)
    catena_unit_test(${name} LIBS catena_gateway_tables)
  endforeach()
  # The client library is in the test.
  catena_unit_test(gw_conditional LIBS catena_gateway_tables SOURCES ${CMAKE_SOURCE_DIR}/tools/gateway/conditional.c ${CMAKE_SOURCE_DIR}/tools/gateway/version.c)
  catena_unit_test(gw_bucket_terms LIBS catena_gateway_tables
                   SOURCES ${CMAKE_SOURCE_DIR}/tools/gateway/bucket_configs.c ${CMAKE_SOURCE_DIR}/tools/gateway/ticker.c)
endif()
