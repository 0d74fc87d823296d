/* The figures that come from the server's answer to a status request of the loop itself. */
#ifndef CATENA_CONFIG_MASTER_IO_FIGURES_STATUS_H
#define CATENA_CONFIG_MASTER_IO_FIGURES_STATUS_H

#include <stdint.h>

struct figures;
struct wire_message;

/* The connection under which the loop itself asks the server; the transport gives no such number.
 */
#define FIGURES_CONN UINT64_MAX

/* What the server has sent to FIGURES_CONN. */
void master_figures_told(struct figures *figures, const struct wire_message *message);

#endif
