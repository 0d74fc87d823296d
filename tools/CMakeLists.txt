add_compile_options(${CATENA_TOOLS_LEVEL})
foreach(directory shared catena bench gateway mount chaos)
  add_subdirectory(${directory})
endforeach()

set(docs ${CMAKE_SOURCE_DIR}/docs)
install(FILES ${docs}/man/catena.1 ${docs}/man/catena-bench.1 DESTINATION share/man/man1 COMPONENT client)
install(FILES ${docs}/man/catena-master.1 ${docs}/man/catena-node.1 ${docs}/man/catena-gateway.1
        DESTINATION share/man/man1 COMPONENT server)
install(FILES ${docs}/man/catena-chaos.1 DESTINATION share/man/man1 COMPONENT chaos)
# Examples to begin with: configuration files and units of systemd (docs/guides/install.md). Packages have units of their own.
install(DIRECTORY packaging/etc/ DESTINATION share/doc/catena COMPONENT server)
install(DIRECTORY packaging/systemd/ DESTINATION share/doc/catena COMPONENT units)
install(FILES ${docs}/example.c DESTINATION share/doc/catena COMPONENT development)
add_subdirectory(packaging)
