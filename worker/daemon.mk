# The daemon around the store: links to brokers, flows of chunk bytes, main.
noinst_LIBRARIES += worker/libworker.a
worker_libworker_a_SOURCES = \
	worker/context.c worker/context.h \
	worker/worker.c worker/worker.h \
	worker/flow/admit.c worker/flow/admit.h \
	worker/flow/assemble.c worker/flow/assemble.h \
	worker/flow/chunk_cache.c worker/flow/chunk_cache.h worker/flow/chunk_source.h \
	worker/flow/forward.c worker/flow/forward.h \
	worker/flow/hasher.c worker/flow/hasher.h worker/flow/single_frame.c worker/flow/single_frame.h \
	worker/flow/ingest.c worker/flow/ingest.h \
	worker/flow/orders.c worker/flow/orders.h \
	worker/flow/plain_reader.c worker/flow/plain_reader.h \
	worker/flow/recode.c worker/flow/recode.h worker/flow/recode_private.h \
	worker/flow/recode_gather.c worker/flow/recode_input.c worker/flow/recode_output.c \
	worker/flow/stream_keys.c worker/flow/stream_keys.h \
	worker/flow/session.c worker/flow/session.h \
	worker/flow/session_private.h worker/flow/session_send.c \
	worker/flow/settle.c worker/flow/settle.h \
	worker/flow/stream_port.c worker/flow/stream_port.h \
	worker/flow/stream_server.c worker/flow/stream_server.h \
	worker/flow/stream_turns.c worker/flow/stream_turns.h \
	worker/flow/target.c worker/flow/target.h worker/flow/forward_items.h \
	worker/flow/window.c worker/flow/window.h \
	worker/links/access.c worker/links/access.h \
	worker/links/actor.c worker/links/actor.h \
	worker/links/broker_link.c worker/links/broker_link.h \
	worker/links/directory.c worker/links/directory.h \
	worker/links/epoch.c worker/links/epoch.h \
	worker/links/hot_list.c worker/links/hot_list.h \
	worker/links/link_backup.c \
	worker/links/link_brokers.c \
	worker/links/link_changes.c worker/links/link_handlers.c \
	worker/links/link_orders.c \
	worker/links/link_peer.c worker/links/link_private.h \
	worker/links/link_report.c \
	worker/links/link_send.c \
	worker/links/backup_check.c worker/links/backup_check.h \
	worker/links/metadata_backup.c worker/links/metadata_backup.h \
	worker/links/notes.c worker/links/notes.h \
	worker/links/peer_check.c worker/links/peer_check.h \
	worker/links/peer_list.c worker/links/peer_list.h \
	worker/links/pulse.c worker/links/pulse.h \
	worker/links/sequence.c worker/links/sequence.h
worker_libs = worker/libworker.a $(msgs_libs) $(CZMQ_LIBS)

bin_PROGRAMS += worker/dfs-worker
worker_dfs_worker_SOURCES = common/daemon/getpid.c worker/main.c worker/offline.c worker/offline.h
worker_dfs_worker_LDADD = common/libmetrics_server.a worker/libworker.a $(bucket_libs) $(CZMQ_LIBS) $(MICROHTTPD_LIBS)

dist_man_MANS += doc/man/dfs-worker.8

worker_tests = t/unit/worker/worker_fake.c t/unit/worker/worker_fake.h

UNIT_TESTS += t/unit/worker/worker_turns
t_unit_worker_worker_turns_SOURCES = t/unit/worker/worker_turns.c
t_unit_worker_worker_turns_LDADD = $(worker_libs) $(CMOCKA_LIBS)

UNIT_TESTS += t/unit/worker/worker_parts
t_unit_worker_worker_parts_SOURCES = t/unit/worker/worker_parts.c $(worker_tests)
t_unit_worker_worker_parts_LDADD = $(worker_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/worker/flow/worker_hasher
t_unit_worker_flow_worker_hasher_SOURCES = t/unit/worker/flow/worker_hasher.c
t_unit_worker_flow_worker_hasher_LDADD = $(worker_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/worker/links/worker_metadata_backup
t_unit_worker_links_worker_metadata_backup_SOURCES = t/unit/worker/links/worker_metadata_backup.c
t_unit_worker_links_worker_metadata_backup_LDADD = $(worker_libs) $(CMOCKA_LIBS)
worker_rig = t/unit/worker/worker_rig.c t/unit/worker/worker_rig.h \
	t/unit/worker/worker_rig_broker.c t/unit/worker/worker_rig_client.c \
	t/unit/worker/worker_rig_private.h $(worker_tests)
worker_rig_libs = $(worker_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/worker/flow/worker_ingest t/unit/worker/flow/worker_chain \
	t/unit/worker/flow/worker_streams t/unit/worker/links/worker_broker \
	t/unit/worker/links/worker_refused t/unit/worker/flow/worker_encryption
t_unit_worker_flow_worker_ingest_SOURCES = t/unit/worker/flow/worker_ingest.c $(worker_rig)
t_unit_worker_flow_worker_ingest_LDADD = $(worker_rig_libs)
t_unit_worker_flow_worker_chain_SOURCES = t/unit/worker/flow/worker_chain.c $(worker_rig)
t_unit_worker_flow_worker_chain_LDADD = $(worker_rig_libs)
t_unit_worker_flow_worker_streams_SOURCES = t/unit/worker/flow/worker_streams.c $(worker_rig)
t_unit_worker_flow_worker_streams_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=session_active
t_unit_worker_flow_worker_streams_LDADD = $(worker_rig_libs)
t_unit_worker_links_worker_broker_SOURCES = t/unit/worker/links/worker_broker.c $(worker_rig)
t_unit_worker_links_worker_broker_LDADD = $(worker_rig_libs)
t_unit_worker_links_worker_refused_SOURCES = t/unit/worker/links/worker_refused.c $(worker_rig)
t_unit_worker_links_worker_refused_LDADD = $(worker_rig_libs)
t_unit_worker_flow_worker_encryption_SOURCES = t/unit/worker/flow/worker_encryption.c \
	t/unit/worker/worker_tcp.c $(worker_rig)
t_unit_worker_flow_worker_encryption_LDADD = $(worker_rig_libs)
UNIT_TESTS += t/unit/worker/flow/worker_recode t/unit/worker/flow/worker_shards \
	t/unit/worker/flow/worker_compressed
worker_coded = t/unit/worker/worker_coded.c t/unit/worker/worker_coded.h $(worker_rig)
t_unit_worker_flow_worker_recode_SOURCES = t/unit/worker/flow/worker_recode.c $(worker_coded)
t_unit_worker_flow_worker_recode_LDADD = $(worker_rig_libs)
EXTRA_t_unit_worker_flow_worker_recode_DEPENDENCIES = worker/dfs-worker$(EXEEXT)
t_unit_worker_flow_worker_shards_SOURCES = t/unit/worker/flow/worker_shards.c $(worker_coded)
t_unit_worker_flow_worker_shards_LDADD = $(worker_rig_libs)
t_unit_worker_flow_worker_compressed_SOURCES = t/unit/worker/flow/worker_compressed.c $(worker_coded)
t_unit_worker_flow_worker_compressed_LDADD = $(worker_rig_libs)

# Not run by itself: prints figures (t/bench).
check_PROGRAMS += t/bench/worker_bench
t_bench_worker_bench_SOURCES = t/bench/worker_bench.c $(worker_rig)
t_bench_worker_bench_LDADD = $(worker_rig_libs)
