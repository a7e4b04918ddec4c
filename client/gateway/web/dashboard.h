/* SPDX-License-Identifier: MPL-2.0 */
/* The web API for the state of the cluster, and the endpoints /health and /metrics. The
 * handlers run on the request's thread and take the status from the status cache. */
#ifndef CLIENT_GATEWAY_WEB_DASHBOARD_H
#define CLIENT_GATEWAY_WEB_DASHBOARD_H

#include "client/gateway/gateway.h"
#include "client/gateway/http/request.h"

/* Replies with the output of `dfs-client status --json` under the key "status", which
 * is null while no broker responds. */
void dashboard_status (const gateway_t *gateway, request_t *request);
/* Replies with the throughput and the latency of the last hour. */
void dashboard_throughput (const gateway_t *gateway, request_t *request);
/* Estimates the consequences of losing the worker that the query names. */
void dashboard_what_if (const gateway_t *gateway, request_t *request);
/* Drains the worker that the query names, or cancels the drain if the query has
 * "empty=no". */
void dashboard_drain (const gateway_t *gateway, request_t *request);
/* Replies to a health probe with 200 while the cluster responds, and with 503
 * otherwise. */
void dashboard_health (const gateway_t *gateway, request_t *request);
void dashboard_metrics (const gateway_t *gateway, request_t *request);

#endif
