# The S3 gateway. Like the other tools it knows the client library by its public header only.
pkg_check_modules(SSL REQUIRED IMPORTED_TARGET libssl)
pkg_check_modules(EXPAT REQUIRED IMPORTED_TARGET expat)
pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)
pkg_check_modules(CJSON REQUIRED IMPORTED_TARGET libcjson)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(JOSE REQUIRED IMPORTED_TARGET jose jansson)

# Each of these folders is a library that links only what it may call.
catena_sources(sources text)
add_library(catena_gateway_text STATIC ${sources})
target_link_libraries(catena_gateway_text PUBLIC catena_tools_shared PkgConfig::CRYPTO)

catena_sources(sources http)
add_library(catena_gateway_http STATIC ${sources})
target_link_libraries(catena_gateway_http PUBLIC catena_gateway_text PkgConfig::SSL Threads::Threads)

catena_sources(sources s3)
add_library(catena_gateway_s3 STATIC ${sources})
target_link_libraries(catena_gateway_s3 PUBLIC catena_gateway_text catena_tools_shared PkgConfig::CJSON PkgConfig::CRYPTO PkgConfig::EXPAT Threads::Threads)

add_library(catena_gateway_explain STATIC explain/advice.c explain/explain.c)
target_link_libraries(catena_gateway_explain PUBLIC catena_gateway_s3 catena_static)

catena_sources(sources sts)
add_library(catena_gateway_sts STATIC ${sources})
target_link_libraries(catena_gateway_sts PUBLIC catena_gateway_s3 PkgConfig::CURL PkgConfig::JOSE)

catena_sources(sources md5)
add_library(catena_gateway_md5 STATIC ${sources})
# Without optimization vectors live in memory, and lanes are far slower than OpenSSL alone.
set_source_files_properties(md5/lanes.c PROPERTIES COMPILE_OPTIONS -O2)
target_link_libraries(catena_gateway_md5 PUBLIC catena_gateway_text PkgConfig::CRYPTO Threads::Threads)

# What the service keeps without a cluster.
set(tables state/audit.c state/file_watch.c state/keys.c state/log.c state/metrics.c state/signing_keys.c)
add_library(catena_gateway_tables STATIC ${tables})
target_link_libraries(catena_gateway_tables PUBLIC catena_gateway_s3 catena_tools_shared)

# The console is part of the program.
set(page ${CMAKE_CURRENT_SOURCE_DIR}/admin/page)
file(GLOB_RECURSE page_files CONFIGURE_DEPENDS RELATIVE ${page} ${page}/*.html ${page}/*.css ${page}/*.js)
list(TRANSFORM page_files PREPEND ${page}/ OUTPUT_VARIABLE page_paths)
add_custom_command(OUTPUT page_files.c DEPENDS ${page_paths} ${page}/embed.cmake VERBATIM
  COMMAND ${CMAKE_COMMAND} -DOUT=page_files.c "-DFILES=${page_files}" -P ${page}/embed.cmake)

catena_sources(sources state batch federation lifecycle response auth notify admin object ops atomic)
list(REMOVE_ITEM sources ${tables})
add_executable(catena-gateway main.c options.c service.c page_files.c ${sources})
target_link_libraries(catena-gateway PRIVATE catena_gateway_explain catena_gateway_http catena_gateway_md5 catena_gateway_sts catena_gateway_tables catena_static PkgConfig::CURL)

# The admin API, with its OpenAPI document.
catena_sources(sources api)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS api/openapi.json)
file(READ api/openapi.json openapi HEX)
string(REGEX REPLACE "(..)" "0x\\1," openapi "${openapi}")
file(CONFIGURE OUTPUT openapi.c CONTENT [[
#include "base/slice.h"
static const uint8_t bytes[] = {@openapi@};
const struct slice gw_openapi_json = {bytes, sizeof bytes};
]])
target_sources(catena-gateway PRIVATE ${sources} ${CMAKE_CURRENT_BINARY_DIR}/openapi.c)

install(TARGETS catena-gateway COMPONENT server)
