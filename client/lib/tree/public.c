/* SPDX-License-Identifier: MPL-2.0 */
/* Implements dfs_tree.h with tree.h and move.h, on the calling thread. */
#include <stdio.h>
#include <stdlib.h>

#include "client/lib/dfs_tree.h"
#include "client/lib/tree/move.h"
#include "client/lib/tree/tree.h"
#include "common/error.h"

typedef struct listener {
    dfs_tree_options_t options;
    const char *top;
    int verdict; /* the last result of the callback */
} listener_t;

static int notify (listener_t *self, dfs_tree_event_t event)
{
    if (self->options.event && self->verdict >= 0)
        self->verdict = self->options.event (&event, self->options.arg);
    return self->verdict;
}

static void warn_about (listener_t *self, const char *path, const char *text)
{
    notify (self, (dfs_tree_event_t){DFS_TREE_WARNING, 0, path, text, 0});
}

static void on_failure (const char *path, const dfs_error_t *err, void *arg)
{
    notify (arg, (dfs_tree_event_t){DFS_TREE_FAILED, err->code, path, err->text, 0});
}

static bool is_skipped (const tree_entry_t *entry, void *arg)
{
    char *path = tree_join (((const listener_t *)arg)->top, entry->path);
    const dfs_tree_event_t event = {DFS_TREE_FOUND, 0, path, entry->target, 0};
    const bool skipped = notify (arg, event) != 0;

    free (path);
    return skipped;
}

static void on_loss (const tree_event_t *e, void *arg)
{
    char text[128];

    for (unsigned i = 0; i < TREE_ROWS; i++)
        if (e->properties & 1U << i) {
            snprintf (text, sizeof text, "the copy lacks %s", tree_properties[i].text);
            warn_about (arg, e->source, text);
        }
}

static int on_event (const tree_event_t *e, void *arg)
{
    if (e->kind == TREE_DONE && e->step->phase == TREE_FILE)
        notify (arg, (dfs_tree_event_t){DFS_TREE_COPIED, 0, e->source, NULL, e->size});
    if (e->kind == TREE_FAILED || e->kind == TREE_UNREADABLE)
        on_failure (e->source, e->error, arg);
    if (e->kind == TREE_NEW_VAULT)
        warn_about (arg, e->source, "the copy is a new vault: export its token");
    if (e->kind == TREE_LOST)
        on_loss (e, arg);
    return ((const listener_t *)arg)->verdict < 0;
}

int dfs_tree_copy (dfs_t *dfs, const char *from, const char *to,
                   const dfs_tree_options_t *options, dfs_error_t *err)
{
    listener_t self = {options ? *options : (dfs_tree_options_t){0}, from, 0};
    const uint64_t flags = self.options.flags;
    const bool up = flags & DFS_TREE_UPLOAD, down = flags & DFS_TREE_DOWNLOAD;
    const tree_options_t job = {
        .from = {up ? NULL : dfs, from},
        .to = {down ? NULL : dfs, to},
        .follow_from = flags & DFS_TREE_FOLLOW,
        .follow_to = flags & DFS_TREE_FOLLOW,
        .top_private = flags & DFS_TREE_PRIVATE,
        .no_replace = flags & DFS_TREE_NO_REPLACE,
        .requested = up || down ? KEEP_FOR_TRANSFER : KEEP_FOR_COPY,
        .required = down || flags & DFS_TREE_PLAINTEXT ? 0 : KEEP_VAULT,
        .exclude = is_skipped,
        .event = on_event,
        .arg = &self};

    if (!from || !to || (up && down) || flags >= 2ULL * DFS_TREE_PRIVATE)
        return fail (err, DFS_EINVAL, "a path is missing, or the flags are invalid");
    const int rc = tree_copy (&job, NULL, err);
    return self.verdict < 0 ? fail (err, DFS_ECANCELED, "canceled") : rc;
}

static void on_stay (const char *path, void *arg)
{
    warn_about (arg, path, "empty directories stay here to protect old versions");
}

int dfs_tree_move (dfs_t *dfs, const char *from, const char *to,
                   const dfs_tree_options_t *options, dfs_error_t *err)
{
    listener_t self = {options ? *options : (dfs_tree_options_t){0}, from, 0};
    const uint64_t flags = self.options.flags;
    const move_options_t job = {.no_replace = flags & DFS_TREE_NO_REPLACE,
                                .allow_plaintext = flags & DFS_TREE_PLAINTEXT,
                                .failed = on_failure,
                                .lost = on_loss,
                                .stays = self.options.event ? on_stay : NULL,
                                .arg = &self};

    if (!from || !to || flags > (DFS_TREE_NO_REPLACE | DFS_TREE_PLAINTEXT))
        return fail (err, DFS_EINVAL, "a path is missing, or the flags are invalid");
    return move_path (dfs, from, to, &job, err);
}
