# Read by cpack. The version is known only after the build, because a commit does not make CMake configure again.
include("${CPACK_CATENA_RELEASE_FILE}")
set(CPACK_PACKAGE_VERSION "${RELEASE_DEBIAN_VERSION}")
foreach(component IN LISTS CPACK_COMPONENTS_ALL)
  string(TOUPPER "CPACK_DEBIAN_${component}_PACKAGE_DEPENDS" depends)
  string(REPLACE "(= SAME)" "(= ${CPACK_PACKAGE_VERSION}-${CPACK_DEBIAN_PACKAGE_RELEASE})" ${depends} "${${depends}}")
endforeach()
