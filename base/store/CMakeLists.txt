# RocksDB and the log of large values behind the interface of base/kv.h.
catena_sources(sources .)
add_library(catena_store STATIC ${sources})
target_link_libraries(catena_store PUBLIC catena_daemon PRIVATE ${ROCKSDB_LIBRARY} Threads::Threads)
