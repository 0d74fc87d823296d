# What programs have in common: options, signals, identity, logs.
add_library(catena_daemon STATIC admin_port.c args.c daemon.c identity.c known_masters.c log.c metrics.c metrics_process.c places.c quotes.c ready.c service.c small_file.c tls_only.c)
target_link_libraries(catena_daemon PUBLIC catena_system catena_tls PRIVATE Threads::Threads)
