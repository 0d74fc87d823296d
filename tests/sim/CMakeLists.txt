# The judges of histories (tools/chaos/history) have tests of their own.
catena_unit_test(check/sim_check_linear LIBS catena_history)
catena_unit_test(check/sim_check_others LIBS catena_history)
catena_unit_test(check/sim_check_serial LIBS catena_history)

# Whole clusters in one thread. Needs every core.
catena_sources(sources .)
list(FILTER sources EXCLUDE REGEX /sim_check_)
add_library(catena_sim_world STATIC ${sources})
target_link_libraries(catena_sim_world PUBLIC catena_history catena_cm_server catena_cn_core catena_client_core
                                              catena_test_lib catena_test_census)
add_executable(catena-sim main.c)
target_link_libraries(catena-sim PRIVATE catena_sim_world)
# A simulated world is a million small allocations. Sanitizers bring a heap of their own.
find_library(MIMALLOC_LIBRARY mimalloc)
if(MIMALLOC_LIBRARY AND NOT CATENA_SANITIZE)
  target_link_libraries(catena-sim PRIVATE -Wl,--push-state,--no-as-needed ${MIMALLOC_LIBRARY} -Wl,--pop-state)
endif()
if(CATENA_PLANTED)
  target_sources(catena-sim PRIVATE ${CMAKE_SOURCE_DIR}/tests/lib/planted_env.c)
endif()
set_target_properties(catena-sim PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
# The longest test: COST starts it first. Sanitizers see a faulty access in any world: fewer, and no regressions.
set(suite --suite 22)
if(CATENA_SANITIZE)
  set(suite --suite 15 --from 1)
endif()
add_test(NAME sim COMMAND catena-sim ${suite})
set_tests_properties(sim PROPERTIES TIMEOUT 600 LABELS sim COST 1000)
# Worlds in which a resync never began, and a chain halted, after chain-restart-from, and one in which a split copied
# a corrupt record. They are not among the regressions of seeds.c, which get no splits or events.
# In 4207355572 and 4207356030 an old answer extended a leader's lease, and a replica waited too long for its
# next verification.
# In 8100100671 the node of a chain-restart-from dies before its row is active, and the only member comes back.
# In 4757523090 a scan of the last replica misses records, which are deleted before the repair.
# In 3101647733 a change of metadata is retried after chain-restart-from has given it up.
# In 4974634917 a passing read error blocks the only node that could join.
# In 3806597834 the node of a chain-restart-from dies before its row is active.
# In 3806611225 an old and a new leader tell a node of a quota in turn.
# In 1705184210 a stripe needs a fragment that only a drained former holder has.
# In 1705185214 former holders return to all slots of a group, with the fragments of a dead stripe.
# In 1705175404 a store hides objects from the pass that follows a change of shape.
# In 3636470546 a late registration brings back a removed holder.
# In 3636464504 a split is due while the order for another is unanswered.
# In 3636475015 a scrub reports a corrupt value just after a resync has kept it.
# In 3636476039 a late copy of a removal takes effect during the node's next drain.
# In 3636477124 an object is written while the last replica has unreadable records.
# In 2574026990 a node is drained while it is down, and a stripe needs its fragment.
# In 1053617082 the last replica ends a multipart upload while a scan of its parts fails.
# In 1053620804 a holder rebuilds a dead stripe from two that have missed its deletion.
# In 3161283657 a map in small pages has more than 512 snapshots.
# In 3161286557 a joiner misses the epoch in which the chain is restarted from it.
# In 2063 a watch from below feature level 10 meets an earlier chain restart.
# In 20 a chain moves and loses a new replica while a hanging disk delays the deletion of an old one.
# In 3012315050 a maintenance runs out while its host reboots.
# In 3012415957 the coder meets a bad sector where the chunks of a purged upload were.
# In 3212000515 the faults end while an operator undrains a node in order to remove it.
# In 3212001322 a former head applies its undecided entries after a restore has recorded a restart.
# In 3212000548 a stale replica is deleted while a split chain still has stubs that its child has decoded.
# In 3212003410 a read error keeps a copy from being set aside, and its chain heals on other nodes.
# In 3312200179 a listing meets an unreadable sector at feature level 0, and the node stops.
# In 3714000551 a disk goes back to before a split, and its node replaces the prepared child.
# In 3715000169 a crash undoes the first entries of a child, and its node replaces the prepared child.
# In 7600000833 the leader would lose its disk before the addition of the third master is committed.
# In 7700010827 a failed link removes a replica in the tick in which its move is ordered.
# In 99100024 a silent former holder returns with a needed fragment. In 3558571481 a joiner has the only kept value.
# In 98305204 a half-copied replica has a corrupt value. In 98401748 a wiped master sits at the name of another.
# In 99302658 a chain has forgotten the session of the client whose put meets the last failover.
# In 98200438 a removed master still runs. In 98407084 a counted bucket has a value that no scrub has met yet.
# In 7800016959 a node that missed two splits lacks an open upload that the second one left behind.
# In 4088757790 all replicas restart while they lack a value that only a stale one has.
foreach(seed 3212000548 3212003410 3312200179 3714000551 3715000169 4088757790
             3012415957 3012315050 20 2063 3636464504 3806611225 3806597834 4974634917 3101647733 7000000631 7000001532 1049904666
             4207355572 4207356030 8100100671 4757523090 1705184210 1705185214 1705175404 3636470546
             3636475015 3636476039 3636477124 2574026990 1053617082 1053620804 3161283657 3161286557
             99100024 98200438 3558571481 98305204 98401748 98407084 99302658 99407677 99408442 99607104 99700163
             99806348 99902865 99903977
             3212000515 3212001322 7300005032 7400000592 7600000833 7700010827 7800016959)
  add_test(NAME sim_seed_${seed} COMMAND catena-sim --seed ${seed})
  set_tests_properties(sim_seed_${seed} PROPERTIES TIMEOUT 120 LABELS sim)
endforeach()
# R222: all nodes swap their IP addresses while no master reaches a client.
foreach(seed 1094 1179)
  add_test(NAME sim_swaps_${seed} COMMAND catena-sim --seed ${seed} --swaps)
  set_tests_properties(sim_swaps_${seed} PROPERTIES TIMEOUT 120 LABELS sim)
endforeach()
# A full node frees a few bytes of fragments, which must not keep its replicas from leaving.
add_test(NAME sim_coding_4356 COMMAND catena-sim --seed 4356 --coding)
set_tests_properties(sim_coding_4356 PROPERTIES TIMEOUT 120 LABELS sim)
# Just after an upgrade, a node replaces the child that a split had prepared with its stale parent's keys.
add_test(NAME sim_splits_3212205397 COMMAND catena-sim --seed 3212205397 --splits --drains --topic transactions
                                            --events restore,rollback,upgrade,recreate,corruption)
set_tests_properties(sim_splits_3212205397 PROPERTIES TIMEOUT 120 LABELS sim)
# The end of an earlier reboot falls into the final one, and must not start a node of that host.
add_test(NAME sim_reboot_3212205665 COMMAND catena-sim --seed 3212205665 --events restart-from,drain --splits)
set_tests_properties(sim_reboot_3212205665 PROPERTIES TIMEOUT 120 LABELS sim)
# A stale parent from before the split has an old value of a key whose last value its node has set aside.
add_test(NAME sim_leftovers_3412200648 COMMAND catena-sim --seed 3412200648 --events restart-from,drain --splits)
set_tests_properties(sim_leftovers_3412200648 PROPERTIES TIMEOUT 120 LABELS sim)
# A hanging disk gets the fragments of a cancelled move only after the deletion of their slot was ordered.
add_test(NAME sim_drains_3212205712 COMMAND catena-sim --seed 3212205712 --splits --drains --topic transactions
                                            --events restore,rollback,upgrade,recreate,corruption)
set_tests_properties(sim_drains_3212205712 PROPERTIES TIMEOUT 120 LABELS sim)
# A restarted chain has lost the fence of a lock whose holder still has its lease.
add_test(NAME sim_fence_3212206220 COMMAND catena-sim --seed 3212206220 --events restart-from --coding)
set_tests_properties(sim_fence_3212206220 PROPERTIES TIMEOUT 120 LABELS sim)
# A split is due while a new leader has not applied its log, and so shows no chains.
add_test(NAME sim_splits_3212006210 COMMAND catena-sim --seed 3212006210 --events upgrade,split,drain --coding --stops)
set_tests_properties(sim_splits_3212006210 PROPERTIES TIMEOUT 120 LABELS sim)
# A chain is restarted from an incomplete replica, and again from that one before it has got an entry.
add_test(NAME sim_restarts_3412200692 COMMAND catena-sim --seed 3412200692 --events restart-from,split --splits
                                              --bad-reads)
set_tests_properties(sim_restarts_3412200692 PROPERTIES TIMEOUT 120 LABELS sim)
# A replica that missed a restart has an unreadable chunk, and fragments of dead attempts are to be removed.
add_test(NAME sim_unreadable_3512500795 COMMAND catena-sim --seed 3512500795)
set_tests_properties(sim_unreadable_3512500795 PROPERTIES TIMEOUT 120 LABELS sim)
# The same, but the chain needs that node. In 3512795002 a bucket has object lock.
foreach(seed 3512795002 3512795014)
  add_test(NAME sim_unreadable_${seed} COMMAND catena-sim --seed ${seed} --events restart-from,corruption --nodes 3
                                               --ticks 20000)
  set_tests_properties(sim_unreadable_${seed} PROPERTIES TIMEOUT 120 LABELS sim)
endforeach()
# The same with object lock, while a stripe has a corrupt fragment that only a scrub finds.
add_test(NAME sim_unreadable_3513001119 COMMAND catena-sim --seed 3513001119 --events corruption,restart-from
                                                --topic retention --splits --bad-reads --snapshots)
set_tests_properties(sim_unreadable_3513001119 PROPERTIES TIMEOUT 120 LABELS sim)
# A watch begins while a chain is restarted from a copy with an unreadable chunk.
add_test(NAME sim_unreadable_3513003144 COMMAND catena-sim --seed 3513003144 --events corruption,restart-from
                                                --topic transactions --hosts --coding)
set_tests_properties(sim_unreadable_3513003144 PROPERTIES TIMEOUT 120 LABELS sim)
# The only node of the third host has a copy with an unreadable chunk.
add_test(NAME sim_unreadable_3514500547 COMMAND catena-sim --seed 3514500547 --events corruption,restart-from
                                                --topic history --splits --alone --coding --donors)
set_tests_properties(sim_unreadable_3514500547 PROPERTIES TIMEOUT 120 LABELS sim)
# The only node that could take a replica from a full disk has such a copy.
add_test(NAME sim_unreadable_3514502556 COMMAND catena-sim --seed 3514502556 --events corruption,restart-from
                                                --splits --bad-reads --snapshots --coding)
set_tests_properties(sim_unreadable_3514502556 PROPERTIES TIMEOUT 120 LABELS sim)
# A child's keys are copied again, over placeholders for chunks that the stale parent still cannot read.
add_test(NAME sim_placeholder_3513500275 COMMAND catena-sim --seed 3513500275 --events corruption,restart-from
                                                 --topic locks --splits --snapshots --coding --donors)
set_tests_properties(sim_placeholder_3513500275 PROPERTIES TIMEOUT 120 LABELS sim)
# The masters are rolled back and rebuilt between the order for a chain restart and its activation.
add_test(NAME sim_undone_3513500763 COMMAND catena-sim --seed 3513500763 --events restart-from,rollback
                                            --topic history --drains --coding)
set_tests_properties(sim_undone_3513500763 PROPERTIES TIMEOUT 120 LABELS sim)
# A stale parent is deleted with chunks that are set aside for its child, which has only outdated stubs of them.
add_test(NAME sim_outdated_3612001854 COMMAND catena-sim --seed 3612001854 --events drain,restart-from
                                              --topic retention --splits --drains --coding --donors)
set_tests_properties(sim_outdated_3612001854 PROPERTIES TIMEOUT 120 LABELS sim)
# At feature level 0, a listing meets an unreadable sector in a slice that is not its last.
add_test(NAME sim_slices_3612002144 COMMAND catena-sim --seed 3612002144 --events restart-from,upgrade
                                            --topic imports --drains --bad-reads)
set_tests_properties(sim_slices_3612002144 PROPERTIES TIMEOUT 120 LABELS sim)
# One master is rolled back to a copy from before it joined.
add_test(NAME sim_blank_3612002517 COMMAND catena-sim --seed 3612002517 --events restart-from,rollback
                                           --topic transactions --stops --alone --narrow --bad-reads --snapshots)
set_tests_properties(sim_blank_3612002517 PROPERTIES TIMEOUT 120 LABELS sim)
# In 3612005790 a wiped disk had the only record of a lost object, whose chunks the chain has as an open upload.
# In 3612002368 a prepared child is copied again after its deletion was ordered, and has a row that its parent deleted.
foreach(seed 3612005790 3612002368)
  add_test(NAME sim_lost_${seed} COMMAND catena-sim --seed ${seed} --events drain,restart-from --topic history
                                         --splits --versions)
  set_tests_properties(sim_lost_${seed} PROPERTIES TIMEOUT 120 LABELS sim)
endforeach()
# A chain restarts with placeholders for a run, and the lost history has deleted all its fragments but a stale holder's.
add_test(NAME sim_lost_3721001575 COMMAND catena-sim --seed 3721001575)
set_tests_properties(sim_lost_3721001575 PROPERTIES TIMEOUT 120 LABELS sim)
# A chain restart brings back an expired claim, whose holder renews it. Another had the lock in the lost history.
add_test(NAME sim_revived_3722000273 COMMAND catena-sim --seed 3722000273)
set_tests_properties(sim_revived_3722000273 PROPERTIES TIMEOUT 120 LABELS sim)
# The node of a chain restart dies before it takes over, and the masters are rebuilt before the order is repeated.
add_test(NAME sim_repeated_3724001970 COMMAND catena-sim --seed 3724001970)
set_tests_properties(sim_repeated_3724001970 PROPERTIES TIMEOUT 120 LABELS sim)
# The last replica inherits an entry whose record is unreadable for a while, and waits for it (R60).
add_test(NAME sim_ownerless_3725503935 COMMAND catena-sim --seed 3725503935)
set_tests_properties(sim_ownerless_3725503935 PROPERTIES TIMEOUT 120 LABELS sim)
# A stale replica replaces an unreadable part when it applies its log, and the chain is restarted from it.
add_test(NAME sim_ownerless_3729013112 COMMAND catena-sim --seed 3729013112)
set_tests_properties(sim_ownerless_3729013112 PROPERTIES TIMEOUT 120 LABELS sim)
# A restore records a restart, and with coding policies a replica that is behind it applies entries that a failover dropped.
add_test(NAME sim_replayed_3730506155 COMMAND catena-sim --seed 3730506155)
set_tests_properties(sim_replayed_3730506155 PROPERTIES TIMEOUT 120 LABELS sim)
# A drain takes effect after its retry was refused. Then another node goes permanently, and too few are left.
add_test(NAME sim_late_drain_3733000861 COMMAND catena-sim --seed 3733000861)
set_tests_properties(sim_late_drain_3733000861 PROPERTIES TIMEOUT 120 LABELS sim)
# The slot of a lost disk finds space for its rebuild only while the host of that disk's node reboots.
add_test(NAME sim_lost_disk_3734511190 COMMAND catena-sim --seed 3734511190)
set_tests_properties(sim_lost_disk_3734511190 PROPERTIES TIMEOUT 120 LABELS sim)
# A lost history deletes fragments that were once corrupt and have been rebuilt, and a former holder keeps the other one.
add_test(NAME sim_rebuilt_3735014291 COMMAND catena-sim --seed 3735014291)
set_tests_properties(sim_rebuilt_3735014291 PROPERTIES TIMEOUT 120 LABELS sim)
# A chain restart becomes active, its node halts before it stores that, and the masters are rebuilt.
add_test(NAME sim_undone_3736502625 COMMAND catena-sim --seed 3736502625)
set_tests_properties(sim_undone_3736502625 PROPERTIES TIMEOUT 120 LABELS sim)
# A chain restarts from a replica that has a corrupt chunk and lacks the record that refers to it.
add_test(NAME sim_unreferenced_3738007961 COMMAND catena-sim --seed 3738007961)
set_tests_properties(sim_unreferenced_3738007961 PROPERTIES TIMEOUT 120 LABELS sim)
# A replica is cut off from the masters before the first coding group, and purges a coded upload.
add_test(NAME sim_groupless_3810014059 COMMAND catena-sim --seed 3810014059)
set_tests_properties(sim_groupless_3810014059 PROPERTIES TIMEOUT 120 LABELS sim)
# A stale replica deletes a kept record that a replica with a hanging disk still has as the current one.
add_test(NAME sim_kept_600000045 COMMAND catena-sim --seed 600000045)
set_tests_properties(sim_kept_600000045 PROPERTIES TIMEOUT 120 LABELS sim)
# A committed transaction needs a change feed whose ledger is corrupt on the last replica.
add_test(NAME sim_ledger_392 COMMAND catena-sim --seed 392 --events corruption --corrupt-records)
set_tests_properties(sim_ledger_392 PROPERTIES TIMEOUT 120 LABELS sim)
# The target of a move is cancelled for a node that has returned. It has just reported a complete copy; or it has a stale
# replica, and is needed after all. A restart from an incomplete replica leaves a transaction record beyond the log.
# In 7240000284 a node with an outdated replica has not heard of the restart yet, and in 7240004978 of the split. In 7240006556
# a node returns while the tail is dead. In 7240007740 a replica dies just before a split, and a stale one is deleted just after it.
foreach(seed 7000000655 7000105049 7200005779 7240000284 7240004978 7240006556 7240007740)
  add_test(NAME sim_seed_${seed} COMMAND catena-sim --seed ${seed} --events restart-from,split --splits)
  set_tests_properties(sim_seed_${seed} PROPERTIES TIMEOUT 120 LABELS sim)
endforeach()
# In 3471449201 a bad sector stalls the write of its own mark until a power cut, so no order can know of the damage.
# In 3268051054 a scrub clears the only replica while its resync waits for a scan.
foreach(seed 3471449201 3268051054)
  add_test(NAME sim_seed_${seed} COMMAND catena-sim --seed ${seed})
  set_tests_properties(sim_seed_${seed} PROPERTIES TIMEOUT 120 LABELS sim)
endforeach()
# R146: a retired replica has the last intact copy of a chunk. These two worlds notice the planted bugs.
set(old_copies --old-copies --ticks 20000 --nodes 5)
set(seeds 5 14)
set(bugs R146_DAMAGE_IGNORED R146_SILENCE_IS_PROOF)
foreach(seed bug IN ZIP_LISTS seeds bugs)
  add_test(NAME sim_seed_old_copies_${seed} COMMAND catena-sim --seed ${seed} ${old_copies})
  set_tests_properties(sim_seed_old_copies_${seed} PROPERTIES TIMEOUT 120 LABELS sim)
  if(CATENA_PLANTED)
    add_test(NAME planted_sim_${bug} COMMAND catena-sim --seed 1 --worlds 100 ${old_copies})
    set_tests_properties(planted_sim_${bug} PROPERTIES TIMEOUT 600 LABELS planted ENVIRONMENT CATENA_PLANTED_BUG=${bug}
                                                       PASS_REGULAR_EXPRESSION "FAILED: .* lacks its margin elsewhere")
  endif()
endforeach()
# R192: two clients send the same transaction. Half of these worlds fail without that rule.
add_test(NAME sim_twins COMMAND catena-sim --topic transactions --twins --seed 7 --worlds 8)
set_tests_properties(sim_twins PROPERTIES TIMEOUT 300 LABELS sim)
# Promise 15: faults during repairs, with and without a budget.
if(NOT CATENA_SANITIZE)
  add_test(NAME sim_worlds_second_faults COMMAND catena-sim --second-faults --seed 600001 --worlds 15)
  add_test(NAME sim_worlds_unbudgeted COMMAND catena-sim --unbudgeted --seed 700001 --worlds 8)
  # Restored masters choose a joiner that has a complete replica on a nearly full disk.
  add_test(NAME sim_restored_98300001 COMMAND catena-sim --unbudgeted --coding --seed 98300001)
  # A stripe vanishes from all its holders (R213).
  add_test(NAME sim_vanished_98700144 COMMAND catena-sim --unbudgeted --coding --seed 98700144)
  set_tests_properties(sim_worlds_second_faults sim_worlds_unbudgeted sim_restored_98300001 sim_vanished_98700144
                       PROPERTIES TIMEOUT 600 LABELS sim)
endif()
# Promise 11: full links cost no replica.
add_test(NAME sim_overload COMMAND catena-sim --overload --seed 1 --worlds 12)
set_tests_properties(sim_overload PROPERTIES TIMEOUT 300 LABELS sim COST 500)
# More worlds than the suite above reaches. Their seeds are fixed, so that the result depends only on the code.
if(NOT CATENA_SANITIZE)
  foreach(first 1001 1051)
    add_test(NAME sim_worlds_${first} COMMAND catena-sim --seed ${first} --worlds 50)
    set_tests_properties(sim_worlds_${first} PROPERTIES TIMEOUT 600 LABELS sim COST 500)
  endforeach()
endif()
add_test(NAME sim_corrupt_records COMMAND catena-sim --events corruption --corrupt-records --seed 1 --worlds 700)
set_tests_properties(sim_corrupt_records PROPERTIES TIMEOUT 1800 LABELS long)
add_test(NAME sim_determinism COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/determinism.sh)
set_tests_properties(sim_determinism PROPERTIES TIMEOUT 3600 LABELS long)
# The fixed seeds, then new ones. tests/sim/campaign runs many more.
add_test(NAME sim_long COMMAND catena-sim --suite 600)
set_tests_properties(sim_long PROPERTIES TIMEOUT 1500 LABELS long COST 2000)
