/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cluster/node.h"
#include "client/cluster/seed.h"
#include "client/cluster/service/host_mode.h"
#include "client/cluster/service/unit.h"
#include "client/tool/admin/master_key.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/rng.h"
#include "msgs/auth/keys.h"
#include "msgs/config/cluster_settings.h"
#include "msgs/config/disk_guard.h"
#include "msgs/mark.h"

#define LIST_MAX (1024 * 1024)

const char *seed_bind (const char *host)
{
    if (!cluster_is_loopback (host))
        return "*";
    return strcasecmp (host, "localhost") == 0 ? "127.0.0.1" : host;
}

void seed_node_text (FILE *file, const char *name, const char *host, unsigned port,
                     const char *data, const char *location)
{
    fprintf (file, "    %s\n        host = %s\n        port = %u\n        data = %s\n",
             name, host, port, data);
    if (cluster_is_loopback (host))
        fprintf (file, "        bind = %s\n", seed_bind (host));
    if (location)
        fprintf (file, "        location = %s\n", location);
}

const char *seed_service_directory (const char *dir, bool has_local_nodes)
{
    /* The files of a service belong to the user dfs, so only root can share them. */
    return host_mode_is_hidden (dir) || (has_local_nodes && geteuid () != 0)
               ? HOST_SERVICE_DIR
               : dir;
}

int seed_keys (const cluster_t *cluster, const char *role, const char *name,
               dfs_error_t *err)
{
    keypair_t pair;
    char *path = NULL;
    if (asprintf (&path, "%s/%s-%s_secret", cluster->keys_dir, role, name) < 0)
        abort ();
    int rc = 0;
    if (access (path, F_OK) == 0)
        rc = fail (err, DFS_EEXIST, "%s: the key file already exists", path);
    else if (keys_generate (&pair) < 0)
        rc = fail (err, DFS_ESYS,
                   "cannot generate a key: libzmq was built without CURVE support");
    else
        rc = keys_save (cluster->keys_dir, role, name, &pair, err);
    explicit_bzero (&pair, sizeof pair);
    free (path);
    return rc;
}

/* run/NAME.marks lists the directories that were marked once. */
static bool was_marked (const char *list, const char *dir)
{
    size_t len = strlen (dir);
    for (const char *p = list; p && *p;) {
        size_t n = strcspn (p, "\n");
        if (n == len && memcmp (p, dir, n) == 0)
            return true;
        p += n + (p[n] == '\n');
    }
    return false;
}

/* Nothing in it, or not there; what a new file system has by itself does not count. */
static bool is_empty (const char *path)
{
    DIR *dir = opendir (path);
    struct dirent *entry;
    bool empty = dir || errno == ENOENT;
    while (dir && empty && (entry = readdir (dir)))
        empty = strcmp (entry->d_name, ".") == 0 || strcmp (entry->d_name, "..") == 0 ||
                strcmp (entry->d_name, "lost+found") == 0;
    if (dir)
        closedir (dir);
    return empty;
}

bool seed_was_marked (const cluster_t *cluster, const cluster_node_t *node, size_t i)
{
    char *path = node_path (cluster->run_dir, node->name, ".marks");
    void *list = NULL;
    size_t len;
    const bool marked = io_slurp (path, LIST_MAX, &list, &len, NULL) == 0 &&
                        was_marked (list, node->data[i]);

    free (list);
    free (path);
    return marked;
}

static int mark_one (const char *dir, const mark_t *mark, bool before, bool again,
                     dfs_error_t *err)
{
    mark_t old;
    dfs_error_t why = {0};
    int rc = mark_expect (dir, mark->cluster_id, mark->role, mark->node, &old, &why);
    if (rc == 0)
        return 0;
    if (rc == DFS_ENOTMARKED && before && again && !is_empty (dir))
        return fail (
            err, DFS_ENOTEMPTY,
            "%s: cannot label the directory as a new disk, because it is not empty",
            dir);
    if (rc != DFS_ENOTMARKED || (before && !again))
        return fail (err, why.code, "%s", why.text);
    return mark_create (dir, mark, err);
}

int seed_has_mark (const cluster_t *cluster, const char *role,
                   const cluster_node_t *node, size_t i, dfs_error_t *err)
{
    mark_t mark;
    int rc = mark_expect (node->data[i], cluster->id, role, node->name, &mark, err);

    if (rc != DFS_ENOTMARKED)
        return rc < 0 ? rc : 1;
    return is_empty (node->data[i])
               ? 0
               : fail (err, DFS_ENOTEMPTY, "%s has no label, but is not empty",
                       node->data[i]);
}

bool seed_is_dead (const cluster_t *cluster, const char *role,
                   const cluster_node_t *node, size_t i)
{
    if (seed_has_mark (cluster, role, node, i, NULL) != DFS_EIO)
        return false;
    for (size_t k = 0; k < node->n_data; k++)
        if (seed_has_mark (cluster, role, node, k, NULL) == 1)
            return true;
    return false;
}

static int guard_disks (const cluster_t *cluster, const cluster_node_t *node,
                        dfs_error_t *err)
{
    const unsigned flags = host_mode_is_service (cluster) ? DISK_GUARD_SERVICE : 0;
    int rc = disk_guard_kept (cluster, node, err);
    mark_t mark;

    for (size_t i = 0; rc == 0 && i < node->n_data; i++)
        if (mark_read (node->data[i], &mark, NULL) == DFS_ENOTMARKED)
            rc = disk_guard_mounted (cluster, node, node->data[i], flags, err);
    return rc;
}

/* Root creates the parents of a data directory, and the user dfs must pass them. */
static void make_parents (const char *dir)
{
    char *path = memory_strdup (dir);

    for (char *slash = path; (slash = strchr (slash + 1, '/')); *slash = '/') {
        *slash = 0;
        if (mkdir (path, 0755) == 0)
            chmod (path, 0755);
    }
    free (path);
}

int seed_marks (const cluster_t *cluster, const char *role, const cluster_node_t *node,
                bool again, dfs_error_t *err)
{
    mark_t mark = {0};
    memcpy (mark.cluster_id, cluster->id, sizeof mark.cluster_id);
    snprintf (mark.role, sizeof mark.role, "%s", role);
    snprintf (mark.node, sizeof mark.node, "%s", node->name);
    char *path = node_path (cluster->run_dir, node->name, ".marks"), *fresh = NULL;
    void *list = NULL;
    size_t len = 0;
    int rc = host_mode_claim (cluster, err);
    const bool service = host_mode_is_service (cluster);
    if (rc == 0)
        rc = io_mkdir (cluster->run_dir, 0755, err);
    rc = rc == DFS_EEXIST ? 0 : rc;
    if (rc == 0)
        rc = guard_disks (cluster, node, err);
    if (rc == 0 && access (path, F_OK) == 0)
        rc = io_slurp (path, LIST_MAX, &list, &len, err);
    FILE *file = open_memstream (&fresh, &len);
    assert (file);
    for (size_t i = 0; rc == 0 && i < node->n_data; i++) {
        fprintf (file, "%s\n", node->data[i]);
        if (seed_is_dead (cluster, role, node, i))
            continue;
        rng_secret (mark.disk_id, sizeof mark.disk_id);
        /* The user dfs would become the owner of the other files in the directory. */
        if (service && (rc = seed_has_mark (cluster, role, node, i, err)) < 0)
            break;
        const bool before = was_marked (list, node->data[i]);
        if (service && (again || !before))
            make_parents (node->data[i]);
        rc = mark_one (node->data[i], &mark, before, again, err);
    }
    fclose (file);
    if (rc == 0 && (!list || strcmp (list, fresh)))
        rc = io_replace (path, fresh, len, 0644, err);
    /* A full system disk must not fail the command. A worker records its disks too. */
    if (rc == 0 && node->n_data > 0)
        disk_guard_record (cluster, node, NULL, NULL);
    if (service)
        unit_own_files (cluster, &(node_t){.config = node, .role = role});
    free (fresh);
    free (list);
    free (path);
    return rc;
}

cluster_t *seed_try (const char *path, const char *text, const char *source,
                     dfs_error_t *err)
{
    char *draft = NULL;
    if (asprintf (&draft, "%s.try%d", path, (int)getpid ()) < 0)
        abort ();
    cluster_t *cluster = NULL;
    dfs_error_t why = {0};
    if (io_replace (draft, text, strlen (text), 0644, err) == 0) {
        cluster = cluster_load (draft, &why);
        unlink (draft);
        if (cluster) {
            free (cluster->path);
            cluster->path = strdup (path);
            assert (cluster->path);
        } else {
            const char *reason = why.text;
            size_t len = strlen (draft);
            bool placed = strncmp (reason, draft, len) == 0;
            if (placed)
                reason += len + 1;
            if (placed && !source) /* nobody has seen these lines */
                reason += strspn (reason, "0123456789: ");
            fail (err, why.code, "%s%s%s", placed && source ? source : "",
                  placed && source ? ":" : "", reason);
        }
    }
    free (draft);
    return cluster;
}

int seed_commit (const char *path, const char *text, bool replace, dfs_error_t *err)
{
    if (replace)
        return io_replace (path, text, strlen (text), 0644, err);
    char *draft = NULL;
    if (asprintf (&draft, "%s.new%d", path, (int)getpid ()) < 0)
        abort ();
    int rc = io_replace (draft, text, strlen (text), 0644, err);
    if (rc == 0) {
        /* link (2), not rename: never over a file that came meanwhile. */
        if (link (draft, path) < 0)
            rc = fail_errno (err, "%s", path);
        unlink (draft);
    }
    free (draft);
    return rc;
}

int seed_check_unused (const cluster_t *cluster, dfs_error_t *err)
{
    char *hmac = node_path (cluster->keys_dir, "cluster-hmac", "");
    const bool has_keys = access (hmac, F_OK) == 0;
    const cluster_node_t *node;
    mark_t mark;

    free (hmac);
    if (has_keys)
        return fail (err, DFS_EEXIST, "%s already holds the keys of a cluster",
                     cluster->keys_dir);
    for (size_t i = 0; (node = cluster_member (cluster, i, NULL)); i++)
        for (size_t k = 0; k < node->n_data; k++)
            if (mark_read (node->data[k], &mark, NULL) == 0 &&
                node_is_local (node->host))
                return fail (err, DFS_ECLUSTER, "%s belongs to another cluster",
                             node->data[k]);
    for (size_t i = 0; (node = cluster_member (cluster, i, NULL)); i++)
        if (cluster_check_usable (cluster, node, err) < 0 ||
            (guard_disks (cluster, node, err) < 0 &&
             node_runs_here (cluster, node->host)))
            return err->code;
    return DFS_OK;
}

char *seed_note_encryption (char *text, bool master_key)
{
    static const char note[] = KEY_SEED_NOTE "\n";
    char *old = strstr (text, KEY_SEED_NOTE);

    if (old) {
        const char *rest = old + strcspn (old, "\n");
        memmove (old, rest, strlen (rest) + 1);
    }
    char *noted = memory_printf ("%s%s", master_key ? note : "", text);
    free (text);
    return noted;
}

/* The secret recovery key is printed, and is stored nowhere. */
int seed_encryption_keys (const cluster_t *cluster, bool master_key, bool encrypt_root,
                          dfs_error_t *err)
{
    key_seed_t seed = {.encrypt_root = encrypt_root};

    if (!master_key) { /* an interrupted run may have left the file */
        char *path = node_path (cluster->keys_dir, KEY_SOURCE_SEED, "");
        io_unlink (path, NULL);
        free (path);
        return DFS_OK;
    }
    if (!cluster->secure)
        return fail (err, DFS_EINVAL,
                     "cannot use a master key with 'security = none', because keys "
                     "would cross the network unencrypted");
    int rc = io_mkdir (cluster->keys_dir, 0700, err);
    if (rc == DFS_OK || rc == DFS_EEXIST)
        rc = master_key_create (cluster, seed.recovery, err);
    return rc < 0 ? rc : key_seed_write (cluster, &seed, err);
}
