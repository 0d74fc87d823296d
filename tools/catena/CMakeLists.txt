# The command-line tool. It knows the client library by its public header only.
pkg_check_modules(CJSON REQUIRED IMPORTED_TARGET libcjson)
catena_sources(sources .)
add_library(catena_cli STATIC ${sources})
target_link_libraries(catena_cli PUBLIC catena_tools_shared catena_static catena_placement catena_daemon catena_tls catena_system PkgConfig::CJSON Threads::Threads)
target_link_libraries(catena_cli PUBLIC catena_gateway_explain)
add_executable(catena main.c)
target_link_libraries(catena PRIVATE catena_cli)
install(TARGETS catena COMPONENT client)
