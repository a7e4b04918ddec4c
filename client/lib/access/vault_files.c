/* SPDX-License-Identifier: MPL-2.0 */
/* Lists, moves and deletes the key files of vaults (dfs_encryption.h). These calls run
 * in the calling thread, and do not contact the cluster. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_encryption.h"
#include "client/lib/keys/dirkeys.h"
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

int dfs_vault_move (dfs_t *dfs, const char *from, const char *to, dfs_error_t *err)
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

int dfs_vault_forget (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    char normal[PATH_MAX_LEN + 1];
    vaults_t vaults;
    bool found = false;
    int rc = load_vaults (dfs, &vaults, err);

    if (rc == 0)
        rc = path_normalise (path, strlen (path), normal, err);
    for (size_t i = 0; rc >= 0 && i < vaults.n; i++)
        if (strcmp (vaults.all[i].path, normal) == 0) {
            rc = vaults_remove (&vaults, &vaults.all[i], err);
            found = true;
        }
    vaults_clear (&vaults);
    return rc < 0 || found ? rc
                           : fail (err, DFS_ENOENT,
                                   "this machine has no key for a vault at this path");
}
