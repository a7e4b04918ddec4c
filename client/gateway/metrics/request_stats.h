/* SPDX-License-Identifier: MPL-2.0 */
/* Counts answered requests by door, operation and status. Any thread. */
#ifndef CLIENT_GATEWAY_METRICS_REQUEST_STATS_H
#define CLIENT_GATEWAY_METRICS_REQUEST_STATS_H

#include <stdint.h>
#include <stdio.h>

typedef struct counts counts_t;

counts_t *counts_new (void);
void counts_destroy (counts_t **self_p);
/* DOOR and OPERATION are constants. */
void counts_add (counts_t *self, const char *door, const char *operation,
                 unsigned status, uint64_t ns);
void counts_write (counts_t *self, FILE *file);

#endif
