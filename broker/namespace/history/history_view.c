/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the views of earlier points in time and the table `whole`, and translates
 * a time or a snapshot name into a log index. */
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>
#include <time.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/history/snapshot_table.h"
#include "broker/namespace/history/time_index.h"
#include "common/units.h"
#include "msgs/features.h"

int history_view (const view_t *now, uint64_t at, uint64_t applied, view_t *out,
                  dfs_error_t *err)
{
    if (at > applied)
        return fail_reason (err, DFS_EINVAL, REASON_VERSION_IN_FUTURE, at, applied);
    *out = *now;
    out->at_ns = time_index_time (out, at);
    out->at_coarse = time_index_is_coarse (out, out->at_ns);
    out->at = at;
    return 0;
}

/* Returns the index in the row of POLICY, or 0 if there is no row. The row of policy 0
 * applies to all policies. The upgrade to format level 2 creates that row. */
static uint64_t read_complete_from (view_t *view, uint32_t policy)
{
    uint8_t key[4];
    const void *value;
    size_t len;
    put32 (key, policy);
    int rc = table_fetch (view, T_WHOLE, key, sizeof key, &value, &len, NULL);
    return rc > 0 && len == 8 ? get_be64 (value) : 0;
}

uint64_t history_complete_from (view_t *view, uint32_t policy)
{
    uint64_t all = read_complete_from (view, 0),
             own = read_complete_from (view, catalog_base (view->catalog, policy));
    return own > all ? own : all;
}

int history_set_complete_from (op_t *op, uint32_t policy, uint64_t index,
                               dfs_error_t *err)
{
    uint8_t key[4], value[8];
    if (read_complete_from (op->view, policy) >= index ||
        PLANTED_HISTORY (HISTORY_BUG_SILENT_PRUNE))
        return 0;
    past_alter (op);
    put32 (key, policy);
    put64 (value, index);
    return table_store (op, T_WHOLE, key, sizeof key, value, sizeof value, PUT_ANY,
                        err);
}

static void format_time (uint64_t time_ns, char out[32])
{
    time_t second = (time_t)(time_ns / SEC);
    struct tm tm;
    if (!gmtime_r (&second, &tm) ||
        strftime (out, 32, "%Y-%m-%d %H:%M:%S UTC", &tm) == 0)
        out[0] = 0;
}

int history_refuse_pruned (view_t *view, uint32_t policy, dfs_error_t *err)
{
    char name[256];
    uint64_t complete = history_complete_from (view, policy);
    const bool later = complete > view->at;
    uint64_t time = time_index_time (view, complete);
    snapshot_nearest (view, view->at, policy, name);
    return fail_reason (err, DFS_EPRUNED, REASON_VERSION_PRUNED, view->at,
                        reason_if (later, complete), reason_if (later && time, time),
                        name[0] ? name : NULL);
}

bool history_is_complete (view_t *view, arena_t *arena, uint32_t policy)
{
    return view->at >= history_complete_from (view, policy) ||
           snapshot_covers (view, arena, view->at, policy);
}

/* --- resolving a requested point in time --- */

static int find_time (namespace_t *ns, uint64_t time, uint64_t now, uint64_t *index,
                      dfs_error_t *err)
{
    char text[32];
    if (namespace_level (ns) < FEATURE_HISTORY_QUEUES)
        return fail (
            err, DFS_EVERSION,
            "selecting history by time needs format level 2: give a version number "
            "instead, or ask an administrator to run 'dfs-client admin upgrade'");
    format_time (time, text);
    if (time > now)
        return fail (err, DFS_EINVAL, "%s is in the future", text);
    int rc = time_index_find (&ns->view, time, ns->applied, index, err);
    if (rc != 0)
        return rc;
    uint64_t version, first = time_index_first (&ns->view, &version);
    char known[32];
    format_time (first, known);
    return fail (err, DFS_EPRUNED,
                 "there is no history for %s: the earliest known point in time is %s, "
                 "version %" PRIu64,
                 text, first ? known : "now", first ? version : ns->applied);
}

int namespace_moment (namespace_t *self, const Dfs__Moment *asked, uint64_t now_ns,
                      Dfs__MomentReply *out, dfs_error_t *err)
{
    view_t view;
    int rc = state_begin (self, err);
    uint64_t time = asked->has_ago_ns
                        ? (asked->ago_ns < now_ns ? now_ns - asked->ago_ns : 1)
                        : asked->time_ns;
    dfs__moment_reply__init (out);
    out->now_ns = now_ns;
    /* NOW_NS may contain a leap that is not in the log yet. */
    set_field (
        out, confirmed_ns,
        namespace_confirmed (self, MIN (now_ns, self->counters[C_TIME] + PAUSE_NS)));
    out->index = asked->index ? asked->index : self->applied;
    if (rc == 0 && asked->snapshot) {
        rc = snapshot_find (&self->view, self->leaf, asked->snapshot, &out->index, err);
        if (rc == 0)
            rc =
                fail (err, DFS_ENOENT, "no snapshot is named '%.64s'", asked->snapshot);
    }
    if (rc >= 0 && time)
        rc = find_time (self, time, now_ns, &out->index, err);
    if (rc >= 0)
        rc = history_view (&self->view, out->index, self->applied, &view, err);
    if (rc < 0)
        return rc;
    out->has_time_ns = view.at_ns != 0;
    out->time_ns = view.at_ns;
    return 0;
}
