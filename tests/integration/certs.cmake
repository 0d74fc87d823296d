# Servers whose certificates are revoked, expire or are renewed while they run.
integration_script(tls_locked_out tls_locked_out.sh 300 ${CMAKE_BINARY_DIR}/bin revoked)
integration_script(tls_locked_out_expired tls_locked_out.sh 300 long ${CMAKE_BINARY_DIR}/bin expired)
