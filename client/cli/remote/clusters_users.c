/* SPDX-License-Identifier: MPL-2.0 */
/* A special mirror record for each admitted cluster tells dfs-link to synchronize its
 * users. */
#include "client/cli/remote/clusters_users.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/remote/clusters.h"
#include "client/cli/util/preview.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/link/mirror_record.h"
#include "client/link/remote_users.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/error.h"
#include "common/memory.h"
#include "msgs/config/cluster.h"

/* That user is an administrator, so its key would outlive the revocation of a person's
 * machine. A machine that has only joined therefore gets no key, and the invitation of
 * a new user expires at once. */
int clusters_users_add_link (dfs_t *dfs, dfs_error_t *err)
{
    char *config = clusters_config (NULL), *token = NULL;
    cluster_t *cluster = cluster_load_client (config, err);

    free (config);
    if (!cluster)
        return err->code;
    const dfs_user_options_t options = {
        .admin = true, .here = cluster->n_workers || cluster->n_links, .for_ns = 1};
    const dfs_options_t as = {.config = tool_common.config, .user = CLUSTER_LINK_USER};
    dfs_t *link_dfs = dfs_open (&as, NULL);
    int rc =
        link_dfs ? 0 : dfs_user_add (dfs, CLUSTER_LINK_USER, &options, &token, err);

    if (rc == DFS_EEXIST) /* the user has keys only on other machines */
        rc = options.here
                 ? dfs_user_invite (dfs, CLUSTER_LINK_USER, &options, &token, err)
                 : 0;
    dfs_close (&link_dfs);
    cluster_destroy (&cluster);
    free (token);
    /* In a cluster without authentication, dfs-link needs no user of its own. */
    return rc == DFS_EINVAL ? 0 : rc;
}

/* Returns the path of the record for the cluster NAME, which no directory can have. The
 * caller frees the result. */
static char *record_path (const char *name)
{
    return memory_printf ("*@%s", name);
}

/* Saves the record that makes dfs-link poll the other cluster for its users. */
static int save_record (dfs_t *dfs, const char *name, const char *path,
                        dfs_error_t *err)
{
    mirror_record_t tree = {0};
    char id[33];
    int rc = mirror_record_load (dfs, path, &tree, err);

    if (rc == DFS_ENOENT)
        rc = 0;
    if (rc == 0)
        rc = clusters_id (name, id, err);
    if (rc == 0) {
        mirror_record_set_text (&tree.path, path);
        mirror_record_set_text (&tree.cluster, name);
        mirror_record_set_text (&tree.source, "");
        mirror_record_set_text (&tree.id, id);
        tree.syncs_users = true;
        tree.time_ns = clock_wall ();
        rc = mirror_record_save (dfs, &tree, err);
    }
    mirror_record_clear (&tree);
    /* A conflict means that dfs-link has updated the record, so the record exists. */
    return rc == DFS_ECONFLICT ? 0 : rc;
}

int clusters_users_admit (const char *name)
{
    char *config = clusters_config (NULL), *path = record_path (name), *token = NULL;
    dfs_t *dfs = tool_open ();
    dfs_error_t err = {0};
    size_t n = 0;
    char id[33];
    mirror_record_t record = {0};
    int rc = mirror_record_load (dfs, path, &record, &err);

    if (rc == 0 || rc == DFS_ENOENT)
        rc = clusters_check_id (name, record.id, &err);
    mirror_record_clear (&record);
    if (rc == 0 && (rc = clusters_id (name, id, &err)) == 0 &&
        (rc = mirror_records_taken_from (dfs, name, id, &err)) > 0)
        rc = fail (&err, DFS_ECONFLICT,
                   "a primary here still needs the users of the lost cluster of this "
                   "name; fail back first, or run 'dfs-client mirror remove'");
    if (rc == 0)
        rc = remote_users_sync (dfs, config, name, &n, &err);
    if (rc == 0)
        rc = clusters_users_add_link (dfs, &err);
    if (rc == 0)
        rc = save_record (dfs, name, path, &err);
    if (rc == 0 && !(token = remote_user_invitation (dfs, name, &err)))
        rc = err.code;
    if (rc == 0) {
        tool_say (
            "%zu user%s of cluster %s can now authenticate here as NAME@%s, with the "
            "permissions granted to that name or to everyone. dfs-link keeps the list "
            "of users up to date. Each user must run this command once:\n",
            n, n == 1 ? "" : "s", name, name);
        printf ("dfs-client remote add %s\n", token);
    }
    int status = rc < 0 ? tool_fail (name, &err) : 0;
    dfs_close (&dfs);
    free (token);
    free (path);
    free (config);
    return status;
}

int clusters_users_revoke (const char *name)
{
    char *path = record_path (name);
    dfs_t *dfs = tool_open ();
    dfs_error_t err = {0};
    mirror_record_t tree = {0};
    int rc = mirror_record_load (dfs, path, &tree, &err);

    mirror_record_clear (&tree);
    const bool had_record = rc == 0;
    if (had_record)
        rc = mirror_record_remove (dfs, path, &err);
    /* An interrupted command may have left users without a record. */
    if (rc == 0 || rc == DFS_ENOENT)
        rc = remote_users_remove_all (dfs, name, &err);
    if (rc > 0)
        tool_error (name, "its users, groups and keys stay, because a primary here was "
                          "taken over from it; to remove them, run 'dfs-client mirror "
                          "remove' for that directory, and repeat this command");
    /* An ordinary user, or a cluster at format level 1, has not admitted any. */
    if (!had_record && (rc == DFS_EPERM || rc == DFS_EVERSION))
        rc = 0;
    int status = rc < 0 ? tool_fail (name, &err) : 0;
    dfs_close (&dfs);
    free (path);
    return status;
}

static int preview_user (const dfs_user_t *user, void *arg)
{
    const char *at = dfs_user_is_remote (user) ? strrchr (user->name, '@') : NULL;

    if (at && !user->removed && strcmp (at + 1, *(const char **)arg) == 0)
        preview_line ("revoke", user->name);
    return 0;
}

int clusters_users_preview (const char *name)
{
    dfs_t *dfs = tool_open ();
    mirror_records_t records = {0};
    dfs_error_t err = {0};
    int rc = mirror_records_load (dfs, &records, &err);

    for (size_t i = 0; i < records.n; i++) {
        const mirror_record_t *record = &records.all[i];
        if (!record->is_primary && !record->syncs_users &&
            strcmp (record->cluster, name) == 0)
            preview_line ("disconnect", record->path);
    }
    if (rc >= 0 && (rc = mirror_records_taken_from (dfs, name, "", &err)) == 0)
        rc = dfs_users (dfs, preview_user, &name, &err);
    mirror_records_clear (&records);
    dfs_close (&dfs);
    return rc < 0 && rc != DFS_EPERM ? tool_fail (name, &err) : 0;
}

/* --- joining as a remote user --- */

static int copy_own_name (const dfs_user_t *user, void *arg)
{
    if (dfs_user_is_self (user))
        *(char **)arg = memory_strdup (user->name);
    return 0;
}

char *clusters_users_own_name (dfs_t *dfs, dfs_error_t *err)
{
    char *name = NULL;

    if (dfs_users (dfs, copy_own_name, &name, err) == 0)
        return name ? name : memory_strdup (client_user (dfs));
    free (name);
    return NULL;
}

/* Returns the owned name that USER of CONFIG has now, or NULL if it is the same or
 * unknown. */
static char *find_new_name (const char *config, const char *user)
{
    const dfs_options_t options = {
        .config = config, .user = user, .timeout_ms = tool_common.timeout_ms};
    dfs_t *dfs = dfs_open (&options, &(dfs_error_t){0});
    char *name = dfs ? clusters_users_own_name (dfs, &(dfs_error_t){0}) : NULL;

    dfs_close (&dfs);
    if (name && strcmp (name, user) != 0)
        return name;
    free (name);
    return NULL;
}

int clusters_users_join (const Dfs__Invitation *card, const char *name)
{
    char *config = clusters_config (NULL), *path = clusters_config (name), *as = NULL;
    dfs_error_t err = {0};
    cluster_t *own = cluster_load_client (config, &err);
    const char *env = getenv ("DFS_USER");
    const char *user = tool_common.user ? tool_common.user
                       : env && *env    ? env
                       : own            ? own->user
                                        : "";
    keypair_t pair = {0};
    int rc = own ? 0 : err.code;

    if (rc == 0 && access (path, F_OK) == 0)
        rc = fail (&err, DFS_EEXIST, "cluster %s was already added on this machine",
                   name);
    if (rc == 0)
        rc = keys_load_secret (own->keys_dir, "user", user, &pair, &err);
    if (rc == 0)
        rc = join_as_remote_user (card, path, user, &pair, &as, &err);
    char *renamed = rc == DFS_EAUTH ? find_new_name (config, user) : NULL;
    if (renamed)
        rc = join_as_remote_user (card, path, renamed, &pair, &as, &err);
    free (renamed);
    explicit_bzero (&pair, sizeof pair);
    int status = rc < 0 ? tool_fail (NULL, &err) : 0;
    if (rc == 0)
        tool_say ("added cluster %s; your user name there is %s\n", name, as);
    cluster_destroy (&own);
    free (as);
    free (path);
    free (config);
    return status;
}
