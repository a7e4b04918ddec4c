/* SPDX-License-Identifier: MPL-2.0 */
#include <string.h>
#include <sys/param.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/ops/requests.h"
#include "broker/namespace/ops/upload.h"
#include "broker/namespace/records/open_files.h"
#include "broker/namespace/versions/version_save.h"
#include "msgs/features.h"

#define FORGET_MAX 64 /* results dropped by one entry: more than it can add */

static int read_session (op_t *op, uint64_t id, Dfs__RecSession **out, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    return table_read (op->view, T_SESSION, key, key_id (key, id),
                       &dfs__rec_session__descriptor, op->scratch, out, err);
}

static int write_session (op_t *op, uint64_t id, const Dfs__RecSession *rec,
                          dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    return table_write (op, T_SESSION, key, key_id (key, id), &rec->base, PUT_ANY, err);
}

static int too_old (op_t *op, Dfs__OpResult **result, int code, Dfs__Reason *reason)
{
    dfs_error_t why;
    op_set_refusal (op, reason_fail (&why, code, reason), &why);
    *result = op->result;
    return 1;
}

/* Returns true if the expired SESSION may have had a result for REQUEST, and has
 * dropped it. */
static bool may_have_dropped (const op_t *op, const Dfs__RecSession *session,
                              uint64_t request)
{
    return !session->mount && (request <= session->last_request ||
                               namespace_level (op->ns) < FEATURE_UNSEEN_REQUESTS);
}

int request_begin (op_t *op, const Dfs__Entry *entry, Dfs__RecSession *session,
                   Dfs__OpResult **result, dfs_error_t *err)
{
    dfs__rec_session__init (session);
    if (!entry->has_session)
        return 0;
    Dfs__RecSession *old;
    int rc = read_session (op, entry->session, &old, err);
    if (rc < 0)
        return rc;
    if (rc > 0) {
        *session = *old;
        if (old->expired && may_have_dropped (op, old, entry->request))
            return too_old (op, result, DFS_EEXPIRED, REASON (REASON_SESSION_EXPIRED));
        if (old->user && old->user != entry->user)
            return too_old (op, result, DFS_EEXPIRED, REASON (REASON_SESSION_OF_OTHER));
    } else
        op->ns->counters[C_SESSIONS]++;
    uint64_t request = entry->request;
    if (rc == 0)
        return 0;
    const void *value;
    size_t len;
    uint8_t key[KEY_MAX];
    if (request && request <= session->last_request) {
        rc = table_fetch (op->view, T_REQUEST, key,
                          key_pair (key, entry->session, request), &value, &len, err);
        if (rc < 0)
            return rc;
        if (rc > 0) {
            *result =
                dfs__op_result__unpack (arena_allocator (op->scratch), len, value);
            return *result ? 1
                           : broken (op->view, err, DFS_EDAMAGED,
                                     "cannot decode the stored result of a request",
                                     request);
        }
    }
    if (request && request < session->done_below)
        return too_old (op, result, DFS_ESTALE, REASON (REASON_RESULT_FORGOTTEN));
    if (session->expired)
        return too_old (op, result, DFS_EEXPIRED, REASON (REASON_EXPIRED_BEFORE));
    return 0;
}

/* Drops results of SESSION below request LOW, at most MAX; 1 when there may be more. */
static int forget_below (op_t *op, uint64_t session, uint64_t low, unsigned max,
                         dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t n = key_pair (key, session, 0);
    for (; max > 0; max--) {
        MDB_val k, v;
        int rc = table_seek (op->view, T_REQUEST, key, n, &k, &v, err);
        if (rc <= 0)
            return rc;
        const uint8_t *found = k.mv_data;
        if (memcmp (found, key, 8) != 0 || get_be64 (found + 8) >= low)
            return 0;
        uint8_t first[16];
        memcpy (first, found, sizeof first);
        rc = table_del (op, T_REQUEST, first, sizeof first, err);
        if (rc < 0)
            return rc;
    }
    return 1;
}

int request_end (op_t *op, const Dfs__Entry *entry, Dfs__RecSession *session,
                 dfs_error_t *err)
{
    if (!entry->has_session)
        return 0;
    uint64_t id = entry->session;
    uint64_t request = entry->request;
    uint64_t last = session->last_request > request ? session->last_request : request;
    uint64_t done = entry->done_below <= last ? entry->done_below : last + 1;
    if (last >= REQUESTS_KEPT && done < last - REQUESTS_KEPT + 1)
        done = last - REQUESTS_KEPT + 1;
    if (done < session->done_below)
        done = session->done_below;
    int rc = 0;
    if (entry->op->op_case == DFS__OP__OP_LOCK && op->result->code == 0 &&
        namespace_level (op->ns) >= FEATURE_LOCK_FENCING) {
        if (!session->lock_token)
            set_field (session, lock_token, op->index);
        set_field (op->result, lock_token, session->lock_token);
    }
    /* What must wait is decided when it is asked again. */
    bool later = op->result->has_code && op->result->code == DFS_EAGAIN;
    if (request && request >= done && !later) {
        uint8_t key[KEY_MAX];
        rc = table_write (op, T_REQUEST, key, key_pair (key, id, request),
                          &op->result->base, PUT_NEW, err);
    }
    /* DONE can advance by more than FORGET_MAX, so later entries drop the rest. This
     * comes last, because LMDB writes an extra page each time a table becomes empty. */
    if (rc >= 0 && (done > session->done_below ||
                    (done && namespace_level (op->ns) >= FEATURE_RESULT_LIMIT)))
        rc = forget_below (op, id, done, FORGET_MAX, err);
    if (rc < 0)
        return rc;
    session->seen_ns = op->time;
    session->index = op->index;
    if (done)
        set_field (session, done_below, done);
    if (last)
        set_field (session, last_request, last);
    if (op->asker)
        set_field (session, user, op->asker);
    if (entry->mount)
        set_field (session, mount, true);
    return write_session (op, id, session, err);
}

/* Deletes the record of an expired session, together with the results that it kept. */
static int forget_session (op_t *op, uint64_t id, const Dfs__RecSession *rec,
                           dfs_error_t *err)
{
    uint8_t key[KEY_MAX];

    if (rec->mount && op->records + REQUESTS_KEPT + FORGET_MAX > op->limit)
        return 0; /* a later entry does it */
    const int rc = forget_below (op, id, UINT64_MAX, REQUESTS_KEPT + 1, err);
    return rc ? MIN (rc, 0) : table_del (op, T_SESSION, key, key_id (key, id), err);
}

static int expire_one (op_t *op, uint64_t id, dfs_error_t *err)
{
    Dfs__RecSession *rec;
    int rc = read_session (op, id, &rec, err);
    if (rc <= 0)
        return rc;
    if (rec->seen_ns >
        op->time) { /* log time has gone back, so the wait begins again */
        rec->seen_ns = op->time;
        return write_session (op, id, rec, err);
    }
    uint64_t silent = op->time - rec->seen_ns;
    if (rec->expired)
        return silent < session_retention (rec) ? 0 : forget_session (op, id, rec, err);
    if (silent < SESSION_GUARD_NS)
        return 0;
    unsigned used = op->records + REQUESTS_KEPT + FORGET_MAX;
    if (used + UPLOAD_INLINE_PAGES > op->limit)
        return 0;                            /* next time */
    if (rec->lock_token) { /* its locks may end before the session does */
        rec->has_lock_token = false;
        if ((rc = write_session (op, id, rec, err)) < 0)
            return rc;
    }
    op->limit -= REQUESTS_KEPT + FORGET_MAX; /* uploads leave room for the results */
    rc = upload_drop_session (op, id, err);
    if (rc == 0)
        rc = open_files_drop_session (op, id, version_finish_draft, err);
    op->limit += REQUESTS_KEPT + FORGET_MAX;
    if (rc == 0)
        rc = forget_below (op, id, rec->mount ? rec->done_below : UINT64_MAX,
                           op->limit - op->records, err);
    if (rc != 0)
        return rc < 0 ? rc : 0; /* more than one entry may drop: next time */
    set_field (rec, expired, true);
    op->ns->counters[C_SESSIONS]--;
    return write_session (op, id, rec, err);
}

/* The token ends first, because one entry may be too small for all the locks. */
static int free_locks (op_t *op, uint64_t id, dfs_error_t *err)
{
    Dfs__RecSession *rec;
    int rc = read_session (op, id, &rec, err);

    if (rc > 0 && rec->lock_token) {
        rec->has_lock_token = false;
        rc = write_session (op, id, rec, err);
    }
    return rc < 0 ? rc : open_files_drop_session (op, id, NULL, err);
}

int op_session_expire (op_t *op, const Dfs__OpSessionExpire *expire, dfs_error_t *err)
{
    int rc = 0;
    if (expire->clear_traces) {
        op->ns->counters[C_CLEARED] = op->index;
        op->ns->counters[C_ERASED] = 0;
    }
    for (size_t i = 0; rc == 0 && i < expire->n_sessions; i++)
        rc = expire->locks ? free_locks (op, expire->sessions[i], err)
                           : expire_one (op, expire->sessions[i], err);
    return rc < 0 ? rc : 0;
}
