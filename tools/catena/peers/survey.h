/* What this host has heard from the others, and what follows from it directly. Pure. */
#ifndef CATENA_TOOLS_CATENA_SURVEY_H
#define CATENA_TOOLS_CATENA_SURVEY_H

#include "tools/catena/peers/host_state.h"

enum contact_status {
    CONTACT_PENDING, /* the first attempt has not ended */
    CONTACT_FAILED,
    CONTACT_WRONG_SECRET,
    CONTACT_SELF,
    CONTACT_ANSWERED,
};

/* The outcome of the latest attempt to greet a host. */
struct contact {
    enum contact_status status;
    char error[96];           /* FAILED: why */
    char local_name[64];      /* SELF and ANSWERED: the IP address of our end of the connection */
    struct greeting greeting; /* SELF and ANSWERED */
};

struct survey {
    struct peer_list list;
    struct contact contacts[PEER_LIST_MAX]; /* in the order of the list */
    /* The member that greeted this host most recently, which need not be listed. Its phase is
     * HOST_NEW if none has for some seconds. */
    struct greeting caller;
    char called_as[PEER_NAME_SIZE]; /* the name by which another host has reached this one */
};

bool survey_is_complete(const struct survey *survey);
/* True if the list names no other host. */
bool survey_is_solitary(const struct survey *survey);
/* The greeting of listed host `index`, or the caller's for list.count. NULL: none, or our own. */
const struct greeting *survey_greeting(const struct survey *survey, size_t index);
/* The name by which other hosts reach this one, given its name so far; "": not known. */
const char *survey_own_name(const struct survey *survey, const char *current);
/* Appends what is wrong with listed host `index`, as seen from `cluster` (zero: none). False:
 * nothing is. */
bool survey_describe_problem(const struct survey *survey, size_t index, const struct uuid *cluster,
                             struct text *out);

#endif
