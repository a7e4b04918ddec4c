/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the groups of the location table in step with the namespace and the workers'
 * reports (doc/design/repair.md). Every broker does this, on its
 * storage thread. A failure never stops the broker: it leads to a recount, or to the
 * replacement of the table. */
#ifndef BROKER_STATE_GROUPS_H
#define BROKER_STATE_GROUPS_H

#include "broker/state/storage_private.h"

typedef void (groups_fault_f) (const char *text, void *arg);

/* groups.c */
/* Notes that the location table has changed, so that a commit follows. */
void groups_touch (tables_t *tables);
/* Must follow the opening of either database. Starts a recount if the location table is
 * behind the namespace. */
void groups_attach (tables_t *tables);
/* Starts a recount, because the namespace may change without log entries. */
void groups_doubt (tables_t *tables);
/* Computes where the chunk KEY belongs. */
int groups_filing (tables_t *tables, const copykey_t *key, locations_filing_t *out,
                   dfs_error_t *err);
/* Moves the chunk of KEY to its group. It must follow every report about the chunk.
 * Returns false if the chunk was in the right place already. */
bool groups_refile (tables_t *tables, const copykey_t *key);
/* Refiles the chunks that the last log entry has changed. It must follow every entry.
 * Returns the number of chunks that have moved. Unless MOVED is NULL, it receives their
 * keys, and needs space for all of namespace_changed_chunks. */
size_t groups_follow_entry (tables_t *tables, copykey_t *moved);
/* Implements `group` of core/facts.h. */
int groups_read (tables_t *tables, uint32_t from, core_group_t *out, dfs_error_t *err);

/* groups_recount.c. NOW is the monotonic time. */
/* Returns whether groups_recount has work. */
bool groups_recount_due (tables_t *tables, uint64_t now);
/* Refiles the next chunks, for about half a millisecond. */
void groups_recount (tables_t *tables, uint64_t now);
/* Reads both databases entirely, and compares the groups with a recount. Calls FAULT
 * for each difference. Returns their number, or a negative code. */
int groups_check (tables_t *tables, groups_fault_f *fault, void *arg, dfs_error_t *err);
/* Runs groups_check on the data directory DIR of a stopped broker. */
int groups_fsck (const char *dir, groups_fault_f *fault, void *arg, dfs_error_t *err);

#endif
