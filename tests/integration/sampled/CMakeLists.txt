# Short versions of the sweeps, searches and soak tests, for the release tier (tests/runner/plan.py). They are in no part
# of --long, which has the full versions. The tree keeps the seed, so ctest repeats a test with the same choices.
set(CATENA_SAMPLE_SEED 1 CACHE STRING "Seed of the tests with the label sampled; tests/run --release sets it")
set(seed ${CATENA_SAMPLE_SEED})
if(CATENA_SANITIZE)
  return()
endif()

if(CATENA_PLANTED)
  math(EXPR share "${seed} % 12 + 1")
  integration_script(planted_sampled ../../planted/run 1800 long --build ${CMAKE_BINARY_DIR} --quick --share ${share}/12)
  foreach(third 1 2 3)
    math(EXPR share "(${seed} + ${third} * 18) % 54 + 1")
    integration_script(planted_chaos_sampled_${third} ../chaos/chaos_planted.sh 1800 long ${bin} . ${share}/54)
  endforeach()
  return()
endif()

# Sweeps.
integration_script(stop_order_clean_sampled ../peers/sweep/stop_order.sh 1500 long ${bin} --only ^clean --sample 6 --seed ${seed})
integration_script(stop_order_other_sampled ../peers/sweep/stop_order.sh 1500 long ${bin} --only "^([^c]|coded)" --sample 6 --seed ${seed})
integration_script(disk_states_sampled ../peers/sweep/disk_states.sh 900 long ${bin} --only "^[^:]*$" --sample 3 --seed ${seed})
integration_script(disk_states_units_sampled ../peers/sweep/disk_states.sh 900 long ${bin} --only ^unit --sample 2 --seed ${seed})
integration_script(overload_sampled ../overload/sweep.py 1200 long ${bin} --generator ${helpers}/overload_load
                   --delay ${helpers}/overload_delay --sample 6 --seed ${seed})
integration_script(overload_lasting_sampled ../overload/lasting.py 900 long ${bin} --generator ${helpers}/overload_load
                   --delay ${helpers}/overload_delay --only ^10mbit/aws)
integration_script(overload_clients_sampled ../overload/client_sweep.py 900 long ${bin} --sample 4 --seed ${seed})
if(FUSE_FOUND)
  set(disks ${bin} --bad-disk ${helpers}/bad_disk --seed ${seed})
  foreach(placement all only)
    integration_script(disk_sweep_${placement}_sampled ../disks/sweep/sweep.py 900 long ${disks} --placement ${placement} --sample 20)
  endforeach()
  foreach(first_fault rebuild down coded-rebuild coded-down)
    string(REPLACE - _ name ${first_fault})
    integration_script(disk_sweep_${name}_sampled ../disks/sweep/sweep.py 900 long ${disks} --placement ${first_fault}-. --thin --sample 4)
  endforeach()
  foreach(file_system btrfs xfs)
    integration_script(disk_sweep_${file_system}_sampled ../disks/sweep/sweep.py 900 long ${disks} --file-system ${file_system}
                       --placement only --sample 8)
  endforeach()
endif()
foreach(digit 1 2 3 4) # their samples have one size
  integration_script(s3_sweep_sampled_${digit} ../s3/s3_sweep.sh 300 long ${bin} --sample ${seed}${digit})
  integration_script(copy_sweep_sampled_${digit} ../copies/sweep.sh 600 long ${bin} ${helpers}/copy_object --sample ${seed}${digit})
endforeach()

# Random searches.
integration_script(sim_sampled ${helpers}/catena-sim 600 long --suite 100 --from ${seed}000000)
integration_script(sim_corrupt_sampled ${helpers}/catena-sim 600 long --events corruption --corrupt-records
                   --seed ${seed}000 --worlds 60)
integration_script(tree_model_sampled ../mount/mount.sh 900 long ${bin} 1 -m tree_model ${seed}000 4 9)
integration_script(mount_model_sampled ../mount/mount.sh 600 long ${bin} 3 -m mount_model --seconds 60 --seed ${seed})

# Two minutes of each kind of soak test.
set(soak --seconds 120 --seed ${seed})
integration_script(chaos_pairs_sampled ../chaos/chaos.sh 1200 long ${bin} held ${soak} --pairs --tls --pace 50)
integration_script(chaos_bank_sampled ../chaos/chaos.sh 1200 long ${bin} held ${soak} --pairs --workloads txn,snapshot --pace 15)
integration_script(chaos_coding_sampled ../chaos/chaos_coding.sh 1200 long ${bin} 120 --seed ${seed})
integration_script(chaos_campaign_sampled ../chaos/chaos_campaign.sh 1200 long ${bin} ${soak} --pace 10
                   --events failover,power-cut,corruption,full-disk,drain,split,recreate,restore,restart-from)
set_tests_properties(chaos_pairs_sampled chaos_bank_sampled chaos_coding_sampled chaos_campaign_sampled PROPERTIES COST 1000)

# Other platforms: the whole product is built, and a sample of the unit tests.
integration_script(platform_newest_sampled ../platforms/newest.sh 3400 long ${seed})
integration_script(platform_arm64_sampled ../platforms/arm64.sh 3400 long ${seed})

# The upgrade of the Helm chart.
integration_script(kubernetes_sampled ../kubernetes/run.sh 1500 long ${bin} ${CMAKE_BINARY_DIR}/kubernetes install_released upgrade)
