/* SPDX-License-Identifier: MPL-2.0 */
/* Imports the settings of directories. The first step examines each listed directory
 * and its ancestors from the top, so that no path passes a symlink, and a directory has
 * its key and its policy before its children inherit them. */
#include <string.h>

#include "client/cli/settings/job.h"
#include "client/tool/output.h"
#include "common/hash/digest.h"
#include "common/rng.h"

typedef struct settings_directory {
    struct settings_directory *parent, *next; /* the list has children first */
    const Dfs__Doc__Directory *wanted, *now; /* they are the same for a mere ancestor */
    const Dfs__Attr *attr;                   /* NULL: it did not exist */
    ProtobufCBinaryData path;
    bool in_vault, in_bucket, enforced; /* these include the directory itself */
} directory_t;

enum { PERMISSIONS_MAX = 256 };

#define SHARE(dir, ...) MESSAGE (OpShare, op_share, .path = (dir)->path, __VA_ARGS__)

/* The copy of a bucket has no hard links, but the brokers cannot verify a large one. */
#define BUCKET(self, dir, ...)                                                         \
    MESSAGE (OpBucket, op_bucket, .path = (dir)->path,                                 \
             WITH (split_links, (self)->options->stage == SETTINGS_AFTER),             \
             __VA_ARGS__)

/* --- encryption --- */

static Dfs__DirKey *parse_vault (settings_job_t *self, const char *hex)
{
    const size_t size = strlen (hex) / 2;
    uint8_t *packed = arena_need (self->arena, size + 1);
    Dfs__DirKey *key =
        digest_unhex (hex, packed, size) < 0
            ? NULL
            : dfs__dir_key__unpack (arena_allocator (self->arena), size, packed);

    if (!key || !key->n_generations ||
        key->kind != DFS__DIR_KEY_KIND__DIR_KEY_END_TO_END)
        settings_fail (self, DFS_EINVAL, "vault_record is damaged");
    return key;
}

static void check_master_key (settings_job_t *self)
{
    const Dfs__MasterKeyReply *reply =
        settings_ask (self,
                      MESSAGE (MasterKey, master_key,
                               .step = DFS__MASTER_KEY_STEP__MASTER_KEY_STATUS),
                      &dfs__master_key_reply__descriptor);

    if (!reply->keys || !reply->keys->master)
        settings_fail (self, DFS_ENOKEY,
                       "it must be encrypted, but the cluster has no master key: run "
                       "'dfs-client admin encryption init'");
}

/* Creates a missing directory together with its key. */
static void encrypt_directory (settings_job_t *self, const directory_t *dir,
                               uint32_t mode)
{
    const char *vault = dir->wanted->vault_record;
    const Dfs__Below *below = dir->attr ? dir->attr->below : NULL;
    Dfs__DirKey *key = vault ? parse_vault (self, vault)
                             : MESSAGE (DirKey, dir_key, .id = rng_secret_u64 () | 1,
                                        .kind = DFS__DIR_KEY_KIND__DIR_KEY_MANAGED);

    if (dir->attr && dir->now->encryption) {
        if (dir->now->encryption != dir->wanted->encryption ||
            (vault && key && key->id != dir->attr->key_id))
            settings_fail (self, DFS_ECONFLICT,
                           "it exists with another encryption key");
        return;
    }
    if (below &&
        (below->files || below->directories || below->others || below->versions))
        settings_fail (self, DFS_ENOTEMPTY, "it must be encrypted, but has %s: %s",
                       dir->attr->key_id ? "content under another key" : "plaintext",
                       dir->parent ? "move the directory away"
                                   : "use a cluster from 'dfs-cluster init --encrypt'");
    const Dfs__Attr *above = dir->parent ? dir->parent->attr : NULL;
    if ((dir->parent && dir->parent->in_vault) ||
        (above && (above->bucket || above->tracked)))
        settings_fail (self, DFS_EINVAL,
                       "a directory in a vault or a bucket cannot get its own key");
    if (!vault && self->pass == PASS_CHECK)
        check_master_key (self);
    settings_change (self, "encrypt it",
                     MESSAGE (OpDirKey, op_dir_key, .path = dir->path, .key = key,
                              WITH (mode, mode),
                              .step = vault ? DFS__DIR_KEY_STEP__DIR_KEY_IMPORT
                                            : DFS__DIR_KEY_STEP__DIR_KEY_CREATE));
}

/* --- restrictions --- */

static void check_directory (settings_job_t *self, const directory_t *dir)
{
    const Dfs__Doc__Directory *wanted = dir->wanted;

    if (dir->attr && dir->attr->type != DFS__FILE_TYPE__FILE_DIRECTORY)
        settings_fail (self, DFS_ENOTDIR, "it is a %s, but must be a directory",
                       dir->attr->has_target ? "symlink" : "file");
    if (!dir->parent && (wanted->private_ || wanted->enforce_modes || wanted->bucket ||
                         wanted->public_))
        settings_fail (
            self, DFS_EINVAL,
            "the root cannot be private, public or a bucket, or enforce modes");
    if ((wanted->encryption == DFS__DOC__ENCRYPTION__ENCRYPTION_VAULT) !=
        (wanted->vault_record != NULL))
        settings_fail (self, DFS_EINVAL,
                       "a vault, and only a vault, needs vault_record");
    if (wanted->n_permissions > PERMISSIONS_MAX)
        settings_fail (self, DFS_EINVAL, "it has more than %d permissions",
                       PERMISSIONS_MAX);
    SETTINGS_NEED (self, policies, wanted->policy);
}

/* Returns the name that the cluster's account NAME has in the file. */
static char *listed_name (settings_job_t *self, char *name)
{
    const char *listed = json_string_value (json_object_get (self->renamed, name));

    return listed ? settings_text (self, "%s", listed) : name;
}

static void give_permission (settings_job_t *self, const directory_t *dir, char *name,
                             Dfs__Right right)
{
    settings_change (self,
                     settings_text (self, "give %s %s permission", name,
                                    right ? permission_names[right] : "no"),
                     SHARE (dir, .who = name, .has_right = right != 0, .right = right));
}

/* This step precedes the renames of accounts, so it uses the names of the cluster. */
static void lower_permissions (settings_job_t *self, const directory_t *dir)
{
    for (size_t i = 0; dir->wanted != dir->now && i < dir->now->n_permissions; i++) {
        const Dfs__Doc__Permission *now = dir->now->permissions[i],
                                   *wanted =
                                       SETTINGS_FIND (dir->wanted, permissions,
                                                      listed_name (self, now->name));
        const Dfs__Right right =
            wanted ? wanted->permission
                   : settings_kept_right (self, dir->wanted->path, now->name);

        if (now->permission > right)
            give_permission (self, dir, now->name, right);
    }
}

/* This step follows the renames, but DIR was read before them. */
static void raise_permissions (settings_job_t *self, const directory_t *dir)
{
    for (size_t i = 0; dir->wanted != dir->now && i < dir->wanted->n_permissions; i++) {
        const Dfs__Doc__Permission *wanted = dir->wanted->permissions[i];
        Dfs__Right right = 0;

        settings_need_holder (self, wanted->name);
        for (size_t k = 0; k < dir->now->n_permissions; k++)
            if (strcmp (listed_name (self, dir->now->permissions[k]->name),
                        wanted->name) == 0)
                right = dir->now->permissions[k]->permission;
        if (wanted->permission > right)
            give_permission (self, dir, wanted->name, wanted->permission);
    }
}

static void protect_directory (settings_job_t *self, const directory_t *dir)
{
    const Dfs__Doc__Directory *wanted = dir->wanted;
    const uint32_t policy = settings_policy_id (self, wanted->policy);
    /* The true mode arrives with the files, and may admit nobody. */
    const uint32_t mode = dir->enforced || wanted->private_ ? 0700 : 0755;

    if (wanted->encryption)
        encrypt_directory (self, dir, mode);
    else if (!dir->attr)
        settings_change (
            self, "create it",
            MESSAGE (OpMkdir, op_mkdir, .path = dir->path, WITH (mode, mode)));
    if (wanted->private_ && !dir->now->private_)
        settings_change (self, "make it private", SHARE (dir, WITH (closed, true)));
    if (wanted->enforce_modes && !dir->now->enforce_modes)
        settings_change (self, "enforce modes",
                         SHARE (dir, WITH (enforce_modes, true)));
    lower_permissions (self, dir);
    if (wanted->policy && dir->attr && dir->attr->policy != policy)
        settings_warn_of_schedule (self, dir->attr->policy, wanted->policy);
    if (wanted->policy && (!dir->attr || dir->attr->policy != policy))
        settings_change (
            self, "assign the policy",
            MESSAGE (OpSetattr, op_setattr, .path = dir->path, WITH (policy, policy)));
}

static directory_t *examine_directory (settings_job_t *self, directory_t *parent,
                                       const char *path)
{
    directory_t *dir = arena_need (self->arena, sizeof *dir);

    settings_enter (self, "", path);
    if (parent)
        *dir = *parent;
    dir->parent = parent;
    dir->next = self->directories;
    self->directories = dir;
    dir->path = BYTES (path);
    dir->attr = !parent || parent->attr ? settings_stat (self, path) : NULL;
    dir->now =
        settings_read_directory (self, path, dir->attr, parent ? parent->attr : NULL);
    if (!(dir->wanted = SETTINGS_FIND (self->wanted, directories, path)))
        dir->wanted = dir->now;
    dir->in_vault |= dir->wanted->vault_record || dir->now->vault_record;
    dir->in_bucket |= dir->wanted->bucket || dir->now->bucket;
    dir->enforced |= dir->wanted->enforce_modes || dir->now->enforce_modes;
    return dir;
}

void settings_import_protection (settings_job_t *self)
{
    directory_t *dir = NULL;

    self->directories = NULL;
    for (size_t i = 0; !self->err.code && i < self->wanted->n_directories; i++) {
        const char *path = self->wanted->directories[i]->path;
        if (strlen (path) > PATH_MAX_LEN) { /* dfs 0.5.0 exported such paths */
            if (self->pass != PASS_CHECK)
                settings_omit (self, path, "the path is too long");
            continue;
        }
        settings_enter (self, "", path);
        settings_check_path (self, path);
        while (dir && !path_is_within (path, dir->now->path))
            dir = dir->parent;
        while (!self->err.code && (!dir || path[dir->path.len])) {
            const char *end =
                dir ? strchrnul (path + dir->path.len + 1, '/') : path + 1;
            dir = examine_directory (
                self, dir, arena_dup (self->arena, path, (size_t)(end - path)));
            check_directory (self, dir);
            protect_directory (self, dir);
        }
    }
}

/* --- the steps after the files --- */

static void set_versioning (settings_job_t *self, const directory_t *dir)
{
    static const Dfs__BucketSettings none = DFS__BUCKET_SETTINGS__INIT;
    const Dfs__BucketSettings *wanted = dir->wanted->bucket;
    const Dfs__BucketSettings *now = dir->now->bucket ? dir->now->bucket : &none;

    if (dir->parent->in_bucket ||
        (now == &none && dir->attr && dir->attr->below && dir->attr->below->buckets))
        settings_fail (self, DFS_ECONFLICT, "buckets with settings cannot be nested");
    if (wanted->object_lock &&
        wanted->versioning != DFS__VERSIONING__VERSIONING_ENABLED)
        settings_fail (self, DFS_EINVAL, "object lock needs enabled versioning");
    if ((now->versioning && !wanted->versioning) ||
        now->object_lock > wanted->object_lock)
        settings_fail (self, DFS_ECONFLICT,
                       "versioning and object lock cannot be turned off");
    if (wanted->versioning != now->versioning ||
        wanted->object_lock != now->object_lock)
        settings_change (self,
                         wanted->object_lock ? "set object lock" : "set versioning",
                         BUCKET (self, dir, WITH (versioning, wanted->versioning),
                                 .has_object_lock = wanted->object_lock,
                                 .object_lock = wanted->object_lock));
    if (codec_differs (wanted->retention, now->retention))
        settings_offer (self, "set the default retention",
                        BUCKET (self, dir, WITH (object_lock, wanted->object_lock),
                                .retention = wanted->retention));
}

void settings_import_buckets (settings_job_t *self)
{
    for (const directory_t *dir = self->directories; dir; dir = dir->next) {
        settings_enter (self, "", dir->now->path);
        if (dir->wanted->bucket)
            set_versioning (self, dir);
        for (size_t i = 0; i < dir->wanted->n_attributes; i++) {
            const Dfs__Doc__Attribute *wanted = dir->wanted->attributes[i];
            Dfs__Xattr *xattr = MESSAGE (Xattr, xattr, .name = BYTES (wanted->name),
                                         WITH (value, wanted->value));
            if (!settings_is_attribute (wanted->name))
                settings_fail (self, DFS_EINVAL, "unknown attribute '%s'",
                               wanted->name);
            if (codec_differs (wanted,
                               SETTINGS_FIND (dir->now, attributes, wanted->name)))
                settings_change (self, "set an attribute",
                                 MESSAGE (OpSetattr, op_setattr, .path = dir->path,
                                          .n_xattrs = 1, .xattrs = &xattr));
        }
    }
}

void settings_import_dir_limits (settings_job_t *self)
{
    for (const directory_t *dir = self->directories; dir; dir = dir->next) {
        settings_enter (self, "", dir->now->path);
        const Dfs__Doc__Quota *quota = dir->wanted->quota;
        Dfs__Lifecycle *rules =
            dir->wanted->bucket ? dir->wanted->bucket->lifecycle : NULL;
        if (codec_differs (quota, dir->now->quota))
            settings_change (self, "set the quota",
                             MESSAGE (OpQuotaSet, op_quota_set, .path = dir->path,
                                      WITH (bytes, quota->bytes),
                                      WITH (files, quota->files)));
        if (rules && self->lacks_locks && dir->wanted->bucket->object_lock)
            settings_omit (self, dir->now->path,
                           "the lifecycle rules, because objects may lack their locks");
        else if (codec_differs (rules,
                                dir->now->bucket ? dir->now->bucket->lifecycle : NULL))
            settings_change (self, "set the lifecycle rules",
                             BUCKET (self, dir, .lifecycle = rules));
        Dfs__Notifications *notifications =
            dir->wanted->bucket ? dir->wanted->bucket->notifications : NULL;
        if (codec_differs (notifications,
                           dir->now->bucket ? dir->now->bucket->notifications : NULL))
            settings_offer (self, "set the notification rules",
                            BUCKET (self, dir, .notifications = notifications));
    }
}

/* The nearest of nested bucket policies counts, so the inner ones are set first. */
void settings_import_grants (settings_job_t *self)
{
    for (const directory_t *dir = self->directories; dir; dir = dir->next) {
        settings_enter (self, "", dir->now->path);
        const Dfs__Doc__Public *wanted = dir->wanted->public_;
        raise_permissions (self, dir);
        if (dir->now->public_)
            dir->now->public_->author = listed_name (self, dir->now->public_->author);
        if (!codec_differs (wanted, dir->now->public_))
            continue;
        SETTINGS_NEED (self, users, wanted->author);
        settings_change (self, "set the public grants",
                         MESSAGE (OpPublish, op_publish, .path = dir->path,
                                  .policy = wanted->policy, .author = wanted->author));
    }
}
