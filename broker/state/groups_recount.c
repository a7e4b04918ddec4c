/* SPDX-License-Identifier: MPL-2.0 */
/* Walks all chunks of the namespace and the location table in key order, and refiles
 * each. While the groups are not exact, the walk uses all idle time. Otherwise it is an
 * audit that takes a week, and that has no timer: it runs when the storage thread wakes
 * for another reason. The offline check takes the same walk. */
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "broker/state/groups.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/units.h"

#define SLICE         (MS / 2)
#define RETRY_AFTER   SEC
#define DIRTY_MAX     (128 * MIB) /* reached only if a full disk prevents commits */
#define AUDIT_EVERY   (600 * SEC)
#define AUDIT_BATCHES 1008              /* that is one week */
#define SAVE_EVERY    (24 * 3600 * SEC) /* the position, if nothing else is committed */

/* Finds the first chunk after AFTER in either database. Returns 1, 0 or a negative
 * code. */
static int next_chunk (tables_t *tables, const copykey_t *after, copykey_t *out,
                       dfs_error_t *err)
{
    copykey_t recorded, stored;
    const int has_record = namespace_next_chunk (tables->ns, after, &recorded, err);
    const int has_row = has_record < 0
                            ? has_record
                            : locations_next (tables->locations, after, &stored, err);

    if (has_row < 0 || has_record + has_row == 0)
        return has_row;
    *out = !has_row || (has_record && copykey_cmp (&recorded, &stored) < 0) ? recorded
                                                                            : stored;
    return 1;
}

/* --- the recount --- */

bool groups_recount_due (tables_t *tables, uint64_t now)
{
    recount_pace_t *pace = &tables->recount;

    if (!tables->ns || !namespace_seeded (tables->ns) || !tables->locations ||
        locations_failure (tables->locations, NULL) < 0 || now < pace->retry_at)
        return false;
    if (locations_dirty_bytes (tables->locations) > DIRTY_MAX) {
        groups_touch (tables);
        return false;
    }
    if (pace->audited_at == 0)
        pace->audited_at = pace->saved_at = now;
    if (now - pace->audited_at >= AUDIT_EVERY) {
        pace->audited_at = now;
        pace->audit_left = locations_chunks (tables->locations) / AUDIT_BATCHES + 1;
    }
    return pace->audit_left > 0 || !locations_exact (tables->locations);
}

/* Refiles the next chunk. Returns 1, 0 at the end of the walk, or a negative code. */
static int recount_one (tables_t *tables, bool audit, dfs_error_t *err)
{
    locations_t *table = tables->locations;
    locations_filing_t filing;
    char name[COPYKEY_TEXT];
    copykey_t key;
    int rc =
        next_chunk (tables, locations_position (table, &key) ? &key : NULL, &key, err);

    if (rc <= 0)
        return rc < 0 ? rc : locations_pass_end (table, err);
    rc = groups_filing (tables, &key, &filing, err);
    if (rc == DFS_OK)
        rc = locations_file (table, &key, &filing, err);
    if (rc > 0 && audit) {
        log_warn ("group_corrected", "chunk=%s", copykey_text (&key, name));
        groups_touch (tables);
    }
    if (rc >= 0)
        rc = locations_pass (table, &key, err);
    return rc < 0 ? rc : 1;
}

void groups_recount (tables_t *tables, uint64_t now)
{
    recount_pace_t *pace = &tables->recount;
    const bool audit = locations_exact (tables->locations);
    const uint64_t end = clock_mono () + SLICE;
    dfs_error_t err;
    int rc;

    if (!audit && pace->recounted == 0)
        log_info ("recount_started", "chunks=%" PRIu64,
                  locations_chunks (tables->locations));
    do {
        rc = recount_one (tables, audit, &err);
        pace->recounted += !audit;
        pace->audit_left -= pace->audit_left > 0;
    } while (rc > 0 && clock_mono () < end &&
             (audit ? pace->audit_left > 0 : !locations_exact (tables->locations)));
    if (rc <= 0)
        pace->audit_left = 0;
    if (rc < 0) {
        log_error ("recount_failed", "err=\"%s\"", err.text);
        pace->retry_at = now + RETRY_AFTER;
    }
    if (!audit && locations_exact (tables->locations)) {
        log_info ("recount_finished", "steps=%" PRIu64, pace->recounted);
        pace->recounted = 0;
    }
    if (!audit || now - pace->saved_at >= SAVE_EVERY) {
        pace->saved_at = now;
        groups_touch (tables);
    }
}

/* --- the offline check --- */

static int check_filings (tables_t *tables, groups_fault_f *fault, void *arg,
                          dfs_error_t *err)
{
    char name[COPYKEY_TEXT], text[COPYKEY_TEXT + 64];
    locations_filing_t filing;
    copykey_t key;
    int faults = 0;
    int rc = next_chunk (tables, NULL, &key, err);

    for (; rc > 0; rc = next_chunk (tables, &key, &key, err)) {
        rc = groups_filing (tables, &key, &filing, err);
        if (rc == DFS_OK)
            rc = locations_is_filed (tables->locations, &key, &filing, err);
        if (rc < 0)
            return rc;
        if (rc == 0) {
            snprintf (text, sizeof text,
                      "location table: chunk %s is in the wrong group",
                      copykey_text (&key, name));
            fault (text, arg);
            faults++;
        }
    }
    return rc < 0 ? rc : faults;
}

int groups_check (tables_t *tables, groups_fault_f *fault, void *arg, dfs_error_t *err)
{
    const uint64_t applied = namespace_applied (tables->ns);
    const int faults = locations_check (tables->locations, fault, arg, err);
    uint64_t highest;

    /* Otherwise the broker itself refiles the chunks, by a recount or from the log. */
    if (faults < 0 || !locations_exact (tables->locations) ||
        locations_applied (tables->locations, &highest) != applied ||
        highest != applied || !namespace_seeded (tables->ns))
        return faults;
    const int misfiled = check_filings (tables, fault, arg, err);
    return misfiled < 0 ? misfiled : faults + misfiled;
}

int groups_fsck (const char *dir, groups_fault_f *fault, void *arg, dfs_error_t *err)
{
    tables_t tables = {.locations = locations_open_read_only (dir, NULL)};

    if (!tables.locations)
        return 0; /* the broker will migrate or rebuild the table */
    /* On a read-only or full disk, the table is compared only with itself. */
    tables.ns = namespace_open (dir, err);
    int rc = tables.ns ? groups_check (&tables, fault, arg, err)
                       : locations_check (tables.locations, fault, arg, err);
    if (rc < 0 && locations_failure (tables.locations, err) < 0) {
        fault (err->text, arg);
        rc = 1;
    }
    namespace_abandon (&tables.ns);
    locations_close (&tables.locations);
    return rc;
}
