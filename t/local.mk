# Every test speaks TAP; automake's driver and prove run the same list.
EXTRA_PROGRAMS += $(UNIT_TESTS)
TESTS += $(QUICK_TESTS) $(UNIT_TESTS)
TEST_EXTENSIONS = .t
LOG_DRIVER = env AM_TAP_AWK='$(AWK)' $(top_srcdir)/t/lib/driver
LOG_COMPILER = t/lib/supervise $(top_srcdir)/t/lib/unit
T_LOG_DRIVER = $(LOG_DRIVER)
# Under bash, a failed case prints a trace of its commands.
T_LOG_COMPILER = t/lib/supervise bash
AM_TESTS_ENVIRONMENT = CMOCKA_MESSAGE_OUTPUT=TAP; export CMOCKA_MESSAGE_OUTPUT; \
	TEST_SHELL_PATH=bash; export TEST_SHELL_PATH; \
	srcdir='$(abs_top_srcdir)'; export srcdir; \
	builddir='$(abs_top_builddir)'; export builddir;
include t/suites.mk
EXTRA_DIST += t/lint t/manual t/mount t/settings t/lib/manual.sh t/lib/cluster.sh t/lib/debian t/lib/diagnose.sh t/lib/hosts.sh t/lib/mounts.sh t/lib/office.sh t/lib/requests.sh t/lib/samba.sh t/lib/hostenter t/lib/nsssh t/lib/releases.sh t/lib/stripes.sh t/lib/wait.sh t/lib/alarm_sink.py t/lib/flood.py t/bench/run t/bench/commits t/bench/people t/bench/repair t/bench/space t/bench/encryption t/bench/ratios.sh t/bench/growth.py t/bench/sync t/bench/s3_peers.py t/bench/idle t/bench/link t/bench/mount t/bench/moosefs.sh t/bench/free-ports t/outside t/fuzz/run t/fuzz/good.h
EXTRA_DIST += t/lib/unit t/lib/prerequisites t/lib/prerequisites.sh t/lib/report-hang t/lib/core_health.h t/lib/skip.h t/lib/remove_tree.h t/lib/doctor.sh t/lib/two_clusters.sh t/lib/bucket.sh t/lib/forms.sh t/lib/import.sh t/lib/keys.sh t/lib/find_plaintext.py t/lib/overwrite.py
EXTRA_DIST += t/upgrade t/hosts t/lib/debian-root t/lib/oracle.sh t/lib/restore_race.py
EXTRA_DIST += t/backup t/containers t/data t/access t/copies t/drills t/year t/s3 t/web t/sim/raft/early_replies.pml t/bench/backup t/bench/events
EXTRA_DIST += t/lib/carried.sh t/lib/clocks.sh t/lib/early.sh t/lib/refusals.sh t/lib/restic.sh t/lib/slapd.sh

# Programs that tests drive.
check_PROGRAMS += t/lib/flood t/lib/faultproxy
t_lib_faultproxy_SOURCES = t/lib/faultproxy.c
t_lib_flood_SOURCES = t/lib/flood.c
t_lib_flood_LDADD = $(msgs_libs)
preload_flags = -shared -Wl,--exclude-libs,ALL
check_PROGRAMS += t/lib/otherclock.so
t_lib_otherclock_so_SOURCES = t/lib/otherclock.c
# Programs of earlier releases load otherclock.so too, so it is built without sanitizers.
t_lib_otherclock_so_CFLAGS = $(WARN_CFLAGS) -fPIC
t_lib_otherclock_so_LDFLAGS = $(preload_flags)
check_PROGRAMS += t/lib/otherhost.so
t_lib_otherhost_so_SOURCES = t/lib/otherhost.c
t_lib_otherhost_so_LDFLAGS = $(preload_flags)
check_PROGRAMS += t/lib/badentry.so
t_lib_badentry_so_SOURCES = t/lib/badentry.c
t_lib_badentry_so_LDFLAGS = $(preload_flags)
if FUSE
check_PROGRAMS += t/mount/planted_mount
t_mount_planted_mount_LDADD = $(client_dfs_mount_OBJECTS) $(client_dfs_mount_LDADD)
t_mount_planted_mount_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=shared_adopt
EXTRA_t_mount_planted_mount_DEPENDENCIES = client/dfs-mount$(EXEEXT)
endif
check_PROGRAMS += t/mount/badfeed.so
t_mount_badfeed_so_SOURCES = t/mount/badfeed.c
t_mount_badfeed_so_LDADD = msgs/libmsgs.a $(PROTOBUF_C_LIBS) $(ZMQ_LIBS)
t_mount_badfeed_so_LDFLAGS = $(preload_flags)
check_PROGRAMS += t/mount/skipclock.so
t_mount_skipclock_so_SOURCES = t/mount/skipclock.c
t_mount_skipclock_so_CFLAGS = $(t_lib_otherclock_so_CFLAGS)
t_mount_skipclock_so_LDFLAGS = $(preload_flags)
check_PROGRAMS += t/lib/baddisk.so
t_lib_baddisk_so_SOURCES = t/lib/baddisk.c
t_lib_baddisk_so_LDFLAGS = $(preload_flags)
# Without a sanitizer, which takes time at each start. Made by `make` alone, too, for who runs a test by hand.
noinst_PROGRAMS += t/lib/json
t_lib_json_SOURCES = t/lib/json.c
t_lib_json_CFLAGS = $(WARN_CFLAGS) $(JANSSON_CFLAGS)
t_lib_json_LDFLAGS =
t_lib_json_LDADD = $(JANSSON_LIBS)
noinst_PROGRAMS += t/lib/random t/lib/supervise
t_lib_random_SOURCES = t/lib/random.c common/rng.c
t_lib_random_CFLAGS = $(WARN_CFLAGS)
t_lib_random_LDFLAGS =
t_lib_supervise_SOURCES = t/lib/supervise.c
t_lib_supervise_CFLAGS = $(WARN_CFLAGS)
t_lib_supervise_LDFLAGS =
check_PROGRAMS += t/lib/exit_busy
t_lib_exit_busy_SOURCES = t/lib/exit_busy.c
t_lib_exit_busy_LDADD = $(CRYPTO_LIBS)
check_PROGRAMS += t/lib/alter
t_lib_alter_SOURCES = t/lib/alter.c
t_lib_alter_LDADD = $(namespace_libs)
check_PROGRAMS += t/lib/history_calls
t_lib_history_calls_SOURCES = t/lib/history_calls.c
t_lib_history_calls_LDADD = $(libdfs_libs)
check_PROGRAMS += t/session/credentials
t_session_credentials_SOURCES = t/session/credentials.c
t_session_credentials_LDADD = client/tool/libdfstool.a $(libdfs_libs) $(JANSSON_LIBS) -lm
check_PROGRAMS += t/lib/unlink_if
t_lib_unlink_if_SOURCES = t/lib/unlink_if.c
t_lib_unlink_if_LDADD = $(libdfs_libs)
check_PROGRAMS += t/lib/ledger t/lib/raise
t_lib_ledger_SOURCES = t/lib/ledger.c
t_lib_ledger_LDADD = $(libdfs_libs)
t_lib_raise_SOURCES = t/lib/raise.c
t_lib_raise_LDADD = $(libdfs_libs)
check_PROGRAMS += t/session/register t/session/ask_follower t/session/ask_relay t/session/watch_seen
t_session_watch_seen_SOURCES = t/session/watch_seen.c
t_session_watch_seen_LDADD = $(libdfs_libs)
t_session_ask_relay_SOURCES = t/session/ask_relay.c
t_session_ask_relay_LDADD = $(libdfs_libs)
t_session_register_SOURCES = t/session/register.c
t_session_register_LDADD = $(libdfs_libs)
t_session_ask_follower_SOURCES = t/session/ask_follower.c
t_session_ask_follower_LDADD = $(libdfs_libs)
check_PROGRAMS += t/lib/rotate_crash
t_lib_rotate_crash_SOURCES = t/lib/rotate_crash.c
t_lib_rotate_crash_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=client_ask
t_lib_rotate_crash_LDADD = client/tool/libdfstool.a $(libdfs_libs) \
	$(JANSSON_LIBS) -lm

check_PROGRAMS += t/lib/planted_broker
t_lib_planted_broker_SOURCES = t/faults/planted_broker.c $(broker_dfs_broker_SOURCES)
t_lib_planted_broker_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=driver_held,--wrap=tentative_read,--wrap=lookup_settle,--wrap=brokers_hello
t_lib_planted_broker_LDADD = $(broker_dfs_broker_LDADD)

check_PROGRAMS += t/lib/events
t_lib_events_SOURCES = t/s3/event_tool.c
t_lib_events_LDADD = $(t_lib_rotate_crash_LDADD)

check_PROGRAMS += t/lib/report_backup
t_lib_report_backup_SOURCES = t/health/report_backup.c
t_lib_report_backup_LDADD = $(t_lib_rotate_crash_LDADD)

# Replaces automake's rule, so that the summary also follows a run with failures. Most tests
# wait more than they compute, so several run per processor unless -j says otherwise.
TEST_JOBS = $$((3 * $$(nproc) + 4))
EXTRA_DIST += t/lib/driver t/lib/seeds.h
# Only the selected unit tests are built, so that one test can run soon after a change.
.PHONY: test-programs
test-programs: all-am $(check_PROGRAMS) $(TESTS)
t/5002-commands.log: t/unit/client/cli/cli_help
t/5800-access-replay.log: t/sim/access/access_sim
t/3515-bucket-servers.log: t/unit/worker/bucket/bucket_basic
check-TESTS:
	@rm -f $(RECHECK_LOGS) $(RECHECK_LOGS:.log=.trs) $(TEST_SUITE_LOG)
	@$(MAKE) $(AM_MAKEFLAGS) $(if $(filter -j%,$(MAKEFLAGS)),,-j$(TEST_JOBS)) $(TEST_SUITE_LOG); \
	status=$$?; $(top_srcdir)/scripts/test-summary $(TEST_LOGS); exit $$status

.PHONY: lint check-core check-packages check-sanitizers check-full-counts check-refusals check-faults check-flush-waits check-encrypted check-close check-long
lint: all
	$(MAKE) $(AM_MAKEFLAGS) check-TESTS TESTS='$(LINT_TESTS)' TEST_SUITE_LOG=lint.log
# These tests rarely wait, so more jobs would only push the long simulations toward the time limit.
check-core:
	$(MAKE) $(AM_MAKEFLAGS) check TEST_JOBS=$$(($$(nproc) + 2)) \
		TESTS='$$(CORE_SHELL_TESTS) $$(EXTENDED_SIMULATIONS) $$(UNIT_TESTS)'

# The long tests draw a new first seed for all their searches, unless DFS_SEED repeats an earlier run.
fresh_seed = export DFS_SEED=$${DFS_SEED:-$$(shuf -n 1 -i 1-1000000000)}; echo "$@: DFS_SEED=$$DFS_SEED"
# The parts of check-long run one after the other, and a failed part does not stop the others.
check-long:
	@$(fresh_seed); status=0; for part in check-full-counts check-health check-refusals check-faults check-flush-waits check-encrypted check-close check-sanitizers check-packages check-hosts; do \
		$(MAKE) $(AM_MAKEFLAGS) $$part || status=1; \
	done; exit $$status
# Hundreds of kills, thousands of seeds, long outages and a million files.
check-full-counts:
	command -v mmdebstrap >/dev/null || $(top_srcdir)/quickstart deps package
	@$(fresh_seed); DFS_LONG=1 $(MAKE) $(AM_MAKEFLAGS) check-all
check-refusals:
	DFS_TEST_REFUSALS=1 $(MAKE) $(AM_MAKEFLAGS) check TESTS='$$(extended_tests) $$(QUICK_TESTS)' EXTENDED_SIMULATIONS= TEST_SUITE_LOG=refusals.log
# The fault search and the soak have time limits, so they run only beside each other.
EXTRA_DIST += t/faults
check-faults:
	@$(fresh_seed); DFS_LONG=1 $(MAKE) $(AM_MAKEFLAGS) check TESTS='$(FAULT_TESTS)' TEST_SUITE_LOG=faults.log
# These tests limit counts that a busy machine raises, so each runs alone.
IDLE_TESTS = t/8028-flush-waits.t t/5176-samba.t t/6245-limited-primary.t t/8026-cold-events.t t/8027-flushes.t t/8050-copy-scale.t
check-flush-waits:
	@$(fresh_seed); DFS_TEST_IDLE=1 $(MAKE) $(AM_MAKEFLAGS) check TEST_JOBS=1 TESTS='$(IDLE_TESTS)' TEST_SUITE_LOG=flush-waits.log
# The suites of the mount and of the gateway, in clusters whose root directory is encrypted.
ENCRYPTED_TESTS = t/5100-mount.t t/5110-programs.t t/5140-promises.t t/5150-sharing.t t/5160-mount-model.t \
	t/5200-s3.t t/5205-s3-load.t t/5210-s3-clients.t t/5220-s3-features.t t/5300-web.t
check-encrypted:
	@$(fresh_seed); DFS_TEST_ENCRYPT=1 $(MAKE) $(AM_MAKEFLAGS) check TESTS='$(ENCRYPTED_TESTS)' TEST_SUITE_LOG=encrypted.log
# The suites of the mount with three brokers, which early replies need, and with each value of close=.
CLOSE_TESTS = t/5100-mount.t t/5110-programs.t t/5120-mount-faults.t t/5130-quota.t t/5140-promises.t t/5150-sharing.t \
	t/5160-mount-model.t t/5174-enforced-modes.t
check-close:
	@$(fresh_seed); status=0; for close in wait replicated; do \
		DFS_TEST_CLOSE=$$close $(MAKE) $(AM_MAKEFLAGS) check TESTS='$(CLOSE_TESTS)' TEST_SUITE_LOG=close-$$close.log || status=1; \
	done; exit $$status
check-sanitizers:
	@$(fresh_seed); env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL \
		$(top_srcdir)/quickstart check-all --enable-sanitizers --enable-quick-build
# One file runs at a time, so that the container image reuses the packages of the first file.
check-packages:
	DFS_TEST_TIMEOUT=3600 $(MAKE) $(AM_MAKEFLAGS) -j1 check TESTS='$(PACKAGE_TESTS)' TEST_SUITE_LOG=packages.log
include t/bench/rack/local.mk
include t/health/local.mk
include t/hosts/local.mk
include t/sweep/local.mk
