# What is shipped, and upgrades from earlier releases.
integration_script(install install_test.sh 120 ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
integration_script(measured measured.sh 300 long ${bin})
integration_script(bench_mixed bench_mixed.sh 300 long ${bin})
integration_script(bench_transactions bench_transactions.sh 600 long ${bin})
integration_script(bench_coding bench_coding.sh 600 long ${bin})
# bulk_load is named so that tests/run builds it.
integration_script(bench_scale bench_scale.sh 900 long ${bin} ${helpers}/bulk_load)
if(NOT CATENA_SANITIZE)
  integration_script(packages packages.sh 300 long ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
  integration_script(debian_hosts debian_hosts.sh 2400 long ${CMAKE_SOURCE_DIR})
  set_tests_properties(debian_hosts PROPERTIES COST 1000)
endif()

# Earlier releases are built once, from the repository's history. Every run tests the last one below today's
# feature level, because only that upgrade raises the level; the others are long tests.
file(STRINGS ${CMAKE_SOURCE_DIR}/tests/releases.txt releases REGEX "^[0-9]")
file(STRINGS ${CMAKE_SOURCE_DIR}/base/features.h level REGEX "^#define FEATURES_KNOWN ")
string(REGEX MATCH "[0-9]+" level "${level}")
set(below ${releases})
list(FILTER below EXCLUDE REGEX "^${level} ")
list(TRANSFORM below REPLACE "^[0-9]+ " "")
list(TRANSFORM releases REPLACE "^[0-9]+ " "")
list(GET releases 0 first)
list(GET below -1 last)
foreach(release ${releases})
  set(long long)
  if(release STREQUAL last)
    set(long)
  endif()
  integration_script(released_build_${release} ${CMAKE_SOURCE_DIR}/tests/lib/released 1200 ${long} ${release})
  set_tests_properties(released_build_${release} PROPERTIES FIXTURES_SETUP released_${release})
  integration_script(released_store_${release} released_store.sh 300 ${long} ${bin} ${helpers}/multipart ${release})
  integration_script(released_cluster_${release} released_cluster.sh 300 ${long} ${bin} ${helpers}/steady ${release})
  integration_script(released_salvage_${release} released_salvage.sh 300 ${long} ${bin} ${release})
  set_tests_properties(released_store_${release} released_cluster_${release} released_salvage_${release}
                       PROPERTIES FIXTURES_REQUIRED released_${release})
endforeach()
set_tests_properties(released_build_${first} PROPERTIES COST 900)
set_tests_properties(released_build_${last} PROPERTIES COST 800)

integration_script(quotas_upgrade quotas_upgrade.sh 300 long ${bin} ${first})
set_tests_properties(quotas_upgrade PROPERTIES FIXTURES_REQUIRED released_${first})

# Transactions and snapshots, with clients of feature level 5 and with servers of level 8.
integration_script(transactions_old_clients transactions_old_clients.sh 300 long ${bin} bf6944b)
set_tests_properties(transactions_old_clients PROPERTIES FIXTURES_REQUIRED released_bf6944b)
integration_script(transactions_upgrade transactions_upgrade.sh 300 long ${bin} 0c545c7)
set_tests_properties(transactions_upgrade PROPERTIES FIXTURES_REQUIRED released_0c545c7)
