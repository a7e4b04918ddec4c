/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "fetch", which rebuilds an administration directory from the hosts, on the
 * main thread. A host can supply only files that a deployment would have given it, and
 * only the hosts of brokers can override the files of the named host. An existing local
 * file is never replaced, so a repeated run adds what is missing. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cluster/deploy.h"
#include "client/cluster/hosts.h"
#include "client/cluster/membership/host_files.h"
#include "client/cluster/recovery/commands.h"
#include "client/cluster/seed.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/crypto/key_source.h"

#define CONFIG "cluster.cfg"

enum { FETCH_MS = 120000, FILES_MAX = 16384 };

/* The strings point into the output of the host. */
typedef struct fetched {
    const char *host, *name, *data;
    size_t len;
    time_t time;
    mode_t mode;
} fetched_t;

typedef struct fetch {
    bool dry_run;
    nodes_t *nodes;
    fetched_t *files; /* the first is the configuration of the named host */
    size_t n;
} fetch_t;

/* Decodes the output of send_file after the offset *AT in place. Returns 1, 0 at the
 * end, or an error. */
static int next_file (const remote_t *host, size_t *at, fetched_t *file,
                      dfs_error_t *err)
{
    char *parts[3], *mode, *end;

    if (*at == 0 && host->out)
        *at = strlen (host->out);
    for (size_t i = 0; i < 3; i++) {
        if (*at >= host->out_len || !host->out)
            return i ? fail (err, DFS_EPROTO, "the list of files is incomplete") : 0;
        parts[i] = host->out + *at + 1;
        *at += strlen (parts[i]) + 1;
    }
    char *data = parts[2];
    *file = (fetched_t){
        host->host, parts[0], data, strlen (data) / 2, strtoll (parts[1], &mode, 10),
        0600};
    file->mode |= strtoul (mode, &end, 8) & 044;
    if (end == mode || mode == parts[1] || strlen (data) % 2 ||
        data[strspn (data, "0123456789abcdef")])
        return fail (err, DFS_EPROTO, "the list of files is malformed");
    for (size_t i = 0; i < file->len; i++)
        data[i] = (char)strtoul ((char[]){data[2 * i], data[2 * i + 1], 0}, NULL, 16);
    data[file->len] = 0;
    return 1;
}

/* No component may be empty, start with a period or contain a control character. */
static bool is_safe_path (const char *name)
{
    char previous = '/';

    for (; *name; previous = *name++)
        if ((unsigned char)*name < ' ' || (previous == '/' && strchr ("./", *name)))
            return false;
    return previous != '/';
}

static bool has_role (const fetch_t *self, const char *host, const char *role)
{
    for (size_t i = 0; i < self->nodes->n; i++)
        if (strcmp (self->nodes->all[i].role, role) == 0 &&
            strcmp (self->nodes->all[i].config->host, host) == 0)
            return true;
    return false;
}

static bool may_supply_key (const fetch_t *self, const char *host, const char *path)
{
    const cluster_t *cluster = self->nodes->cluster;
    const char *name = node_path_below (cluster->keys_dir, path);
    const bool is_broker = has_role (self, host, "broker");
    key_source_t source;

    if (!name || strchr (name, '/') || !is_safe_path (name))
        return false;
    key_source_init (&source, cluster);
    const bool is_master = source.file && strcmp (source.file, path) == 0;
    key_source_clear (&source);
    if (is_master)
        return is_broker;
    return deploy_host_needs_key (self->nodes, host, name) &&
           (is_broker || strcmp (host, self->files->host) == 0 ||
            !deploy_needs_key (cluster, self->nodes->all, name));
}

static bool may_supply (const fetch_t *self, const fetched_t *file)
{
    if (node_path_below (HOST_CLUSTERS, file->name))
        return is_safe_path (file->name) && has_role (self, file->host, "link");
    char *path = node_path (self->nodes->cluster->dir, file->name, "");
    const bool allowed = may_supply_key (self, file->host, path);
    free (path);
    return allowed;
}

static bool has_content (const fetched_t *file, const void *data, size_t len)
{
    return file->len == len && memcmp (file->data, data, len) == 0;
}

/* Keeps the newest version of each file. */
static int collect (fetch_t *self, const remote_t *host, dfs_error_t *err)
{
    fetched_t file = {0};
    size_t at = 0;
    int rc;

    while ((rc = next_file (host, &at, &file, err)) > 0) {
        size_t i = 0;
        while (i < self->n && strcmp (self->files[i].name, file.name) != 0)
            i++;
        if (i == FILES_MAX)
            return fail (err, DFS_ETOOBIG, "the host has too many files");
        if (i < self->n && file.time <= self->files[i].time)
            continue;
        if (i == 0 && has_role (self, host->host, "broker") &&
            !has_content (self->files, file.data, file.len))
            return fail (err, DFS_ECONFLICT,
                         "this host has a newer " CONFIG " than %s: fetch from it",
                         self->files->host);
        if (i > 0 && may_supply (self, &file)) {
            self->files[i] = file;
            self->n += i == self->n;
        }
    }
    return rc;
}

static int make_parents (char *path, dfs_error_t *err)
{
    int rc = DFS_OK;

    for (char *slash = path; rc == DFS_OK && (slash = strchr (slash + 1, '/'));) {
        *slash = 0;
        rc = access (path, F_OK) == 0 ? DFS_OK : io_mkdir (path, 0700, err);
        *slash = '/';
    }
    return rc;
}

/* The modification time is kept, because a deployment compares it. */
static int store (const fetch_t *self, const fetched_t *file, dfs_error_t *err)
{
    char *path = node_path (self->nodes->cluster->dir, file->name, "");
    const struct timespec times[] = {{.tv_sec = file->time}, {.tv_sec = file->time}};
    void *old = NULL;
    size_t len = 0;
    int rc = io_slurp (path, file->len + (1 << 20), &old, &len, err);

    if (rc == DFS_OK && !has_content (file, old, len)) {
        if (file == self->files)
            rc = fail (err, DFS_EEXIST, "%s differs from the file on %s: move %s away",
                       path, file->host, self->nodes->cluster->dir);
        else
            tool_error (path, "warning: kept, although it differs on %s", file->host);
    } else if (rc == DFS_ENOENT) {
        tool_say ("%s: %s %s\n", file->host, self->dry_run ? "would fetch" : "fetching",
                  file->name);
        rc = self->dry_run ? DFS_OK : make_parents (path, err);
        if (rc == DFS_OK && !self->dry_run)
            rc = io_replace (path, file->data, file->len, file->mode, err);
        if (rc == DFS_OK && !self->dry_run && utimensat (AT_FDCWD, path, times, 0) < 0)
            rc = fail_errno (err, "cannot set the time of %s", path);
    }
    free (old);
    free (path);
    return rc;
}

static void skip_host (nodes_t *nodes, const char *host)
{
    tool_error (host, "warning: the secret keys of this host are missing: run the "
                      "command again when it works, or replace the host");
    for (size_t i = 0; i < nodes->n; i++)
        nodes->all[i].chosen &= strcmp (nodes->all[i].config->host, host) != 0;
}

static int fetch_files (fetch_t *self, const char *keys)
{
    char *command = host_files_as_dfs (self->nodes->cluster, !self->dry_run,
                                       WORDS (SH (send_files), keys));
    dfs_error_t err = {0};
    size_t n, failed = 0;
    remote_t *all = hosts_script (self->nodes, command, &n);
    int status = 0;

    remote_run (all, n, FETCH_MS);
    for (size_t k = 0; k < n && status == 0; k++) {
        fputs (all[k].answered && all[k].err ? all[k].err : "", stderr);
        failed += all[k].status != 0;
        if (all[k].status != 0)
            skip_host (self->nodes, all[k].host);
        else if (collect (self, &all[k], &err) < 0)
            status = tool_fail (all[k].host, &err);
    }
    if (failed == n) {
        fail (&err, DFS_EUNAVAIL, "no other host in " CONFIG " has sent its files");
        status = tool_fail (NULL, &err);
    }
    for (size_t i = 0; i < self->n && status == 0; i++)
        if (store (self, &self->files[i], &err) < 0)
            status = tool_fail (NULL, &err);
    hosts_free (&all, n);
    return status;
}

static cluster_t *fetch_config (fetch_t *self, remote_t *host, const char *dir,
                                dfs_error_t *err)
{
    size_t at = 0;

    host->command =
        remote_words (NULL, WORDS (SH (find_config), dir, SH (send_config)));
    remote_run (host, 1, FETCH_MS);
    if (!host->answered) {
        fail (err, DFS_EUNAVAIL, "cannot fetch " CONFIG ": name another host");
        return NULL;
    }
    if (host->status != 0 || next_file (host, &at, self->files, err) <= 0) {
        fputs (host->err ? host->err : "", stderr);
        fail (err, DFS_ENOENT,
              "cannot read " CONFIG " in the service directory or in %s", dir);
        return NULL;
    }
    self->files[self->n++].name = CONFIG;
    char *path = node_path (dir, CONFIG, "");
    cluster_t *cluster = seed_try (path, self->files->data, CONFIG, err);
    free (path);
    return cluster;
}

static bool has_key_file (const cluster_t *cluster, const char *name)
{
    char *path = node_path (cluster->keys_dir, name, "");
    const bool exists = access (path, F_OK) == 0;

    free (path);
    return exists;
}

static int rebuild (fetch_t *self)
{
    const cluster_t *cluster = self->nodes->cluster;
    const char *keys = node_path_below (cluster->dir, cluster->keys_dir);

    if (!keys || strcmp (keys, "..") == 0) {
        tool_error (cluster->keys_dir, "cannot fetch a keys directory outside %s",
                    cluster->dir);
        return TOOL_EXIT_USAGE;
    }
    int status = fetch_files (self, keys);
    if (status == 0 && cluster->secure &&
        (!has_key_file (cluster, "user-admin_secret") ||
         has_key_file (cluster, "rescue-admin"))) {
        if (self->dry_run)
            tool_say ("would create a new key for the user admin, and revoke its "
                      "previous keys\n");
        else
            status = rescue_admin (self->nodes);
    } else if (status == 0 && cluster->secure && !self->dry_run)
        status = rescue_confirm (self->nodes);
    if (status == 0 && !self->dry_run)
        tool_say ("rebuilt the administration directory %s\n", cluster->dir);
    return status;
}

const tool_option_t fetch_options[] = {
    {0, "dry-run", NULL, "only list the files that would be fetched",
     TOOL_FLAG (fetch_t, dry_run)},
    {0},
};

int verb_fetch (tool_call_t *call)
{
    dfs_error_t err = {0};
    fetch_t self = *TOOL_ARGS (call, fetch_t);
    remote_t host = {.host = call->operands[1]};
    if (!*host.host || *host.host == '-')
        tool_usage ("'%s' is not a host name", host.host);
    const int made = io_mkdir (call->operands[0], 0755, &err);
    if (made < 0 && made != DFS_EEXIST)
        return tool_fail (NULL, &err);
    char *dir = realpath (call->operands[0], NULL);
    if (!dir) {
        fail_errno (&err, "cannot open %s", call->operands[0]);
        return tool_fail (NULL, &err);
    }
    memory_disable_core_dumps ();
    self.files = memory_zalloc (FILES_MAX * sizeof *self.files);
    cluster_t *cluster = fetch_config (&self, &host, dir, &err);
    self.nodes = cluster ? nodes_of (cluster) : NULL;
    const int status = self.nodes ? rebuild (&self) : tool_fail (host.host, &err);
    if (made == DFS_OK)
        rmdir (dir); /* succeeds only if nothing was stored */
    nodes_destroy (&self.nodes);
    remote_clear (&host);
    free (self.files);
    free (dir);
    return status;
}
