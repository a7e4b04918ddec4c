/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the health conditions of workers and chunks in a status of the core. The module
 * reads only its arguments, so any thread may call it. */
#ifndef BROKER_CORE_CONDITIONS_H
#define BROKER_CORE_CONDITIONS_H

#include "broker/core/core.h"
#include "msgs/health/condition.h"

void core_conditions (const core_status_t *status, const core_worker_status_t *workers,
                      size_t n_workers, condition_list_t *list);

#endif
