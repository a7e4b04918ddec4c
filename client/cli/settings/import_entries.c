/* SPDX-License-Identifier: MPL-2.0 */
/* Imports the file of entries in batches, so that memory does not grow with its size.
 * The changes of a batch run concurrently, and name their files by inode. The file
 * lists each directory before its content, which is skipped if the cluster has
 * something else at that path. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/settings/job.h"
#include "client/lib/dfs_account.h"
#include "client/lib/dfs_people.h"
#include "msgs/public_grant.h"
#include "msgs/retention.h"

enum { BATCH = 128, LINE_SIZE = 64 * 1024 };

typedef const Dfs__Doc__Entry entry_t;

typedef struct reader {
    settings_job_t *job;
    void (*apply) (struct reader *self, entry_t *entry, const Dfs__Attr *attr);
    entry_t *batch[BATCH];
    ProtobufCBinaryData paths[BATCH];
    size_t n;
    char leaf[PATH_MAX_LEN + 1]; /* the last path that was no directory */
    uint64_t lines, missing, time_ns;
    dfs_t *author; /* acts as the access key KEY */
    const Dfs__User *key;
} reader_t;

/* --- owners, policies and locks --- */

typedef struct change {
    settings_job_t *job;
    const char *path;
    Dfs__OpSetattr set;
    Dfs__OpObjectLock lock, hold;
    bool refused; /* the retention exceeds the limit in cluster.cfg */
} change_t;

/* Runs in a thread of the library. A lock would forbid the change of the policy. */
static int send_change (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    change_t *change = arg;
    const Dfs__Op set = settings_op (&change->set), lock = settings_op (&change->lock),
                  hold = settings_op (&change->hold);
    int rc =
        change->set.owner || change->set.policy ? client_change (dfs, &set, err) : 0;

    if (rc == 0 && change->hold.hold)
        rc = client_change (dfs, &hold, err);
    if (rc == 0 && change->lock.mode)
        change->refused = (rc = client_change (dfs, &lock, err)) == DFS_EINVAL;
    return rc;
}

static void end_change (void *arg, int code, const dfs_error_t *err)
{
    const change_t *change = arg;

    change->job->lacks_locks |= change->refused;
    if (change->refused)
        settings_omit (change->job, change->path, err->text);
    else if (code < 0) {
        settings_enter (change->job, "", change->path);
        settings_fail (change->job, code, "%s", err->text);
    }
}

static void apply_entry (reader_t *self, entry_t *entry, const Dfs__Attr *attr)
{
    settings_job_t *job = self->job;
    const Dfs__ObjectLock *lock = entry->lock,
                          *old = attr->object ? attr->object->lock : NULL;
    const uint32_t policy = settings_policy_id (job, entry->policy);
    change_t *change = arena_need (job->arena, sizeof *change);

    *change = (change_t){
        job, entry->path,
        *MESSAGE (OpSetattr, op_setattr, WITH (path_base, attr->inode)),
        .lock = *MESSAGE (OpObjectLock, op_object_lock, .path = BYTES (entry->path))};
    change->hold = change->lock;
    if (entry->owner && (!attr->owner || strcmp (entry->owner, attr->owner) != 0))
        change->set.owner = entry->owner;
    message_tell (&change->set, policy, policy == attr->policy ? 0 : policy);
    if (entry->policy && policy != attr->policy)
        settings_warn_of_schedule (job, attr->policy, entry->policy);
    message_tell (&change->hold, hold, lock && lock->hold && !(old && old->hold));
    if (lock && lock->until_ns > self->time_ns &&
        (!old || lock->until_ns > old->until_ns)) {
        message_set (&change->lock, set_retention, true);
        message_set (&change->lock, mode, lock->mode);
        message_set (&change->lock, until_ns, lock->until_ns);
    }
    if (change->set.owner || change->set.policy || change->lock.mode ||
        change->hold.hold) {
        job->changes++;
        tool_start (job->dfs, send_change, change, end_change);
    }
}

/* --- public ACLs --- */

/* Returns false if the access key with this ID is missing or disabled. */
static bool become_author (reader_t *self, const char *id)
{
    dfs_options_t options = tool_options (tool_common.timeout_ms);
    dfs_credential_t credential;
    dfs_access_t access = {0};

    if (self->key && strcmp (self->key->access, id) == 0)
        return !self->key->disabled;
    dfs_close (&self->author);
    for (size_t cursor = 0; (self->key = map_next (self->job->principals, &cursor));)
        if (self->key->access && strcmp (self->key->access, id) == 0)
            break;
    if (!self->key || self->key->disabled)
        return false;
    options.config = tool_common.config;
    options.user = tool_common.user;
    SETTINGS_TRY (self->job,
                  dfs_access_lookup (self->job->dfs, id, &access, &credential, &why));
    SETTINGS_TRY (
        self->job,
        (self->author = dfs_open_as (&options, credential.identity, &why)) ? 0 : -1);
    explicit_bzero (&credential, sizeof credential);
    free (access.dir);
    return true;
}

/* Sets the attribute as a gateway does (doc/format/gateway.md). The brokers record the
 * author, so the value needs no valid HMAC. */
static void apply_acl (reader_t *self, entry_t *entry, const Dfs__Attr *attr)
{
    const Dfs__Doc__PublicAcl *acl = entry->public_acl;

    if (!acl)
        return;
    if (!become_author (self, acl->access_key)) {
        /* The ACL would have ended with an expired key in the old cluster too. */
        self->job->incomplete |= !self->key || !self->key->expired;
        tool_error (entry->path, "public ACL not imported: its access key is %s",
                    self->key ? "disabled" : "missing");
        return;
    }
    if (self->job->err.code)
        return;
    const char *name = entry->path + strlen (acl->bucket);
    char *value =
        settings_text (self->job, "%d %s %064d %s%s%s",
                       acl->permission == DFS__RIGHT__RIGHT_WRITE ? 2 : 1,
                       acl->access_key, 0, acl->bucket, *name ? "/" : "", name);
    char *last = strrchr (value, '/');
    if (strcmp (last + 1, OBJECT_PLAIN) == 0)
        last[0] = 0;
    else if (strcmp (last + 1, OBJECT_SLASH) == 0)
        last[1] = 0;
    dfs_error_t err = {0};
    const int rc = dfs_xattr_set (self->author, (dfs_at_t){attr->inode, ""},
                                  PUBLIC_ACL_XATTR, value, strlen (value), 0, &err);
    self->job->changes += rc == 0;
    self->job->incomplete |= rc < 0;
    if (rc == DFS_EPERM) /* an ACL outlives the write permission of its author */
        tool_error (entry->path, "public ACL not imported: %s", err.text);
    else if (rc < 0)
        settings_fail (self->job, rc, "%s", err.text);
}

/* --- the file --- */

static bool is_in_locked_bucket (const settings_job_t *job, const char *path)
{
    char above[PATH_MAX_LEN + 1], *slash;

    snprintf (above, sizeof above, "%s", path);
    while ((slash = strrchr (above, '/'))) {
        *slash = 0;
        const Dfs__Doc__Directory *dir =
            SETTINGS_FIND (job->wanted, directories, above);
        if (dir && dir->bucket)
            return dir->bucket->object_lock;
    }
    return false;
}

static void check_entry (settings_job_t *job, entry_t *entry)
{
    const Dfs__Doc__PublicAcl *acl = entry->public_acl;

    settings_check_path (job, entry->path);
    SETTINGS_NEED (job, users, entry->owner);
    SETTINGS_NEED (job, policies, entry->policy);
    SETTINGS_TRY (job, retention_check_lock (entry->lock, &why));
    if (entry->lock && (entry->lock->mode || entry->lock->hold) &&
        !is_in_locked_bucket (job, entry->path))
        settings_fail (job, DFS_EINVAL, "a lock needs a bucket with object lock");
    if (acl && (strlen (acl->bucket) < 2 || !path_is_within (entry->path, acl->bucket)))
        settings_fail (job, DFS_EINVAL, "the path is not in the bucket of its ACL");
    job->public_acls += acl != NULL;
}

static void read_batch (reader_t *self, FILE *file)
{
    settings_job_t *job = self->job;
    char line[LINE_SIZE];

    for (self->n = 0;
         !job->err.code && self->n < BATCH && fgets (line, sizeof line, file);) {
        if (!line[strspn (line, " \r\n")])
            continue;
        snprintf (job->place, sizeof job->place, "entries[%" PRIu64 "]", self->lines++);
        json_t *json = settings_parse (
            job, line + (strncmp (line, "\xef\xbb\xbf", 3) ? 0 : 3), self->lines);
        Dfs__Doc__Entry *entry =
            codec_decode (CODEC (job), json, &dfs__doc__entry__descriptor);
        json_decref (json);
        if (job->err.code)
            break;
        if (strlen (entry->path) > PATH_MAX_LEN) { /* dfs 0.5.0 exported such paths */
            self->missing += job->pass == PASS_APPLY;
            continue;
        }
        if (entry->owner && json_object_get (job->dropped, entry->owner))
            entry->owner = NULL;
        check_entry (job, entry);
        self->paths[self->n] = BYTES (entry->path);
        self->batch[self->n++] = entry;
    }
}

static void apply_batch (reader_t *self)
{
    settings_job_t *job = self->job;
    const Dfs__StatReply *reply = settings_ask (
        job, MESSAGE (Stat, stat, .n_paths = self->n, .paths = self->paths),
        &dfs__stat_reply__descriptor);

    if (self->apply == apply_entry)
        SETTINGS_TRY (job, dfs_cluster_time (job->dfs, &self->time_ns, &why));
    for (size_t i = 0; !job->err.code && i < self->n; i++) {
        const char *path = self->batch[i]->path;
        settings_enter (job, "", path);
        const Dfs__Attr *attr =
            *self->leaf && path_is_within (path, self->leaf)
                ? NULL
                : settings_found (job, i < reply->n_results ? reply->results[i] : NULL);
        self->missing += !attr;
        if (attr && attr->type != DFS__FILE_TYPE__FILE_DIRECTORY)
            snprintf (self->leaf, sizeof self->leaf, "%s", path);
        if (attr)
            self->apply (self, self->batch[i], attr);
    }
    tool_finish (job->dfs);
}

/* restic loses complete blobs of at least 512 KiB, and each failed read is slow. */
bool settings_skip_damage (FILE *file)
{
    off_t bad = ferror (file) && errno == EIO ? ftello (file) : -1;

    for (off_t step = 1 << 18; bad >= 0 && step >= 4096;)
        if (pread (fileno (file), &(char){0}, 1, bad + step) < 0 && errno == EIO)
            bad += step;
        else
            step /= 2;
    if (bad < 0 || fseeko (file, bad + 4096, SEEK_SET) < 0)
        return false;
    clearerr (file);
    for (int c = 0; c != '\n' && c != EOF;)
        c = getc (file);
    return !ferror (file) || settings_skip_damage (file);
}

static void read_entries (reader_t *self)
{
    settings_job_t *job = self->job;
    const size_t mark = arena_mark (job->arena);
    FILE *file = fopen (job->options->entries, "re");
    const bool usable = file && fseek (file, 0, SEEK_SET) == 0; /* it is read twice */
    bool damaged = job->options->partial && !file && errno == EIO;

    while (usable && !job->err.code && !feof (file) && !ferror (file)) {
        read_batch (self, file);
        damaged |= job->options->partial && settings_skip_damage (file);
        if (job->pass == PASS_APPLY && self->n > 0)
            apply_batch (self);
        arena_rewind (job->arena, mark);
    }
    settings_enter (job, "", job->options->entries);
    if (usable ? ferror (file) : !damaged)
        SETTINGS_TRY (job, fail_errno (&why, "cannot read it as a regular file"));
    job->lacks_locks |= damaged;
    if (damaged && job->pass == PASS_APPLY)
        settings_omit (job, job->place, "the settings in its damaged part");
    else if (!damaged && self->lines != job->wanted->entries)
        settings_fail (job, DFS_EINVAL,
                       "it has %" PRIu64 " entries, but the export wrote %" PRIu64,
                       self->lines, job->wanted->entries);
    if (file)
        fclose (file);
    dfs_close (&self->author);
}

void settings_import_entries (settings_job_t *self)
{
    reader_t reader = {.job = self, .apply = apply_entry};

    if (!self->options->entries) {
        if (self->wanted->entries && self->pass != PASS_CHECK)
            tool_error (NULL,
                        "not imported: the settings of files, which need --entries");
    } else if (self->pass == PASS_SHOW)
        tool_say ("would apply the settings of %" PRIu64 " entries\n",
                  self->wanted->entries);
    else
        read_entries (&reader);
    self->incomplete |= reader.missing && !self->options->allow_missing;
    if (reader.missing && !self->err.code)
        tool_error (NULL, "not imported: the settings of missing entries (%" PRIu64 ")",
                    reader.missing);
}

void settings_import_acls (settings_job_t *self)
{
    if (self->pass == PASS_APPLY && self->public_acls)
        read_entries (&(reader_t){.job = self, .apply = apply_acl});
}
