add_subdirectory(chain)
add_subdirectory(listing)
add_subdirectory(values)
add_subdirectory(resync)
