/* SPDX-License-Identifier: MPL-2.0 */
/* A report is stored as "ROLE/NAME". Nodes of earlier releases send none, so their
 * sessions are the only sign that they run. */
#include "broker/links/conditions/node_services.h"

#include <string.h>

#include "broker/links/conditions/node_reports.h"
#include "broker/links/membership/registry.h"
#include "broker/links/transport/reply.h"
#include "msgs/features.h"

#define SILENCE (5 * SEC) /* the delays of the conditions come on top */
/* A dfs-link may run without an entry in cluster.cfg. All such daemons share one
 * report, which bounds the memory. */
#define UNLISTED_LINK "link/"

static const char *report_name (const links_t *links, const cluster_node_t *node)
{
    return links_printf (links, "%s/%s", node->gateway.user ? "gateway" : "link",
                         node->name);
}

bool node_services_is_silent (const links_t *links, const cluster_node_t *node)
{
    return node_reports_age (links, report_name (links, node)) > SILENCE;
}

/* Returns NULL for any user, because dfs-link has no user of its own without security.
 */
static const char *link_user (const links_t *links)
{
    return links->config.cluster->secure ? CLUSTER_LINK_USER : NULL;
}

static bool is_user (const links_t *links, const session_t *session, const char *name)
{
    const Dfs__User *user = registry_user_by_id (links->registry, session->user);

    return user && !session->acts_for && (!name || strcmp (user->name, name) == 0);
}

int node_services_report (links_t *links, conn_t *conn, job_t *job)
{
    const cluster_t *cluster = links->config.cluster;
    const char *name = job->env->node_report->node ? job->env->node_report->node : "";
    const cluster_node_t *node;

    for (size_t i = cluster->n_brokers + cluster->n_workers;
         (node = cluster_member (cluster, i, NULL)); i++)
        if (strcmp (report_name (links, node), name) == 0)
            break;
    if (!node && strncmp (name, UNLISTED_LINK, strlen (UNLISTED_LINK)) != 0)
        return fail (&job->err, DFS_EPERM,
                     "the leader's cluster.cfg does not list this node: run "
                     "'dfs-cluster apply'");
    if (!is_user (links, conn->session,
                  node && node->gateway.user ? node->gateway.user : link_user (links)))
        return fail (&job->err, DFS_EPERM,
                     "only the user of a node can report its health");
    node_reports_store (links, node ? name : UNLISTED_LINK, job->env->node_report);
    return reply_admin_done (links, job);
}

/* A gateway has one session that only polls the status. */
static bool polls_status (const session_t *session)
{
    for (size_t i = 0; i < session->n_recent && i < SESSION_RECENT; i++)
        if (strcmp (session->recent[i].kind, "cluster_status") != 0)
            return false;
    return session->n_recent > 2;
}

/* Counts the active sessions that programs of earlier releases have as USER. */
static size_t count_old_sessions (const links_t *links, const char *user, bool gateways)
{
    const session_t *s;
    size_t n = 0;

    for (size_t at = 0; (s = map_next (links->clients->by_id, &at));)
        n += s->level < FEATURE_NODE_REPORTS && s->conn &&
             links_time_since (links, s->last_seen) <= SILENCE &&
             is_user (links, s, user) && polls_status (s) == gateways;
    return n;
}

/* The brokers cannot tell apart the old gateways that share a user. */
static void check_silent_gateway (const links_t *links, const cluster_node_t *node,
                                  condition_list_t *list)
{
    const cluster_t *cluster = links->config.cluster;
    const char *user = node->gateway.user;
    const size_t old = count_old_sessions (links, user, true);
    size_t silent = 0;

    for (size_t i = 0; old > 0 && i < cluster->n_gateways; i++)
        silent += strcmp (cluster->gateways[i].gateway.user, user) == 0 &&
                  node_services_is_silent (links, &cluster->gateways[i]);
    if (old == 0)
        condition_add (list, COND_GATEWAY_DOWN, node->name,
                       "gateway %s on %s does not report to the leader", node->name,
                       node->host);
    else if (old < silent)
        condition_add (
            list, COND_GATEWAY_DOWN, NULL,
            "%zu gateways of user %s do not report, and an earlier release explains "
            "only %zu of them; 'dfs-cluster status' shows which are down",
            silent, user, old);
    else
        condition_add (
            list, COND_NODE_UNCHECKED, node->name,
            "gateway %s runs an earlier release, which does not report its health",
            node->name);
}

/* A gateway of an earlier release may hold the address without saying so. */
static void check_address (const links_t *links, condition_list_t *list)
{
    const cluster_t *cluster = links->config.cluster;
    const char *hosts = "";
    size_t holders = 0, unknown = 0;

    for (size_t i = 0; i < cluster->n_gateways; i++) {
        const cluster_node_t *node = &cluster->gateways[i];
        const int holds = node_reports_holds_address (links, report_name (links, node));

        unknown += holds < 0 && !node_services_is_silent (links, node);
        if (holds > 0 && !node_services_is_silent (links, node))
            hosts = links_printf (links, "%s%s%s", hosts, holders++ ? ", " : "",
                                  node->host);
    }
    if (cluster->public_address && (holders > 1 || holders + unknown == 0))
        condition_add (list, COND_ADDRESS_FAULT, cluster->public_address,
                       "the public address %s is on %s", cluster->public_address,
                       holders ? hosts : "no working gateway");
}

void node_services_list (const links_t *links, condition_list_t *list)
{
    const cluster_t *cluster = links->config.cluster;

    if (!links_is_serving (links))
        return;
    for (size_t i = 0; i < cluster->n_gateways; i++)
        if (node_services_is_silent (links, &cluster->gateways[i]))
            check_silent_gateway (links, &cluster->gateways[i], list);
    check_address (links, list);
    /* Until the first mirror creates its user, a dfs-link cannot connect. */
    if (cluster->secure && !registry_user (links->registry, CLUSTER_LINK_USER))
        return;
    for (size_t i = 0; i < cluster->n_links; i++) {
        const cluster_node_t *node = &cluster->links[i];

        if (!node_services_is_silent (links, node))
            continue;
        if (count_old_sessions (links, link_user (links), false) > 0)
            condition_add (list, COND_NODE_UNCHECKED, node->name,
                           "mirroring daemon %s does not report its health, and may "
                           "run an earlier release",
                           node->name);
        else
            condition_add (list, COND_MIRROR_DAEMON_DOWN, node->name,
                           "mirroring daemon %s on %s does not report to the leader",
                           node->name, node->host);
    }
}

bool node_services_link_runs (const links_t *links)
{
    const cluster_t *cluster = links->config.cluster;

    for (size_t i = 0; i < cluster->n_links; i++)
        if (!node_services_is_silent (links, &cluster->links[i]))
            return true;
    return node_reports_age (links, UNLISTED_LINK) <= SILENCE;
}
