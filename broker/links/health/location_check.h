/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks which brokers have a complete location table. A leader that cannot route reads
 * while it rebuilds its table hands the leadership to such a broker. Only the reactor
 * thread uses this module. */
#ifndef BROKER_LINKS_HEALTH_LOCATION_CHECK_H
#define BROKER_LINKS_HEALTH_LOCATION_CHECK_H

#include "broker/links/context.h"

/* Evaluates fresh TOTALS of the storage thread. */
void location_check_update (links_t *links, const mail_totals_t *totals);

#endif
