# chain-restart-from, and what replicas that return set aside.
add_executable(rescue_parts rescue_parts.c)
target_link_libraries(rescue_parts PRIVATE catena_static)
target_include_directories(rescue_parts PRIVATE ${CMAKE_SOURCE_DIR})
set_target_properties(rescue_parts PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
integration_script(rescue rescue.sh 300 ${CMAKE_BINARY_DIR}/bin $<TARGET_FILE:rescue_parts>)
integration_script(rescue_restored rescue.sh 300 long ${CMAKE_BINARY_DIR}/bin $<TARGET_FILE:rescue_parts> restored)
