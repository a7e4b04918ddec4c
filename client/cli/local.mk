# What dfs-client and dfs-cluster share.
noinst_LIBRARIES += client/cli/libcli.a
client_cli_libcli_a_SOURCES = \
	client/tool/access_keys.c client/tool/access_keys.h \
	client/tool/output.c client/tool/output.h \
	client/tool/output_status.c \
	client/tool/node_versions.c client/tool/node_versions.h \
	client/tool/progress.c client/tool/progress.h \
	client/tool/table.c client/tool/table.h \
	client/tool/tool.c client/tool/tool.h client/tool/tool_open.c \
	client/tool/tool_help.c client/tool/tool_private.h client/tool/tool_commands.c \
	client/tool/trace_print.c client/tool/trace_print.h

# dfs-client's verbs.
noinst_LIBRARIES += client/cli/libverbs.a
client_cli_libverbs_a_SOURCES = \
	client/cli/abroad.c client/cli/abroad.h \
	client/cli/admin.c client/cli/admin_assign.c \
	client/cli/admin_backup.c client/cli/admin_backup.h \
	client/cli/again.c client/cli/again.h \
	client/cli/admin_reclaim.c client/cli/admin_reclaim.h \
	client/cli/admin_options.c client/cli/admin_options.h \
	client/cli/admin_options_access.c client/cli/admin_options_mirrors.c \
	client/cli/admin_brokers.c client/cli/admin_past.c client/cli/admin_past.h \
	client/cli/admin_tree.c client/cli/admin_tree.h \
	client/cli/admin_upgrade.c \
	client/cli/batch.c client/cli/batch.h \
	client/cli/change.c client/cli/change.h \
	client/cli/claims.c client/cli/claims.h \
	client/cli/clusters.c client/cli/clusters.h client/cli/clusters_health.c \
	client/cli/clusters_users.c client/cli/clusters_users.h \
	client/cli/compare.c client/cli/compare.h \
	client/cli/conflicts.c client/cli/contents.c client/cli/contents.h \
	client/cli/descend.c client/cli/descend.h \
	client/cli/copies.c client/cli/copies.h \
	client/cli/copy.c client/cli/copy_far.c client/cli/copy_far.h \
	client/cli/explain.c \
	client/cli/gateways.c client/cli/gateways.h \
	client/cli/get.c \
	client/cli/get_batch.c client/cli/get_batch.h \
	client/cli/get_tree.c client/cli/get_tree.h \
	client/cli/analyze.c client/cli/audit.c \
	client/cli/health.c client/cli/history.c \
	client/cli/idset.c client/cli/idset.h \
	client/cli/join.c client/cli/key.c \
	client/cli/list.c client/cli/locks.c client/cli/locks.h \
	client/cli/login.c \
	client/tool/look.c client/tool/look.h \
	client/cli/monitor.c client/cli/quota.c client/cli/quota.h \
	client/cli/names.c \
	client/cli/obstacle.c client/cli/obstacle.h \
	client/cli/lookups.c client/cli/lookups.h \
	client/tool/paths.c client/tool/paths.h \
	client/cli/people.c client/cli/people.h \
	client/cli/put.c \
	client/cli/omitted.c client/cli/omitted.h \
	client/cli/put_batch.c client/cli/put_batch.h \
	client/cli/put_replicas.c client/cli/put_replicas.h \
	client/cli/put_tree.c client/cli/put_tree.h \
	client/cli/removed.h client/cli/restore.c \
	client/cli/share.c client/cli/snapshot.c client/cli/sorted.c client/cli/sorted.h \
	client/cli/spread.c client/cli/spread.h client/cli/stat.c \
	client/cli/terminal.c client/cli/terminal.h \
	client/cli/tree_check.c client/cli/tree_check.h \
	client/cli/tree_settings.c client/cli/tree_settings.h \
	client/cli/tree_take.c client/cli/tree_take.h \
	client/cli/trees.c client/cli/trees.h \
	client/cli/verbs.c client/cli/verbs.h \
	client/cli/verbs_access.c client/cli/verbs_files.c client/cli/verbs_history.c \
	client/cli/verbs_mirrors.c client/cli/verbs_status.c \
	client/cli/verify.c client/cli/where.c \
	client/cli/view.c client/cli/view.h \
	client/cli/walk.c client/cli/walk.h

cli_fake = t/unit/cli_fake.c t/unit/cli_fake.h t/unit/cli_fake_private.h \
	t/unit/cli_fake_admin.c t/unit/cli_fake_data.c t/unit/cli_fake_link.c \
	t/unit/cli_fake_names.c
UNIT_TESTS += t/unit/cli_verbs
t_unit_cli_verbs_SOURCES = t/unit/cli_verbs.c $(cli_fake) \
	t/unit/cli_client.c t/unit/cli_client.h t/unit/cli_run.c t/unit/cli_run.h
t_unit_cli_verbs_LDADD = client/cli/libverbs.a client/link/liblink.a client/cli/libcli.a msgs/libmsgs.la \
	$(JANSSON_LIBS) $(CMOCKA_LIBS) -lm
UNIT_TESTS += t/unit/cli_habits
t_unit_cli_habits_SOURCES = t/unit/cli_habits.c $(cli_fake) \
	t/unit/cli_client.c t/unit/cli_client.h t/unit/cli_run.c t/unit/cli_run.h
t_unit_cli_habits_LDADD = $(t_unit_cli_verbs_LDADD)
UNIT_TESTS += t/unit/cli_help
t_unit_cli_help_SOURCES = t/unit/cli_help.c $(cli_fake) \
	t/unit/cli_client.c t/unit/cli_client.h t/unit/cli_run.c t/unit/cli_run.h
t_unit_cli_help_LDADD = $(t_unit_cli_verbs_LDADD)
UNIT_TESTS += t/unit/cli_monitor
t_unit_cli_monitor_SOURCES = t/unit/cli_monitor.c $(cli_fake)
t_unit_cli_monitor_LDADD = $(t_unit_cli_verbs_LDADD)
UNIT_TESTS += t/unit/cli_output
t_unit_cli_output_SOURCES = t/unit/cli_output.c $(cli_fake)
t_unit_cli_output_LDADD = $(t_unit_cli_verbs_LDADD)

# Linked whole, so that an installation runs from anywhere (DESTDIR, another prefix).
bin_PROGRAMS += client/dfs-client
client_dfs_client_SOURCES = client/cli/main.c
client_dfs_client_LDADD = client/cli/libverbs.a client/link/liblink.a client/cli/libcli.a client/libdfs-internal.la \
	msgs/libmsgs.la $(JANSSON_LIBS) -lm
