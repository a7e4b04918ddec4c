/* SPDX-License-Identifier: MPL-2.0 */
/* Moves a tree name by name, depth first. The brokers give each directory a twin at the
 * destination, and the files are renamed into it. The source shrinks as the move
 * proceeds, so a repetition needs no position. Each level holds one page of names. */
#include <stdlib.h>
#include <sys/stat.h>

#include "client/lib/internal.h"
#include "client/lib/namespace/names.h"
#include "client/lib/session/at.h"
#include "client/lib/tree/move.h"
#include "common/memory.h"
#include "msgs/features.h"
#include "msgs/reason.h"

enum { PAGE = 512, PASSES_MAX = 8, MOVE_STAYS = MOVE_PAUSED + 1 };

typedef struct renamer {
    dfs_t *dfs;
    const move_options_t *options;
    uint64_t moved, stayed; /* names so far */
    dfs_error_t conflict;   /* about a name that both trees have */
    dfs_error_t *err;
} renamer_t;

/* A directory and its twin. */
typedef struct twins {
    dfs_at_t from, to;
    bool inner;
    uint64_t source, twin;
} twins_t;

typedef struct step_result {
    uint64_t inode;
    bool has_names;
} step_result_t;

static void save_step (void *arg, const Dfs__OpResult *result)
{
    *(step_result_t *)arg = (step_result_t){result->inode, result->size != 0};
}

static int send_step (const renamer_t *self, const twins_t *dir, Dfs__RenameStep step,
                      step_result_t *result)
{
    const Dfs__Op *op =
        OP (rename, AT (from, dir->from), AT (to, dir->to),
            NONZERO (no_replace, dir->inner || self->options->no_replace),
            NONZERO (inner, dir->inner), NONZERO (step, step));
    const int rc = at_check (self->dfs, self->err);

    return rc < 0
               ? rc
               : client_change_with (self->dfs, op, save_step, result, NULL, self->err);
}

/* Handles the result CODE for NAME. The move continues after a concurrent change. */
static int tolerate (renamer_t *self, const char *name, int code)
{
    if (code != DFS_EEXIST)
        return code == DFS_ENOENT || code == MOVE_STAYS ? 0 : code;
    self->stayed++;
    fail (&self->conflict, DFS_ECONFLICT,
          "'%s' was not moved, because the destination got the same name meanwhile: "
          "rename one of the two, and repeat the move",
          name);
    return 0;
}

static int check_pause (const renamer_t *self)
{
    const move_options_t *options = self->options;

    return options->pause && options->pause (options->arg) && self->moved ? MOVE_PAUSED
                                                                          : 0;
}

typedef struct name_page {
    char *names[PAGE];
    uint64_t dirs[PAGE]; /* the inode of a directory, else 0 */
    size_t n;
} name_page_t;

static int rename_files (renamer_t *self, const twins_t *dir, const name_page_t *page)
{
    dfs_change_t *changes = memory_zalloc ((page->n + 1) * sizeof *changes);
    size_t n = 0;

    for (size_t i = 0; i < page->n; i++)
        if (!page->dirs[i])
            changes[n++] = (dfs_change_t){.kind = DFS_CHANGE_RENAME,
                                          .path = page->names[i],
                                          .other = page->names[i],
                                          .option = true};
    int rc =
        names_move_to_twin (self->dfs, dir->source, dir->twin, changes, n, self->err);
    for (size_t i = 0; rc == 0 && i < n; i++) {
        self->moved += changes[i].err.code == 0;
        if ((rc = tolerate (self, changes[i].path, changes[i].err.code)) < 0)
            *self->err = changes[i].err;
    }
    free (changes);
    return rc;
}

/* Replaces PAGE by the next names of the directory INODE. */
static int read_names (const renamer_t *self, uint64_t inode, name_page_t *page)
{
    const dfs_dir_options_t options = {.after =
                                           page->n ? page->names[page->n - 1] : NULL,
                                       .page = PAGE,
                                       .basic = true};
    dfs_dir_t *dir =
        dfs_dir_open (self->dfs, (dfs_at_t){inode, ""}, &options, self->err);
    const dfs_entry_t *entry;
    int rc = dir ? 0 : self->err->code;

    for (page->n = 0;
         dir && page->n < PAGE && (rc = dfs_dir_read (dir, &entry, self->err)) > 0;) {
        free (page->names[page->n]);
        page->names[page->n] = memory_strdup (entry->path);
        page->dirs[page->n++] = S_ISDIR (entry->attr.mode) ? entry->attr.inode : 0;
    }
    dfs_dir_close (&dir);
    return rc < 0 ? rc : 0;
}

static int move_directory (renamer_t *self, twins_t dir);

static int move_content (renamer_t *self, const twins_t *dir)
{
    name_page_t *page = memory_zalloc (sizeof *page);
    int rc;

    do {
        if ((rc = check_pause (self)) == 0 &&
            (rc = read_names (self, dir->source, page)) == 0)
            rc = rename_files (self, dir, page);
        for (size_t i = 0; rc == 0 && i < page->n; i++) {
            const char *name = page->names[i];
            const twins_t child = {
                {dir->source, name}, {dir->twin, name}, true, page->dirs[i], 0};

            if (child.source)
                rc = tolerate (self, name, move_directory (self, child));
        }
    } while (rc == 0 && page->n == PAGE);
    for (size_t i = 0; i < PAGE; i++)
        free (page->names[i]);
    free (page);
    return rc;
}

/* A further pass moves the names that were created during the previous one. */
static int move_directory (renamer_t *self, twins_t dir)
{
    step_result_t result = {0};
    int rc = send_step (self, &dir, DFS__RENAME_STEP__RENAME_BEGIN, &result);

    dir.twin = result.inode;
    for (int pass = 0; rc == 0 && pass < PASSES_MAX; pass++) {
        const uint64_t moved = self->moved, stayed = self->stayed;

        if ((rc = move_content (self, &dir)) != 0 ||
            (rc = send_step (self, &dir, DFS__RENAME_STEP__RENAME_END, &result)) < 0)
            return rc;
        if (result.inode == dir.twin) {
            self->moved++;
            if (self->options->replaced)
                self->options->replaced (dir.source, dir.twin, self->options->arg);
            return 0;
        }
        if (!result.has_names || (self->moved == moved && self->stayed > stayed)) {
            self->stayed++;
            return MOVE_STAYS;
        }
    }
    return rc < 0 ? rc
                  : fail (self->err, DFS_ECONFLICT,
                          "the source keeps getting new files: repeat the move later");
}

/* Asks whether the tree can move name by name. Returns 1 if so, and 0 if it has been
 * renamed after all. The first refusal stays in place if the tree needs a copy. */
static int ask_brokers (const renamer_t *self, const twins_t *top)
{
    const dfs_error_t refusal = *self->err;
    uint32_t reason = error_reason (&refusal);

    if (reason == REASON_MOVE_UNFINISHED || reason == REASON_MOVE_UNFINISHED_ABOVE)
        return 1;
    if ((reason != REASON_BUCKET_MOVE_TREE &&
         (reason < REASON_MOVE_LOSES || reason > REASON_MOVE_DROPS_POLICY)) ||
        !client_has_level (self->dfs, FEATURE_TRANSFER_RULES))
        return refusal.code;
    const int rc =
        send_step (self, top, DFS__RENAME_STEP__RENAME_CHECK, &(step_result_t){0});
    reason = rc < 0 ? error_reason (self->err) : 0;
    if (reason == REASON_MOVE_BY_NAMES ||
        (reason == REASON_MOVE_LEAVES_GUARD && self->options->stays))
        return 1;
    return rc == DFS_EXDEV || rc == DFS_EELSEWHERE
               ? fail_from (self->err, refusal.code, &refusal)
               : rc;
}

int move_by_names (dfs_t *dfs, dfs_at_t from, dfs_at_t to,
                   const move_options_t *options, dfs_error_t *err)
{
    renamer_t self = {.dfs = dfs, .options = options, .err = err};
    twins_t top = {.from = from, .to = to};
    dfs_attr_t attr;
    int rc = ask_brokers (&self, &top);

    if (rc <= 0 || (rc = dfs_at_stat (dfs, from, false, &attr, err)) < 0)
        return rc;
    top.source = attr.inode;
    /* A copy must not take over a move that has begun. */
    if ((rc = move_directory (&self, top)) == DFS_EXDEV)
        return fail_reason (err, DFS_ECONFLICT, REASON_MOVE_NOT_TWIN);
    if (rc != MOVE_STAYS)
        return rc;
    if (self.conflict.code < 0)
        return fail_from (err, self.conflict.code, &self.conflict);
    if (!options->stays)
        return fail_reason (err, DFS_ENOTEMPTY, REASON_DIRECTORY_GUARDS_VERSIONS);
    options->stays (from.path, options->arg);
    return 0;
}

int move_announce_copy (dfs_t *dfs, dfs_at_t from, dfs_at_t to, dfs_error_t *err)
{
    const renamer_t self = {.dfs = dfs, .options = &(move_options_t){0}, .err = err};
    const int rc = client_has_level (dfs, FEATURE_KEPT_HEIRS)
                       ? send_step (&self, &(twins_t){.from = from, .to = to},
                                    DFS__RENAME_STEP__RENAME_COPY, &(step_result_t){0})
                       : 0;

    return rc == DFS_EXDEV || rc == DFS_EELSEWHERE ? 0 : rc; /* between clusters */
}
