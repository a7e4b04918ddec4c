noinst_LIBRARIES += common/libcommon.a
common_libcommon_a_SOURCES = \
	common/arena.c common/arena.h \
	common/buf.c common/buf.h \
	common/bytes.h \
	common/clock.c common/clock.h \
	common/dfs_error.h \
	common/error.c common/error.h \
	common/filetime.c common/filetime.h \
	common/guard.c common/guard.h \
	common/io.c common/io.h \
	common/host.c common/host.h \
	common/kv.c common/kv.h \
	common/kv_file/copy.c common/kv_file/copy.h \
	common/kv_cursor.c common/kv_page.h common/kv_private.h \
	common/kv_sums.c common/kv_sums.h \
	common/kv_tree.c common/kv_txn.c \
	common/page_cache.c common/page_cache.h \
	common/kv_file/verify.c common/kv_file/verify.h \
	common/kv_file/wipe.c common/kv_file/wipe.h \
	common/list.h \
	common/log.c common/log.h \
	common/log_queue.c common/log_queue.h \
	common/utf8.h \
	common/map.c common/map.h \
	common/memory.c common/memory.h \
	common/name_search.c common/name_search.h \
	common/process.c common/process.h \
	common/process_id.c common/process_id.h \
	common/rng.c common/rng.h \
	common/timer.c common/timer.h \
	common/units.c common/units.h \
	common/thread/mailbox.c common/thread/mailbox.h \
	common/thread/thread.c common/thread/thread.h \
	common/thread/thread_pool.c common/thread/thread_pool.h \
	common/hash/digest.c common/hash/digest.h \
	common/hash/hash_batch.c common/hash/hash_batch.h \
	common/hash/sha256_lanes.c common/hash/sha256_lanes.h \
	common/hash/sha256_private.h \
	common/hash/sha256_sha_ni.c \
	common/hash/sha256_vector.c \
	common/net/addresses.c common/net/addresses.h \
	common/net/interface.c \
	common/net/interface.h \
	common/net/listen.c common/net/listen.h \
	common/net/peername.c common/net/peername.h \
	common/net/resolve.c common/net/resolve.h \
	common/net/tcp_conn.c common/net/tcp_conn.h \
	common/net/tcp_burst.c common/net/tcp_burst.h \
	common/net/tcp_probe.c common/net/tcp_probe.h \
	common/net/traffic.c common/net/traffic.h \
	common/config/schema.c common/config/schema.h \
	common/config/text.c common/config/text.h \
	common/config/edit_distance.c common/config/edit_distance.h \
	common/config/zpl.c common/config/zpl.h \
	common/metrics/histogram.c common/metrics/histogram.h \
	common/metrics/metrics.c common/metrics/metrics.h common/metrics/metric_table.h \
	common/daemon/daemon.c common/daemon/daemon.h \
	common/daemon/daemon_options.c common/daemon/daemon_options.h \
	common/daemon/incidents.c common/daemon/incidents.h \
	common/daemon/fatal.c common/daemon/fatal.h \
	common/daemon/lock_watch.c common/daemon/restart.c common/daemon/restart.h \
	common/daemon/recheck.c common/daemon/recheck.h
common_libs = common/libcommon.a $(CRYPTO_LIBS) $(LMDB_LIBS) $(ISAL_LIBS) $(PROTOBUF_C_LIBS) $(XXHASH_LIBS)
include_HEADERS += common/dfs_error.h

# The HTTP endpoint for Prometheus is a separate library, so that libdfs needs no HTTP server.
noinst_LIBRARIES += common/libmetrics_server.a
common_libmetrics_server_a_SOURCES = common/metrics/metrics_server.c common/metrics/metrics_server.h
common_libmetrics_server_a_CFLAGS = $(AM_CFLAGS) $(MICROHTTPD_CFLAGS)


UNIT_TESTS += t/unit/common/hash_batch t/unit/common/common t/unit/common/daemon t/unit/common/kv \
	t/unit/common/map t/unit/common/sha256
t_unit_common_sha256_SOURCES = t/unit/common/sha256.c
t_unit_common_sha256_LDADD = $(common_libs) $(CMOCKA_LIBS)
t_unit_common_hash_batch_SOURCES = t/unit/common/hash_batch.c
t_unit_common_hash_batch_LDADD = $(common_libs) $(CMOCKA_LIBS)
t_unit_common_map_SOURCES = t/unit/common/map.c
t_unit_common_map_LDADD = $(common_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/common/process
t_unit_common_process_SOURCES = t/unit/common/process.c
t_unit_common_process_LDADD = $(common_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/common/thread_pool
t_unit_common_thread_pool_SOURCES = t/unit/common/thread_pool.c
t_unit_common_thread_pool_LDADD = $(common_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/common/name_search
t_unit_common_name_search_SOURCES = t/unit/common/name_search.c
t_unit_common_name_search_LDADD = $(common_libs) $(UNISTRING_LIBS) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/common/tcp_burst
t_unit_common_tcp_burst_SOURCES = t/unit/common/tcp_burst.c
t_unit_common_tcp_burst_LDADD = $(common_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/common/resolve
t_unit_common_resolve_SOURCES = t/unit/common/resolve.c
t_unit_common_resolve_LDADD = $(common_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/common/kv_copy
t_unit_common_kv_copy_SOURCES = t/unit/common/kv_copy.c
t_unit_common_kv_copy_LDADD = $(common_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/common/kv_damage
t_unit_common_kv_damage_SOURCES = t/unit/common/kv_damage.c
t_unit_common_kv_damage_LDADD = $(common_libs) $(CMOCKA_LIBS)
t_unit_common_kv_SOURCES = t/unit/common/kv.c
t_unit_common_kv_LDADD = $(common_libs) $(CMOCKA_LIBS)
t_unit_common_daemon_SOURCES = t/unit/common/daemon.c
t_unit_common_daemon_LDADD = $(common_libs) $(CMOCKA_LIBS)
t_unit_common_common_SOURCES = t/unit/common/common.c
t_unit_common_common_LDADD = $(common_libs) $(CMOCKA_LIBS)
