/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the check pass of a restore, on the storage thread. The pass finds every
 * reason to refuse the restore before the tree changes, and fills in the report.
 *
 * state->sums holds the growth in bytes and in entries: first of the whole restore,
 * then of each directory on the stack. state->owners holds three numbers for each user
 * with a quota: the ID, and the growth in bytes and in files. Negative growth wraps
 * around. */
#include <string.h>

#include "broker/namespace/db/stored_reason.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/quota/quota.h"
#include "broker/namespace/records/usage.h"
#include "broker/namespace/restore/restore_links.h"
#include "broker/namespace/restore/restore_private.h"
#include "msgs/path.h"
#include "msgs/transport/envelope.h"

#define count(report, field, by) message_tell (report, field, (report)->field + (by))

/* --- notes --- */

enum {
    SHOWN_MAX = 159
}; /* bytes of a path in a refusal, which leaves space for its cause */

/* Returns the length of the prefix of job->after that the user may see. */
static size_t visible_length (const restore_t *r)
{
    const Dfs__RecJob *job = r->job;
    size_t level = 0;

    if (r->reads_all || job->n_made == 0)
        return job->after.len;
    for (size_t i = 0; i < job->after.len; i++) {
        if (r->state->flags[0] & DIR_PRIVATE)
            return 0;
        if (job->after.data[i] == '/' && r->state->flags[++level] & DIR_PRIVATE)
            return i;
    }
    return job->after.len;
}

/* Adds a note about the current name to the result. */
static void add_note (restore_t *r, const dfs_error_t *why, bool fatal)
{
    arena_t *arena = r->op->scratch;
    Dfs__RestoreNote *row =
        message_add (arena, r->report, notes, message_new (arena, restore_note));

    row->path.len = visible_length (r);
    row->path.data = arena_dup (arena, r->job->after.data, row->path.len);
    stored_reason_set (namespace_level (r->op->ns), arena, why, &row->text,
                       &row->reason);
    message_tell (row, code, why->code);
    message_tell (row, failed, fatal);
}

/* Refuses the restore for a reason that concerns the current name. */
static int refuse_name (restore_t *r, const dfs_error_t *why, dfs_error_t *err)
{
    const size_t len = visible_length (r);
    Dfs__Reason *cause = reason_of_error (why, arena_allocator (r->op->scratch));

    if (len == 0 || !cause)
        return fail_from (err, why->code, why);
    return fail_reason (
        err, why->code, REASON_RESTORE_FAILED,
        reason_path (0, r->job->after.data, len < SHOWN_MAX ? len : SHOWN_MAX), cause);
}

/* --- quotas --- */

static int charge_owner (restore_t *r, uint32_t user, uint64_t bytes, uint64_t files,
                         dfs_error_t *err)
{
    Dfs__RecRestore *state = r->state;
    usage_t usage;
    size_t i = 0;
    int rc = usage_read (r->op->view, user, &usage, err);

    if (rc < 0 || (!usage.quota_bytes && !usage.quota_files))
        return rc;
    while (i < state->n_owners && state->owners[i] != user)
        i += 3;
    if (i == state->n_owners)
        state->n_owners += 3;
    state->owners[i] = user;
    state->owners[i + 1] += bytes;
    state->owners[i + 2] += files;
    return 0;
}

/* Adds BYTES and ENTRIES to the growth of the current directory and of REC's owner. */
static int charge (restore_t *r, const Dfs__RecInode *rec, uint64_t bytes,
                   uint64_t entries, dfs_error_t *err)
{
    uint64_t *sums = &r->state->sums[2 * r->job->n_made];
    const uint32_t owner = usage_owner (rec);

    sums[0] += bytes;
    sums[1] += entries;
    return owner ? charge_owner (r, owner, bytes, entries, err) : 0;
}

/* Returns 1 unless the pass has met the source file under another name. */
static int is_first_name (restore_t *r, const side_t *want, dfs_error_t *err)
{
    uint64_t copy;

    if (!restore_links_possible (want->rec))
        return 1;
    int rc = restore_links_find (r->op, r->state->key, want->id, &copy, err);
    if (rc != 0)
        return rc < 0 ? rc : 0;
    rc = restore_links_add (r->op, r->state->key, want->id, 0, err);
    return rc < 0 ? rc : 1;
}

static uint64_t bytes_of (const side_t *side)
{
    return sums_of (side->rec).n[D_BYTES];
}

/* An entry that is restored in place has its latest owner. */
static int charge_added (restore_t *r, const side_t *want, dfs_error_t *err)
{
    Dfs__RecInode *latest = NULL;
    uint64_t end = 0;
    int rc = r->state->in_place
                 ? inode_latest (r->op->view, r->arena, want->id, &latest, &end, err)
                 : 0;

    return rc < 0 ? rc
                  : charge (r, rc > 0 ? latest : want->rec, bytes_of (want), 1, err);
}

/* Adds the growth that restoring PAIR causes. The removal of one hard link frees its
 * share of the file. */
static int charge_pair (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    const side_t *want = &pair->want, *have = &pair->have;
    const bool keep = pair->decision == DECISION_KEEP;
    int rc = 0;

    if (!r->op->ns->counters[C_QUOTAS] || r->preview)
        return 0;
    const bool saved = pair->flags & DIR_VERSIONED && have->id &&
                       have->type == DFS__FILE_TYPE__FILE_REGULAR;
    if (keep && saved) /* the old content keeps counting as a version */
        return restore_same_content (r, pair)
                   ? 0
                   : charge (r, have->rec, bytes_of (want), 1, err);
    if (keep && bytes_of (want) == bytes_of (have))
        return 0;
    if (!keep && have->id && !saved)
        rc = charge (r, have->rec, 0 - bytes_of (have) / have->rec->nlink,
                     have->rec->nlink == 1 ? -1ULL : 0, err);
    if (rc < 0 || !want->id ||
        (!(pair->flags & DIR_TRACKED) && (rc = is_first_name (r, want, err)) <= 0))
        return rc;
    return keep ? charge (r, have->rec, bytes_of (want) - bytes_of (have), 0, err)
                : charge_added (r, want, err);
}

static sums_t growth (uint64_t bytes, uint64_t entries)
{
    return (sums_t){.n[D_BYTES] = bytes, .n[D_FILES] = entries};
}

/* Adds the growth of the finished directory DIR to its parent, and checks the quota of
 * DIR. A deleted directory comes back even above its quota, because no user could raise
 * that quota. */
static int leave (restore_t *r, uint64_t dir, unsigned flags, dfs_error_t *err)
{
    uint64_t *sums = &r->state->sums[2 * r->job->n_made];
    const sums_t by = growth (sums[2], sums[3]);
    dfs_error_t why;

    sums[0] += sums[2];
    sums[1] += sums[3];
    if (!dir || r->preview || flags & DIR_TO_REMOVE ||
        quota_check_dir_only (r->op, dir, &by, &why) == 0)
        return 0;
    return refuse_name (r, &why, err);
}

int restore_check_totals (restore_t *r, const place_t *to, dfs_error_t *err)
{
    const Dfs__RecRestore *state = r->state;
    sums_t by = growth (state->sums[0], state->sums[1]);

    for (size_t i = 0; i < to->rest_len; i++) /* each missing parent is an entry */
        by.n[D_DIRECTORIES] += to->rest[i] != '/' && (i == 0 || to->rest[i - 1] == '/');
    int rc = quota_check (r->op, to->parent, 0, &by, err);
    for (size_t i = 0; rc == 0 && i < state->n_owners; i += 3) {
        by = growth (state->owners[i + 1], state->owners[i + 2]);
        rc = quota_check_user (r->op, (uint32_t)state->owners[i], &by, err);
    }
    if (rc == 0 && r->report->permissions) {
        dfs_error_t why;
        fail_reason (&why, DFS_OK, REASON_RESTORE_PERMISSIONS, r->report->permissions,
                     state->permissions);
        add_note (r, &why, false);
    }
    return rc;
}

/* --- the pass --- */

static void count_pair (restore_t *r, const pair_t *pair)
{
    const bool wanted = pair->want.id && !side_is_directory (&pair->want);
    const bool present = pair->have.id && !side_is_directory (&pair->have);
    const bool keep = pair->decision == DECISION_KEEP;
    const bool same =
        keep && restore_same_content (r, pair) && restore_same_attributes (pair);

    count (r->report, files, wanted);
    count (r->report, back, wanted && !present);
    count (r->report, changed, wanted && present && !same);
    count (r->report, gone, present && !wanted);
    count (r->report, permissions, pair->permissions);
    if (!keep && pair->have.id)
        set_field (r->state, removes, true);
}

/* Reports that PAIR is not restored, or not completely, for the reason in pair->why. */
static void note_omission (restore_t *r, const pair_t *pair, bool failed)
{
    count (r->report, failed, failed);
    add_note (r, &pair->why, failed);
    if (failed && !r->state->first_code) {
        dfs_error_t first;
        set_field (r->state, first_code, refuse_name (r, &pair->why, &first));
        stored_reason_set (namespace_level (r->op->ns), r->op->scratch, &first,
                           &r->state->first_text, &r->state->first_reason);
    }
}

static int visit (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    if (!pair->want.id && !pair->have.id)
        return 0;
    int rc = restore_decide (r, pair, err);
    if (rc < 0)
        return rc;
    const bool failed = pair->decision == DECISION_FAIL;
    if (failed || pair->decision == DECISION_EXEMPT) {
        if (failed && (pair->top || (r->preview && restore_preview_refuses (r, pair))))
            return refuse_name (r, &pair->why, err);
        note_omission (r, pair, failed);
        return failed ? restore_skip (r, pair, err) : 0;
    }
    if (pair->incomplete)
        note_omission (r, pair, true);
    const bool keep = pair->decision == DECISION_KEEP;
    if (keep && (rc = restore_must_protect (r, pair, err)) > 0) {
        dfs_error_t why;
        fail_reason (&why, DFS_OK, REASON_RESTORE_BECOMES_PRIVATE);
        add_note (r, &why, false);
    }
    if (pair->drops_shares) {
        dfs_error_t why;
        fail_reason (&why, DFS_OK, REASON_RESTORE_WITHOUT_SHARES);
        add_note (r, &why, false);
    }
    count_pair (r, pair);
    if (rc >= 0)
        rc = charge_pair (r, pair, err);
    const uint64_t source = side_is_directory (&pair->want) ? pair->want.id : 0;
    const uint64_t target = side_is_directory (&pair->have) ? pair->have.id : 0;
    if (rc < 0 || (!source && !target))
        return rc;
    return restore_descend (r, pair, source, target, keep ? 0 : DIR_TO_REMOVE, err);
}

const pass_t restore_check_pass = {visit, leave};
