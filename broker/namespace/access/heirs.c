/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the one rule by which shares and modes protect the history of a file: an
 * old version is readable only while the file's heirs are. The first heir is the file
 * itself, at its latest place. If it was deleted, the files that have since taken its
 * name are heirs too, because editors save by replacing a file. All of them count,
 * because any writer of the directory can add another one. */
#include <string.h>

#include "broker/namespace/access/decision.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/last_name.h"
#include "broker/namespace/records/open_files.h"
#include "broker/namespace/versions/version_key.h"
#include "msgs/path.h"

enum { HEIRS_MAX = 256 }; /* after these, only the last file of each name counts */

/* A name whose later files are being visited. */
typedef struct heir_name {
    uint64_t dir;
    size_t len;
    char text[NAME_MAX_LEN];
    const struct heir_name *outer;
} heir_name_t;

typedef struct heir_search {
    view_t *view;
    arena_t *arena;
    size_t mark; /* each step rewinds the arena to this position */
    access_heir_f *visit;
    void *arg;
    dfs_error_t *err;
    const heir_name_t *names;
    uint64_t seen[HEIRS_MAX];
    size_t n_seen;
} heir_search_t;

static int visit_file (heir_search_t *s, const place_t *file);

static heir_name_t copy_name (uint64_t dir, const void *text, size_t len)
{
    heir_name_t name = {.dir = dir, .len = len <= NAME_MAX_LEN ? len : 0};

    if (name.len)
        memcpy (name.text, text, name.len);
    return name;
}

/* Visits the files that have had NAME after the log index AFTER. */
static int visit_name (heir_search_t *s, heir_name_t name, uint64_t after)
{
    uint8_t key[KEY_MAX];
    const size_t len = key_dentry (key, name.dir, name.text, name.len);
    int rc = 1;

    for (const heir_name_t *at = s->names; at; at = at->outer)
        if (at->dir == name.dir && at->len == name.len &&
            memcmp (at->text, name.text, name.len) == 0)
            return 1;
    name.outer = s->names;
    s->names = &name;
    for (int more = name.len > 0; more > 0 && rc > 0;) {
        last_name_t next;

        arena_rewind (s->arena, s->mark);
        more = s->n_seen < HEIRS_MAX
                   ? past_end (s->view, T_PAST_DENTRY, key, len, after, &after, s->err)
                   : 0;
        rc = more < 0 ? more
                      : last_name_in_dir (s->view, s->arena, more ? after - 1 : 0,
                                          name.dir, name.text, name.len, &next, s->err);
        if (rc > 0 && (more || !next.end || next.end > after))
            rc = visit_file (s, &(place_t){.inode = next.dentry->inode});
        else if (rc == 0)
            rc = 1;
    }
    s->names = name.outer;
    const uint64_t dir = name.dir;
    if (rc > 0 && dir_settings_resolve (s->view, &name.dir, s->err) < 0)
        return DFS_EDAMAGED;
    return rc > 0 && name.dir != dir ? visit_name (s, name, after) : rc;
}

/* Some editors rename a file to the name LAST, write a new file, and delete the old one
 * at the log index END. The heirs then have the name before LAST. */
static int visit_name_before (heir_search_t *s, const heir_name_t *last, uint64_t end)
{
    view_t then = *s->view;
    Dfs__RecDentry *own, *next;

    then.at = end - 1;
    int rc =
        dentry_read (&then, s->arena, last->dir, last->text, last->len, &own, s->err);
    if (rc <= 0 || !own->has_from_name)
        return rc < 0 ? rc : 1;
    const heir_name_t name =
        copy_name (own->from_dir, own->from_name.data, own->from_name.len);
    then.at = end;
    rc = dentry_read (&then, s->arena, name.dir, name.text, name.len, &next, s->err);
    return rc < 0 ? rc : rc == 0 ? 1 : visit_name (s, name, end);
}

/* One name of a hard-linked file is enough. */
static int visit_places (heir_search_t *s, place_t at, const Dfs__RecInode *rec)
{
    const size_t mark = arena_mark (s->arena);
    int rc = s->visit (s->arg, &at, rec);

    at.parent = 0;
    for (int i = 0; rc == 0 && rec->nlink > 1 && i < MODE_LINKS_MAX; i++) {
        arena_rewind (s->arena, mark);
        if ((rc = hardlinks_next (s->view, at.inode, &at.parent, s->err)) <= 0)
            break;
        rc = s->visit (s->arg, &at, rec);
    }
    return rc;
}

/* A noncurrent version never moves, but its key can get a deeper directory. Its only
 * heir is the version itself, now or at its deletion, which has the log index END. */
static int visit_version (heir_search_t *s, uint64_t inode, const Dfs__RecInode *rec,
                          uint64_t end)
{
    view_t last = *s->view;
    version_key_t key;
    place_t at;

    last.at = end ? end - 1 : 0;
    int rc = version_key_of_inode (s->view, s->arena, inode, &key, s->err);
    if (rc <= 0)
        return rc;
    rc = version_key_place (&last, s->arena, &key, &at, s->err);
    last.at = 0;
    if (rc == DFS_EPRUNED) /* a snapshot has outlasted the history of the deletion */
        rc = version_key_place (&last, s->arena, &key, &at, s->err);
    s->view->broken |= last.broken;
    return rc < 0
               ? rc
               : s->visit (
                     s->arg,
                     &(place_t){.parent = at.parent, .inode = inode, .type = rec->type},
                     rec);
}

static int visit_file (heir_search_t *s, const place_t *file)
{
    const bool full = s->n_seen == HEIRS_MAX;
    bool seen = false;
    Dfs__RecInode *rec;
    uint64_t end;

    for (size_t i = 0; i < s->n_seen; i++)
        seen |= s->seen[i] == file->inode;
    if (!full)
        s->seen[s->n_seen++] = file->inode;
    int rc =
        seen ? 0 : inode_latest (s->view, s->arena, file->inode, &rec, &end, s->err);
    if (rc <= 0 || rec->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        return rc < 0 ? rc : 1;
    if (rec->hidden)
        return visit_version (s, file->inode, rec, end);
    place_t at = {.parent = rec->parent, .inode = file->inode, .type = rec->type};
    if (rec->orphan &&
        (rc = open_files_orphan_dir (s->view, s->arena, rec, &at.parent, s->err)) < 0)
        return rc;
    /* The records of early format levels have no parent. */
    rc = at.parent ? visit_places (s, at, rec) : 1;
    if (rc <= 0 || full || (!end && !rec->orphan))
        return rc;
    const heir_name_t last =
        copy_name (at.parent, rec->last_name.data, rec->last_name.len);
    const uint64_t after = rec->orphan ? rec->since : end;
    if (!last.len) /* it was deleted below FEATURE_HISTORY_HEIRS */
        rc = visit_name (s, copy_name (file->parent, file->name, file->name_len),
                         s->view->at);
    if (rc > 0)
        rc = visit_name (s, last, after);
    return rc > 0 && end && last.len ? visit_name_before (s, &last, end) : rc;
}

int access_heirs (view_t *view, arena_t *arena, const place_t *file,
                  access_heir_f *visit, void *arg, dfs_error_t *err)
{
    heir_search_t s = {view, arena, arena_mark (arena), visit, arg, .err = err};
    const int rc = visit_file (&s, file);

    arena_rewind (arena, s.mark);
    return rc;
}

/* --- the decision --- */

typedef struct heir_check {
    decision_t *d;
    view_t latest;
    bool shares;       /* shares count */
    uint64_t readable; /* a directory whose shares have passed */
    bool owner;        /* the subject owns the old file */
} heir_check_t;

/* A key's directory limits only the old place. Otherwise, a file that moves out of it
 * would break the backup of a snapshot. */
static int shares_allow (heir_check_t *self, uint64_t dir)
{
    const decision_t *d = self->d;
    const unsigned action = ACCESS_READ_IN | ACCESS_NO_MODES;
    subject_t subject = d->subject;
    const int rc = access_decide (&self->latest, d->arena, subject, INSIDE (dir),
                                  action, NULL, d->err);

    subject.user = d->person;
    return rc != 0 || !d->key || !d->ids
               ? rc
               : access_decide (&self->latest, d->arena, subject, INSIDE (dir), action,
                                NULL, d->err);
}

static int may_read_heir (void *arg, const place_t *at, const Dfs__RecInode *rec)
{
    heir_check_t *self = arg;
    decision_t *d = self->d;
    decision_t heir = decision_begin (&self->latest, d->arena, d->subject, at,
                                      ACCESS_MODE_READ, d->err);
    int rc = 1;

    if (at->inode == d->at->inode)
        self->owner = modes_grant (&heir, rec, MODE_OWNER);
    else if (self->owner) /* a colleague cannot lock the owner out by taking the name */
        return 1;
    if (self->shares && at->parent != self->readable &&
        (rc = shares_allow (self, at->parent)) <= 0)
        return rc;
    self->readable = at->parent;
    if (!d->exempt && modes_restrict (&heir) && (rc = modes_decide (&heir)) == 0)
        d->verdict.limit.cause = CAUSE_MODE;
    return rc;
}

int heirs_decide (decision_t *d, bool shares)
{
    heir_check_t check = {.d = d,
                          .latest = *d->view,
                          .shares = shares && (!d->admin || d->subject.caller),
                          .readable = d->at->parent};

    if (!check.shares && d->exempt)
        return 1;
    check.latest.at = INT64_MAX; /* includes deleted directories */
    const int rc =
        access_heirs (d->view, d->arena, d->at, may_read_heir, &check, d->err);
    d->view->broken |= check.latest.broken;
    return rc;
}
