# A program of its own, so that catena needs no libfuse. It knows the client library by its public header only.
pkg_check_modules(FUSE IMPORTED_TARGET fuse3>=3.12)
if(NOT FUSE_FOUND)
  message(WARNING "catena-mount is not built: it needs libfuse 3.12 or newer (libfuse3-dev)")
else()
  add_library(catena_mount STATIC
    cache.c callback.c claim.c conflict.c content_guess.c contents.c fence.c file_lock.c fs.c inode.c journal.c listing.c move.c
    op_attributes.c op_directory.c op_file.c op_lookup.c op_names.c options.c path.c placeholder.c range_lock.c request.c session.c
    store.c write_back.c xattr.c)
  target_sources(catena_mount PRIVATE move_forward.c move_journal.c move_object.c move_prepare.c store_erase.c)
  target_sources(catena_mount PRIVATE scan.c shutdown.c)
  target_link_libraries(catena_mount PUBLIC catena_tools_shared catena_static catena_system PkgConfig::FUSE)
  add_executable(catena-mount main.c)
  target_link_libraries(catena-mount PRIVATE catena_mount)
  install(TARGETS catena-mount COMPONENT mount)
  install(FILES ${CMAKE_SOURCE_DIR}/docs/man/catena-mount.1 DESTINATION share/man/man1 COMPONENT mount)
endif()
