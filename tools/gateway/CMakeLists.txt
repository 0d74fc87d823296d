# The S3 gateway. Like the other tools it knows the client library by its public header only.
pkg_check_modules(SSL REQUIRED IMPORTED_TARGET libssl)
pkg_check_modules(EXPAT REQUIRED IMPORTED_TARGET expat)
pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)
pkg_check_modules(CJSON REQUIRED IMPORTED_TARGET libcjson)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)

# Each room is a library that links only what it may call.
add_library(catena_gateway_text STATIC text/address.c text/dates.c text/encode.c text/request.c)
target_link_libraries(catena_gateway_text PUBLIC catena_tools_shared PkgConfig::CRYPTO)

add_library(catena_gateway_http STATIC http/client.c http/connection.c http/crowd.c http/exchange.c http/handover.c http/head.c http/loop.c http/pace.c http/pool.c http/proxy.c http/room.c http/server.c http/tls.c http/turns.c)
target_link_libraries(catena_gateway_http PUBLIC catena_gateway_text PkgConfig::SSL Threads::Threads)

add_library(catena_gateway_s3 STATIC
  s3/actions.c s3/append.c s3/aws_chunked.c s3/checksum.c s3/condition.c s3/cors.c s3/error.c s3/event.c s3/form.c s3/host.c s3/lifecycle.c s3/lifecycle_read.c s3/meta.c
  s3/multipart.c s3/notification.c s3/object_lock.c s3/operations.c s3/policy.c s3/policy_document.c s3/policy_pattern.c s3/policy_terms.c s3/post_policy.c s3/range.c s3/route.c s3/settings.c s3/sigv2.c s3/sigv4.c s3/tagging.c s3/xml.c s3/xml_document.c s3/xml_read.c)
target_sources(catena_gateway_s3 PRIVATE s3/tag_rules.c)
target_sources(catena_gateway_s3 PRIVATE s3/control.c s3/encryption_rule.c s3/website.c)
target_sources(catena_gateway_s3 PRIVATE s3/policy_keys.c s3/policy_position.c s3/policy_variables.c)
target_link_libraries(catena_gateway_s3 PUBLIC catena_gateway_text catena_tools_shared PkgConfig::CJSON PkgConfig::CRYPTO PkgConfig::EXPAT Threads::Threads)

add_library(catena_gateway_md5 STATIC md5/lanes.c md5/streams.c)
# Without optimization vectors live in memory, and lanes are far slower than OpenSSL alone.
set_source_files_properties(md5/lanes.c PROPERTIES COMPILE_OPTIONS -O2)
target_link_libraries(catena_gateway_md5 PUBLIC catena_gateway_text PkgConfig::CRYPTO Threads::Threads)

# What the service keeps without a cluster.
add_library(catena_gateway_tables STATIC audit.c file_watch.c keys.c log.c metrics.c signing_keys.c)
target_link_libraries(catena_gateway_tables PUBLIC catena_gateway_s3 catena_tools_shared)

# The page is part of the program.
set(page ${CMAKE_CURRENT_SOURCE_DIR}/page)
set(page_files ${page}/index.html ${page}/page.css ${page}/page.js ${page}/s3.js ${page}/browse.js)
add_custom_command(OUTPUT page_files.c DEPENDS ${page_files} ${page}/embed.cmake VERBATIM
  COMMAND ${CMAKE_COMMAND} -DOUT=page_files.c "-DFILES=${page_files}" -P ${page}/embed.cmake)

add_executable(catena-gateway page_files.c
  access_log.c admin.c append.c auth.c batch.c body.c bucket_configs.c buckets.c conditional.c copy_source.c early.c encryption.c fields.c key_tables.c keys_refresh.c known.c lifecycle_versions.c lifecycle_worker.c main.c memory.c
  notify/courier.c notify/notifier.c notify/parcel.c notify/subscriptions.c notify/targets.c notify/webhook.c
  op_acl.c op_attributes.c op_bucket.c op_bucket_config.c op_copy.c op_cors.c op_delete.c op_get.c op_list.c op_list_versions.c op_multipart.c op_notification.c op_object_lock.c op_part.c
  op_parts_list.c op_policy.c op_post.c op_put.c op_tagging.c op_versioning.c opened.c overview.c page.c places.c protection.c refuse.c respond.c service.c sink.c slow.c stored_meta.c ticker.c version.c
  op_bucket_encryption.c op_resource_tags.c op_website.c website.c website_read.c)
target_link_libraries(catena-gateway PRIVATE catena_gateway_http catena_gateway_md5 catena_gateway_tables catena_static PkgConfig::CURL)
target_sources(catena-gateway PRIVATE policy_context.c)
install(TARGETS catena-gateway COMPONENT server)
