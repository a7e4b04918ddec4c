/* SPDX-License-Identifier: MPL-2.0 */
/* Merges the changes of accounts and settings, which can only end access. */
#include "client/cli/remote/merge_access_private.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/link/revocations.h"
#include "client/tool/tool.h"
#include "common/memory.h"

/* --- the common state --- */

/* Adds the reverse of each pair of IDs in HOLDERS to REVERSED. */
static void reverse (json_t *holders, json_t *reversed)
{
    const json_t *other;
    const char *id;
    char key[24];

    json_object_foreach (holders, id, other)
    {
        snprintf (key, sizeof key, "%lld", json_integer_value (other));
        if (json_is_integer (other))
            json_object_set_new (reversed, key, json_integer (atoll (id)));
    }
}

/* After an early takeover, the common state is the one that my own takeover has
 * recorded. Their holders are saved, because my first round needs them too. */
static int load_own_base (merge_access_t *self, dfs_error_t *err)
{
    json_auto_t *own = NULL, *principals = NULL;
    int rc =
        link_record_load (self->mine.dfs, self->mine.path, LINK_ADOPTED, &own, err);
    json_t *holders = json_object_get (own, LINK_HOLDERS);

    if (rc < 0 || json_object_size (holders) == 0 ||
        (rc = credentials_list (self->mine.dfs, NULL, NULL, &principals, err)) < 0)
        return rc;
    if (!(self->base = link_settings_load (self->mine.dfs, self->mine.path, err)))
        return err->code;
    link_settings_translate (self->base, holders, principals);
    json_object_update_missing_new (self->adopted, json_pack ("{s:{}}", LINK_HOLDERS));
    json_object_del (self->adopted, LINK_UNNOTED);
    reverse (holders, json_object_get (self->adopted, LINK_HOLDERS));
    return self->dry_run ? 0
                         : link_record_save (self->theirs.dfs, self->theirs.path,
                                             LINK_ADOPTED, self->adopted, err);
}

int merge_load_base (merge_access_t *self, dfs_error_t *err)
{
    int rc = link_record_load (self->theirs.dfs, self->theirs.path, LINK_ADOPTED,
                               &self->adopted, err);

    if (rc == 0 && json_object_get (self->adopted, LINK_EARLY))
        rc = load_own_base (self, err);
    if (rc == 0 && !self->base &&
        !(self->base = link_settings_load (self->theirs.dfs, self->theirs.path, err)))
        rc = err->code;
    reverse (json_object_get (self->adopted, LINK_HOLDERS), self->holders);
    return rc;
}

/* --- revocations --- */

/* Names the changes between two lists of their principals. COPIES is my LINK_KEYS. */
static void report_revocations (const merge_access_t *self, json_t *before,
                                const json_t *after, json_t *copies)
{
    const json_t *entry;
    const char *id;

    json_object_foreach (before, id, entry)
    {
        const json_t *now = json_object_get (after, id);
        const char *name = credentials_text (entry, "name");

        if (json_equal (entry, now))
            continue;
        if (link_key_find (copies, entry))
            tool_say ("the key %s %s in the new primary, like its copy here\n", name,
                      json_object_get (now, "disabled") ? "is now disabled"
                                                        : "now expires earlier");
        else if (json_object_get (entry, "members") ||
                 (self->primary->id &&
                  link_principal_is_from (entry, self->primary->cluster)))
            tool_say ("removed %s%s in the new primary, as in this cluster\n",
                      now ? "members of " : "", name);
    }
}

int merge_revoke (const merge_access_t *self, dfs_error_t *err)
{
    const mirror_record_t *primary = self->primary;
    dfs_t *dfs = self->theirs.dfs;
    json_auto_t *adopted = NULL, *mine = NULL, *before = NULL, *after = NULL;
    int rc =
        link_record_load (self->mine.dfs, self->mine.path, LINK_ADOPTED, &adopted, err);
    json_t *copies = json_object_get (adopted, LINK_KEYS),
           *keys =
               copies || !primary->id ? copies : json_object_get (adopted, LINK_FORMER);
    /* After a restore, this cluster lacks accounts that nobody has revoked. */
    const bool complete =
        primary->id && primary->incarnation == dfs_inode_epoch (self->mine.dfs);

    if (rc < 0 || (!complete && !keys))
        return rc;
    if ((rc = credentials_list (self->mine.dfs, "/", NULL, &mine, err)) == 0 &&
        (rc = credentials_list (dfs, NULL, NULL, &before, err)) == 0 &&
        (!complete || (rc = link_principals_revoke (dfs, primary->cluster, primary->id,
                                                    mine, err)) >= 0) &&
        (rc = link_keys_limit (&self->theirs, &self->mine, mine, keys, !copies, 0,
                               err)) >= 0 &&
        (rc = link_members_limit (&self->theirs, copies, NULL, mine, primary->rebuilt,
                                  err)) == 0 &&
        (rc = credentials_list (dfs, NULL, NULL, &after, err)) == 0)
        report_revocations (self, before, after, keys);
    return rc == DFS_EVERSION ? 0 : rc;
}

/* --- the settings that a merge does not copy --- */

#define SHARE_KEY(id, path) memory_printf ("/%u/%s", (unsigned)(id), path)

void merge_note_setting (const link_setting_t *setting, void *my_paths)
{
    spool_put (my_paths, setting->path,
               &(tree_step_t){.to = {.is_private = setting->is_private,
                                     .enforces_modes = setting->enforces_modes,
                                     .quota_bytes = setting->quota_bytes,
                                     .quota_files = setting->quota_files},
                              .first = setting->public_grants.document});
    for (size_t i = 0; i < setting->n_shares; i++) {
        char *key = SHARE_KEY (setting->shares[i].id, setting->path);

        spool_put (my_paths, key, &(tree_step_t){.set = setting->shares[i].right});
        free (key);
    }
}

#define OMITTED(what) "not merged: the " what " %s/; set it again in the new primary\n"

typedef struct omissions {
    const spool_t *base;
    const char *was, *shown;
} omissions_t;

static int name_permission (const dfs_grant_t *grant, void *arg)
{
    const omissions_t *self = arg;
    char *key = SHARE_KEY (grant_holder_id (grant), self->was);
    tree_step_t then = {0};

    spool_get (self->base, key, &then);
    if (grant->right > then.set)
        tool_say (OMITTED ("permission of %s on"), grant->who, self->shown);
    tree_step_clear (&then);
    free (key);
    return 0;
}

int merge_name_omissions (merge_access_t *self, const tree_entry_t *my, const char *was)
{
    char *path = tree_join (self->mine.path, my->path), *shown = tool_shown (path);
    dfs_rights_t rights = {0};
    dfs_public_t policy = {0};
    tree_step_t then = {0};
    int rc = 0;

    spool_get (&self->my_paths, was, &then);
    if (my->quota_bytes != then.to.quota_bytes ||
        my->quota_files != then.to.quota_files)
        tool_say (OMITTED ("quota of"), shown);
    if (my->shares)
        rc = dfs_rights (self->mine.dfs, path, NULL, &rights, name_permission,
                         &(omissions_t){&self->my_paths, was, shown}, &self->err);
    if (rc == 0 && rights.is_public)
        rc = dfs_public_get (self->mine.dfs, path, &policy, &self->err);
    if (policy.document && (!then.first || strcmp (then.first, policy.document) != 0))
        tool_say (OMITTED ("bucket policy of"), shown);
    dfs_public_clear (&policy);
    tree_step_clear (&then);
    free (shown);
    free (path);
    return rc;
}
