/* SPDX-License-Identifier: MPL-2.0 */
/* Lets a client read the cluster.cfg of a later release. An unknown name is taken for a
 * new setting of the servers, unless it resembles a name that clients depend on. Such a
 * name stays in the tree, and the parser reports it. */
#include <string.h>

#include "common/config/edit_distance.h"
#include "msgs/config/cluster_read.h"
#include "msgs/config/cluster_schema.h"

/* Released clients refuse a new name that resembles one of these. */
static const char *const client_sections[] = {"cluster", "brokers", "gateways", NULL};
static const char *const client_keys[] = {"name", "security", "keys", "user",
                                          "host", "port",     NULL};

/* "usr", "USER" and "username" resemble "user", but "user-limit" does not. */
static bool resembles (const char *name, const char *const *names)
{
    for (; *names; names++) {
        const size_t len = strlen (*names);

        if ((strncasecmp (name, *names, len) == 0 && name[len] != '-') ||
            edit_distance (name, strlen (name), *names, len) <= 1 + len / 8)
            return true;
    }
    return false;
}

static void skip_keys (zpl_t *zpl, const zpl_node_t *parent,
                       const schema_section_t *section)
{
    for (const zpl_node_t *at = parent->child; at; at = at->next) {
        bool keep = resembles (section->name, client_sections) &&
                    resembles (at->name, client_keys);

        for (size_t i = 0; i < section->n; i++)
            keep |= strcmp (section->keys[i].name, at->name) == 0;
        if (!keep)
            zpl_remove (zpl, parent, at);
    }
}

const schema_section_t *cluster_find_section (const char *name, bool *has_nodes)
{
    static const schema_section_t *const lists[] = {
        &cluster_broker_section, &cluster_worker_section, &cluster_gateway_section,
        &cluster_link_section, &cluster_webhook_section};

    *has_nodes = true;
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        if (strcmp (lists[i]->name, name) == 0)
            return lists[i];
    *has_nodes = false;
    for (const schema_section_t *s = cluster_setting_sections; s->name; s++)
        if (strcmp (s->name, name) == 0)
            return s;
    return strcmp (cluster_section.name, name) == 0 ? &cluster_section : NULL;
}

void cluster_skip_unknown (zpl_t *zpl)
{
    for (const zpl_node_t *at = zpl_root (zpl)->child; at; at = at->next) {
        bool has_nodes;
        const schema_section_t *section = cluster_find_section (at->name, &has_nodes);

        if (has_nodes)
            for (const zpl_node_t *node = at->child; node; node = node->next)
                skip_keys (zpl, node, section);
        else if (section)
            skip_keys (zpl, at, section);
        else if (!*at->value && !resembles (at->name, client_sections))
            zpl_remove (zpl, zpl_root (zpl), at);
    }
}
