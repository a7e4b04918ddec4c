/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the current settings of a cluster in the form of the file. An export writes
 * them, and an import compares them with the wanted ones. */
#include <string.h>

#include "client/cli/settings/job.h"
#include "client/lib/dfs_people.h"
#include "common/hash/digest.h"
#include "msgs/auth/names.h"
#include "msgs/config/cluster.h"
#include "msgs/public_grant.h"

#define ADD(message, list, kind)                                                       \
    message_add (self->arena, message, list, message_new (self->arena, doc__##kind))

static Dfs__Doc__Quota *quota_of (settings_job_t *self, uint64_t bytes, uint64_t files)
{
    Dfs__Doc__Quota *quota = message_new (self->arena, doc__quota);

    message_tell (quota, bytes, bytes);
    message_tell (quota, files, files);
    return bytes || files ? quota : NULL;
}

/* --- policies --- */

char *settings_policy_name (settings_job_t *self, uint32_t id)
{
    for (size_t i = 0; i < self->policies->n_policies; i++)
        if (self->policies->policies[i]->id == id)
            return self->policies->policies[i]->name;
    settings_fail (self, DFS_ECONFLICT, "the policies have changed: try again");
    return NULL;
}

uint32_t settings_policy_id (settings_job_t *self, const char *name)
{
    for (size_t i = 0; name && i < self->policies->n_policies; i++)
        if (strcmp (self->policies->policies[i]->name, name) == 0)
            return self->policies->policies[i]->id;
    return 0;
}

static void describe_policy (settings_job_t *self, Dfs__Policy *from)
{
    Dfs__Doc__Policy *to = ADD (self->now, policies, policy);

    if (!from->name)
        from->name = settings_text (self, "default");
    to->name = from->name;
    to->replicas = from->replicas;
    to->min_replicas = from->min_replicas;
    to->chunk_size = from->chunk_size;
    if (from->variant_of) {
        to->variant_of = settings_policy_name (self, from->variant_of);
        return;
    }
    Dfs__PolicyStorage *storage = to->storage =
        from->storage ? from->storage : message_new (self->arena, policy_storage);
    storage->has_compress = storage->has_code_after_ns = true;
    storage->has_data_shards = storage->has_parity_shards = storage->data_shards != 0;
    storage->has_accepted_replicas = storage->accepted_replicas != 0;
    to->retention = message_new (self->arena, doc__retention);
    to->retention->history_ns = from->history_ns;
    to->retention->keep = from->keep;
    message_tell (to->retention, history_max_ns, from->history_max_ns);
    message_tell (to->retention, lock_ns, from->lock_ns);
}

/* --- users and groups --- */

bool settings_has_holder (const Dfs__Doc__Settings *all, const char *name)
{
    return strcmp (name, KEYS_EVERYONE) == 0 || SETTINGS_FIND (all, users, name) ||
           SETTINGS_FIND (all, groups, name);
}

char *settings_key_name (settings_job_t *self, const Dfs__User *key)
{
    const Dfs__User *owner = map_get (self->principals, key->owner);

    if (!key->owner)
        return key->name;
    return settings_text (self, "%s/%s", owner ? owner->name : "",
                          names_short (key->name));
}

/* Each cluster creates the users of its own services. */
static bool is_account (const Dfs__User *user)
{
    return user && !user->removed && !user->owner && !user->gateway &&
           strcmp (user->name, CLUSTER_LINK_USER) != 0;
}

static void describe_account (settings_job_t *self, const Dfs__User *from,
                              const Dfs__Below *usage)
{
    Dfs__Doc__Account *to = message_new (self->arena, doc__account);

    *to = *MESSAGE (Doc__Account, doc__account, .name = from->name,
                    .has_uid = from->has_uid, .uid = from->uid,
                    .has_gid = from->has_gid, .gid = from->gid,
                    .rate_limit = from->limit, .external = from->external);
    message_tell (to, admin, from->admin);
    message_tell (to, disabled, from->disabled);
    message_tell (to, blocked, from->external && from->disabled && !from->expired);
    message_tell (to, origin, from->origin);
    to->quota = usage ? quota_of (self, usage->quota_bytes, usage->quota_files) : NULL;
    for (size_t i = 0; i < from->n_members; i++) {
        const Dfs__User *member = map_get (self->principals, from->members[i]);
        if (is_account (member))
            message_add (self->arena, to, members, member->name);
    }
    codec_sort (CODEC (self), to);
    if (!from->group)
        message_add (self->arena, self->now, users, to);
    else if (to->n_members > 0 || to->external)
        message_add (self->arena, self->now, groups, to);
}

static void read_principals (settings_job_t *self)
{
    map_t *usages = map_new (0);
    const Dfs__UsersReply *page;
    const Dfs__User *user;
    uint32_t last = 0;

    map_destroy (&self->principals, NULL);
    self->principals = map_new (0);
    do {
        page = settings_ask (self, MESSAGE (Users, users, WITH (from, last)),
                             &dfs__users_reply__descriptor);
        for (size_t i = 0; i < page->n_users; i++)
            map_put (self->principals, last = page->users[i]->id, page->users[i]);
        for (size_t i = 0; i < page->n_usages; i++)
            map_put (usages, page->usages[i]->user, page->usages[i]->below);
    } while (page->more);
    if (!page->has_asker)
        settings_fail (self, DFS_EVERSION, "the brokers need dfs 0.5 or later");
    if ((user = map_get (self->principals, page->asker)) && user->admin)
        self->user = user->name;
    else
        settings_fail (self, DFS_EPERM, "only an administrator can do this");
    for (size_t cursor = 0; (user = map_next (self->principals, &cursor));)
        if (is_account (user))
            describe_account (self, user, map_get (usages, user->id));
        else if (user->owner && user->limit && !user->removed && !user->anonymous) {
            Dfs__Doc__KeyLimit *limit = ADD (self->now, key_limits, key_limit);
            limit->name = settings_key_name (self, user);
            limit->rate_limit = user->limit;
        }
    map_destroy (&usages, NULL);
}

static void read_file_servers (settings_job_t *self)
{
    const Dfs__ClusterStatusReply *status =
        settings_ask (self, message_new (self->arena, cluster_status),
                      &dfs__cluster_status_reply__descriptor);
    const Dfs__User *key;

    for (size_t i = 0; i < status->n_file_servers; i++) {
        Dfs__Doc__FileServer *to = ADD (self->now, file_servers, file_server);

        to->name = status->file_servers[i]->name;
        to->key = settings_text (self, "%s", "");
        for (size_t cursor = 0; (key = map_next (self->principals, &cursor));)
            if (!key->removed && strcmp (key->name, status->file_servers[i]->key) == 0)
                to->key = settings_key_name (self, key);
    }
}

void settings_read_cluster (settings_job_t *self)
{
    Dfs__Doc__Settings *now = self->now = message_new (self->arena, doc__settings);

    settings_enter (self, "", "");
    now->dfs_settings = SETTINGS_FORMAT;
    read_principals (self);
    read_file_servers (self);
    self->policies = settings_ask (
        self, MESSAGE (Admin, admin, .action = DFS__ADMIN_ACTION__ADMIN_POLICIES),
        &dfs__admin_reply__descriptor);
    for (size_t i = 0; i < self->policies->n_policies; i++)
        describe_policy (self, self->policies->policies[i]);
    codec_sort (CODEC (self), now);

    dfs_link_limits_t limits = {0};
    SETTINGS_TRY (self, dfs_link_limits (self->dfs, NULL, &limits, &why));
    now->links = message_new (self->arena, doc__links);
    now->links->lifetime_ns = limits.lifetime_ns;
    if (!limits.forbidden && settings_has_holder (now, limits.who))
        now->links->who = settings_text (self, "%s", limits.who);
}

/* --- directories --- */

/* The query names the inode, because the directory may have been renamed. */
static void read_grants (settings_job_t *self, uint64_t inode, Dfs__Doc__Directory *to)
{
    const Dfs__RightsReply *reply = settings_ask (
        self, MESSAGE (Rights, rights, WITH (path_base, inode), WITH (policy, true)),
        &dfs__rights_reply__descriptor);

    if (self->err.code == DFS_ESTALE)
        fail (&self->err, DFS_ECONFLICT, "%s: it was deleted meanwhile: try again",
              self->place);
    for (size_t i = 0; i < reply->n_rows; i++)
        if (settings_has_holder (self->now, reply->rows[i]->who)) {
            Dfs__Doc__Permission *row = ADD (to, permissions, permission);
            row->name = reply->rows[i]->who;
            row->permission = reply->rows[i]->right;
        }
    if (reply->policy && reply->publisher) {
        to->public_ = message_new (self->arena, doc__public);
        to->public_->author = reply->publisher;
        to->public_->policy = reply->policy;
    }
}

/* The brokers refuse to open a directory, but their reply names its key. */
static void read_key (settings_job_t *self, uint64_t id, Dfs__Doc__Directory *to)
{
    const Dfs__Opened *reply = settings_ask (
        self, MESSAGE (Open, open, .n_paths = 1, .paths = &BYTES (to->path)),
        &dfs__opened__descriptor);
    const Dfs__DirKey *key =
        reply->n_results && reply->results[0]->key ? reply->results[0]->key->key : NULL;

    if (!key || key->id != id)
        settings_fail (self, DFS_ECONFLICT, "cannot read the record of its key");
    else if (key->kind == DFS__DIR_KEY_KIND__DIR_KEY_MANAGED)
        message_set (to, encryption, DFS__DOC__ENCRYPTION__ENCRYPTION_MANAGED);
    else if (key->n_generations > 0) { /* a shredded vault has no readable content */
        const Dfs__DirKey *record =
            MESSAGE (DirKey, dir_key, .id = id, .kind = key->kind,
                     .n_generations = key->n_generations,
                     .generations = key->generations, WITH (compress, key->compress));
        const size_t size = dfs__dir_key__get_packed_size (record);
        uint8_t *packed = arena_need (self->arena, size);
        to->vault_record = arena_need (self->arena, 2 * size + 1);
        digest_hex (packed, dfs__dir_key__pack (record, packed), to->vault_record);
        message_set (to, encryption, DFS__DOC__ENCRYPTION__ENCRYPTION_VAULT);
    }
}

bool settings_is_attribute (const char *name)
{
    return strcmp (name, TAGS_XATTR) == 0 ||
           (strncmp (name, "setting.s3.", strlen ("setting.s3.")) == 0 &&
            strcmp (name, PUBLIC_ACL_XATTR) != 0);
}

Dfs__Doc__Directory *settings_read_directory (settings_job_t *self, const char *path,
                                              const Dfs__Attr *attr,
                                              const Dfs__Attr *parent)
{
    Dfs__Doc__Directory *to = message_new (self->arena, doc__directory);

    to->path = settings_text (self, "%s", path);
    if (!attr)
        return to;
    message_tell (to, private_, attr->closed);
    message_tell (to, enforce_modes, attr->enforce_modes);
    to->quota = quota_of (self, attr->quota_bytes, attr->quota_files);
    if (!parent || attr->policy != parent->policy)
        to->policy = settings_policy_name (self, attr->policy);
    if (attr->key_id && (!parent || attr->key_id != parent->key_id))
        read_key (self, attr->key_id, to);
    if (attr->shares_hash)
        read_grants (self, attr->inode, to);
    if (attr->tracked) {
        to->bucket = message_copy (self->arena, &attr->tracked->settings->base);
        if (to->bucket->lifecycle)
            to->bucket->lifecycle->has_day_ns = false;
    }
    for (size_t i = 0; i < attr->n_xattrs; i++) {
        const Dfs__Xattr *xattr = message_copy (self->arena, &attr->xattrs[i]->base);
        char *name = arena_dup (self->arena, xattr->name.data, xattr->name.len);
        if (settings_is_attribute (name)) {
            Dfs__Doc__Attribute *row = ADD (to, attributes, attribute);
            row->name = name;
            row->value = xattr->value;
        }
    }
    codec_sort (CODEC (self), to);
    return to;
}
