/* SPDX-License-Identifier: MPL-2.0 */
/* Words an alarm for people. The module has no state. */
#ifndef BROKER_LINKS_STATUS_ALARM_MESSAGE_H
#define BROKER_LINKS_STATUS_ALARM_MESSAGE_H

#include <jansson.h>

#include "msgs/config/cluster.h"

/* REPORT is the input of the alarm command, whose texts have no control characters.
 * PREVIOUS is the last report that this broker has delivered, or NULL. Both functions
 * return owned UTF-8 text that fits into an environment variable. */
char *alarm_subject (const cluster_t *cluster, const json_t *report,
                     const json_t *previous);
char *alarm_body (const cluster_t *cluster, const json_t *report,
                  const json_t *previous);

#endif
