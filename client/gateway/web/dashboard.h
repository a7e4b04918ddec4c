/* SPDX-License-Identifier: MPL-2.0 */
/* What the page shows of the cluster itself. */
#ifndef CLIENT_GATEWAY_WEB_DASHBOARD_H
#define CLIENT_GATEWAY_WEB_DASHBOARD_H

#include "client/gateway/gateway.h"
#include "client/gateway/http/request.h"

/* The JSON of `dfs-client status --json` as "status", null while no broker answers. */
void state_show (const gateway_t *gateway, request_t *request);
/* Read and written bytes a second, of the last hour. */
void state_speeds (const gateway_t *gateway, request_t *request);
/* What follows when the worker that the query names dies. */
void state_what_if (const gateway_t *gateway, request_t *request);
/* Moves everything off the worker that the query names, or (empty=no) takes it back. */
void state_drain (const gateway_t *gateway, request_t *request);
/* For probes: 200 while the cluster answers, else 503. */
void state_health (const gateway_t *gateway, request_t *request);
void state_metrics (const gateway_t *gateway, request_t *request);

#endif
