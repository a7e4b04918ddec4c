/* SPDX-License-Identifier: MPL-2.0 */
/* Joins a cluster with an invitation: creates a key for this machine, registers the
 * key, and writes a cluster.cfg that uses it. The key is saved before it is registered,
 * so a retry after a lost reply uses the same key. The functions run in the calling
 * thread, and open their own handle. */
#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zmq.h>

#include "client/lib/access/invitation.h"
#include "client/lib/dfs_people.h"
#include "client/lib/session/client.h"
#include "common/config/zpl.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/auth/invitation.h"
#include "msgs/auth/keys.h"

/* The roles of two key files: the successor of a revoked key until the cluster has
 * accepted it, and the revoked key afterward. */
#define ROLE_JOINING "joining"
#define ROLE_REVOKED "revoked"

#define HEADING                                                                        \
    "#   Client configuration for a dfs cluster, written by dfs-client join."
#define CONFIG_MAX (1 << 20)

static char *join_path (const char *dir, const char *name)
{
    return memory_printf ("%s/%s", dir, name);
}

/* Works like mkdir -p, and gives only the owner access to new directories. */
static int make_path (const char *path, dfs_error_t *err)
{
    char *dir = memory_strdup (path);
    int rc = 0;

    for (char *p = dir + 1;; p++) {
        char c = *p;
        if (c && c != '/')
            continue;
        *p = 0;
        if (mkdir (dir, 0700) < 0 && errno != EEXIST)
            rc = fail_errno (err, "make directory %s", dir);
        *p = c;
        if (rc < 0 || !c)
            break;
    }
    free (dir);
    return rc;
}

/* Returns the text of a client's cluster.cfg, which the caller frees. KEYS_DIR is next
 * to that file. */
static char *format_config (const Dfs__Invitation *invitation, const char *keys_dir)
{
    char *text = NULL, id[33];
    size_t len;
    FILE *file = open_memstream (&text, &len);

    assert (file);
    digest_hex (invitation->cluster_id.data, 16, id);
    fprintf (file, HEADING "\n\ncluster\n    name = ");
    zpl_print (file, invitation->cluster);
    fprintf (file, "\n    id = %s\n    keys = %s\n    user = ", id,
             strrchr (keys_dir, '/') + 1);
    zpl_print (file, invitation->user);
    fprintf (file, "\n\nbrokers\n");
    for (size_t i = 0; i < invitation->n_brokers; i++)
        fprintf (file, "    %s\n        host = %s\n        port = %u\n",
                 invitation->brokers[i]->name, invitation->brokers[i]->host,
                 invitation->brokers[i]->port);
    fclose (file);
    return text;
}

static int save_broker_keys (const Dfs__Invitation *invitation, const char *keys_dir,
                             dfs_error_t *err)
{
    int rc = make_path (keys_dir, err);

    for (size_t i = 0; rc == 0 && i < invitation->n_brokers; i++)
        rc = keys_save_public (keys_dir, "broker", invitation->brokers[i]->name,
                               invitation->brokers[i]->key.data, err);
    return rc;
}

/* --- redeeming the invitation --- */

static int register_key (dfs_t *dfs, const uint8_t invitation[32],
                         const uint8_t key[32], dfs_error_t *err)
{
    char host[64] = "";

    gethostname (host, sizeof host - 1);
    return client_change (dfs,
                          OP (join, .invitation = DATA (invitation, 32),
                              .key = DATA (key, 32), .label = host[0] ? host : NULL),
                          err);
}

static void remove_config_dir (const char *dir, const Dfs__Invitation *invitation)
{
    char *keys_dir = join_path (dir, "keys"), *config = join_path (dir, "cluster.cfg");

    keys_forget (keys_dir, "user", invitation->user);
    for (size_t i = 0; i < invitation->n_brokers; i++)
        keys_forget (keys_dir, "broker", invitation->brokers[i]->name);
    unlink (config);
    rmdir (keys_dir);
    rmdir (dir);
    free (keys_dir);
    free (config);
}

/* Writes a configuration into DIR with which the user of INVITATION authenticates by
 * PAIR, and opens a handle with it. */
static dfs_t *configure_and_open (const Dfs__Invitation *invitation, const char *dir,
                                  const keypair_t *pair, dfs_error_t *err)
{
    char *keys_dir = join_path (dir, "keys"), *config = join_path (dir, "cluster.cfg");
    char *text = format_config (invitation, keys_dir);
    const dfs_options_t options = {.config = config, .user = invitation->user};
    int rc = save_broker_keys (invitation, keys_dir, err);

    if (rc == 0)
        rc = keys_save (keys_dir, "user", invitation->user, pair, err);
    if (rc == 0)
        rc = io_replace (config, text, strlen (text), 0600, err);
    dfs_t *dfs = rc == 0 ? dfs_open (&options, err) : NULL;
    free (keys_dir);
    free (config);
    free (text);
    return dfs;
}

/* Connects with the key of the invitation, and registers KEY for the user. DIR holds
 * the temporary configuration. */
static int redeem_invitation (const Dfs__Invitation *invitation, const char *dir,
                              const uint8_t key[32], dfs_error_t *err)
{
    keypair_t pair = {0};
    dfs_t *dfs = NULL;

    memcpy (pair.secret_key, invitation->secret.data, 32);
    keys_raw_to_text (pair.secret_key, pair.secret_text);
    int rc =
        zmq_curve_public (pair.public_text, pair.secret_text) == 0
            ? keys_text_to_raw (pair.public_text, pair.public_key)
            : fail (err, DFS_EINVAL, "the invitation token contains an invalid key");
    if (rc == 0 && !(dfs = configure_and_open (invitation, dir, &pair, err)))
        rc = err->code == DFS_EAUTH ? fail (err, DFS_EAUTH,
                                            "the invitation token is no longer valid: "
                                            "ask an administrator for a new one")
                                    : err->code;
    if (rc == 0)
        rc = register_key (dfs, pair.public_key, key, err);
    dfs_close (&dfs);
    explicit_bzero (&pair, sizeof pair);
    return rc;
}

int join_as_remote_user (const Dfs__Invitation *card, const char *config,
                         const char *user, const keypair_t *pair, char **name,
                         dfs_error_t *err)
{
    char *dir = memory_strndup (config, (size_t)(strrchr (config, '/') - config));
    Dfs__Invitation own = *card;

    own.user = memory_printf ("%s@%s", user, card->guests);
    int rc = keys_validate_guest (own.user, err);
    dfs_t *dfs = rc == 0 ? configure_and_open (&own, dir, pair, err) : NULL;
    if (rc == 0 && !dfs) {
        remove_config_dir (dir, &own);
        rc = err->code == DFS_EAUTH
                 ? fail (err, DFS_EAUTH,
                         "cluster %s rejected user %s: this invitation is only for "
                         "users of cluster %s, and a new user is accepted only after a "
                         "few seconds",
                         card->cluster, own.user, card->guests)
                 : err->code;
    }
    dfs_close (&dfs);
    free (dir);
    if (rc == 0)
        *name = own.user;
    else
        free (own.user);
    return rc;
}

/* --- the key and the configuration of this machine --- */

/* Reuses the key of an earlier attempt whose result is unknown, because the cluster may
 * have registered that key. Sets *MADE if the key is new. */
static int load_or_create_key (const char *keys_dir, const char *role, const char *user,
                               keypair_t *pair, bool *made, dfs_error_t *err)
{
    int rc = keys_load_secret (keys_dir, role, user, pair, err);

    if (rc != DFS_ENOENT)
        return rc;
    *made = true;
    if (keys_generate (pair) < 0)
        return fail (err, DFS_ESYS, "cannot generate a key pair");
    return keys_save (keys_dir, role, user, pair, err);
}

/* Returns 1 if the cluster rejects PAIR, else 0 or a negative code. DIR holds the
 * temporary configuration. */
static int is_rejected (const Dfs__Invitation *invitation, const char *dir,
                        const keypair_t *pair, dfs_error_t *err)
{
    dfs_t *dfs = configure_and_open (invitation, dir, pair, err);
    int rc = dfs ? 0 : err->code == DFS_EAUTH ? 1 : err->code;

    dfs_close (&dfs);
    return rc;
}

/* Registers a key for this machine, and saves it in KEYS_DIR. A key that the cluster
 * rejects is not registered again: it may have been revoked because it was copied. */
static int enroll (const Dfs__Invitation *invitation, const char *keys_dir,
                   const char *temp_dir, dfs_error_t *err)
{
    const char *user = invitation->user;
    keypair_t pair = {0};
    bool made = false;
    int rc = load_or_create_key (keys_dir, "user", user, &pair, &made, err);
    keypair_t old = pair;

    if (rc == 0 && !made)
        rc = is_rejected (invitation, temp_dir, &pair, err);
    const bool replaces = rc > 0;
    if (replaces)
        rc = load_or_create_key (keys_dir, ROLE_JOINING, user, &pair, &made, err);
    if (rc == 0)
        rc = redeem_invitation (invitation, temp_dir, pair.public_key, err);
    /* The cluster has refused the key, so it is useless. */
    if (made && (rc == DFS_EEXIST || rc == DFS_EPERM || rc == DFS_EAUTH))
        keys_forget (keys_dir, replaces ? ROLE_JOINING : "user", user);
    if (rc == 0 && replaces)
        rc = keys_save (keys_dir, ROLE_REVOKED, user, &old, err);
    if (rc == 0 && replaces)
        rc = keys_save (keys_dir, "user", user, &pair, err);
    if (rc == 0 && replaces)
        keys_forget (keys_dir, ROLE_JOINING, user);
    explicit_bzero (&pair, sizeof pair);
    explicit_bzero (&old, sizeof old);
    return rc;
}

static bool has_broker_keys (const char *path)
{
    DIR *dir = opendir (path);
    bool found = false;

    if (!dir)
        return errno != ENOENT;
    for (const struct dirent *entry; !found && (entry = readdir (dir));)
        found = strncmp (entry->d_name, "broker-", strlen ("broker-")) == 0;
    closedir (dir);
    return found;
}

/* Returns the keys directory for a new configuration in DIR, which the caller frees.
 * The files of two clusters have the same names, so they must not share a directory. */
static char *choose_keys_dir (const char *dir, const Dfs__Invitation *invitation)
{
    char *usual = join_path (dir, "keys"), name[sizeof "keys-" + 8] = "keys-";
    bool usable = !has_broker_keys (usual);
    keypair_t known;

    for (size_t i = 0; !usable && i < invitation->n_brokers; i++) {
        const Dfs__InvitedBroker *broker = invitation->brokers[i];
        usable = keys_load_public (usual, "broker", broker->name, &known, NULL) == 0 &&
                 memcmp (known.public_key, broker->key.data, 32) == 0;
    }
    if (usable)
        return usual;
    free (usual);
    digest_hex (invitation->cluster_id.data, 4, name + strlen (name));
    return join_path (dir, name);
}

/* Returns the text of CLUSTER's file if "join" has written it and can write it again,
 * or else NULL. The caller frees the text. */
static char *read_own_config (const cluster_t *cluster)
{
    char *beside = join_path (cluster->dir, basename (cluster->keys_dir));
    void *text = NULL;
    size_t len;
    const bool own = strcmp (beside, cluster->keys_dir) == 0 &&
                     io_slurp (cluster->path, CONFIG_MAX, &text, &len, NULL) == 0 &&
                     strstr (text, HEADING);

    free (beside);
    if (!own)
        free (text);
    return own ? text : NULL;
}

/* Checks that the cluster.cfg at PATH, if it exists, belongs to the cluster of
 * INVITATION, or to the one that it has replaced. In that case, *OUTDATED gets its
 * text. The keys directory stays, because it may have keys of vaults. The caller frees
 * *KEYS_DIR and *OUTDATED. */
static int check_existing_config (const char *path, const Dfs__Invitation *invitation,
                                  char **keys_dir, bool *exists, char **outdated,
                                  dfs_error_t *err)
{
    char *dir = memory_strdup (path);

    dir[strrchr (dir, '/') - dir] = 0;
    *exists = access (path, F_OK) == 0;
    cluster_t *cluster = *exists ? cluster_load_client (path, err) : NULL;
    int rc = *exists && !cluster ? err->code : 0;
    if (cluster && invitation_compare (invitation, cluster) == ISSUER_REBUILT)
        *outdated = read_own_config (cluster);
    if (cluster && invitation_compare (invitation, cluster) != ISSUER_SAME &&
        !*outdated)
        rc = fail (
            err, DFS_EEXIST,
            "%s configures a different cluster, %snamed '%s': rename the file "
            "if that cluster is gone, or give 'dfs-client join' another --config FILE",
            path, strcmp (cluster->name, invitation->cluster) ? "" : "also ",
            cluster->name);
    *keys_dir =
        cluster ? strdup (cluster->keys_dir) : choose_keys_dir (dir, invitation);
    cluster_destroy (&cluster);
    free (dir);
    return rc;
}

static int join (const Dfs__Invitation *invitation, const char *path, dfs_error_t *err)
{
    char *keys_dir = NULL, *temp_dir = NULL, *outdated = NULL;
    bool exists;
    int rc =
        check_existing_config (path, invitation, &keys_dir, &exists, &outdated, err);

    if (rc == 0)
        rc = exists ? make_path (keys_dir, err)
                    : save_broker_keys (invitation, keys_dir, err);
    if (rc == 0) {
        temp_dir = join_path (keys_dir, "join-XXXXXX");
        if (!mkdtemp (temp_dir))
            rc = fail_errno (err, "make directory %s", temp_dir);
    }
    if (rc == 0) {
        rc = enroll (invitation, keys_dir, temp_dir, err);
        remove_config_dir (temp_dir, invitation);
    }
    /* An outdated invitation must not replace the current keys of the brokers. */
    if (rc == 0 && exists)
        rc = save_broker_keys (invitation, keys_dir, err);
    if (rc == 0 && outdated) {
        char *copy = memory_printf ("%s.previous", path);
        rc = io_replace (copy, outdated, strlen (outdated), 0644, err);
        free (copy);
    }
    if (rc == 0 && (!exists || outdated)) {
        char *text = format_config (invitation, keys_dir);
        rc = io_replace (path, text, strlen (text), 0644, err);
        free (text);
    }
    free (keys_dir);
    free (outdated);
    free (temp_dir);
    return rc;
}

/* Returns the path of the configuration file, which the caller frees, or NULL. The path
 * is absolute, so it always has a directory part. */
static char *config_path (const char *config, dfs_error_t *err)
{
    const char *home = getenv ("HOME");
    char *path = NULL, *cwd;

    if (config && *config == '/')
        return strdup (config);
    if (config) {
        cwd = getcwd (NULL, 0);
        path = cwd ? join_path (cwd, config) : NULL;
        free (cwd);
    } else if (home && *home)
        path = join_path (home, ".config/dfs/cluster.cfg");
    if (!path)
        fail (err, DFS_ECONFIG,
              "cannot choose a location for cluster.cfg: $HOME is not set");
    return path;
}

int dfs_join (const char *text, const char *config, char **path, char **user,
              dfs_error_t *err)
{
    dfs_error_t local;

    err = err ? err : &local;
    Dfs__Invitation *invitation = invitation_decode (text, err);
    char *at = invitation ? config_path (config, err) : NULL;
    int rc =
        !at ? err->code
        : invitation->guests
            ? fail (err, DFS_EINVAL,
                    "this is a cluster invitation for the users of cluster %s, not an "
                    "invitation token: use it with 'dfs-client remote add INVITATION'",
                    invitation->guests)
            : join (invitation, at, err);
    if (rc == 0 && user)
        *user = strdup (invitation->user);
    if (rc == 0 && path)
        *path = strdup (at);
    free (at);
    invitation_free (invitation);
    return rc;
}
