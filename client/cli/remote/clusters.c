/* SPDX-License-Identifier: MPL-2.0 */
/* Issues and redeems cluster invitations (cards), and manages the files of known
 * clusters. */
#include "client/cli/remote/clusters.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/remote/clusters_users.h"
#include "client/cli/util/preview.h"
#include "client/cli/verbs.h"
#include "client/tool/token_input.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/link/remote_clusters.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/error.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/auth/invitation.h"
#include "msgs/auth/keys.h"
#include "msgs/config/cluster.h"
#include "msgs/path.h"

#define CARD_USER "clusters" /* the default user for other clusters */

/* --- opening --- */

/* Returns the path of this cluster's cluster.cfg. Exits if there is none. */
static char *own_config (void)
{
    dfs_error_t err = {0};
    char *path = cluster_find (tool_common.config, &err);

    if (!path)
        exit (tool_fail (NULL, &err));
    return path;
}

char *clusters_config (const char *name)
{
    char *own = own_config (), *path = name ? cluster_known (own, name) : NULL;

    if (!path)
        return own;
    free (own);
    return path;
}

char *clusters_own_name (void)
{
    dfs_error_t err = {0};
    char *path = own_config ();
    cluster_t *cluster = cluster_load_client (path, &err);

    free (path);
    if (!cluster)
        exit (tool_fail (NULL, &err));
    char *name = memory_strdup (cluster->name);
    cluster_destroy (&cluster);
    return name;
}

int clusters_id (const char *name, char id[33], dfs_error_t *err)
{
    char *path = clusters_config (name);
    cluster_t *cluster = cluster_load_client (path, err);

    free (path);
    if (!cluster)
        return err->code;
    digest_hex (cluster->id, 16, id);
    cluster_destroy (&cluster);
    return 0;
}

int clusters_check (const char *name, dfs_error_t *err)
{
    return clusters_check_id (name, NULL, err);
}

int clusters_check_id (const char *name, const char *id, dfs_error_t *err)
{
    char *config = own_config ();
    int rc = remote_clusters_check_id (config, name, id, err);

    free (config);
    return rc;
}

dfs_t *clusters_open (const char *name)
{
    const dfs_options_t options = tool_options (tool_common.timeout_ms);
    char *config = own_config ();
    dfs_error_t err = {0};
    dfs_t *dfs = remote_clusters_open (config, name, &options, &err);

    free (config);
    if (!dfs)
        exit (tool_fail (err.code == DFS_ENOENT ? NULL : name, &err));
    return dfs;
}

/* --- cluster invitations --- */

/* Fails unless the existing user NAME is an administrator, because a further invitation
 * does not promote a user. */
static int check_admin (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    dfs_rights_t rights = {0};
    int rc = dfs_rights (dfs, "/", name, &rights, NULL, NULL, err);

    return rc < 0 || rights.admin
               ? rc
               : fail (err, DFS_EEXIST,
                       "this user exists and is not an administrator; choose a new "
                       "name with 'remote invite --admin NAME'");
}

/* Fails if the existing user NAME has more access than --read or --write suggests. */
static int check_limited (dfs_t *dfs, const users_options_t *args, const char *name,
                          dfs_error_t *err)
{
    dfs_rights_t rights = {0};

    if (!args->read && !args->write)
        return 0;
    int rc = dfs_rights (dfs, "/", name, &rights, NULL, NULL, err);
    const enum dfs_right named =
        args->write && strcmp (args->write, "/") == 0 ? DFS_RIGHT_WRITE
        : args->read && strcmp (args->read, "/") == 0 ? DFS_RIGHT_READ
                                                      : DFS_RIGHT_NONE;
    if (rc < 0 || (!rights.admin && rights.right <= named))
        return rc;
    return fail (err, DFS_EEXIST,
                 "this user exists and has more access to the whole cluster than the "
                 "options grant; give a new NAME");
}

/* Creates an invitation for the user NAME, as whom another cluster authenticates. The
 * user is created if necessary. */
static int invite (dfs_t *dfs, const users_options_t *args, const char *name,
                   char **token, dfs_error_t *err)
{
    const dfs_user_options_t options = {.admin = args->admin, .for_ns = args->for_ns};
    int rc = dfs_user_add (dfs, name, &options, token, err);
    bool made = rc == 0;

    if (rc == DFS_EEXIST)
        rc = args->admin ? check_admin (dfs, name, err)
                         : check_limited (dfs, args, name, err);
    const char *read =
        args->read || args->write || args->admin || !made ? args->read : "/";
    if (rc == 0 && read)
        rc = dfs_share (dfs, read, name, DFS_RIGHT_READ, err);
    if (rc == 0 && args->write)
        rc = dfs_share (dfs, args->write, name, DFS_RIGHT_WRITE, err);
    if (rc == 0 && !made)
        rc = dfs_user_invite (dfs, name, &options, token, err);
    if (rc < 0 && made)
        dfs_user_remove (dfs, name, NULL);
    return rc;
}

int verb_remote_invite (tool_call_t *call)
{
    users_options_t *args = TOOL_ARGS (call, users_options_t);
    const char *name = call->n ? call->operands[0] : CARD_USER;

    users_resolve_paths (args);
    dfs_t *dfs = tool_open ();
    dfs_error_t err = {0};
    char *token = NULL;
    int status = 0;

    dfs_rights_t rights = {0};
    /* An administrator's invitation lets the other cluster take over. This cluster then
     * becomes a mirror, so it needs the user of dfs-link. */
    if (invite (dfs, args, name, &token, &err) < 0 ||
        dfs_rights (dfs, "/", name, &rights, NULL, NULL, &err) < 0 ||
        (rights.admin && clusters_users_add_link (dfs, &err) < 0))
        status = tool_fail (name, &err);
    else {
        if (tool_common.json)
            out_json (json_pack ("{s:o, s:b, s:s}", "name", out_text (name), "admin",
                                 rights.admin, "card", token));
        else
            printf ("%s\n", token);
        fflush (stdout);
        if (!tool_common.quiet)
            fprintf (stderr,
                     "This cluster invitation (card) is a secret and works once. On "
                     "the other cluster, run: dfs-client remote add INVITATION\nThat "
                     "cluster will authenticate as %s, %s.\n",
                     name,
                     rights.admin ? "an administrator of this cluster"
                                  : "a user with access only to the directories shared "
                                    "with that name");
    }
    free (token);
    dfs_close (&dfs);
    return status;
}

/* Returns the owned path of the file with the ID that NAME had at its removal. */
static char *former_id_path (const char *config, const char *name)
{
    char *dir = cluster_known (config, NULL);
    char *path = memory_printf ("%s/.%s.removed", dir, name);

    free (dir);
    return path;
}

static int save_former_id (const char *config, const char *name, dfs_error_t *err)
{
    char *known = cluster_known (config, name), *path = former_id_path (config, name);
    cluster_t *cluster = cluster_load_client (known, NULL);
    int rc =
        cluster ? io_replace (path, cluster->id, sizeof cluster->id, 0644, err) : 0;

    cluster_destroy (&cluster);
    free (known);
    free (path);
    return rc;
}

typedef struct link_search {
    const char *cluster;
    char *found; /* owned */
} link_search_t;

static int match_link (const char *rel, const dfs_stat_t *st, const tree_entry_t *extra,
                       void *arg)
{
    link_search_t *search = arg;
    const size_t len = strlen (search->cluster);

    if (!search->found && extra->remote_link && st->target &&
        strncmp (st->target, search->cluster, len) == 0 && st->target[len] == ':')
        search->found = tool_shown (rel);
    return search->found != NULL;
}

/* A remote link stores only a name, so the name must not pass to the cluster ID while a
 * link to an earlier cluster remains. Only such a change of clusters lists the tree. */
static int check_former_links (const char *config, const char *name,
                               const uint8_t id[16], dfs_error_t *err)
{
    char *path = former_id_path (config, name);
    link_search_t search = {.cluster = name};
    void *former = NULL;
    size_t len = 0;
    int rc = io_slurp (path, 64, &former, &len, err);

    if (rc == DFS_ENOENT)
        rc = 0;
    else if (rc == 0 && (len != 16 || memcmp (former, id, len) != 0)) {
        dfs_t *dfs = tool_open ();
        dfs_confine (dfs);
        rc = list_with_extra (dfs, "/", &(dfs_list_options_t){.recursive = true},
                              match_link, &search, err);
        dfs_close (&dfs);
    }
    if (search.found)
        rc = fail (
            err, DFS_EEXIST,
            "the remote link /%.200s was made for a different cluster named '%s': "
            "delete the link, or choose another name",
            search.found, name);
    free (search.found);
    free (former);
    free (path);
    return rc;
}

/* Checks that NAME is valid, that no different cluster has that name, and that this
 * cluster did not issue the invitation. */
static int check_name (const char *config, const char *name,
                       const Dfs__Invitation *invitation, dfs_error_t *err)
{
    char *path = cluster_known (config, name);
    cluster_t *own = cluster_load_client (config, err);
    cluster_t *existing =
        access (path, F_OK) == 0 ? cluster_load_client (path, NULL) : NULL;
    int rc = own ? 0 : err->code;

    if (rc == 0 && cluster_check_name (name, NULL) < 0)
        rc = fail (err, DFS_EINVAL,
                   "'%s' is not a valid cluster name for CLUSTER:PATH; choose another "
                   "name, as in 'remote add INVITATION office'",
                   name);
    if (rc == 0 && memcmp (own->id, invitation->cluster_id.data, 16) == 0)
        rc = fail (err, DFS_EINVAL,
                   "this cluster issued the invitation; add it on the other cluster");
    if (rc == 0 && existing &&
        memcmp (existing->id, invitation->cluster_id.data, 16) != 0)
        rc = fail (err, DFS_EEXIST,
                   "a different cluster is already named '%s' here; choose another "
                   "name, as in 'remote add INVITATION %s2', or, if that cluster was "
                   "rebuilt, first run 'remote remove %s'",
                   name, name, name);
    if (rc == 0 && !existing)
        rc = check_former_links (config, name, invitation->cluster_id.data, err);
    cluster_destroy (&own);
    cluster_destroy (&existing);
    free (path);
    return rc;
}

/* Removes the keys and directories that a failed join has left behind. */
static void remove_unused_keys (const char *path, const Dfs__Invitation *invitation)
{
    char *dir = path_above (path), *keys = NULL;

    keys = memory_printf ("%s/keys", dir);
    if (access (path, F_OK) != 0) {
        for (size_t i = 0; i < invitation->n_brokers; i++)
            keys_forget (keys, "broker", invitation->brokers[i]->name);
        rmdir (keys);
        rmdir (dir);
    }
    free (keys);
    free (dir);
}

/* An existing configuration keeps its user, whose permissions may differ. */
static void report_added (const char *name, const char *path, const char *user)
{
    char *selected = cluster_user (path);

    if (selected && strcmp (selected, user) != 0)
        tool_error (path,
                    "warning: cluster %s was already added, and programs still act "
                    "there as %s: to replace that user, change 'user' in this file to "
                    "%s, and revoke the old key",
                    name, selected, user);
    else
        tool_say (
            "added cluster %s; to copy from it, try: dfs-client cp -r %s:/docs /docs\n",
            name, name);
    free (selected);
}

static int add_card (const char *operand, const char *as, bool users)
{
    char *config = own_config (), *name = NULL, *path = NULL;
    dfs_error_t err = {0};
    int status = 0;
    const bool pasted = strstr (operand, "dfs1_") && access (operand, F_OK) != 0;
    char *text = pasted ? memory_strdup (operand) : token_input_read (operand, &err);
    Dfs__Invitation *invitation = text ? invitation_decode (text, &err) : NULL;

    if (invitation) {
        name = memory_strdup (as ? as : invitation->cluster);
        path = cluster_known (config, name);
    }
    bool good = invitation && check_name (config, name, invitation, &err) == 0;
    if (good && invitation->guests)
        status = clusters_users_join (invitation, name);
    else if (!good || dfs_join (text, path, NULL, NULL, &err) < 0) {
        status = tool_fail (pasted ? NULL : operand, &err);
        if (path)
            remove_unused_keys (path, invitation);
    } else
        report_added (name, path, invitation->user);
    if (users && status == 0)
        status = clusters_users_admit (name);
    token_input_free (text);
    invitation_free (invitation);
    free (config);
    free (name);
    free (path);
    return status;
}

typedef struct add_args {
    bool users;
} add_args_t;

const tool_option_t remote_add_options[] = {
    {0, "users", NULL,
     "let the users of that cluster authenticate here as USER@NAME; for a cluster that "
     "is already known, give its name as INVITATION",
     TOOL_FLAG (add_args_t, users)},
    {0},
};

/* The users of a known cluster can be admitted without an invitation. */
int verb_remote_add (tool_call_t *call)
{
    const add_args_t *args = TOOL_ARGS (call, add_args_t);
    const char *operand = call->operands[0], *as = call->operands[1];
    char *config = own_config ();
    bool known = args->users && remote_clusters_check (config, operand, NULL) == 0;

    free (config);
    return known ? clusters_users_admit (operand) : add_card (operand, as, args->users);
}

/* --- known clusters --- */

int verb_remote_list (tool_call_t *call)
{
    char *config = own_config (), **names = remote_clusters_names (config);
    json_t *array = json_array ();

    (void)call;
    for (char **name = names; *name; name++)
        if (tool_common.json)
            json_array_append_new (array,
                                   json_pack ("{s:o}", "name", out_text (*name)));
        else
            printf ("%s\n", *name);
    if (tool_common.json)
        out_json (array);
    else
        json_decref (array);
    remote_clusters_free_names (names);
    free (config);
    return 0;
}

/* Deletes the files of a known cluster: the keys of its brokers, this cluster's keys
 * for it, and its cluster.cfg. */
static int remove_files (const char *path, dfs_error_t *err)
{
    cluster_t *cluster = cluster_load_client (path, NULL);
    char *dir = path_above (path);

    if (cluster && path_is_within (cluster->keys_dir, dir)) {
        /* A later invitation may have added the key of another user. */
        DIR *keys = opendir (cluster->keys_dir);
        for (const char *name; keys && io_next_name (keys, &name, NULL) > 0;)
            if (strncmp (name, "user-", strlen ("user-")) == 0)
                unlinkat (dirfd (keys), name, 0);
        if (keys)
            closedir (keys);
        for (size_t i = 0; i < cluster->n_brokers; i++)
            keys_forget (cluster->keys_dir, "broker", cluster->brokers[i].name);
        rmdir (cluster->keys_dir);
    }
    int rc = unlink (path) < 0 ? fail_errno (err, "cannot delete %s", path) : 0;
    rmdir (dir);
    cluster_destroy (&cluster);
    free (dir);
    return rc;
}

int verb_remote_remove (tool_call_t *call)
{
    const tool_preview_t *args = TOOL_ARGS (call, tool_preview_t);
    const char *name = call->operands[0];
    char *config = own_config (), *path = cluster_known (config, name);
    char *former = former_id_path (config, name);
    dfs_error_t err = {0};
    int status = 0;

    if (remote_clusters_check (config, name, &err) < 0) /* users may have stayed */
        status = access (former, F_OK) != 0 ? tool_fail (NULL, &err)
                 : args->dry_run            ? clusters_users_preview (name)
                                            : clusters_users_revoke (name);
    else if (args->dry_run) {
        char *dir = path_above (path);
        preview_line ("delete -r", dir);
        free (dir);
        status = clusters_users_preview (name);
    } else if ((status = clusters_users_revoke (name)) == 0 &&
               (save_former_id (config, name, &err) < 0 ||
                remove_files (path, &err) < 0))
        status = tool_fail (NULL, &err);
    else if (status == 0) {
        tool_say (
            "removed cluster %s; to revoke the key that was used there, run "
            "'dfs-client admin user remove' or 'admin user revoke' on that cluster\n",
            name);
    }
    free (former);
    free (path);
    free (config);
    return status;
}
