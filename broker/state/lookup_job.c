/* SPDX-License-Identifier: MPL-2.0 */
/* Clients' point look-ups: stat, open, extents, and where the chunks of a file are. An
 * answer is kept below what one envelope may hold; the rest is asked for again. */
#include <string.h>

#include "broker/namespace/query/extent_page.h"
#include "broker/state/storage_private.h"
#include "common/clock.h"
#include "common/units.h"
#include "msgs/auth/handle.h"
#include "msgs/auth/keys.h"
#include "msgs/check.h"

#define ATTR_BYTES   240               /* packed, without a symlink's target */
#define HANDLE_LIFE  (24 * 3600 * SEC) /* its version is kept by history, or gone */
#define LOCATE_LIMIT 256

static size_t attr_bytes (const Dfs__Attr *attr)
{
    return attr->n_xattrs || attr->n_quotas || attr->shares_hash || attr->quota_bytes ||
                   attr->quota_files || attr->bucket || attr->tracked || attr->object ||
                   attr->has_born_ns || attr->access_class
               ? dfs__attr__get_packed_size (attr)
               : ATTR_BYTES + (attr->has_target ? attr->target.len : 0) +
                     (attr->owner ? strlen (attr->owner) : 0);
}

/* Path I of a question. BASES has as many, or is NULL. */
static where_t where_of (const ProtobufCBinaryData *paths, const uint64_t *bases,
                         size_t i)
{
    return (where_t){bases ? bases[i] : 0, paths[i].data, paths[i].len};
}

/* --- stat --- */

/* Looks up WHERE at log index AT, or else its version ID unless that is NULL. */
static int stat_one (tables_t *tables, job_t *job, const where_t *where, uint64_t at,
                     const ProtobufCBinaryData *id, unsigned how, Dfs__Attr **attr,
                     dfs_error_t *err)
{
    if (id && at)
        return fail (err, DFS_EINVAL, "a version ID cannot have a point in time");
    return id ? namespace_stat_version (tables->ns, where, id, how, job->out, attr, err)
              : namespace_stat_at (tables->ns, at, where, how, job->out, attr, err);
}

static int test_lock (tables_t *tables, job_t *job, Dfs__StatReply *reply,
                      dfs_error_t *err)
{
    const Dfs__Stat *ask = job->env->stat;
    Dfs__OpLock body = DFS__OP_LOCK__INIT;
    Dfs__Op op = DFS__OP__INIT;

    if (ask->n_path_bases != 1 || ask->at)
        return fail (err, DFS_EPROTO, "a lock test needs one current inode");
    if (ask->lock_holders)
        return namespace_lock_holders (tables->ns, ask->path_bases[0], job->out, reply,
                                       err);
    body.inode = ask->path_bases[0];
    body.lock = ask->lock;
    body.test = true;
    op.op_case = DFS__OP__OP_LOCK;
    op.lock = &body;
    const Dfs__Entry entry = {.time_ns = job->log_time,
                              .session = job->session,
                              .user = job->user,
                              .caller_uid = ask->lock_uid,
                              .op = &op};
    reply->lock = message_new (job->out, lock);
    reply->lock->type = DFS__LOCK_TYPE__LOCK_NONE;
    reply->has_lock_token = true;
    int rc = check_op (&op, false, err);
    if (rc == 0)
        rc = namespace_test_lock (tables->ns, &entry, reply->lock, err);
    return rc < 0 ? rc
                  : namespace_lock_token (tables->ns, job->session, &reply->lock_token,
                                          err);
}

int lookup_stat (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    const Dfs__Stat *ask = job->env->stat;
    Dfs__StatReply *reply = out;
    unsigned how = (ask->follow ? STAT_FOLLOW : 0) | (ask->xattrs ? STAT_XATTRS : 0) |
                   (ask->small_xattrs ? STAT_SMALL_XATTRS : 0) |
                   (ask->quotas ? STAT_QUOTAS : 0) | (ask->bucket ? STAT_BUCKET : 0);
    const ProtobufCBinaryData *id = ask->has_version_id ? &ask->version_id : NULL;
    size_t room = ANSWER_ROOM;

    if (ask->lock || ask->lock_holders)
        return test_lock (tables, job, reply, err);
    if (ask->below && (ask->at || id))
        return fail (err, DFS_EINVAL,
                     "only the current tree can be searched for an inode");
    for (size_t i = 0; i < ask->n_paths; i++) {
        Dfs__StatResult *r =
            message_add (job->out, reply, results, message_new (job->out, stat_result));
        where_t where = where_of (ask->paths, ask->path_bases, i);

        r->code = room ? stat_one (tables, job, &where, ask->at, id, how, &r->attr, err)
                       : fail (err, DFS_ETOOBIG,
                               "the reply is full: request the remaining paths again");
        if (r->code == 0 && ask->below)
            r->code = namespace_check_below (tables->ns, ask->below, r->attr, err);
        if (r->code == 0 && ask->caller && !id && i == 0)
            r->code = namespace_stat_caller (tables->ns, ask, &where, r->attr, err);
        if (r->code == 0 && ask->caller)
            r->code = namespace_caller_quota (tables->ns, ask->caller->uid, job->out,
                                              r->attr, err);
        if (r->code == DFS_EAGAIN) /* clients repeat only a whole request */
            return DFS_EAGAIN;
        if ((r->code == 0 || r->code == DFS_ENOENT) &&
            (lookup_refuse_old_client (tables, job, &where, ask->follow, err) < 0 ||
             lookup_refuse_old_mount (tables, job, &where, ask->at, err) < 0))
            r->code = err->code;
        if (r->code < 0) {
            r->attr = NULL;
            /* The code says it all for what is simply not there. */
            if (r->code != DFS_ENOENT)
                r->text = arena_dup (job->out, err->text, strlen (err->text));
        }
        size_t bytes = 16 + (r->attr ? attr_bytes (r->attr) : 0) +
                       (r->text ? strlen (r->text) : 0);
        if (bytes > room) {
            r->attr = NULL;
            r->text = NULL;
            r->code = DFS_ETOOBIG;
            room = ask->xattrs ? 0 : room; /* the others may be as long */
        } else
            room -= bytes;
        if (ask->has_changed_after && r->attr &&
            r->attr->type == DFS__FILE_TYPE__FILE_DIRECTORY &&
            (ask->changed_versions ? namespace_changed_versions : namespace_changed) (
                tables->ns, r->attr->inode, ask->changed_after, &room, job->out, r,
                err) < 0)
            return err->code;
    }
    message_tell (reply, at, ask->at);
    return DFS_OK;
}

/* --- open and extents --- */

/* Finds the attributes of path I of an Open. */
static int find_file (tables_t *tables, job_t *job, size_t i, Dfs__Attr **attr,
                      dfs_error_t *err)
{
    const Dfs__Open *ask = job->env->open;
    unsigned how = STAT_FOLLOW | STAT_OPEN | (ask->xattrs ? STAT_XATTRS : 0);
    where_t where = where_of (ask->paths, ask->path_bases, i);

    if (lookup_refuse_old_mount (tables, job, &where, ask->at, err) < 0)
        return err->code;
    if (ask->n_generations > 0 && !ask->at)
        return namespace_stat_generation (tables->ns, ask->path_bases[i],
                                          ask->generations[i], how, job->out, attr,
                                          err);
    return stat_one (tables, job, &where, ask->at,
                     ask->has_version_id ? &ask->version_id : NULL, how, attr, err);
}

static int open_one (tables_t *tables, job_t *job, size_t i, size_t *room,
                     Dfs__OpenResult *r, dfs_error_t *err)
{
    int rc = *room ? find_file (tables, job, i, &r->attr, err)
                   : fail (err, DFS_EAGAIN,
                           "the reply is full: request the remaining paths again");
    if (rc < 0)
        return rc;
    if (r->attr->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        return lookup_refuse_directory (tables, job, r, err);
    if (r->attr->type != DFS__FILE_TYPE__FILE_REGULAR)
        return fail (err, DFS_EINVAL, "not a regular file");
    if (r->attr->object && r->attr->object->marker)
        return fail (err, DFS_EINVAL, "the version is a delete marker");
    if (r->attr->key_id && !job->env->open->verify &&
        lookup_key_info (tables, job, r->attr->key_id, &r->key, err) < 0)
        return err->code;
    size_t fixed = attr_bytes (r->attr) + HANDLE_LEN + 32 +
                   (r->key ? dfs__key_info__get_packed_size (r->key) : 0);
    if (fixed > *room) {
        *room = 0;
        return fail (err, DFS_EAGAIN,
                     "the reply is full: request the remaining paths again");
    }
    *room -= fixed;
    handle_t handle = {.user = job->user,
                       .inode = r->attr->inode,
                       .version = r->attr->layout ? r->attr->layout : r->attr->version,
                       .expiry_ns = job->log_time + HANDLE_LIFE,
                       .since = namespace_applied (tables->ns)};
    lookup_limit_handle (tables, &handle);
    r->handle.data = arena_need (job->out, HANDLE_LEN);
    r->handle.len = HANDLE_LEN;
    r->has_handle = true;
    handle_pack (&handle, tables->handle_key, r->handle.data);
    if (job->env->open->verify)
        return DFS_OK;
    extent_page_t page;
    rc = extent_page_read (tables->ns, job->out, &handle, 0, job->env->open->data_end,
                           room, &page, err);
    if (rc == DFS_OK && page.n == 0 && page.more)
        rc = fail (err, DFS_EAGAIN,
                   "the reply is full: request the remaining paths again");
    if (rc < 0)
        return rc;
    r->extents = page.extents;
    r->n_extents = page.n;
    r->has_more = r->more = page.more;
    r->inline_ = page.inlined;
    r->n_inline_ = page.n_inlined;
    return DFS_OK;
}

int lookup_open (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    const Dfs__Open *ask = job->env->open;
    Dfs__Opened *reply = out;
    size_t room = ANSWER_ROOM;

    for (size_t i = 0; i < ask->n_paths; i++) {
        Dfs__OpenResult *r =
            message_add (job->out, reply, results, message_new (job->out, open_result));
        int code = open_one (tables, job, i, &room, r, err);

        if (code == DFS_EAGAIN && i == 0) /* it waits for a restore */
            return code;
        if (code == DFS_EAGAIN) { /* no room for this one, nor for the rest */
            reply->n_results = i;
            break;
        }
        if (code < 0) {
            Dfs__KeyInfo *key = code == DFS_EISDIR ? r->key : NULL;
            dfs__open_result__init (r);
            r->key = key;
            r->text = arena_dup (job->out, err->text, strlen (err->text));
        }
        r->code = code;
    }
    message_tell (reply, at, ask->at);
    return DFS_OK;
}

static int take_handle (tables_t *tables, job_t *job, const ProtobufCBinaryData *data,
                        handle_t *handle, dfs_error_t *err)
{
    int rc = handle_unpack (data->data, data->len, tables->handle_key, handle, err);

    if (rc == DFS_EAUTH && KEYS_HMAC_GENERATION (tables->hmac_id))
        return fail (err, DFS_ESTALE, "cluster-hmac was replaced: open the file again");
    if (rc < 0)
        return rc;
    if (handle->user != job->user)
        return fail (err, DFS_EPERM, "the file handle belongs to another user");
    if (handle_expired (handle, job->log_time, namespace_term (tables->ns)) ||
        (handle->since < namespace_rights_lost (tables->ns) &&
         !namespace_reads_all (tables->ns, job->user)))
        return fail (err, DFS_ESTALE,
                     "the file handle has expired: open the file again");
    return DFS_OK;
}

int lookup_extents (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    const Dfs__Extents *ask = job->env->extents;
    Dfs__ExtentsReply *reply = out;
    size_t room = ANSWER_ROOM;
    handle_t handle;
    extent_page_t page;
    int rc = take_handle (tables, job, &ask->handle, &handle, err);

    if (rc == DFS_OK)
        rc = extent_page_read (tables->ns, job->out, &handle, ask->offset,
                               ask->data_end, &room, &page, err);
    if (rc < 0)
        return rc;
    reply->extents = page.extents;
    reply->n_extents = page.n;
    reply->has_more = reply->more = page.more;
    reply->inline_ = page.inlined;
    reply->n_inline_ = page.n_inlined;
    return DFS_OK;
}

/* --- where chunks are: Locate answers with it, Verify gives it to the core --- */

static void key_of (const Dfs__Extent *e, copykey_t *key)
{
    memset (key, 0, sizeof *key);
    key->domain = e->domain;
    memcpy (key->digest, e->digest.data, sizeof key->digest);
}

static Dfs__LocatedChunk *located (tables_t *tables, arena_t *arena,
                                   const Dfs__Extent *e, dfs_error_t *err)
{
    Dfs__LocatedChunk *c = message_new (arena, located_chunk);
    copykey_t *key = arena_need (arena, sizeof *key);
    location_t found[LOCATIONS_MAX];
    chunk_facts_t facts = {0};
    int n = 0;

    key_of (e, key);
    c->key = message_new (arena, copy_key);
    check_put_copykey (key, c->key);
    c->offset = e->offset;
    c->length = e->has_chunk_length ? e->chunk_length : e->length;
    if (e->kind == DFS__EXTENT_KIND__EXTENT_CHUNK &&
        namespace_chunk (tables->ns, key, &facts, err) < 0)
        return NULL;
    if (e->kind == DFS__EXTENT_KIND__EXTENT_INLINE || facts.carried)
        c->has_inlined = c->inlined = true;
    else
        n = locations_find (tables->locations, key, found, err);
    if (n < 0)
        return NULL;
    message_tell (c, data_shards, facts.code.k);
    message_tell (c, parity_shards, facts.code.m);
    message_tell (c, accepted, facts.code.accepted);
    for (int i = 0; i < n; i++) {
        size_t k = 0;
        while (k < c->n_replicas && (c->replicas[k]->worker != found[i].worker ||
                                     c->replicas[k]->part != found[i].part))
            k++; /* two disks of one worker are one replica */
        if (found[i].damaged || k < c->n_replicas ||
            lookup_is_dropped (tables, key, &found[i]))
            continue;
        Dfs__Replica *r =
            message_add (arena, c, replicas, message_new (arena, replica));
        r->worker = found[i].worker;
        message_set (r, birth, found[i].birth);
        message_tell (r, part, found[i].part);
        message_tell (r, stored_length, found[i].stored);
        if (found[i].part > 0) {
            r->stripe = message_new (arena, stripe);
            r->stripe->id = found[i].stripe.id;
            r->stripe->encoding = found[i].stripe.encoding;
            r->stripe->length = found[i].stripe.length;
        }
        message_set (r, state, (uint32_t)core_worker_state (tables->core, r->worker));
        const char *location = core_worker_location (tables->core, r->worker);
        r->location = arena_dup (arena, location, strlen (location));
    }
    return c;
}

/* A page of the file that DATA is a handle of, from OFFSET on, and where the next one
 * begins: 0 behind the last. */
static int read_extents (tables_t *tables, job_t *job, const ProtobufCBinaryData *data,
                         uint64_t offset, size_t limit, extent_page_t *page,
                         uint64_t *next, dfs_error_t *err)
{
    handle_t handle;
    int rc = take_handle (tables, job, data, &handle, err);

    if (rc == DFS_OK)
        rc = namespace_extents (tables->ns, handle.inode, handle.version, offset, limit,
                                job->out, &page->extents, &page->n, &page->more, err);
    if (rc < 0)
        return rc;
    const Dfs__Extent *last = page->n > 0 ? page->extents[page->n - 1] : NULL;
    *next = page->more && last ? last->offset + last->length : 0;
    return DFS_OK;
}

int lookup_locate (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    const Dfs__Locate *ask = job->env->locate;
    size_t limit =
        ask->has_limit && ask->limit < LOCATE_LIMIT ? ask->limit : LOCATE_LIMIT;
    Dfs__Located *reply = out;
    extent_page_t page;
    int rc = read_extents (tables, job, &ask->handle, ask->offset, limit ? limit : 1,
                           &page, &reply->next_offset, err);

    if (rc < 0)
        return rc;
    reply->has_next_offset = reply->next_offset > 0;
    for (size_t i = 0; i < page.n; i++) {
        if (page.extents[i]->kind == DFS__EXTENT_KIND__EXTENT_HOLE)
            continue;
        Dfs__LocatedChunk *c = located (tables, job->out, page.extents[i], err);
        if (!c)
            return err->code;
        message_add (job->out, reply, chunks, c);
    }
    return DFS_OK;
}

/* The reactor has the core ask the workers, and answers then. */
int lookup_verify (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    const Dfs__Verify *ask = job->env->verify;
    size_t limit = CORE_VERIFY_KEYS;
    extent_page_t page;

    (void)out;
    if (ask->has_limit && ask->limit > 0 && ask->limit < limit)
        limit = ask->limit;
    int rc = read_extents (tables, job, &ask->handle, ask->offset, limit, &page,
                           &job->next_offset, err);
    if (rc < 0)
        return rc;
    job->keys = arena_need (job->out, page.n * sizeof *job->keys);
    for (size_t i = 0; i < page.n; i++)
        if (page.extents[i]->kind == DFS__EXTENT_KIND__EXTENT_CHUNK)
            key_of (page.extents[i], &job->keys[job->n_keys++]);
    return DFS_OK;
}

#define LOOKUP(name, BODY, selector, reply, senders, thread, properties, cost,         \
               subject, handler, lookup)                                               \
    lookup,
static lookup_f *const lookups[] = {REQUEST_TABLE (LOOKUP)};

void lookup_job (tables_t *tables, job_t *job)
{
    const request_row_t *row = request_row (job->env);
    dfs_error_t err;

    if (!lookups[row->id]) {
        job_refuse (job, DFS_EINTERNAL, "unknown type of lookup request");
        return;
    }
    if (job->expires && clock_mono () >= job->expires) {
        job_refuse (job, DFS_ETIMEOUT,
                    "the request timed out before the broker could process it");
        return;
    }
    const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field (
        &dfs__envelope__descriptor, row->reply);
    void *reply = arena_message (job->out, field->descriptor);
    namespace_ask_as (tables->ns, job->user);
    int rc = lookups[row->id](tables, job, reply, &err);
    namespace_ask_as (tables->ns, 0);
    if (rc < 0)
        job_refuse (job, rc, err.text);
    else
        envelope_put (&job->answer, reply);
}
