noinst_LTLIBRARIES += common/libcommon.la
common_libcommon_la_SOURCES = \
	common/arena.c common/arena.h \
	common/beside.c common/beside.h \
	common/bytes.h \
	common/buf.c common/buf.h \
	common/clock.c common/clock.h \
	common/daemon.c common/daemon.h \
	common/daemon_options.c common/daemon_options.h \
	common/dfs_error.h \
	common/digest.c common/digest.h \
	common/error.c common/error.h \
	common/fatal.c common/fatal.h \
	common/filetime.c common/filetime.h \
	common/histogram.c common/histogram.h \
	common/io.c common/io.h \
	common/kv.c common/kv.h \
	common/list.h \
	common/listen.c common/listen.h \
	common/log.c common/log.h \
	common/log_queue.c common/log_queue.h \
	common/mailbox.c common/mailbox.h \
	common/map.c common/map.h \
	common/memory.c common/memory.h \
	common/metrics.c common/metrics.h \
	common/arrived.c common/arrived.h \
	common/peername.c common/peername.h \
	common/resolve.c common/resolve.h \
	common/rng.c common/rng.h \
	common/text.c common/text.h \
	common/thread/thread.c common/thread/thread.h \
	common/thread/thread_pool.c common/thread/thread_pool.h \
	common/timer.c common/timer.h \
	common/units.c common/units.h \
	common/schema.c common/schema.h \
	common/sha256_lanes.c common/sha256_lanes.h common/sha256_private.h \
	common/sha256_sha_ni.c common/sha256_vector.c \
	common/zpl.c common/zpl.h
common_libcommon_la_LIBADD = $(CRYPTO_LIBS) $(LMDB_LIBS) $(ISAL_LIBS) $(PROTOBUF_C_LIBS) $(XXHASH_LIBS)
include_HEADERS += common/dfs_error.h

# What daemons tell Prometheus; apart, because libdfs has no HTTP in it.
noinst_LIBRARIES += common/libfigures.a
common_libfigures_a_SOURCES = common/figures.c common/figures.h
common_libfigures_a_CFLAGS = $(AM_CFLAGS) $(MICROHTTPD_CFLAGS)


UNIT_TESTS += t/unit/beside t/unit/common t/unit/daemon t/unit/kv t/unit/map t/unit/sha256
t_unit_sha256_SOURCES = t/unit/sha256.c
t_unit_sha256_LDADD = common/libcommon.la $(CMOCKA_LIBS)
t_unit_beside_SOURCES = t/unit/beside.c
t_unit_beside_LDADD = common/libcommon.la $(CMOCKA_LIBS)
t_unit_map_SOURCES = t/unit/map.c
t_unit_map_LDADD = common/libcommon.la $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/thread_pool
t_unit_thread_pool_SOURCES = t/unit/thread_pool.c
t_unit_thread_pool_LDADD = common/libcommon.la $(CMOCKA_LIBS)
t_unit_kv_SOURCES = t/unit/kv.c
t_unit_kv_LDADD = common/libcommon.la $(CMOCKA_LIBS)
t_unit_daemon_SOURCES = t/unit/daemon.c
t_unit_daemon_LDADD = common/libcommon.la $(CMOCKA_LIBS)
t_unit_common_SOURCES = t/unit/common.c
t_unit_common_LDADD = common/libcommon.la $(CMOCKA_LIBS)
