# A short endurance run, with most events once (README.md). The full one is a command of its own.
pkg_check_modules(FUSE fuse3>=3.12)
if(FUSE_FOUND AND NOT CATENA_SANITIZE)
  integration_script(endurance run 2400 long ${bin} --bad-disk ${helpers}/bad_disk --scale 0.01 --pace 0.3 --hours 0.25)
  set_tests_properties(endurance PROPERTIES RUN_SERIAL TRUE)
endif()
