# Other systems than the one that runs the tests.
if(NOT CATENA_SANITIZE)
  integration_script(package_names package_names.sh 60)
  integration_script(platform_systemd systemd.sh 1200 long ${bin})
  integration_script(platform_debian_13 debian_13.sh 2400 long)
  integration_script(platform_newest newest.sh 3400 long)
  integration_script(platform_arm64 arm64.sh 3400 long)
endif()
