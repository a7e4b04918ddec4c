/* SPDX-License-Identifier: MPL-2.0 */
/* Has every stripe read back once per period. A stripe's time within the period follows
 * from its digest, so the checks are spread evenly and need no record, and those that
 * are due are adjacent in the table of chunks. The module runs on the leader's storage
 * thread. */
#ifndef BROKER_CORE_SCAN_STRIPE_AUDIT_H
#define BROKER_CORE_SCAN_STRIPE_AUDIT_H

#include "broker/core/state.h"

extern const core_part_t stripe_audit_part;

/* Starts the checks that are due, if repair has time. It runs at the end of each step.
 */
void stripe_audit_flush (core_t *core);

#endif
