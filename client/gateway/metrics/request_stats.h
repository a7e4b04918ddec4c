/* SPDX-License-Identifier: MPL-2.0 */
/* Counts completed HTTP requests and their latency by interface, operation and status
 * code. Any thread may call these functions. */
#ifndef CLIENT_GATEWAY_METRICS_REQUEST_STATS_H
#define CLIENT_GATEWAY_METRICS_REQUEST_STATS_H

#include <stdint.h>
#include <stdio.h>

typedef struct request_stats request_stats_t;

request_stats_t *request_stats_new (void);
void request_stats_destroy (request_stats_t **self_p);
/* Records a request that took NS nanoseconds. INTERFACE and OPERATION must be
 * constants. */
void request_stats_add (request_stats_t *self, const char *interface,
                        const char *operation, unsigned status, uint64_t ns);
void request_stats_write (request_stats_t *self, FILE *file);

#endif
