/* SPDX-License-Identifier: MPL-2.0 */
/* Another host reports through "status --here --json", which may be of an older
 * release. */
#include "client/cluster/service/survey.h"

#include <stdlib.h>
#include <string.h>

#include "client/cluster/hosts.h"
#include "client/cluster/process.h"
#include "client/cluster/seed.h"
#include "client/cluster/service/host_mode.h"
#include "client/cluster/service/unit.h"
#include "client/tool/output.h"
#include "client/tool/tool.h"
#include "common/config/zpl.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"

enum { HOST_MS = 60000 };

static void config_hash (const cluster_t *cluster, char out[2 * DIGEST_LEN + 1])
{
    void *text = NULL;
    size_t len = 0;
    uint8_t digest[DIGEST_LEN];

    *out = 0;
    if (io_slurp (cluster->path, ZPL_FILE_MAX, &text, &len, NULL) == 0) {
        digest_sha256 (text, len, digest);
        digest_hex (digest, sizeof digest, out);
    }
    free (text);
}

const char *survey_need (const node_view_t *view)
{
    return view->needs_restart ? "restart" : view->needs_reload ? "reload" : NULL;
}

void survey_compare (const cluster_t *cluster, const node_t *node, node_view_t *view,
                     enum setting_effect end)
{
    const settings_digests_t wanted = settings_digest (cluster, node->config->name);

    for (unsigned i = 0; i < end; i++)
        if (strcmp (wanted.of[i], view->running.of[i]) != 0)
            *(i == SETTING_RESTART ? &view->needs_restart : &view->needs_reload) = true;
    /* A process without a record could not confirm a reload. */
    view->needs_reload &= *view->running.of[SETTING_RELOAD] != 0;
}

static void inspect (const cluster_t *cluster, const node_t *node, node_view_t *view)
{
    const char *name = node->config->name;
    char why[600];
    process_t process;

    view->state = "stopped";
    view->systemd = host_mode_is_service (cluster);
    for (size_t i = 0; i < node->config->n_data; i++)
        view->labeled |= seed_was_marked (cluster, node->config, i);
    if (!process_find (cluster, node, &process))
        return;
    view->pid = process.pid;
    view->state = cluster_refused_read (cluster, name, process.pid, why, sizeof why)
                      ? "refused"
                  : process.ready ? "running"
                                  : "starting";
    if (process.ready) {
        view->running = settings_recorded (cluster, name, process.pid);
        view->needs_restart = view->systemd && !unit_supervises (node, process.pid);
        survey_compare (cluster, node, view, SETTING_NONE);
    }
    process_close (&process);
}

static const char *text_of (const json_t *value)
{
    return json_is_string (value) ? json_string_value (value) : "";
}

static void read_node (node_view_t *view, const json_t *item)
{
    static const char *const states[] = {"starting", "running", "refused"};

    for (size_t i = 0; i < sizeof states / sizeof *states; i++)
        if (strcmp (text_of (json_object_get (item, "state")), states[i]) == 0)
            view->state = states[i];
    view->pid = (long)json_integer_value (json_object_get (item, "pid"));
    view->labeled = json_is_true (json_object_get (item, "labeled"));
    view->systemd = json_is_true (json_object_get (item, "systemd"));
    view->needs_reload = json_is_true (json_object_get (item, "needs_reload"));
    view->needs_restart = json_is_true (json_object_get (item, "needs_restart"));
    snprintf (view->endpoint, sizeof view->endpoint, "%s",
              text_of (json_object_get (item, "endpoint")));
    for (size_t i = 0; i < SETTING_NONE; i++)
        snprintf (view->running.of[i], sizeof view->running.of[i], "%s",
                  text_of (json_array_get (json_object_get (item, "digests"), i)));
}

static bool read_host (const nodes_t *nodes, const remote_t *host, node_view_t *views)
{
    char own[2 * DIGEST_LEN + 1];
    /* A login script may print a banner before the NUL byte. */
    const char *start = host->out ? memchr (host->out, 0, host->out_len) : NULL;
    json_t *report = start ? json_loads (start + 1, 0, NULL) : NULL;
    const json_t *items = json_object_get (report, "nodes");
    const char *config = json_string_value (json_object_get (report, "config_text"));

    if (!report)
        return false;
    config_hash (nodes->cluster, own);
    for (size_t i = 0; i < nodes->n; i++) {
        if (strcmp (nodes->all[i].config->host, host->host) != 0)
            continue;
        views[i].state = "stopped";
        views[i].bare = json_object_size (report) == 0;
        views[i].differs =
            strcmp (text_of (json_object_get (report, "config_sha256")), own) != 0;
        views[i].config = views[i].differs && config ? memory_strdup (config) : NULL;
        for (size_t k = 0; k < json_array_size (items); k++) {
            const json_t *item = json_array_get (items, k);
            if (strcmp (text_of (json_object_get (item, "name")),
                        nodes->all[i].config->name) == 0)
                read_node (&views[i], item);
        }
    }
    json_decref (report);
    return true;
}

node_view_t *survey_take (const nodes_t *nodes, int *status)
{
    node_view_t *views = memory_zalloc (nodes->n * sizeof *views);
    size_t n;
    remote_t *hosts = hosts_script (
        nodes, remote_script (nodes->cluster, WORDS (SH (print_status))), &n);

    for (size_t i = 0; i < nodes->n; i++) {
        views[i].state = "silent";
        node_endpoint (nodes->cluster, &nodes->all[i], views[i].endpoint,
                       sizeof views[i].endpoint);
        if (nodes->all[i].local)
            inspect (nodes->cluster, &nodes->all[i], &views[i]);
    }
    if (n > 0)
        remote_run (hosts, n, HOST_MS);
    for (size_t k = 0; k < n; k++)
        if (!read_host (nodes, &hosts[k], views)) {
            if (hosts[k].answered && hosts[k].err_len)
                fprintf (stderr, "%s: %s", hosts[k].host, hosts[k].err);
            tool_worst (status, TOOL_EXIT_FAILED);
        }
    hosts_free (&hosts, n);
    return views;
}

void survey_free (const nodes_t *nodes, node_view_t *views)
{
    for (size_t i = 0; views && i < nodes->n; i++)
        free (views[i].config);
    free (views);
}

static json_t *node_json (const node_t *node, const node_view_t *view, bool here)
{
    json_t *data = json_array ();
    json_t *item = json_pack (
        "{s:s, s:s, s:o, s:o, s:s, s:o, s:b, s:b, s:b, s:b, s:o}", "name",
        node->config->name, "role", node->role, "host", out_text (node->config->host),
        "endpoint", out_text (view->endpoint), "state", view->state, "pid",
        view->pid ? json_integer (view->pid) : json_null (), "config_differs",
        view->differs, "systemd", view->systemd, "needs_reload", view->needs_reload,
        "needs_restart", view->needs_restart, "data", data);

    for (size_t i = 0; i < node->config->n_data; i++)
        json_array_append_new (data, out_text (node->config->data[i]));
    if (here) {
        json_object_set_new (item, "labeled", json_boolean (view->labeled));
        json_object_set_new (item, "digests",
                             json_pack ("[sss]", view->running.of[0],
                                        view->running.of[1], view->running.of[2]));
    }
    return item;
}

json_t *survey_json (const nodes_t *nodes, const node_view_t *views)
{
    const cluster_t *cluster = nodes->cluster;
    json_t *items = json_array ();
    char hash[2 * DIGEST_LEN + 1];
    char *text = nodes->here ? zpl_text (cluster->path, &(dfs_error_t){0}) : NULL;

    config_hash (cluster, hash);
    for (size_t i = 0; i < nodes->n; i++)
        if (nodes->all[i].chosen)
            json_array_append_new (items,
                                   node_json (&nodes->all[i], &views[i], nodes->here));
    json_t *report = json_pack (
        "{s:o, s:o, s:s, s:o}", "cluster", out_text (cluster->name), "config",
        out_text (cluster->path), "config_sha256", hash, "nodes", items);
    if (text) {
        /* Comments may be in a legacy encoding, which JSON cannot hold. */
        json_t *value = json_string (text);
        for (char *at = text; !value && *at; at++)
            if (*at & 0x80)
                *at = '?';
        json_object_set_new (report, "config_text", value ? value : json_string (text));
    }
    free (text);
    return report;
}
