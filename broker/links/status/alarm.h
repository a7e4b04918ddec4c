/* SPDX-License-Identifier: MPL-2.0 */
/* Runs the alarm command of cluster.cfg when the health of the cluster changes. The
 * leader reports, and every broker reports while there is no leader. The functions
 * belong to the reactor thread, and a helper thread runs one command at a time. */
#ifndef BROKER_LINKS_STATUS_ALARM_H
#define BROKER_LINKS_STATUS_ALARM_H

#include "broker/links/context.h"

typedef struct alarm alarm_t;

alarm_t *alarm_new (void);
/* Kills a command that is still running. */
void alarm_destroy (alarm_t **self_p);
/* Call this function once a second. It may change STATUS. */
void alarm_tick (links_t *links, Dfs__ClusterStatusReply *status);

#endif
