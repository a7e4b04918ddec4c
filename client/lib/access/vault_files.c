/* SPDX-License-Identifier: MPL-2.0 */
/* Lists, moves and deletes the key files of vaults (dfs_encryption.h). These calls run
 * in the calling thread, and send no request. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/lib/keys/dirkeys.h"
#include "client/lib/route/routes.h"
#include "client/lib/session/client.h"
#include "common/memory.h"
#include "msgs/path.h"

/* Loads a private copy of the key files, so that a caller needs no lock. */
static int load_vaults (dfs_t *dfs, vaults_t *out, dfs_error_t *err)
{
    int rc = client_check (dfs, err);

    *out = (vaults_t){0};
    if (rc < 0)
        return rc;
    const vaults_t *shared = dirkeys_lock (dfs->keys);
    *out = (vaults_t){.dir = shared->dir, .user = shared->user};
    dirkeys_unlock (dfs->keys);
    return vaults_refresh (out, err);
}

int dfs_vaults (dfs_t *dfs, dfs_vault_f *each, void *arg, dfs_error_t *err)
{
    vaults_t vaults;
    int rc = load_vaults (dfs, &vaults, err);

    for (size_t i = 0; rc == 0 && i < vaults.n; i++)
        if (each (vaults.all[i].path, vaults.all[i].id, vaults.all[i].generation, arg))
            break;
    vaults_clear (&vaults);
    return rc;
}

int vault_files_check (dfs_t *dfs, const char *path, uint64_t id, dfs_error_t *err)
{
    return dirkeys_check_path (dfs->keys, path, id, err);
}

int vault_files_list (dfs_t *dfs, const char *name,
                      void (*each) (const vault_file_t *file, void *arg), void *arg,
                      dfs_error_t *err)
{
    char *config = name ? cluster_known (dfs->cluster->path, name) : NULL;
    char *user = name ? cluster_user (config) : NULL;
    cluster_t *cluster = name ? cluster_load_client (config, err) : NULL;
    vaults_t vaults = {.dir = cluster && user ? cluster->keys_dir : NULL, .user = user};
    int rc = !name     ? load_vaults (dfs, &vaults, err)
             : cluster ? vaults_refresh (&vaults, err)
                       : err->code;

    for (size_t i = 0; rc == 0 && i < vaults.n; i++) {
        const vault_t *vault = &vaults.all[i];
        each (
            &(vault_file_t){vault->path, vault->id, vault->generation, vault->pending},
            arg);
    }
    if (rc == 0 && vaults.damage.code < 0)
        rc = fail_from (err, DFS_ENOKEY, &vaults.damage);
    vaults_clear (&vaults);
    cluster_destroy (&cluster);
    free (user);
    free (config);
    return rc;
}

static int move_keys (dfs_t *dfs, const char *from, const char *to, dfs_error_t *err)
{
    char old[PATH_MAX_LEN + 1], new[PATH_MAX_LEN + 1];
    vaults_t vaults;
    int rc = load_vaults (dfs, &vaults, err), moved = 0;

    if (rc == 0 && vaults.n > 0 &&
        (rc = path_normalise (from, strlen (from), old, err)) >= 0 &&
        (rc = path_normalise (to, strlen (to), new, err)) >= 0)
        rc = old[1] && new[1] ? 0
                              : fail (err, DFS_EINVAL,
                                      "the root directory cannot be moved or replaced");
    for (size_t i = 0; rc == 0 && i < vaults.n && strcmp (old, new) != 0; i++) {
        vault_t *vault = &vaults.all[i];
        char *before = vault->path;
        if (!path_is_within (before, old))
            continue;
        vault->path = memory_printf ("%s%s", new, before + strlen (old));
        free (before);
        rc = strlen (vault->path) > PATH_MAX_LEN
                 ? fail (err, DFS_ENAMETOOLONG, "the new path of the vault is too long")
                 : vaults_save (&vaults, vault, err);
        if (rc == 0)
            rc = vaults_remove (&vaults, vault, err);
        moved++;
    }
    vaults_clear (&vaults);
    return rc < 0 ? rc : moved;
}

/* The preceding rename has cached any remote link on these paths. */
int dfs_vault_move (dfs_t *dfs, const char *from, const char *to, dfs_error_t *err)
{
    route_call_t old, new;

    route_begin (&old, dfs, from, false);
    route_begin (&new, dfs, to, false);
    int here = move_keys (dfs, from, to, err), there = 0;
    if (here >= 0 && old.dfs != dfs && old.dfs == new.dfs)
        there = move_keys (old.dfs, old.path, new.path, err);
    route_end (&old);
    route_end (&new);
    return there < 0 ? there : here + there;
}

static bool is_oldest (const vaults_t *vaults, const vault_t *vault)
{
    for (const vault_t *other = vaults->all; other < vaults->all + vaults->n; other++)
        if (other->id == vault->id && other->generation < vault->generation &&
            strcmp (other->path, vault->path) == 0)
            return false;
    return true;
}

int vault_files_change (dfs_t *dfs, const char *path, uint64_t id,
                        enum vault_change change, dfs_error_t *err)
{
    char normal[PATH_MAX_LEN + 1];
    vaults_t vaults;
    bool found = false;
    int rc = load_vaults (dfs, &vaults, err);

    if (rc == 0)
        rc = path_normalise (path, strlen (path), normal, err);
    for (size_t i = 0; rc >= 0 && i < vaults.n; i++) {
        vault_t *vault = &vaults.all[i];
        if (strcmp (vault->path, normal) != 0 || (id && vault->id != id))
            continue;
        /* A newer pending generation may never have reached the cluster. */
        if (change == VAULT_PROTECT && !is_oldest (&vaults, vault))
            continue;
        found = true;
        rc = change == VAULT_DELETE
                 ? vaults_remove (&vaults, vault, err)
                 : vaults_set_pending (&vaults, vault, change == VAULT_RELEASE, err);
    }
    vaults_clear (&vaults);
    return rc < 0 || found ? rc
                           : fail (err, DFS_ENOENT,
                                   "this machine has no key for a vault at this path");
}

int dfs_vault_forget (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    return vault_files_change (dfs, path, 0, VAULT_DELETE, err);
}
