/* SPDX-License-Identifier: MPL-2.0 */
/* Stores and lists the rows of the table `audit`. Writing a row also deletes a few
 * expired rows, so expiry needs no log entries of its own. */
#include "broker/namespace/admin/audit.h"

#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/stored_reason.h"
#include "broker/namespace/db/tables.h"
#include "common/bytes.h"
#include "common/units.h"
#include "msgs/features.h"

enum {
    FROZEN_SIZE = 1024, /* of a text that format levels 2 and 3 store */
    PAGE_ROWS = 1000,
    EXPIRE_BATCH = 4,
    RUN_SEARCH = 16, /* the newest rows, among which an assignment looks for its run */
};
#define RETENTION_NS (366ULL * 24 * 3600 * SEC)
#define RUN_NS       (60 * SEC) /* the time for which a row counts further assignments */

/* Returns the record in the row K and V, or NULL if the view is broken. */
static Dfs__RecAudit *decode (op_t *op, const MDB_val *k, const MDB_val *v,
                              dfs_error_t *err)
{
    Dfs__RecAudit *rec =
        dfs__rec_audit__unpack (arena_allocator (op->scratch), v->mv_size, v->mv_data);

    if (rec && k->mv_size == 8)
        return rec;
    broken (op->view, err, DFS_EDAMAGED, "an audit record is malformed", 0);
    return NULL;
}

/* Deletes up to EXPIRE_BATCH rows that are older than a year. */
static int expire_old (op_t *op, dfs_error_t *err)
{
    for (int i = 0; i < EXPIRE_BATCH; i++) {
        uint8_t key[8];
        MDB_val k, v;
        int rc = table_seek (op->view, T_AUDIT, "", 0, &k, &v, err);
        if (rc <= 0)
            return rc;
        const Dfs__RecAudit *rec = decode (op, &k, &v, err);
        if (!rec)
            return DFS_EDAMAGED;
        if (rec->time_ns + RETENTION_NS >= op_confirmed (op))
            return 0;
        memcpy (key, k.mv_data, sizeof key);
        rc = table_del (op, T_AUDIT, key, sizeof key, err);
        if (rc < 0)
            return rc;
    }
    return 0;
}

int audit_write (op_t *op, uint32_t user, Dfs__Reason *reason, dfs_error_t *err)
{
    Dfs__RecAudit rec = DFS__REC_AUDIT__INIT;
    char frozen[FROZEN_SIZE];
    uint8_t key[KEY_MAX];

    rec.time_ns = op->time;
    rec.has_user = user != 0;
    rec.user = user;
    if (namespace_level (op->ns) >= FEATURE_REASONS)
        rec.reason = reason;
    else
        rec.what = reason_format_frozen (reason, frozen, sizeof frozen);
    int rc = expire_old (op, err);
    return rc < 0 ? rc
                  : table_write (op, T_AUDIT, key, key_id (key, op->index), &rec.base,
                                 PUT_LAST, err);
}

/* The arguments of REASON_AUDIT_ASSIGN and REASON_AUDIT_PUBLIC_ACL. */
enum { RUN_SUBJECT, RUN_DETAIL, RUN_FIRST, RUN_MORE, RUN_LAST, RUN_ARGUMENTS };

static bool is_run (const Dfs__RecAudit *rec, uint32_t user, const Dfs__Reason *like)
{
    return rec->user == user && rec->reason && rec->reason->number == like->number &&
           rec->reason->n_arguments == RUN_ARGUMENTS &&
           rec->reason->arguments[RUN_SUBJECT]->number ==
               like->arguments[RUN_SUBJECT]->number;
}

int audit_write_run (op_t *op, Dfs__Reason *reason, reason_path_t path,
                     dfs_error_t *err)
{
    uint64_t index = op->index;
    uint8_t key[KEY_MAX];
    MDB_val k, v;

    if (namespace_level (op->ns) < FEATURE_ASSIGN_AUDIT)
        return 0;
    for (int i = 0; i < RUN_SEARCH; i++) {
        int rc =
            table_before (op->view, T_AUDIT, key, key_id (key, index), &k, &v, err);
        if (rc < 0)
            return rc;
        if (rc == 0)
            break;
        Dfs__RecAudit *rec = decode (op, &k, &v, err);
        if (!rec)
            return DFS_EDAMAGED;
        if (rec->time_ns + RUN_NS <= op->time || rec->time_ns > op->time)
            break;
        index = get_be64 (k.mv_data);
        if (is_run (rec, op->user, reason)) {
            Dfs__ReasonArgument **run = rec->reason->arguments;
            reason_set_number (run[RUN_MORE], run[RUN_MORE]->number + 1);
            reason_set_path (run[RUN_LAST], path);
            return table_write (op, T_AUDIT, key, key_id (key, index), &rec->base,
                                PUT_ANY, err);
        }
    }
    return audit_write (op, op->user, reason, err);
}

int audit_write_assignment (op_t *op, uint32_t policy, reason_path_t path,
                            dfs_error_t *err)
{
    const Dfs__Policy *assigned = catalog_policy (&op->ns->catalog, policy);

    return audit_write_run (op,
                            REASON (REASON_AUDIT_ASSIGN, policy,
                                    assigned ? assigned->name : NULL, path,
                                    reason_if (false, 0), reason_path (0, NULL, 0)),
                            path, err);
}

int namespace_audit (namespace_t *self, const Dfs__Audit *request, uint32_t asker,
                     arena_t *arena, Dfs__AuditReply *out, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t len = key_id (key, request->from + 1);
    char what[REASON_TEXT_SIZE];
    MDB_val k, v;
    int rc = state_begin (self, err);

    dfs__audit_reply__init (out);
    if (rc == 0 && !principal_is_admin (&self->catalog, asker))
        rc = fail (err, DFS_EPERM, "only administrators can read the audit log");
    out->rows = arena_alloc (arena, PAGE_ROWS * sizeof *out->rows);
    if (rc < 0 || !out->rows)
        return rc < 0 ? rc : fail (err, DFS_ENOMEM, "out of memory for the reply");
    while ((rc = table_seek (&self->view, T_AUDIT, key, len, &k, &v, err)) > 0) {
        const size_t mark = arena_mark (arena);
        uint64_t index = get_be64 (k.mv_data);
        const Dfs__RecAudit *rec =
            dfs__rec_audit__unpack (arena_allocator (arena), v.mv_size, v.mv_data);
        Dfs__AuditRow *row = arena_alloc (arena, sizeof *row);
        if (!rec || !row)
            return fail (err, DFS_EDAMAGED, "cannot decode an audit record");
        len = key_id (key, index + 1);
        if (rec->time_ns < request->since_ns) {
            arena_rewind (arena, mark);
            continue;
        }
        if (out->n_rows == PAGE_ROWS) {
            set_field (out, more, true);
            return 0;
        }
        dfs__audit_row__init (row);
        row->index = index;
        row->time_ns = rec->time_ns;
        if (rec->reason)
            set_field (row, reason, rec->reason->number);
        stored_reason_show (REASONS_AUDIT, rec->what, rec->reason, what);
        row->what = arena_dup (arena, what, strlen (what));
        if (!row->what)
            return fail (err, DFS_ENOMEM, "out of memory for the reply");
        if (rec->has_user) {
            const char *name = principal_name (&self->catalog, rec->user);
            row->user = arena_dup (arena, name, strlen (name));
        }
        out->rows[out->n_rows++] = row;
    }
    return rc;
}
