/* SPDX-License-Identifier: MPL-2.0 */
/* Writes the Prometheus metrics of the stored data by tier and form, and of the
 * conversions between forms. The module has no state, and any thread may call it. */
#ifndef CLIENT_GATEWAY_METRICS_STORAGE_METRICS_H
#define CLIENT_GATEWAY_METRICS_STORAGE_METRICS_H

#include <stdio.h>

#include "client/lib/dfs.h"

void storage_metrics_write (const dfs_status_t *status, FILE *file);

#endif
