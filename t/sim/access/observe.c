/* SPDX-License-Identifier: MPL-2.0 */
/* Copies the stored facts from the tables into the structures of the model. No function
 * that decides an access takes part. */
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/versions/version_key.h"
#include "common/map.h"
#include "msgs/posix_acl.h"
#include "msgs/public_grant.h"
#include "t/sim/access/world.h"

typedef void (row_f) (world_t *w, state_t *s, unsigned id, MDB_val key, MDB_val value);

#define UNPACK(kind, value)                                                            \
    dfs__##kind##__unpack (arena_allocator (w->fx.arena), (value).mv_size,             \
                           (value).mv_data)

/* Visits the rows whose keys begin with the numbers FIRST to LAST. */
static void scan (world_t *w, state_t *s, enum table table, uint64_t first,
                  uint64_t last, row_f *visit)
{
    kv_cursor_t *cursor = table_cursor (&w->fx.ns->view, table, NULL);
    uint8_t start[KEY_MAX];
    MDB_val key = {key_id (start, first), start}, value;

    for (int rc = kv_cursor_get (cursor, &key, &value, MDB_SET_RANGE);
         rc == 0 && get_be64 (key.mv_data) <= last;
         rc = kv_cursor_get (cursor, &key, &value, MDB_NEXT))
        visit (w, s, (unsigned)get_be64 (key.mv_data), key, value);
    kv_cursor_close (cursor);
}

static const char *keep (world_t *w, const char *text)
{
    return text ? arena_dup (w->arena, text, strlen (text)) : NULL;
}

/* --- principals --- */

static void read_grants (world_t *w, const Dfs__User *user, principal_t *out)
{
    uint8_t key[KEY_MAX];
    Dfs__RecFileLink *link;

    out->grants[0] =
        (struct grant){(unsigned)user->dir,
                       user->has_most ? verbs_of ((int)user->most) : 0, NULL, NULL};
    for (size_t i = 0; i < user->n_grants; i++)
        out->grants[i] = (struct grant){
            (unsigned)user->grants[i]->dir, user->grants[i]->actions,
            keep (w, user->grants[i]->prefix), keep (w, user->grants[i]->s3)};
    out->has_terms = user->link != NULL;
    if (user->link && user->link->kind != LINK_FILE) {
        out->folder = (unsigned)user->dir;
        out->uploads = user->link->kind == LINK_UPLOAD;
        out->grants[0] = (struct grant){0};
    } else if (out->link &&
               table_read (&w->fx.ns->view, T_FILE_LINK, key,
                           key_pair (key, 0, user->id), &dfs__rec_file_link__descriptor,
                           w->fx.arena, &link, NULL) > 0) {
        out->file = (unsigned)link->inode;
        out->foreign = link->foreign;
        out->grants[0] = (struct grant){.dir = (unsigned)link->dir};
    }
}

static void read_principals (world_t *w, state_t *s)
{
    const catalog_t *catalog = &w->fx.ns->catalog;
    const Dfs__LinkLimits *limits = w->fx.ns->seed->link_limits;
    const size_t n = catalog->users[catalog->n_users - 1]->id + 1;
    principal_t *all = arena_need (w->arena, n * sizeof *all);

    assert_true (n <= SUBJECTS);
    s->subjects = BIT (PUBLIC) | CALLERS | PEOPLE;
    for (size_t i = 0; i < catalog->n_users; i++) {
        const Dfs__User *user = catalog->users[i];
        principal_t *self = &all[user->id];

        *self =
            (principal_t){.name = keep (w, user->name),
                          .access = keep (w, user->access),
                          .blocked = user->disabled && !user->expired,
                          .active = !user->disabled && !user->removed &&
                                    (!user->expires_ns || user->expires_ns > s->time),
                          .link = user->has_linked_ns,
                          .owner = user->owner,
                          .uid = user->has_uid ? user->uid : NO_ID,
                          .gid = user->has_gid ? user->gid : NO_ID,
                          .first_gid = user->has_first_gid          ? user->first_gid
                                       : user->uid && user->has_gid ? user->gid
                                                                    : NO_ID};
        for (size_t k = 0; k < user->n_members; k++)
            self->members |= BIT (user->members[k]);
        if (user->owner && !user->anonymous && !user->removed) {
            s->subjects |= BIT (user->id);
            read_grants (w, user, self);
        }
    }
    s->principals = all;
    EACH (caller, CALLERS) {
        const Dfs__User *holder = catalog_last_with_uid (catalog, world_uid (caller));

        s->mapped[caller] = holder ? holder->id : 0;
    }
    s->linkers = limits && limits->forbidden ? 0
                 : limits && limits->who ? BIT (limits->who) | all[limits->who].members
                                         : ALL;
}

/* --- inodes --- */

static uint64_t read_content (world_t *w, unsigned id, const Dfs__RecInode *rec)
{
    uint64_t content = 0;
    Dfs__Extent **extents;
    size_t n;
    bool more;

    assert_ok (namespace_extents (w->fx.ns, id, inode_layout (rec), 0, 256, w->fx.arena,
                                  &extents, &n, &more, NULL));
    for (size_t i = 0; i < n; i++)
        content |= extents[i]->has_digest ? BIT (extents[i]->digest.data[0]) : 0;
    return content;
}

static bool has_name (const Dfs__RecXattr *xattr, const char *name)
{
    return xattr->name.len == strlen (name) &&
           memcmp (xattr->name.data, name, xattr->name.len) == 0;
}

static void read_xattr (world_t *w, const Dfs__RecXattr *xattr, node_t *node)
{
    const char *value = arena_dup (w->arena, xattr->value.data, xattr->value.len);

    if (has_name (xattr, XATTR_ACL_ACCESS)) {
        node->acl = (const void *)(value + 4);
        node->n_acl = xattr->value.len / sizeof *node->acl;
    }
    /* The record has only a hash of the path, so the simulation sends that as the MAC.
     */
    if (has_name (xattr, PUBLIC_ACL_XATTR) && xattr->grant)
        node->public =
            (struct public_acl){xattr->grant->key, (unsigned)xattr->grant->bucket,
                                *value == '2', strchr (value, '/')};
}

static void read_inode (world_t *w, state_t *s, unsigned id, MDB_val key, MDB_val value)
{
    const uint64_t hash = map_hash_bytes (value.mv_data, value.mv_size);
    node_t *node = &s->nodes[id];
    version_key_t object;

    (void)key;
    node->exists = node->kind == VERSION;
    if (node->hash == hash && w->fx.ns->catalog.index <= w->now->index)
        return;
    const Dfs__RecInode *rec = UNPACK (rec_inode, value);
    const inode_ids_t ids = inode_ids (&w->fx.ns->catalog, rec);
    *node = (node_t){
        .kind = rec->hidden ? ABSENT : (enum kind)rec->type,
        .parent = node->parent,
        .name = node->name,
        .moved = node->moved,
        .mode = rec->mode,
        .owner = inode_owner (rec),
        .writer = rec->via ? rec->via : rec->by,
        .uid = rec->has_uid ? ids.uid : NO_ID,
        .gid = ids.gid,
        .awaits_gid = ids.gid == NO_ID && !rec->has_owner_gid &&
                      !(rec->type == DFS__FILE_TYPE__FILE_REGULAR && rec->mode & 06000),
        .born = rec->born_ns,
        .key = rec->key_id,
        .number = rec->number,
        .content = rec->root ? read_content (w, id, rec) : 0,
        .hash = hash};
    for (size_t i = 0; i < rec->n_xattrs; i++)
        read_xattr (w, rec->xattrs[i], node);
    if (rec->hidden && rec->type == DFS__FILE_TYPE__FILE_REGULAR) {
        assert_int_equal (
            version_key_of_inode (&w->fx.ns->view, w->fx.arena, id, &object, NULL), 1);
        node->kind = VERSION;
        node->exists = true;
        node->parent = (unsigned)object.bucket.dir;
        node->name = keep (w, object.path);
    }
}

static void read_successor (world_t *w, state_t *s, unsigned id, MDB_val key,
                            MDB_val value)
{
    (void)w;
    (void)key;
    s->nodes[id].successor = (unsigned)get_be64 (value.mv_data);
}

static void read_settings (world_t *w, state_t *s, unsigned id, MDB_val key,
                           MDB_val value)
{
    const Dfs__RecAcl *row = UNPACK (rec_acl, value);
    settings_t *own = arena_need (w->arena, sizeof *own);
    Dfs__PublicPolicy *policy;

    s->nodes[id].settings = own;
    own->private = row->closed;
    own->enforces = row->enforce_modes;
    for (size_t i = 0; i < row->n_shares; i++)
        own->shares[row->shares[i]->who] = (uint8_t)row->shares[i]->right;
    if (row->anonymous &&
        table_read (&w->fx.ns->view, T_PUBLIC, key.mv_data, key.mv_size,
                    &dfs__public_policy__descriptor, w->fx.arena, &policy, NULL) > 0) {
        const ProtobufCBinaryData prefix = policy->grants[0]->key;
        own->publisher = s->principals[row->anonymous].owner;
        own->public_verbs = policy->grants[0]->actions;
        own->public_prefix =
            prefix.len ? arena_dup (w->arena, prefix.data, prefix.len) : NULL;
    }
}

/* --- names --- */

static uint64_t hash_protection (const node_t *node)
{
    const uint64_t values[] = {
        node->mode,
        node->owner,
        node->uid,
        node->gid,
        node->content,
        node->n_acl ? map_hash_bytes (node->acl, node->n_acl * sizeof *node->acl) : 0};

    return map_hash_bytes (values, sizeof values);
}

static void read_name (world_t *w, state_t *s, unsigned dir, MDB_val key, MDB_val value)
{
    const unsigned inode = (unsigned)UNPACK (rec_dentry, value)->inode;
    const name_t *parent = &s->names[s->n_names - 1];
    node_t *node = &s->nodes[inode];

    while (parent->inode != dir)
        parent--;
    char *path = arena_need (w->arena, strlen (parent->path) + key.mv_size);
    node->name = memcpy (stpcpy (stpcpy (path, parent->path), "/"),
                         (char *)key.mv_data + 8, key.mv_size - 8);
    node->moved = node->parent == dir ? node->moved : s->index;
    node->parent = dir;
    node->exists = true;
    assert_true (s->n_names < NODES_MAX);
    s->names[s->n_names++] =
        (name_t){dir, inode, node->name, path,
                 .hash = map_hash (parent->hash + inode) + hash_protection (node) +
                         map_hash_bytes (path, strlen (path))};
    if (node->kind == DIRECTORY)
        scan (w, s, T_DENTRY, inode, inode, read_name);
}

static const name_t *find_same (const state_t *s, const name_t *name)
{
    const name_t *found = s ? model_find (s, name->dir, name->text) : NULL;

    return found && found->inode == name->inode ? found : NULL;
}

static void record_history (world_t *w, const state_t *s)
{
    const bool renames = w->steps[w->index].op->op_case == DFS__OP__OP_RENAME;

    for (tenancy_t *t = w->tenancies; t; t = t->next)
        if (t->until == UINT64_MAX && !find_same (s, t->name))
            t->until = s->index;
    for (const name_t *name = s->names; name < s->names + s->n_names; name++) {
        if (find_same (w->now, name))
            continue;
        tenancy_t added = {name, s->index, UINT64_MAX, NULL, w->tenancies};
        for (const tenancy_t *t = w->tenancies; renames && t; t = t->next)
            if (t->until == s->index && t->name->inode == name->inode)
                added.renamed_from = t;
        w->tenancies = arena_dup (w->arena, &added, sizeof added);
    }
    for (unsigned i = 0; w->now && i < w->now->n_names; i++) {
        const old_name_t old = {w->now, &w->now->names[i], w->history};
        const name_t *same = find_same (s, old.name);

        if (w->now->nodes[old.name->inode].content &&
            (!same || same->hash != old.name->hash))
            w->history = arena_dup (w->arena, &old, sizeof old);
    }
}

void observe (world_t *w)
{
    static name_t names[NODES_MAX] = {{.inode = ROOT, .text = "", .path = ""}};
    state_t *s = arena_need (w->arena, sizeof *s);

    *s = (state_t){.index = w->index,
                   .time = w->fx.time,
                   .names = names,
                   .n_names = 1,
                   .n_nodes = (unsigned)w->fx.ns->counters[C_NEXT_INODE]};
    assert_true (s->n_nodes <= NODES_MAX);
    s->nodes = arena_need (w->arena, s->n_nodes * sizeof *s->nodes);
    for (unsigned i = ROOT; w->now && i < w->now->n_nodes; i++) {
        memcpy (&s->nodes[i], &w->now->nodes[i], offsetof (node_t, derived));
        s->nodes[i].exists = false;
        s->nodes[i].settings = NULL;
    }
    read_principals (w, s);
    scan (w, s, T_INODE, ROOT, NODES_MAX, read_inode);
    scan (w, s, T_ACL, ROOT, NODES_MAX, read_settings);
    scan (w, s, T_SUCCESSOR, ROOT, NODES_MAX, read_successor);
    scan (w, s, T_DENTRY, ROOT, ROOT, read_name);
    s->nodes[ROOT].exists = true;
    s->nodes[ROOT].name = "";
    s->names = arena_dup (w->arena, names, s->n_names * sizeof *names);
    model_derive (s);
    record_history (w, s);
    w->now = w->states[w->n_states++] = s;
}
