/* SPDX-License-Identifier: MPL-2.0 */
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "common/map.h"
#include "msgs/auth/grant.h"
#include "msgs/auth/user_numbers.h"

#define TEXT_MAX 255 /* of names */
/* Policies and users are read into so much at once, and, with the members of the
 * cluster, into as much for each answer about them. */
#define ROOM (64 * 1024 * 1024)
/* Of that, for what grows with more than the number of users. */
#define ROOM_LISTS (ROOM / 2)
/* That it takes, on every machine: they all have to refuse the same. */
#define KEY_BYTES    320
#define MEMBER_BYTES 4
#define GRANT_BYTES  384
#define FORMER_BYTES 96

int catalog_all (view_t *view, enum table table, const ProtobufCMessageDescriptor *type,
                 arena_t *arena, size_t max, void ***out, size_t *n, dfs_error_t *err)
{
    size_t size = table_size (view, table);
    if (size > max)
        size = max;
    *n = 0;
    *out = arena_alloc (arena, size * sizeof **out + 1);
    if (!*out)
        return refuse (err, DFS_ENOMEM);
    kv_cursor_t *cursor = table_cursor (view, table, err);
    if (!cursor)
        return err ? err->code : DFS_EINTERNAL;
    MDB_val k, v;
    int rc = 0;
    while (*n < size && (rc = kv_cursor_get (cursor, &k, &v, MDB_NEXT)) == 0) {
        void *rec = protobuf_c_message_unpack (type, arena_allocator (arena), v.mv_size,
                                               v.mv_data);
        if (!rec) {
            kv_cursor_close (cursor);
            return broken (view, err, DFS_EDAMAGED, table_names[table], *n);
        }
        (*out)[(*n)++] = rec;
    }
    return table_end_scan (view, table, cursor, rc, err);
}

#define REMOVED_KEY (1ULL << 33) /* marks the ID of a removed principal */
#define FORMER_KEY  (1ULL << 34) /* marks an earlier ID */
#define ROSTER_KEY  (1ULL << 35)

static uint64_t posix_key (bool group, uint32_t id)
{
    return (uint64_t)group << 32 | id;
}

static void index_key (catalog_t *self, uint64_t key, Dfs__User *user, bool remove)
{
    if (!self->by_posix_id)
        self->by_posix_id = map_new (0);
    if (remove)
        map_remove (self->by_posix_id, key);
    else
        map_put (self->by_posix_id, key, user);
}

/* Adds USER to the index of POSIX IDs, or with REMOVE takes it out. */
static void index_user (catalog_t *self, Dfs__User *user, bool remove)
{
    if (user_has_number (user))
        index_key (self,
                   posix_key (user->group, user_number (user)) |
                       (user->removed ? REMOVED_KEY : 0),
                   user, remove);
    for (size_t i = 0; i < user->n_former_numbers; i++)
        index_key (self, posix_key (user->group, user->former_numbers[i]) | FORMER_KEY,
                   user, remove);
    if (user->group && !user->removed && user->external &&
        strcmp (user->external, USER_ROSTER_ID) == 0)
        index_key (self, ROSTER_KEY, user, remove);
}

static const Dfs__User *indexed (const catalog_t *self, uint64_t key)
{
    return self->by_posix_id ? map_get (self->by_posix_id, key) : NULL;
}

const Dfs__User *catalog_by_posix_id (const catalog_t *self, bool group, uint32_t id)
{
    return indexed (self, posix_key (group, id));
}

const Dfs__User *catalog_last_with_uid (const catalog_t *self, uint32_t uid)
{
    const Dfs__User *user = indexed (self, uid);

    if (user || (user = indexed (self, REMOVED_KEY | uid)))
        return user;
    user = indexed (self, FORMER_KEY | uid);
    return user && (user->disabled || user->removed) ? user : NULL;
}

const Dfs__User *catalog_roster (const catalog_t *self)
{
    return indexed (self, ROSTER_KEY);
}

int catalog_load (catalog_t *self, view_t *view, uint64_t index, dfs_error_t *err)
{
    if (!self->arena)
        self->arena = arena_new (ROOM);
    arena_reset (self->arena);
    map_destroy (&self->by_posix_id, NULL);
    void **policies, **users;
    int rc = catalog_all (view, T_POLICY, &dfs__policy__descriptor, self->arena,
                          POLICIES_MAX, &policies, &self->n_policies, err);
    if (rc == 0)
        rc = catalog_all (view, T_USER, &dfs__user__descriptor, self->arena, USERS_MAX,
                          &users, &self->n_users, err);
    if (rc < 0) {
        self->n_policies = self->n_users = 0;
        return rc;
    }
    memcpy (&self->policies, &policies, sizeof policies);
    memcpy (&self->users, &users, sizeof users);
    self->cap_users = self->n_users;
    for (size_t i = 0; i < self->n_users; i++)
        index_user (self, self->users[i], false);
    self->n_old = 0;
    self->index = index;
    return 0;
}

void catalog_clear (catalog_t *self)
{
    arena_destroy (&self->arena);
    map_destroy (&self->by_posix_id, NULL);
    memset (self, 0, sizeof *self);
}

const Dfs__Policy *catalog_policy (const catalog_t *self, uint32_t id)
{
    for (size_t i = 0; i < self->n_policies; i++)
        if (self->policies[i]->id == id)
            return self->policies[i];
    return NULL;
}

uint32_t catalog_base (const catalog_t *self, uint32_t id)
{
    const Dfs__Policy *policy = catalog_policy (self, id);

    return policy && policy->variant_of ? policy->variant_of : id;
}

int catalog_assign (const catalog_t *self, uint32_t id, dfs_error_t *err)
{
    const Dfs__Policy *policy = catalog_policy (self, id);
    if (!policy)
        return fail_reason (err, DFS_EINVAL, REASON_NO_POLICY, id);
    if (policy->removing)
        return fail_reason (err, DFS_EINVAL, REASON_POLICY_BEING_REMOVED, id);
    return 0;
}

/* Of user ID, or where it would be. */
static size_t place_of (const catalog_t *self, uint32_t id)
{
    size_t low = 0, high = self->n_users;
    while (low < high) {
        size_t mid = (low + high) / 2;
        if (self->users[mid]->id < id)
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

const Dfs__User *catalog_user (const catalog_t *self, uint32_t id)
{
    size_t at = place_of (self, id);
    return at < self->n_users && self->users[at]->id == id ? self->users[at] : NULL;
}

static uint64_t size_of (const Dfs__User *user)
{
    uint64_t rules = 0;

    for (size_t i = 0; i < user->n_grants; i++)
        rules += user->grants[i]->s3 ? strlen (user->grants[i]->s3) : 0;
    return rules + GRANT_BYTES * (uint64_t)user->n_grants +
           KEY_BYTES * (uint64_t)user->n_keys +
           FORMER_BYTES * (uint64_t)(user->n_former_numbers + user->n_former_names) +
           MEMBER_BYTES * (uint64_t)user->n_members;
}

int catalog_check_room (const catalog_t *self, const Dfs__User *user, dfs_error_t *err)
{
    const Dfs__User *old = catalog_user (self, user->id);
    uint64_t sum = size_of (user);

    if (sum <= (old ? size_of (old) : 0))
        return 0;
    for (size_t i = 0; i < self->n_users; i++)
        if (self->users[i] != old)
            sum += size_of (self->users[i]);
    return sum <= ROOM_LISTS ? 0 : fail_reason (err, DFS_ETOOBIG, REASON_CATALOG_SPACE);
}

int catalog_write (op_t *op, enum table table, uint32_t id, const ProtobufCMessage *rec,
                   dfs_error_t *err)
{
    uint8_t key[4];
    put32 (key, id);
    return table_write (op, table, key, sizeof key, rec, PUT_ANY, err);
}

int catalog_reload (op_t *op, dfs_error_t *err)
{
    op->ns->counters[C_CATALOG] = op->index;
    return catalog_load (&op->ns->catalog, op->view, op->index, err);
}

/* Room for one more user; false: there is none in the arena. */
static bool make_room (catalog_t *self)
{
    if (self->n_users < self->cap_users)
        return true;
    size_t cap = 2 * self->n_users + 64;
    Dfs__User **users = arena_alloc (self->arena, cap * sizeof (Dfs__User *));
    if (!users)
        return false;
    memcpy (users, self->users, self->n_users * sizeof *users);
    self->users = users;
    self->cap_users = cap;
    return true;
}

int catalog_reload_user (op_t *op, uint32_t id, dfs_error_t *err)
{
    catalog_t *self = &op->ns->catalog;
    Dfs__User *user = NULL;
    const void *value;
    size_t len;
    uint8_t key[4];
    put32 (key, id);
    int rc = self->n_old > self->n_users
                 ? 0
                 : table_fetch (op->view, T_USER, key, sizeof key, &value, &len, err);
    if (rc > 0) /* NULL: old ones, such as those of a large group, fill the arena */
        user = dfs__user__unpack (arena_allocator (self->arena), len, value);
    if (!user || !make_room (self))
        return rc < 0 ? rc : catalog_reload (op, err);
    size_t at = place_of (self, id);
    if (at < self->n_users && self->users[at]->id == id) {
        self->n_old++;
        index_user (self, self->users[at], true);
    } else
        memmove (&self->users[at + 1], &self->users[at],
                 (self->n_users++ - at) * sizeof *self->users);
    self->users[at] = user;
    index_user (self, user, false);
    self->index = op->ns->counters[C_CATALOG] = op->index;
    return 0;
}

static bool short_text (const char *text)
{
    return text[0] && strlen (text) <= TEXT_MAX;
}

int catalog_check_policy (const Dfs__Policy *p, dfs_error_t *err)
{
    if (p->replicas > REPLICAS_MAX)
        return fail_reason (err, DFS_EINVAL, REASON_REPLICA_LIMIT, p->replicas,
                            REPLICAS_MAX);
    if (p->id == 0 || p->replicas == 0 || p->min_replicas == 0 ||
        p->min_replicas > p->replicas || p->chunk_size < 4096 ||
        p->chunk_size > CHUNK_MAX || (p->name && strlen (p->name) > TEXT_MAX))
        return fail_reason (err, DFS_EINVAL, REASON_POLICY_INVALID, p->id);
    return 0;
}

int catalog_check_member (const Dfs__Member *member, dfs_error_t *err)
{
    if (member->id == 0 || !short_text (member->name) || member->port > 65535 ||
        strlen (member->host) > TEXT_MAX ||
        (member->location && strlen (member->location) > TEXT_MAX) ||
        (member->has_key && member->key.len != 32))
        return fail_reason (err, DFS_EINVAL, REASON_NODE_INVALID, member->id);
    return 0;
}

int catalog_check_user (const Dfs__User *user, dfs_error_t *err)
{
    if (user->id == 0 || !short_text (user->name) ||
        (user->has_key && user->key.len != 32))
        return fail_reason (err, DFS_EINVAL, REASON_USER_INVALID, user->id);
    return 0;
}

int namespace_members (namespace_t *self, arena_t *arena, Dfs__Member ***out, size_t *n,
                       dfs_error_t *err)
{
    void **all = NULL;
    *n = 0;
    int rc = state_begin (self, err);
    if (rc == 0)
        rc = catalog_all (&self->view, T_MEMBER, &dfs__member__descriptor, arena,
                          MEMBERS_MAX, &all, n, err);
    memcpy (out, &all, sizeof all);
    return rc;
}

static uint32_t parity_of (const Dfs__Policy *policy)
{
    return policy->storage ? policy->storage->parity_shards : 0;
}

static bool has_fewer_snapshots (const Dfs__PolicyKeep *old, const Dfs__PolicyKeep *new)
{
    return old && (!new || new->hourly < old->hourly || new->daily < old->daily ||
                   new->weekly < old->weekly || new->monthly < old->monthly ||
                   new->yearly < old->yearly);
}

bool catalog_is_weaker (const catalog_t *catalog, uint32_t from, uint32_t to)
{
    const Dfs__Policy *old = catalog_policy (catalog, from),
                      *new = catalog_policy (catalog, to);

    if (!old || !new || new->replicas < old->replicas)
        return true;
    const uint32_t spare = old->replicas - 1, new_spare = new->replicas - 1;
    old = catalog_policy (catalog, catalog_base (catalog, from));
    new = catalog_policy (catalog, catalog_base (catalog, to));
    return old != new && (new->history_ns < old->history_ns ||
                          has_fewer_snapshots (old->keep, new->keep) ||
                          (parity_of (new) ? parity_of (new) : new_spare) <
                              (parity_of (old) ? parity_of (old) : spare));
}
