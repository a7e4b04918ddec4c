/* SPDX-License-Identifier: MPL-2.0 */
/* The chosen nodes that are on other hosts, one command for each host: the same verb of
 * dfs-cluster, told which of its nodes are meant, does there what it does here. */
#ifndef CLUSTER_HOSTS_H
#define CLUSTER_HOSTS_H

#include "client/cluster/node.h"
#include "client/cluster/remote.h"

/* Whether any chosen node is on another host. */
bool hosts_any (const nodes_t *nodes);
/* One for each host with chosen nodes of ROLE (NULL: of any): `VERB --here OPTIONS DIR
 * NODE… TAIL`; OPTIONS and TAIL may be "". Returns owned (hosts_free). */
remote_t *hosts_plan (const nodes_t *nodes, const char *role, const char *verb,
                      const char *options, const char *tail, size_t *n);
/* Does the same for all roles, and adds another process for the nodes of this machine.
 */
remote_t *hosts_plan_all (const nodes_t *nodes, const char *verb, const char *options,
                          size_t *n);
/* Works like hosts_plan, but takes one COMMAND, or NULL, for all hosts. */
remote_t *hosts_script (const nodes_t *nodes, char *command, size_t *n);
void hosts_free (remote_t **all_p, size_t n);
/* Runs them and passes on what they say; returns the first failure, a host that does
 * not answer being TOOL_EXIT_FAILED. */
int hosts_run (remote_t *all, size_t n, unsigned timeout_ms);
/* All of that. */
int hosts_do (const nodes_t *nodes, const char *role, const char *verb,
              const char *options, const char *tail, unsigned timeout_ms);

#endif
