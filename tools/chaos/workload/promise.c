#include "tools/chaos/workload/promise.h"

#include <string.h>

static const struct {
    const char *name;
    const char *text;
} promises[PROMISES] = {
    [PROMISE_OWN_LIST] = {"own-list", "a writer's list has exactly its keys"},
    [PROMISE_VERSIONS] = {"versions", "all versions are there, in their order"},
    [PROMISE_REVOKED] = {"revoked", "a revoked access key opens nothing"},
    [PROMISE_TOKENS] = {"tokens", "each holder of a lock has a greater token"},
    [PROMISE_RECORDS] = {"records", "each record is there once, where it was told"},
    [PROMISE_RETAINED] = {"retained", "locked versions stay"},
    [PROMISE_CHANGES] = {"changes", "a watcher is told every change, in order"},
    [PROMISE_ANSWERED] = {"answered", "clients are answered in time"},
    [PROMISE_WHOLE] = {"whole", "the cluster is whole again in time"},
    [PROMISE_ORDERS] = {"orders", "what an operator orders is done"},
    [PROMISE_ALIVE] = {"alive", "no process ends by itself"},
    [PROMISE_STATUS] = {"status", "catena status names the fault"},
    [PROMISE_LOGS] = {"logs", "logs claim only damage that was done"},
    [PROMISE_READABLE] = {"readable", "every key can be read in the end"},
    [PROMISE_REPLICAS] = {"replicas", "replicas hold the same rows"},
    [PROMISE_CLONE] = {"clone", "of a node and its clone one ends"},
    [PROMISE_RECOVERED] = {"recovered", "what is intact on some node is recovered"},
    [PROMISE_LOST] = {"lost", "what is lost is listed, and gives an error"},
    [PROMISE_SPACE] = {"space", "a full disk takes deletions, and resumes"},
    [PROMISE_RECREATED] = {"recreated", "a re-created bucket begins empty"},
    [PROMISE_RESTORED] = {"restored", "writes after a restore are kept"},
    [PROMISE_RESCUED] = {"rescued", "a chain restart destroys nothing"},
    [PROMISE_QUOTA] = {"quota", "a quota refuses when full, and only then"},
    [PROMISE_LIFECYCLE] = {"lifecycle", "lifecycle rules delete what they match"},
    [PROMISE_ENCRYPTED] = {"encrypted", "encrypted objects read as they were written"},
    [PROMISE_FILES] = {"files", "what a mount has closed or renamed is there"},
    [PROMISE_SERIALIZABLE] = {"serializable", "transactions are strictly serializable"},
    [PROMISE_RENAMED] = {"renamed", "a renamed object has exactly one key"},
    [PROMISE_TWINS] = {"twins", "a repeat of a committed transaction succeeds"},
    [PROMISE_SNAPSHOTS] = {"snapshots", "a snapshot stays the same until deleted"},
    [PROMISE_LEFTOVERS] = {"leftovers", "transactions and snapshots leave nothing"},
    [PROMISE_CODED] = {"coded", "objects get coded, and stay readable"},
    [PROMISE_FRAGMENTS] = {"fragments", "holders have exactly the right fragments"},
    [PROMISE_LOAD] = {"load", "load alone costs no replica"},
};

const char *promise_name(enum promise promise)
{
    return promises[promise].name;
}

const char *promise_text(enum promise promise)
{
    return promises[promise].text;
}

bool promise_find(const char *name, enum promise *ret_promise)
{
    for (unsigned i = 0; i < PROMISES; i++) {
        if (strcmp(promises[i].name, name) == 0) {
            *ret_promise = (enum promise)i;
            return true;
        }
    }
    return false;
}
