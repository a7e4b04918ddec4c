/* SPDX-License-Identifier: MPL-2.0 */
/* Constant tables of the format level from which each message field and enum value may
 * be used. Everything that was added after release 1 needs a row, which
 * t/unit/msgs/levels verifies. The rows for the tables and counters of the namespace
 * are in broker/namespace/db/format_level_rows.c. */
#include "msgs/level.h"

#include "msgs/control.pb-c.h"
#include "msgs/operation_table.h"
#include "msgs/record.pb-c.h"

#define OPERATION_ROW(NAME, field, level, ...) {&dfs__op__descriptor, #field, level},

const level_field_t level_fields[] = {
    /* The levels of operations are a column of their table. */
    OPERATION_TABLE (OPERATION_ROW)

    /* These fields are informational, or are read only by programs that know them. */
    {&dfs__hello__descriptor, "level", LEVEL_FIRST},
    {&dfs__welcome__descriptor, "level", LEVEL_FIRST},
    {&dfs__welcome__descriptor, "level_max", LEVEL_FIRST},
    {&dfs__welcome__descriptor, "quotas", LEVEL_FIRST},
    {&dfs__welcome__descriptor, "leads", LEVEL_FIRST},
    {&dfs__announcement__descriptor, "level", LEVEL_FIRST},
    {&dfs__heartbeat__descriptor, "away_ns", LEVEL_FIRST},
    {&dfs__heartbeat__descriptor, "counters", LEVEL_FIRST},
    {&dfs__admin__descriptor, "level", LEVEL_FIRST},
    {&dfs__broker_status__descriptor, "*", LEVEL_FIRST},
    {&dfs__worker_status__descriptor, "*", LEVEL_FIRST},
    {&dfs__cluster_status_reply__descriptor, "*", LEVEL_FIRST},
    {&dfs__rec_state__descriptor, "needs", LEVEL_FIRST},
    /* Optional parts of replies. A client that requests them checks whether they
     * arrived. */
    {&dfs__request__descriptor, "attr", LEVEL_FIRST},
    {&dfs__entry__descriptor, "attr", LEVEL_FIRST},
    {&dfs__op_result__descriptor, "attr", LEVEL_FIRST},
    {&dfs__attr__descriptor, "*", LEVEL_FIRST},
    {&dfs__stat__descriptor, "xattrs", LEVEL_FIRST},
    {&dfs__stat__descriptor, "quotas", LEVEL_FIRST},
    {&dfs__stat__descriptor, "changed_after", LEVEL_FIRST},
    {&dfs__stat_result__descriptor, "changed", LEVEL_FIRST},
    {&dfs__stat_result__descriptor, "all_changed", LEVEL_FIRST},
    {&dfs__list__descriptor, "xattrs", LEVEL_FIRST},
    {&dfs__list__descriptor, "basic", LEVEL_FIRST},
    {&dfs__list__descriptor, "xattr", LEVEL_FIRST},
    {&dfs__list__descriptor, "self", LEVEL_FIRST},
    {&dfs__open__descriptor, "xattrs", LEVEL_FIRST},
    {&dfs__place__descriptor, "look", LEVEL_FIRST},
    {&dfs__place_item__descriptor, "unsendable", LEVEL_FIRST},
    {&dfs__stat_reply__descriptor, "at", LEVEL_FIRST},
    {&dfs__listing__descriptor, "at", LEVEL_FIRST},
    {&dfs__listing__descriptor, "self", LEVEL_FIRST},
    {&dfs__listing__descriptor, "rows", LEVEL_FIRST},
    {&dfs__opened__descriptor, "at", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "moment_reply", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "history", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "history_reply", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "snapshots", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "snapshots_reply", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "backup", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "backup_reply", LEVEL_FIRST},
    {&dfs__list__descriptor, "removed", LEVEL_FIRST},
    {&dfs__list_entry__descriptor, "removed", LEVEL_FIRST},
    {&dfs__list_entry__descriptor, "removed_ns", LEVEL_FIRST},
    {&dfs__list_entry__descriptor, "removed_by", LEVEL_FIRST},

    /* Requests to which an older program would reply wrongly or not at all. */
    {&dfs__stat__descriptor, "at", LEVEL_PROGRAM | 2},
    {&dfs__list__descriptor, "at", LEVEL_PROGRAM | 2},
    {&dfs__open__descriptor, "at", LEVEL_PROGRAM | 2},
    {&dfs__envelope__descriptor, "moment", LEVEL_PROGRAM | 2},

    /* Without these fields, frames use CURVE. */
    {&dfs__hello__descriptor, "sealed_port", LEVEL_FIRST},
    {&dfs__hello__descriptor, "cipher", LEVEL_FIRST},
    {&dfs__worker__descriptor, "sealed_port", LEVEL_FIRST},
    {&dfs__worker__descriptor, "cipher", LEVEL_FIRST},
    {&dfs__heartbeat__descriptor, "bytes_sealed", LEVEL_FIRST},
    {&dfs__heartbeat__descriptor, "cipher", LEVEL_FIRST},
    {&dfs__fetch__descriptor, "cipher", LEVEL_FIRST},
    {&dfs__send_order__descriptor, "cipher", LEVEL_FIRST},
    {&dfs__stream_ready__descriptor, "cipher", LEVEL_FIRST},
    {&dfs__stream_ready__descriptor, "secret", LEVEL_FIRST},

    {&dfs__rec_seed__descriptor, "raised_ns", 2},

    /* Users. */
    {&dfs__envelope__descriptor, "users", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "users_reply", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "access", 2},
    {&dfs__entry__descriptor, "program", 2},
    {&dfs__user__descriptor, "owner", 2},
    {&dfs__user__descriptor, "dir", 2},
    {&dfs__user__descriptor, "most", 2},
    {&dfs__user__descriptor, "access", 2},
    {&dfs__user__descriptor, "mount", 2},
    {&dfs__user__descriptor, "gateway", 2},
    {&dfs__user__descriptor, "origin", 2},
    /* A client learns from Welcome.speaks whether the broker ignored Hello.as. */
    {&dfs__hello__descriptor, "as", LEVEL_FIRST},
    {&dfs__welcome__descriptor, "speaks", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "rights", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "rights_reply", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "audit", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "audit_reply", LEVEL_FIRST},
    {&dfs__user__descriptor, "group", 2},
    {&dfs__user__descriptor, "members", 2},
    {&dfs__rec_inode__descriptor, "born_ns", 2},
    {&dfs__user__descriptor, "keys", 2},
    {&dfs__user__descriptor, "disabled", 2},
    {&dfs__user__descriptor, "removed", 2},

    /* Writes to ranges of files, and paths relative to an inode. */
    {&dfs__op_result__descriptor, "lock", 2},
    {&dfs__op_result__descriptor, "kept", 2},
    {&dfs__op_session_expire__descriptor, "locks", 2},
    {&dfs__envelope__descriptor, "watch", 2},
    {&dfs__envelope__descriptor, "touched", 2},
    {&dfs__op_commit__descriptor, "path_base", 2},
    {&dfs__op_commit__descriptor, "set", 2},
    {&dfs__op_commit__descriptor, "object", 2},
    {&dfs__op_clone__descriptor, "object", 2},
    {&dfs__op_mkdir__descriptor, "object", 2},
    {&dfs__op_rmdir__descriptor, "object", 2},
    {&dfs__op_unlink__descriptor, "object", 2},
    {&dfs__op_mkdir__descriptor, "path_base", 2},
    {&dfs__op_rmdir__descriptor, "path_base", 2},
    {&dfs__op_unlink__descriptor, "path_base", 2},
    {&dfs__op_unlink__descriptor, "keep", 2},
    {&dfs__op_rename__descriptor, "from_base", 2},
    {&dfs__op_rename__descriptor, "to_base", 2},
    {&dfs__op_rename__descriptor, "keep", 2},
    {&dfs__op_clone__descriptor, "from_base", 2},
    {&dfs__op_clone__descriptor, "to_base", 2},
    {&dfs__op_symlink__descriptor, "path_base", 2},
    {&dfs__op_link__descriptor, "from_base", 2},
    {&dfs__op_link__descriptor, "to_base", 2},
    {&dfs__op_setattr__descriptor, "path_base", 2},
    {&dfs__op_setattr__descriptor, "atime_ns", 2},
    {&dfs__op_setattr__descriptor, "xattrs", 2},
    {&dfs__stat__descriptor, "path_bases", 2},
    {&dfs__open__descriptor, "path_bases", 2},
    {&dfs__list__descriptor, "path_base", 2},
    {&dfs__list__descriptor, "prefix", 2},
    {&dfs__list__descriptor, "keys", 2},
    {&dfs__rec_inode__descriptor, "user", 2},
    {&dfs__rec_inode__descriptor, "atime_ns", 2},
    {&dfs__rec_inode__descriptor, "special", 2},
    {&dfs__rec_inode__descriptor, "subdirs", 2},
    {&dfs__rec_page__descriptor, "skip", 2},

    /* Remote links. */
    {&dfs__rec_seed__descriptor, "leads", 2},
    {&dfs__rec_inode__descriptor, "elsewhere", 2},

    /* History. */
    {&dfs__op_clone__descriptor, "at", 2},
    {&dfs__op_snapshot__descriptor, "reader", 2},
    {&dfs__rec_inode__descriptor, "pruned", 2},
    {&dfs__rec_inode__descriptor, "linked", 2},
    {&dfs__policy__descriptor, "keep", 2},
    {&dfs__policy__descriptor, "history_max_ns", 2},
    {&dfs__op_prune__descriptor, "down_to", 2},
    {&dfs__policy__descriptor, "lock_ns", 2},
    {&dfs__policy__descriptor, "locked_until", 2},
    {&dfs__rec_past__descriptor, "policy", 2},
    {&dfs__op_result__descriptor, "goes_on", 2},
    {&dfs__rec_inode__descriptor, "by", 2},
    {&dfs__rec_inode__descriptor, "origin", 2},
    {&dfs__rec_inode__descriptor, "origin_at", 2},
    {&dfs__rec_dentry__descriptor, "by", 2},
    {&dfs__rec_dentry__descriptor, "from_dir", 2},
    {&dfs__rec_dentry__descriptor, "from_name", 2},
    {&dfs__rec_dentry__descriptor, "until_by", 2},
    {&dfs__rec_dentry__descriptor, "to_dir", 2},
    {&dfs__rec_dentry__descriptor, "to_name", 2},
    {&dfs__rec_dentry__descriptor, "replaced", 2},
    {&dfs__rec_job__descriptor, "at", 2},
    {&dfs__rec_job__descriptor, "sources", 2},
    {&dfs__rec_job__descriptor, "made", 2},
    {&dfs__rec_job__descriptor, "after", 2},
    {&dfs__rec_job__descriptor, "to", 2},
    {&dfs__rec_job__descriptor, "to_base", 2},
    {&dfs__rec_job__descriptor, "seen_ns", 2},
    {&dfs__rec_job__descriptor, "one_name", 2},
    {&dfs__rec_past__descriptor, "running_ns", 2},
    {&dfs__rec_past__descriptor, "bytes", 2},
    {&dfs__rec_past__descriptor, "other", 2},

    /* Open files that other clients replace, remove or merge; holes. An older broker
     * skips Open.generations and opens the current version. Below level 3 no broker
     * checks expected_generation, so clients need not know the level. */
    {&dfs__open__descriptor, "generations", LEVEL_FIRST},
    {&dfs__op_write__descriptor, "expected_generation", LEVEL_FIRST},
    {&dfs__op_write__descriptor, "min_size", 3},
    {&dfs__op_write__descriptor, "merge", 3},
    {&dfs__rec_inode__descriptor, "generation", 3},
    {&dfs__rec_inode__descriptor, "layout", 3},
    {&dfs__rec_inode__descriptor, "hole_bytes", 3},
    {&dfs__rec_staged__descriptor, "hole_bytes", 3},

    /* Restore in place. */
    {&dfs__op_restore__descriptor, "partial", 3},
    {&dfs__op_restore__descriptor, "dry_run", 3},
    {&dfs__op_restore__descriptor, "permissions", 5},
    {&dfs__rec_restore__descriptor, "permissions", 5},
    {&dfs__restore_report__descriptor, "permissions", 5},
    {&dfs__rec_inode__descriptor, "last_name", 5},
    {&dfs__op_result__descriptor, "restore", 3},
    {&dfs__rec_inode__descriptor, "restored", 3},
    {&dfs__rec_job__descriptor, "parent", 3},
    {&dfs__rec_job__descriptor, "restore", 3},
    {&dfs__rec_acl__descriptor, "quota_bytes", 3},
    {&dfs__rec_acl__descriptor, "quota_files", 3},

    {&dfs__policy__descriptor, "variant_of", 3},
    {&dfs__rec_inline__descriptor, "slot", 3},

    /* The settings of directories, for mirrors. */
    {&dfs__attr__descriptor, "closed", LEVEL_FIRST},
    {&dfs__attr__descriptor, "denied", LEVEL_FIRST},
    {&dfs__attr__descriptor, "shares_hash", LEVEL_FIRST},
    {&dfs__attr__descriptor, "quota_bytes", LEVEL_FIRST},
    {&dfs__attr__descriptor, "quota_files", LEVEL_FIRST},

    /* Modes. Below level 3 the flags of a request have no effect. */
    {&dfs__op_commit__descriptor, "keep_mode", LEVEL_FIRST},
    {&dfs__op_mkdir__descriptor, "setuid", LEVEL_FIRST},
    {&dfs__op_setattr__descriptor, "setuid", LEVEL_FIRST},
    {&dfs__attr__descriptor, "setuid", LEVEL_FIRST},
    {&dfs__rec_inode__descriptor, "setuid", 3},
    {&dfs__rec_inode__descriptor, "recount_from", 3},
    {&dfs__op_setattr__descriptor, "clear_setid", LEVEL_FIRST},

    /* Permissions of orphans. */
    {&dfs__rec_inode__descriptor, "last_parent", 4},
    {&dfs__rec_inode__descriptor, "last_scope", 4},

    /* For gateways. An older broker replies with no settings. */
    {&dfs__users__descriptor, "settings_of", LEVEL_FIRST},
    {&dfs__users_reply__descriptor, "settings", LEVEL_FIRST},

    /* Read history, disk classes and usage counters. They are informational. */
    {&dfs__form_usage__descriptor, "*", LEVEL_FIRST},
    {&dfs__store__descriptor, "disk_class", LEVEL_FIRST},
    {&dfs__store__descriptor, "usage", LEVEL_FIRST},
    {&dfs__store__descriptor, "moved_down", LEVEL_FIRST},
    {&dfs__store__descriptor, "moved_up", LEVEL_FIRST},
    {&dfs__store__descriptor, "digest", LEVEL_FIRST},
    {&dfs__verify_result__descriptor, "read_day", LEVEL_FIRST},
    {&dfs__verify_result__descriptor, "read_days", LEVEL_FIRST},

    /* Web sessions. */
    {&dfs__user__descriptor, "logouts", 3},
    {&dfs__user__descriptor, "logged_out_until", 3},

    /* Rate limits. An older client repeats a held request, and an older worker serves
     * all sessions equally. */
    {&dfs__user__descriptor, "limit", 3},
    {&dfs__status__descriptor, "held", LEVEL_FIRST},
    {&dfs__send_order__descriptor, "user", LEVEL_FIRST},
    {&dfs__send_order__descriptor, "weight", LEVEL_FIRST},

    /* Compression. An older client sends and receives uncompressed chunks. */
    {&dfs__policy__descriptor, "storage", 3},
    {&dfs__placed_item__descriptor, "compress", LEVEL_FIRST},
    {&dfs__fetch__descriptor, "stored", LEVEL_FIRST},
    {&dfs__send_order__descriptor, "stored", LEVEL_FIRST},
    {&dfs__location_change__descriptor, "stored_length", LEVEL_FIRST},

    /* Prefetching. An older broker names no sender, and the client sends a Fetch. */
    {&dfs__open__descriptor, "prefetch", LEVEL_FIRST},
    {&dfs__open__descriptor, "cipher", LEVEL_FIRST},
    {&dfs__open_result__descriptor, "sender", LEVEL_FIRST},

    /* Partial changes of a policy. An older broker stores the complete request. */
    {&dfs__admin__descriptor, "policy_changes", LEVEL_FIRST},
    {&dfs__op_policy_set__descriptor, "changes", 4},

    {&dfs__op_snapshot__descriptor, "release", 4},

    /* History locks. */
    {&dfs__policy__descriptor, "former_locks", 4},
    {&dfs__rec_inode__descriptor, "policy_since", 4},
    {&dfs__rec_job__descriptor, "erase", 4},
    {&dfs__admin_reply__descriptor, "running_ns", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "job_state", LEVEL_PROGRAM | 4},
    {&dfs__envelope__descriptor, "job_state_reply", LEVEL_FIRST},

    /* The web interface. */
    {&dfs__user__descriptor, "web", 4},
    {&dfs__envelope__descriptor, "account", LEVEL_PROGRAM | 4},
    {&dfs__envelope__descriptor, "account_reply", LEVEL_FIRST},
    {&dfs__worker_status__descriptor, "disks", LEVEL_FIRST},
    {&dfs__cluster_status_reply__descriptor, "backup_age_ns", LEVEL_FIRST},

    /* Flushing the mounts. */
    {&dfs__envelope__descriptor, "mount_state", LEVEL_PROGRAM | 4},
    {&dfs__envelope__descriptor, "flush_order", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "flush", LEVEL_PROGRAM | 4},
    {&dfs__envelope__descriptor, "flush_reply", LEVEL_FIRST},

    /* Health conditions. */
    {&dfs__heartbeat__descriptor, "report", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "node_report", LEVEL_PROGRAM | 4},
    {&dfs__heartbeat__descriptor, "network", LEVEL_FIRST},
    {&dfs__heartbeat__descriptor, "sealed_port", LEVEL_FIRST},
    {&dfs__heartbeat__descriptor, "stream_lo", LEVEL_FIRST},
    {&dfs__heartbeat__descriptor, "stream_hi", LEVEL_FIRST},
    {&dfs__heartbeat__descriptor, "clock_ns", LEVEL_FIRST},
    {&dfs__place__descriptor, "test_worker", LEVEL_FIRST},
    {&dfs__fetch__descriptor, "test", LEVEL_FIRST},
    {&dfs__broker_key_status__descriptor, "only_in_memory", LEVEL_FIRST},

    /* The policy of a destination. An older broker omits it. */
    {&dfs__key_lookup__descriptor, "policy", LEVEL_FIRST},
    {&dfs__key_lookup__descriptor, "append", LEVEL_FIRST},
    {&dfs__key_lookup_result__descriptor, "policy", LEVEL_FIRST},
    {&dfs__key_lookup_result__descriptor, "replicas", LEVEL_FIRST},
    {&dfs__key_lookup_result__descriptor, "chunk_size", LEVEL_FIRST},

    /* Buckets. */
    {&dfs__member__descriptor, "bucket", 3},
    {&dfs__hello__descriptor, "bucket", 3},
    {&dfs__policy_storage__descriptor, "bucket_after_ns", 3},

    /* Erasure coding. */
    {&dfs__envelope__descriptor, "recode", 3},
    {&dfs__location_change__descriptor, "stripe", 3},
    {&dfs__send_piece__descriptor, "gathered", 3},
    {&dfs__heartbeat__descriptor, "hot", 3},
    {&dfs__drop_item__descriptor, "keep_parts", 3},
    {&dfs__policy_storage__descriptor, "accepted_replicas", 4},
    {&dfs__located_chunk__descriptor, "accepted", LEVEL_FIRST},
    {&dfs__replica__descriptor, "part", LEVEL_FIRST},
    {&dfs__replica__descriptor, "stripe", LEVEL_FIRST},
    {&dfs__replica__descriptor, "stored_length", LEVEL_FIRST},
    {&dfs__reclaim_copy__descriptor, "part", LEVEL_FIRST},
    /* Reports on stored forms, which change nothing. */
    {&dfs__replica__descriptor, "bucket", LEVEL_FIRST},
    {&dfs__located_chunk__descriptor, "data_shards", LEVEL_FIRST},
    {&dfs__located_chunk__descriptor, "parity_shards", LEVEL_FIRST},
    {&dfs__verify__descriptor, "shards", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "census", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "census_reply", LEVEL_FIRST},
    {&dfs__census__descriptor, "*", LEVEL_FIRST},
    {&dfs__failure__descriptor, "*", LEVEL_FIRST},
    {&dfs__census_reply__descriptor, "*", LEVEL_FIRST},

    /* Encryption. Below level 3 there are no keys, so the hints have no effect. */
    {&dfs__extent__descriptor, "encryption", 3},
    {&dfs__rec_extent__descriptor, "encryption", 3},
    {&dfs__rec_inode__descriptor, "key_id", 3},
    {&dfs__rec_upload__descriptor, "key_id", 3},
    {&dfs__op_write__descriptor, "key", 3},
    {&dfs__op_commit__descriptor, "key", LEVEL_FIRST},
    {&dfs__op_stage__descriptor, "key", LEVEL_FIRST},
    {&dfs__place__descriptor, "keys_checked", LEVEL_FIRST},
    {&dfs__place__descriptor, "encrypted", LEVEL_FIRST},
    {&dfs__welcome__descriptor, "encrypted", LEVEL_FIRST},
    {&dfs__open_result__descriptor, "key", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "key_lookup", LEVEL_PROGRAM | 3},
    {&dfs__envelope__descriptor, "key_lookup_reply", LEVEL_FIRST},
    {&dfs__dir_key__descriptor, "roots", 4},
    {&dfs__dir_key__descriptor, "roots_complete", 4},
    {&dfs__key_info__descriptor, "one_root", LEVEL_FIRST},
    {&dfs__op_dir_key__descriptor, "inode", LEVEL_FIRST},
    {&dfs__rec_inode__descriptor, "merged_by", 4},
    {&dfs__rec_inode__descriptor, "merged_generation", 4},
    {&dfs__restore_report__descriptor, "rewrites", 4},
    {&dfs__history_row__descriptor, "reencrypted", LEVEL_FIRST},
    {&dfs__vault_token__descriptor, "older", LEVEL_FIRST},

    /* Master keys. An older client gets no encrypted backup. */
    {&dfs__op_seed__descriptor, "keys", 3},
    {&dfs__op_seed__descriptor, "root_key", 3},
    {&dfs__rec_seed__descriptor, "keys", 3},
    {&dfs__rec_seed__descriptor, "hmac_id", 5},
    {&dfs__op_user_edit__descriptor, "hmac_id", 5},
    {&dfs__op_key_edit__descriptor, "renew", 5},
    {&dfs__backup_reply__descriptor, "key", 3},
    {&dfs__backup_reply__descriptor, "after", 3},
    {&dfs__envelope__descriptor, "master_key", 3},
    {&dfs__envelope__descriptor, "master_key_reply", 3},

    {&dfs__policy_keep__descriptor, "yearly", 3},

    /* Changes of owners, and the expiry and invitations of program keys. */
    {&dfs__op_setattr__descriptor, "owner", 3},
    {&dfs__user__descriptor, "expires_ns", 3},
    {&dfs__op_key_edit__descriptor, "expires_ns", 3},
    {&dfs__op_key_edit__descriptor, "invite_ns", 3},
    {&dfs__op_key_edit__descriptor, "update", 3},
    {&dfs__op_key_edit__descriptor, "grants", 5},
    {&dfs__op_key_edit__descriptor, "created_on", 5},
    {&dfs__user__descriptor, "grants", 5},
    {&dfs__user__descriptor, "created_on", 5},
    {&dfs__op_user_edit__descriptor, "keep_keys", LEVEL_FIRST},
    {&dfs__op_result__descriptor, "other_key", 5},
    {&dfs__users__descriptor, "may_write", LEVEL_PROGRAM | 5},
    {&dfs__users__descriptor, "may_list", LEVEL_PROGRAM | 5},
    {&dfs__users_reply__descriptor, "asker", LEVEL_FIRST},

    /* Reasons. Replies carry their numbers at every level. */
    {&dfs__op_result__descriptor, "reason", LEVEL_FIRST},
    {&dfs__restore_note__descriptor, "reason", LEVEL_FIRST},
    {&dfs__op_reclaim_hold__descriptor, "reason", 4},
    {&dfs__rec_reclaim__descriptor, "reason", 4},
    {&dfs__rec_restore__descriptor, "first_reason", 4},
    {&dfs__rec_audit__descriptor, "reason", 4},

    {&dfs__rec_seed__descriptor, "mutes", 4},

    /* Maintenance. The leader checks the level of the request. */
    {&dfs__admin__descriptor, "duration_ns", LEVEL_FIRST},
    {&dfs__op_member_set__descriptor, "maintenance_ns", 4},
    {&dfs__member__descriptor, "maintenance_until_ns", 4},

    /* An older client uses only the brokers in its configuration. */
    {&dfs__envelope__descriptor, "broker_list", LEVEL_FIRST},

    /* An older broker sends the whole change feed. */
    {&dfs__watch__descriptor, "seen", LEVEL_FIRST},

    /* A leader names only followers that serve reads. An older client ignores that. */
    {&dfs__envelope__descriptor, "read_from", LEVEL_FIRST},
    {&dfs__hello__descriptor, "follower_reads", LEVEL_FIRST},

    /* An older follower redirects the client. No follower relays to an older leader. */
    {&dfs__hello__descriptor, "unreachable", LEVEL_FIRST},
    {&dfs__hello__descriptor, "relayed", LEVEL_FIRST},

    /* POSIX ACLs and identities. */
    {&dfs__op_make__descriptor, "masked_bits", LEVEL_FIRST},
    {&dfs__op_mkdir__descriptor, "masked_bits", LEVEL_FIRST},
    {&dfs__op_commit__descriptor, "masked_bits", LEVEL_FIRST},
    {&dfs__xattr__descriptor, "privileged", LEVEL_FIRST},
    {&dfs__request__descriptor, "caller_uid", LEVEL_FIRST},
    {&dfs__stat__descriptor, "small_xattrs", LEVEL_FIRST},
    {&dfs__list__descriptor, "small_xattrs", LEVEL_FIRST},
    {&dfs__rights_reply__descriptor, "enforce_modes", LEVEL_FIRST},
    {&dfs__rights_reply__descriptor, "modes_apply", LEVEL_FIRST},
    {&dfs__rights_reply__descriptor, "in_mirror", LEVEL_FIRST},
    {&dfs__entry__descriptor, "caller_uid", 4},
    {&dfs__request__descriptor, "author_only", LEVEL_FIRST},
    {&dfs__entry__descriptor, "author_only", 5},
    {&dfs__stat__descriptor, "caller", 5},
    {&dfs__caller__descriptor, "*", LEVEL_FIRST},
    {&dfs__rights_reply__descriptor, "open_to_mounts", LEVEL_FIRST},
    {&dfs__user__descriptor, "uid", 4},
    {&dfs__user__descriptor, "gid", 4},
    {&dfs__op_user_edit__descriptor, "uid", 4},
    {&dfs__op_user_edit__descriptor, "gid", 4},
    {&dfs__op_share__descriptor, "enforce_modes", 4},
    {&dfs__rec_xattr__descriptor, "privileged", 4},
    {&dfs__rec_inode__descriptor, "via", 4},
    {&dfs__rec_inode__descriptor, "owner_gid", 5},
    {&dfs__user__descriptor, "first_gid", 5},
    {&dfs__op_result__descriptor, "exposed", 5},
    {&dfs__rec_restore__descriptor, "partial", 4},
    {&dfs__rec_acl__descriptor, "enforce_modes", 4},
    {&dfs__rec_acl__descriptor, "enforcing", 4},

    /* S3. */
    {&dfs__rec_inode__descriptor, "written_ns", 4},
    {&dfs__list__descriptor, "objects", LEVEL_PROGRAM | 4},
    {&dfs__user__descriptor, "secret", 4},
    {&dfs__op_key_edit__descriptor, "secret", 4},
    {&dfs__users_reply__descriptor, "identity", LEVEL_FIRST},
    {&dfs__users_reply__descriptor, "acl_secret", LEVEL_FIRST},
    {&dfs__user__descriptor, "anonymous", 4},
    {&dfs__rec_acl__descriptor, "anonymous", 4},
    {&dfs__users__descriptor, "anonymous", LEVEL_PROGRAM | 4},
    {&dfs__rights__descriptor, "policy", LEVEL_FIRST},
    {&dfs__rights_reply__descriptor, "publisher", LEVEL_FIRST},
    {&dfs__rights__descriptor, "outside", LEVEL_FIRST},
    {&dfs__rights__descriptor, "outside_after", LEVEL_FIRST},
    {&dfs__rights_reply__descriptor, "outside", LEVEL_FIRST},
    {&dfs__public_request__descriptor, "acl", LEVEL_FIRST},
    {&dfs__public_request__descriptor, "inode", 5},
    {&dfs__users__descriptor, "as_link", LEVEL_FIRST},
    {&dfs__users_reply__descriptor, "acl", LEVEL_FIRST},
    {&dfs__rec_xattr__descriptor, "grant", 5},
    {&dfs__rec_seed__descriptor, "link_limits", 5},
    {&dfs__user__descriptor, "linked_ns", 5},
    {&dfs__op_limit_set__descriptor, "links", 5},
    {&dfs__rights_reply__descriptor, "policy", LEVEL_FIRST},

    /* Object versions. Below level 4 no bucket has any, so a draft is a plain write. */
    {&dfs__below__descriptor, "*", LEVEL_FIRST},
    {&dfs__op_commit__descriptor, "lock", 4},
    {&dfs__op_commit__descriptor, "imported", 4},
    {&dfs__op_commit__descriptor, "draft", LEVEL_FIRST},
    {&dfs__op_write__descriptor, "draft", LEVEL_FIRST},
    {&dfs__op_make__descriptor, "draft", LEVEL_FIRST},
    {&dfs__op_release__descriptor, "drafts", 4},
    {&dfs__entry__descriptor, "old_gateway", 4},
    {&dfs__entry__descriptor, "running_ns", 5},
    {&dfs__rec_free__descriptor, "running_ns", 5},
    {&dfs__user__descriptor, "expired", 5},
    {&dfs__object_lock__descriptor, "awaits_date", 5},
    {&dfs__moment_reply__descriptor, "confirmed_ns", LEVEL_FIRST},
    {&dfs__op_clone__descriptor, "lock", 4},
    {&dfs__op_clone__descriptor, "imported", 4},
    {&dfs__op_setattr__descriptor, "version_id", 4},
    {&dfs__op_result__descriptor, "object", 4},
    {&dfs__rec_inode__descriptor, "bucket", 4},
    {&dfs__rec_inode__descriptor, "name", 4},
    {&dfs__rec_inode__descriptor, "hidden", 4},
    {&dfs__rec_inode__descriptor, "number", 4},
    {&dfs__rec_inode__descriptor, "alias", 4},
    {&dfs__rec_inode__descriptor, "marker", 4},
    {&dfs__rec_inode__descriptor, "noncurrent_ns", 4},
    {&dfs__rec_inode__descriptor, "draft", 4},
    {&dfs__rec_inode__descriptor, "lock", 4},
    {&dfs__rec_inode__descriptor, "version_tree", 4},
    {&dfs__rec_job__descriptor, "split", 4},
    {&dfs__stat__descriptor, "version_id", LEVEL_PROGRAM | 4},
    {&dfs__stat__descriptor, "below", LEVEL_PROGRAM | 4},
    {&dfs__op_rename__descriptor, "exchange", 4},
    {&dfs__stat__descriptor, "bucket", LEVEL_FIRST},
    {&dfs__stat__descriptor, "changed_versions", LEVEL_PROGRAM | 4},
    {&dfs__open__descriptor, "version_id", LEVEL_PROGRAM | 4},
};
const size_t level_n_fields = sizeof level_fields / sizeof level_fields[0];
