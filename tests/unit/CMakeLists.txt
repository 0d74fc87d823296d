# Those that own threads or sockets: they also run under the thread sanitizer. Other folders label single tests.
set(threaded daemon store transport config_master/io chainnode/io client cli mount)

foreach(area base system tls daemon store lib wire transport placement
             config_master/plan config_master/raft config_master/core config_master/server config_master/io
             config_master/restore
             chainnode/core chainnode/io client cli peers faults gateway chaos mount)
  set(area_label)
  if(area IN_LIST threaded)
    set(area_label threaded)
  endif()
  add_subdirectory(${area})
endforeach()
