add_subdirectory(chain)
