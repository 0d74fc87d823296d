foreach(name tls_certificate tls_channel)
  catena_unit_test(${name} LIBS catena_tls SOURCES certificates.c)
endforeach()
