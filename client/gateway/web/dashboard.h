/* SPDX-License-Identifier: MPL-2.0 */
/* What the page shows of the cluster itself. */
#ifndef CLIENT_GATEWAY_WEB_DASHBOARD_H
#define CLIENT_GATEWAY_WEB_DASHBOARD_H

#include "client/gateway/gateway.h"
#include "client/gateway/http/request.h"

/* The JSON of `dfs-client status --json` as "status", null while no broker answers. */
void dashboard_status (const gateway_t *gateway, request_t *request);
/* Read and written bytes a second, of the last hour. */
void dashboard_throughput (const gateway_t *gateway, request_t *request);
/* What follows when the worker that the query names dies. */
void dashboard_what_if (const gateway_t *gateway, request_t *request);
/* Moves everything off the worker that the query names, or (empty=no) takes it back. */
void dashboard_drain (const gateway_t *gateway, request_t *request);
/* For probes: 200 while the cluster answers, else 503. */
void dashboard_health (const gateway_t *gateway, request_t *request);
void dashboard_metrics (const gateway_t *gateway, request_t *request);

#endif
