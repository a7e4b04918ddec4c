/* SPDX-License-Identifier: MPL-2.0 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cluster/hosts.h"
#include "client/tool/tool.h"
#include "common/memory.h"

#define SSH_GRACE_MS 15000 /* above what the verb itself may take */

static bool is_meant (const node_t *node, const char *role)
{
    return node->chosen && !node->local && (!role || strcmp (role, node->role) == 0);
}

/* HOST NULL: this machine. */
static bool is_there (const node_t *node, const char *host, const char *role)
{
    if (!host)
        return node->chosen && node->local;
    return is_meant (node, role) && strcmp (node->config->host, host) == 0;
}

bool hosts_any (const nodes_t *nodes)
{
    for (size_t i = 0; i < nodes->n; i++)
        if (is_meant (&nodes->all[i], NULL))
            return true;
    return false;
}

/* Takes TEXT, and appends its words to COMMAND. */
static char *append_split (char *command, char *text)
{
    for (char *rest, *word = strtok_r (text, " ", &rest); word;
         word = strtok_r (NULL, " ", &rest))
        command = remote_words (command, WORDS (word));
    free (text);
    return command;
}

/* The command for HOST. Returns owned. */
static char *command_for (const nodes_t *nodes, const char *host, const char *role,
                          const char *verb, const char *options, const char *tail)
{
    char *command = append_split (
        remote_script (nodes->cluster, WORDS (SH (with_config), "dfs-cluster", verb)),
        memory_printf ("--here%s%s %s {}", tool_common.quiet ? " -q" : "",
                       tool_common.verbose ? " -v" : "", options));

    for (size_t i = 0; i < nodes->n; i++)
        if (is_there (&nodes->all[i], host, role))
            command = remote_words (command, WORDS (nodes->all[i].config->name));
    return append_split (command, memory_strdup (tail));
}

remote_t *hosts_plan (const nodes_t *nodes, const char *role, const char *verb,
                      const char *options, const char *tail, size_t *n)
{
    remote_t *all = memory_calloc (nodes->n, sizeof *all);
    *n = 0;
    for (size_t i = 0; i < nodes->n; i++) {
        const char *host = nodes->all[i].config->host;
        size_t k = 0;
        if (!is_meant (&nodes->all[i], role))
            continue;
        while (k < *n && strcmp (all[k].host, host))
            k++;
        if (k < *n)
            continue;
        all[k].host = host;
        all[k].command =
            verb ? command_for (nodes, host, role, verb, options, tail) : NULL;
        (*n)++;
    }
    return all;
}

remote_t *hosts_plan_all (const nodes_t *nodes, const char *verb, const char *options,
                          size_t *n)
{
    remote_t *all = hosts_plan (nodes, NULL, verb, options, "", n);

    for (size_t i = 0; i < nodes->n; i++)
        if (is_there (&nodes->all[i], NULL, NULL)) {
            all[(*n)++].command = command_for (nodes, NULL, NULL, verb, options, "");
            break;
        }
    return all;
}

remote_t *hosts_script (const nodes_t *nodes, char *command, size_t *n)
{
    remote_t *all = hosts_plan (nodes, NULL, NULL, NULL, NULL, n);

    for (size_t k = 0; command && k < *n; k++)
        all[k].command = memory_strdup (command);
    free (command);
    return all;
}

void hosts_free (remote_t **all_p, size_t n)
{
    for (size_t i = 0; *all_p && i < n; i++)
        remote_clear (&(*all_p)[i]);
    free (*all_p);
    *all_p = NULL;
}

int hosts_run (remote_t *all, size_t n, unsigned timeout_ms)
{
    int status = 0;
    remote_run (all, n, timeout_ms ? timeout_ms + SSH_GRACE_MS : 0);
    for (size_t i = 0; i < n; i++) {
        if (all[i].out_len)
            fwrite (all[i].out, 1, all[i].out_len, stdout);
        if (all[i].answered && all[i].err_len)
            fwrite (all[i].err, 1, all[i].err_len, stderr);
        tool_worst (&status, all[i].answered ? all[i].status : TOOL_EXIT_FAILED);
    }
    fflush (stdout);
    return status;
}

int hosts_do (const nodes_t *nodes, const char *role, const char *verb,
              const char *options, const char *tail, unsigned timeout_ms)
{
    size_t n;
    remote_t *all = hosts_plan (nodes, role, verb, options, tail, &n);
    int status = n ? hosts_run (all, n, timeout_ms) : 0;
    hosts_free (&all, n);
    return status;
}
