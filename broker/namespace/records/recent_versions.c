/* SPDX-License-Identifier: MPL-2.0 */
/* The key comes from the labels of the file and its directories, which are the same in
 * the version tree. */
#include "broker/namespace/records/recent_versions.h"

#include <stdlib.h>
#include <string.h>

#include "broker/namespace/records/inode.h"
#include "msgs/key_path.h"
#include "msgs/path.h"

enum { RECORD_BUDGET = 16 << 20 };

/* Builds the path of REC below its bucket at the end of BUFFER. Returns NULL if a label
 * is missing. */
static const char *path_of (op_t *op, arena_t *arena, const Dfs__RecInode *rec,
                            char buffer[PATH_MAX_LEN + 1])
{
    const uint64_t bucket = rec->bucket;
    char *start = buffer + PATH_MAX_LEN;
    dfs_error_t err;

    for (*start = 0;;) {
        if (rec->name.len >= (size_t)(start - buffer) ||
            (!rec->has_name && !rec->hidden))
            return NULL;
        if (rec->has_name) {
            start -= rec->name.len;
            memcpy (start, rec->name.data, rec->name.len);
            *--start = '/';
        }
        if (rec->parent == bucket)
            return *start ? start + 1 : NULL;
        Dfs__RecInode *parent;
        const uint64_t dir = rec->parent;
        arena_reset (arena);
        if (inode_read (op->view, arena, dir, &parent, &err) <= 0)
            return NULL;
        rec = parent;
    }
}

void recent_versions_note (op_t *op, const Dfs__RecInode *rec)
{
    char buffer[PATH_MAX_LEN + 1];

    if (!rec->bucket || rec->type != DFS__FILE_TYPE__FILE_REGULAR || rec->orphan)
        return;
    arena_t *arena = arena_new (RECORD_BUDGET); /* an entry can change many deep keys */
    const char *path = path_of (op, arena, rec, buffer);
    arena_destroy (&arena);
    char *key = path ? key_path_decode (path) : NULL;
    if (key)
        recent_changes_put (op->ns->changed_versions, op->ns->applied + 1, rec->bucket,
                            key, strlen (key),
                            rec->has_number ? rec->number : inode_written (rec));
    else if (!path)
        recent_versions_note_all (op, rec->bucket);
    free (key);
}

void recent_versions_note_all (op_t *op, uint64_t bucket)
{
    recent_changes_put (op->ns->changed_versions, op->ns->applied + 1, bucket, "/", 1,
                        RECENT_VERSION_ANY);
}
