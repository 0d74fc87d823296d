/* Planted bugs: rules of docs/internals/protocol.md that a test build can break, one at a time, to
 * show that the test suites see it (tests/planted).
 *
 * PLANTED(NAME) stands at the decisive line of a core. It is the constant `false` unless the tree
 * was configured with -DCATENA_PLANTED=ON, so a shipped binary contains none of this (tests/style
 * checks that). In a planted build it asks one global, which a test program sets before its first
 * step and never while cores run; cores never set it.
 *
 * To add one: a line below, PLANTED(NAME) where the rule is kept, a row in tests/planted's table by
 * running it. A bug that no suite finds means that a suite is extended.
 *
 * X(NAME, rule, area, what is broken); the area names the suites that look at random for it. */
#ifndef CATENA_BASE_PLANTED_H
#define CATENA_BASE_PLANTED_H

#include <stdbool.h>

/* clang-format off */
#define PLANTED_BUGS(X)                                                                            \
    X(R1_JOINER_IN_SAME_EPOCH, "R1", "plan", "a joiner is registered without a new epoch")         \
    X(R2_STAMPED_AGAIN, "R2", "chain", "whoever forwards an inherited update stamps it with its own epoch") \
    X(R3_OLDER_MARK, "R3", "chain", "a MARK of an older epoch is believed")                        \
    X(R3_OLDER_ACK, "R3", "chain", "an ACK of an older epoch is believed")                         \
    X(R3_OLDER_FORWARD, "R3, case 30", "chain", "a late FORWARD of an older epoch is accepted")    \
    X(R3_STORED_BEFORE_RESET, "R3", "chain", "a disk completion from before a reset counts")       \
    X(R4_RESTART_IN_PLACE, "R4", "chain", "a restarted process resumes its place in the old row")  \
    X(R4_HIGHER_PROVES_DEATH, "R4", "master", "a higher incarnation proves death whatever its disk and boot") \
    X(R4_OLDER_PROVEN, "R4", "master", "a second restart elsewhere proves a process of the old host dead") \
    X(R5_GOES_BACK, "R5", "chain", "a late older row takes a node back")                           \
    X(R5_DECIDED_RELAYED, "R5, R28", "chain", "peers are told a row that is only decided")         \
    X(R6_NO_WRITE_FLOOR, "R6", "chain", "a head admits below the write floor")                     \
    X(R6_GAP_IGNORED, "R6, case 4", "chain", "what follows a lost update is taken for another history") \
    X(R7_OLD_MARK_KEPT, "R7", "chain", "the predecessor's mark survives a change of epoch")        \
    X(R7_OWN_DISK_ENOUGH, "R7", "chain", "what is durable here is stable whatever the members above say") \
    X(R8_REPEATED_IS_FATAL, "R8, case 6", "chain", "an update that is held already halts the chain") \
    X(R9_NOTHING_REPEATED, "R9", "chain", "marks and acks are not sent unasked")                   \
    X(R10_REFUSED_AT_ONCE, "R10", "chain", "a refused condition is answered without an entry")     \
    X(R10_REFUSAL_FORGOTTEN, "R10", "chain", "a refused condition leaves no outcome behind")       \
    X(R11_IN_MEMORY_ONLY, "R11, case 26", "chain", "outcomes on disk are not looked up")           \
    X(R11_CONDITION_FIRST, "R11, case 27", "chain", "the session of a conditional put is not looked up")       \
    X(R11_SESSIONS_NOT_COPIED, "R11", "chain", "a copy carries no session rows")                   \
    X(R11_NO_SESSION_FLOOR, "R11", "chain", "an update of a forgotten session is executed")        \
    X(R11_FLOOR_NOT_COPIED, "R11", "chain", "a copy carries no session floor")                     \
    X(R11_LOST_COPY_REFUSED, "R11", "client", "a copy on a connection that broke counts as refused") \
    X(R12_CHUNK_NOT_DURABLE, "R12", "chain", "an entry is durable before the chunk that it names") \
    X(R12_CHUNKS_NOT_COPIED, "R12", "chain", "a copy carries no chunks")                           \
    X(R13_SHOWS_UNDECIDED, "R13", "chain", "the tail shows an update that is not committed")       \
    X(R14_LEASE_NOT_CHECKED, "R14, case 11", "chain", "reads are answered without a lease")        \
    X(R14_EPOCH_NOT_CHECKED, "R14", "chain", "a read that waited is answered in another epoch")    \
    X(R15_DOES_NOT_WAIT, "R15", "chain", "a new tail reads before what it inherited is decided")   \
    X(R15_LIST_DOES_NOT_WAIT, "R15", "chain", "a new tail lists before what it inherited is decided") \
    X(R16_ANSWERED_LATER, "R16", "chain", "a read that waits outlives its lease and is answered under the next") \
    X(R17_ANSWERS_DIRTY, "R17", "chain", "a member above the tail reads a key that is being updated") \
    X(R17_LEASE_NOT_CHECKED, "R17", "chain", "members above the tail read without a lease")         \
    X(R17_JOINER_ANSWERS, "R17", "chain", "a joiner reads before it is a member")                  \
    X(R17_FLAG_NOT_ASKED, "R17", "chain", "members above the tail read although the row does not say so") \
    X(R17_TAILS_NOTED, "R17, R29", "master", "of a row with reads at any member only the tail counts as a reader") \
    X(R18_NOT_CHECKED_AGAIN, "R18", "chain", "role and lease are not checked after a scan")        \
    X(R18_INCOMPLETE, "R18", "client", "a listing of some of the chains is taken for whole")       \
    X(R18_SHARE_IS_ALL, "R18", "client", "a page goes on past the end of a node's share")          \
    X(R19_OLDER_ANSWER, "R19", "client", "a read of an older epoch than one seen is believed")     \
    X(R20_INHERITED_WAITS, "R20, case 8", "chain", "inherited entries are sent only with new ones") \
    X(R21_JOINER_NOT_WAITED_FOR, "R21", "chain", "during handover the tail commits without the joiner") \
    X(R22_SYNCED_TOO_EARLY, "R22", "chain", "synced is said below the inherited position")         \
    X(R22_SYNCED_IN_ANY_EPOCH, "R22", "plan", "synced of another epoch appends the joiner")        \
    X(R23_HANDOVER_ABANDONED, "R23", "chain", "the tail gives a handover up by itself")            \
    X(R23_DRAINED_TAKEN_BACK, "R23", "chain", "the head admits again after it said drained")       \
    X(R23_JOINER_NOT_CANCELLED, "R23", "plan", "a joiner that died is waited for")                 \
    X(R24_NOT_DROPPED, "R24, case 7", "chain", "a returning member keeps its undecided entries")   \
    X(R24_DROPPED_AT_START, "R24", "chain", "undecided entries are dropped when a process starts") \
    X(R25_OLDER_WINS, "R25, case 17", "chain", "a live update overwrites a newer copied row")      \
    X(R25_APPLIED_AHEAD, "R25", "chain", "a joiner applies what the copy has not reached")         \
    X(R25_DELETE_NOT_JOINED, "R25, case 18", "chain", "a joiner does not apply deletions")         \
    X(R26_NOT_DELETED, "R26", "chain", "a copy leaves rows that the source lacks")                 \
    X(R26_OWN_ROW_KEPT, "R26", "chain", "a copy leaves rows that differ from the source")          \
    X(R27_AHEAD_IS_TAKEN, "R27, case 22", "chain", "a successor that is ahead is not an alarm")    \
    X(R27_DIGEST_NOT_COMPARED, "R27", "chain", "committed histories are not compared")             \
    X(R28_LOG_DROPPED, "R28", "chain", "who is told to leave drops what it has not stored")        \
    X(R28_LEASE_AFTER_DECISION, "R28", "master", "a member whose removal is decided gets leases")  \
    X(R28_NO_WAIT_OF_NEW_LEADER, "R28", "master", "a new leader does not wait for older leases")   \
    X(R29_NO_WAIT, "R29", "master", "a removal does not wait for the last lease")                  \
    X(R29_TAIL_ONLY, "R29", "master", "only who is the tail now is waited for")                    \
    X(R30_FROM_RECEIPT, "R30", "chain", "a lease counts from its arrival")                         \
    X(R30_PAGE_ORDER, "R30", "chain", "a map is installed although pages of it are missing")        \
    X(R30_ANY_MAP, "R30", "chain", "a lease is used with an older map than it was granted under")  \
    X(R30_ANY_BEAT, "R30", "chain", "a lease counts from the newest heartbeat, not from its own")  \
    X(R31_LEASE_WITHOUT_QUORUM, "R31", "raft", "a leader grants leases without recent answers")    \
    X(R31_VOTES_AT_ONCE, "R31", "raft", "a voter that starts grants votes at once")                \
    X(R31_LEASE_AFTER_TRANSFER, "R31", "raft", "leases are granted after TimeoutNow was sent")     \
    X(R31_LEASE_BEFORE_NOOP, "R31", "raft", "leases are granted before the own-term entry is applied") \
    X(R32_BEFORE_OWN_COMMIT, "R32", "raft", "the masters change before an own-term commit")        \
    X(R32_LEAVES_TOO_FEW, "R32", "raft", "a removal leaves too few servers that answer")           \
    X(R32_LATE_ORDER_OBEYED, "R32", "master", "a late order removes a master that was added again")  \
    X(R32_TWO_AT_ONCE, "R32", "raft", "a second change of the masters begins before the first is committed") \
    X(R33_HALF_COPY_COUNTS, "R33, case 21", "chain", "a disk that is copied in part may start the chain") \
    X(R33_NOT_FENCED, "R33", "plan", "a whole-chain restart does not fence the old members")       \
    X(R33_HISTORY_NOT_COMPARED, "R33", "master", "returners start a chain together whatever they hold") \
    X(R34_OLD_DISK_BELIEVED, "R34", "master", "a disk that went back in time may start the chain") \
    X(R34_MARK_NOT_REPLICATED, "R34", "master", "committed marks stay with the leader")            \
    X(R34_OTHER_DISK_BELIEVED, "R34, case 37", "master", "another disk under the same id may start the chain") \
    X(R35_LINK_FORGOTTEN, "R35", "master", "cut links are not remembered")                         \
    X(R36_DRAINED_TOO_EARLY, "R36", "chain", "drained is said with entries pending")               \
    X(R36_ADMITS_FROZEN, "R36", "chain", "a frozen head admits updates")                           \
    X(R37_PUT_INTO_DELETING, "R37", "chain", "a head admits puts into a bucket that is being deleted") \
    X(R37_UNDECIDED_ACKNOWLEDGED, "R37", "chain", "a head acknowledges the map with puts of the bucket undecided") \
    X(R37_OLDER_MAP_ADMITS, "R37", "chain", "a head admits puts with a map that is older than its row") \
    X(R183_HEAD_WITHOUT_LEASE, "R183", "chain", "a head without a lease answers for a bucket that may be gone") \
    X(R183_NAME_REUSED_EARLY, "R183", "master", "a bucket is created while a node may serve the deleted one of its name") \
    X(R184_CHECK_NOT_AWAITED, "R184", "chain", "a bucket is deleted while a transaction relies on the absence of a key") \
    X(R37_HEADS_NOT_ASKED, "R37", "master", "a deletion does not wait for the heads")              \
    X(R37_NEW_HEAD_NOT_ASKED, "R37", "master", "a deletion goes on although a chain has a new head") \
    X(C28_PENDING_IGNORED, "R6, case 28", "chain", "a condition does not see pending updates")     \
    X(C41_WRITTEN_IS_DURABLE, "R8, case 41", "chain", "a later batch counts when an earlier one is stored") \
    X(D3_PURGED_AHEAD, "D3, R33", "chain", "chunks are purged that pending rows on disk still name") \
    X(D14_ANY_BEAT, "D14", "master", "a dead member's late heartbeat activates the row in which it is alone") \
    X(R40_SOURCE_NOT_PROVEN, "R40", "chain", "a copy begins whatever the source has lost")         \
    X(R40_RANGE_NOT_COMPARED, "R40", "chain", "ranges of a copy are not compared with their sums") \
    X(R40_JOINER_NOT_PROVEN, "R40", "chain", "a joiner is appended whatever its rows are")         \
    X(R40_COPY_NOT_READ, "R40", "chain", "a joiner is appended though nobody has read what it got") \
    X(R41_SUMS_NOT_COMPARED, "R41", "chain", "neighbours do not compare their sums")               \
    X(R41_ROTTEN_ANSWERS, "R41", "chain", "a member whose rows are rotten answers reads")          \
    X(R42_ABSENT_THOUGH_ROTTEN, "R42", "chain", "a rotten last copy says that something is not there") \
    X(R45_HASH_NOT_COMPARED, "R45", "chain", "a joiner takes its own rows of a range for those of the source") \
    X(R38_SUM_NOT_ADJUSTED, "R38", "chain", "the replica checksum keeps a record that an entry has replaced") \
    X(R38_OLD_SUM_BELIEVED, "R38", "chain", "a replica checksum that was stored at another position is used") \
    X(R43_STALL_IGNORED, "R43", "master", "a replica whose disk has stalled stays in its chains") \
    X(R43_SHARED_DISK_IGNORED, "R43", "master", "a stalled replica is removed although no other disk has stored anything") \
    X(R44_NOT_FLAGGED, "R44", "chain", "a stale replica counts as complete while it is being deleted") \
    X(R146_SHORT_CHAIN_IGNORED, "R146", "master", "a stale replica is deleted while its chain lacks a replica") \
    X(R47_OLD_MASTERS_OBEYED, "R47", "chain", "a node obeys masters of a lower cluster generation") \
    X(R48_EPOCH_NOT_STORED, "R48", "chain", "a tail commits in an epoch whose configuration is not on its disk") \
    X(R53_CHUNKS_SHARED, "R53", "chain", "replacing a key's record releases the chunks of its version") \
    X(R61_IDS_FROM_BACKUP, "R61", "master", "restored masters issue the session ids after those of the backup again") \
    X(R64_LIVE_CHAIN_RESTARTED, "R64", "master", "a chain is restarted although a live replica lacks nothing") \
    X(R64_LOSS_NOT_GIVEN_UP, "R64", "chain", "a replica that restarts its chain keeps waiting for its lost records") \
    X(R97_NOT_QUEUED, "R97", "chain", "a put under a coding policy gets no QUEUED record") \
    X(R103_OLD_CLIENT_SERVED, "R103", "chain", "a client that knows no stubs is told to fetch coded chunks") \
    X(R103_LOSS_NOT_LISTED, "R103", "chain", "an object whose stripes cannot be read is not listed as damaged") \
    X(R120_SENT_AGAIN, "R120", "client", "a slow server gets a second copy of a request") \
    X(R121_READ_AGAIN, "R121", "chain", "a holder reads a fragment for each copy of a request") \
    X(R122_OLD_SCAN_APPLIED, "R122", "chain", "a scan counts for a chain whose epoch has changed") \
    X(R123_OLD_SCAN_SHARED, "R123", "chain", "a listing shares a scan that began before its writes") \
    X(R126_MANIFEST_NOT_VERIFIED, "R126", "chain", "a node sends an excerpt of a corrupt manifest") \
    X(R127_PREFIX_NOT_CHECKED, "R127", "chain", "a successor completes an append from any bytes that it has") \
    X(R128_RUNNING_TIME_COUNTS, "R128", "chain", "a time that is not committed ends a retention") \
    X(R129_STAMP_IGNORED, "R129", "master", "a gateway gets the changes since a position of another history") \
    X(R130_NO_DEFAULT_FLOOR, "R130", "master", "the default write floor does not apply") \
    X(R141_LOSS_NOT_MARKED, "R141", "master", "a snapshot that a node reports as damaged is listed as intact") \
    X(R162_SILENCE_IS_HEALTH, "R162", "master", "a new leader vouches for nodes that have not reported to it") \
    X(R46_COUNT_IGNORED, "R46", "chain", "a bucket is listed with fewer objects than were counted") \
    X(R46_ZERO_NOT_CONFIRMED, "R46", "chain", "a listing skips a chain whose count record is lost") \
    X(R46_UNCOUNTED_SKIPPED, "R46", "chain", "a listing skips a chain that has no counts")         \
    X(R46_VERSIONS_SKIPPED, "R46", "chain", "a listing of versions skips a chain without current objects") \
    X(R46_UPLOADS_SKIPPED, "R46", "chain", "a listing of uploads skips a chain without objects")   \
    X(R46_DOUBTED_SUM_TRUSTED, "R46", "chain", "a listing skips a chain whose replica checksum is in doubt") \
    X(R168_ONE_HOST_DECIDES, "R168", "master", "the nodes of one host make an unreachable node fail") \
    X(R169_OLD_SECRET_BEGINS, "R169", "peers", "a new authority is made under the secret that is being retired") \
    X(R174_NAME_NOT_RESERVED, "R174", "master", "a request takes the name of a schedule's next snapshot") \
    X(R175_ACKNOWLEDGED_EARLY, "R175", "chain", "a head acknowledges a blocked key before its earlier writes are committed") \
    X(R166_STOP_NEVER_ENDS, "R166", "master", "a host's stop waits for an operator")               \
    X(R166_ANY_STOP_ENDS, "R166", "master", "the end of a host's stop also ends an operator's")    \
    X(R49_ENDED_LOSES_MEMBERS, "R49", "plan", "a chain that was stopped loses the nodes that are switched off first") \
    X(R50_HALVES_NOT_AWAITED, "R50", "plan", "a chain is split before all members have shown the same halves") \
    X(R50_PROMISE_NOT_KEPT, "R50", "chain", "a twin that was said to be whole does not follow later batches") \
    X(R50_OLD_TWIN_KEPT, "R50", "chain", "rows of an earlier twin stay in the new one")            \
    X(R50_NOT_DURABLE, "R50", "chain", "a chain is split before its new half is on all disks")     \
    X(R50_OLDER_ROW_COPIED, "R50", "chain", "a copied row overwrites a newer one in the twin")     \
    X(R50_OTHER_KEYS_TAKEN, "R50", "chain", "a chain that was split goes on with all its keys")    \
    X(R51_QUOTA_IGNORED, "R51", "chain", "a head takes what goes beyond a quota")                  \
    X(R51_GROWTH_IGNORED, "R51", "chain", "a head forgets what it has taken since the masters counted") \
    X(R51_OLD_LEADER_BELIEVED, "R51", "chain", "a head goes on with quotas that a new leader does not name") \
    X(R51_SPLIT_COUNTED_TWICE, "R51, R50", "master", "a quota counts what a split chain gave away twice") \
    X(R63_OWNER_IGNORED, "R63", "chain", "a client may use the session of another")                \
    X(R52_NOBODY_ASKED, "R52", "client", "a client without masters asks no node for rows")         \
    X(R52_ROW_GOES_BACK, "R52", "client", "a client takes an older row from a node that is late")  \
    X(R52_OLDER_ADDRESS, "R52", "client", "a client takes a node's former address from one that is late") \
    X(R54_REMOVED_THOUGH_KEPT, "R54", "chain", "a head removes a version that is retained or held") \
    X(R54_SHORTENED, "R54", "chain", "a retention is shortened") \
    X(R54_MEMBER_BELIEVES, "R54", "chain", "a member takes the removal of a protected version from its head") \
    X(R54_VACANT_UNSEEN, "R54", "chain", "a head calls a bucket vacant that has versions") \
    X(R54_CLIENT_BELIEVED, "R54", "master", "a bucket with object lock is deleted on its client's word") \
    X(R55_OWN_CLOCK, "R55", "chain", "a head judges retention by its own clock") \
    X(R55_TIME_JUMPS, "R55", "master", "the committed time jumps to the masters' clocks") \
    X(R56_UNDECIDED_TOLD, "R56", "chain", "a change is told before it is committed") \
    X(R56_GAP_PASSED, "R56", "chain", "a watcher goes on behind changes that were dropped") \
    X(R158_RESTART_IGNORED, "R158", "chain", "a watcher goes on behind changes that a restart lost") \
    X(R159_HALF_NOT_MENDED, "R159", "chain", "a restart from half a replica leaves versions without their objects") \
    X(R160_TORN_IN_SILENCE, "R160", "chain", "a restart of another chain tears a transaction without an alarm") \
    X(R56_HALF_WITHOUT, "R56", "chain", "the half of a chain gets no history of the other half's keys") \
    X(R57_FENCE_IGNORED, "R57", "chain", "an update with the token of a former holder is taken") \
    X(R57_LEASE_NOT_ANEW, "R57", "chain", "a new head ends the leases that it finds") \
    X(R57_QUEUE_JUMPED, "R57", "chain", "a shared claim passes those that wait") \
    X(R58_CHUNKS_GIVEN_AWAY, "R58", "chain", "an append gives the earlier chunks of its object away") \
    X(R58_LIVE_SPILL_DROPPED, "R58", "chain", "a copy deletes the chunks of an append that came meanwhile") \
    X(R65_CHUNKS_NOT_LOGGED, "R65", "chain", "the key log leaves out chunks") \
    X(R65_SESSIONS_NOT_LOGGED, "R65", "chain", "the key log leaves out sessions") \
    X(R65_LOG_NOT_COPIED, "R65", "chain", "a replica that caught up has no key log") \
    X(R66_CHUNKS_NOT_CHECKED, "R66", "chain", "a lost chunk counts as deleted") \
    X(R66_PURGE_MISSED, "R66", "chain", "a catch-up keeps purged chunks") \
    X(R66_SENT_ONCE, "R66", "chain", "a record that changes again is not sent again") \
    X(R66_LOG_START_TAKEN, "R66", "chain", "a catch-up skips an entry that was not logged") \
    X(R66_DAMAGE_TRUSTED, "R66", "chain", "a corrupt replica catches up") \
    X(R66_DIGEST_IGNORED, "R66", "chain", "a replica of another history catches up") \
    X(R66_DOUBTS_FORGOTTEN, "R66", "chain", "a resumed catch-up keeps dropped chunks") \
    X(R66_SUM_NOT_COMPARED, "R66", "chain", "a catch-up ends with a different sum") \
    X(R45_BAD_CHUNK_KEPT, "R45", "chain", "an inventory lists a corrupt chunk") \
    X(R62_NOT_SET_ASIDE, "R62", "chain", "a replica that is ahead of a restart is overwritten") \
    X(R62_ONLY_MISSED_COUNT, "R62, R186", "chain", "positions of different histories are compared")      \
    X(R62_ONLY_NEWEST_COUNTS, "R62", "chain", "the newest of several missed restarts stands for all") \
    X(R62_FOLDER_NOT_AWAITED, "R62", "chain", "a replica changes before its preserved copy exists") \
    X(R62_HEIRS_IGNORED, "R62", "chain", "leftovers that a restart of the child lost are deleted") \
    X(R62_DOWN_HEIR_IGNORED, "R62", "chain", "keys of a chain without a live replica are overwritten") \
    X(R62_LATER_RESTART_IGNORED, "R62", "chain", "a preserved copy offers only what its first restart lost") \
    X(R62_LOG_NOT_OFFERED, "R62", "chain", "a preserved copy does not offer the puts in its log") \
    X(R62_DAMAGE_IS_EMPTY, "R62", "chain", "a preserved copy that cannot be read is deleted as empty") \
    X(R62_NO_POSITION_IS_EMPTY, "R62", "chain", "a replica without a position is taken for empty") \
    X(R62_OTHER_HISTORY_COMPLETE, "R62", "chain", "a set-aside copy stands for one of another history") \
    X(R62_STALE_COPY_NOT_SPLIT, "R187", "chain", "a copy from before a split serves one half only") \
    X(R59_MEMBERS_ONLY, "R59", "chain", "a corrupt chunk is not fetched from a stale replica")     \
    X(R67_NODE_TRUSTS_BLOCKS, "R67", "chain", "a node sends blocks without verifying them")        \
    X(R67_TABLE_NOT_CHECKED, "R67", "chain", "a replica stores a block table that arrived corrupt") \
    X(R84_ONE_ROUND, "R84", "client", "a multi-get reads its keys only once") \
    X(R84_ABSENCE_NOT_COMPARED, "R84", "client", "a key that came and went counts as unchanged") \
    X(R85_COMMIT_RENUMBERED, "R85", "client", "a COMMIT is sent again in a new session") \
    X(R85_SESSIONS_MIXED, "R85", "client", "PREPARE and COMMIT use different sessions") \
    X(R85_COMMIT_WITHOUT_PREPARE, "R85", "client", "a COMMIT follows a failed PREPARE") \
    X(R85_RETRIED_IN_DOUBT, "R85", "client", "an unanswered COMMIT counts as failed") \
    X(R192_TWIN_MISSED, "R192", "client", "the stored outcome of an ABORT counts as a look-up of the idempotency key") \
    X(R86_DIGEST_IGNORED, "R86", "client", "another transaction with the same idempotency key counts as a repeat") \
    X(R172_CLOCK_KEPT, "R172", "client", "a client whose clock is ahead does not take the head's time") \
    X(R86_REPETITION_FAILS, "R86", "client", "a repeated transaction reports a failure") \
    X(R67_CLIENT_TRUSTS_BLOCKS, "R67", "client", "a client accepts blocks without verifying them") \
    X(R59_DELETED_FETCHED, "R59", "chain", "a chunk that was deleted is fetched again")            \
    X(R59_OWN_CHUNK_REPLACED, "R59", "chain", "a placeholder overwrites the joiner's intact chunk") \
    X(R59_PLACEHOLDER_NOT_LISTED, "R59", "chain", "a placeholder is copied and never repaired")    \
    X(R60_SUM_NOT_COMPARED, "R60", "chain", "records of a stale replica are taken without the sum") \
    X(D18_PART_AFTER_THE_END, "D18", "chain", "a part is taken by an upload that has ended")       \
    X(D18_ENDED_TWICE, "D18", "chain", "an upload that has ended is completed again")              \
    X(D18_OTHER_VERSION, "D18", "chain", "a part that was replaced is taken for the chosen one")   \
    X(D18_COMPLETE_IGNORES_CONDITION, "D18, R10", "chain", "an upload is completed whatever its condition") \
    X(D18_PENDING_PART_IGNORED, "D18, case 28", "chain", "a completion does not see pending parts") \
    X(D18_REPLACED_PART_KEPT, "D18", "chain", "the chunks of a replaced part stay for ever")       \
    X(D18_UNCHOSEN_KEPT, "D18", "chain", "the chunks of parts that were not chosen stay for ever") \
    X(D18_RESTAMP_PURGES, "D18", "chain", "new metadata give the chunks away")                     \
    X(D18_LATE_CHUNK_OPENS, "D18", "chain", "a late chunk of a part opens its upload again")       \
    X(D18_NOT_COPIED, "D18, R12", "chain", "a copy carries no multipart uploads")                  \
    X(D18_NEWER_PURGED, "D18, R25", "chain", "an older part gives away the chunks of the copied one") \
    X(D20_CONFIG_NOT_COMPARED, "D20", "master", "a configuration is replaced whatever its version") \
    X(D20_KEYS_NOT_IN_SNAPSHOT, "D20", "master", "a snapshot carries no access keys")              \
    X(D20_REVOKED_NOT_ORDERED, "D20", "master", "keys are listed without confirming leadership")   \
    X(R76_RESTRICTED_KEY_SENT, "R76", "master", "an older gateway gets a key with a policy or an expiry time") \
    X(D20_REPLACED_TWICE, "D20", "master", "a repeated rotation takes the new secret for the old one") \
    X(R39_NOBODY_PROVEN, "R39", "plan", "a damaged member is removed though nobody else has proven its rows") \
    X(R39_ROTTEN_STARTS, "R39", "plan", "a damaged disk starts the chain although a sound one can still come") \
    X(R39_OLD_PROOF, "R39", "master", "a proof of an older epoch takes a damaged member out")      \
    X(D19_TOKEN_FORGOTTEN, "D19", "chain", "a repeated request is executed again")                 \
    X(D19_PENDING_IGNORED, "D19", "chain", "a repeated request does not see the undecided first one") \
    X(D19_NOT_COPIED, "D19, R12", "chain", "a copy carries no tokens")                             \
    X(D47_COPIED_VERSION_REPLACED, "D47, R25", "chain", "an entry replaces a version that was copied and is newer") \
    X(D47_REMOVED_CHUNKS_KEPT, "D47", "chain", "the chunks of a removed version stay for ever")    \
    X(D47_NULL_VERSION_LOST, "D47", "chain", "an object of before versioning is lost when it is replaced") \
    X(R185_APPENDED_ALONE, "R185", "chain", "an object becomes the null version without its write") \
    X(R185_QUEUED_BETWEEN, "R185", "chain", "a QUEUED record separates a null version from its write") \
    X(D47_NULL_VERSION_PURGED, "D47, R25", "chain", "a copied null version loses its chunks")      \
    X(D47_NEXT_NOT_SHOWN, "D47", "chain", "the version below a removed one is not found")          \
    X(D47_LIST_WITHOUT_NULL, "D47", "chain", "a listing leaves a key's null version out")                \
    X(R117_QUEUE_IS_SILENCE, "R117", "chain", "a neighbour behind a moving queue is reported as silent") \
    X(R163_PUBLISHED_RELEASED, "R163", "chain", "an orphaned part takes its object's chunks along")\
    X(R143_LOG_IGNORED, "R143", "chain", "a donor's record is restored although a later entry has changed it") \
    X(R144_LOSS_FORGOTTEN, "R144", "chain", "the records of a lost range count as absent")         \
    X(R145_VALUE_REPLACED, "R145", "chain", "a placeholder replaces a value that the joining replica has") \
    X(R201_REMOVED_FOR_A_VALUE, "R201", "chain", "one corrupt value costs the chain a replica")    \
    X(R201_SCAN_BELIEVED, "R201", "chain", "a value that was repaired after the scan is called lost") \
    X(R118_LOAD_IGNORED, "R118", "master", "a loaded cluster gets the timeouts of an idle one") \
    X(R119_WAIT_IGNORED, "R119", "chain", "a head admits as much however long commits take")       \
    X(R68_LATE_DISK_ACCUSED, "R68", "master", "a node that waited for its disk is evicted as silent")    \
    X(R71_HOST_IGNORED, "R71", "master", "replicas are placed without regard to hosts")                  \
    X(R72_SPACE_IGNORED, "R72", "master", "replicas move to a disk that they fill")                      \
    X(R69_SILENT_HOST_IS_NEW, "R69", "peers", "a cluster is created although a listed host does not answer") \
    X(R70_LOST_MASTER_RESTARTED, "R70", "peers", "a master that lost its disk starts again under its id") \
    X(R73_MARKER_UNSEEN, "R73", "chain", "an import takes a key with a delete marker for empty") \
    X(R73_PENDING_UNSEEN, "R73", "chain", "an import is checked against committed versions only") \
    X(R73_SOURCE_ID_LOST, "R73", "chain", "a change of metadata drops the source id") \
    X(R73_LOCKED_NULL_REPLACED, "R73", "chain", "a head lets an import replace a locked null version") \
    X(R74_WRAP_REPLACED, "R74", "chain", "a re-wrap replaces the wrap of a locked version") \
    X(R74_WRAPS_FROM_CLIENT, "R74", "chain", "a change of metadata drops or adds wraps") \
    X(R77_CONDITION_IGNORED, "R77", "chain", "the condition of a part is not checked") \
    X(R77_CHECK_WITHOUT_INTENT, "R77", "chain", "a key that is only checked gets no intent") \
    X(R77_PREPARED_TWICE, "R77", "chain", "a late duplicate of a PREPARE runs again") \
    X(R78_TOLD_BEFORE_COMMIT, "R78", "chain", "participants resolve before the commit record is committed") \
    X(R79_WRITTEN_TWICE, "R79", "chain", "a new head repeats writes of a half-resolved transaction") \
    X(R79_WAITS_FOR_SPACE, "R79", "chain", "a full disk keeps a transaction from being resolved") \
    X(R79_DONE_AT_ONCE, "R79", "chain", "a participant reports a resolution that is not committed") \
    X(R79_FORGOTTEN_EARLY, "R79", "chain", "the home deletes a commit record without waiting for participants") \
    X(R80_OWN_TIMER_ABORTS, "R80", "chain", "a participant aborts without asking the home") \
    X(R80_NUMBER_NOT_SPENT, "R80", "chain", "a COMMIT can still run after the home has answered that it aborted") \
    X(R80_ANSWERED_AT_ONCE, "R80", "chain", "the home reports an abort that is not committed") \
    X(R80_FOREIGN_NUMBER_SPENT, "R80", "chain", "an abort spends a sequence number of another client") \
    X(R80_ID_IS_ENOUGH, "R80", "chain", "a participant obeys the outcome of another COMMIT with the same id") \
    X(R81_READ_PASSES, "R81", "chain", "a read ignores intents") \
    X(R81_REPLICA_READ_PASSES, "R81", "chain", "a replica above the tail ignores intents") \
    X(R81_LISTING_PASSES, "R81", "chain", "a listing ignores intents") \
    X(R81_WATCH_PASSES, "R81", "chain", "a request for changes ignores intents") \
    X(R81_WRITE_PASSES, "R81", "chain", "a plain write ignores intents") \
    X(R81_INHERITED_INTENT_PASSED, "R81", "chain", "a new tail ignores intents that it has inherited") \
    X(R81_UNCOMMITTED_END_COUNTS, "R81", "chain", "a read passes an intent whose resolution is not committed") \
    X(R81_INTENTS_NOT_LOADED, "R81", "chain", "a replica forgets its intents at a restart or a resync") \
    X(R81_UPLOAD_NOT_HELD, "R81", "chain", "the upload of a prepared put can be dropped") \
    X(R81_FENCE_NOT_HELD, "R81", "chain", "a fence is raised past a prepared write that it guards") \
    X(R81_QUOTA_NOT_HELD, "R81", "chain", "prepared puts do not count towards a quota") \
    X(R81_DELETION_ACKNOWLEDGED, "R81", "chain", "a head acknowledges a bucket's deletion despite an uncommitted intent") \
    X(R171_PARTS_WEIGHED_ALONE, "R171", "chain", "a quota sees only one chain's parts of a transaction") \
    X(R51_CUT_OFF_TAKES_ALL, "R51", "chain", "each chain that is cut off from the masters may use all of a quota") \
    X(R173_CHECKS_GO_FIRST, "R173", "chain", "a write waits for older checks without a bound") \
    X(R82_NOBODY_WOUNDED, "R82", "chain", "transactions that wait for each other are left to their timers") \
    X(R82_AGE_IGNORED, "R82", "chain", "an older transaction queues behind younger ones") \
    X(R83_CHILD_FORGOTTEN, "R83", "chain", "the home does not wait for the child of a participant") \
    X(R83_OTHER_HALF_ANSWERS, "R83", "chain", "a chain answers for a home key that a split has moved") \
    X(R83_LOST_RECORD_UNNOTICED, "R83", "chain", "a lost commit record reads as an abort") \
    X(R83_INTENT_NOT_SET_ASIDE, "R83", "chain", "a returning replica drops the only copy of a committed put") \
    X(R83_RESTART_IGNORED, "R83", "chain", "an attempt commits across chain-restart-from") \
    X(R84_DELETION_NOT_COUNTED, "R84", "chain", "a key that came and went looks as if it had stayed absent") \
    X(R84_RESERVATION_IGNORED, "R84", "chain", "a reservation delays no writer") \
    X(R87_RELEASED_AT_OWN_CUT, "R87", "chain", "a head ends a hold once its own chains are cut") \
    X(R87_HOLD_TIMES_OUT, "R87", "chain", "a write that has waited long enough passes a hold") \
    X(R87_EPHEMERAL_ENDS, "R87", "chain", "an ephemeral object is deleted during a hold") \
    X(R88_CUT_WITH_INTENT, "R88", "chain", "a chain is cut while the bucket has an intent") \
    X(R88_UNCOMMITTED_CUT_REPORTED, "R88", "chain", "a cut is reported before it is committed") \
    X(R89_BIRTH_FORGOTTEN, "R89", "chain", "a value forgets that a snapshot shares its chunks") \
    X(R89_LOST_CUTS_IGNORED, "R89", "chain", "a head that has lost its list of cuts keeps nothing") \
    X(R89_KEPT_TWICE, "R89", "chain", "a joiner counts a kept record that it has received again") \
    X(R89_JOINER_RELEASES_KEPT, "R89", "chain", "a joiner releases the chunks of a kept record") \
    X(R90_ENDED_RECORD_SHOWN, "R90", "chain", "a snapshot shows a record that ended before its cut") \
    X(R90_READ_BEFORE_STORED, "R90", "chain", "a snapshot is read before its entries are stored") \
    X(R90_RESTART_IGNORED, "R90", "chain", "a snapshot is read from an incomplete replica") \
    X(R140_KEPT_LOSS_IGNORED, "R140", "chain", "a snapshot shows a lost kept record as absent") \
    X(R91_UNKNOWN_IS_DELETED, "R91", "chain", "a snapshot that restored masters lack is deleted") \
    X(R92_OWNER_DROPPED_EARLY, "R92", "chain", "chunks go although an older kept record shares them") \
    X(R92_SHARED_CHUNKS_RELEASED, "R92", "chain", "a kept record releases chunks that it does not own") \
    X(R92_GARBAGE_NOT_FLAGGED, "R92", "chain", "a new head does not finish a collection") \
    X(R92_DROPPED_BEFORE_STORED, "R92", "chain", "a kept record is dropped in the batch that writes it") \
    X(R177_OWNER_STAYS, "R177", "chain", "a kept record still owns the chunks that a restore has taken over") \
    X(R177_BIRTH_FORGOTTEN, "R177", "chain", "a restored value forgets that snapshots share its chunks") \
    X(R177_TAKEN_TWICE, "R177", "chain", "a head decides a restore by records that its entries are about to change") \
    X(R177_GROWN_TAKEN, "R177", "chain", "a restore takes over the beginning of a value that has grown since") \
    X(R177_APPLIED_BEFORE_STORED, "R177", "chain", "an entry reads a kept record that an earlier one is still changing") \
    X(R177_SUM_UNCHANGED, "R177", "chain", "a repair cannot tell that a kept record has given its chunks away") \
    X(R177_FORMER_OWNER_RELEASES, "R177", "chain", "after a chain restart, an outdated kept record releases live chunks") \
    X(R178_RELEASE_STAYS, "R178", "chain", "a joiner purges chunks that a later restore takes over") \
    X(R178_PURGED_EARLY, "R178", "chain", "a joiner purges before it has applied the entries that its records show") \
    X(R178_CHILD_LACKS_CHUNKS, "R178", "chain", "a split misses chunks that a restore moves behind its cursor") \
    X(R178_NOT_QUEUED, "R178", "chain", "a coding pass misses chunks that a restore moves behind its cursor") \
    X(R179_EPHEMERAL_RESTORED, "R179", "chain", "a restore makes an ephemeral object permanent") \
    X(R93_RELEASED_EARLY, "R93", "master", "a hold ends when the first chain has its cut") \
    X(R93_OLD_REPORT, "R93", "master", "a cut report from before the chain's configuration counts") \
    X(R94_LOCKED_DELETED, "R94", "master", "a locked snapshot can be deleted") \
    X(R94_LOCK_SHORTENED, "R94", "master", "a snapshot's lock can be shortened") \
    X(R94_BUCKET_DELETED, "R94", "master", "a bucket with snapshots can be deleted") \
    X(R95_LOCKED_EXPIRES, "R95", "master", "a schedule deletes a locked snapshot") \
    X(R95_UNFINISHED_COUNTS, "R95", "master", "a snapshot that is still being taken displaces an older one") \
    X(R96_ANSWERED_UNSTORED, "R96", "master", "a change of a snapshot is acknowledged before nodes have stored it") \
    X(R96_LOCK_LOST, "R96", "master", "restored masters forget the locks of snapshots") \
    X(R98_RELEASED_EARLY, "R98", "chain", "replicas are released before all fragments are durable") \
    X(R99_BEGUN_MEANS_FAILED, "R99", "chain", "a new head abandons an attempt that was completed") \
    X(R99_PURGE_DOES_NOT_WAIT, "R99", "chain", "a coded upload is purged before its attempts are dead") \
    X(R100_CLEANUP_GUESSES, "R100", "chain", "a fragment that no stub names yet counts as garbage") \
    X(R100_RESTART_IGNORED, "R100", "chain", "an attempt that chain-restart-from lost counts as dead") \
    X(R101_STUB_FROM_DONOR, "R101", "chain", "a repair accepts the outdated stub of a stale replica") \
    X(R101_OWN_STUB_KEPT, "R101", "chain", "a placeholder does not replace an outdated stub") \
    X(R102_DEAD_BEFORE_DECODED, "R102", "chain", "fragments are deleted before their last chunk is stored again") \
    X(R115_CLIENT_TRUSTS_FRAGMENTS, "R115", "client", "a client does not verify fragments") \
    X(R116_STALE_STUB_IS_FINAL, "R116", "client", "a client gives up without asking the chain again") \
    X(R104_OLD_PUT_ACCEPTED, "R104", "chain", "a holder takes a fragment of an older group epoch") \
    X(R104_FRAGMENT_NOT_SYNCED, "R104", "chain", "a holder acknowledges a fragment that is not synced") \
    X(R105_COMPLETE_TOO_EARLY, "R105", "chain", "a slot is complete although a fragment could not be rebuilt") \
    X(R106_WRONG_BYTES_REBUILT, "R106", "chain", "a rebuild stores the wrong fragment, with checksums computed from it") \
    X(R107_GARBAGE_GUESSED, "R107", "chain", "a holder deletes the fragments of an attempt that is not known to be live") \
    X(R108_DROPPED_EARLY, "R108", "chain", "a former holder deletes its slot before the group is whole") \
    X(R109_ROLLBACK_UNNOTICED, "R109", "chain", "a restarted holder does not compare its slots with their siblings") \
    X(R110_HOSTS_IGNORED, "R110", "master", "a coding group is placed without regard to hosts") \
    X(R111_OLD_REPORT, "R111", "master", "a report from an older epoch completes a slot") \
    X(R111_HOLDER_GIVEN_UP, "R111", "master", "a holder is replaced although too few others can rebuild its slot") \
    X(R156_NOBODY_EXPECTED, "R156", "master", "the data of a host that reboots is rebuilt at once") \
    X(R157_REPAIR_FILLS_DISK, "R157", "master", "a repair goes on into the space that clients need") \
    X(R197_BUSY_PASSED_OVER, "R197", "master", "a chain takes a worse node because the best one is busy") \
    X(R198_NOBODY_AWAITED, "R198", "master", "a member that is away is replaced at once") \
    X(R199_LONG_COPY_STAYS, "R199", "master", "a replica that returns waits behind the copy to an empty disk") \
    X(R199_NO_PAUSE, "R199", "master", "a joiner that was cancelled is chosen again at once") \
    X(R205_UNREAD_KEY_IS_MISSING, "R205", "chain", "a holder that cannot read a fragment's key counts as lacking it") \
    X(R206_AWAITED_NOT_NAMED, "R206", "chain", "a stripe is reported lost although a holder is only away") \
    X(R213_STRIPES_NOT_CHECKED, "R213", "chain", "a scrub overlooks a stripe that all holders have lost") \
    X(R207_RUNNING_NODE_DONATES, "R207", "peers", "a copy of another host's disk runs while its node is alive") \
    X(R212_FULL_NODE_CHOSEN, "R212", "master", "a full node is chosen although it has to split its stale replica first") \
    X(R112_RELEASED_EARLY, "R112", "master", "former holders are released while a slot is unavailable") \
    X(R113_RETIRED_IN_USE, "R113", "master", "a coding group that still has fragments is retired") \
    X(R114_GROUPS_FROM_BACKUP, "R114", "master", "restored masters take the coding groups from the backup") \
    X(R114_UNKNOWN_IS_RETIRED, "R114", "chain", "a coding group that the map lacks counts as retired") \
    X(R146_SILENCE_IS_PROOF, "R146", "master", "a replica that has not reported counts as intact") \
    X(R146_DAMAGE_IGNORED, "R146", "master", "a retired copy goes although its successors report damage") \
    X(R146_FULL_DISK_SKIPS_ALL, "R146", "master", "a full disk may delete its retired copies whatever their successors report") \
    X(R147_NOT_COMMITTED, "R147", "master", "a deletion is ordered before the order is committed") \
    X(R147_ORDER_OUTLIVES_EPOCH, "R147", "master", "an order also counts in later epochs") \
    X(R148_DONOR_REFUSED, "R148", "master", "a removed disk is refused although a repair needs it") \
    X(R149_ABSENT_IS_DELETED, "R149", "chain", "a bucket, snapshot or coding group that the map lacks counts as deleted") \
    X(R150_FORGOTTEN_EARLY, "R150", "master", "deletion records are forgotten before every node has obeyed them") \
    X(R151_ORDER_COVERS_LATER, "R151", "chain", "an order to discard a lost history also covers later restarts") \
    X(R131_UNREADABLE_IS_ABSENT, "R131", "chain", "the records of a block that cannot be read count as absent") \
    X(R132_SHORTAGE_NOT_NOTED, "R132", "chain", "a step goes on after a read has failed for lack of descriptors") \
    X(R142_SUCCESSOR_IGNORED, "R142", "chain", "a deletion copies a value onto a successor without space") \
    X(R152_INDEX_ONLY, "R152", "master", "a node's map passes if the masters have reached its version") \
    X(R152_NOT_CHECKED, "R152", "master", "the masters admit a node whatever map it has") \
    X(R153_OTHERS_ORDERED, "R153", "master", "rolled-back masters go on with the nodes that cannot tell") \
    X(R153_ROW_RELAYED, "R153", "chain", "a node takes configurations from a peer of another history") \
    X(R153_HIGHEST_RESTORED, "R153, R47", "master", "a restore prefers the higher version of rolled-back masters") \
    X(R164_NO_RESTART_RECORDED, "R164", "master", "the writes of given-up nodes are overwritten")  \
    X(R154_FORMER_MAP_TRUSTED, "R154", "master", "rebuilt masters prefer the map of a rolled-back master with a higher index") \
    X(R155_S3_LEFT_OPEN, "R155", "master", "rebuilt masters serve buckets over S3 without their policies") \
    X(R180_SILENT_ASKED_AGAIN, "R180", "client", "every chunk waits for a nearer replica that hangs") \
    X(R181_CHUNKS_NOT_COUNTED, "R181", "chain", "a head publishes an upload that lacks its last chunks") \
    X(R181_EARLY_OUTCOME_FINAL, "R181", "client", "a commit fails because it has overtaken a chunk") \
    X(R181_NUMBER_KEPT, "R181", "client", "a commit that came too early is repeated under its old number") \
    X(R182_QUEUE_COUNTS, "R182", "client", "a stream takes its wait behind others for distance") \
    X(RAFT_OLD_TERM_COMMIT, "Raft 5.4.2", "raft", "an entry of an older term is committed by counting")
/* clang-format on */

enum planted_bug {
    PLANTED_NONE,
#define PLANTED_CONSTANT(name, rule, area, what) PLANTED_##name,
    PLANTED_BUGS(PLANTED_CONSTANT)
#undef PLANTED_CONSTANT
        PLANTED_COUNT
};

#ifdef CATENA_PLANTED
/* The one that is broken in this process. Only test programs write it. */
extern enum planted_bug planted_bug;

#define PLANTED(NAME) (planted_bug == PLANTED_##NAME)

/* Selects by name; false when there is none. NULL or "" selects nothing. */
bool planted_select(const char *name);
const char *planted_name(enum planted_bug bug);
const char *planted_rule(enum planted_bug bug);
const char *planted_area(enum planted_bug bug);
const char *planted_text(enum planted_bug bug);
#else
/* The name is checked by the compiler, and nothing is left of it. */
#define PLANTED(NAME) (PLANTED_##NAME == PLANTED_NONE)
#endif

#endif
