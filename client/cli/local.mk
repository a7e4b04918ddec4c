# The commands of dfs-client, in the order of t/lint/layers.
noinst_LIBRARIES += client/cli/libverbs.a
client_cli_libverbs_a_SOURCES = \
	client/cli/util/cluster_path.c client/cli/util/cluster_path.h \
	client/cli/util/change_batch.c client/cli/util/change_batch.h \
	client/cli/util/claims.c client/cli/util/claims.h \
	client/cli/util/error_path.c client/cli/util/error_path.h \
	client/cli/util/idset.c client/cli/util/idset.h \
	client/cli/util/losses.c client/cli/util/losses.h \
	client/cli/util/omitted.c client/cli/util/omitted.h \
	client/cli/util/preview.c client/cli/util/preview.h \
	client/cli/util/schedule.c client/cli/util/schedule.h \
	client/cli/util/settings_scan.c client/cli/util/settings_scan.h \
	client/cli/util/stat_batch.c client/cli/util/stat_batch.h \
	client/cli/util/status_query.c client/cli/util/status_query.h \
	client/cli/history/diff.c client/cli/history/diff.h \
	client/cli/history/erasure.c client/cli/history/erasure.h \
	client/cli/history/history.c client/cli/history/history.h \
	client/cli/history/history_lock.c client/cli/history/history_lock.h \
	client/cli/history/restore.c \
	client/cli/history/retention.c client/cli/history/retention.h \
	client/cli/history/snapshot.c \
	client/cli/history/snapshot_show.c \
	client/cli/buckets/bucket.c \
	client/cli/buckets/lock_options.c client/cli/buckets/lock_options.h \
	client/cli/buckets/version.c \
	client/cli/access/audit.c \
	client/cli/access/gateways.c client/cli/access/gateways.h \
	client/cli/access/share_deleted.c client/cli/access/share_deleted.h \
	client/cli/access/share_modes.c client/cli/access/share_modes.h \
	client/cli/access/share_public.c client/cli/access/share_public.h \
	client/cli/access/ids.c \
	client/cli/access/encryption.c client/cli/access/encryption.h \
	client/cli/access/join.c \
	client/cli/access/key.c \
	client/cli/access/key_owners.c client/cli/access/key_owners.h \
	client/cli/access/users_web.c client/cli/access/login.c \
	client/cli/access/losses.c client/cli/access/losses.h \
	client/cli/access/quota.c client/cli/access/quota.h \
	client/cli/access/rate_limit.c \
	client/cli/access/share.c client/cli/access/unshare.c \
	client/cli/access/vault.c \
	client/cli/access/groups.c client/cli/access/users_identity.c \
	client/cli/access/users.c client/cli/access/users.h \
	client/cli/access/whoami.c \
	client/cli/remote/clusters.c client/cli/remote/clusters.h \
	client/cli/remote/clusters_health.c \
	client/cli/remote/clusters_users.c client/cli/remote/clusters_users.h \
	client/cli/remote/conflicts.c \
	client/cli/remote/copy_remote.c client/cli/remote/copy_remote.h \
	client/cli/remote/mirror_admin.c client/cli/remote/mirror_admin.h \
	client/cli/remote/mirror_check.c client/cli/remote/mirror_check.h \
	client/cli/remote/mirror_fallback.c client/cli/remote/mirror_fallback.h \
	client/cli/remote/mirror_routing.c client/cli/remote/mirror_routing.h \
	client/cli/remote/adoption.c client/cli/remote/adoption.h \
	client/cli/remote/merge_access.c client/cli/remote/merge_access.h \
	client/cli/remote/merge_access_private.h client/cli/remote/merge_leftovers.c \
	client/cli/remote/merge_settings.c \
	client/cli/remote/mirror_settings.c client/cli/remote/mirror_settings.h \
	client/cli/remote/mirror_status.c client/cli/remote/mirror_status.h \
	client/cli/remote/spread.c client/cli/remote/spread.h \
	client/cli/remote/failback.c client/cli/remote/takeover.c client/cli/remote/takeover.h \
	client/cli/remote/where.c \
	client/cli/namespace/list.c \
	client/cli/namespace/list_sort.c client/cli/namespace/list_sort.h \
	client/cli/namespace/inherit_policy.c client/cli/namespace/inherit_policy.h \
	client/cli/namespace/names.c \
	client/cli/namespace/stat.c \
	client/cli/transfer/copy.c \
	client/cli/transfer/get.c \
	client/cli/transfer/get_batch.c client/cli/transfer/get_batch.h \
	client/cli/transfer/put.c \
	client/cli/transfer/put_batch.c client/cli/transfer/put_batch.h \
	client/cli/transfer/put_replicas.c client/cli/transfer/put_replicas.h \
	client/cli/transfer/resume_hint.c client/cli/transfer/resume_hint.h \
	client/cli/sync/command.c \
	client/cli/sync/filter.c client/cli/sync/filter.h \
	client/cli/sync/operands.c \
	client/cli/sync/options.c \
	client/cli/sync/report.c \
	client/cli/sync/sync.h \
	client/cli/import/command.c client/cli/import/command.h \
	client/cli/import/admission.c \
	client/cli/import/checkpoint.c \
	client/cli/import/copy.c \
	client/cli/import/destination.c \
	client/cli/import/events.c \
	client/cli/import/extras.c \
	client/cli/import/iam.c client/cli/import/iam.h client/cli/import/iam_export.c \
	client/cli/import/iam_key.c \
	client/cli/import/key_file.c \
	client/cli/import/keys.c \
	client/cli/import/marks.c \
	client/cli/import/policy.c \
	client/cli/import/quota.c \
	client/cli/import/record.c \
	client/cli/import/replies.c client/cli/import/replies.h \
	client/cli/import/report.c \
	client/cli/import/rules.c \
	client/cli/import/run.c \
	client/cli/import/settings.c \
	client/cli/import/source.c \
	client/cli/import/versions.c \
	client/cli/import/import.h \
	client/cli/owners/attributes.c client/cli/owners/attributes.h \
	client/cli/owners/mode.c client/cli/owners/mode.h \
	client/cli/owners/transfer.c \
	client/cli/status/analyze.c \
	client/cli/status/check.c client/cli/status/check.h \
	client/cli/status/layout.c client/cli/status/layout.h \
	client/cli/status/what_if.c client/cli/status/what_if.h \
	client/cli/status/contents.c client/cli/status/contents.h \
	client/cli/status/explain.c \
	client/cli/status/health.c \
	client/cli/status/monitor.c \
	client/cli/status/terminal.c client/cli/status/terminal.h \
	client/cli/status/verify.c \
	client/cli/status/view.c client/cli/status/view.h \
	client/cli/doctor/doctor.h \
	client/cli/doctor/command.c \
	client/cli/doctor/findings.c \
	client/cli/doctor/gateways.c \
	client/cli/doctor/gateways.h \
	client/cli/doctor/network.c \
	client/cli/doctor/nodes.c \
	client/cli/doctor/output.c \
	client/cli/doctor/transfers.c \
	client/cli/settings/commands.c \
	client/cli/settings/describe.c \
	client/cli/settings/export.c \
	client/cli/settings/import.c \
	client/cli/settings/import_cluster.c \
	client/cli/settings/import_directories.c \
	client/cli/settings/import_entries.c \
	client/cli/settings/import_external.c \
	client/cli/settings/removed.c \
	client/cli/settings/job.c \
	client/cli/settings/job.h \
	client/cli/settings/settings.h \
	client/cli/admin/admin_assign.c \
	client/cli/directory/accounts.c \
	client/cli/directory/commands.c \
	client/cli/directory/directory.h \
	client/cli/directory/search.c \
	client/cli/admin/admin_backup.c \
	client/cli/admin/admin_brokers.c \
	client/cli/admin/admin_commands.c client/cli/admin/admin_commands.h \
	client/cli/admin/admin_commands_access.c \
	client/cli/admin/admin_commands_policy.c \
	client/cli/admin/admin_encryption.c \
	client/cli/admin/admin_file_servers.c client/cli/admin/admin_locks.c \
	client/cli/admin/admin_webhooks.c \
	client/cli/admin/admin_health.c \
	client/cli/admin/admin_maintenance.c \
	client/cli/admin/policy_space.c client/cli/admin/policy_space.h \
	client/cli/admin/admin_shred.c client/cli/admin/admin_shred.h \
	client/cli/admin/admin_reclaim.c \
	client/cli/admin/policy_storage.c client/cli/admin/policy_storage.h \
	client/cli/admin/preview.c client/cli/admin/preview.h \
	client/cli/util/code_tolerance.c client/cli/util/code_tolerance.h \
	client/cli/admin/admin_policy.c \
	client/cli/admin/admin_workers.c \
	client/cli/admin/admin_upgrade.c \
	client/cli/backup/backup.h \
	client/cli/backup/commands.c \
	client/cli/backup/expire.c \
	client/cli/backup/manifest.c \
	client/cli/backup/restic.c \
	client/cli/backup/restore.c \
	client/cli/backup/restore_tree.c \
	client/cli/backup/run.c \
	client/cli/backup/schedule.c \
	client/cli/backup/workspace.c \
	client/cli/commands_access.c \
	client/cli/commands_buckets.c \
	client/cli/commands_encryption.c \
	client/cli/commands_files.c \
	client/cli/commands_history.c \
	client/cli/commands_mirrors.c \
	client/cli/commands_status.c \
	client/cli/verbs.c client/cli/verbs.h

cli_run = t/unit/client/cli_run.c t/unit/client/cli_run.h
cli_client = t/unit/client/cli/cli_client.c t/unit/client/cli/cli_client.h $(cli_run)
cli_client_flags = $(AM_LDFLAGS) -Wl,--wrap=dfs_open
cli_status = t/unit/client/cli_status.c t/unit/client/cli_status.h
cli_status_flags = $(AM_LDFLAGS) -Wl,--wrap=dfs_open,--wrap=dfs_close,--wrap=dfs_status,--wrap=dfs_programs
EXTENDED_SIMULATIONS += t/unit/client/cli/cli_help
t_unit_client_cli_cli_help_SOURCES = t/unit/client/cli/cli_help.c $(cli_client)
t_unit_client_cli_cli_help_LDFLAGS = $(cli_client_flags)
t_unit_client_cli_cli_help_LDADD = $(client_dfs_client_LDADD) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/cli/cli_grammar
t_unit_client_cli_cli_grammar_SOURCES = t/unit/client/cli/cli_grammar.c $(cli_client)
t_unit_client_cli_cli_grammar_LDFLAGS = $(cli_client_flags)
t_unit_client_cli_cli_grammar_LDADD = $(client_dfs_client_LDADD) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/cli/cli_options
t_unit_client_cli_cli_options_SOURCES = t/unit/client/options.c
t_unit_client_cli_cli_options_CPPFLAGS = $(AM_CPPFLAGS) -DPROGRAM_INFO=client_info
t_unit_client_cli_cli_options_LDADD = $(client_dfs_client_LDADD) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/cli/cli_abbreviations
t_unit_client_cli_cli_abbreviations_SOURCES = t/unit/client/abbreviations.c
t_unit_client_cli_cli_abbreviations_CPPFLAGS = $(AM_CPPFLAGS) -DPROGRAM_INFO=client_info
t_unit_client_cli_cli_abbreviations_LDADD = $(client_dfs_client_LDADD) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/cli/cli_monitor
t_unit_client_cli_cli_monitor_SOURCES = t/unit/client/cli/cli_monitor.c $(cli_status)
t_unit_client_cli_cli_monitor_LDFLAGS = $(cli_status_flags)
t_unit_client_cli_cli_monitor_LDADD = $(client_dfs_client_LDADD) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/cli/cli_output
t_unit_client_cli_cli_output_SOURCES = t/unit/client/cli/cli_output.c
t_unit_client_cli_cli_output_LDADD = $(client_dfs_client_LDADD) $(CMOCKA_LIBS)
check_PROGRAMS += t/lib/client_faults
t_lib_client_faults_SOURCES = t/lib/client_faults.c
t_lib_client_faults_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=dfs__envelope__unpack,--wrap=dfs_programs,--wrap=dfs_upgrade \
	-Wl,--wrap=dfs_census,--wrap=dfs_restore,--wrap=dfs_layout,--wrap=locate_version,--wrap=listing_read_entry \
	-Wl,--wrap=dfs_version_set_xattr,--wrap=retention_check_period
t_lib_client_faults_LDADD = $(client_dfs_client_LDADD)

# Linked whole, so that an installation runs from anywhere (DESTDIR, another prefix).
bin_PROGRAMS += client/dfs-client
client_dfs_client_SOURCES = client/cli/main.c
client_dfs_client_LDADD = client/cli/libverbs.a client/gateway/libs3protocol.a msgs/s3/libs3.a \
	client/link/liblink.a client/tool/libdfstool.a $(libdfs_libs) \
	$(msgs_libs) $(JANSSON_LIBS) $(EXPAT_LIBS) $(UNISTRING_LIBS) -lm

UNIT_TESTS += t/fuzz/import
t_fuzz_import_SOURCES = t/fuzz/import.c
t_fuzz_import_LDADD = $(client_dfs_client_LDADD)
if FUZZ
noinst_PROGRAMS += t/fuzz/import_search
t_fuzz_import_search_SOURCES = t/fuzz/import.c
t_fuzz_import_search_CPPFLAGS = $(AM_CPPFLAGS) -DDFS_LIBFUZZER
t_fuzz_import_search_LDFLAGS = $(AM_LDFLAGS) -fsanitize=fuzzer
t_fuzz_import_search_LDADD = $(client_dfs_client_LDADD)
endif
UNIT_TESTS += t/fuzz/iam
t_fuzz_iam_SOURCES = t/fuzz/iam.c
t_fuzz_iam_LDADD = $(client_dfs_client_LDADD)
if FUZZ
noinst_PROGRAMS += t/fuzz/iam_search
t_fuzz_iam_search_SOURCES = t/fuzz/iam.c
t_fuzz_iam_search_CPPFLAGS = $(AM_CPPFLAGS) -DDFS_LIBFUZZER
t_fuzz_iam_search_LDFLAGS = $(AM_LDFLAGS) -fsanitize=fuzzer
t_fuzz_iam_search_LDADD = $(client_dfs_client_LDADD)
endif
