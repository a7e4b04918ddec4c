/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the conditions of mirrors. The leader lists their records periodically, and
 * judges the summaries (msgs/health/mirror_summary.h). Only the reactor thread uses
 * this module. */
#ifndef BROKER_LINKS_CONDITIONS_NODE_MIRRORS_H
#define BROKER_LINKS_CONDITIONS_NODE_MIRRORS_H

#include "broker/links/context.h"
#include "msgs/health/condition.h"

/* Adds the result of the last scan to LIST, and starts the next scan if it is due. */
void node_mirrors_list (links_t *links, condition_list_t *list);
/* Takes JOB and returns true if it is a page of the scan. */
bool node_mirrors_page_done (links_t *links, job_t *job);
void node_mirrors_destroy (links_t *links);

#endif
