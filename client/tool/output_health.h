/* SPDX-License-Identifier: MPL-2.0 */
/* Displays the health conditions of a status, as text or as JSON. */
#ifndef CLIENT_TOOL_OUTPUT_HEALTH_H
#define CLIENT_TOOL_OUTPUT_HEALTH_H

#include <jansson.h>

#include "client/lib/dfs_admin.h"

void out_conditions (const dfs_status_t *status);
/* Adds the keys "state", "summary" and "conditions" to OBJECT. */
void out_health_json (const dfs_status_t *status, json_t *object);

#endif
