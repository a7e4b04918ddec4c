/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the tables `bucket` and `alias`, the labels in tracked buckets, and the
 * structure of the version trees (versions/version.h). The checks run on the thread of
 * the offline fsck and change nothing. */
#include <inttypes.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/fsck/fsck_checks.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/versions/version.h"
#include "msgs/path.h"

static Dfs__RecInode *find_inode (fsck_t *f, uint64_t id)
{
    Dfs__RecInode *rec;

    return inode_read (&f->view, f->scratch, id, &rec, NULL) > 0 ? rec : NULL;
}

static bool is_directory (const Dfs__RecInode *rec)
{
    return rec && rec->type == DFS__FILE_TYPE__FILE_DIRECTORY;
}

static void inode_fault (fsck_t *f, uint64_t id, const char *text)
{
    fsck_fault (f, "inode %" PRIu64 ": %s", id, text);
}

/* --- buckets --- */

static bool has_job (fsck_t *f, uint64_t id, Dfs__JobKind kind, uint64_t bucket)
{
    uint8_t key[KEY_MAX];
    Dfs__RecJob *job;

    return table_read (&f->view, T_JOB, key, key_id (key, id),
                       &dfs__rec_job__descriptor, f->scratch, &job, NULL) > 0 &&
           job->kind == kind && job->to_base == bucket;
}

static const char *find_bucket_fault (fsck_t *f, uint64_t id, const Dfs__RecBucket *row)
{
    const Dfs__RecInode *dir = find_inode (f, id);
    const Dfs__RecInode *root = find_inode (f, row->version_tree);
    tracked_t outer;

    if (!is_directory (dir) || dir->hidden)
        return "its directory is missing";
    if (bucket_find (&f->view, f->scratch, dir->parent, &outer, NULL) > 0)
        return "it lies inside another bucket";
    if (!row->version_tree != !row->settings->versioning)
        return "its version tree does not match its state of versioning";
    if (row->version_tree &&
        (!is_directory (root) || !root->hidden || root->parent != id ||
         dir->version_tree != row->version_tree))
        return "the root of its version tree is missing or belongs elsewhere";
    if (row->label_job && !has_job (f, row->label_job, DFS__JOB_KIND__JOB_LABEL, id))
        return "its labeling job is missing";
    return NULL;
}

static void check_bucket (fsck_t *f, const uint8_t *key, size_t len, void *rec)
{
    const Dfs__RecBucket *row = rec;
    uint8_t root[KEY_MAX];

    if (len != 8) {
        fsck_fault (f, "bucket: a key has an invalid length of %zu bytes", len);
        return;
    }
    arena_reset (f->scratch);
    const char *fault = find_bucket_fault (f, get_be64 (key), row);
    if (fault)
        fsck_fault (f, "bucket %" PRIu64 ": %s", get_be64 (key), fault);
    if (row->version_tree)
        tally_add (f->map, TALLY_DETACHED, root, key_id (root, row->version_tree), 1);
}

int fsck_buckets (fsck_t *f)
{
    return fsck_each (f, T_BUCKET, &dfs__rec_bucket__descriptor, check_bucket);
}

/* --- names --- */

static bool has_name (const Dfs__RecInode *rec, const place_t *at)
{
    return rec->name.len == at->name_len &&
           memcmp (rec->name.data, at->name, at->name_len) == 0;
}

/* Returns true if the labeling job has passed over DIR because its path is too long. */
static bool is_too_deep (fsck_t *f, uint64_t id, const Dfs__RecInode *dir,
                         const tracked_t *bucket)
{
    version_key_t key;

    return id != bucket->dir &&
           (!dir->bucket ||
            version_key_of_inode (&f->view, f->scratch, id, &key, NULL) <= 0 ||
            key.len >= PATH_MAX_LEN);
}

static void check_label (fsck_t *f, const place_t *at, const Dfs__RecInode *dir,
                         const Dfs__RecInode *rec)
{
    tracked_t bucket;

    if (bucket_find (&f->view, f->scratch, at->parent, &bucket, NULL) < 0)
        return;
    if ((rec->has_number || rec->marker || rec->lock) && !bucket_is_versioned (&bucket))
        inode_fault (f, at->inode, "it is a version, but not in a versioned bucket");
    if (!bucket.dir || bucket.rec->label_job ||
        (rec->bucket == bucket.dir && has_name (rec, at) && rec->nlink == 1))
        return;
    if (!is_too_deep (f, at->parent, dir, &bucket))
        inode_fault (f, at->inode, "its label does not match its name in the bucket");
}

static void check_alias (fsck_t *f, const place_t *at, const Dfs__RecInode *rec)
{
    const ProtobufCBinaryData alias = version_alias (rec);
    uint8_t key[KEY_MAX];
    const void *value;
    size_t len;

    if (alias.len == 0)
        return;
    f->counted_aliases++;
    if (!version_id_is_valid (alias.data, alias.len) ||
        table_fetch (&f->view, T_ALIAS, key,
                     key_dentry (key, at->parent, alias.data, alias.len), &value, &len,
                     NULL) <= 0 ||
        len != 8 || get_be64 (value) != version_number (rec))
        inode_fault (f, at->inode, "the table `alias` lacks the ID of this version");
}

/* Compares the newest version in the hidden directory DIR with the current file. */
static void check_newest (fsck_t *f, uint64_t dir)
{
    version_t newest, current;
    version_key_t key;

    if (version_older (&f->view, f->scratch, dir, UINT64_MAX, &newest, NULL) <= 0 ||
        version_key_of_inode (&f->view, f->scratch, newest.inode, &key, NULL) <= 0)
        return;
    const int rc = version_current (&f->view, f->scratch, &key, &current, NULL);
    if (rc == 0 && !newest.rec->marker)
        inode_fault (f, newest.inode, "the newest version of its key is not current");
    if (rc > 0 && version_number (current.rec) <= version_number (newest.rec))
        inode_fault (f, current.inode, "its key has a newer version");
}

static void check_hidden (fsck_t *f, const place_t *at, const Dfs__RecInode *dir,
                          const Dfs__RecInode *rec)
{
    uint64_t number;

    if (!rec->bucket || rec->bucket != dir->bucket || rec->nlink != 1)
        inode_fault (f, at->inode, "it does not belong to the bucket of its directory");
    else if (is_directory (rec)) {
        if (!has_name (rec, at))
            inode_fault (f, at->inode, "its label does not match its name");
        if (dentry_none (&f->view, at->inode, NULL) > 0)
            inode_fault (f, at->inode, "a directory of a version tree is empty");
        check_newest (f, at->inode);
    } else if (rec->type != DFS__FILE_TYPE__FILE_REGULAR ||
               !version_name_parse (at->name, at->name_len, &number) ||
               number != version_number (rec))
        inode_fault (f, at->inode, "its name does not match its version number");
    else if (rec->draft || (rec->marker && (rec->size || rec->lock)))
        inode_fault (f, at->inode,
                     "it is a noncurrent draft, or a marker with content or a lock");
    else
        check_alias (f, at, rec);
}

static void check_name (fsck_t *f, const uint8_t *key, size_t len, void *value)
{
    const Dfs__RecDentry *dentry = value;

    if (len <= 8)
        return;
    arena_reset (f->scratch);
    const place_t at = {get_be64 (key), (const char *)key + 8, len - 8,
                        .inode = dentry->inode};
    const Dfs__RecInode *dir = find_inode (f, at.parent),
                        *rec = find_inode (f, at.inode);
    if (!dir || !rec)
        return; /* another check reports that */
    if (dir->hidden != rec->hidden)
        inode_fault (f, at.inode, "either it or its directory is in a version tree");
    else if (rec->hidden)
        check_hidden (f, &at, dir, rec);
    else
        check_label (f, &at, dir, rec);
}

int fsck_versions (fsck_t *f)
{
    const int rc =
        table_size (&f->view, T_BUCKET) > 0
            ? fsck_each (f, T_DENTRY, &dfs__rec_dentry__descriptor, check_name)
            : 0;

    if (rc == 0 && f->counted_aliases != table_size (&f->view, T_ALIAS))
        fsck_fault (f, "alias: %zu IDs recorded, but %" PRIu64 " found",
                    table_size (&f->view, T_ALIAS), f->counted_aliases);
    return rc;
}
