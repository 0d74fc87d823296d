/* Settings of catena-master: the option table and what follows from it. */
#ifndef CATENA_CONFIG_MASTER_IO_SETTINGS_H
#define CATENA_CONFIG_MASTER_IO_SETTINGS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/daemon/args.h"
#include "base/daemon/service.h"
#include "config_master/core/cm_core.h"
#include "config_master/raft/raft.h"

struct master_settings {
    struct service own;

    /* As given. */
    const char *masters_text;
    bool bootstrap;
    bool join;
    const char *restore; /* a backup's path, or "" */
    bool rebuild;
    const char *without_text;
    uint64_t heartbeat_us;
    uint64_t silence_us;
    uint64_t last_copies_us;
    uint64_t lease_us;
    uint64_t election_min_us;
    uint64_t election_max_us;
    uint64_t raft_heartbeat_us;
    uint64_t restart_grace_us;
    uint64_t readmit_min_us;
    uint64_t readmit_max_us;
    uint64_t settle_us;
    uint64_t features_settle_us;
    uint32_t features_max;
    uint32_t drift_ppm;
    uint32_t joins_per_node;
    uint32_t snapshot_entries;

    /* Derived. */
    struct raft_configuration founders; /* --masters, ascending ids */
    uint32_t without[BOUND_NODES];      /* nodes that a restore gives up */
    uint32_t without_count;

    struct args args; /* owns the strings */
};

/* Parses and checks flags and file; as args_parse. Release in every case. */
enum args_outcome master_settings_parse(int argc, char *const *argv,
                                        struct master_settings *settings, struct text *text);
/* Adds the entries of a list in the form of --masters. False: `text` says what is wrong. */
bool master_settings_split(const char *at, struct raft_configuration *masters, struct text *text);
/* Before it runs (service_certify). */
bool master_settings_certify(struct master_settings *settings, struct text *text);
/* SIGHUP: what can change while a master runs does (service_reload). */
void master_settings_reload(const struct master_settings *settings);
void master_settings_release(struct master_settings *settings);

/* The options of both cores; cluster and traces are the caller's. */
void master_settings_cm(const struct master_settings *settings, struct cm_options *ret_options);
void master_settings_raft(const struct master_settings *settings, struct raft_options *ret_options);

#endif
