foreach(directory raft plan core server io)
  add_subdirectory(${directory})
endforeach()
