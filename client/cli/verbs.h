/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the commands of dfs-client and their option tables. */
#ifndef CLI_VERBS_H
#define CLI_VERBS_H

#include "client/tool/tool.h"

extern const tool_info_t client_info;
extern const tool_option_t snapshot_remove_options[], audit_options[], limit_options[],
    backup_options[], rotate_options[], shred_options[], worker_remove_options[],
    policy_create_options[], policy_set_options[], policy_assign_options[],
    prune_options[], doctor_options[], find_options[], remote_add_options[],
    mirror_create_options[], mirror_promote_options[], mirror_confirm_options[],
    status_options[], import_options[];
extern const tool_option_t put_options[], update_options[], get_options[], ls_options[],
    stat_options[], rm_options[], move_options[], cp_options[], mkdir_options[],
    history_options[], restore_options[], snapshot_create_options[], analyze_options[],
    monitor_options[], login_options[], key_add_options[], quota_options[],
    share_options[], unshare_options[], rekey_options[], vault_forget_options[],
    sync_options[], key_set_options[], key_remove_options[], chmod_options[],
    chown_options[], rmdir_options[];
extern const tool_option_t bucket_set_options[], bucket_rule_options[],
    version_lock_options[], version_remove_options[], admin_id_set_options[];

/* The command tables, by topic. They hold the help text, too. */
extern const tool_verb_t file_verbs[], history_verbs[], access_verbs[], status_verbs[],
    mirror_verbs[], encryption_verbs[], bucket_verbs[];

tool_run_f verb_put, verb_update, verb_append, verb_get, verb_sync, verb_import,
    verb_cat, verb_ls, verb_stat, verb_find, verb_du, verb_df, verb_quota, verb_rm,
    verb_mv, verb_cp, verb_history, verb_diff, verb_restore, verb_mkdir, verb_rmdir,
    verb_status, verb_doctor, verb_where, verb_analyze, verb_verify, verb_explain,
    verb_monitor, verb_login, verb_share, verb_unshare, verb_chmod, verb_chown,
    verb_whoami, verb_join, verb_rekey;
tool_run_f verb_key_add, verb_key_list, verb_key_set, verb_key_renew, verb_key_remove;
extern const tool_option_t key_renew_options[];
tool_run_f verb_bucket_show, verb_bucket_set, verb_bucket_rule_add,
    verb_bucket_rule_remove;
tool_run_f verb_version_list, verb_version_cat, verb_version_restore, verb_version_lock,
    verb_version_remove;
tool_run_f verb_vault_export, verb_vault_import, verb_vault_list, verb_vault_move,
    verb_vault_forget;
tool_run_f verb_snapshot_create, verb_snapshot_list, verb_snapshot_show,
    verb_snapshot_remove;
tool_run_f verb_remote_invite, verb_remote_add, verb_remote_list, verb_remote_status,
    verb_remote_remove, verb_remote_link, verb_remote_spread, verb_remote_unspread;
tool_run_f verb_mirror_create, verb_mirror_list, verb_mirror_check, verb_mirror_promote,
    verb_mirror_confirm_deletes, verb_mirror_remove;
tool_run_f verb_conflict_list, verb_conflict_resolve;
tool_run_f admin_user_list, admin_user_add, admin_user_invite, admin_user_uninvite,
    admin_user_revoke, admin_user_disable, admin_user_enable, admin_user_transfer,
    admin_user_remove, admin_user_rename, admin_user_set, admin_id_list, admin_id_set,
    admin_id_remove, admin_group_list, admin_group_add, admin_group_remove,
    admin_limit_list, admin_limit_set, admin_limit_remove, admin_audit;
tool_run_f admin_health_list, admin_health_mute, admin_health_unmute;
tool_run_f admin_maintenance_start, admin_maintenance_end;
tool_run_f admin_policy_list, admin_policy_create, admin_policy_set,
    admin_policy_assign, admin_policy_remove;
tool_run_f admin_worker_drain, admin_worker_undrain, admin_worker_remove,
    admin_worker_scrub, admin_repair_resume, admin_broker_list, admin_broker_transfer,
    admin_broker_replace, admin_upgrade;
tool_run_f admin_rebalance, admin_reclaim_status, admin_reclaim_explain,
    admin_reclaim_pause, admin_reclaim_resume, admin_history_prune;
tool_run_f admin_encryption_status, admin_encryption_init, admin_encryption_rotate,
    admin_encryption_new_key, admin_encryption_recover, admin_encryption_shred;
tool_run_f admin_backup_create, admin_backup_check;

int snapshot_show (const char *name);
/* Puts PATH under POLICY; RECURSIVE: with all in it. Returns the exit status. */
int admin_assign (dfs_t *dfs, const char *path, uint32_t policy, bool recursive);

#endif
