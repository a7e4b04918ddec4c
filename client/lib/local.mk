libdfs_sources = \
	client/lib/abi.c \
	client/lib/dfs.c \
	client/lib/internal.h client/lib/ask.h \
	client/lib/handover.h client/lib/file/handover.c client/lib/util/handover_stream.c \
	client/lib/join.c client/lib/test_chunk.c \
	client/lib/access/caller.c \
	client/lib/access/encryption.c client/lib/access/vault_files.c \
	client/lib/access/id_map.c \
	client/lib/access/shred.c \
	client/lib/access/invitation.h \
	client/lib/access/credentials.c \
	client/lib/access/password.c client/lib/access/password.h \
	client/lib/access/account.c client/lib/access/login.c \
	client/lib/access/anonymous.c \
	client/lib/access/permissions.c \
	client/lib/access/program_keys.c \
	client/lib/access/rate_limits.c \
	client/lib/access/identity.c \
	client/lib/access/user_names.c \
	client/lib/access/users.c client/lib/access/users.h \
	client/lib/access/who.c \
	client/lib/admin/admin.c \
	client/lib/admin/backup.c \
	client/lib/admin/census.c \
	client/lib/admin/flush.c \
	client/lib/admin/conditions.c client/lib/admin/conditions.h \
	client/lib/admin/health.c \
	client/lib/admin/node_report.c \
	client/lib/admin/locate.c \
	client/lib/admin/mutes.c \
	client/lib/admin/file_servers.c \
	client/lib/admin/scheduled_backups.c \
	client/lib/admin/policy_variant.c \
	client/lib/admin/reclaim.c \
	client/lib/admin/statfs.c \
	client/lib/admin/storage.c client/lib/admin/storage.h \
	client/lib/admin/upgrade.c \
	client/lib/bucket/bucket_settings.c \
	client/lib/bucket/events.c \
	client/lib/bucket/bucket_path.c \
	client/lib/bucket/version_scan.c \
	client/lib/bucket/versions.c \
	client/lib/file/file.c client/lib/file/file.h \
	client/lib/file/file_append_check.c \
	client/lib/file/file_attr.c \
	client/lib/file/file_commit.c \
	client/lib/file/file_copy.c \
	client/lib/file/file_entry.c client/lib/file/file_entry.h \
	client/lib/file/file_holes.c \
	client/lib/file/file_merge.c \
	client/lib/file/file_open.c \
	client/lib/file/file_pass.c \
	client/lib/file/file_read.c \
	client/lib/file/file_store.c \
	client/lib/file/file_unlink.c \
	client/lib/file/file_version.c \
	client/lib/file/file_write.c \
	client/lib/file/writers.c client/lib/writers.h \
	client/lib/file/lock.c client/lib/file/lock.h \
	client/lib/file/lock_table.c client/lib/file/lock_table.h \
	client/lib/file/overlay.c client/lib/file/overlay.h \
	client/lib/file/pending_change.c client/lib/file/pending_change.h \
	client/lib/file/read_ahead.c client/lib/file/read_ahead.h \
	client/lib/get/get.c client/lib/get/get.h \
	client/lib/get/get_check.c \
	client/lib/get/get_cut.c \
	client/lib/get/get_decode.c \
	client/lib/get/get_fetch.c \
	client/lib/get/get_frames.c \
	client/lib/get/get_late.c \
	client/lib/get/get_open.c \
	client/lib/get/get_receive.c \
	client/lib/get/verify_write.c client/lib/get/verify_write.h \
	client/lib/history/erase.c \
	client/lib/history/history.c \
	client/lib/history/point_in_time.c \
	client/lib/history/policy_list.h \
	client/lib/history/restore.c \
	client/lib/history/snapshot.c \
	client/lib/history/time_spec.c client/lib/history/time_spec.h \
	client/lib/keys/content_xattrs.c client/lib/keys/content_xattrs.h \
	client/lib/keys/dirkeys.c client/lib/keys/dirkeys.h \
	client/lib/keys/key_lookup.c client/lib/keys/key_lookup.h \
	client/lib/keys/plain_xattrs.c client/lib/keys/plain_xattrs.h \
	client/lib/keys/vaults.c client/lib/keys/vaults.h \
	client/lib/keys/secret_memory.c client/lib/keys/secret_memory.h \
	client/lib/namespace/at_ops.c client/lib/namespace/at_ops.h \
	client/lib/namespace/dir.c \
	client/lib/namespace/handles.c \
	client/lib/namespace/list.c client/lib/namespace/listing.c client/lib/namespace/listing.h \
	client/lib/tree/move.c client/lib/tree/move.h client/lib/tree/move_copy.h \
	client/lib/tree/move_delete.c client/lib/tree/move_names.c \
	client/lib/namespace/names.c client/lib/namespace/names.h \
	client/lib/namespace/object.c \
	client/lib/namespace/quota.c client/lib/namespace/quota.h \
	client/lib/namespace/search.c \
	client/lib/namespace/stat.c client/lib/namespace/stat.h \
	client/lib/namespace/watch.c \
	client/lib/namespace/xattr.c client/lib/namespace/xattr.h \
	client/lib/put/carry.c \
	client/lib/put/carry.h \
	client/lib/put/put.c client/lib/put/put.h \
	client/lib/put/put_again.c \
	client/lib/put/put_chunk.c \
	client/lib/put/put_commit.c \
	client/lib/put/put_encode.c \
	client/lib/put/put_encrypt.c \
	client/lib/put/put_inline.c \
	client/lib/put/put_memory.c \
	client/lib/put/put_open.c \
	client/lib/put/put_place.c \
	client/lib/put/put_placement.c \
	client/lib/put/put_policy_stat.c \
	client/lib/put/put_quota.c \
	client/lib/put/put_read.c \
	client/lib/put/put_rules.c \
	client/lib/put/put_send.c client/lib/put/put_shortage.c \
	client/lib/put/put_source.c \
	client/lib/put/split.c client/lib/put/split.h \
	client/lib/put/store.c client/lib/put/store.h \
	client/lib/remote/archive.c \
	client/lib/remote/changed_dirs.c \
	client/lib/remote/read_window.c client/lib/remote/read_window.h \
	client/lib/remote/remote_buckets.c \
	client/lib/remote/remote_copy.c \
	client/lib/remote/remote_copy_xattrs.c \
	client/lib/remote/remote_keys.c client/lib/remote/remote_keys.h \
	client/lib/remote/remote_paths.c \
	client/lib/remote/remote_version.c client/lib/remote/remote_version.h \
	client/lib/route/remote_links.c client/lib/route/remote_links.h \
	client/lib/route/routes.c client/lib/route/routes.h \
	client/lib/session/status_reply.c \
	client/lib/session/ask.c \
	client/lib/session/async.c client/lib/session/async.h \
	client/lib/session/at.c client/lib/session/at.h \
	client/lib/session/call.c \
	client/lib/session/early.c client/lib/session/early.h \
	client/lib/session/change.c client/lib/session/change.h \
	client/lib/session/client.h \
	client/lib/session/coalesce.c client/lib/session/coalesce.h \
	client/lib/session/conn.c client/lib/session/conn.h \
	client/lib/session/conn_private.h client/lib/session/conn_relay.c \
	client/lib/session/hello.c client/lib/session/hello.h \
	client/lib/session/history_hold.c client/lib/session/history_hold.h \
	client/lib/session/leader.c client/lib/session/leader.h \
	client/lib/session/follower.c client/lib/session/follower.h \
	client/lib/session/lookup_batch.c client/lib/session/lookup_batch.h \
	client/lib/session/loop.c client/lib/session/loop.h \
	client/lib/session/op.c client/lib/session/op.h \
	client/lib/session/prefetch.c client/lib/session/prefetch.h \
	client/lib/session/fs_client.c \
	client/lib/util/xattr_cache.c client/lib/util/xattr_cache.h \
	client/lib/session/presence.c client/lib/session/presence.h \
	client/lib/session/read_version.c client/lib/session/read_version.h \
	client/lib/session/request.c client/lib/session/request.h \
	client/lib/session/streams.c client/lib/session/streams.h \
	client/lib/session/uplink.c client/lib/session/uplink.h \
	client/lib/tree/apply.c \
	client/lib/tree/attributes.c \
	client/lib/tree/content.c \
	client/lib/tree/cursor.c \
	client/lib/tree/entry.c \
	client/lib/tree/job.c \
	client/lib/tree/job.h \
	client/lib/tree/keys.c \
	client/lib/tree/name_case.c \
	client/lib/tree/name_case.h \
	client/lib/tree/plan.h \
	client/lib/tree/plan_directory.c \
	client/lib/tree/plan_entry.c \
	client/lib/tree/plan_leaf.c \
	client/lib/tree/properties.c \
	client/lib/tree/property_table.h \
	client/lib/tree/public.c \
	client/lib/tree/sink_cluster.c \
	client/lib/tree/sink_local.c \
	client/lib/tree/sink_transfer.c \
	client/lib/tree/spool.c \
	client/lib/tree/spool.h \
	client/lib/tree/tree.h \
	client/lib/tree/walk.c \
	client/lib/upload/compose.c \
	client/lib/upload/upload.c client/lib/upload/upload.h \
	client/lib/util/attr.c client/lib/util/attr.h \
	client/lib/util/bandwidth.c client/lib/util/bandwidth.h \
	client/lib/util/buffer_cache.c client/lib/util/buffer_cache.h \
	client/lib/util/extents.c client/lib/util/extents.h \
	client/lib/util/job_batch.c client/lib/util/job_batch.h \
	client/lib/util/pool.c client/lib/util/pool.h \
	client/lib/util/slice.c client/lib/util/slice.h \
	client/lib/util/stream_pipe.c client/lib/util/stream_pipe.h \
	client/lib/util/version_info.c client/lib/util/version_info.h \
	client/lib/util/trace.c client/lib/util/trace.h
# Our programs and tests link this archive. The shared library exports only the public functions.
noinst_LIBRARIES += client/libdfs-internal.a
client_libdfs_internal_a_SOURCES = $(libdfs_sources)
libdfs_libs = client/libdfs-internal.a $(msgs_libs)
include client/lib/shared.mk
EXTRA_DIST += client/lib/libdfs.map scripts/abi
include_HEADERS += client/lib/dfs.h client/lib/dfs_admin.h client/lib/dfs_fs.h client/lib/dfs_past.h \
	client/lib/dfs_events.h \
	client/lib/dfs_account.h client/lib/dfs_bucket.h client/lib/dfs_encryption.h client/lib/dfs_people.h \
	client/lib/dfs_tree.h
lib_fake = t/unit/client/lib/fake/lib_world.c t/unit/client/lib/fake/lib_world.h \
	t/unit/client/lib/fake/lib_fake.c t/unit/client/lib/fake/lib_fake.h \
	t/unit/client/lib/fake/lib_fake_data.c t/unit/client/lib/fake/lib_fake_names.c \
	t/unit/client/lib/fake/lib_fake_door.c t/unit/client/lib/fake/lib_fake_write.c
UNIT_TESTS += t/unit/client/lib/lib_put
t_unit_client_lib_lib_put_SOURCES = t/unit/client/lib/lib_put.c $(lib_fake)
t_unit_client_lib_lib_put_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/lib/lib_put_source
t_unit_client_lib_lib_put_source_SOURCES = t/unit/client/lib/lib_put_source.c $(lib_fake)
t_unit_client_lib_lib_put_source_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/lib/lib_carry
t_unit_client_lib_lib_carry_SOURCES = t/unit/client/lib/lib_carry.c \
	t/unit/client/lib/lib_model.c $(lib_fake)
t_unit_client_lib_lib_carry_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/lib/lib_get
t_unit_client_lib_lib_get_SOURCES = t/unit/client/lib/lib_get.c $(lib_fake)
t_unit_client_lib_lib_get_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/lib/lib_stored_forms
t_unit_client_lib_lib_stored_forms_SOURCES = t/unit/client/lib/lib_stored_forms.c $(lib_fake)
t_unit_client_lib_lib_stored_forms_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/lib/lib_encryption t/fuzz/encryption
t_unit_client_lib_lib_encryption_SOURCES = t/unit/client/lib/lib_encryption.c $(lib_fake)
t_unit_client_lib_lib_encryption_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
t_fuzz_encryption_SOURCES = t/fuzz/encryption.c
t_fuzz_encryption_LDADD = $(libdfs_libs)
if FUZZ
noinst_PROGRAMS += t/fuzz/encryption_search
t_fuzz_encryption_search_SOURCES = t/fuzz/encryption.c
t_fuzz_encryption_search_CPPFLAGS = $(AM_CPPFLAGS) -DDFS_LIBFUZZER
t_fuzz_encryption_search_LDFLAGS = $(AM_LDFLAGS) -fsanitize=fuzzer
t_fuzz_encryption_search_LDADD = $(libdfs_libs)
endif
UNIT_TESTS += t/unit/client/lib/lib_file
t_unit_client_lib_lib_file_SOURCES = t/unit/client/lib/lib_file.c t/unit/client/lib/lib_model.c \
	t/unit/client/lib/lib_model.h $(lib_fake)
t_unit_client_lib_lib_file_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/lib/lib_read_ahead
t_unit_client_lib_lib_read_ahead_SOURCES = t/unit/client/lib/lib_read_ahead.c $(lib_fake)
t_unit_client_lib_lib_read_ahead_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/lib/lib_write_back
t_unit_client_lib_lib_write_back_SOURCES = t/unit/client/lib/lib_write_back.c $(lib_fake)
t_unit_client_lib_lib_write_back_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/lib/lib_lookup_batch
t_unit_client_lib_lib_lookup_batch_SOURCES = t/unit/client/lib/lib_lookup_batch.c $(lib_fake)
t_unit_client_lib_lib_lookup_batch_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
check_PROGRAMS += t/lib/files
t_lib_files_SOURCES = t/lib/files.c t/unit/client/lib/lib_model.c t/unit/client/lib/lib_model.h
t_lib_files_LDADD = $(libdfs_libs)
check_PROGRAMS += t/bench/limit_load
t_bench_limit_load_SOURCES = t/bench/limit_load.c
t_bench_limit_load_LDADD = $(libdfs_libs)

check_PROGRAMS += t/bench/read_latency
t_bench_read_latency_SOURCES = t/bench/read_latency.c
t_bench_read_latency_LDADD = $(libdfs_libs)

check_PROGRAMS += t/lib/storage
t_lib_storage_SOURCES = t/lib/storage.c
t_lib_storage_LDADD = $(libdfs_libs)
UNIT_TESTS += t/unit/client/lib/lib_level
t_unit_client_lib_lib_level_SOURCES = t/unit/client/lib/lib_level.c $(lib_fake)
t_unit_client_lib_lib_level_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/lib/lib_memory
t_unit_client_lib_lib_memory_SOURCES = t/unit/client/lib/lib_memory.c $(lib_fake)
t_unit_client_lib_lib_memory_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/lib/lib_session
t_unit_client_lib_lib_session_SOURCES = t/unit/client/lib/lib_session.c $(lib_fake)
t_unit_client_lib_lib_session_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/lib/lib_threads
t_unit_client_lib_lib_threads_SOURCES = t/unit/client/lib/lib_threads.c $(lib_fake)
t_unit_client_lib_lib_threads_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/lib/lib_time_spec
t_unit_client_lib_lib_time_spec_SOURCES = t/unit/client/lib/lib_time_spec.c
t_unit_client_lib_lib_time_spec_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/lib/lib_content_xattrs
t_unit_client_lib_lib_content_xattrs_SOURCES = t/unit/client/lib/lib_content_xattrs.c
t_unit_client_lib_lib_content_xattrs_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/lib/lib_job_batch
t_unit_client_lib_lib_job_batch_SOURCES = t/unit/client/lib/lib_job_batch.c
t_unit_client_lib_lib_job_batch_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)

UNIT_TESTS += t/unit/client/lib/lib_streams
t_unit_client_lib_lib_streams_SOURCES = t/unit/client/lib/lib_streams.c
t_unit_client_lib_lib_streams_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/lib/lib_get_late
t_unit_client_lib_lib_get_late_SOURCES = t/unit/client/lib/lib_get_late.c
t_unit_client_lib_lib_get_late_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=streams_rate,--wrap=streams_flows,--wrap=op_progress,--wrap=get_cancel,--wrap=get_piece_again
t_unit_client_lib_lib_get_late_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/client/lib/lib_parts
t_unit_client_lib_lib_parts_SOURCES = t/unit/client/lib/lib_parts.c \
	t/unit/client/lib/lib_lookups.c t/unit/client/lib/lib_lookups.h
t_unit_client_lib_lib_parts_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)

pkgconfig_DATA = client/lib/dfs.pc
dist_man_MANS += $(api_man_pages)
api_man_pages = doc/man/dfs_account.3 doc/man/dfs_bucket.3 doc/man/dfs_encryption.3 doc/man/dfs_events.3 doc/man/dfs_admin.3 doc/man/dfs_at.3 doc/man/dfs_error.3 doc/man/dfs_file_open.3 \
	doc/man/dfs_file_open_at.3 doc/man/dfs_fs.3 doc/man/dfs_get.3 doc/man/dfs_lock.3 doc/man/dfs_object.3 doc/man/dfs_open.3 \
	doc/man/dfs_put.3 doc/man/dfs_start.3 doc/man/dfs_stat.3 doc/man/dfs_status.3 \
	doc/man/dfs_past.3 doc/man/dfs_people.3 doc/man/dfs_upload.3 doc/man/dfs_usage.3 doc/man/dfs_watch.3 \
	doc/man/dfs_mute.3 \
	doc/man/dfs_rate_limit.3 \
	doc/man/dfs_tree.3 \
	doc/man/dfs_where.3
# The examples of the man pages, as programs of others see the library.
check_PROGRAMS += doc/examples/backup doc/examples/drain doc/examples/invite doc/examples/patch doc/examples/sizes \
	doc/examples/store doc/examples/then doc/examples/tree
doc/examples/%: private AM_LDFLAGS += -Wl,-rpath,$(abs_builddir)/client/.libs
doc_examples_then_SOURCES = doc/examples/then.c
doc_examples_then_CPPFLAGS = -I$(top_srcdir)/client/lib -I$(top_srcdir)/common
doc_examples_then_LDADD = $(shared_libdfs)
doc_examples_patch_SOURCES = doc/examples/patch.c
doc_examples_patch_CPPFLAGS = -I$(top_srcdir)/client/lib -I$(top_srcdir)/common
doc_examples_patch_LDADD = $(shared_libdfs)
doc_examples_store_SOURCES = doc/examples/store.c
doc_examples_store_CPPFLAGS = -I$(top_srcdir)/client/lib -I$(top_srcdir)/common
doc_examples_store_LDADD = $(shared_libdfs)
doc_examples_invite_SOURCES = doc/examples/invite.c
doc_examples_invite_CPPFLAGS = -I$(top_srcdir)/client/lib -I$(top_srcdir)/common
doc_examples_invite_LDADD = $(shared_libdfs)
doc_examples_drain_SOURCES = doc/examples/drain.c
doc_examples_drain_CPPFLAGS = -I$(top_srcdir)/client/lib -I$(top_srcdir)/common
doc_examples_drain_LDADD = $(shared_libdfs)
doc_examples_backup_SOURCES = doc/examples/backup.c
doc_examples_backup_CPPFLAGS = -I$(top_srcdir)/client/lib -I$(top_srcdir)/common
doc_examples_backup_LDADD = $(shared_libdfs)
doc_examples_sizes_SOURCES = doc/examples/sizes.c
doc_examples_sizes_CPPFLAGS = -I$(top_srcdir)/client/lib -I$(top_srcdir)/common
doc_examples_sizes_LDADD = $(shared_libdfs)
doc_examples_tree_SOURCES = doc/examples/tree.c
doc_examples_tree_CPPFLAGS = -I$(top_srcdir)/client/lib -I$(top_srcdir)/common
doc_examples_tree_LDADD = $(shared_libdfs)

UNIT_TESTS += t/unit/client/lib/lib_prefetch
t_unit_client_lib_lib_prefetch_SOURCES = t/unit/client/lib/lib_prefetch.c $(lib_fake)
t_unit_client_lib_lib_prefetch_LDADD = $(libdfs_libs) $(CMOCKA_LIBS)
