/* SPDX-License-Identifier: MPL-2.0 */
/* The old primary is marked as a mirror first, and then receives a record with the
 * fenced flag. */
#include "client/link/fence.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/dfs_fs.h"
#include "client/lib/dfs_past.h"
#include "client/lib/internal.h"
#include "client/link/check.h"
#include "client/link/principals.h"
#include "client/link/remote_clusters.h"
#include "client/link/settings.h"
#include "common/clock.h"
#include "common/error.h"
#include "common/hash/digest.h"
#include "common/log.h"
#include "common/memory.h"
#include "msgs/auth/keys.h"
#include "msgs/config/cluster.h"
#include "msgs/features.h"

int fence_demote (dfs_t *remote, mirror_record_t *old, const mirror_record_t *tree,
                  const char *config, uint64_t version, uint64_t incarnation,
                  dfs_error_t *err)
{
    cluster_t *own = cluster_load_client (config, err);
    char id[33];

    if (!own)
        return err->code;
    char *primary = memory_printf ("%s:%s", own->name, tree->path);
    const int rc = remote_path_set_primary (remote, tree->source, primary, err);
    digest_hex (own->id, 16, id);
    mirror_record_set_text (&old->path, tree->source);
    mirror_record_set_text (&old->cluster, own->name);
    mirror_record_set_text (&old->source, tree->path);
    mirror_record_set_text (&old->id, id);
    mirror_record_set_text (&old->error, NULL);
    old->is_primary = old->must_fence = old->rebuilt = old->went_back = false;
    old->seen_ns = old->omitted = old->inode = old->local_version = 0;
    old->max_inode = old->version_ns = old->removed = 0;
    old->demoted = true;
    old->closed = tree->closed;
    old->fenced = version == 0;
    old->kept = rc == 0 && old->fenced &&
                link_settings_keep (&(tree_root_t){remote, tree->source}, err) == 0;
    old->handed_over = version && !client_has_level (remote, FEATURE_STRICT_MIRRORS)
                           ? tree->version
                           : 0;
    old->version = version;
    old->incarnation = incarnation;
    old->time_ns = version ? clock_wall () : 0;
    cluster_destroy (&own);
    free (primary);
    return rc < 0 ? rc : mirror_record_save (remote, old, err);
}

static int record_result (mirror_record_t *record, void *arg, dfs_error_t *err)
{
    const char *message = arg;

    if (!record->must_fence)
        return fail (err, DFS_ENOENT,
                     "the former primary already knows about the takeover");
    record->must_fence = message != NULL;
    mirror_record_set_text (&record->error, message);
    return 0;
}

/* Fences the old primary and records the result. A negative result means that the
 * caller should try again later. */
static int fence (dfs_t *local, dfs_t *remote, const mirror_record_t *record,
                  const char *config, dfs_error_t *err)
{
    char message[256];
    mirror_record_t remote_record = {0};
    int rc = mirror_record_load (remote, record->source, &remote_record, err);

    if (rc == DFS_ENOENT || (rc == 0 && remote_record.is_primary)) /* no mirror */
        rc = fence_demote (remote, &remote_record, record, config, 0, 0, err);
    mirror_record_clear (&remote_record);
    if (rc == DFS_ENOENT) /* the directory no longer exists */
        rc = 0;
    if (rc < 0 && rc != DFS_EPERM)
        return rc;
    snprintf (message, sizeof message,
              "the former primary %.100s is reachable again and still accepts changes: "
              "no permission to make it read-only",
              record->cluster);
    if (rc == DFS_EPERM && record->error && strcmp (record->error, message) == 0)
        return rc;
    int recorded = mirror_record_update (local, record->path, record_result,
                                         rc < 0 ? message : NULL, err);
    return recorded < 0 ? recorded : rc;
}

void fence_old_primary (dfs_t *local, const mirror_record_t *record, const char *config)
{
    const dfs_options_t options = {0};
    dfs_error_t err = {0};

    if (remote_clusters_check_id (config, record->cluster, record->id, &err) < 0)
        return;
    dfs_t *remote = remote_clusters_open (config, record->cluster, &options, &err);
    char path[300];

    if (remote && fence (local, remote, record, config, &err) == 0)
        log_info ("old_home_knows", "path=%s cluster=%s",
                  log_quote (path, sizeof path, record->path), record->cluster);
    dfs_close (&remote);
}

/* A demotion changes RECORD before the other side accepts changes, so an outdated
 * result is not saved. After any failure, the next call tries again. */
void fence_check (dfs_t *local, dfs_t *remote, mirror_record_t *record,
                  const char *config)
{
    dfs_rights_t rights = {0};
    dfs_error_t err = {0};
    char message[300];

    if (!record->is_primary || record->must_fence || record->spread ||
        remote_clusters_check_id (config, record->cluster, record->id, &err) < 0)
        return;
    const int rc = dfs_rights (remote, record->source, NULL, &rights, NULL, NULL, &err);
    const bool both = rc == 0 && !rights.in_mirror;
    if ((rc < 0 && rc != DFS_ENOENT) || both == (record->error != NULL))
        return;
    snprintf (message, sizeof message,
              "cluster %.64s accepts changes to this tree too; run 'dfs-client mirror "
              "create --merge' in the cluster that is to become the mirror, or 'mirror "
              "remove' here to keep both",
              record->cluster);
    mirror_record_set_text (&record->error, both ? message : NULL);
    mirror_record_save (local, record, &err);
}

/* A dfs-link holds a write lock on its mirror. Other users may test only a read lock.
 */
bool fence_is_locked (dfs_t *dfs, const char *path)
{
    dfs_lock_t lock = {.type = DFS_LOCK_READ, .owner = 2, .flock = true};
    dfs_stat_t st = {0};
    const bool locked =
        dfs_stat (dfs, path, false, &st, NULL) == 0 &&
        dfs_lock (dfs, st.inode, &lock, false, true, NULL) == DFS_EINUSE;

    dfs_stat_clear (&st);
    return locked;
}

void fence_await_idle (dfs_t *dfs, const char *path)
{
    const uint64_t until = clock_mono () + FENCE_UNLOCK_TIMEOUT;

    while (fence_is_locked (dfs, path) && clock_mono () < until)
        usleep (100000);
}

/* Below FEATURE_STRICT_MIRRORS, the user who marks a mirror can still change it. At the
 * root, the caller needs that exemption for the records. */
int fence_block_writes (dfs_t *dfs, const char *config, const char *path,
                        const char *cluster, const char *source, dfs_error_t *err)
{
    const dfs_options_t options = {.config = config, .user = CLUSTER_LINK_USER};
    char *primary = memory_printf ("%s:%s", cluster, source);
    int rc = remote_path_set_primary (dfs, path, primary, err);
    dfs_t *link = rc == 0 && path[1] && !client_has_level (dfs, FEATURE_STRICT_MIRRORS)
                      ? dfs_open (&options, NULL)
                      : NULL;

    if (link) /* this machine may have no valid key of that user */
        remote_path_set_primary (link, path, primary, NULL);
    dfs_close (&link);
    free (primary);
    return rc;
}

void fence_unblock (dfs_t *dfs, const char *path)
{
    mirror_record_t record = {0};
    const int rc = mirror_record_load (dfs, path, &record, &(dfs_error_t){0});

    if (rc == DFS_ENOENT || (rc == 0 && record.is_primary))
        remote_path_set_primary (dfs, path, "", NULL);
    mirror_record_clear (&record);
}

/* --- a planned takeover below FEATURE_STRICT_MIRRORS --- */

static int end_handover (mirror_record_t *record, void *changed, dfs_error_t *err)
{
    (void)err;
    if (*(const bool *)changed && record->handed_over && !record->is_primary) {
        record->fenced = record->kept = true;
        record->version = record->incarnation = record->time_ns = 0;
    }
    record->handed_over = 0;
    return 0;
}

int fence_check_handover (dfs_t *local, const dfs_options_t *options,
                          const mirror_record_t *tree, dfs_error_t *err)
{
    dfs_t *then = dfs_open (options, err);

    if (!then)
        return err->code;
    dfs_read_at (then, tree->handed_over);
    int rc = link_differs (&(tree_root_t){local, tree->path},
                           &(tree_root_t){then, tree->path}, err);
    bool changed = rc != 0;
    if (rc >= 0 || rc == DFS_EPRUNED)
        rc = mirror_record_update (local, tree->path, end_handover, &changed, err);
    dfs_close (&then);
    return rc < 0 ? rc : changed;
}

/* --- a demotion by release 5 --- */

typedef struct demotion {
    tree_root_t tree;
    const char *cluster; /* the primary's name for this cluster */
    json_t *adopted, *ours, *theirs, *kept, *holders, *groups;
    int rc;
    dfs_error_t *err;
} demotion_t;

static bool is_adopted (const demotion_t *self, const char *who)
{
    char *name = memory_printf ("%s@%s", who, self->cluster);
    const bool found = json_object_get (self->adopted, name);

    free (name);
    return found;
}

/* Adds the local HOLDER of SHARE to the holders, if the takeover has copied it. The ID
 * -1 stands for a copy that the primary has removed since. */
static void pair_holder (demotion_t *self, const link_share_t *share,
                         const json_t *holder)
{
    const bool copied = is_adopted (self, share->who) ||
                        is_adopted (self, credentials_text (holder, "name"));
    json_int_t number = -1;
    json_t *entry;
    const char *key;
    char id[24];

    json_object_foreach (self->theirs, key, entry)
    {
        if (link_principal_is_from (entry, self->cluster) &&
            credentials_number (entry, "origin") == share->id) {
            number = credentials_number (entry, "number");
            if (copied && json_object_get (entry, "members"))
                json_object_set (self->groups, key, entry);
        }
    }
    snprintf (id, sizeof id, "%u", share->id);
    json_object_set_new (self->holders, id,
                         copied ? json_integer (number) : json_false ());
}

/* The primary may have made the directory private since its takeover, which ends the
 * permission of "everyone". Remote users get theirs back from the primary. */
static void keep_directory (const link_setting_t *setting, void *arg)
{
    demotion_t *self = arg;
    tree_entry_t dir = {0};
    char id[24];

    if (self->rc < 0 || !setting->n_shares)
        return;
    char *path = tree_join (self->tree.path, setting->path);
    json_t *shares = json_object (), *ids = json_object ();
    int rc = tree_stat (&self->tree, setting->path, 0, &dir, self->err);

    if (rc == 0 && dir.shares)
        rc = dir.is_private ? 1
                            : link_has_private_parent (self->tree.dfs, path, self->err);
    for (size_t i = 0; i < setting->n_shares; i++) {
        const link_share_t *share = &setting->shares[i];
        const json_t *holder = credentials_find (self->ours, share->id);

        if (strcmp (share->who, KEYS_EVERYONE) == 0
                ? rc != 0
                : !holder || json_object_get (holder, "origin"))
            continue;
        json_object_set_new (shares, share->who, json_integer (share->right));
        json_object_set_new (ids, share->who, json_integer (share->id));
        if (holder)
            pair_holder (self, share, holder);
    }
    snprintf (id, sizeof id, "%llx", (unsigned long long)dir.inode);
    json_object_set_new (self->kept, id,
                         json_pack ("{s:o, s:o}", "shares", shares, "ids", ids));
    self->rc = rc < 0 && rc != DFS_ENOENT && rc != DFS_ENOTDIR ? rc : 0;
    tree_entry_clear (&dir);
    free (path);
}

static int set_demoted (mirror_record_t *record, void *primary, dfs_error_t *err)
{
    (void)err;
    record->demoted = true;
    record->closed = ((const mirror_record_t *)primary)->closed;
    return 0;
}

/* The PRIMARY still has its record of the permissions that TREE had at the takeover. */
static int complete_demotion (dfs_t *local, dfs_t *remote, mirror_record_t *tree,
                              mirror_record_t *primary, dfs_error_t *err)
{
    demotion_t self = {{local, tree->path},      primary->cluster,
                       .kept = json_object (),   .holders = json_object (),
                       .groups = json_object (), .err = err};
    link_settings_t *base = link_settings_load (remote, tree->source, err);
    int rc =
        base ? link_record_load (remote, tree->source, LINK_ADOPTED, &self.adopted, err)
             : err->code;

    if (rc == 0 && (rc = link_principals_list (local, "/", &self.ours, err)) >= 0 &&
        (rc = link_principals_list (remote, tree->source, &self.theirs, err)) >= 0) {
        link_settings_each (base, keep_directory, &self);
        rc = self.rc;
    }
    if (rc == 0 && !json_object_get (self.adopted, LINK_HOLDERS)) {
        json_object_set (self.adopted, LINK_HOLDERS, self.holders);
        json_object_set (self.adopted, LINK_KEYS, self.groups);
        rc = link_record_save (remote, tree->source, LINK_ADOPTED, self.adopted, err);
    }
    json_object_set (self.kept, LINK_HOLDERS,
                     json_object_get (self.adopted, LINK_HOLDERS));
    if (rc == 0 &&
        (rc = link_record_save (local, tree->path, LINK_KEPT, self.kept, err)) == 0 &&
        (rc = mirror_record_update (local, tree->path, set_demoted, primary, err)) == 0)
        set_demoted (tree, primary, err);
    link_settings_destroy (&base);
    json_decref (self.adopted);
    json_decref (self.ours);
    json_decref (self.theirs);
    json_decref (self.kept);
    json_decref (self.holders);
    json_decref (self.groups);
    return rc;
}

bool fence_find_demotion (dfs_t *local, dfs_t *remote, mirror_record_t *tree,
                          const char *config)
{
    mirror_record_t primary = {0};
    dfs_rights_t rights = {0};
    dfs_error_t err = {0};
    cluster_t *own = cluster_load_client (config, &err);
    int rc = own ? mirror_record_load (remote, tree->source, &primary, &err) : err.code;
    char id[33] = "";

    if (own)
        digest_hex (own->id, 16, id);
    if (rc == 0 && primary.id && strcmp (primary.id, id) == 0 &&
        strcmp (primary.source, tree->path) == 0 &&
        (rc = dfs_rights (remote, tree->source, NULL, &rights, NULL, NULL, &err)) == 0)
        rc = primary.is_primary && !rights.in_mirror
                 ? complete_demotion (local, remote, tree, &primary, &err)
                 : DFS_EINUSE; /* the takeover has not finished */
    mirror_record_clear (&primary);
    cluster_destroy (&own);
    return rc == 0 || rc == DFS_ENOENT || rc == DFS_EPERM;
}
