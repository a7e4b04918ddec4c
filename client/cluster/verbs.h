/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the commands of dfs-cluster and their option tables. */
#ifndef CLUSTER_VERBS_H
#define CLUSTER_VERBS_H

#include "client/cluster/exchange/exchange.h"
#include "client/tool/tool.h"

extern const tool_info_t cluster_info;
extern const tool_verb_t maintenance_verbs[], recovery_verbs[];
extern const tool_option_t disk_remove_options[];
extern const tool_option_t init_options[], add_options[], remove_options[],
    start_options[], restart_options[], here_options[], mark_options[], log_options[],
    deploy_options[], upgrade_options[], add_broker_options[], remove_broker_options[],
    replace_options[], serve_options[], host_add_options[], host_replace_options[],
    host_remove_options[], gateway_add_options[], gateway_renew_options[],
    gateway_remove_options[];

tool_run_f verb_init, verb_serve, verb_start, verb_stop, verb_restart,
    verb_cluster_status, verb_kill, verb_replace, verb_logs, verb_deploy, verb_export,
    verb_upgrade, verb_mark, verb_env;
tool_run_f verb_host_add, verb_host_replace, verb_host_remove;
tool_run_f verb_worker_add, verb_worker_remove, verb_disk_remove;
tool_run_f verb_broker_add, verb_broker_remove;
tool_run_f verb_gateway_add, verb_gateway_renew, verb_gateway_remove;

/* Creates DIR and a cluster in it, with the configuration TEXT (init.c). */
int init_from_text (const char *dir, const char *text, dfs_error_t *err);
exchange_handler_f upgrade_compare;

#endif
