# The replicated log (journal.h is its interface).
noinst_LIBRARIES += broker/libjournal.a
broker_libjournal_a_SOURCES = \
	broker/journal/log/archive.c broker/journal/log/archive.h \
	broker/journal/log/places.c broker/journal/log/places.h \
	broker/journal/log/point.c broker/journal/log/point.h \
	broker/journal/log/reader.c broker/journal/log/reader.h \
	broker/journal/log/record.c broker/journal/log/record.h \
	broker/journal/log/recover.c broker/journal/log/recover.h \
	broker/journal/log/segment.c broker/journal/log/segment.h \
	broker/journal/log/spare.c broker/journal/log/spare.h \
	broker/journal/log/vote.c broker/journal/log/vote.h \
	broker/journal/log/wal.c broker/journal/log/wal.h \
	broker/journal/log/wal_archive.c \
	broker/journal/log/wal_check.c \
	broker/journal/log/wal_open.c \
	broker/journal/log/wal_private.h \
	broker/journal/log/wal_read.c \
	broker/journal/log/witness.c broker/journal/log/witness.h \
	broker/journal/log/writer.c broker/journal/log/writer.h \
	broker/journal/raft/raft_apply.c \
	broker/journal/raft/raft_disk.c \
	broker/journal/raft/raft_driver.c broker/journal/raft/raft_driver.h \
	broker/journal/raft/raft_facts.c \
	broker/journal/raft/raft_floor.c \
	broker/journal/raft/raft_guards.c broker/journal/raft/raft_guards.h \
	broker/journal/raft/raft_guards_input.c \
	broker/journal/raft/raft_members.c \
	broker/journal/raft/raft_points.c \
	broker/journal/raft/raft_private.h \
	broker/journal/raft/raft_follower_reads.c \
	broker/journal/raft/raft_reads.c \
	broker/journal/raft/raft_receipts.c \
	broker/journal/raft/raft_send.c \
	broker/journal/raft/raft_start.c \
	broker/journal/raft/raft_tail.c broker/journal/raft/raft_tail.h \
	broker/journal/raft/raft_trail.c \
	broker/journal/raft/raft_wire.c broker/journal/raft/raft_wire.h \
	broker/journal/transport/datagrams.c broker/journal/transport/datagrams.h \
	broker/journal/transport/peers.c broker/journal/transport/peers.h \
	broker/journal/transport/peers_frames.c \
	broker/journal/transport/peers_links.c \
	broker/journal/transport/peers_private.h \
	broker/journal/snapshot/copier.c broker/journal/snapshot/copier.h \
	broker/journal/snapshot/lane.c broker/journal/snapshot/lane.h \
	broker/journal/snapshot/lane_get.c \
	broker/journal/snapshot/lane_private.h \
	broker/journal/engine/brokers.c \
	broker/journal/engine/brokers_stats.c \
	broker/journal/engine/engine.c \
	broker/journal/engine/engine_datagrams.c \
	broker/journal/engine/engine_hang.c \
	broker/journal/engine/engine_news.c \
	broker/journal/engine/engine_orders.c \
	broker/journal/engine/engine_refetch.c \
	broker/journal/engine/engine_trim.c \
	broker/journal/engine/journal_open.c \
	broker/journal/engine/offline.c broker/journal/engine/offline.h \
	broker/journal/engine/journal_private.h \
	broker/journal/engine/log_retention.c broker/journal/engine/log_retention.h \
	broker/journal/engine/queue.c broker/journal/engine/queue.h \
	broker/journal/engine/replace.c \
	broker/journal/engine/integrity.c \
	broker/journal/engine/salvage.c broker/journal/engine/salvage.h \
	broker/journal/engine/survey.c broker/journal/engine/survey.h \
	broker/journal/journal.c broker/journal/journal.h
broker_libjournal_a_CFLAGS = $(AM_CFLAGS) $(RAFT_CFLAGS)
journal_libs = broker/libjournal.a $(msgs_libs) $(RAFT_LIBS) $(ZMQ_LIBS)

journal_test_libs = $(journal_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/broker/journal/wal_log t/unit/broker/journal/wal_power \
	t/unit/broker/journal/journal_one
t_unit_broker_journal_wal_log_SOURCES = t/unit/broker/journal/wal_log.c \
	t/unit/broker/journal/journal_dir.c t/unit/broker/journal/journal_dir.h
t_unit_broker_journal_wal_log_LDADD = $(journal_test_libs)
t_unit_broker_journal_wal_power_SOURCES = t/unit/broker/journal/wal_power.c \
	t/unit/broker/journal/journal_dir.c t/unit/broker/journal/journal_dir.h \
	t/unit/broker/journal/journal_power.c t/unit/broker/journal/journal_power.h
t_unit_broker_journal_wal_power_LDADD = $(journal_test_libs)
t_unit_broker_journal_journal_one_SOURCES = t/unit/broker/journal/journal_one.c \
	t/unit/broker/journal/journal_dir.c t/unit/broker/journal/journal_dir.h
t_unit_broker_journal_journal_one_LDADD = $(journal_test_libs)
UNIT_TESTS += t/unit/broker/journal/journal_datagrams
t_unit_broker_journal_journal_datagrams_SOURCES = t/unit/broker/journal/journal_datagrams.c
t_unit_broker_journal_journal_datagrams_LDADD = $(journal_test_libs)
UNIT_TESTS += t/unit/broker/journal/journal_three
t_unit_broker_journal_journal_three_SOURCES = t/unit/broker/journal/journal_three.c \
	t/unit/broker/journal/journal_dir.c t/unit/broker/journal/journal_dir.h \
	t/unit/broker/journal/journal_trio.c t/unit/broker/journal/journal_trio.h
t_unit_broker_journal_journal_three_LDADD = $(journal_test_libs)
UNIT_TESTS += t/unit/broker/journal/journal_disk t/unit/broker/journal/journal_peers
t_unit_broker_journal_journal_peers_SOURCES = t/unit/broker/journal/journal_peers.c \
	t/unit/broker/journal/journal_dir.c t/unit/broker/journal/journal_dir.h \
	t/unit/broker/journal/journal_trio.c t/unit/broker/journal/journal_trio.h
t_unit_broker_journal_journal_peers_LDADD = $(journal_test_libs)
t_unit_broker_journal_journal_disk_SOURCES = t/unit/broker/journal/journal_disk.c \
	t/unit/broker/journal/journal_dir.c t/unit/broker/journal/journal_dir.h \
	t/unit/broker/journal/journal_trio.c t/unit/broker/journal/journal_trio.h
t_unit_broker_journal_journal_disk_LDADD = $(journal_test_libs)

# Figures, not a test: make t/bench/journal_bench && ./t/bench/journal_bench [DIR]
check_PROGRAMS += t/bench/journal_bench
t_bench_journal_bench_SOURCES = t/bench/journal_bench.c
t_bench_journal_bench_LDADD = $(journal_libs)

# Several voters: the consensus library behind its guards.
EXTRA_DIST += scripts/raft-backport
raft_hand = t/unit/broker/journal/raft_hand.c t/unit/broker/journal/raft_hand.h
raft_hand_libs = $(journal_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/broker/journal/raft_guards t/unit/broker/journal/raft_guards_members \
	t/unit/broker/journal/raft_guards_votes t/unit/broker/journal/raft_wire \
	t/sim/raft/raft_sim
t_unit_broker_journal_raft_guards_SOURCES = t/unit/broker/journal/raft_guards.c $(raft_hand)
t_unit_broker_journal_raft_guards_LDADD = $(raft_hand_libs)
t_unit_broker_journal_raft_guards_members_SOURCES = t/unit/broker/journal/raft_guards_members.c \
	$(raft_hand)
t_unit_broker_journal_raft_guards_members_LDADD = $(raft_hand_libs)
t_unit_broker_journal_raft_guards_votes_SOURCES = t/unit/broker/journal/raft_guards_votes.c \
	$(raft_hand)
t_unit_broker_journal_raft_guards_votes_LDADD = $(raft_hand_libs)
t_unit_broker_journal_raft_wire_SOURCES = t/unit/broker/journal/raft_wire.c $(raft_hand)
t_unit_broker_journal_raft_wire_LDADD = $(raft_hand_libs)
t_sim_raft_raft_sim_SOURCES = t/sim/raft/raft_sim.c t/sim/raft/raft_orders.c \
	t/sim/raft/raft_faults.c t/sim/raft/raft_events.c t/sim/raft/raft_plants.c \
	t/sim/raft/raft_early.c \
	t/sim/raft/raft_world.c t/sim/raft/raft_world.h t/sim/raft/raft_world_private.h
t_sim_raft_raft_sim_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=raft_step -Wl,--wrap=driver_held \
	-Wl,--wrap=guard_write_begin -Wl,--wrap=guard_sole_voter \
	-Wl,--wrap=driver_send_ping -Wl,--wrap=driver_floor_vote
t_sim_raft_raft_sim_LDADD = $(journal_libs) $(CMOCKA_LIBS)

UNIT_TESTS += t/unit/broker/journal/journal_retention
t_unit_broker_journal_journal_retention_SOURCES = t/unit/broker/journal/journal_retention.c \
	t/unit/broker/journal/journal_dir.c t/unit/broker/journal/journal_trio.c
t_unit_broker_journal_journal_retention_LDADD = $(journal_test_libs)

UNIT_TESTS += t/unit/broker/journal/journal_damage
t_unit_broker_journal_journal_damage_SOURCES = t/unit/broker/journal/journal_damage.c \
	t/unit/broker/journal/journal_dir.c t/unit/broker/journal/journal_trio.c
t_unit_broker_journal_journal_damage_LDADD = $(journal_test_libs)

UNIT_TESTS += t/unit/broker/journal/journal_install
t_unit_broker_journal_journal_install_SOURCES = t/unit/broker/journal/journal_install.c \
	t/unit/broker/journal/journal_dir.c t/unit/broker/journal/journal_power.c \
	t/unit/broker/journal/journal_trio.c
t_unit_broker_journal_journal_install_LDADD = $(journal_test_libs)

UNIT_TESTS += t/unit/broker/journal/wal_archive
t_unit_broker_journal_wal_archive_SOURCES = t/unit/broker/journal/wal_archive.c \
	t/unit/broker/journal/journal_dir.c
t_unit_broker_journal_wal_archive_LDADD = $(journal_test_libs)

UNIT_TESTS += t/unit/broker/journal/raft_reads
t_unit_broker_journal_raft_reads_SOURCES = t/unit/broker/journal/raft_reads.c $(raft_hand)
t_unit_broker_journal_raft_reads_LDADD = $(raft_hand_libs)
UNIT_TESTS += t/unit/broker/journal/raft_send
t_unit_broker_journal_raft_send_SOURCES = t/unit/broker/journal/raft_send.c
t_unit_broker_journal_raft_send_LDADD = $(raft_hand_libs)

UNIT_TESTS += t/unit/broker/journal/raft_snapshots
t_unit_broker_journal_raft_snapshots_SOURCES = t/unit/broker/journal/raft_snapshots.c $(raft_hand)
t_unit_broker_journal_raft_snapshots_LDADD = $(raft_hand_libs)
