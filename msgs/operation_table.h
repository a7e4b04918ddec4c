/* SPDX-License-Identifier: MPL-2.0 */
/* The table of log operations, with one row for each field of the message Op. Each
 * module expands the columns that it implements, so the build fails if an operation has
 * no row, if a row lacks a column, or if a column names a function of the wrong type.
 *
 * Column   Meaning, and the file that defines its values
 * NAME     The suffix of the operation's DFS__OP__OP_ constant.
 * field    The field of Op. Each function of the row receives this message.
 * level    The format level that introduced the operation.
 * sender   BY_CLIENT or BY_LEADER (operation.h).
 * check    Validates a client's request (check.c).
 * admit    Checks the request against the session and the leader's configuration
 *          (broker/links/clients/frontend_write.c).
 * content  Describes the file data, which must be durable first (operation.c).
 * cost     The cost under rate limits, and on a nearly full disk (operation.c).
 * need     The permission (broker/namespace/access/operations.c).
 * transfer The changes of protection that access_transfer must decide (operation.h).
 * locks    The possible effects on retained and locked records (operation.h).
 * catalog  Whether members, users or policies may change (operation.h).
 * apply    Changes the namespace (the folders of broker/namespace).
 * audit    Writes the audit record (broker/namespace/admin/audit_ops.c).
 */
#ifndef MSGS_OPERATION_TABLE_H
#define MSGS_OPERATION_TABLE_H

/* clang-format off */
#define OPERATION_TABLE(X) \
    /* Files and directories. */ \
    X (COMMIT, commit, 1, BY_CLIENT, check_commit, admit_new_version, \
       content_commit, cost_request, need_commit, TRANSFER_NONE, LOCKS_RETIRE, \
       CATALOG_STAYS, op_commit, audit_commit) \
    X (STAGE, stage, 1, BY_CLIENT, check_stage, admit_all, \
       content_stage, cost_request, need_nothing, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_STAYS, op_stage, not_audited) \
    X (UPLOAD_DROP, upload_drop, 1, BY_CLIENT, check_nothing, admit_all, \
       content_upload, cost_release, need_nothing, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_STAYS, op_upload_drop, not_audited) \
    X (WRITE, write, 2, BY_CLIENT, check_write, admit_all, \
       content_write, cost_request, need_write, TRANSFER_NONE, LOCKS_RETIRE, \
       CATALOG_STAYS, op_write, not_audited) \
    X (MAKE, make, 2, BY_CLIENT, check_make, admit_all, \
       content_none, cost_request, need_ensure, TRANSFER_NONE, LOCKS_RETIRE, \
       CATALOG_STAYS, op_make, not_audited) \
    X (MKDIR, mkdir, 1, BY_CLIENT, check_mkdir, admit_all, \
       content_none, cost_request, need_mkdir, TRANSFER_NONE, LOCKS_RETIRE, \
       CATALOG_STAYS, op_mkdir, not_audited) \
    X (SYMLINK, symlink, 1, BY_CLIENT, check_symlink, admit_all, \
       content_none, cost_request, need_symlink, TRANSFER_NONE, LOCKS_RETIRE, \
       CATALOG_STAYS, op_symlink, not_audited) \
    X (LINK, link, 1, BY_CLIENT, check_from_to, admit_all, \
       content_none, cost_request, need_link, TRANSFER_LINK, LOCKS_RETIRE, \
       CATALOG_STAYS, op_link, not_audited) \
    X (CLONE, clone, 1, BY_CLIENT, check_clone, admit_new_version, \
       content_none, cost_request, need_clone, TRANSFER_COPY, LOCKS_RETIRE, \
       CATALOG_STAYS, op_clone, not_audited) \
    X (RENAME, rename, 1, BY_CLIENT, check_rename, admit_all, \
       content_none, cost_request, need_rename, \
       TRANSFER_MOVE | TRANSFER_REMOVE | TRANSFER_SETTINGS, LOCKS_RETIRE, \
       CATALOG_STAYS, op_rename, not_audited) \
    X (RMDIR, rmdir, 1, BY_CLIENT, check_one_path, admit_all, \
       content_none, cost_removal, need_remove, TRANSFER_REMOVE, LOCKS_RETIRE, \
       CATALOG_STAYS, op_rmdir, not_audited) \
    X (UNLINK, unlink, 1, BY_CLIENT, check_unlink, admit_all, \
       content_none, cost_removal, need_unlink, TRANSFER_REMOVE, LOCKS_RETIRE, \
       CATALOG_STAYS, op_unlink, not_audited) \
    X (SETATTR, setattr, 1, BY_CLIENT, check_setattr, admit_all, \
       content_none, cost_request, need_setattr, TRANSFER_OWNER, \
       LOCKS_RETIRE | LOCKS_REWRITE, \
       CATALOG_STAYS, op_setattr, audit_setattr) \
    X (RELEASE, release, 2, BY_CLIENT, check_release, admit_all, \
       content_none, cost_release, need_nothing, TRANSFER_NONE, LOCKS_RETIRE, \
       CATALOG_STAYS, op_release, not_audited) \
    X (LOCK, lock, 2, BY_CLIENT, check_lock, admit_all, \
       content_none, cost_lock, need_lock, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_STAYS, op_lock, not_audited) \
    X (QUOTA_SET, quota_set, 2, BY_CLIENT, check_one_path, admit_all, \
       content_none, cost_request, need_quota_set, TRANSFER_NONE, LOCKS_RETIRE, \
       CATALOG_STAYS, op_quota_set, audit_quota_set) \
    X (DIR_KEY, dir_key, 3, BY_CLIENT, check_dir_key, admit_dir_key, \
       content_none, cost_request, need_dir_key, TRANSFER_REMOVE, \
       LOCKS_RETIRE | LOCKS_DELETE, \
       CATALOG_STAYS, op_dir_key, audit_dir_key) \
    /* Tracked buckets and object versions. */ \
    X (BUCKET, bucket, 4, BY_CLIENT, check_bucket, admit_bucket, \
       content_none, cost_request, need_manage, TRANSFER_NONE, LOCKS_RETIRE, \
       CATALOG_STAYS, op_bucket, audit_bucket) \
    X (VERSION_DELETE, version_delete, 4, BY_CLIENT, check_one_path, admit_all, \
       content_none, cost_removal, need_version_delete, TRANSFER_REMOVE, LOCKS_RETIRE, \
       CATALOG_STAYS, op_version_delete, audit_version_delete) \
    X (OBJECT_LOCK, object_lock, 4, BY_CLIENT, check_object_lock, admit_object_lock, \
       content_none, cost_request, need_object_lock, TRANSFER_NONE, LOCKS_RETIRE, \
       CATALOG_STAYS, op_object_lock, audit_object_lock) \
    X (EVENT_QUEUE, event_queue, 5, BY_CLIENT, notification_check_queue, admit_all, \
       content_none, cost_exempt, need_event_queue, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_STAYS, op_event_queue, audit_event_queue) \
    X (EXPIRE, expire, 4, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_REMOVE, LOCKS_RETIRE, \
       CATALOG_STAYS, op_expire, not_audited) \
    /* The history. */ \
    X (RESTORE, restore, 2, BY_CLIENT, check_restore, admit_all, \
       content_none, cost_request, need_restore, TRANSFER_ANY, \
       LOCKS_RETIRE | LOCKS_REWRITE, \
       CATALOG_STAYS, op_restore, audited_when_applied) \
    X (SNAPSHOT, snapshot, 2, BY_CLIENT, check_nothing, admit_all, \
       content_none, cost_request, need_snapshot, TRANSFER_NONE, LOCKS_CONFIGURE, \
       CATALOG_STAYS, op_snapshot, audit_snapshot) \
    X (SNAPSHOT_REMOVE, snapshot_remove, 2, BY_CLIENT, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_CONFIGURE, \
       CATALOG_STAYS, op_snapshot_remove, audit_snapshot_remove) \
    X (POLICY_PAST, policy_past, 2, BY_CLIENT, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_CONFIGURE, \
       CATALOG_CHANGES, op_policy_past, audit_policy_past) \
    X (ERASE, erase, 2, BY_CLIENT, check_one_path, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_CONFIGURE, \
       CATALOG_STAYS, op_erase, audit_erase) \
    X (PRUNE, prune, 1, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_DELETE, \
       CATALOG_STAYS, op_prune, not_audited) \
    X (JOB_STEP, job_step, 1, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_ANY, LOCKS_ANY, \
       CATALOG_STAYS, op_job_step, not_audited) \
    /* Users, keys and permissions. All users manage their own keys and logouts. */ \
    X (USER_EDIT, user_edit, 2, BY_CLIENT, check_nothing, admit_user_edit, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_CHANGES, op_user_edit, audit_user_edit) \
    X (GROUP_EDIT, group_edit, 2, BY_CLIENT, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_CHANGES, op_group_edit, audit_group_edit) \
    X (JOIN, join, 2, BY_CLIENT, check_nothing, admit_join, \
       content_none, cost_request, need_nothing, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_CHANGES, op_join, audit_join) \
    X (KEY_EDIT, key_edit, 2, BY_CLIENT, check_key_edit, admit_key_edit, \
       content_none, cost_request, need_nothing, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_CHANGES, op_key_edit, audit_key_edit) \
    X (CREDENTIALS, credentials, 5, BY_CLIENT, check_nothing, admit_credentials, \
       content_none, cost_removal, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_CHANGES, op_credentials, audit_credentials) \
    X (LOGOUT, logout, 3, BY_CLIENT, check_nothing, admit_all, \
       content_none, cost_request, need_nothing, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_CHANGES, op_logout, not_audited) \
    X (ACCOUNT, account, 4, BY_CLIENT, check_nothing, admit_account, \
       content_none, cost_removal, need_nothing, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_CHANGES, op_account, audit_account) \
    X (SHARE, share, 2, BY_CLIENT, check_one_path, admit_all, \
       content_none, cost_request, need_share, TRANSFER_ENCLOSE, LOCKS_RETIRE, \
       CATALOG_CHANGES, op_share, audit_share) \
    X (PUBLISH, publish, 4, BY_CLIENT, check_publish, admit_all, \
       content_none, cost_request, need_manage, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_CHANGES, op_publish, audit_publish) \
    X (LIMIT_SET, limit_set, 3, BY_CLIENT, check_nothing, admit_all, \
       content_none, cost_exempt, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_CHANGES, op_limit_set, audit_limit_set) \
    X (USER_SET, user_set, 1, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_CHANGES, op_user_set, audit_user_set) \
    X (SESSION_EXPIRE, session_expire, 1, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_RETIRE, \
       CATALOG_STAYS, op_session_expire, not_audited) \
    /* The cluster. Every reader of OpLevel supports the level that it activates. */ \
    X (SEED, seed, 1, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_CONFIGURE, \
       CATALOG_CHANGES, op_seed, not_audited) \
    X (LEVEL, level, 1, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_CHANGES, op_level, audit_level) \
    X (MEMBER_SET, member_set, 1, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_CHANGES, op_member_set, audit_member_set) \
    X (POLICY_SET, policy_set, 1, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_CONFIGURE, \
       CATALOG_CHANGES, op_policy_set, audit_policy_set) \
    X (POLICY_REMOVE, policy_remove, 1, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_CONFIGURE, \
       CATALOG_CHANGES, op_policy_remove, audit_policy_remove) \
    X (CLUSTER_KEYS, cluster_keys, 3, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_STAYS, op_cluster_keys, audit_cluster_keys) \
    X (MUTE, mute, 4, BY_CLIENT, check_nothing, admit_mute, \
       content_none, cost_exempt, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_CHANGES, op_mute, audit_mute) \
    X (BACKUP_REPORT, backup_report, 5, BY_CLIENT, check_nothing, admit_all, \
       content_none, cost_exempt, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_CHANGES, op_backup_report, audit_backup_report) \
    X (FILE_SERVER, file_server, 5, BY_CLIENT, check_nothing, admit_file_server, \
       content_none, cost_exempt, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_CHANGES, op_file_server, audit_file_server) \
    X (OFFLOADED, offloaded, 5, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_release, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_STAYS, op_offloaded, not_audited) \
    /* Reclaim, which deletes only unreferenced chunks and surplus replicas. */ \
    X (CONDEMN, condemn, 1, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_STAYS, op_condemn, not_audited) \
    X (UNCONDEMN, uncondemn, 1, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_STAYS, op_uncondemn, not_audited) \
    X (DROP, drop, 1, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_STAYS, op_drop, not_audited) \
    X (DROPPED, dropped, 1, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_STAYS, op_dropped, not_audited) \
    X (FORGET, forget, 1, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_STAYS, op_forget, not_audited) \
    X (RECLAIM_HOLD, reclaim_hold, 1, BY_LEADER, check_nothing, admit_all, \
       content_none, cost_request, need_admin, TRANSFER_NONE, LOCKS_UNAFFECTED, \
       CATALOG_STAYS, op_reclaim_hold, audit_reclaim_hold)
/* clang-format on */

#endif
