# Debian packages of what `cmake --install` installs (tools/build-packages, docs/guides/install.md). Files that only packages have
# are in components of their own kind: EXCLUDE_FROM_ALL.
set(units catena-server.service catena-master.service catena-node.service catena-node@.service catena-gateway.service)

# The units name the programs where the package has them. Manual pages and changelogs are compressed, as Debian wants it.
install(CODE "
  foreach(unit ${units})
    file(READ \"${CMAKE_CURRENT_SOURCE_DIR}/systemd/\${unit}\" text)
    string(REGEX REPLACE \"^#[^\\n]*\\n\" \"\" text \"\${text}\")
    string(REPLACE /usr/local/bin \"\${CMAKE_INSTALL_PREFIX}/bin\" text \"\${text}\")
    file(WRITE \"${CMAKE_CURRENT_BINARY_DIR}/\${unit}\" \"\${text}\")
  endforeach()" COMPONENT server EXCLUDE_FROM_ALL)
foreach(unit ${units})
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${unit} DESTINATION lib/systemd/system COMPONENT server EXCLUDE_FROM_ALL)
endforeach()
# The manual is in the package catena. Every package whose messages or man pages refer to it depends on that one.
install(CODE "
  set(MANUAL_SOURCE \"${CMAKE_SOURCE_DIR}\")
  set(MANUAL_DESTINATION \"\${CMAKE_INSTALL_PREFIX}/share/doc/catena\")
  include(\"${CMAKE_CURRENT_SOURCE_DIR}/install_manual.cmake\")" COMPONENT client)
install(FILES monitoring/alerts.yml monitoring/dashboard.json DESTINATION share/catena COMPONENT server)
install(FILES completion/catena.bash RENAME catena DESTINATION share/bash-completion/completions
        COMPONENT client EXCLUDE_FROM_ALL)
install(FILES completion/_catena DESTINATION share/zsh/vendor-completions COMPONENT client EXCLUDE_FROM_ALL)
install(FILES completion/catena.fish DESTINATION share/fish/vendor_completions.d COMPONENT client EXCLUDE_FROM_ALL)

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME catena)
set(CPACK_PACKAGE_VENDOR Catena)
set(CPACK_PACKAGE_CONTACT "whoever built it <root@localhost>")
if(DEFINED ENV{DEBEMAIL})
  set(CPACK_PACKAGE_CONTACT "$ENV{DEBFULLNAME} <$ENV{DEBEMAIL}>")
endif()
set(CPACK_CATENA_RELEASE_FILE ${CMAKE_BINARY_DIR}/release.cmake)
set(CPACK_PROJECT_CONFIG_FILE ${CMAKE_CURRENT_SOURCE_DIR}/cpack_version.cmake)
set(CPACK_SET_DESTDIR ON)
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_RELEASE 1)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_COMPONENTS_ALL "")

# package(COMPONENT NAME SECTION SUMMARY TEXT [FIELD VALUE]...): one package, with its licence.
macro(package component name section summary text)
  list(APPEND CPACK_COMPONENTS_ALL ${component})
  string(TOUPPER ${component} upper)
  set(CPACK_DEBIAN_${upper}_PACKAGE_NAME ${name})
  set(CPACK_DEBIAN_${upper}_PACKAGE_SECTION ${section})
  set(CPACK_DEBIAN_${upper}_DESCRIPTION "${summary}\n${text}")
  set(fields ${ARGN})
  while(fields)
    list(POP_FRONT fields field value)
    set(CPACK_DEBIAN_${upper}_PACKAGE_${field} "${value}")
  endwhile()
  install(FILES copyright DESTINATION share/doc/${name} COMPONENT ${component} EXCLUDE_FROM_ALL)
  install(CODE "
    set(root \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/share\")
    execute_process(COMMAND gzip -9nc \"${CMAKE_SOURCE_DIR}/CHANGELOG.md\" OUTPUT_FILE \"\${root}/doc/${name}/changelog.gz\")
    file(GLOB pages \"\${root}/man/man1/*.1\")
    if(pages)
      execute_process(COMMAND gzip -9nf \${pages} COMMAND_ERROR_IS_FATAL ANY)
    endif()" COMPONENT ${component} EXCLUDE_FROM_ALL)
endmacro()

set(what "Catena is a strongly consistent, S3-compatible object store built on\nchain replication.\n")
set(same "(= SAME)") # cpack_version.cmake fills it in
package(client catena net "object store: command line"
        "${what}This package contains the catena command, a benchmark and the manual."
        DEPENDS media-types RECOMMENDS "ca-certificates, catena-server" SUGGESTS catena-mount)
package(server catena-server net "object store: servers"
        "${what}This package contains the master, the storage node and the S3 gateway,\nwith their systemd units, and the program behind catena salvage."
        DEPENDS "adduser, catena, procps" RECOMMENDS "ca-certificates") # procps: the units reload with /bin/kill
set(CPACK_DEBIAN_SERVER_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_SOURCE_DIR}/postinst ${CMAKE_CURRENT_SOURCE_DIR}/prerm
                                              ${CMAKE_CURRENT_SOURCE_DIR}/postrm)
package(library libcatena${PROJECT_VERSION_MAJOR} libs "object store: client library"
        "${what}This package contains the C library."
        DEPENDS "libnng1 (>= 1.5.2)") # loaded with dlopen(), where dpkg-shlibdeps does not see it
package(development libcatena-dev libdevel "object store: development files"
        "${what}This package contains the C headers, the static library and an example."
        DEPENDS "libcatena${PROJECT_VERSION_MAJOR} ${same}" RECOMMENDS "libnng-dev, libcbor-dev, libssl-dev, libxxhash-dev, libisal-dev, catena")
package(chaos catena-chaos net "object store: fault-injection tests"
        "${what}This package contains a program that injects faults into a test cluster\nand checks the guarantees."
        DEPENDS "catena-server ${same}" RECOMMENDS "iproute2, nftables, catena-mount")
if(FUSE_FOUND)
  package(mount catena-mount net "object store: FUSE file system"
          "${what}This package mounts a bucket as a file system." DEPENDS "fuse3, media-types, catena")
endif()
include(CPack)
