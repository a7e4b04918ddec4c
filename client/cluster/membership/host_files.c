/* SPDX-License-Identifier: MPL-2.0 */
/* The cluster decides about master keys and members. For other keys, the modification
 * time decides, which both an archive and a deployment preserve. */
#include "client/cluster/membership/host_files.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/cluster/deploy.h"
#include "client/cluster/service/tls_files.h"
#include "client/lib/internal.h"
#include "client/tool/tool.h"
#include "common/config/zpl.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/crypto/key_source.h"

#define REMEDY                                                                         \
    ": copy the newer files from that host, or discard them with 'dfs-cluster deploy " \
    "--force'"

enum { ASK_MS = 15000 };
/* Each part of a listing ends with a NUL byte. A login script may print a banner. */
enum { BANNER, STATE, TIMES, DIGESTS, CONFIG, MASTER, PARTS };

static const char *relative (const cluster_t *cluster, const char *path)
{
    return path + strlen (cluster->dir) + 1;
}

char *host_files_as_dfs (const cluster_t *cluster, bool adopt, const char *const *words)
{
    const char *keys = relative (cluster, cluster->keys_dir);

    return remote_words (
        remote_script (cluster, WORDS (SH (as_dfs), SH_FLAG (adopt), keys)), words);
}

char *host_files_command (const cluster_t *cluster, bool adopt,
                          const char *const *function)
{
    const char *keys = relative (cluster, cluster->keys_dir);
    char *name = deploy_master_key (cluster);
    char *master = name ? node_path (keys, name, "") : NULL;
    char *command = remote_words (host_files_as_dfs (cluster, adopt, function),
                                  WORDS (keys, master ? master : "/dev/null"));

    if (master)
        memory_disable_core_dumps ();
    free (master);
    free (name);
    return command;
}

/* --- questions to the cluster --- */

static dfs_t *open_cluster (const cluster_t *cluster, dfs_error_t *err)
{
    return dfs_open (&(dfs_options_t){.config = cluster->path, .timeout_ms = ASK_MS},
                     err);
}

static int check_retired (const cluster_t *cluster, uint64_t id, dfs_error_t *err)
{
    Dfs__MasterKey request = DFS__MASTER_KEY__INIT;
    Dfs__MasterKeyReply *status = NULL;
    dfs_error_t why = {0};
    dfs_t *dfs = open_cluster (cluster, &why);
    bool retired = false;

    request.step = DFS__MASTER_KEY_STEP__MASTER_KEY_STATUS;
    const bool answered = dfs && client_ask (dfs, &request, &status, &why) == 0;
    if (answered) {
        for (size_t i = 0; i < status->keys->n_retired; i++)
            retired |= status->keys->retired[i] == id && status->keys->previous != id;
        dfs__master_key_reply__free_unpacked (status, NULL);
    }
    dfs_close (&dfs);
    if (retired)
        return DFS_OK;
    return fail (err, DFS_ECONFLICT,
                 "refusing to overwrite master key %016" PRIx64
                 ": add the lines of the key file "
                 "there to the key file of %s (%s%.200s)",
                 id, cluster->dir,
                 answered ? "the cluster has not retired that key"
                          : "cannot ask the cluster whether that key is retired: ",
                 answered ? "" : why.text);
}

int host_files_check_master (const cluster_t *cluster, const key_list_t *theirs,
                             dfs_error_t *err)
{
    key_list_t ours = {0};
    key_source_t source;
    int rc = 0;

    key_source_init (&source, cluster);
    key_list_read (&ours, source.file, NULL); /* an unreadable file lacks every key */
    for (size_t i = 0; rc == 0 && i < theirs->n; i++)
        if (!key_list_master (&ours, theirs->ids[i]))
            rc = check_retired (cluster, theirs->ids[i], err);
    key_list_clear (&ours);
    key_source_clear (&source);
    return rc;
}

static bool may_be_member (const cluster_t *cluster, const char *name)
{
    dfs_status_t status = {0};
    dfs_error_t err = {0};
    dfs_t *dfs = open_cluster (cluster, &err);
    bool member = !dfs || dfs_status (dfs, &status, &err) < 0;

    for (size_t i = 0; i < status.n_workers; i++)
        member |= strcmp (status.workers[i].name, name) == 0 &&
                  strcmp (status.workers[i].state, "removed") != 0;
    for (size_t i = 0; i < status.n_brokers; i++)
        member |= strcmp (status.brokers[i].name, name) == 0 && status.brokers[i].voter;
    dfs_status_clear (&status);
    dfs_close (&dfs);
    return member;
}

/* --- comparing the files --- */

/* Returns the modification time of the local file NAME, or -1 if it is missing. */
static long long local_time (const cluster_t *cluster, const char *name)
{
    char *path = node_path (cluster->dir, name, "");
    struct stat st;
    const long long seconds = stat (path, &st) == 0 ? st.st_mtime : -1;

    free (path);
    return seconds;
}

static bool differs (const cluster_t *cluster, const char *name, const char *digests)
{
    char *path = node_path (cluster->dir, name, ""), hex[2 * DIGEST_LEN + 1] = "none";
    uint8_t digest[DIGEST_LEN];
    void *data;
    size_t len;

    if (io_slurp (path, ZPL_FILE_MAX, &data, &len, NULL) == 0) {
        digest_sha256 (data, len, digest);
        digest_hex (digest, sizeof digest, hex);
        explicit_bzero (data, len);
        free (data);
    }
    char *line = memory_printf ("%s  %s\n", hex, name);
    const bool same = strstr (digests, line) != NULL;
    free (line);
    free (path);
    return !same;
}

/* KEY exists only on the host. If its node is in CONFIG too, then the node was either
 * removed here, or added after this directory was archived. */
static int check_node (const host_files_t *self, const char *key, const char *config,
                       dfs_error_t *err)
{
    const cluster_t *cluster = self->nodes->cluster;

    if (self->force ||
        (strncmp (key, "worker-", 7) != 0 && strncmp (key, "broker-", 7) != 0))
        return DFS_OK;
    const char *name = key + 7;
    char *section = memory_printf ("\n    %s", name);
    const char *at = strstr (config, section);
    while (at && !strchr (" \r\n", at[strlen (section)]))
        at = strstr (at + 1, section);
    free (section);
    if (!at || cluster_worker (cluster, name) || cluster_broker (cluster, name) ||
        !may_be_member (cluster, name))
        return DFS_OK;
    return fail (
        err, DFS_ECONFLICT,
        "%s lacks the node %s, and the cluster does not confirm its removal" REMEDY,
        cluster->path, name);
}

/* NAME exists only on the host. Its directory is deleted if a deployment brought it.
 * Removing a cluster here updates the time of the local parent directory. */
static int check_cluster (const host_files_t *self, const char *name, long long seconds,
                          const char *digests, dfs_error_t *err)
{
    const char *base = strrchr (name, '/');
    const int len = (int)(base - name);
    char *mark = memory_printf ("  %.*s/" HOST_DEPLOYED "\n", len, name);
    const bool deleted = strcmp (base, "/cluster.cfg") == 0 && strstr (digests, mark);

    free (mark);
    if (deleted && !self->force &&
        seconds > local_time (self->nodes->cluster, HOST_CLUSTERS))
        return fail (err, DFS_ECONFLICT, "%.*s is missing here" REMEDY, len, name);
    if (deleted && self->dry_run)
        printf ("%s: would delete %.*s\n", self->host, len, name);
    return DFS_OK;
}

static int check_file (host_files_t *self, const char *name, long long seconds,
                       char *const parts[PARTS], dfs_error_t *err)
{
    const cluster_t *cluster = self->nodes->cluster;
    const char *slash = strrchr (name, '/');
    const bool is_key =
        slash && strncmp (name, HOST_CLUSTERS "/", sizeof HOST_CLUSTERS) != 0;
    const long long ours = local_time (cluster, name);

    if (ours < 0 && slash)
        return is_key ? check_node (self, slash + 1, parts[CONFIG], err)
                      : check_cluster (self, name, seconds, parts[DIGESTS], err);
    if (!differs (cluster, name, parts[DIGESTS]) ||
        (is_key ? !deploy_host_needs_key (self->nodes, self->host, slash + 1)
                : slash && !deploy_host_needs_clusters (self->nodes, self->host)))
        return DFS_OK;
    const int renewed = self->force ? 0
                                    : tls_files_reconcile (cluster, self->host, name,
                                                           self->dry_run, err);
    if (renewed != 0)
        return renewed < 0 ? renewed : DFS_OK;
    if (is_key && deploy_is_master_key (cluster, slash + 1)) {
        key_list_t theirs = {0};
        int rc =
            key_list_parse (&theirs, parts[MASTER], strlen (parts[MASTER]), name, err);
        if (rc == 0 || theirs.n == 0)
            rc = host_files_check_master (cluster, &theirs, err);
        key_list_clear (&theirs);
        if (rc < 0)
            return rc;
    } else if (seconds > ours && !self->force) {
        if (slash)
            return fail (err, DFS_ECONFLICT, "%s is newer than the file in %s" REMEDY,
                         name, cluster->dir);
        tool_error (self->host,
                    "warning: %s is newer there; a deployment keeps it as %s.previous",
                    name, name);
    }
    if (self->dry_run)
        printf ("%s: would replace %s\n", self->host, name);
    return DFS_OK;
}

int host_files_check (host_files_t *self, remote_t *listed, dfs_error_t *err)
{
    char *parts[PARTS];
    int rc = 0;

    for (size_t i = 0, at = 0; i < PARTS; i++) {
        if (at >= listed->out_len)
            return fail (err, DFS_EPROTO, "the list of the host's files is incomplete");
        parts[i] = listed->out + at;
        at += strlen (parts[i]) + 1;
    }
    snprintf (self->state, sizeof self->state, "%.*s",
              (int)strspn (parts[STATE], "0123456789abcdef"), parts[STATE]);
    self->has_master_key = *parts[MASTER] != 0;
    for (char *line, *name; rc == 0 && (line = strsep (&parts[TIMES], "\n"));) {
        const long long seconds = strtoll (line, &name, 10);
        if (name > line && *name == ' ')
            rc = check_file (self, name + 1, seconds, parts, err);
    }
    explicit_bzero (listed->out, listed->out_len);
    return rc;
}
