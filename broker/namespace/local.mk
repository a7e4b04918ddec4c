# SPDX-License-Identifier: MPL-2.0
noinst_LIBRARIES += broker/libnamespace.a
broker_libnamespace_a_SOURCES = \
	broker/namespace/replicas/locations.c broker/namespace/replicas/locations.h \
	broker/namespace/replicas/locations_check.c \
	broker/namespace/replicas/locations_disks.c \
	broker/namespace/replicas/locations_groups.c \
	broker/namespace/replicas/locations_open.c \
	broker/namespace/replicas/locations_previous.c \
	broker/namespace/replicas/locations_private.h \
	broker/namespace/replicas/locations_recount.c \
	broker/namespace/replicas/locations_rows.c \
	broker/namespace/replicas/mapped.c broker/namespace/replicas/mapped.h \
	broker/namespace/db/catalog.c broker/namespace/db/catalog.h \
	broker/namespace/db/copy.c \
	broker/namespace/db/format_level.c broker/namespace/db/format_level.h \
	broker/namespace/db/format_level_rows.c \
	broker/namespace/db/principal.c broker/namespace/db/principal.h \
	broker/namespace/db/readers.c broker/namespace/db/readers.h \
	broker/namespace/db/record_scan.c broker/namespace/db/record_scan.h \
	broker/namespace/db/tentative.c broker/namespace/db/tentative.h \
	broker/namespace/db/uncommitted.c broker/namespace/db/uncommitted.h \
	broker/namespace/db/undo.c broker/namespace/db/undo.h \
	broker/namespace/db/verify.c broker/namespace/db/verify.h \
	broker/namespace/db/stored_reason.c broker/namespace/db/stored_reason.h \
	broker/namespace/db/state.c broker/namespace/db/state.h \
	broker/namespace/db/state_hash.c broker/namespace/db/state_hash.h \
	broker/namespace/db/tables.c broker/namespace/db/tables.h \
	broker/namespace/content/chunk.c broker/namespace/content/chunk.h \
	broker/namespace/content/carried.c broker/namespace/content/carried.h \
	broker/namespace/content/extent.c broker/namespace/content/extent.h \
	broker/namespace/content/holes.c broker/namespace/content/holes.h \
	broker/namespace/content/inline.c broker/namespace/content/inline.h \
	broker/namespace/content/page.c broker/namespace/content/page.h \
	broker/namespace/content/page_read.c \
	broker/namespace/content/page_splice.c broker/namespace/content/page_splice.h \
	broker/namespace/content/reclaim.c broker/namespace/content/reclaim.h \
	broker/namespace/content/reclaim_lists.c \
	broker/namespace/content/tree.c broker/namespace/content/tree.h \
	broker/namespace/history/history_view.c broker/namespace/history/history_view.h \
	broker/namespace/history/lock.c broker/namespace/history/lock.h \
	broker/namespace/history/object_lock.c broker/namespace/history/object_lock.h \
	broker/namespace/history/heir_table.c broker/namespace/history/heir_table.h \
	broker/namespace/history/past.c broker/namespace/history/past.h \
	broker/namespace/history/past_record.c broker/namespace/history/past_record.h \
	broker/namespace/history/policies_below.c broker/namespace/history/policies_below.h \
	broker/namespace/history/planted.h \
	broker/namespace/history/snapshot_table.c broker/namespace/history/snapshot_table.h \
	broker/namespace/history/time_index.c broker/namespace/history/time_index.h \
	broker/namespace/records/acl.c broker/namespace/records/acl.h \
	broker/namespace/records/file_link.c broker/namespace/records/file_link.h \
	broker/namespace/records/dentry.c broker/namespace/records/dentry.h \
	broker/namespace/records/dir_path.c broker/namespace/records/dir_path.h \
	broker/namespace/records/dir_settings.c broker/namespace/records/dir_settings.h \
	broker/namespace/records/dirstat.c broker/namespace/records/dirstat.h \
	broker/namespace/records/dirstat_backfill.c \
	broker/namespace/records/hardlinks.c broker/namespace/records/hardlinks.h \
	broker/namespace/records/history_names.c broker/namespace/records/history_names.h \
	broker/namespace/records/inode.c broker/namespace/records/inode.h \
	broker/namespace/records/job.c broker/namespace/records/job.h \
	broker/namespace/records/last_name.c broker/namespace/records/last_name.h \
	broker/namespace/records/file_locks.c broker/namespace/records/file_locks.h \
	broker/namespace/records/open_files.c broker/namespace/records/open_files.h \
	broker/namespace/records/setid.c broker/namespace/records/setid.h \
	broker/namespace/records/recent_versions.c broker/namespace/records/recent_versions.h \
	broker/namespace/records/recent_changes.c broker/namespace/records/recent_changes.h \
	broker/namespace/records/object_headers.c broker/namespace/records/object_headers.h \
	broker/namespace/records/recount.c broker/namespace/records/recount.h \
	broker/namespace/records/usage.c broker/namespace/records/usage.h \
	broker/namespace/records/xattrs.c broker/namespace/records/xattrs.h \
	broker/namespace/events/event_queue.c broker/namespace/events/event_queue.h \
	broker/namespace/events/event_watch.c broker/namespace/events/event_watch.h \
	broker/namespace/versions/bucket.c broker/namespace/versions/bucket.h \
	broker/namespace/versions/version.c broker/namespace/versions/version.h \
	broker/namespace/versions/version_event.c broker/namespace/versions/version_event.h \
	broker/namespace/versions/version_key.c broker/namespace/versions/version_key.h \
	broker/namespace/versions/version_plan.c \
	broker/namespace/versions/version_save.c broker/namespace/versions/version_save.h \
	broker/namespace/versions/version_tree.c broker/namespace/versions/version_tree.h \
	broker/namespace/access/version_path.c broker/namespace/access/version_path.h \
	broker/namespace/users/credentials_export.c \
	broker/namespace/users/credentials_import.c \
	broker/namespace/users/users_hmac.c \
	broker/namespace/users/users_identity.c \
	broker/namespace/users/users_map.c \
	broker/namespace/users/key_records.c broker/namespace/users/key_records.h \
	broker/namespace/users/groups.c \
	broker/namespace/users/logout.c \
	broker/namespace/users/accounts.c \
	broker/namespace/users/rate_limit.c \
	broker/namespace/access/access.h \
	broker/namespace/access/caller.c \
	broker/namespace/access/check.c \
	broker/namespace/access/credential.c \
	broker/namespace/access/links.c \
	broker/namespace/access/decide.c \
	broker/namespace/access/decision.h \
	broker/namespace/access/heirs.c broker/namespace/access/heirs_decide.c \
	broker/namespace/access/modes.c \
	broker/namespace/access/operations.c \
	broker/namespace/access/permissions.c \
	broker/namespace/access/redact.c \
	broker/namespace/access/share.c \
	broker/namespace/access/token.c \
	broker/namespace/access/transfer.c \
	broker/namespace/access/transfer.h \
	broker/namespace/access/exposure.c \
	broker/namespace/access/tree_settings.c \
	broker/namespace/access/who.c \
	broker/namespace/access/mirror.c broker/namespace/access/mirror.h \
	broker/namespace/access/multipart.c broker/namespace/access/multipart.h \
	broker/namespace/access/public.c broker/namespace/access/public.h \
	broker/namespace/access/public_acl.c \
	broker/namespace/users/download_links.c broker/namespace/users/download_links.h \
	broker/namespace/users/gateway_requests.c \
	broker/namespace/users/program_keys.c broker/namespace/users/program_keys.h \
	broker/namespace/access/restore_gate.c broker/namespace/access/restore_gate.h \
	broker/namespace/users/users.c broker/namespace/users/users.h \
	broker/namespace/users/users_remote.c \
	broker/namespace/access/walk.c broker/namespace/access/walk.h \
	broker/namespace/quota/quota.c broker/namespace/quota/quota.h \
	broker/namespace/retention/erase.c broker/namespace/retention/erase.h \
	broker/namespace/retention/erase_report.c broker/namespace/retention/erase_report.h \
	broker/namespace/retention/prune.c broker/namespace/retention/prune.h \
	broker/namespace/retention/prune_heirs.c \
	broker/namespace/retention/prune_level1.c \
	broker/namespace/retention/retention.c broker/namespace/retention/retention.h \
	broker/namespace/retention/snapshot.c broker/namespace/retention/snapshot.h \
	broker/namespace/retention/snapshot_retain.c \
	broker/namespace/ops/attr.c \
	broker/namespace/ops/bucket_ops.c \
	broker/namespace/ops/version_modes.c broker/namespace/ops/version_modes.h \
	broker/namespace/ops/version_ops.c broker/namespace/ops/version_ops.h \
	broker/namespace/ops/clone.c \
	broker/namespace/ops/file.c \
	broker/namespace/ops/inherit.c broker/namespace/ops/inherit.h \
	broker/namespace/ops/lock_ops.c \
	broker/namespace/ops/expire.c \
	broker/namespace/lifecycle/expiry.c broker/namespace/lifecycle/expiry.h \
	broker/namespace/lifecycle/expiry_scan.c broker/namespace/lifecycle/expiry_upload.c \
	broker/namespace/records/expiry_table.c broker/namespace/records/expiry_table.h \
	broker/namespace/fsck/fsck_events.c \
	broker/namespace/fsck/fsck_expiry.c \
	broker/namespace/ops/make.c \
	broker/namespace/ops/move_check.c \
	broker/namespace/ops/move_check.h \
	broker/namespace/ops/move_needs.c \
	broker/namespace/ops/move_needs.h \
	broker/namespace/ops/names.c \
	broker/namespace/ops/object.c \
	broker/namespace/ops/ops.h \
	broker/namespace/ops/rename.c \
	broker/namespace/ops/dirkey_ops.c \
	broker/namespace/records/dirkey.c broker/namespace/records/dirkey.h \
	broker/namespace/records/key_roots.c broker/namespace/records/key_roots.h \
	broker/namespace/ops/dirkey_access.c broker/namespace/ops/dirkey_access.h \
	broker/namespace/query/event_lookup.c \
	broker/namespace/query/extent_page.c broker/namespace/query/extent_page.h \
	broker/namespace/query/key_lookup.c \
	broker/namespace/query/erase_check.c broker/namespace/query/erase_check.h \
	broker/namespace/query/shred_check.c broker/namespace/query/shred_check.h \
	broker/namespace/restore/restore_keys.c \
	broker/namespace/restore/restore_modes.c \
	broker/namespace/restore/restore_permissions.c \
	broker/namespace/restore/restore_transfer.c \
	broker/namespace/terms.c broker/namespace/terms.h \
	broker/namespace/ops/requests.c broker/namespace/ops/requests.h \
	broker/namespace/ops/tree_walk.c \
	broker/namespace/ops/tree_walk.h \
	broker/namespace/ops/twin.c \
	broker/namespace/ops/twin.h \
	broker/namespace/ops/upload.c broker/namespace/ops/upload.h \
	broker/namespace/ops/write.c \
	broker/namespace/admin/audit.c broker/namespace/admin/audit.h \
	broker/namespace/admin/audit_ops.c \
	broker/namespace/admin/catalog_ops.c broker/namespace/admin/catalog_ops.h \
	broker/namespace/admin/policy.c broker/namespace/admin/policy.h \
	broker/namespace/admin/cluster_keys.c broker/namespace/admin/cluster_keys.h \
	broker/namespace/admin/leap.c broker/namespace/admin/leap.h broker/namespace/log_clock.h \
	broker/namespace/admin/mutes.c broker/namespace/admin/mutes.h \
	broker/namespace/admin/file_servers.c broker/namespace/admin/file_servers.h \
	broker/namespace/admin/scheduled_backups.c broker/namespace/admin/scheduled_backups.h \
	broker/namespace/admin/seed.c \
	broker/namespace/admin/upgrade.c broker/namespace/admin/upgrade.h \
	broker/namespace/restore/restore.c broker/namespace/restore/restore.h \
	broker/namespace/restore/restore_access.c broker/namespace/restore/restore_readers.c broker/namespace/restore/restore_source.c \
	broker/namespace/restore/restore_apply.c \
	broker/namespace/restore/restore_check.c \
	broker/namespace/restore/restore_decide.c \
	broker/namespace/restore/restore_find.c \
	broker/namespace/restore/restore_level2.c \
	broker/namespace/restore/restore_links.c broker/namespace/restore/restore_links.h \
	broker/namespace/restore/restore_private.h \
	broker/namespace/restore/restore_walk.c \
	broker/namespace/query/attributes.c broker/namespace/query/attributes.h \
	broker/namespace/query/changed_names.c \
	broker/namespace/query/list.c \
	broker/namespace/query/list_committed.c \
	broker/namespace/query/list_content.c \
	broker/namespace/query/list_deleted.c broker/namespace/query/list_deleted.h \
	broker/namespace/query/list_deleted_private.h broker/namespace/query/list_removal.c \
	broker/namespace/query/list_history.c \
	broker/namespace/query/list_lost_versions.c \
	broker/namespace/query/list_objects.c \
	broker/namespace/fsck/fsck_versions.c broker/namespace/restore/restore_versions.c \
	broker/namespace/retention/erase_versions.c broker/namespace/retention/erase_versions.h \
	broker/namespace/query/list_results.c broker/namespace/query/list_merge.h \
	broker/namespace/query/bucket_attributes.c broker/namespace/query/bucket_attributes.h \
	broker/namespace/query/version_lookup.c broker/namespace/query/version_lookup.h \
	broker/namespace/ops/label.c broker/namespace/ops/label.h \
	broker/namespace/query/list_order.c \
	broker/namespace/query/list_private.h \
	broker/namespace/query/lookup.c \
	broker/namespace/query/path_history.c \
	broker/namespace/fsck/dump.c broker/namespace/fsck/dump.h \
	broker/namespace/fsck/fsck.c broker/namespace/fsck/fsck.h \
	broker/namespace/fsck/fsck_checks.h \
	broker/namespace/fsck/fsck_compare.c \
	broker/namespace/fsck/fsck_dirstat.c \
	broker/namespace/fsck/fsck_reach.c \
	broker/namespace/fsck/fsck_tally.c \
	broker/namespace/fsck/tally.c broker/namespace/fsck/tally.h \
	broker/namespace/apply.c \
	broker/namespace/job_step.c broker/namespace/job_step.h \
	broker/namespace/namespace.c broker/namespace/namespace.h \
	broker/namespace/reclaim_rows.h \
	broker/namespace/recovery.c
namespace_libs = broker/libnamespace.a $(msgs_libs) $(UNISTRING_LIBS)

ns_fixture = t/unit/broker/namespace/ns_fixture.c t/unit/broker/namespace/ns_fixture.h
# The files that contain the bugs of history/planted.h.
ns_plantable = \
	broker/namespace/access/transfer.c \
	broker/namespace/history/history_view.c broker/namespace/retention/snapshot.c \
	broker/namespace/retention/snapshot_retain.c broker/namespace/retention/prune.c \
	broker/namespace/retention/erase.c broker/namespace/history/lock.c \
	broker/namespace/records/object_headers.c broker/namespace/records/object_headers.h \
	broker/namespace/records/recount.c broker/namespace/history/object_lock.c
# The namespace of t/sim/namespace/lock_sim, which checks all promises after each entry.
lock_world = \
	t/sim/namespace/fast_paths.c t/sim/namespace/fast_paths.h \
	t/sim/namespace/lock_sim.h t/sim/namespace/lock_draw.c t/sim/namespace/lock_leader.c \
	t/sim/namespace/lock_erasures.c t/sim/namespace/lock_hints.c t/sim/namespace/lock_promises.c \
	t/sim/namespace/lock_read.c t/sim/namespace/lock_versions.c t/sim/namespace/lock_world.c \
	t/unit/broker/any_message.c t/unit/broker/any_message.h $(ns_fixture)
ns_libs = $(namespace_libs) $(CMOCKA_LIBS)

UNIT_TESTS += t/unit/broker/namespace/ops/ns_names
t_unit_broker_namespace_ops_ns_names_SOURCES = t/unit/broker/namespace/ops/ns_names.c $(ns_fixture)
t_unit_broker_namespace_ops_ns_names_LDADD = $(ns_libs)

ns_buckets = \
	t/unit/broker/namespace/ns_buckets.c t/unit/broker/namespace/ns_buckets.h \
	t/unit/broker/namespace/ns_users.c t/unit/broker/namespace/ns_users.h \
	t/unit/broker/any_message.c t/unit/broker/any_message.h $(ns_fixture)

UNIT_TESTS += t/unit/broker/namespace/history/ns_object_lock
t_unit_broker_namespace_history_ns_object_lock_SOURCES = \
	t/unit/broker/namespace/history/ns_object_lock.c $(ns_buckets)
t_unit_broker_namespace_history_ns_object_lock_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/lifecycle/ns_expiry
t_unit_broker_namespace_lifecycle_ns_expiry_SOURCES = \
	t/unit/broker/namespace/lifecycle/ns_expiry.c $(ns_buckets)
t_unit_broker_namespace_lifecycle_ns_expiry_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/access/ns_permissions
t_unit_broker_namespace_access_ns_permissions_SOURCES = \
	t/unit/broker/namespace/access/ns_permissions.c t/unit/broker/namespace/ns_users.c \
	t/unit/broker/namespace/ns_users.h $(ns_fixture)
UNIT_TESTS += t/unit/broker/namespace/access/ns_permissions_ops
t_unit_broker_namespace_access_ns_permissions_ops_SOURCES = \
	t/unit/broker/namespace/access/ns_permissions_ops.c t/unit/broker/namespace/ns_users.c \
	t/unit/broker/namespace/ns_users.h t/unit/broker/any_message.c t/unit/broker/any_message.h \
	$(ns_fixture)
t_unit_broker_namespace_access_ns_permissions_ops_LDADD = $(ns_libs)
t_unit_broker_namespace_access_ns_permissions_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/access/ns_refusals
t_unit_broker_namespace_access_ns_refusals_SOURCES = \
	t/unit/broker/namespace/access/ns_refusals.c $(ns_buckets)
t_unit_broker_namespace_access_ns_refusals_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/access/ns_who
t_unit_broker_namespace_access_ns_who_SOURCES = \
	t/unit/broker/namespace/access/ns_who.c t/unit/broker/namespace/ns_users.c \
	t/unit/broker/namespace/ns_users.h $(ns_fixture)
t_unit_broker_namespace_access_ns_who_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/access/ns_rate_limit
t_unit_broker_namespace_access_ns_rate_limit_SOURCES = \
	t/unit/broker/namespace/access/ns_rate_limit.c t/unit/broker/namespace/ns_users.c \
	t/unit/broker/namespace/ns_users.h $(ns_fixture)
t_unit_broker_namespace_access_ns_rate_limit_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/access/ns_users_remote
t_unit_broker_namespace_access_ns_users_remote_SOURCES = \
	t/unit/broker/namespace/access/ns_users_remote.c t/unit/broker/namespace/ns_users.c \
	t/unit/broker/namespace/ns_users.h $(ns_fixture)
t_unit_broker_namespace_access_ns_users_remote_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/access/ns_isolation
t_unit_broker_namespace_access_ns_isolation_SOURCES = \
	t/unit/broker/namespace/access/ns_isolation.c t/unit/broker/namespace/ns_users.c \
	t/unit/broker/namespace/ns_users.h $(ns_fixture)
t_unit_broker_namespace_access_ns_isolation_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/admin/ns_audit
t_unit_broker_namespace_admin_ns_audit_SOURCES = t/unit/broker/namespace/admin/ns_audit.c $(ns_fixture)
t_unit_broker_namespace_admin_ns_audit_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/admin/ns_policy
t_unit_broker_namespace_admin_ns_policy_SOURCES = t/unit/broker/namespace/admin/ns_policy.c \
	$(ns_fixture)
t_unit_broker_namespace_admin_ns_policy_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/ops/ns_files
t_unit_broker_namespace_ops_ns_files_SOURCES = t/unit/broker/namespace/ops/ns_files.c $(ns_fixture)
t_unit_broker_namespace_ops_ns_files_LDADD = $(ns_libs)

EXTENDED_SIMULATIONS += t/unit/broker/namespace/ns_limits
t_unit_broker_namespace_ns_limits_SOURCES = t/unit/broker/namespace/ns_limits.c \
	t/unit/broker/namespace/ns_users.c t/unit/broker/namespace/ns_users.h $(ns_fixture)
t_unit_broker_namespace_ns_limits_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/ops/ns_inodes
t_unit_broker_namespace_ops_ns_inodes_SOURCES = t/unit/broker/namespace/ops/ns_inodes.c \
	$(ns_fixture)
t_unit_broker_namespace_ops_ns_inodes_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/records/ns_recount
t_unit_broker_namespace_records_ns_recount_SOURCES = \
	t/unit/broker/namespace/records/ns_recount.c $(ns_fixture)
t_unit_broker_namespace_records_ns_recount_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/records/ns_open_files
t_unit_broker_namespace_records_ns_open_files_SOURCES = \
	t/unit/broker/namespace/records/ns_open_files.c $(ns_fixture)
t_unit_broker_namespace_records_ns_open_files_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/ops/ns_versions
t_unit_broker_namespace_ops_ns_versions_SOURCES = t/unit/broker/namespace/ops/ns_versions.c \
	t/unit/broker/namespace/ns_users.c t/unit/broker/namespace/ns_users.h \
	t/unit/broker/namespace/ns_versioning.c t/unit/broker/namespace/ns_versioning.h \
	$(ns_fixture)
t_unit_broker_namespace_ops_ns_versions_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/ops/ns_objects
t_unit_broker_namespace_ops_ns_objects_SOURCES = t/unit/broker/namespace/ops/ns_objects.c \
	$(ns_fixture)
t_unit_broker_namespace_ops_ns_objects_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/query/ns_list_keys
t_unit_broker_namespace_query_ns_list_keys_SOURCES = t/unit/broker/namespace/query/ns_list_keys.c \
	$(ns_fixture)
t_unit_broker_namespace_query_ns_list_keys_LDADD = $(ns_libs)
ns_version_text = t/unit/broker/namespace/ns_version_text.c \
	t/unit/broker/namespace/ns_version_text.h t/unit/broker/namespace/ns_rollback.c \
	t/unit/broker/namespace/ns_users.c $(ns_fixture)
UNIT_TESTS += t/unit/broker/namespace/query/ns_version_queries
t_unit_broker_namespace_query_ns_version_queries_SOURCES = \
	t/unit/broker/namespace/query/ns_version_queries.c $(ns_version_text)
t_unit_broker_namespace_query_ns_version_queries_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/restore/ns_version_jobs
t_unit_broker_namespace_restore_ns_version_jobs_SOURCES = \
	t/unit/broker/namespace/restore/ns_version_jobs.c $(ns_version_text)
t_unit_broker_namespace_restore_ns_version_jobs_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/ops/ns_write
t_unit_broker_namespace_ops_ns_write_SOURCES = t/unit/broker/namespace/ops/ns_write.c $(ns_fixture)
t_unit_broker_namespace_ops_ns_write_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/ops/ns_generation
t_unit_broker_namespace_ops_ns_generation_SOURCES = t/unit/broker/namespace/ops/ns_generation.c \
	$(ns_fixture)
t_unit_broker_namespace_ops_ns_generation_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/ns_life
t_unit_broker_namespace_ns_life_SOURCES = t/unit/broker/namespace/ns_life.c $(ns_fixture)
t_unit_broker_namespace_ns_life_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/ns_terms
t_unit_broker_namespace_ns_terms_SOURCES = t/unit/broker/namespace/ns_terms.c $(ns_fixture)
t_unit_broker_namespace_ns_terms_LDADD = $(ns_libs)
UNIT_TESTS += t/unit/broker/namespace/history/ns_past
t_unit_broker_namespace_history_ns_past_SOURCES = t/unit/broker/namespace/history/ns_past.c \
	$(ns_fixture)
t_unit_broker_namespace_history_ns_past_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/history/ns_history_lock
t_unit_broker_namespace_history_ns_history_lock_SOURCES = \
	t/unit/broker/namespace/history/ns_history_lock.c \
	t/unit/broker/namespace/ns_rollback.c $(ns_fixture)
t_unit_broker_namespace_history_ns_history_lock_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/history/ns_lock_sequences
t_unit_broker_namespace_history_ns_lock_sequences_SOURCES = \
	t/unit/broker/namespace/history/ns_lock_sequences.c $(lock_world)
t_unit_broker_namespace_history_ns_lock_sequences_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/db/ns_hash
t_unit_broker_namespace_db_ns_hash_SOURCES = t/unit/broker/namespace/db/ns_hash.c \
	t/unit/broker/namespace/ns_random_ops.c t/unit/broker/namespace/ns_random_ops.h $(ns_fixture)
t_unit_broker_namespace_db_ns_hash_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/db/ns_recovery
t_unit_broker_namespace_db_ns_recovery_SOURCES = t/unit/broker/namespace/db/ns_recovery.c \
	t/unit/broker/namespace/ns_random_ops.c t/unit/broker/namespace/ns_random_ops.h $(ns_fixture)
t_unit_broker_namespace_db_ns_recovery_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=audit_record_op
t_unit_broker_namespace_db_ns_recovery_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/db/ns_level
t_unit_broker_namespace_db_ns_level_SOURCES = t/unit/broker/namespace/db/ns_level.c \
	t/unit/broker/namespace/ns_level_rows.c $(ns_fixture)
t_unit_broker_namespace_db_ns_level_LDADD = $(ns_libs)


UNIT_TESTS += t/unit/broker/namespace/query/ns_changed_names
t_unit_broker_namespace_query_ns_changed_names_SOURCES = \
	t/unit/broker/namespace/query/ns_changed_names.c t/unit/broker/namespace/ns_random_ops.c \
	t/unit/broker/namespace/ns_random_ops.h $(ns_fixture)
t_unit_broker_namespace_query_ns_changed_names_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/db/ns_readers
t_unit_broker_namespace_db_ns_readers_SOURCES = t/unit/broker/namespace/db/ns_readers.c \
	t/unit/broker/namespace/ns_random_ops.c t/unit/broker/namespace/ns_random_ops.h \
	t/unit/broker/namespace/ns_users.c t/unit/broker/namespace/ns_users.h $(ns_fixture)
t_unit_broker_namespace_db_ns_readers_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/ns_random
t_unit_broker_namespace_ns_random_SOURCES = t/unit/broker/namespace/ns_random.c \
	t/unit/broker/namespace/ns_random_ops.c t/unit/broker/namespace/ns_random_ops.h \
	$(ns_fixture)
t_unit_broker_namespace_ns_random_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/records/ns_dirstat
t_unit_broker_namespace_records_ns_dirstat_SOURCES = t/unit/broker/namespace/records/ns_dirstat.c \
	t/unit/broker/namespace/ns_random_ops.c t/unit/broker/namespace/ns_random_ops.h \
	$(ns_fixture)
t_unit_broker_namespace_records_ns_dirstat_LDADD = $(ns_libs)

# With a past of its own, in which bugs can be planted.
UNIT_TESTS += t/unit/broker/namespace/history/ns_point_in_time
t_unit_broker_namespace_history_ns_point_in_time_SOURCES = \
	t/unit/broker/namespace/history/ns_point_in_time.c t/unit/broker/namespace/ns_random_ops.c \
	t/unit/broker/namespace/ns_random_ops.h $(ns_fixture) \
	$(ns_plantable)
t_unit_broker_namespace_history_ns_point_in_time_CPPFLAGS = $(AM_CPPFLAGS) -DNS_PLANT
t_unit_broker_namespace_history_ns_point_in_time_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/query/ns_path_history
t_unit_broker_namespace_query_ns_path_history_SOURCES = \
	t/unit/broker/namespace/query/ns_path_history.c $(ns_fixture)
t_unit_broker_namespace_query_ns_path_history_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/restore/ns_restore
t_unit_broker_namespace_restore_ns_restore_SOURCES = t/unit/broker/namespace/restore/ns_restore.c \
	t/unit/broker/namespace/ns_rollback.c t/unit/broker/namespace/ns_rollback.h \
	t/unit/broker/namespace/ns_users.c t/unit/broker/namespace/ns_users.h $(ns_fixture)
t_unit_broker_namespace_restore_ns_restore_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/restore/ns_restore_users
t_unit_broker_namespace_restore_ns_restore_users_SOURCES = \
	t/unit/broker/namespace/restore/ns_restore_users.c \
	t/unit/broker/namespace/ns_rollback.c t/unit/broker/namespace/ns_users.c $(ns_fixture)
t_unit_broker_namespace_restore_ns_restore_users_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/ops/ns_inherit
t_unit_broker_namespace_ops_ns_inherit_SOURCES = t/unit/broker/namespace/ops/ns_inherit.c \
	t/unit/broker/namespace/ns_rollback.c t/unit/broker/namespace/ns_rollback.h \
	t/unit/broker/namespace/ns_users.c t/unit/broker/namespace/ns_users.h $(ns_fixture)
t_unit_broker_namespace_ops_ns_inherit_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/query/ns_list
t_unit_broker_namespace_query_ns_list_SOURCES = t/unit/broker/namespace/query/ns_list.c \
	$(ns_buckets)
t_unit_broker_namespace_query_ns_list_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/content/ns_reclaim
t_unit_broker_namespace_content_ns_reclaim_SOURCES = t/unit/broker/namespace/content/ns_reclaim.c \
	$(ns_fixture)
t_unit_broker_namespace_content_ns_reclaim_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/content/ns_stripes
t_unit_broker_namespace_content_ns_stripes_SOURCES = t/unit/broker/namespace/content/ns_stripes.c \
	$(ns_fixture)
t_unit_broker_namespace_content_ns_stripes_LDADD = $(ns_libs)

UNIT_TESTS += t/unit/broker/namespace/replicas/ns_locations
t_unit_broker_namespace_replicas_ns_locations_SOURCES = \
	t/unit/broker/namespace/replicas/ns_locations.c
t_unit_broker_namespace_replicas_ns_locations_LDADD = $(ns_libs)

check_PROGRAMS += t/bench/namespace
t_bench_namespace_SOURCES = t/bench/namespace.c
t_bench_namespace_LDADD = $(namespace_libs)

include t/sim/access/local.mk
include t/sim/people/local.mk
include t/sim/namespace/local.mk
