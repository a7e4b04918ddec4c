/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the table `expiry` in agreement with the lifecycle rules. The functions that
 * take a view run on the thread that owns it, and the others on the storage thread. */
#ifndef BROKER_NAMESPACE_LIFECYCLE_EXPIRY_H
#define BROKER_NAMESPACE_LIFECYCLE_EXPIRY_H

#include "broker/namespace/records/expiry_table.h"
#include "broker/namespace/versions/version.h"

/* The delay after which a rule is tried again that could not be evaluated or applied.
 */
#define EXPIRY_RETRY_NS (30 * 1000000000ULL)
/* The budget for the lookups of one inode. It equals that of a client's operation. */
#define EXPIRY_ARENA ((size_t)256 << 20)

/* Says when and how the rules apply to an inode. */
typedef struct expiry_plan {
    uint64_t due;      /* EXPIRY_NEVER: no rule applies, and the rest is undefined */
    uint64_t unlocked; /* the running time before which a lock prevents the action */
    enum rule_target target;
    version_t version;
    version_key_t key; /* for an upload, only its bucket */
    where_t upload;    /* the directory of an upload */
} expiry_plan_t;

/* Describes REC for the rules. Its age counts from its write time. */
rule_subject_t expiry_subject (enum rule_target target, const char *key,
                               const Dfs__RecInode *rec);
/* Plans the expiry of INODE, which may be of any type or missing. Rules do not apply in
 * a mirror. Returns 0, or a negative code such as DFS_EAGAIN. */
int expiry_plan (view_t *view, arena_t *arena, uint64_t inode, expiry_plan_t *out,
                 dfs_error_t *err);
/* Returns the confirmed time for the row of PLAN, at the confirmed time TIME and the
 * running time RUNNING. */
uint64_t expiry_plan_time (const expiry_plan_t *plan, uint64_t time, uint64_t running);
/* Sets expires_ns and expiry_rule in ATTR, from ARENA, if REC is a current file that a
 * rule will expire. The time counts real days, even if the rules have shorter ones. */
int expiry_describe (view_t *view, arena_t *scratch, const Dfs__RecInode *rec,
                     arena_t *arena, Dfs__Attr *attr, dfs_error_t *err);

/* Recomputes the row of INODE. */
int expiry_update (op_t *op, uint64_t inode, dfs_error_t *err);
/* Recomputes the rows that the notes of OP affect, and starts the noted scans. Like the
 * functions of the scan, it resets ns->leaf. */
int expiry_finish (op_t *op, dfs_error_t *err);

/* --- expiry_upload.c --- */

/* Plans the abort of a multipart upload, if plan->version is the symbolic link that
 * describes one. Returns the directory of its bucket in plan->key. */
int expiry_plan_upload (view_t *view, arena_t *arena, expiry_plan_t *plan,
                        dfs_error_t *err);
/* Finds that link in the directory DIR of an upload. Returns 1, 0 or a negative code.
 */
int expiry_upload_link (view_t *view, arena_t *arena, uint64_t dir, uint64_t *link,
                        dfs_error_t *err);

/* --- expiry_scan.c --- */

/* Starts or restarts the scan of each bucket with rules above, at or below DIR. */
int expiry_scan_start (op_t *op, uint64_t dir, dfs_error_t *err);
/* Runs one step of the job ID. Returns 1 if it has ended, else 0 or a negative code. */
int expiry_scan_step (op_t *op, uint64_t id, Dfs__RecJob *job, dfs_error_t *err);

#endif
