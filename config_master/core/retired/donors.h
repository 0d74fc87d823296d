/* Disks that return after their node was drained and removed (R148).
 *
 * A service manager starts a removed node again at once, and so may a reboot. So such a disk is
 * admitted only when some chain or coding group needs a repair, when it has objects that a chain
 * restart lost, or on an operator's wish. */
#ifndef CATENA_CONFIG_MASTER_CORE_RETIRED_DONORS_H
#define CATENA_CONFIG_MASTER_CORE_RETIRED_DONORS_H

#include "base/text.h"
#include "config_master/core/leader/admission.h"

/* For any heartbeat, before it is admitted. */
enum cm_donor cm_donor_verdict(struct cm_core *core, const struct wire_heartbeat *beat);
/* Lets in a removed disk when it next asks. False: none has asked under that id lately. */
bool cm_donor_invite(struct cm_core *core, uint32_t node);

/* Why drains do not finish and what donors are for; which removed disk could help a repair. An
 * alarm if data needs a repair, and otherwise a notice. */
void cm_donors_print_alarms(const struct cm_core *core, struct text *text);
void cm_donors_print_notices(const struct cm_core *core, struct text *text);

#endif
