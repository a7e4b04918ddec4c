/* SPDX-License-Identifier: MPL-2.0 */
/* Lists the object keys of a tree in byte order, on the reader thread.
 *
 * That order differs from a tree walk: `a-b` lies between `a` and `a/b`, and escaped
 * names can sort anywhere (msgs/key_path.h). The listing therefore merges steps from a
 * sorted queue. No step yields a key below its own. Each step belongs to a directory
 * whose key is a prefix of the current key, so the length of a key bounds the queue.
 *
 * A listing of versions walks the version tree with hidden steps in the same queue.
 * They follow the other steps of the same key, so a current file precedes its versions.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/query/list_merge.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/inode.h"
#include "common/memory.h"
#include "msgs/key_path.h"
#include "msgs/unpack.h"

enum { ESCAPE_LEN = 2 };

/* The names of one kind are in key order among themselves. */
enum kind { NAME_PLAIN, NAME_SPECIAL, NAME_LONG, ENTER };
static const char *const escapes[] = {"", "%~", "%+"};

/* A step visits the next name of one kind in DIR, or enters a subdirectory of DIR. */
typedef struct step {
    struct step *next;
    enum kind kind;
    uint64_t dir, inode;
    Dfs__FileType type;
    bool readable; /* the user may read DIR */
    bool hidden;   /* DIR is in the version tree */
    /* Hidden steps: the current directories with the paths of DIR and INODE, or 0. */
    uint64_t twin_dir, twin;
    size_t base; /* the length of the part of KEY that DIR stands for */
    char key[TEXT_SIZE];
} step_t;

static bool begins (const char *text, const char *with)
{
    return strncmp (text, with, strlen (with)) == 0;
}

/* --- the queue --- */

static bool precedes (const step_t *a, const step_t *b)
{
    const int order = strcmp (a->key, b->key);

    return order < 0 || (order == 0 && b->hidden);
}

/* Queues STEP with its first BASE bytes, the LEN bytes of PART and END as its key. */
static void push (merge_t *self, const step_t *step, const char *part, size_t len,
                  const char *end)
{
    step_t *copy = memcpy (memory_zalloc (sizeof *copy), step,
                           offsetof (step_t, key) + step->base);
    step_t **at = &self->queue;

    strcpy (mempcpy (copy->key + step->base, part, len), end);
    while (*at && precedes (*at, copy))
        at = &(*at)->next;
    copy->next = *at;
    *at = copy;
}

static step_t *pop (merge_t *self)
{
    step_t *step = self->queue;

    self->queue = step->next;
    return step;
}

/* Finds the first dentry from the key K on, whether it is current or not. */
static int seek_history (lister_t *l, MDB_val *k, MDB_val *v)
{
    history_names_t *names = &l->then;
    const void *value;
    Dfs__RecDentry *dentry;

    memcpy (names->key, k->mv_data, names->len = MIN (k->mv_size, 8 + NAME_MAX_LEN));
    int rc = k->mv_size > 8 && k->mv_size == names->len
                 ? dentry_find (l->view, l->scratch, names->key, names->len, &value,
                                &v->mv_size, &dentry, l->err)
                 : 0;
    if (rc == 0) {
        if ((rc = history_names_step (l->view, names, l->err)) <= 0)
            return rc;
        rc = dentry_find (l->view, l->scratch, names->key, names->len, &value,
                          &v->mv_size, &dentry, l->err);
    }
    *k = (MDB_val){.mv_size = names->len, .mv_data = names->key};
    *v = rc > 0 ? (MDB_val){v->mv_size, (void *)(uintptr_t)value} : (MDB_val){0};
    return rc < 0 ? rc : 1;
}

static int seek_current (lister_t *l, MDB_val *k, MDB_val *v)
{
    const int rc = kv_cursor_get (l->cursor, k, v, MDB_SET_RANGE);

    if (rc == 0 || rc == MDB_NOTFOUND)
        return rc == 0;
    l->view->broken = true;
    return kv_fail (l->err, rc, "dentry");
}

int merge_seek (lister_t *l, uint64_t dir, const char *name, size_t same, MDB_val *k,
                MDB_val *v)
{
    uint8_t key[KEY_MAX];
    const size_t start = key_id (key, dir), len = strnlen (name, NAME_MAX_LEN + 1);

    memcpy (key + start, name, len);
    *k = (MDB_val){.mv_size = start + len, .mv_data = key};
    l->visited++;
    const int rc = l->view->at ? seek_history (l, k, v) : seek_current (l, k, v);
    if (rc <= 0 || k->mv_size < start + same ||
        memcmp (k->mv_data, key, start + same) != 0)
        return MIN (rc, 0);
    *k =
        (MDB_val){.mv_size = k->mv_size - start, .mv_data = (char *)k->mv_data + start};
    return 1;
}

/* Sets step->twin for the LEN bytes of NAME. */
static int find_twin (lister_t *l, step_t *step, const char *name, size_t len)
{
    Dfs__RecDentry *dentry;
    const int rc = step->twin_dir ? dentry_read (l->view, l->scratch, step->twin_dir,
                                                 name, len, &dentry, l->err)
                                  : 0;

    step->twin =
        rc > 0 && dentry->type == DFS__FILE_TYPE__FILE_DIRECTORY ? dentry->inode : 0;
    return MIN (rc, 0);
}

/* Queues the first name of the kind of STEP whose part is at least PART and END. */
static int push_name (merge_t *self, step_t *step, const char *part, const char *end)
{
    static const Dfs__RecDentry absent = {.type = DFS__FILE_TYPE__FILE_SPECIAL};
    lister_t *l = self->l;
    const size_t skip = strlen (escapes[step->kind]);
    char name[ESCAPE_LEN + TEXT_SIZE + 1];
    MDB_val k, v;
    int rc;

    stpcpy (stpcpy (stpcpy (name, escapes[step->kind]), part), end);
    while ((rc = merge_seek (l, step->dir, name, skip, &k, &v)) > 0) {
        const char *found = k.mv_data;
        if (skip || *found != '%' || !key_path_is_special (found, k.mv_size))
            break;
        strcpy (name, (char[]){'%', (char)(found[1] + 1), 0});
    }
    if (rc <= 0)
        return rc;
    const Dfs__RecDentry *dentry =
        v.mv_size ? unpack_record (&dfs__rec_dentry__descriptor, l->scratch, v.mv_data,
                                   v.mv_size)
                  : &absent;
    if (!dentry || k.mv_size > NAME_MAX_LEN)
        return broken (l->view, l->err, DFS_EDAMAGED, "a directory entry is malformed",
                       step->dir);
    step->inode = dentry->inode;
    step->type = dentry->type;
    rc = find_twin (l, step, k.mv_data, k.mv_size);
    push (self, step, (const char *)k.mv_data + skip, k.mv_size - skip, "");
    return rc;
}

/* Queues the subdirectory for the LEN bytes of PART, if it exists. */
static int push_directory (merge_t *self, step_t *step, enum kind kind,
                           const char *part, size_t len)
{
    lister_t *l = self->l;
    const size_t n = strlen (escapes[kind]) + len;
    char name[ESCAPE_LEN + NAME_MAX_LEN];
    Dfs__RecDentry *dentry;

    if (n > NAME_MAX_LEN)
        return 0;
    memcpy (stpcpy (name, escapes[kind]), part, len);
    l->visited++;
    int rc = dentry_read (l->view, l->scratch, step->dir, name, n, &dentry, l->err);
    if (rc <= 0 || dentry->type != DFS__FILE_TYPE__FILE_DIRECTORY)
        return MIN (rc, 0);
    step->kind = ENTER;
    step->inode = dentry->inode;
    rc = find_twin (l, step, name, n);
    push (self, step, part, len, kind == NAME_LONG ? "" : "/");
    return rc;
}

/* Queues the steps of a directory. Those for FROM include the subdirectories whose
 * names sort before it but whose keys do not, such as `a` for "a-b". */
static int push_steps (merge_t *self, step_t *step)
{
    const char *rest = begins (self->from, step->key) ? self->from + step->base : "";
    const size_t len = strcspn (rest, "/");
    MDB_val k, v;
    int rc = merge_seek (self->l, step->dir, "%", 1, &k, &v);
    const enum kind last = rc > 0 ? NAME_LONG : NAME_PLAIN;

    for (step->kind = NAME_PLAIN; rc >= 0 && step->kind <= last; step->kind++)
        rc = push_name (self, step, rest, "");
    for (size_t i = 0; rc == 0 && i <= len && rest[i]; i++)
        if ((uint8_t)rest[i] <= '/')
            rc = push_directory (
                self, step, key_path_is_special (rest, i) ? NAME_SPECIAL : NAME_PLAIN,
                rest, i);
    if (rc == 0 && strlen (rest) > NAME_MAX_LEN - ESCAPE_LEN)
        rc = push_directory (self, step, NAME_LONG, rest, NAME_MAX_LEN - ESCAPE_LEN);
    return rc;
}

/* --- directories --- */

/* Sets *FILE to the regular file NAME in DIR, or NAME/%=, and otherwise to 0. */
static int find_file (lister_t *l, uint64_t dir, const char *name, uint64_t *file)
{
    Dfs__RecDentry *dentry;
    const int rc =
        dentry_read (l->view, l->scratch, dir, name, strlen (name), &dentry, l->err);

    *file = 0;
    if (rc <= 0)
        return rc;
    if (dentry->type == DFS__FILE_TYPE__FILE_DIRECTORY &&
        strcmp (name, OBJECT_PLAIN) != 0)
        return find_file (l, dentry->inode, OBJECT_PLAIN, file);
    if (dentry->type == DFS__FILE_TYPE__FILE_REGULAR && list_may_read (l, dir))
        *file = dentry->inode;
    return 0;
}

/* Returns 1 if DIR is a key: it is explicit, or is empty and has no settings. */
static int is_folder_key (lister_t *l, uint64_t dir, const Dfs__RecAcl *acl)
{
    Dfs__RecInode *rec, *parent;
    dirstat_t row;
    MDB_val k, v;
    int rc = inode_must (l->view, l->scratch, dir, &rec, l->err);

    if (rc < 0 || !inode_is_implicit (rec))
        return rc < 0 ? rc : 1;
    if ((rc = merge_seek (l, dir, "", 0, &k, &v)) != 0)
        return MIN (rc, 0);
    if ((rc = inode_must (l->view, l->scratch, rec->parent, &parent, l->err)) < 0 ||
        (rc = dirstat_read (l->view, dir, &row, l->err)) < 0)
        return rc;
    return !(acl && (acl->closed || acl->n_shares || acl->anonymous)) &&
           !row.n[D_QUOTA_BYTES] && !row.n[D_QUOTA_FILES] &&
           rec->policy == parent->policy && rec->key_id == parent->key_id;
}

static int report_folder (merge_t *self, const step_t *step, const Dfs__RecAcl *acl)
{
    uint64_t file;
    int rc = find_file (self->l, step->inode, OBJECT_SLASH, &file);

    if (rc == 0)
        rc = file ? 1 : is_folder_key (self->l, step->inode, acl);
    return rc <= 0 ? rc : merge_report (self, step->key, file ? file : step->inode);
}

/* Queues the steps of the directory step->inode. */
static int descend (merge_t *self, step_t *step, bool readable)
{
    lister_t *l = self->l;
    const int rc =
        history_names_check_complete (l->view, l->scratch, step->inode, l->err);

    step->dir = step->inode;
    step->twin_dir = step->twin;
    step->base = strlen (step->key);
    step->readable = readable;
    return rc < 0 ? rc : push_steps (self, step);
}

/* Versions have the permissions of the deepest current directory of their key. */
static bool may_read_hidden (lister_t *l, const step_t *step)
{
    return step->twin ? list_may_read (l, step->twin) : step->readable;
}

static int enter_hidden (merge_t *self, step_t *step)
{
    lister_t *l = self->l;
    const bool readable = may_read_hidden (l, step);

    return readable ||
                   access_dirs_contain (l->visible_dirs, l->n_visible_dirs, step->twin)
               ? descend (self, step, readable)
               : 0;
}

static int enter (merge_t *self, step_t *step)
{
    lister_t *l = self->l;
    const size_t len = strlen (step->key);
    const bool passed = strcmp (step->key, self->from) < 0;
    Dfs__RecAcl *acl = NULL;

    if (len > OBJECT_KEY_MAX || (passed && !begins (self->from, step->key)))
        return 0;
    if (step->hidden)
        return enter_hidden (self, step);
    int rc = acl_get (l->view, l->scratch, step->inode, &acl, l->err);
    if (rc < 0)
        return rc;
    const bool inherits =
        step->readable && !acl && !l->modes && step->dir != self->uploads;
    const bool readable = inherits || list_may_read (l, step->inode);
    const bool denied =
        !readable &&
        !access_dirs_contain (l->visible_dirs, l->n_visible_dirs, step->inode);

    if (acl && acl->closed && step->dir &&
        principal_is_anonymous (l->view->catalog, l->asker))
        return 0;
    if (denied && !step->readable)
        return 0;
    if (!passed && strcmp (self->delimiter, "/") == 0 &&
        merge_common_length (self, step->key))
        return merge_report (self, step->key, 0);
    if (denied) /* a tool that synchronizes keys would take them for deleted */
        return self->versions ? 0 : refuse (l->err, DFS_EPERM);
    if (step->inode == l->view->restore_root && restore_gate_closed (l->view))
        return restore_gate_refuse (l->err);
    if (!passed && len > 0 && step->key[len - 1] == '/' &&
        (rc = report_folder (self, step, acl)) != 0)
        return rc;
    return descend (self, step, readable);
}

static int visit_name (merge_t *self, step_t *step)
{
    const enum kind kind = step->kind;
    const char *part = step->key + step->base;
    const size_t len = strlen (part);
    const bool valid = kind == NAME_LONG
                           ? len == NAME_MAX_LEN - ESCAPE_LEN
                           : kind == NAME_PLAIN || key_path_is_special (part, len);
    uint64_t file =
        step->type == DFS__FILE_TYPE__FILE_REGULAR && step->readable ? step->inode : 0;
    int rc = 0;

    if (valid && step->type == DFS__FILE_TYPE__FILE_DIRECTORY) {
        step->kind = ENTER;
        push (self, step, part, len, kind == NAME_LONG ? "" : "/");
        step->kind = kind;
        if (!step->hidden)
            rc = find_file (self->l, step->inode, OBJECT_PLAIN, &file);
        else if (kind != NAME_LONG && may_read_hidden (self->l, step))
            rc = merge_report_hidden (self, step->key, step->inode);
    }
    if (file && valid && kind != NAME_LONG)
        rc = merge_report (self, step->key, file);
    return rc != 0 ? rc : push_name (self, step, part, "\1");
}

/* --- the page --- */

static void restart (merge_t *self)
{
    /* A listing of current keys starts in the last directory of its prefix. */
    const char *slash = self->versions ? NULL : strrchr (self->prefix, '/');
    const step_t hidden = {
        .kind = ENTER, .inode = self->hidden_top, .hidden = true, .twin = self->top};

    while (self->queue)
        free (pop (self));
    push (self, &(step_t){.kind = ENTER, .inode = self->top}, self->prefix,
          slash ? (size_t)(slash - self->prefix) + 1 : 0, "");
    if (self->hidden_top)
        push (self, &hidden, "", 0, "");
    self->restart = false;
}

static bool is_beyond (const merge_t *self, const char *key)
{
    if (self->l->asked->objects->exact)
        return strcmp (key, self->prefix) > 0;
    return strncmp (key, self->prefix, strlen (self->prefix)) > 0;
}

static int run (merge_t *self)
{
    lister_t *l = self->l;
    int rc = 0;

    for (restart (self); rc == 0 && self->queue && !self->ended &&
                         !is_beyond (self, self->queue->key);) {
        if (l->n_listed == l->limit || (l->visited >= LIST_VISITED && l->n_listed > 0))
            return PAGE_FULL;
        /* Even a page without keys must move the cursor. */
        if (l->visited >= LIST_VISITED && self->queue->readable &&
            strcmp (self->queue->key, self->from) > 0) {
            merge_advance (self, self->queue->key);
            return PAGE_FULL;
        }
        if (!self->queue->readable && (rc = list_check_hidden (l->visited, l->err)) < 0)
            return rc;
        step_t *step = pop (self);
        arena_reset (l->scratch);
        rc = step->kind == ENTER ? enter (self, step) : visit_name (self, step);
        free (step);
        if (self->restart)
            restart (self);
    }
    return rc;
}

int list_objects (lister_t *l, uint64_t dir)
{
    merge_t self = {.l = l, .top = dir};
    int rc = merge_begin (&self, l->err);

    if (rc == 0)
        rc = walk_to_uploads (l->view, l->scratch, &self.uploads, l->err);
    if (rc >= 0)
        rc = run (&self);
    while (self.queue)
        free (pop (&self));
    return rc == PAGE_FULL ? merge_suspend (&self) : rc;
}
