/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash/digest.h"
#include "common/units.h"
#include "msgs/config/cluster_read.h"
#include "msgs/config/cluster_schema.h"
#include "msgs/config/public_url.h"
#include "msgs/usage.h"

static void node_clear (cluster_node_t *node)
{
    free (node->name);
    free (node->host);
    free (node->bind);
    free (node->index);
    free (node->location);
    free (node->metrics);
    cluster_clear_gateway (&node->gateway);
    cluster_clear_bucket (&node->bucket);
    for (size_t i = 0; i < node->n_data; i++)
        free (node->data[i]);
}

static void cluster_clear (cluster_t *self)
{
    for (size_t i = 0; i < self->n_brokers; i++)
        node_clear (&self->brokers[i]);
    for (size_t i = 0; i < self->n_workers; i++)
        node_clear (&self->workers[i]);
    for (size_t i = 0; i < self->n_gateways; i++)
        node_clear (&self->gateways[i]);
    for (size_t i = 0; i < self->n_links; i++)
        node_clear (&self->links[i]);
    for (size_t i = 0; i < self->n_webhooks; i++)
        cluster_clear_webhook (&self->webhooks[i]);
    free (self->links);
    free (self->gateways);
    free (self->brokers);
    free (self->workers);
    free (self->path);
    free (self->dir);
    free (self->name);
    free (self->user);
    free (self->keys_dir);
    free (self->master_key_file);
    free (self->master_key_command);
    free (self->alarm_command);
    free (self->run_dir);
    free (self->log_dir);
    free (self->service_dir);
    free (self->web_url);
    free (self->s3_url);
    free (self->public_address);
}

void cluster_destroy (cluster_t **self_p)
{
    if (!self_p || !*self_p)
        return;
    cluster_clear (*self_p);
    free (*self_p);
    *self_p = NULL;
}

/* --- reading --- */

/* CLIENT: the file is for clients alone, which need no directories of others. */
static int read_node (const zpl_t *zpl, const zpl_node_t *at, bool worker, bool client,
                      const char *dir, cluster_node_t *node, dfs_error_t *err)
{
    const schema_section_t *section =
        worker ? &cluster_worker_section : &cluster_broker_section;
    node_draft_t draft = {0};
    dfs_error_t why;
    int rc = -1;
    schema_defaults (section->keys, section->n, &draft);
    draft.node.line = at->line;
    draft.node.name = strdup (at->name);
    assert (draft.node.name);
    if (*at->value) {
        zpl_fail (zpl, at->line, err,
                  "'%s' is a section and cannot have a value: put its keys on indented "
                  "lines below it",
                  at->name);
        goto out;
    }
    if (schema_read (section->keys, section->n, zpl, at, &draft, err) < 0)
        goto out;
    if (!draft.data && !client) {
        zpl_fail (zpl, at->line, err,
                  "node '%s' has no 'data' key: set it to the node's data directory",
                  at->name);
        goto out;
    }
    if (draft.data && (cluster_read_disks (dir, draft.data, draft.capacity,
                                           draft.classes, &draft.node, &why) < 0 ||
                       cluster_read_index (dir, &draft.node, &why) < 0 ||
                       cluster_read_bucket (dir, &draft.node, &why) < 0)) {
        zpl_fail (zpl, at->line, err, "%s: %s", at->name, why.text);
        goto out;
    }
    if (!draft.node.location &&
        asprintf (&draft.node.location, "local/%s", at->name) < 0)
        abort ();
    draft.node.stream_lo = draft.streams[0];
    draft.node.stream_hi = draft.streams[1];
    rc = 0;
out:
    free (draft.data);
    free (draft.capacity);
    free (draft.classes);
    *node = draft.node;
    return rc;
}

static int read_nodes (const zpl_t *zpl, const char *section, bool client,
                       const char *dir, cluster_node_t **nodes, size_t *n_nodes,
                       dfs_error_t *err)
{
    const zpl_node_t *top = zpl_child (zpl_root (zpl), section);
    bool worker = strcmp (section, "workers") == 0;
    if (top && !top->child && worker) /* its names lead to other clusters */
        return 0;
    if (!top || !top->child)
        return zpl_fail (zpl, top ? top->line : 0, err,
                         "the '%s' section is missing or empty", section);
    size_t n = 0;
    for (const zpl_node_t *at = top->child; at; at = at->next)
        n++;
    *nodes = calloc (n, sizeof **nodes);
    assert (*nodes);
    for (const zpl_node_t *at = top->child; at; at = at->next) {
        int rc = read_node (zpl, at, worker, client, dir, &(*nodes)[(*n_nodes)++], err);
        if (rc < 0)
            return rc;
    }
    return 0;
}

static int read_id (const zpl_t *zpl, const char *id, uint8_t out[16], dfs_error_t *err)
{
    const zpl_node_t *top = zpl_child (zpl_root (zpl), "cluster");
    const zpl_node_t *at = top ? zpl_child (top, "id") : NULL;
    if (!at)
        return zpl_fail (zpl, top ? top->line : 0, err,
                         "the 'cluster' section has no 'id' key ('dfs-cluster init' "
                         "generates the ID)");
    if (strlen (id) != 32 || digest_unhex (id, out, 16) < 0)
        return zpl_fail (zpl, at->line, err, "id: '%.40s' is not 32 hexadecimal digits",
                         id);
    return 0;
}

/* What has no fixed default. */
static void derive (cluster_t *c)
{
    if (c->replicas == 0)
        c->replicas = cluster_disk_workers (c) < 2 ? 1 : 2;
    if (c->min_replicas == 0)
        c->min_replicas = c->replicas < 2 ? 1 : 2;
    if (c->reclaim_grace_ns == 0)
        c->reclaim_grace_ns = c->upload_timeout_ns;
    char *keys = cluster_absolute (c->dir, c->keys_dir);
    free (c->keys_dir);
    c->keys_dir = keys;
    if (c->master_key_file) {
        char *file = cluster_absolute (c->dir, c->master_key_file);
        free (c->master_key_file);
        c->master_key_file = file;
    }
    c->run_dir = cluster_absolute (c->dir, "run");
    c->log_dir = cluster_absolute (c->dir, "logs");
}

static int read_all (const zpl_t *zpl, bool client, draft_t *draft, dfs_error_t *err)
{
    const zpl_node_t *root = zpl_root (zpl);
    cluster_t *c = &draft->c;
    int rc;
    client = client && !zpl_child (root, "workers");
    for (const zpl_node_t *at = root->child; at; at = at->next) {
        if (!cluster_find_section (at->name, &(bool){false}))
            return zpl_fail (zpl, at->line, err, "unknown section '%s'", at->name);
        if (*at->value)
            return zpl_fail (zpl, at->line, err,
                             "'%s' is a section and cannot have a value: put its keys "
                             "on indented lines below it",
                             at->name);
    }
    schema_defaults (cluster_section.keys, cluster_section.n, draft);
    if ((rc = schema_read (cluster_section.keys, cluster_section.n, zpl,
                           zpl_child (root, "cluster"), draft, err)) < 0)
        return rc;
    if (c->service_dir && (*c->service_dir != '/' || !c->service_dir[1]))
        return zpl_fail (zpl, zpl_child (root, "cluster")->line, err,
                         "service-directory: '%s' is not an absolute path below /",
                         c->service_dir);
    if (c->master_key_file && c->master_key_command)
        return zpl_fail (zpl, zpl_child (root, "cluster")->line, err,
                         "set either 'master-key-file' or 'master-key-command', but "
                         "not both");
    for (const schema_section_t *s = cluster_setting_sections; s->name; s++) {
        schema_defaults (s->keys, s->n, c);
        if ((rc = schema_read (s->keys, s->n, zpl,
                               zpl_child (root, s->name), c, err)) < 0)
            return rc;
    }
    if ((rc = read_id (zpl, draft->id, c->id, err)) < 0 ||
        (rc = read_nodes (zpl, "brokers", client, c->dir, &c->brokers, &c->n_brokers,
                          err)) < 0 ||
        (!client && (rc = read_nodes (zpl, "workers", false, c->dir, &c->workers,
                                      &c->n_workers, err)) < 0) ||
        (rc = cluster_read_gateways (zpl, c, err)) < 0 ||
        (rc = cluster_read_webhooks (zpl, c, err)) < 0 ||
        (rc = cluster_read_links (zpl, c, err)) < 0)
        return rc;
    derive (c);
    dfs_error_t why;
    if (public_url_check (c, &why) < 0)
        return zpl_fail (zpl, zpl_child (root, "cluster")->line, err, "%s", why.text);
    return cluster_check (zpl, c, err);
}

enum reader { FOR_NODE, FOR_SERVICE, FOR_CLIENT };

static cluster_t *load (const char *path, enum reader reader, dfs_error_t *err)
{
    zpl_t *zpl = zpl_load (path, err);
    if (!zpl)
        return NULL;
    if (reader == FOR_CLIENT)
        cluster_skip_unknown (zpl);
    cluster_t *self = NULL;
    draft_t draft = {0};
    draft.c.path = strdup (path);
    assert (draft.c.path);
    draft.c.dir = cluster_directory (path, err);
    if (draft.c.dir && read_all (zpl, reader != FOR_NODE, &draft, err) == 0) {
        self = malloc (sizeof *self);
        assert (self);
        *self = draft.c;
    } else
        cluster_clear (&draft.c);
    free (draft.id);
    zpl_destroy (&zpl);
    return self;
}

cluster_t *cluster_load (const char *path, dfs_error_t *err)
{
    return load (path, FOR_NODE, err);
}

cluster_t *cluster_load_service (const char *path, dfs_error_t *err)
{
    return load (path, FOR_SERVICE, err);
}

cluster_t *cluster_load_client (const char *path, dfs_error_t *err)
{
    return load (path, FOR_CLIENT, err);
}

/* --- printing --- */

static void dump_node (const cluster_node_t *node, bool worker, FILE *file)
{
    node_draft_t draft = {.node = *node, .streams = {node->stream_lo, node->stream_hi}};
    char *data = NULL, *capacity = NULL;
    char classes[CLUSTER_DISKS * sizeof ", auto"];
    size_t data_len, capacity_len, at = 0;
    FILE *d = open_memstream (&data, &data_len);
    FILE *c = open_memstream (&capacity, &capacity_len);
    assert (d && c);
    for (size_t i = 0; i < node->n_data; i++) {
        char buf[32];
        fprintf (d, "%s%s", i ? ", " : "", node->data[i]);
        fprintf (c, "%s%s", i ? ", " : "",
                 schema_size_text (buf, sizeof buf, node->capacity[i]));
        at += (size_t)snprintf (classes + at, sizeof classes - at, "%s%s",
                                i ? ", " : "", disk_class_name (node->classes[i]));
        if (node->classes[i] != DISK_AUTO) /* older programs reject the key */
            draft.classes = classes;
    }
    fclose (d);
    fclose (c);
    draft.data = data;
    draft.capacity = capacity;
    fprintf (file, "    %s\n", node->name);
    const schema_section_t *section =
        worker ? &cluster_worker_section : &cluster_broker_section;
    schema_print (section->keys, section->n - (worker && !node->bucket.url ? 1 : 0),
                  &draft, 8, file);
    free (data);
    free (capacity);
}

/* Older releases refuse these sections, so a dump has them only if they are in use. */
static bool is_omitted (const cluster_t *self, const char *section)
{
    const uint64_t day = 24 * 3600 * SEC;

    if (strcmp (section, "objects") == 0)
        return self->compliance_lock_max_ns == 3653 * day &&
               self->lifecycle_day_ns == day;
    return strcmp (section, "alarm") == 0 && !self->alarm_command;
}

void cluster_dump (const cluster_t *self, void *stdio_file)
{
    FILE *file = stdio_file;
    char id[33];
    digest_hex (self->id, sizeof self->id, id);
    draft_t draft = {.c = *self, .id = id};
    fprintf (file, "cluster\n");
    const size_t always = cluster_section.n - 2;
    schema_print (cluster_section.keys, always, &draft, 4, file);
    if (self->master_key_recheck_ns != 15 * SEC)
        schema_print (cluster_section.keys + always, 1, &draft, 4, file);
    schema_print (cluster_section.keys + always + 1, 1, &draft, 4, file);
    for (const schema_section_t *s = cluster_setting_sections; s->name; s++) {
        if (is_omitted (self, s->name))
            continue;
        fprintf (file, "%s\n", s->name);
        schema_print (s->keys, s->n, self, 4, file);
    }
    fprintf (file, "brokers\n");
    for (size_t i = 0; i < self->n_brokers; i++)
        dump_node (&self->brokers[i], false, file);
    fprintf (file, "workers\n");
    for (size_t i = 0; i < self->n_workers; i++)
        dump_node (&self->workers[i], true, file);
    cluster_dump_gateways (self, file);
    cluster_dump_links (self, file);
    cluster_dump_webhooks (self, file);
}
