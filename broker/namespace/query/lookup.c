/* SPDX-License-Identifier: MPL-2.0 */
/* Point look-ups of the owner's thread: they see everything applied. */
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/content/chunk.h"
#include "broker/namespace/content/extent.h"
#include "broker/namespace/content/inline.h"
#include "broker/namespace/content/page.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/stored_reason.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/history/time_index.h"
#include "broker/namespace/ops/requests.h"
#include "broker/namespace/query/attributes.h"
#include "broker/namespace/query/version_lookup.h"
#include "broker/namespace/quota/quota.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/usage.h"
#include "broker/namespace/restore/restore.h"
#include "common/units.h"

static int ready (namespace_t *ns, dfs_error_t *err)
{
    if (ns->view.broken)
        return fail (err, DFS_EINTERNAL,
                     "the metadata database is unusable after an earlier error");
    int rc = state_begin (ns, err);
    if (rc < 0)
        return rc;
    arena_reset (ns->scratch);
    return ns->seeded ? 0 : fail_reason (err, DFS_EUNAVAIL, REASON_NOT_SEEDED);
}

void namespace_ask_as (namespace_t *self, uint32_t user)
{
    self->asker = user;
}

void namespace_observe (namespace_t *self, tentative_t *observer)
{
    self->view.observer = observer;
}

/* Whether the asker may see it. */
static int check (namespace_t *self, view_t *view, const where_t *where, unsigned how,
                  place_t *at, dfs_error_t *err)
{
    /* What entries do may not depend on what one broker keeps: only questions may. */
    view->ways = self->ways;
    int rc = access_check (view, self->scratch, SUBJECT (self->asker), where,
                           how & STAT_FOLLOW ? WALK_FOLLOW : 0,
                           how & STAT_OPEN ? ACCESS_READ : ACCESS_STAT, at, err);
    view->ways = NULL;
    return rc;
}

static int stat_in (namespace_t *self, view_t *view, const where_t *where, unsigned how,
                    arena_t *arena, Dfs__Attr **attr, dfs_error_t *err)
{
    place_t at;
    int rc = check (self, view, where, how, &at, err);

    if (rc == 0)
        rc = attributes_stat (view, self->scratch, at.inode, how, arena, attr, err);
    return rc < 0 ? rc
                  : access_redact (view, self->scratch, SUBJECT (self->asker), *attr,
                                   NULL, true, err);
}

/* Adds the caller's quota to ATTR. A file that is addressed by its inode gets the quota
 * that its growth counts for instead, if the caller is that owner or may act for it. */
static int add_user_quota (namespace_t *self, const where_t *where, arena_t *arena,
                           Dfs__Attr *attr, dfs_error_t *err)
{
    const uint32_t caller = principal_owner (&self->catalog, self->asker);
    Dfs__RecInode *rec;

    if (where->len > 0 || attr->type != DFS__FILE_TYPE__FILE_REGULAR)
        return quota_list_user (&self->view, caller, arena, attr, err);
    const int rc = inode_must (&self->view, self->scratch, attr->inode, &rec, err);
    if (rc < 0)
        return rc;
    const uint32_t owner = usage_owner (rec);
    return owner == caller || principal_may_chown (&self->catalog, self->asker)
               ? quota_list_user (&self->view, owner, arena, attr, err)
               : 0;
}

int namespace_stat (namespace_t *self, const where_t *where, unsigned how,
                    arena_t *arena, Dfs__Attr **attr, dfs_error_t *err)
{
    int rc = ready (self, err);
    if (rc == 0)
        rc = stat_in (self, &self->view, where, how, arena, attr, err);
    return rc < 0 || !(how & STAT_QUOTAS) || !(*attr)->quotas
               ? rc
               : add_user_quota (self, where, arena, *attr, err);
}

/* A user who can see a directory can see its ancestors, so the parent is no secret. */
int namespace_check_below (namespace_t *self, uint64_t top, Dfs__Attr *attr,
                           dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = check (self, &self->view, &(where_t){top, "", 0}, 0, NULL, err);

    if (rc < 0 ||
        (rc = inode_must (&self->view, self->scratch, attr->inode, &rec, err)) < 0)
        return rc;
    if (!rec->hidden && attr->inode != top)
        rc = hardlinks_within (&self->view, self->scratch, attr->inode, rec, top,
                               HARDLINKS_FOUND, err);
    if (rc <= 0)
        return rc < 0 ? rc : refuse (err, DFS_ESTALE);
    set_field (attr, parent, rec->parent);
    return 0;
}

/* Many questions in a row are about one moment: its time is looked for once. */
static int view_then (namespace_t *self, uint64_t at, view_t *out, dfs_error_t *err)
{
    if (at == self->then) {
        *out = self->view;
        out->at = at;
        out->at_ns = self->then_ns;
        out->at_coarse = self->then_coarse;
        return 0;
    }
    int rc = history_view (&self->view, at, self->applied, out, err);
    if (rc == 0) {
        self->then = at;
        self->then_ns = out->at_ns;
        self->then_coarse = out->at_coarse;
    }
    return rc;
}

int namespace_stat_at (namespace_t *self, uint64_t at, const where_t *where,
                       unsigned how, arena_t *arena, Dfs__Attr **attr, dfs_error_t *err)
{
    view_t past;
    if (at == 0)
        return namespace_stat (self, where, how, arena, attr, err);
    int rc = ready (self, err);
    if (rc == 0)
        rc = view_then (self, at, &past, err);
    return rc < 0 ? rc : stat_in (self, &past, where, how, arena, attr, err);
}

int namespace_stat_caller (namespace_t *self, const Dfs__Stat *ask,
                           const where_t *where, Dfs__Attr *attr, dfs_error_t *err)
{
    const subject_t subject = {
        .user = self->asker, .now = self->counters[C_TIME], .local = ask->caller};
    view_t view = self->view;
    place_t at;
    int rc = ask->at ? view_then (self, ask->at, &view, err) : 0;

    if (rc == 0)
        rc = check (self, &view, where, ask->follow ? STAT_FOLLOW : 0, &at, err);
    view.ways = self->ways;
    if (rc == 0)
        rc = access_describe_caller (&view, self->scratch, subject, &at, attr, err);
    self->view.broken |= view.broken && !ask->at;
    return rc;
}

int namespace_caller_quota (namespace_t *self, uint32_t uid, arena_t *arena,
                            Dfs__Attr *attr, dfs_error_t *err)
{
    const uint32_t user = principal_of_uid (&self->catalog, self->asker, uid);

    if (!user || !attr->quotas || attr->type != DFS__FILE_TYPE__FILE_DIRECTORY)
        return 0;
    if (attr->n_quotas > 0 && attr->quotas[attr->n_quotas - 1]->inode == 0)
        attr->n_quotas--;
    return quota_list_user (&self->view, user, arena, attr, err);
}

int namespace_stat_version (namespace_t *self, const where_t *where,
                            const ProtobufCBinaryData *id, unsigned how, arena_t *arena,
                            Dfs__Attr **attr, dfs_error_t *err)
{
    uint64_t found = 0;
    int rc = ready (self, err);
    if (rc == 0)
        rc = version_lookup (&self->view, self->scratch, self->asker, where, id, &found,
                             err);
    if (rc == 0)
        rc = restore_gate_inode (&self->view, self->scratch, found, err);
    return rc < 0 ? rc
                  : attributes_stat (&self->view, self->scratch, found,
                                     how & ~(unsigned)STAT_QUOTAS, arena, attr, err);
}

int namespace_stat_generation (namespace_t *self, uint64_t inode, uint64_t generation,
                               unsigned how, arena_t *arena, Dfs__Attr **attr,
                               dfs_error_t *err)
{
    const where_t where = {inode, "", 0};
    uint64_t end;
    int rc = namespace_stat (self, &where, how, arena, attr, err);
    if (rc != DFS_ESTALE && (rc < 0 || (*attr)->generation <= generation))
        return rc;
    rc = inode_generation_end (&self->view, self->scratch, inode, generation,
                               self->applied, &end, err);
    if (rc > 0)
        rc = namespace_stat_at (self, end - 1, &where, how, arena, attr, err);
    else if (rc == 0)
        rc = DFS_EPRUNED;
    if (rc == DFS_EPRUNED)
        return fail (err, DFS_ESTALE,
                     "the file was removed or replaced, and its history has expired");
    if (rc == 0)
        set_field (*attr, nlink, 0);
    return rc;
}

/* Returns a deep copy of FROM, or NULL if ARENA is full. */
static Dfs__Encryption *copy_encryption (arena_t *arena, const Dfs__Encryption *from)
{
    Dfs__Encryption *to = arena_dup (arena, from, sizeof *from);

    if (!to || !(to->salt.data = arena_dup (arena, from->salt.data, from->salt.len)))
        return NULL;
    if (from->n_parts && !(to->parts = arena_dup (arena, from->parts,
                                                  from->n_parts * sizeof *from->parts)))
        return NULL;
    return to;
}

/* Copies N records from file offset OFFSET on to ARENA; those that reach past SIZE are
 * of a later version and do not occur in a tree of this one. */
static int copy_extents (arena_t *arena, Dfs__RecExtent *const *recs, size_t n,
                         uint64_t offset, Dfs__Extent ***out, dfs_error_t *err)
{
    Dfs__Extent *list = arena_alloc (arena, n * sizeof *list + 1);
    *out = arena_alloc (arena, n * sizeof **out + 1);
    if (!list || !*out)
        return refuse (err, DFS_ENOMEM);
    for (size_t i = 0; i < n; i++) {
        Dfs__Extent *e = (*out)[i] = &list[i];
        extent_unpack (recs[i], offset, e);
        offset += e->length;
        if (e->has_digest && !(e->digest.data = arena_dup (arena, e->digest.data, 32)))
            return refuse (err, DFS_ENOMEM);
        if (e->encryption && !(e->encryption = copy_encryption (arena, e->encryption)))
            return refuse (err, DFS_ENOMEM);
    }
    return 0;
}

int namespace_extents (namespace_t *self, uint64_t inode, uint64_t version,
                       uint64_t offset, size_t max, arena_t *arena,
                       Dfs__Extent ***extents, size_t *n, bool *more, dfs_error_t *err)
{
    *n = 0;
    *more = false;
    int rc = ready (self, err);
    if (rc < 0)
        return rc;
    Dfs__RecInode *rec;
    rc = inode_version (&self->view, self->scratch, inode, version, &rec, err);
    if (rc == 0)
        return fail (err, DFS_ESTALE, "version %llu of the file is no longer available",
                     (unsigned long long)version);
    Dfs__RecExtent **recs;
    uint64_t start;
    size_t found;
    if (max > COMMIT_EXTENTS)
        max = COMMIT_EXTENTS;
    if (rc > 0)
        rc = page_extents (&self->view, self->scratch, rec->root, PAGE_BY_OFFSET,
                           offset, max + 1, &recs, &found, &start, err);
    if (rc < 0)
        return rc;
    *more = found > max;
    *n = *more ? max : found;
    return copy_extents (arena, recs, *n, start, extents, err);
}

int namespace_inline (namespace_t *self, const uint8_t digest[32], const void **data,
                      size_t *len, dfs_error_t *err)
{
    int rc = ready (self, err);
    return rc < 0 ? rc
                  : inline_read (&self->view, self->scratch, digest, data, len, err);
}

int namespace_chunk (namespace_t *self, const copykey_t *key, chunk_facts_t *facts,
                     dfs_error_t *err)
{
    memset (facts, 0, sizeof *facts);
    int rc = ready (self, err);
    if (rc < 0)
        return rc;
    Dfs__RecChunk *rec;
    rc = chunk_read (&self->view, self->scratch, key, &rec, err);
    if (rc > 0) {
        chunk_describe (&self->view, rec, facts);
        facts->policies = rec->policy;
        facts->n_policies = rec->n_policy;
    }
    return rc;
}

uint64_t namespace_index_at (namespace_t *self, uint64_t time_ns)
{
    uint64_t index;

    if (ready (self, NULL) < 0 ||
        time_index_find (&self->view, namespace_confirmed (self, time_ns),
                         self->applied, &index, NULL) <= 0)
        return 0;
    return index;
}

int namespace_policy (namespace_t *self, uint32_t id, arena_t *arena, Dfs__Policy **out,
                      dfs_error_t *err)
{
    uint8_t key[4];
    put32 (key, id);
    int rc = ready (self, err);
    return rc < 0 ? rc
                  : table_read (&self->view, T_POLICY, key, sizeof key,
                                &dfs__policy__descriptor, arena, out, err);
}

int namespace_seed (namespace_t *self, arena_t *arena, Dfs__RecSeed *out,
                    dfs_error_t *err)
{
    Dfs__RecSeed *seed;
    int rc = ready (self, err);

    if (rc >= 0)
        rc = table_read (&self->view, T_META, "seed", 4, &dfs__rec_seed__descriptor,
                         arena, &seed, err);
    if (rc > 0)
        *out = *seed;
    return rc;
}

int namespace_policies (namespace_t *self, arena_t *arena, Dfs__Policy ***out,
                        size_t *n, dfs_error_t *err)
{
    void **all = NULL;
    *n = 0;
    int rc = state_begin (self, err);
    if (rc == 0)
        rc = catalog_all (&self->view, T_POLICY, &dfs__policy__descriptor, arena,
                          POLICIES_MAX, &all, n, err);
    memcpy (out, &all, sizeof all);
    return rc;
}

int namespace_users (namespace_t *self, arena_t *arena, Dfs__User ***out, size_t *n,
                     dfs_error_t *err)
{
    void **all = NULL;
    *n = 0;
    int rc = state_begin (self, err);
    if (rc == 0)
        rc = catalog_all (&self->view, T_USER, &dfs__user__descriptor, arena, USERS_MAX,
                          &all, n, err);
    memcpy (out, &all, sizeof all);
    return rc;
}

int namespace_remembered (namespace_t *self, uint64_t session, uint64_t request,
                          arena_t *arena, Dfs__OpResult **result, dfs_error_t *err)
{
    const void *value;
    size_t len;
    uint8_t key[KEY_MAX];
    int rc = ready (self, err);
    if (rc == 0)
        rc = table_fetch (&self->view, T_REQUEST, key, key_pair (key, session, request),
                          &value, &len, err);
    if (rc <= 0)
        return rc;
    *result = dfs__op_result__unpack (arena_allocator (arena), len, value);
    if (!*result)
        return fail (err, DFS_EDAMAGED, "cannot decode the stored result of a request");
    if ((*result)->code == DFS_EXDEV) { /* only move_check may invite a copy */
        *result = NULL;
        return 0;
    }
    stored_reason_show_result (arena, *result);
    return 1;
}

/* The leader spares connected sessions, but it may have proposed the deletion already.
 */
int namespace_forgot_session (namespace_t *self, uint64_t session, uint64_t now,
                              dfs_error_t *err)
{
    Dfs__RecSession *rec;
    uint8_t key[KEY_MAX];
    int rc = ready (self, err);

    if (rc == 0)
        rc = table_read (&self->view, T_SESSION, key, key_id (key, session),
                         &dfs__rec_session__descriptor, self->scratch, &rec, err);
    if (rc <= 0)
        return rc < 0 ? rc : 1;
    return rec->expired && rec->seen_ns + session_retention (rec) < now + 3600 * SEC;
}

size_t namespace_idle_sessions (namespace_t *self, uint64_t time_ns, uint64_t *from,
                                uint64_t *out, size_t max)
{
    uint8_t key[KEY_MAX];
    size_t n = 0, looked = 0;
    if (state_begin (self, NULL) < 0)
        return 0;
    kv_cursor_t *cursor = table_cursor (&self->view, T_SESSION, NULL);
    if (!cursor)
        return 0;
    MDB_val k = {.mv_size = key_id (key, *from), .mv_data = key}, v;
    const uint64_t confirmed = namespace_confirmed (self, time_ns);
    int rc = kv_cursor_get (cursor, &k, &v, MDB_SET_RANGE);
    for (; rc == 0 && n < max && looked < SESSIONS_LOOKED; looked++) {
        if (looked % 256 == 0)
            arena_reset (self->scratch);
        Dfs__RecSession *rec = dfs__rec_session__unpack (
            arena_allocator (self->scratch), v.mv_size, v.mv_data);
        if (rec && ((rec->expired ? rec->seen_ns + session_retention (rec) < confirmed
                                  : rec->seen_ns < time_ns) ||
                    rec->seen_ns > self->counters[C_TIME]))
            out[n++] = get_be64 (k.mv_data);
        rc = kv_cursor_get (cursor, &k, &v, MDB_NEXT);
    }
    *from = rc == 0 ? get_be64 (k.mv_data) : 0;
    table_end_scan (&self->view, T_SESSION, cursor, rc, NULL);
    return n;
}

static bool has_number (const uint64_t *list, size_t n, uint64_t number)
{
    for (size_t i = 0; i < n; i++)
        if (list[i] == number)
            return true;
    return false;
}

size_t namespace_lockers (namespace_t *self, namespace_place_t *at, uint64_t *out,
                          bool *serves, size_t max)
{
    size_t n = 0, looked = 0;
    MDB_val k, v;
    if (state_begin (self, NULL) < 0 || table_size (&self->view, T_LOCK) == 0)
        return at->len = 0;
    kv_cursor_t *cursor = table_cursor (&self->view, T_LOCK, NULL);
    if (!cursor)
        return 0;
    k = (MDB_val){.mv_size = at->len, .mv_data = at->key};
    int rc = kv_cursor_get (cursor, &k, &v, at->len ? MDB_SET_RANGE : MDB_FIRST);
    for (; rc == 0 && n < max && looked < SESSIONS_LOOKED; looked++) {
        uint64_t session = get_be64 ((const uint8_t *)k.mv_data + 8);
        if (!has_number (out, n, session)) {
            Dfs__RecLocks *rec = dfs__rec_locks__unpack (NULL, v.mv_size, v.mv_data);
            serves[n] =
                rec && rec->n_locks && rec->locks[0]->owner == FILE_SERVER_OWNER;
            dfs__rec_locks__free_unpacked (rec, NULL);
            out[n++] = session;
        }
        rc = kv_cursor_get (cursor, &k, &v, MDB_NEXT);
    }
    at->len = rc == 0 ? k.mv_size : 0;
    memcpy (at->key, k.mv_data, at->len);
    table_end_scan (&self->view, T_LOCK, cursor, rc, NULL);
    return n;
}

const namespace_touched_t *namespace_touched (const namespace_t *self)
{
    return &self->touched;
}
