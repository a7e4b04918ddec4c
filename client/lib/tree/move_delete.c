/* SPDX-License-Identifier: MPL-2.0 */
/* Deletes the source of a move after its copy is complete. The entries are queued so
 * that each directory follows its content. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/tree/move_copy.h"
#include "common/memory.h"
#include "msgs/path.h"

enum { BATCH = 128 };

typedef struct deleter {
    mover_t *move;
    char *open; /* the deepest directory whose content may follow, or NULL */
    char *root; /* the last key root that was renamed */
    size_t n;
    tree_entry_t copied[BATCH]; /* without their strings */
    /* These arrays alternate between the source and its copy. */
    char *paths[2 * BATCH];
    dfs_stat_t st[2 * BATCH];
    tree_entry_t now[2 * BATCH];
    int codes[2 * BATCH];
    dfs_change_t changes[BATCH];
} deleter_t;

void mover_report (mover_t *self, const char *path, const dfs_error_t *err)
{
    if (self->first.code == 0)
        self->first = *err;
    if (self->options->failed)
        self->options->failed (path, err, self->options->arg);
}

bool mover_renames (const tree_entry_t *entry, void *mover)
{
    const mover_t *self = mover;

    return entry->type == DFS_DIRECTORY && !self->into_vault &&
           entry->key_id != self->top.key_id && entry->key_id != self->dest_key;
}

static void report_kept (mover_t *move, const char *path, int code)
{
    dfs_error_t err;

    if (code == DFS_ECONFLICT || code == DFS_ENOTEMPTY || code == DFS_ENOENT)
        fail (
            &err, DFS_ECONFLICT,
            "was not deleted, because it or its copy changed during the move: compare "
            "it with the destination, and move the remaining files by name");
    else
        fail (&err, code, "was copied, but not deleted: %s", dfs_error_text (code));
    mover_report (move, path, &err);
}

static bool is_unchanged (const tree_entry_t *then, const tree_entry_t *now)
{
    return then->type == DFS_DIRECTORY ||
           (now->inode == then->inode && now->version == then->version &&
            now->mode == then->mode && now->mtime_ns == then->mtime_ns &&
            now->uid == then->uid && now->gid == then->gid &&
            now->xattrs_hash == then->xattrs_hash);
}

/* A mount shows an entry without an ID as one of root. */
static bool is_lost (uint32_t source, uint32_t copy)
{
    return source != ID_NONE && source != (copy == ID_NONE ? 0 : copy);
}

/* The brokers choose the IDs of an ordinary user's copy, so only the finished copy
 * shows what it lacks. */
static void report_losses (const mover_t *move, const char *path,
                           const tree_entry_t *source, const tree_entry_t *copy)
{
    const tree_event_t event = {
        .kind = TREE_LOST,
        .source = path,
        .path = path,
        .properties = (is_lost (source->uid, copy->uid) ? KEEP_OWNER : 0u) |
                      (is_lost (source->gid, copy->gid) ? KEEP_GROUP : 0u) |
                      (source->mode & ~copy->mode & MODE_SET_ID ? KEEP_SET_ID : 0u)};

    if (event.properties && move->options->lost)
        move->options->lost (&event, move->options->arg);
}

static int delete_batch (deleter_t *self)
{
    mover_t *move = self->move;
    size_t n = 0;

    for (size_t i = 0; i < 2 * self->n; i++)
        self->codes[i] = DFS_EUNAVAIL;
    int rc = stat_with_extra (move->dfs, (const char *const *)self->paths, 2 * self->n,
                              false, self->st, self->now, self->codes, NULL);
    for (size_t i = 0; i < self->n; i++) {
        const tree_entry_t *copied = &self->copied[i], *now = &self->now[2 * i];
        const int *codes = &self->codes[2 * i];
        const int code = codes[0] < 0 ? codes[0] : codes[1];

        if (code == 0 && now[1].type == copied->type && is_unchanged (copied, now)) {
            report_losses (move, self->paths[2 * i], now, &now[1]);
            self->changes[n++] = (dfs_change_t){.kind = copied->type == DFS_DIRECTORY
                                                            ? DFS_CHANGE_RMDIR
                                                            : DFS_CHANGE_UNLINK,
                                                .path = self->paths[2 * i],
                                                .if_version = copied->version};
        } else if (codes[0] != DFS_ENOENT)
            report_kept (move, self->paths[2 * i], code < 0 ? code : DFS_ECONFLICT);
    }
    if (n > 0)
        rc = dfs_change_many (move->dfs, self->changes, n, NULL);
    for (size_t i = 0; i < n; i++) {
        int code = self->changes[i].err.code;

        /* A request that was sent again can arrive after that for its directory. */
        if (code == DFS_ENOTEMPTY)
            code = move->first.code
                       ? 0
                       : dfs_rmdir (move->dfs, self->changes[i].path, NULL);
        if (code < 0 && code != DFS_ENOENT)
            report_kept (move, self->changes[i].path, code);
    }
    for (size_t i = 0; i < 2 * self->n; i++) {
        dfs_stat_clear (&self->st[i]);
        free (self->paths[i]);
    }
    self->n = 0;
    return rc == DFS_ECANCELED || rc == DFS_EUNAVAIL ? rc : 0;
}

static int queue_deletion (deleter_t *self, const tree_entry_t *entry)
{
    self->paths[2 * self->n] = tree_join (self->move->from.path, entry->path);
    self->paths[2 * self->n + 1] = tree_join (self->move->to, entry->path);
    self->copied[self->n++] = *entry;
    return self->n == BATCH ? delete_batch (self) : 0;
}

/* Queues the open directories that do not contain NEXT, or all of them for NULL. */
static int leave_directories (deleter_t *self, const char *next)
{
    int rc = 0;

    while (rc == 0 && self->open &&
           !(next && (!*self->open || path_is_within (next, self->open)))) {
        char *dir = self->open;

        rc = queue_deletion (self, &(tree_entry_t){.type = DFS_DIRECTORY, .path = dir});
        self->open = *dir ? tree_parent (dir) : NULL;
        free (dir);
    }
    return rc;
}

/* Renames the key root REL into the copy, whose directory keeps its time. */
static void rename_key_root (mover_t *move, const char *rel)
{
    char *from = tree_join (move->from.path, rel), *to = tree_join (move->to, rel),
         *parent = tree_parent (to);
    dfs_attr_t attr = {0};
    dfs_error_t err = {0};
    int rc = dfs_at_stat (move->dfs, (dfs_at_t){0, parent}, false, &attr, &err);

    if (rc == 0 && (rc = dfs_rename (move->dfs, from, to, true, &err)) == 0)
        rc = dfs_setattr (move->dfs, parent, UINT32_MAX, (uint64_t)attr.mtime_ns, &err);
    if (rc == DFS_ENOENT) /* an earlier run may have renamed it */
        rc = dfs_at_stat (move->dfs, (dfs_at_t){0, to}, false, &attr, &err);
    if (rc < 0 || dfs_vault_move (move->dfs, from, to, &err) < 0)
        mover_report (move, from, &err);
    free (parent);
    free (from);
    free (to);
}

static int delete_entry (const tree_entry_t *entry, void *arg)
{
    deleter_t *self = arg;
    const int rc = leave_directories (self, entry->path);

    if (rc < 0 || (self->root && path_is_within (entry->path, self->root)))
        return rc;
    if (entry->type != DFS_DIRECTORY)
        return queue_deletion (self, entry);
    char **last = mover_renames (entry, self->move) ? &self->root : &self->open;
    free (*last);
    *last = memory_strdup (entry->path);
    if (last == &self->root)
        rename_key_root (self->move, entry->path);
    return 0;
}

int mover_delete_source (mover_t *move, dfs_error_t *err)
{
    deleter_t *self = memory_zalloc (sizeof *self);

    self->move = move;
    int rc = move->top.type == DFS_DIRECTORY
                 ? tree_each (&move->from, "", delete_entry, self, err)
                 : queue_deletion (self, &move->top);
    if (rc == 0)
        rc = leave_directories (self, NULL);
    if (self->n > 0)
        delete_batch (self);
    free (self->open);
    free (self->root);
    free (self);
    return move->first.code < 0 ? move->first.code : rc;
}
