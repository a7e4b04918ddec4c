/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the gateways, on the main thread. This header is separate from doctor.h, whose
 * socket types conflict with those of libcurl. */
#ifndef CLIENT_CLI_DOCTOR_GATEWAYS_H
#define CLIENT_CLI_DOCTOR_GATEWAYS_H

#include <jansson.h>

#include "msgs/config/cluster.h"

/* Returns the owned array "gateways" of --json, or NULL if libcurl is missing. */
json_t *doctor_check_gateways (const cluster_t *cluster, int timeout_ms,
                               dfs_error_t *err);

#endif
