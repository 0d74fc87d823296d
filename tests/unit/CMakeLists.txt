# Those that own threads or sockets: where the thread sanitizer has something to say.
set(threaded transport cm_server node client tools)

foreach(area base system tls daemon store lib wire transport placement plan raft cm_core cm_server cm_io cn_core node client tools faults gateway chaos mount)
  set(area_label)
  if(area IN_LIST threaded)
    set(area_label threaded)
  endif()
  add_subdirectory(${area})
endforeach()
