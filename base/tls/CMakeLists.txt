# Certificates of a cluster, and TLS as bytes in and bytes out.
pkg_check_modules(SSL REQUIRED IMPORTED_TARGET GLOBAL libssl libcrypto)
add_library(catena_tls STATIC certificate.c channel.c issue.c key_update.c limits.c plain.c revoked.c seen.c shared_key.c
                              tls.c)
target_link_libraries(catena_tls PUBLIC catena_base PRIVATE catena_system PkgConfig::SSL Threads::Threads)
