libdfs_sources = \
	client/lib/abi.c \
	client/lib/admin.c client/lib/reclaim.c \
	client/lib/ahead.c client/lib/ahead.h \
	client/lib/at.c client/lib/at.h \
	client/lib/attr.c client/lib/attr.h \
	client/lib/change.c client/lib/change.h \
	client/lib/async.c client/lib/async.h \
	client/lib/call.c client/lib/carry.c client/lib/carry_xattrs.c client/lib/carry.h client/lib/client.h \
	client/lib/xattr_set.c client/lib/xattr_set.h \
	client/lib/conn.c client/lib/conn.h \
	client/lib/hello.c client/lib/hello.h \
	client/lib/compose.c client/lib/dfs.c \
	client/lib/extents.c client/lib/extents.h \
	client/lib/feed.c client/lib/feed.h \
	client/lib/file.c client/lib/file.h \
	client/lib/file_appended.c client/lib/file_commit.c \
	client/lib/file_copy.c client/lib/file_merge.c client/lib/file_open.c \
	client/lib/file_holes.c client/lib/file_pass.c client/lib/file_read.c client/lib/dfs_fs.h \
	client/lib/file_store.c client/lib/file_write.c \
	client/lib/get.c client/lib/get.h \
	client/lib/get_cut.c \
	client/lib/get_fetch.c \
	client/lib/get_late.c \
	client/lib/get_check.c client/lib/get_frames.c client/lib/get_receive.c \
	client/lib/get_open.c \
	client/lib/health.c client/lib/hold.c client/lib/hold.h \
	client/lib/late.c client/lib/late.h \
	client/lib/leader.c client/lib/leader.h client/lib/leads.c client/lib/leads.h \
	client/lib/lock.c client/lib/lock.h \
	client/lib/dir.c client/lib/list.c client/lib/list.h \
	client/lib/gather.c client/lib/gather.h client/lib/looks.c client/lib/looks.h \
	client/lib/loop.c \
	client/lib/locate.c \
	client/lib/names.c client/lib/object.c client/lib/op.h \
	client/lib/overlay.c client/lib/overlay.h \
	client/lib/spares.c client/lib/spares.h \
	client/lib/home.c client/lib/home.h \
	client/lib/guests.c client/lib/guests.h client/lib/invite.h \
	client/lib/history.c client/lib/backup.c client/lib/join.c \
	client/lib/past.c client/lib/past.h client/lib/dfs_past.h client/lib/policy_variant.c client/lib/restore.c \
	client/lib/snapshot.c client/lib/stat.c \
	client/lib/login.c client/lib/people.c client/lib/programs.c client/lib/rights.c \
	client/lib/dfs_people.h \
	client/lib/parents.c client/lib/parents.h \
	client/lib/pool.c client/lib/pool.h client/lib/job_batch.c client/lib/job_batch.h \
	client/lib/presence.c client/lib/presence.h \
	client/lib/put.c client/lib/put.h \
	client/lib/put_chunk.c \
	client/lib/put_read.c \
	client/lib/put_commit.c \
	client/lib/put_again.c client/lib/put_policy.c client/lib/put_quota.c \
	client/lib/quota.c client/lib/quota.h \
	client/lib/put_inline.c client/lib/put_open.c \
	client/lib/put_place.c \
	client/lib/put_send.c \
	client/lib/request.c client/lib/request.h client/lib/routes.c client/lib/routes.h \
	client/lib/slice.c client/lib/slice.h client/lib/space.c \
	client/lib/split.c client/lib/split.h \
	client/lib/trace.c client/lib/trace.h \
	client/lib/upgrade.c \
	client/lib/streams.c client/lib/streams.h \
	client/lib/uplink.c client/lib/uplink.h client/lib/upload.c client/lib/upload.h \
	client/lib/verify_write.c client/lib/verify_write.h \
	client/lib/window.c client/lib/window.h \
	client/lib/watch.c client/lib/when.c client/lib/when.h client/lib/xattr.c
# Everything, for tests; the library itself shows only dfs_….
noinst_LTLIBRARIES += client/libdfs-internal.la
client_libdfs_internal_la_SOURCES = $(libdfs_sources)
client_libdfs_internal_la_LIBADD = msgs/libmsgs.la
lib_LTLIBRARIES += client/libdfs.la
client_libdfs_la_SOURCES =
client_libdfs_la_LIBADD = client/libdfs-internal.la
client_libdfs_la_LDFLAGS = $(AM_LDFLAGS) -version-info 1:0:1 -no-undefined \
	-Wl,--version-script=$(srcdir)/client/lib/libdfs.map
EXTRA_client_libdfs_la_DEPENDENCIES = $(srcdir)/client/lib/libdfs.map
EXTRA_DIST += client/lib/libdfs.map scripts/abi t/data/abi/release-1.abi.gz \
	t/data/abi/release-1/dfs.h t/data/abi/release-1/dfs_error.h
include_HEADERS += client/lib/dfs.h client/lib/dfs_admin.h client/lib/dfs_fs.h client/lib/dfs_past.h \
	client/lib/dfs_people.h
lib_fake = t/unit/lib_world.c t/unit/lib_world.h \
	t/unit/lib_fake.c t/unit/lib_fake.h t/unit/lib_fake_data.c \
	t/unit/lib_fake_names.c t/unit/lib_fake_door.c t/unit/lib_fake_write.c
UNIT_TESTS += t/unit/lib_put
t_unit_lib_put_SOURCES = t/unit/lib_put.c $(lib_fake)
t_unit_lib_put_LDADD = client/libdfs-internal.la $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/lib_put_source
t_unit_lib_put_source_SOURCES = t/unit/lib_put_source.c $(lib_fake)
t_unit_lib_put_source_LDADD = client/libdfs-internal.la $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/lib_get
t_unit_lib_get_SOURCES = t/unit/lib_get.c $(lib_fake)
t_unit_lib_get_LDADD = client/libdfs-internal.la $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/lib_file
t_unit_lib_file_SOURCES = t/unit/lib_file.c t/unit/lib_model.c t/unit/lib_model.h $(lib_fake)
t_unit_lib_file_LDADD = client/libdfs-internal.la $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/lib_ahead
t_unit_lib_ahead_SOURCES = t/unit/lib_ahead.c $(lib_fake)
t_unit_lib_ahead_LDADD = client/libdfs-internal.la $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/lib_looks
t_unit_lib_looks_SOURCES = t/unit/lib_looks.c $(lib_fake)
t_unit_lib_looks_LDADD = client/libdfs-internal.la $(CMOCKA_LIBS)
check_PROGRAMS += t/lib/files
t_lib_files_SOURCES = t/lib/files.c t/unit/lib_model.c t/unit/lib_model.h
t_lib_files_LDADD = client/libdfs-internal.la
UNIT_TESTS += t/unit/lib_level
t_unit_lib_level_SOURCES = t/unit/lib_level.c $(lib_fake)
t_unit_lib_level_LDADD = client/libdfs-internal.la $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/lib_memory
t_unit_lib_memory_SOURCES = t/unit/lib_memory.c $(lib_fake)
t_unit_lib_memory_LDADD = client/libdfs-internal.la $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/lib_session
t_unit_lib_session_SOURCES = t/unit/lib_session.c $(lib_fake)
t_unit_lib_session_LDADD = client/libdfs-internal.la $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/lib_threads
t_unit_lib_threads_SOURCES = t/unit/lib_threads.c $(lib_fake)
t_unit_lib_threads_LDADD = client/libdfs-internal.la $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/lib_when
t_unit_lib_when_SOURCES = t/unit/lib_when.c
t_unit_lib_when_LDADD = client/libdfs-internal.la $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/lib_job_batch
t_unit_lib_job_batch_SOURCES = t/unit/lib_job_batch.c
t_unit_lib_job_batch_LDADD = client/libdfs-internal.la $(CMOCKA_LIBS)

UNIT_TESTS += t/unit/lib_streams
t_unit_lib_streams_SOURCES = t/unit/lib_streams.c
t_unit_lib_streams_LDADD = client/libdfs-internal.la $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/lib_parts
t_unit_lib_parts_SOURCES = t/unit/lib_parts.c \
	t/unit/lib_lookups.c t/unit/lib_lookups.h
t_unit_lib_parts_LDADD = client/libdfs-internal.la $(CMOCKA_LIBS)

pkgconfig_DATA = client/lib/dfs.pc
dist_man_MANS += doc/man/dfs_admin.3 doc/man/dfs_at.3 doc/man/dfs_error.3 doc/man/dfs_file_open.3 \
	doc/man/dfs_file_open_at.3 doc/man/dfs_fs.3 doc/man/dfs_get.3 doc/man/dfs_lock.3 doc/man/dfs_object.3 doc/man/dfs_open.3 \
	doc/man/dfs_put.3 doc/man/dfs_start.3 doc/man/dfs_stat.3 doc/man/dfs_status.3 \
	doc/man/dfs_past.3 doc/man/dfs_people.3 doc/man/dfs_upload.3 doc/man/dfs_usage.3 doc/man/dfs_watch.3 \
	doc/man/dfs_where.3
# The examples of the man pages, as programs of others see the library.
check_PROGRAMS += doc/examples/backup doc/examples/drain doc/examples/invite doc/examples/patch doc/examples/sizes \
	doc/examples/store doc/examples/then doc/examples/tree
doc_examples_then_SOURCES = doc/examples/then.c
doc_examples_then_CPPFLAGS = -I$(top_srcdir)/client/lib -I$(top_srcdir)/common
doc_examples_then_LDADD = client/libdfs.la
doc_examples_patch_SOURCES = doc/examples/patch.c
doc_examples_patch_CPPFLAGS = -I$(top_srcdir)/client/lib -I$(top_srcdir)/common
doc_examples_patch_LDADD = client/libdfs.la
doc_examples_store_SOURCES = doc/examples/store.c
doc_examples_store_CPPFLAGS = -I$(top_srcdir)/client/lib -I$(top_srcdir)/common
doc_examples_store_LDADD = client/libdfs.la
doc_examples_invite_SOURCES = doc/examples/invite.c
doc_examples_invite_CPPFLAGS = -I$(top_srcdir)/client/lib -I$(top_srcdir)/common
doc_examples_invite_LDADD = client/libdfs.la
doc_examples_drain_SOURCES = doc/examples/drain.c
doc_examples_drain_CPPFLAGS = -I$(top_srcdir)/client/lib -I$(top_srcdir)/common
doc_examples_drain_LDADD = client/libdfs.la
doc_examples_backup_SOURCES = doc/examples/backup.c
doc_examples_backup_CPPFLAGS = -I$(top_srcdir)/client/lib -I$(top_srcdir)/common
doc_examples_backup_LDADD = client/libdfs.la
doc_examples_sizes_SOURCES = doc/examples/sizes.c
doc_examples_sizes_CPPFLAGS = -I$(top_srcdir)/client/lib -I$(top_srcdir)/common
doc_examples_sizes_LDADD = client/libdfs.la
doc_examples_tree_SOURCES = doc/examples/tree.c
doc_examples_tree_CPPFLAGS = -I$(top_srcdir)/client/lib -I$(top_srcdir)/common
doc_examples_tree_LDADD = client/libdfs.la
