/* SPDX-License-Identifier: MPL-2.0 */
/* Lists the object keys of a tree in byte order, on the reader thread.
 *
 * That order differs from a tree walk: `a-b` lies between `a` and `a/b`, and escaped
 * names can sort anywhere (msgs/key_path.h). The listing therefore merges steps from a
 * sorted queue. No step yields a key below its own. Each step belongs to a directory
 * whose key is a prefix of the current key, so the length of a key bounds the queue. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "broker/namespace/access/multipart.h"
#include "broker/namespace/access/permissions.h"
#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/query/attributes.h"
#include "broker/namespace/query/list_private.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/xattrs.h"
#include "common/memory.h"
#include "msgs/key_path.h"
#include "msgs/unpack.h"

enum {
    TEXT_SIZE = OBJECT_KEY_MAX + NAME_MAX_LEN + 3,
    ESCAPE_LEN = 2,
    PAGE_FULL = 1,
};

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
    size_t base;   /* the length of the part of KEY that DIR stands for */
    char key[TEXT_SIZE];
} step_t;

typedef struct merge {
    lister_t *l;
    uint64_t top, uploads;
    step_t *queue;
    char prefix[TEXT_SIZE], delimiter[TEXT_SIZE];
    char from[TEXT_SIZE]; /* all keys below this text are done */
    bool ended;           /* no text follows the last common prefix */
    bool restart;         /* FROM has jumped, so the queue must be built again */
} merge_t;

static bool begins (const char *text, const char *with)
{
    return strncmp (text, with, strlen (with)) == 0;
}

/* --- the queue --- */

/* Queues STEP with its first BASE bytes, the LEN bytes of PART and END as its key. */
static void push (merge_t *self, const step_t *step, const char *part, size_t len,
                  const char *end)
{
    step_t *copy = memcpy (memory_zalloc (sizeof *copy), step,
                           offsetof (step_t, key) + step->base);
    step_t **at = &self->queue;

    strcpy (mempcpy (copy->key + step->base, part, len), end);
    while (*at && strcmp ((*at)->key, copy->key) < 0)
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

/* Finds the first name in DIR from NAME on that shares its first SAME bytes. K gets the
 * name. Returns 1, 0 or a negative code. */
static int seek (lister_t *l, uint64_t dir, const char *name, size_t same, MDB_val *k,
                 MDB_val *v)
{
    uint8_t key[KEY_MAX];
    const size_t start = key_id (key, dir), len = strnlen (name, NAME_MAX_LEN + 1);

    memcpy (key + start, name, len);
    *k = (MDB_val){.mv_size = start + len, .mv_data = key};
    l->visited++;
    const int rc = mdb_cursor_get (l->cursor, k, v, MDB_SET_RANGE);
    if (rc != 0 && rc != MDB_NOTFOUND) {
        l->view->broken = true;
        return kv_fail (l->err, rc, "dentry");
    }
    if (rc != 0 || k->mv_size < start + same ||
        memcmp (k->mv_data, key, start + same) != 0)
        return 0;
    *k =
        (MDB_val){.mv_size = k->mv_size - start, .mv_data = (char *)k->mv_data + start};
    return 1;
}

/* Queues the first name of the kind of STEP whose part is at least PART and END. */
static int push_name (merge_t *self, step_t *step, const char *part, const char *end)
{
    lister_t *l = self->l;
    const size_t skip = strlen (escapes[step->kind]);
    char name[ESCAPE_LEN + TEXT_SIZE + 1];
    MDB_val k, v;
    int rc;

    stpcpy (stpcpy (stpcpy (name, escapes[step->kind]), part), end);
    while ((rc = seek (l, step->dir, name, skip, &k, &v)) > 0) {
        const char *found = k.mv_data;
        if (skip || *found != '%' || !key_path_is_special (found, k.mv_size))
            break;
        strcpy (name, (char[]){'%', (char)(found[1] + 1), 0});
    }
    if (rc <= 0)
        return rc;
    const Dfs__RecDentry *dentry =
        unpack_record (&dfs__rec_dentry__descriptor, l->scratch, v.mv_data, v.mv_size);
    if (!dentry || k.mv_size > NAME_MAX_LEN)
        return broken (l->view, l->err, DFS_EDAMAGED, "a directory entry is malformed",
                       step->dir);
    step->inode = dentry->inode;
    step->type = dentry->type;
    push (self, step, (const char *)k.mv_data + skip, k.mv_size - skip, "");
    return 0;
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
    const int rc =
        dentry_read (l->view, l->scratch, step->dir, name, n, &dentry, l->err);
    if (rc <= 0 || dentry->type != DFS__FILE_TYPE__FILE_DIRECTORY)
        return MIN (rc, 0);
    step->kind = ENTER;
    step->inode = dentry->inode;
    push (self, step, part, len, kind == NAME_LONG ? "" : "/");
    return 0;
}

/* Queues the steps of a directory. Those for FROM include the subdirectories whose
 * names sort before it but whose keys do not, such as `a` for "a-b". */
static int push_steps (merge_t *self, step_t *step)
{
    const char *rest = begins (self->from, step->key) ? self->from + step->base : "";
    const size_t len = strcspn (rest, "/");
    MDB_val k, v;
    int rc = seek (self->l, step->dir, "%", 1, &k, &v);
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

/* --- results --- */

/* Returns the length of the common prefix that covers KEY, or 0. */
static size_t common_length (const merge_t *self, const char *key)
{
    const char *at = *self->delimiter && begins (key, self->prefix)
                         ? strstr (key + strlen (self->prefix), self->delimiter)
                         : NULL;

    return at ? (size_t)(at - key) + strlen (self->delimiter) : 0;
}

/* Moves FROM behind KEY, or behind all keys that share its first COMMON bytes. */
static void pass (merge_t *self, const char *key, size_t common)
{
    stpcpy (stpcpy (self->from, key), "\1");
    if (common == 0)
        return;
    while (common > 0 && (uint8_t)key[common - 1] == UINT8_MAX)
        common--;
    self->from[common] = 0;
    self->ended = common == 0;
    if (common > 0)
        self->from[common - 1]++;
}

static int describe (lister_t *l, uint64_t inode, Dfs__Attr **out)
{
    const ProtobufCBinaryData *wanted = &l->asked->xattr;
    Dfs__RecInode *rec;
    size_t n = 0;
    int rc = inode_must (l->view, l->scratch, inode, &rec, l->err);

    if (rc < 0 ||
        (rc = attributes_new (l->view, l->scratch, inode, rec, true, out, l->err)) < 0)
        return rc;
    (*out)->ctime_ns = inode_written (rec);
    for (size_t i = 0; wanted->len > 0 && i < rec->n_xattrs; i++)
        if (rec->xattrs[i]->name.len >= wanted->len &&
            memcmp (rec->xattrs[i]->name.data, wanted->data, wanted->len) == 0)
            rec->xattrs[n++] = rec->xattrs[i];
    rec->n_xattrs = n;
    return xattrs_describe (l->scratch, rec, NULL, *out, l->err);
}

/* Reports KEY or its common prefix. INODE is 0 for a directory that is not entered. */
static int report (merge_t *self, const char *key, uint64_t inode)
{
    lister_t *l = self->l;
    const size_t common = common_length (self, key);
    Dfs__Attr none = DFS__ATTR__INIT, *attr = &none;

    if (strcmp (key, self->from) < 0 || strlen (key) > OBJECT_KEY_MAX || !*key)
        return 0;
    int rc = common ? 0 : describe (l, inode, &attr);
    l->len = common ? common : strlen (key);
    memcpy (l->path, key, l->len);
    if (rc != 0 || (rc = list_add_row (l, attr)) != 0)
        return rc;
    l->n_listed++;
    pass (self, key, common);
    self->restart = common && inode;
    return 0;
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
    if ((rc = seek (l, dir, "", 0, &k, &v)) != 0)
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
    return rc <= 0 ? rc : report (self, step->key, file ? file : step->inode);
}

static int enter (merge_t *self, step_t *step)
{
    lister_t *l = self->l;
    const size_t len = strlen (step->key);
    const bool passed = strcmp (step->key, self->from) < 0;
    uint8_t key[KEY_MAX];
    Dfs__RecAcl *acl = NULL;

    if (len > OBJECT_KEY_MAX || (passed && !begins (self->from, step->key)))
        return 0;
    int rc = table_read (l->view, T_ACL, key, key_id (key, step->inode),
                         &dfs__rec_acl__descriptor, l->scratch, &acl, l->err);
    if (rc < 0)
        return rc;
    const bool inherits = step->readable && !acl && step->dir != self->uploads;
    const bool readable = inherits || list_may_read (l, step->inode);
    const bool denied =
        !readable &&
        !permissions_dirs_contain (l->visible_dirs, l->n_visible_dirs, step->inode);

    if (acl && acl->closed && step->dir &&
        principal_is_anonymous (l->view->catalog, l->asker))
        return 0;
    if (denied && !step->readable)
        return 0;
    if (!passed && strcmp (self->delimiter, "/") == 0 &&
        common_length (self, step->key))
        return report (self, step->key, 0);
    if (denied)
        return refuse (l->err, DFS_EPERM);
    if (step->inode == l->view->restore_root && restore_gate_closed (l->view))
        return restore_gate_refuse (l->err);
    if (!passed && len > 0 && step->key[len - 1] == '/' &&
        (rc = report_folder (self, step, acl)) != 0)
        return rc;
    step->dir = step->inode;
    step->base = len;
    step->readable = readable;
    return push_steps (self, step);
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
        rc = find_file (self->l, step->inode, OBJECT_PLAIN, &file);
    }
    if (file && valid && kind != NAME_LONG)
        rc = report (self, step->key, file);
    return rc != 0 ? rc : push_name (self, step, part, "\1");
}

/* --- the page --- */

static void restart (merge_t *self)
{
    const char *slash = strrchr (self->prefix, '/');

    while (self->queue)
        free (pop (self));
    push (self, &(step_t){.kind = ENTER, .inode = self->top}, self->prefix,
          slash ? (size_t)(slash - self->prefix) + 1 : 0, "");
    self->restart = false;
}

static bool is_beyond (const merge_t *self, const char *key)
{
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
        if (l->visited >= LIST_VISITED && strcmp (self->queue->key, self->from) > 0) {
            strcpy (self->from, self->queue->key);
            return PAGE_FULL;
        }
        step_t *step = pop (self);
        arena_reset (l->scratch);
        rc = step->kind == ENTER ? enter (self, step) : visit_name (self, step);
        free (step);
        if (self->restart)
            restart (self);
    }
    return rc;
}

static bool take_text (const ProtobufCBinaryData *text, size_t max, char *out)
{
    if (text->len > max)
        return false;
    if (text->len > 0)
        memcpy (out, text->data, text->len);
    out[text->len] = 0;
    return strlen (out) == text->len;
}

int list_objects (lister_t *l, uint64_t dir)
{
    const Dfs__ObjectQuery *query = l->asked->objects;
    merge_t self = {.l = l, .top = dir};
    char after[TEXT_SIZE];

    if (l->view->at || !l->asked->recursive ||
        !take_text (&query->prefix, OBJECT_KEY_MAX, self.prefix) ||
        !take_text (&query->delimiter, OBJECT_KEY_MAX, self.delimiter) ||
        !take_text (&query->after, OBJECT_KEY_MAX, after) ||
        !take_text (&l->asked->cursor, TEXT_SIZE - 1, self.from))
        return fail (l->err, DFS_EINVAL, "invalid listing of objects");
    if (!*self.from && *after)
        pass (&self, after,
              common_length (&self, after) == strlen (after) ? strlen (after) : 0);
    if (strcmp (self.from, self.prefix) < 0)
        strcpy (self.from, self.prefix);
    int rc = multipart_find_root (l->view, l->scratch, &self.uploads, l->err);
    if (rc >= 0)
        rc = run (&self);
    while (self.queue)
        free (pop (&self));
    if (rc != PAGE_FULL)
        return rc;
    l->out->has_cursor = true;
    l->out->cursor.len = strlen (self.from);
    l->out->cursor.data = arena_dup (l->arena, self.from, l->out->cursor.len);
    return l->out->cursor.data ? 0 : refuse (l->err, DFS_ENOMEM);
}
