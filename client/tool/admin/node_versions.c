/* SPDX-License-Identifier: MPL-2.0 */
/* Copies the results of dfs_programs, and formats them as text or JSON. */
#include "client/tool/admin/node_versions.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/tool/output.h"
#include "common/memory.h"

#define REPORT_TIMEOUT_MS 5000
#define POLL_MS           200

static int add_node (const dfs_program_t *from, void *arg)
{
    node_versions_t *self = arg;

    self->all = memory_realloc (self->all, (self->n + 1) * sizeof *self->all);
    node_version_t *to = &self->all[self->n++];
    snprintf (to->node, sizeof to->node, "%s", from->node);
    snprintf (to->version, sizeof to->version, "%s", from->version);
    to->level = from->level;
    to->broker = from->broker;
    snprintf (to->cipher, sizeof to->cipher, "%s",
              from->cipher ? from->cipher : "none");
    return 0;
}

int node_versions_query (dfs_t *dfs, node_versions_t *self, dfs_error_t *err)
{
    memset (self, 0, sizeof *self);
    return dfs_programs (dfs, &self->level, add_node, self, err);
}

/* A leader of release 1 collects no versions, so waiting for them would be useless. */
static bool all_reported (const node_versions_t *self)
{
    size_t reported = 0;

    for (size_t i = 0; i < self->n; i++)
        reported += self->all[i].level > 0;
    return reported == self->n || self->level.next == 0;
}

int node_versions_await (dfs_t *dfs, node_versions_t *self, dfs_error_t *err)
{
    int rc = node_versions_query (dfs, self, err);

    for (int i = 0; i < REPORT_TIMEOUT_MS / POLL_MS && rc == 0 && !all_reported (self);
         i++) {
        node_versions_clear (self);
        poll (NULL, 0, POLL_MS);
        rc = node_versions_query (dfs, self, err);
    }
    return rc;
}

void node_versions_clear (node_versions_t *self)
{
    free (self->all);
    memset (self, 0, sizeof *self);
}

const char *node_versions_most_common (const node_versions_t *self)
{
    const char *common = NULL;
    size_t most = 0;

    for (size_t i = 0; i < self->n; i++) {
        size_t n = 0;
        for (size_t k = 0; k < self->n; k++)
            n += strcmp (self->all[i].version, self->all[k].version) == 0;
        if (self->all[i].version[0] && n > most) {
            most = n;
            common = self->all[i].version;
        }
    }
    return common;
}

void node_versions_print (const node_versions_t *self)
{
    const char *common = node_versions_most_common (self);

    if (self->level.now == 0) /* no broker replied */
        return;
    printf ("format: level %u", self->level.now);
    if (self->level.next > self->level.now)
        printf (", level %u is available (run 'dfs-client admin upgrade')",
                self->level.next);
    if (common)
        printf ("; nodes run dfs %s", common);
    for (size_t i = 0; common && i < self->n; i++)
        if (self->all[i].version[0] && strcmp (self->all[i].version, common) != 0)
            printf (", %s runs %s", self->all[i].node, self->all[i].version);
    putchar ('\n');
    printf ("chunk encryption in transit: %s\n", node_versions_cipher (self));
}

const char *node_versions_cipher (const node_versions_t *self)
{
    const char *cipher = NULL;

    for (size_t i = 0; i < self->n; i++)
        if (!self->all[i].broker && cipher && strcmp (self->all[i].cipher, cipher) != 0)
            return "mixed";
        else if (!self->all[i].broker)
            cipher = self->all[i].cipher;
    return cipher ? cipher : "none";
}

static void add_node_json (const node_version_t *node, json_t *array)
{
    size_t i;
    json_t *o;

    json_array_foreach (array, i, o)
    {
        const char *name = json_string_value (json_object_get (o, "name"));
        if (!name || strcmp (name, node->node) != 0)
            continue;
        json_object_set_new (
            o, "version", node->version[0] ? out_text (node->version) : json_null ());
        if (!node->broker)
            json_object_set_new (o, "cipher", out_text (node->cipher));
    }
}

void node_versions_add_json (const node_versions_t *self, json_t *status)
{
    json_object_set_new (status, "level",
                         self->level.now ? out_number (self->level.now) : json_null ());
    json_object_set_new (status, "level_next",
                         self->level.next ? out_number (self->level.next)
                                          : json_null ());
    for (size_t i = 0; i < self->n; i++)
        add_node_json (
            &self->all[i],
            json_object_get (status, self->all[i].broker ? "brokers" : "workers"));
}
