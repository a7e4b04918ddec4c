/* SPDX-License-Identifier: MPL-2.0 */
/* The verbs of dfs-client: each parses its own options and returns an exit status. */
#ifndef CLI_VERBS_H
#define CLI_VERBS_H

#include "client/tool/tool.h"

extern const tool_info_t client_info;
extern const tool_option_t snapshot_remove_options[];
extern const tool_option_t put_options[], update_options[], get_options[], ls_options[],
    stat_options[], rm_options[], move_options[], cp_options[], mkdir_options[],
    history_options[], restore_options[], snapshot_create_options[], analyze_options[],
    monitor_options[], login_options[], key_add_options[], quota_options[],
    share_options[], unshare_options[], rekey_options[], vault_forget_options[],
    sync_options[], key_set_options[], key_remove_options[], chmod_options[],
    chown_options[], rmdir_options[];
extern const tool_option_t bucket_set_options[], bucket_rule_options[],
    version_lock_options[], version_remove_options[];

/* The command tables, by topic. They hold the help text, too. */
extern const tool_verb_t file_verbs[], history_verbs[], access_verbs[], status_verbs[],
    mirror_verbs[], encryption_verbs[], bucket_verbs[];

int verb_put (int argc, char **argv);
int verb_update (int argc, char **argv);
int verb_append (int argc, char **argv);
int verb_get (int argc, char **argv);
int verb_sync (int argc, char **argv);
extern const tool_option_t import_options[];
int verb_import (int argc, char **argv);
int verb_cat (int argc, char **argv);
int verb_ls (int argc, char **argv);
int verb_stat (int argc, char **argv);
int verb_find (int argc, char **argv);
int verb_du (int argc, char **argv);
int verb_df (int argc, char **argv);
int verb_quota (int argc, char **argv);
int verb_rm (int argc, char **argv);
int verb_mv (int argc, char **argv);
int verb_cp (int argc, char **argv);
int verb_history (int argc, char **argv);
int verb_diff (int argc, char **argv);
int verb_restore (int argc, char **argv);
int verb_snapshot (int argc, char **argv);
int verb_bucket (int argc, char **argv);
int verb_version (int argc, char **argv);
int verb_mkdir (int argc, char **argv);
int verb_rmdir (int argc, char **argv);
int verb_status (int argc, char **argv);
int verb_doctor (int argc, char **argv);
int verb_mirror (int argc, char **argv);
int verb_remote (int argc, char **argv);
int verb_where (int argc, char **argv);
int verb_conflict (int argc, char **argv);
int verb_analyze (int argc, char **argv);
int verb_verify (int argc, char **argv);
int verb_explain (int argc, char **argv);
int verb_monitor (int argc, char **argv);
int verb_login (int argc, char **argv);
int verb_share (int argc, char **argv);
int verb_unshare (int argc, char **argv);
int verb_chmod (int argc, char **argv);
int verb_chown (int argc, char **argv);
int verb_whoami (int argc, char **argv);
int verb_join (int argc, char **argv);
int verb_key (int argc, char **argv);
int verb_rekey (int argc, char **argv);
int verb_vault (int argc, char **argv);
int verb_admin (int argc, char **argv);
/* admin broker: list, transfer [NAME], replace NAME. */
int admin_brokers (char **operands, int n);
/* Runs "admin encryption" with the N OPERANDS that follow these words. */
int admin_encryption (char **operands, int n, bool force, bool recovery,
                      const char *recovery_key, bool dry_run);
int admin_user_transfer (const char *from, const char *to, bool dry_run);
int snapshot_show (const char *name);
int admin_upgrade (dfs_t *dfs, bool dry_run);
/* Puts PATH under POLICY; RECURSIVE: with all in it. Returns the exit status. */
int admin_assign (dfs_t *dfs, const char *path, uint32_t policy, bool recursive);

#endif
