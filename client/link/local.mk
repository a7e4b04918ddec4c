# dfs-link, and the library for mirrors that it shares with dfs-client.
noinst_LIBRARIES += client/link/liblink.a
client_link_liblink_a_SOURCES = \
	client/link/bucket_set.c client/link/bucket_set.h \
	client/link/buckets/bucket_job.c client/link/buckets/bucket_job.h \
	client/link/buckets/bucket_removal.c \
	client/link/buckets/bucket_steps.c client/link/buckets/bucket_steps.h \
	client/link/buckets/buckets.c client/link/buckets/buckets.h \
	client/link/buckets/version_diff.c client/link/buckets/version_diff.h \
	client/link/buckets/version_expiry.c client/link/buckets/version_expiry.h \
	client/link/buckets/version_queue.c client/link/buckets/version_queue.h \
	client/link/buckets/version_sync.c client/link/buckets/version_sync.h \
	client/link/change_tracker.c client/link/change_tracker.h \
	client/link/check.c client/link/check.h \
	client/link/conflict_name.c \
	client/link/fence.c client/link/fence.h \
	client/link/merge.c client/link/merge.h client/link/merge_private.h \
	client/link/mirror_record.c client/link/mirror_record.h \
	client/link/precondition.c client/link/precondition.h \
	client/link/protection.c client/link/protection.h \
	client/link/remote_clusters.c client/link/remote_clusters.h \
	client/link/principals.c client/link/principals.h \
	client/link/remote_users.c client/link/remote_users.h \
	client/link/renames.c client/link/renames.h \
	client/link/file_moves.c client/link/file_moves.h \
	client/link/file_successors.c client/link/file_successors.h \
	client/link/revocations.c client/link/revocations.h \
	client/link/settings.c client/link/settings.h client/link/settings_file.c \
	client/link/throttle.c client/link/throttle.h
UNIT_TESTS += t/unit/client/link/link_compare t/unit/client/link/link_merge \
	t/unit/client/link/link_throttle t/unit/client/link/link_change_tracker
link_model_sources = t/unit/client/link/link_model.c t/unit/client/link/link_model.h \
	t/unit/client/link/link_node.c t/unit/client/link/link_node.h
t_unit_client_link_link_compare_SOURCES = t/unit/client/link/link_compare.c \
	$(link_model_sources)
t_unit_client_link_link_merge_SOURCES = t/unit/client/link/link_merge.c \
	$(link_model_sources)
t_unit_client_link_link_throttle_SOURCES = t/unit/client/link/link_throttle.c
t_unit_client_link_link_change_tracker_SOURCES = t/unit/client/link/link_change_tracker.c \
	$(link_model_sources)
t_unit_client_link_link_change_tracker_LDADD = $(t_unit_client_link_link_compare_LDADD)
t_unit_client_link_link_throttle_LDADD = $(t_unit_client_link_link_compare_LDADD)
t_unit_client_link_link_merge_LDADD = $(t_unit_client_link_link_compare_LDADD)
# The model replaces the functions through which the engine reads a cluster.
link_model_flags = $(AM_LDFLAGS) -Wl,--allow-multiple-definition
t_unit_client_link_link_compare_LDFLAGS = $(link_model_flags)
t_unit_client_link_link_merge_LDFLAGS = $(link_model_flags)
t_unit_client_link_link_change_tracker_LDFLAGS = $(link_model_flags)
t_unit_client_link_link_compare_LDADD = $(client_dfs_link_LDADD) $(CMOCKA_LIBS)
bin_PROGRAMS += client/dfs-link
client_dfs_link_SOURCES = client/link/main.c client/link/mirror_sync.c client/link/mirror_sync.h \
	client/link/mirror_sync_private.h client/link/mirror_sync_directory.c client/link/mirror_sync_round.c \
	client/link/broker_refresh.c client/link/broker_refresh.h
client_dfs_link_LDADD = client/link/liblink.a client/tool/libdfstool.a \
	$(libdfs_libs) $(JANSSON_LIBS) -lm
check_PROGRAMS += t/sweep/mirror_steps
t_sweep_mirror_steps_SOURCES = t/sweep/mirror_steps.c client/link/mirror_sync.c client/link/mirror_sync_directory.c \
	client/link/mirror_sync_round.c
t_sweep_mirror_steps_LDADD = $(client_dfs_link_LDADD)
