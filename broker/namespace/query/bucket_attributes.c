/* SPDX-License-Identifier: MPL-2.0 */
/* Derives the bucket of an inode from its record where possible, so that the files
 * outside of tracked buckets need no further lookup. */
#include "broker/namespace/query/bucket_attributes.h"

#include "broker/namespace/db/tables.h"
#include "broker/namespace/versions/version.h"
#include "common/units.h"
#include "msgs/transport/envelope.h"

/* Sets attr->tracked if DIR is a tracked bucket. */
static int add_settings (view_t *view, arena_t *arena, uint64_t dir, Dfs__Attr *attr,
                         dfs_error_t *err)
{
    tracked_t bucket;
    const int rc = bucket_read (view, arena, dir, &bucket, err);

    if (rc <= 0)
        return rc;
    if (!(attr->tracked = arena_alloc (arena, sizeof *attr->tracked)))
        return refuse (err, DFS_ENOMEM);
    dfs__bucket_info__init (attr->tracked);
    attr->tracked->inode = dir;
    attr->tracked->settings = bucket.rec->settings;
    message_tell (attr->tracked, version, bucket.rec->version);
    message_tell (attr->tracked, labeling, bucket.rec->label_job != 0);
    return 0;
}

static int add_version (arena_t *arena, const Dfs__RecInode *rec, Dfs__Attr *attr,
                        dfs_error_t *err)
{
    Dfs__ObjectVersion *version = attr->object = version_describe (arena, rec);

    if (!version || (rec->lock && !(version->lock = arena_dup (arena, rec->lock,
                                                               sizeof *rec->lock))))
        return refuse (err, DFS_ENOMEM);
    if (version->lock) {
        version->lock->base.n_unknown_fields = 0;
        version->lock->base.unknown_fields = NULL;
    }
    message_tell (version, latest, !rec->hidden);
    return 0;
}

/* Sets attr->bucket for an inode without a version number. Such an inode may still lack
 * its label, or may have kept it after its bucket lost all settings. */
static int find_bucket (view_t *view, const Dfs__RecInode *rec, Dfs__Attr *attr,
                        bool *versioned, dfs_error_t *err)
{
    if (!rec->bucket && (view->at || table_size (view, T_JOB) == 0))
        return 0;
    arena_t *scratch = arena_new (64 * MIB);
    tracked_t bucket;
    const int rc = view->at ? bucket_read (view, scratch, rec->bucket, &bucket, err)
                            : bucket_find (view, scratch, rec->parent, &bucket, err);
    message_tell (attr, bucket, bucket.dir);
    *versioned = bucket_is_versioned (&bucket);
    arena_destroy (&scratch);
    return rc < 0 ? rc : 0;
}

int bucket_attributes_add (view_t *view, arena_t *arena, const Dfs__RecInode *rec,
                           Dfs__Attr *attr, dfs_error_t *err)
{
    bool versioned = rec->has_number || rec->hidden;
    int rc = 0;

    if (table_size (view, T_BUCKET) == 0)
        return 0;
    if (versioned)
        message_tell (attr, bucket, rec->bucket);
    else
        rc = find_bucket (view, rec, attr, &versioned, err);
    if (rc == 0 && rec->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        return add_settings (view, arena, attr->inode, attr, err);
    return rc == 0 && versioned && rec->type == DFS__FILE_TYPE__FILE_REGULAR
               ? add_version (arena, rec, attr, err)
               : rc;
}

int bucket_attributes_complete (view_t *view, arena_t *scratch, arena_t *arena,
                                unsigned how, Dfs__Attr *attr, dfs_error_t *err)
{
    version_key_t key;
    version_t newest;
    int rc = how & STAT_BUCKET && attr->bucket && !attr->tracked
                 ? add_settings (view, arena, attr->bucket, attr, err)
                 : 0;

    if (rc < 0 || view->at || !attr->object || !attr->object->marker)
        return rc;
    rc = version_key_of_inode (view, scratch, attr->inode, &key, err);
    if (rc > 0)
        rc = version_find (view, scratch, &key, "", 0, &newest, err);
    message_tell (attr->object, latest, rc > 0 && newest.inode == attr->inode);
    return rc < 0 ? rc : 0;
}
