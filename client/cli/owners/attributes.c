/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "chmod" and "chown". The tree is listed into a temporary file before the
 * first change. Entries are addressed by inode, so a file that replaces one is not
 * affected. */
#include "client/cli/owners/attributes.h"
#include "client/cli/owners/mode.h"
#include "client/cli/util/omitted.h"
#include "client/cli/util/preview.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/lib/tree/plan.h"
#include "client/tool/paths.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/auth/names.h"
#include "msgs/auth/user_name.h"
#include "msgs/auth/user_numbers.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OPTIONS_RECURSIVE                                                              \
    {                                                                                  \
        'R', "recursive", NULL, "change directories and their contents",               \
            TOOL_FLAG (attribute_change_t, recursive)                                  \
    }

const tool_option_t chmod_options[] = {
    OPTIONS_RECURSIVE,
    {0, "dry-run", NULL, PREVIEW_HELP, TOOL_FLAG (attribute_change_t, dry_run),
     TOOL_ALSO (attribute_change_t, list)},
    {0},
};

const tool_option_t chown_options[] = {
    OPTIONS_RECURSIVE,
    {0, "dry-run", NULL, PREVIEW_HELP, TOOL_FLAG (attribute_change_t, dry_run),
     TOOL_ALSO (attribute_change_t, list)},
    {0, "from", "USER",
     "change only the entries of USER, also those from before its UID was mapped",
     TOOL_TEXT (attribute_change_t, from)},
    {0},
};

typedef struct selection {
    attribute_change_t *change;
    uint32_t umask;
    spool_t entries;  /* with the new mode or UINT32_MAX, and the inode in VERSION */
    bool hidden_bits; /* the brokers may hide mode bits, which a chown would reveal */
    bool unavailable;
    /* The remaining members are set only if the change has FROM. */
    arena_t *arena;
    Dfs__User **users; /* and mount keys */
    size_t n_users;
    const Dfs__User *from;
    uint32_t new_uid; /* it replaces the stored UIDs; ID_NONE: they stay */
    bool spares_uids; /* an entry with a UID that FROM has never had is skipped */
    uint64_t spared;
    char last_owner[USER_NAME_SIZE]; /* the cache of is_stand_in */
    bool last_stands_in;
} selection_t;

typedef struct step {
    selection_t *selection;
    uint64_t inode;
    uint32_t mode;
    char *path;
} step_t;

static int copy_users (const Dfs__UsersReply *page, void *arg)
{
    selection_t *self = arg;

    for (size_t i = 0; i < page->n_users; i++)
        if (page->users[i]->owner ? page->users[i]->mount : !page->users[i]->group)
            message_add (self->arena, self, users,
                         message_copy (self->arena, &page->users[i]->base));
    return 0;
}

/* Returns the user whose entries show the owner NAME, or an empty record. */
static const Dfs__User *find_owner (const selection_t *self, const char *name)
{
    static const Dfs__User missing = DFS__USER__INIT;
    const Dfs__User *found = &missing;
    char former[USER_NAME_SIZE];

    for (size_t i = 0; i < self->n_users; i++) {
        const Dfs__User *user = self->users[i];

        if (user->owner)
            continue;
        user_name_former (user->name, user->id, former);
        if (strcmp (user->name, name) == 0 && !user->removed)
            return user;
        if (strcmp (user->name, name) == 0 ||
            (user->removed && strcmp (former, name) == 0))
            found = user;
    }
    return found;
}

static int read_numbers (dfs_t *dfs, selection_t *self, dfs_error_t *err)
{
    const attribute_change_t *change = self->change;
    const int rc =
        users_request_pages (dfs, (Dfs__Users)DFS__USERS__INIT, copy_users, self, err);
    const uint32_t uid = change->owner ? find_owner (self, change->owner)->uid : 0;

    self->from = find_owner (self, change->from);
    self->new_uid = change->fields & DFS_ATTR_UID ? change->ids.uid
                    : uid                         ? uid
                                                  : ID_NONE;
    /* Renumbering an administrator must not take the files of a file server either. */
    self->spares_uids = self->new_uid != ID_NONE &&
                        (change->spares_uids ||
                         (self->from->admin && self->from->uid == self->new_uid));
    return rc;
}

/* Returns true if the user NAME can have become the owner of files with unmapped UIDs.
 */
static bool is_stand_in (selection_t *self, const char *name)
{
    if (strcmp (name, self->last_owner) == 0)
        return self->last_stands_in;
    const Dfs__User *user = find_owner (self, name);
    snprintf (self->last_owner, sizeof self->last_owner, "%s", name);
    self->last_stands_in = user->admin;
    for (size_t i = 0; user->id && i < self->n_users; i++)
        self->last_stands_in |= self->users[i]->owner == user->id;
    return self->last_stands_in;
}

/* An entry that gets an unmapped UID belongs to the owner of the mount key, and a later
 * mapping does not change that. Its UID then says more than its owner does. */
static bool belongs_to_from (selection_t *self, const char *owner,
                             const tree_entry_t *extra)
{
    const bool holds = user_holds_number (self->from, false, extra->uid);

    if (strcmp (owner, self->change->from) != 0)
        return holds && !extra->mapped && is_stand_in (self, owner);
    const bool spared = self->spares_uids && !holds && extra->uid != ID_NONE &&
                        extra->uid != self->new_uid;
    self->spared += spared;
    return !spared;
}

static int select_entry (const char *rel, const dfs_stat_t *st,
                         const tree_entry_t *extra, void *arg)
{
    selection_t *self = arg;
    const attribute_change_t *change = self->change;
    tree_entry_t entry = {.path = rel, .mode = st->mode & 07777, .version = st->inode};

    if (change->mode && st->type != DFS_SYMLINK)
        mode_apply (change->mode, st->type == DFS_DIRECTORY, self->umask, &entry.mode);
    if (change->fields && st->type == DFS_FILE) /* as chown(2) does */
        entry.mode &= ~MODE_SET_ID;
    if (entry.mode == (st->mode & 07777))
        entry.mode = UINT32_MAX;
    bool differs =
        entry.mode != UINT32_MAX || change->fields ||
        (change->owner && (strcmp (st->owner, change->owner) != 0 ||
                           (self->from && self->new_uid != ID_NONE &&
                            extra->uid != ID_NONE && extra->uid != self->new_uid)));
    if (self->hidden_bits && entry.mode == UINT32_MAX &&
        (st->type == DFS_FILE || st->type == DFS_SPECIAL))
        entry.mode = st->mode & 07777;
    if (differs && !extra->denied &&
        (!change->from || belongs_to_from (self, st->owner, extra)))
        spool_add (&self->entries, &(tree_step_t){.to = entry});
    return 0;
}

static int run_step (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    const step_t *step = arg;
    const attribute_change_t *change = step->selection->change;
    const dfs_at_t at = {step->inode, ""};
    dfs_attr_t attr = change->ids;

    attr.mode = step->mode;
    const int fields = change->fields | (step->mode == UINT32_MAX ? 0 : DFS_ATTR_MODE);
    int rc = fields ? dfs_at_setattr (dfs, at, &attr, fields, NULL, err) : 0;
    return rc == 0 && change->owner ? dfs_at_chown (dfs, at, change->owner, err) : rc;
}

static void end_step (void *arg, int code, const dfs_error_t *err)
{
    step_t *step = arg;
    selection_t *selection = step->selection;

    selection->change->changed += code == 0;
    if (code < 0 && code != DFS_ESTALE &&
        !selection->unavailable) { /* stale: it was deleted */
        tool_worst (&selection->change->status, tool_fail (step->path, err));
        selection->unavailable =
            code == DFS_EUNAVAIL || code == DFS_ETIMEOUT || code == DFS_EVERSION;
    }
    free (step->path);
    free (step);
}

static int select_tree (dfs_t *dfs, selection_t *self, const char *path,
                        dfs_error_t *err)
{
    dfs_stat_t st = {0};
    dfs_level_t level = {0};
    tree_entry_t top = {0};
    int code, rc = stat_with_extra (dfs, &path, 1, true, &st, &top, &code, err);

    if (rc == 0 && self->change->from)
        rc = read_numbers (dfs, self, err);
    if (rc == 0 && !self->change->mode) {
        rc = dfs_programs (dfs, &level, NULL, NULL, err);
        self->hidden_bits = level.now < FEATURE_SETID_RULES;
    }
    if (rc == 0)
        select_entry ("", &st, &(tree_entry_t){.uid = top.uid, .mapped = top.mapped},
                      self);
    if (rc == 0 && st.type == DFS_DIRECTORY && self->change->recursive)
        rc = omitted_list (dfs, path, select_entry, self, &self->change->status, err);
    dfs_stat_clear (&st);
    return rc;
}

void attributes_change (dfs_t *dfs, attribute_change_t *change, const char *path)
{
    dfs_error_t err = {0}, failure = {0};
    selection_t self = {.change = change,
                        .umask = io_umask (),
                        .entries.failure = &failure,
                        .arena = arena_new (SIZE_MAX)};
    tree_step_t selected = {0};
    const tree_entry_t *entry = &selected.to;

    dfs_confine (dfs); /* inodes and users belong to one cluster */
    if (select_tree (dfs, &self, path, &err) < 0) {
        tool_worst (&change->status, tool_fail (path, &err));
        spool_clear (&self.entries);
    }
    for (uint64_t at = 0;
         !self.unavailable && spool_read (&self.entries, &at, &selected);) {
        step_t *step = memory_zalloc (sizeof *step);
        *step =
            (step_t){&self, entry->version, entry->mode, path_join (path, entry->path)};
        if (change->list)
            preview_line ("attributes", step->path);
        if (change->dry_run)
            end_step (step, 0, &err);
        else
            tool_start (dfs, run_step, step, end_step);
    }
    tool_finish (dfs);
    if (failure.code)
        tool_worst (&change->status, tool_fail (NULL, &failure));
    if (self.spared > 0)
        tool_error (path,
                    "warning: entries that stay with %s, because they have another "
                    "UID, such as that of a file server's account: %" PRIu64,
                    change->from, self.spared);
    arena_destroy (&self.arena);
    tree_step_clear (&selected);
    spool_clear (&self.entries);
}

typedef struct user_search {
    const char *name;
    bool removed;
} user_search_t;

static int is_wanted_user (const dfs_user_t *user, void *arg)
{
    const user_search_t *search = arg;
    char former[64];

    user_name_former (user->name, user->id, former);
    return (strcmp (user->name, search->name) == 0 ||
            (user->removed && strcmp (former, search->name) == 0)) &&
           !user->group && !user->owner && !user->gateway &&
           (search->removed || !user->removed);
}

void attributes_need_user (dfs_t *dfs, char *name, bool removed)
{
    dfs_error_t err = {0};
    int rc = user_names_respell (dfs, name,
                                 removed ? MATCH_REMOVED_FIRST : MATCH_EXTERNAL, &err);

    if (rc == 0)
        rc = dfs_users (dfs, is_wanted_user, &(user_search_t){name, removed}, &err);
    if (rc == 0)
        rc = fail (&err, DFS_ENOENT, "no such user");
    if (rc < 0)
        exit (tool_fail (name, &err));
}

/* --- commands --- */

static int run (attribute_change_t *change, char **operands, int n)
{
    char **paths = path_remotes (operands, n);
    char *owner = change->owner ? memory_strdup (change->owner) : NULL;
    char *from = change->from ? memory_strdup (change->from) : NULL;
    dfs_t *dfs = tool_open ();

    if ((change->owner = owner))
        attributes_need_user (dfs, owner, false);
    if ((change->from = from))
        attributes_need_user (dfs, from, true);
    for (int i = 0; i < n; i++)
        attributes_change (dfs, change, paths[i]);
    path_free (paths, n);
    dfs_close (&dfs);
    free (owner);
    free (from);
    return change->status;
}

int verb_chmod (tool_call_t *call)
{
    attribute_change_t change = *TOOL_ARGS (call, attribute_change_t);

    change.mode = call->operands[0];
    if (!mode_apply (change.mode, false, 0, &(uint32_t){0}))
        tool_usage ("'%s' is not a mode such as 644 or u=rwX,go-w", change.mode);
    return run (&change, call->operands + 1, call->n - 1);
}

int verb_chown (tool_call_t *call)
{
    attribute_change_t change = *TOOL_ARGS (call, attribute_change_t);
    char *group = call->operands[0];
    const char *user = strsep (&group, ":");

    if (!group)
        change.owner = user;
    else {
        change.fields =
            (*user ? DFS_ATTR_UID : 0) | (*group || !*user ? DFS_ATTR_GID : 0);
        if (change.fields & DFS_ATTR_UID)
            change.ids.uid = (uint32_t)tool_number ("UID", user, UINT32_MAX - 1);
        if (change.fields & DFS_ATTR_GID)
            change.ids.gid = (uint32_t)tool_number ("GID", group, UINT32_MAX - 1);
    }
    return run (&change, call->operands + 1, call->n - 1);
}
