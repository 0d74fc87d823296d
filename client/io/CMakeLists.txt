include(GNUInstallDirs)

catena_sources(sources .)
add_library(catena_client_io STATIC ${sources})
target_link_libraries(catena_client_io PUBLIC catena_client_core catena_placement catena_transport catena_system
                                              Threads::Threads)

set(catena_parts catena_client_io catena_client_core catena_placement catena_transport
                 catena_wire_codec catena_wire catena_tls catena_system catena_base)
set(catena_foreign ${NNG_LIBRARY} ${CBOR_LIBRARY} PkgConfig::SSL PkgConfig::XXHASH PkgConfig::ISAL Threads::Threads)
set(catena_objects "")
foreach(part ${catena_parts})
  list(APPEND catena_objects $<TARGET_OBJECTS:${part}>)
endforeach()

# libcatena.a is one object in which everything but catena_... is local, so that it cannot clash
# with a program's own names.
set(catena_one ${CMAKE_CURRENT_BINARY_DIR}/catena_all.o)
add_custom_command(
  OUTPUT ${catena_one}
  COMMAND ${CMAKE_LINKER} -r -o ${catena_one} ${catena_objects}
  COMMAND ${CMAKE_OBJCOPY} --localize-hidden ${catena_one}
  DEPENDS ${catena_parts} ${catena_objects}
  COMMAND_EXPAND_LISTS
  VERBATIM)
add_library(catena_static STATIC ${catena_one})
set_source_files_properties(${catena_one} PROPERTIES EXTERNAL_OBJECT TRUE GENERATED TRUE)
set_target_properties(catena_static PROPERTIES OUTPUT_NAME catena LINKER_LANGUAGE C)
target_include_directories(catena_static PUBLIC ${CMAKE_SOURCE_DIR}/client/include)
target_link_libraries(catena_static PUBLIC ${catena_foreign})

# libcatena.so loads a shared nng itself, so that it can do so again after fork() (wire/transport/runtime.h).
set(catena_shared_sources ${catena_objects})
set(catena_shared_foreign ${catena_foreign})
if(NNG_LIBRARY MATCHES "\\.so[.0-9]*$")
  list(REMOVE_ITEM catena_shared_sources $<TARGET_OBJECTS:catena_transport>)
  list(APPEND catena_shared_sources "$<FILTER:$<TARGET_OBJECTS:catena_transport>,EXCLUDE,runtime_linked>"
                                    ${CMAKE_SOURCE_DIR}/wire/transport/runtime_loaded.c)
  list(REMOVE_ITEM catena_shared_foreign ${NNG_LIBRARY})
endif()
add_library(catena_shared SHARED ${catena_shared_sources})
add_dependencies(catena_shared ${catena_parts})
set_target_properties(catena_shared PROPERTIES OUTPUT_NAME catena VERSION ${PROJECT_VERSION} SOVERSION ${PROJECT_VERSION_MAJOR}
                                        LINKER_LANGUAGE C
                                        LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/catena.map)
target_include_directories(catena_shared PUBLIC ${CMAKE_SOURCE_DIR}/client/include)
target_link_options(catena_shared PRIVATE -Wl,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/catena.map)
target_link_libraries(catena_shared PRIVATE ${catena_shared_foreign} ${CMAKE_DL_LIBS})

install(DIRECTORY ${CMAKE_SOURCE_DIR}/client/include/ DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}
        COMPONENT development)
install(TARGETS catena_shared catena_static
        ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT development
        LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT library NAMELINK_COMPONENT development)
# The prefix is known for sure only when installing (cmake --install --prefix).
install(CODE "
  include(\"${CMAKE_BINARY_DIR}/release.cmake\")
  set(CMAKE_INSTALL_LIBDIR \"${CMAKE_INSTALL_LIBDIR}\")
  set(CMAKE_INSTALL_INCLUDEDIR \"${CMAKE_INSTALL_INCLUDEDIR}\")
  configure_file(\"${CMAKE_CURRENT_SOURCE_DIR}/catena.pc.in\"
                 \"${CMAKE_CURRENT_BINARY_DIR}/catena.pc\" @ONLY)" COMPONENT development)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/catena.pc
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig COMPONENT development)

# For find_package(Catena). It finds the installed files relative to itself, so the tree may be moved.
include(CMakePackageConfigHelpers)
set(catena_package ${CMAKE_INSTALL_LIBDIR}/cmake/Catena)
configure_package_config_file(catena-config.cmake.in catena-config.cmake INSTALL_DESTINATION ${catena_package}
                              PATH_VARS CMAKE_INSTALL_LIBDIR CMAKE_INSTALL_INCLUDEDIR)
write_basic_package_version_file(catena-config-version.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/catena-config.cmake ${CMAKE_CURRENT_BINARY_DIR}/catena-config-version.cmake
        DESTINATION ${catena_package} COMPONENT development)
