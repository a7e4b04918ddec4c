/* SPDX-License-Identifier: MPL-2.0 */
/* RecErase.only_depth is 0 during the first walk, and then the number of names in
 * RecErase.version_path. A last name of OBJECT_PLAIN selects the versions of one key,
 * without the keys below it. */
#include "broker/namespace/retention/erase_versions.h"

#include <string.h>

#include "broker/namespace/access/walk.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/job.h"
#include "broker/namespace/records/last_name.h"
#include "broker/namespace/versions/version_key.h"
#include "msgs/features.h"
#include "msgs/path.h"
#include "msgs/transport/envelope.h"

/* Finds the name number INDEX of PATH. Returns its length, or 0 beyond the end. */
static size_t name_at (const ProtobufCBinaryData *path, size_t index, const char **name)
{
    size_t position = 0, len;

    do
        len = path_next ((const char *)path->data, path->len, &position, name);
    while (len > 0 && index-- > 0);
    return len;
}

static bool is_plain (const char *name, size_t len)
{
    return len == strlen (OBJECT_PLAIN) && memcmp (name, OBJECT_PLAIN, len) == 0;
}

/* Returns 1 if KEY has or had a hidden directory, else 0 or a negative code. */
static int has_records (op_t *op, const Dfs__RecErase *state, dfs_error_t *err)
{
    uint64_t dir = state->version_tree;
    const char *name;
    size_t len;

    for (size_t i = 0; (len = name_at (&state->version_path, i, &name)); i++) {
        last_name_t last;
        if (is_plain (name, len))
            break;
        const int rc =
            last_name_in_dir (op->view, op->scratch, 0, dir, name, len, &last, err);
        if (rc <= 0)
            return rc;
        dir = last.dentry->inode;
    }
    return 1;
}

int erase_versions_plan (op_t *op, const place_t *at, const where_t *where,
                         Dfs__RecJob *job, dfs_error_t *err)
{
    version_key_t key;
    const int rc = version_key_of_place (op->view, op->scratch, at, where, &key, err);

    if (rc <= 0 || !bucket_is_versioned (&key.bucket) || key.len == 0 ||
        key.len > PATH_MAX_LEN / 2) /* a longer path is no key */
        return rc < 0 ? rc : 0;
    char *path = arena_need (op->scratch, key.len + sizeof "//" OBJECT_PLAIN);
    const char *end =
        stpcpy (stpcpy (stpcpy (path, "/"), key.path),
                is_plain (at->name, at->name_len) ? "/" OBJECT_PLAIN : "");
    job->erase = message_new (op->scratch, rec_erase);
    job->erase->report = message_new (op->scratch, erase_report);
    set_field (job->erase, version_tree, key.bucket.rec->version_tree);
    set_field (job->erase, version_path,
               ((ProtobufCBinaryData){(size_t)(end - path), (uint8_t *)path}));
    return has_records (op, job->erase, err);
}

int erase_versions_begin (Dfs__RecJob *job)
{
    Dfs__RecErase *state = job->erase;
    const char *name;

    if (!state || !state->version_tree || state->only_depth)
        return 1;
    while (name_at (&state->version_path, state->only_depth, &name) > 0)
        set_field (state, only_depth, state->only_depth + 1);
    job->has_one_name = job->one_name = false;
    job->n_sources = job->n_made = 1;
    job->sources[0] = state->version_tree;
    job->made[0] = 0;
    job->after.len = 0;
    return 0;
}

int erase_versions_step (view_t *view, const Dfs__RecJob *job, history_names_t *names,
                         dfs_error_t *err)
{
    const bool first = names->len == 8;
    const char *name;

    if (!job->erase || job->n_sources > job->erase->only_depth)
        return history_names_step (view, names, err);
    const size_t len = name_at (&job->erase->version_path, job->n_sources - 1, &name);
    if (first)
        history_names_init (names, job->sources[job->n_sources - 1], name, len);
    if (!is_plain (name, len))
        return first;
    const int rc = history_names_step (view, names, err);
    return rc <= 0 ? rc
                   : names->len > 8 + len && memcmp (names->key + 8, name, len) == 0;
}

bool erase_versions_passes (const Dfs__RecJob *job)
{
    return job->erase && job->n_sources < job->erase->only_depth;
}

int erase_versions_leave (op_t *op, Dfs__RecJob *job, dfs_error_t *err)
{
    uint64_t *dir = &job->sources[job->n_sources - 1], end;
    Dfs__RecInode *rec, *root;

    arena_reset (op->ns->item);
    int rc = inode_latest (op->view, op->ns->item, *dir, &rec, &end, err);
    const bool is_root = rc > 0 && rec->hidden && !rec->has_name;
    set_field (job->erase, emptied, is_root ? rec->parent : *dir);
    if (rc <= 0 || !rec->version_tree)
        return rc < 0 ? rc : 0;
    rc = inode_latest (op->view, op->ns->item, rec->version_tree, &root, &end, err);
    if (rc <= 0 || root->parent != *dir)
        return rc < 0 ? rc : 0;
    *dir = rec->version_tree;
    return 1;
}

static int find_parts (op_t *op, uint64_t *dir, dfs_error_t *err)
{
    return op->view->level < FEATURE_ERASE_PARTS
               ? 0
               : walk_to_uploads (op->view, op->ns->item, dir, err);
}

int erase_is_in_parts (op_t *op, uint64_t dir, dfs_error_t *err)
{
    uint64_t top;
    const int rc = find_parts (op, &top, err);

    return rc <= 0 ? rc : dirstat_is_within (op->view, op->ns->item, dir, top, err);
}

/* The result of the entry names the job that is added last. */
int erase_add_jobs (op_t *op, Dfs__RecJob *job, dfs_error_t *err)
{
    uint64_t dir, progress = 0;
    Dfs__RecJob parts = *job;
    int rc = find_parts (op, &dir, err);

    parts.has_one_name = parts.one_name = false;
    parts.after.len = 0;
    parts.erase = NULL;
    parts.sources = &dir;
    parts.made = &progress;
    if (rc > 0)
        rc = job_add (op, &parts, err);
    return rc < 0 ? rc : job_add (op, job, err);
}
