/* SPDX-License-Identifier: MPL-2.0 */
/* Which programs the cluster runs, the level that all of them know, and the raise to
 * it. Reactor thread. */
#ifndef BROKER_LINKS_MEMBERSHIP_UPGRADE_H
#define BROKER_LINKS_MEMBERSHIP_UPGRADE_H

#include "broker/links/context.h"

/* Notes the program of a worker that says hello. DFS_EVERSION when it is too old for
 * the level in force. */
int upgrade_check_worker (links_t *links, const Dfs__Member *member, const Dfs__Hello *hello,
                   dfs_error_t *err);
/* DFS_EVERSION when what a client asks waits for a higher level than that in force. */
int upgrade_check_request (const links_t *links, const Dfs__Envelope *env, dfs_error_t *err);
/* The highest level that the programs of all brokers know, as far as they were heard: a
 * new cluster begins with it. */
uint32_t upgrade_initial_level (const links_t *links);

/* Puts levels and versions into a status that has its brokers and workers. */
void upgrade_fill_status (links_t *links, Dfs__ClusterStatusReply *out);
/* What of them a person should know of worker W; NULL: nothing. */
char *upgrade_note (const links_t *links, const Dfs__WorkerStatus *w);
/* May the cluster be raised to LEVEL? DFS_EVERSION names who does not know it. */
int upgrade_check_level (links_t *links, uint32_t level, dfs_error_t *err);

#endif
