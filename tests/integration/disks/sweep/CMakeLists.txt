# The disk fault sweep (README.md). Its cells are too many for a sanitizer's tree.
pkg_check_modules(FUSE IMPORTED_TARGET fuse3>=3.12)
if(NOT FUSE_FOUND OR CATENA_SANITIZE)
  return()
endif()
integration_program(bad_disk bad_disk.c LIBS PkgConfig::FUSE m)

set(programs ${bin} --bad-disk ${helpers}/bad_disk)
integration_script(disk_sweep_sample sweep.py 600 ${programs} --placement only --sample 4)
# Each cell of `all` has the damage of `one`, and more.
foreach(moment running start)
  integration_script(disk_sweep_all_${moment} sweep.py 3400 long ${programs} --placement all --only /${moment}$ --thin)
  integration_script(disk_sweep_only_${moment} sweep.py 3400 long ${programs} --placement only --only /${moment}$ --thin)
endforeach()
foreach(file_system btrfs xfs)
  integration_script(disk_sweep_${file_system} sweep.py 1700 long ${programs} --file-system ${file_system} --sample 60)
endforeach()
