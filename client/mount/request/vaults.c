/* SPDX-License-Identifier: MPL-2.0 */
/* Builds cluster paths from the node table, and passes them to libdfs. */
#include "client/mount/request/vaults.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/lib/dfs_encryption.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/rng.h"
#include "common/units.h"
#include "msgs/path.h"
#include "msgs/reason.h"

#define REPEAT_INTERVAL (60 * SEC) /* for the same error in the log */

/* Returns the owned path of NAME in NODE, or of NODE if NAME is NULL. Returns NULL if
 * the path is unknown. */
static char *path_of (const mount_t *mount, node_t *node, const char *name)
{
    const char *top = strcmp (mount->source, "/") == 0 ? "" : mount->source;
    char *path = node_table_path (mount->nodes, node, top);

    if (!path || !name)
        return path;
    char *child = memory_printf ("%s/%s", path, name);
    free (path);
    return child;
}

static void log_failure (const mount_t *mount, const char *event, const char *path,
                         const dfs_error_t *err)
{
    char quoted_path[512], quoted_text[600];
    char *line = memory_printf (
        "%s path=%s err=%s", event,
        log_quote (quoted_path, sizeof quoted_path, path ? path : "unknown"),
        log_quote (quoted_text, sizeof quoted_text, err->text));

    mount->dfs_options->log (LOG_WARN, line, mount->dfs_options->log_arg);
    free (line);
}

typedef struct vault_search {
    char top[PATH_MAX_LEN + 1];
    uint64_t key_id;
    bool found; /* a vault below TOP has another key */
} vault_search_t;

static int note_vault (const char *path, uint64_t id, uint32_t generation, void *arg)
{
    vault_search_t *search = arg;

    (void)generation;
    search->found |= id != search->key_id && path_is_within (path, search->top);
    return 0;
}

/* A file without a known path, such as that of a file handle, may lie in any vault of
 * the mount. DFS_ESTALE makes the kernel or the NFS client look up the path again. */
static int check_without_path (request_t *request, dfs_file_t *file)
{
    const char *source = request->mount->source;
    dfs_attr_t attr = {0};

    dfs_file_stat (file, &attr, NULL);
    vault_search_t search = {.key_id = attr.key_id};
    int rc = path_normalise (source, strlen (source), search.top, &request->err);
    if (rc < 0 ||
        (rc = dfs_vaults (request->mount->dfs, note_vault, &search, &request->err)) < 0)
        return rc;
    return search.found || dfs_file_check_key (file, source, &request->err) < 0
               ? DFS_ESTALE
               : 0;
}

int vaults_check_file (request_t *request, const char *name, dfs_file_t *file)
{
    char *path = path_of (request->mount, request->node, name);

    if (!path)
        return check_without_path (request, file);
    /* A mount has no limit on the depth, but the path of a vault has one. */
    char *end =
        strlen (path) > PATH_MAX_LEN ? memrchr (path, '/', PATH_MAX_LEN + 1) : NULL;
    if (end)
        *end = 0;
    int rc = dfs_file_check_key (file, path, &request->err);
    free (path);
    return rc;
}

static int swap_keys (dfs_t *dfs, const char *a, const char *b, dfs_error_t *err)
{
    char *aside = memory_printf ("/.exchange-%016" PRIx64, rng_secret_u64 ());
    int rc = dfs_vault_move (dfs, a, aside, err);

    if (rc >= 0)
        rc = dfs_vault_move (dfs, b, a, err);
    if (rc >= 0)
        rc = dfs_vault_move (dfs, aside, b, err);
    free (aside);
    return rc;
}

void vaults_follow_rename (request_t *request, const char *name, node_t *new_parent,
                           const char *new_name, bool exchange)
{
    mount_t *mount = request->mount;
    char *from = path_of (mount, request->node, name);
    char *to = path_of (mount, new_parent, new_name);

    if (from && to &&
        (exchange ? swap_keys : dfs_vault_move) (mount->dfs, from, to, &request->err) <
            0)
        log_failure (mount, "vault_key_not_moved", to, &request->err);
    free (from);
    free (to);
}

static int add_vault (const char *path, uint64_t id, uint32_t generation, void *ids)
{
    (void)path;
    (void)generation;
    if (!map_get (ids, id))
        map_put (ids, id, ids);
    return 0;
}

/* Returns 1 if an entry below TOP has one of the key IDS, 0 or a negative code. */
static int find_key (dfs_t *dfs, dfs_at_t top, map_t *ids, dfs_error_t *err)
{
    dfs_dir_t *dir =
        dfs_dir_open (dfs, top, &(dfs_dir_options_t){.recursive = true}, err);
    const dfs_entry_t *entry;
    int rc;

    if (!dir)
        return err->code;
    while ((rc = dfs_dir_read (dir, &entry, err)) > 0)
        if (entry->attr.key_id && map_get (ids, entry->attr.key_id))
            break;
    dfs_dir_close (&dir);
    return rc;
}

/* Returns 1 if the tree FROM contains a vault that this machine can read, 0 or a
 * negative code. It compares key IDs, because another machine may have renamed the
 * vault. Only the brokers of dfs 0.4 and earlier leave this check to the mount. */
static int contains_vault (request_t *request, dfs_at_t from)
{
    dfs_t *dfs = request->mount->dfs;
    dfs_attr_t attr;
    int rc = dfs_at_stat (dfs, from, false, &attr, &request->err);

    if (rc < 0 || !S_ISDIR (attr.mode))
        return rc;
    map_t *ids = map_new (0);
    rc = dfs_vaults (dfs, add_vault, ids, &request->err);
    if (rc == 0 && map_count (ids) > 0)
        rc = find_key (dfs, from, ids, &request->err);
    map_destroy (&ids, NULL);
    return rc;
}

int vaults_refuse_rename (request_t *request, dfs_at_t from, uint64_t to)
{
    dfs_t *dfs = request->mount->dfs;
    dfs_key_info_t source, dest;
    int rc = dfs_key_info (dfs, (dfs_at_t){from.inode, ""}, &source, &request->err);

    if (rc < 0 ||
        (rc = dfs_key_info (dfs, (dfs_at_t){to, ""}, &dest, &request->err)) < 0)
        return rc;
    if (dest.kind == DFS_KEY_END_TO_END)
        return DFS_EXDEV;
    const bool weaker = source.kind != DFS_KEY_NONE && source.kind != dest.kind;
    if (!weaker && (rc = contains_vault (request, from)) <= 0)
        return rc < 0 ? rc : DFS_EXDEV;
    char *path = path_of (request->mount, request->node, NULL);
    rc = fail (
        &request->err, DFS_EPERM, "%s",
        !weaker ? "the tree contains a vault: run 'dfs-client mv', which keeps its key"
                : "the destination has weaker encryption: copy the files, or run "
                  "'dfs-client mv --allow-plaintext'");
    log_failure (request->mount, "move_would_decrypt", path, &request->err);
    free (path);
    return rc;
}

void vaults_log_refused_move (const request_t *request, const char *name)
{
    const uint32_t reason = error_reason (&request->err);

    if ((reason < REASON_MOVE_LOSES || reason > REASON_MOVE_DROPS_KEY_AND_POLICY) &&
        reason != REASON_MOVE_LEAVES_GUARD && reason != REASON_MOVE_OBSTACLE &&
        reason != REASON_MOVE_SPLITS_LINKS)
        return;
    char *path = path_of (request->mount, request->node, name);
    log_failure (request->mount, "move_refused", path, &request->err);
    free (path);
}

void vaults_log_key_error (const request_t *request)
{
    const char *text = request->err.text;
    const uint64_t id =
        map_hash_bytes (text, strlen (text)) + clock_mono () / REPEAT_INTERVAL;

    if (!*text || atomic_exchange (&request->mount->last_key_error, id) == id)
        return;
    char *path = path_of (request->mount, request->node, NULL);
    log_failure (request->mount, "no_key", path && !*path ? "/" : path, &request->err);
    free (path);
}
