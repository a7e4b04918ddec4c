# The daemon around the core: sockets, threads, handlers, main.
noinst_LIBRARIES += broker/libbroker.a
broker_libbroker_a_SOURCES = \
	broker/links/act.c broker/links/act.h \
	broker/links/act_clients.c \
	broker/links/act_propose.c \
	broker/links/context.c broker/links/context.h \
	broker/links/links.c broker/links/links.h \
	broker/links/reactor.c \
	broker/links/transport/dispatch.c broker/links/transport/dispatch.h \
	broker/links/transport/hello.c broker/links/transport/hello.h \
	broker/links/transport/locality.c broker/links/transport/locality.h \
	broker/links/transport/outbox.c broker/links/transport/outbox.h \
	broker/links/transport/probe.c broker/links/transport/probe.h \
	broker/links/transport/relay.c broker/links/transport/relay.h \
	broker/links/transport/reply.c broker/links/transport/reply.h \
	broker/links/transport/session.c broker/links/transport/session.h \
	broker/links/proposals/pending.c broker/links/proposals/pending.h \
	broker/links/proposals/pending_chunks.c \
	broker/links/proposals/pending_journal.c \
	broker/links/proposals/pending_private.h \
	broker/links/proposals/results.c \
	broker/links/limits/items.c broker/links/limits/items.h \
	broker/links/limits/rates.c broker/links/limits/rates.h \
	broker/links/limits/shares.c broker/links/limits/shares.h \
	broker/links/limits/throttle.c broker/links/limits/throttle.h \
	broker/links/limits/throttle_notice.c broker/links/limits/throttle_private.h \
	broker/links/limits/throttle_queue.c \
	broker/links/health/connectivity.c broker/links/health/connectivity.h \
	broker/links/health/hash_votes.c broker/links/health/hash_votes.h \
	broker/links/health/key_check.c broker/links/health/key_check.h \
	broker/links/health/location_check.c broker/links/health/location_check.h \
	broker/links/health/network.c broker/links/health/network.h \
	broker/links/health/stall.c broker/links/health/stall.h \
	broker/links/health/state_check.c broker/links/health/state_check.h \
	broker/links/health/timekeeper.c broker/links/health/timekeeper.h \
	broker/links/membership/keyring.c broker/links/membership/keyring.h \
	broker/links/membership/maintenance.c broker/links/membership/maintenance.h \
	broker/links/membership/maintenance_keys.c \
	broker/links/membership/founding.c broker/links/membership/founding.h \
	broker/links/membership/maintenance_rescue.c \
	broker/links/membership/registry.c broker/links/membership/registry.h \
	broker/links/membership/seed.c broker/links/membership/seed.h \
	broker/links/membership/upgrade.c broker/links/membership/upgrade.h \
	broker/links/workers/backend.c broker/links/workers/backend.h \
	broker/links/workers/backend_backup.c \
	broker/links/workers/backend_heartbeat.c \
	broker/links/workers/backend_reports.c \
	broker/links/conditions/conditions.c broker/links/conditions/conditions.h \
	broker/links/conditions/conditions_brokers.c \
	broker/links/conditions/conditions_disks.c \
	broker/links/conditions/conditions_events.c \
	broker/links/conditions/conditions_hosts.c \
	broker/links/conditions/conditions_keys.c \
	broker/links/conditions/conditions_maintenance.c \
	broker/links/conditions/conditions_mutes.c \
	broker/links/conditions/node_mirrors.c broker/links/conditions/node_mirrors.h \
	broker/links/conditions/node_file_servers.c broker/links/conditions/node_file_servers.h \
	broker/links/conditions/node_services.c broker/links/conditions/node_services.h \
	broker/links/conditions/conditions_network.c \
	broker/links/conditions/node_reports.c broker/links/conditions/node_reports.h \
	broker/links/status/alarm_message.c broker/links/status/alarm_message.h \
	broker/links/status/alarm.c broker/links/status/alarm.h \
	broker/links/status/lost_files.c broker/links/status/lost_files.h \
	broker/links/status/status.c broker/links/status/status.h \
	broker/links/status/status_brokers.c \
	broker/links/status/status_notes.c \
	broker/links/clients/event_reads.c broker/links/clients/event_reads.h \
	broker/links/clients/feed.c broker/links/clients/feed.h \
	broker/links/clients/frontend_flush.c \
	broker/links/clients/frontend.c broker/links/clients/frontend.h \
	broker/links/clients/frontend_admin.c \
	broker/links/clients/frontend_brokers.c \
	broker/links/clients/frontend_policy.c \
	broker/links/clients/frontend_follower.c \
	broker/links/clients/frontend_read.c \
	broker/links/clients/verify_rows.c broker/links/clients/verify_rows.h \
	broker/links/clients/frontend_reclaim.c \
	broker/links/clients/frontend_scrub.c \
	broker/links/clients/frontend_status.c \
	broker/links/clients/frontend_keys.c \
	broker/links/clients/frontend_write.c \
	broker/links/clients/login.c broker/links/clients/login.h \
	broker/links/clients/reads.c broker/links/clients/reads.h \
	broker/state/groups.c broker/state/groups.h broker/state/groups_recount.c \
	broker/state/lookup_census.c \
	broker/state/lookup_core.c \
	broker/state/lookup_reclaim.c \
	broker/state/lookup_job.c \
	broker/state/mail.c broker/state/mail.h \
	broker/state/lookup_namespace.c \
	broker/state/lookup_keys.c broker/state/lookup_lost.c \
	broker/state/lookup_mail.c \
	broker/state/lookup_master_key.c \
	broker/state/master_keys.c broker/state/master_keys.h \
	broker/state/history_space.c broker/state/history_space.h \
	broker/state/backups.c \
	broker/state/selfcheck.c \
	broker/state/storage.c broker/state/storage.h broker/state/storage_private.h \
	broker/state/core_steps.c broker/state/storage_reader.c \
	broker/state/storage_cache.c broker/state/storage_commit.c \
	broker/state/storage_jobs.c \
	broker/state/storage_space.c broker/state/storage_state.c
broker_libs = broker/libbroker.a broker/libcore.a broker/libnamespace.a $(journal_libs) $(CZMQ_LIBS) $(JANSSON_LIBS) $(UNISTRING_LIBS)

dist_man_MANS += doc/man/dfs-broker.8
bin_PROGRAMS += broker/dfs-broker
broker_dfs_broker_SOURCES = common/daemon/getpid.c broker/main.c broker/broker.c broker/broker.h \
	broker/data_dir.c broker/fence.c broker/fence.h \
	broker/heal.c broker/heal.h broker/remove_tree.c broker/remove_tree.h \
	broker/restart_check.c broker/restart_check.h \
	broker/restore.c broker/restore.h broker/peerlist.c broker/peerlist.h broker/context.c broker/context.h \
	broker/restore_load.c broker/restore_load.h
broker_dfs_broker_LDADD = common/libmetrics_server.a $(broker_libs) $(MICROHTTPD_LIBS)

broker_rig = t/unit/broker/broker_rig.c t/unit/broker/broker_rig.h t/unit/broker/broker_tcp.c
broker_rig_libs = $(msgs_libs) $(ZMQ_LIBS) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/broker/links/broker_feed t/unit/broker/links/broker_links \
	t/unit/broker/links/broker_workers t/unit/broker/links/broker_files \
	t/unit/broker/links/broker_parts t/unit/broker/state/broker_storage \
	t/unit/broker/links/broker_state_check t/unit/broker/state/broker_removed \
	t/unit/broker/links/broker_near
groups_fixture = t/unit/broker/state/groups_fixture.c t/unit/broker/state/groups_fixture.h $(ns_fixture)
UNIT_TESTS += t/unit/broker/state/broker_groups t/unit/broker/state/broker_torn_table
t_unit_broker_state_broker_groups_SOURCES = t/unit/broker/state/broker_groups.c $(groups_fixture)
t_unit_broker_state_broker_groups_LDADD = $(broker_libs) $(CMOCKA_LIBS)
t_unit_broker_state_broker_torn_table_SOURCES = t/unit/broker/state/broker_torn_table.c $(groups_fixture)
t_unit_broker_state_broker_torn_table_LDADD = $(broker_libs) $(CMOCKA_LIBS)
t_unit_broker_state_broker_removed_SOURCES = t/unit/broker/state/broker_removed.c $(ns_fixture)
t_unit_broker_state_broker_removed_LDADD = $(broker_libs) $(CMOCKA_LIBS)
t_unit_broker_links_broker_state_check_SOURCES = t/unit/broker/links/broker_state_check.c
t_unit_broker_links_broker_state_check_LDADD = $(broker_libs) $(CMOCKA_LIBS)
t_unit_broker_links_broker_files_SOURCES = t/unit/broker/links/broker_files.c $(broker_rig)
t_unit_broker_links_broker_files_LDADD = $(broker_rig_libs)
t_unit_broker_links_broker_near_SOURCES = t/unit/broker/links/broker_near.c
t_unit_broker_links_broker_near_LDADD = $(broker_libs) $(CMOCKA_LIBS)
t_unit_broker_links_broker_parts_SOURCES = t/unit/broker/links/broker_parts.c
t_unit_broker_links_broker_parts_LDADD = $(broker_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/broker/links/broker_messages
t_unit_broker_links_broker_messages_SOURCES = t/unit/broker/links/broker_messages.c $(broker_rig)
t_unit_broker_links_broker_messages_LDADD = $(broker_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/broker/links/broker_rates t/unit/broker/links/broker_throttle
t_unit_broker_links_broker_rates_SOURCES = t/unit/broker/links/broker_rates.c
t_unit_broker_links_broker_rates_LDADD = $(broker_libs) $(CMOCKA_LIBS)
t_unit_broker_links_broker_throttle_SOURCES = t/unit/broker/links/broker_throttle.c
t_unit_broker_links_broker_throttle_LDADD = $(broker_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/broker/links/broker_network
t_unit_broker_links_broker_network_SOURCES = t/unit/broker/links/broker_network.c
t_unit_broker_links_broker_network_LDADD = $(broker_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/broker/links/broker_users
t_unit_broker_links_broker_users_SOURCES = t/unit/broker/links/broker_users.c $(broker_rig)
t_unit_broker_links_broker_users_LDADD = $(journal_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/broker/state/broker_commits
t_unit_broker_state_broker_commits_SOURCES = t/unit/broker/state/broker_commits.c $(ns_fixture)
t_unit_broker_state_broker_commits_LDADD = $(broker_libs) $(CMOCKA_LIBS)
t_unit_broker_state_broker_storage_SOURCES = t/unit/broker/state/broker_storage.c
t_unit_broker_state_broker_storage_LDADD = $(broker_libs) $(CMOCKA_LIBS)
t_unit_broker_links_broker_feed_SOURCES = t/unit/broker/links/broker_feed.c $(broker_rig)
t_unit_broker_links_broker_feed_LDADD = $(broker_rig_libs)
t_unit_broker_links_broker_links_SOURCES = t/unit/broker/links/broker_links.c $(broker_rig)
t_unit_broker_links_broker_links_LDADD = $(broker_rig_libs)
t_unit_broker_links_broker_workers_SOURCES = t/unit/broker/links/broker_workers.c $(broker_rig)
t_unit_broker_links_broker_workers_LDADD = $(broker_rig_libs)
UNIT_TESTS += t/unit/broker/links/broker_stripes
t_unit_broker_links_broker_stripes_SOURCES = t/unit/broker/links/broker_stripes.c $(broker_rig)
t_unit_broker_links_broker_stripes_LDADD = $(broker_rig_libs)

# Figures, not a test: make t/bench/broker_bench && ./t/bench/broker_bench …
check_PROGRAMS += t/bench/broker_bench
t_bench_broker_bench_SOURCES = t/bench/broker_bench.c
t_bench_broker_bench_LDADD = $(msgs_libs) $(ZMQ_LIBS)
check_PROGRAMS += t/bench/fill
t_bench_fill_SOURCES = t/bench/fill.c
t_bench_fill_LDADD = $(broker_libs) $(store_libs)
EXTRA_DIST += t/bench/scale.py t/bench/scale_cluster.py t/bench/page_cache.py t/bench/search.py
EXTRA_DIST += t/bench/compare.py t/bench/put t/bench/report.py t/bench/report_chart.py t/bench/report_tables.py
EXTRA_PROGRAMS += t/bench/time
t_bench_time_SOURCES = t/bench/time.c t/bench/time_lmdb.c t/bench/time_lmdb.h broker/restore.c \
	broker/restore_load.c broker/remove_tree.c
t_bench_time_LDADD = $(broker_libs)
check_PROGRAMS += t/bench/listing_bench
t_bench_listing_bench_SOURCES = t/bench/listing_bench.c t/unit/broker/broker_rig.c
t_bench_listing_bench_LDADD = $(msgs_libs) $(ZMQ_LIBS) $(CMOCKA_LIBS)

EXTRA_DIST += t/lib/rate_limits.sh t/bench/limits
