# Every test speaks TAP; automake's driver and prove run the same list.
EXTRA_PROGRAMS += $(UNIT_TESTS)
TESTS += $(LONGEST_TESTS) $(SHELL_TESTS) $(UNIT_TESTS)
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
# The files that wait longest for timers start first, so that the others run meanwhile.
LONGEST_TESTS = \
	t/6016-busy-network.t t/5406-health.t t/6015-doctor-network.t t/8035-idle-disks.t \
	t/6032-manual-admin.t t/6210-follow.t t/6240-line.t t/6280-three-sites.t \
	t/6250-mid-round.t t/6300-mirror-versions.t t/3400-reclaim.t t/6550-room.t \
	t/3500-codes.t t/3501-code-faults.t t/4047-handover.t t/4049-feed-filter.t \
	$(SWEEP_TESTS)
# make lint
LINT_TESTS = t/0009-lint-new.t t/0001-lint.t
# make check-packages: these build the Debian packages and the container image.
PACKAGE_TESTS = t/0008-packages.t t/0007-containers.t
# make check-core runs these end-to-end tests, which cover every program.
CORE_SHELL_TESTS = \
	t/1000-files.t t/3140-kills.t t/4020-chaos.t t/4320-keys.t t/5140-promises.t \
	t/5002-commands.t t/6225-attributes.t t/6500-past.t
SHELL_TESTS += \
	t/0002-programs.t \
	t/0003-install.t \
	t/0004-hosts.t \
	t/0005-bench.t \
	t/0006-readme.t \
	t/0010-harness.t \
	t/0011-platform.t \
	t/0012-generated-docs.t \
	t/0013-html-manual.t \
	t/1000-files.t \
	t/1010-trees.t \
	t/1020-reads.t \
	t/1040-inline.t \
	t/1050-collisions.t \
	t/1060-changing.t \
	t/1070-habits.t \
	t/1080-sync.t \
	t/1081-sync-features.t \
	t/1082-copy-safety.t \
	t/1083-sync-archive.t \
	t/2000-replicas.t \
	t/3000-restart.t \
	t/3002-location-table.t \
	t/3005-start.t \
	t/3010-damage.t \
	t/3020-scrub.t \
	t/3030-disks.t \
	t/3100-full.t \
	t/3110-readonly.t \
	t/3120-failing.t \
	t/3130-disk-loss.t \
	t/3135-vanished.t \
	t/3140-kills.t \
	t/3150-quiet-scrub.t \
	t/3490-compression.t \
	t/3495-code-policy.t \
	t/3496-admin-safety.t \
	t/3503-code-tolerance.t \
	t/3502-code-space.t \
	t/3160-offline.t \
	t/3165-index-directory.t \
	t/3170-slow.t \
	t/3180-all-full.t \
	t/3190-refusals.t \
	t/3200-unreachable.t \
	t/3300-repair.t \
	t/3302-damage-counts.t \
	t/3305-host-down.t \
	t/3310-drain.t \
	t/3320-policy.t \
	t/3325-upload-policy.t \
	t/3330-monitor.t \
	t/3340-domains.t \
	t/3360-ten.t \
	t/3370-listing.t \
	t/3380-cut.t \
	t/3410-rebalance.t \
	t/3420-trim.t \
	t/3510-tiers.t \
	t/3515-bucket-servers.t \
	t/3516-bucket-worker.t \
	t/3520-bucket.t \
	t/3521-bucket-faults.t \
	t/3540-forms-interfaces.t \
	t/3541-forms-sharing.t \
	t/3542-forms-mirrors.t \
	t/3543-forms-tiers.t \
	t/3544-forms-history.t \
	t/3522-bucket-kills.t \
	t/3523-bucket-owner.t \
	t/3530-savings.t \
	t/3600-resurrect.t \
	t/3610-survivor.t \
	t/4000-strangers.t \
	t/4010-brokers.t \
	t/4020-chaos.t \
	t/4030-replace.t t/4035-resize.t t/4036-replace-node.t \
	t/4040-partition.t \
	t/4045-follower-reads.t \
	t/4046-relay.t t/4048-follower-states.t \
	t/4050-agree.t \
	t/4060-five.t \
	t/4070-journal-full.t \
	t/4080-namespace-hangs.t \
	t/4100-sealed.t \
	t/4200-faults.t \
	t/4300-people.t \
	t/4310-rights.t \
	t/4320-keys.t t/4340-owners.t t/4350-overviews.t t/5405-alarm.t \
	t/5407-mute.t t/5408-doctor.t \
	t/4330-shut-out.t \
	t/5000-json.t t/5005-grammar.t \
	t/5010-library.t \
	t/5030-files.t \
	t/5100-mount.t \
	t/5110-programs.t \
	t/5120-mount-faults.t \
	t/5130-quota.t \
	t/5140-promises.t \
	t/5150-sharing.t \
	t/5160-mount-model.t \
	t/5295-version-model.t \
	t/5170-mount-security.t \
	t/5172-acls.t \
	t/5174-enforced-modes.t \
	t/5176-samba.t \
	t/5180-mount-permanent.t \
	t/5190-mount-shutdown.t \
	t/5191-file-handles.t \
	t/5192-exchange.t \
	t/5193-nfs.t \
	t/5450-vault.t \
	t/5460-key-safety.t \
	t/5465-markers.t \
	t/5500-managed-keys.t \
	t/5550-mount-encrypted.t \
	t/5505-master-key.t \
	t/5510-key-rotation.t \
	t/5515-encrypted-backup.t \
	t/5520-master-key-hosts.t \
	t/5525-key-files.t \
	t/5600-copy-across-keys.t \
	t/5610-encrypted-mirrors.t \
	t/6000-hosts.t \
	t/6010-addresses.t \
	t/6020-requests.t \
	t/6030-manual-start.t \
	t/6031-manual-guide.t \
	t/6050-grow.t \
	t/6060-reload.t \
	t/6070-racks.t \
	t/6100-apply.t \
	t/6075-fetch.t \
	t/6200-clusters.t \
	t/6220-take.t \
	t/6225-attributes.t \
	t/6230-many.t \
	t/6260-break.t \
	t/6270-link-host.t \
	t/6290-users.t \
	t/6295-private.t \
	t/6296-mirror-admin.t \
	t/6297-mirror-safety.t \
	t/6298-mirror-old-leader.t \
	t/6500-past.t \
	t/6510-restore.t \
	t/6515-restore-access.t \
	t/6520-snapshots.t \
	t/6530-backup.t \
	t/6531-slow-copies.t \
	t/6540-erase.t \
	t/6545-locks.t \
	t/6546-version-jobs.t \
	t/6547-object-locks.t \
	t/6560-administration.t \
	t/6570-settings.t \
	t/6575-key-boundaries.t \
	t/6580-versions.t \
	t/6585-locked-versions.t \
	t/7000-release-1.t \
	t/7001-release-2.t \
	t/7002-release-3.t \
	t/7003-release-4.t \
	t/7010-upgrade-1.t \
	t/7011-upgrade-2.t \
	t/7012-upgrade-3.t \
	t/7013-upgrade-4.t \
	t/7020-stored-texts.t \
	t/8000-large.t \
	t/8010-flood.t \
	t/8020-million.t \
	t/8025-writes.t \
	t/8027-flushes.t \
	t/8026-cold-events.t \
	t/8030-footprint.t \
	t/8040-power-cuts.t t/8041-bad-network.t t/8042-full-links.t
EXTRA_DIST += $(SHELL_TESTS) $(LONGEST_TESTS) $(LINT_TESTS) $(PACKAGE_TESTS) t/lint t/manual t/mount t/settings t/lib/manual.sh t/lib/cluster.sh t/lib/debian t/lib/diagnose.sh t/lib/hosts.sh t/lib/mounts.sh t/lib/office.sh t/lib/samba.sh t/lib/hostenter t/lib/nsssh t/lib/releases.sh t/lib/stripes.sh t/lib/wait.sh t/lib/alarm_sink.py t/lib/flood.py t/bench/run t/bench/commits t/bench/people t/bench/repair t/bench/space t/bench/encryption t/bench/ratios.sh t/bench/growth.py t/bench/sync t/bench/s3_peers.py t/bench/idle t/bench/link t/bench/mount t/bench/moosefs.sh t/bench/free-ports t/outside t/fuzz/run t/fuzz/good.h
EXTRA_DIST += t/lib/unit t/lib/prerequisites t/lib/prerequisites.sh t/lib/report-hang t/lib/core_health.h t/lib/skip.h t/lib/remove_tree.h t/lib/doctor.sh t/lib/two_clusters.sh t/lib/bucket.sh t/lib/forms.sh t/lib/keys.sh t/lib/find_plaintext.py
EXTRA_DIST += t/data/release-1.tar.xz t/data/release-1.list t/data/release-1-root.tar.xz
EXTRA_DIST += t/data/release-2.tar.xz t/data/release-2.json t/data/release-2-replies.json t/data/release-2-root.tar.xz
EXTRA_DIST += t/data/release-3.tar.xz t/data/release-3.json t/data/release-3-replies.json t/data/release-3-root.tar.xz
EXTRA_DIST += t/data/release-4.tar.xz t/data/release-4.json t/data/release-4-replies.json t/data/release-4-root.tar.xz
EXTRA_DIST += t/s3/version_model.py t/s3/version_programs.py t/upgrade t/hosts t/lib/debian-root t/lib/oracle.sh t/lib/restore_race.py
EXTRA_DIST += t/containers

# Programs that tests drive.
check_PROGRAMS += t/lib/flood t/lib/faultproxy
t_lib_faultproxy_SOURCES = t/lib/faultproxy.c
t_lib_flood_SOURCES = t/lib/flood.c
t_lib_flood_LDADD = $(msgs_libs)
preload_flags = -shared -Wl,--exclude-libs,ALL
check_PROGRAMS += t/lib/otherclock.so
t_lib_otherclock_so_SOURCES = t/lib/otherclock.c
t_lib_otherclock_so_LDFLAGS = $(preload_flags)
check_PROGRAMS += t/lib/otherhost.so
t_lib_otherhost_so_SOURCES = t/lib/otherhost.c
t_lib_otherhost_so_LDFLAGS = $(preload_flags)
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
t_lib_rotate_crash_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=master_key_request
t_lib_rotate_crash_LDADD = client/tool/libdfstool.a $(libdfs_libs) \
	$(JANSSON_LIBS) -lm

# Replaces automake's rule, so that the summary also follows a run with failures. Most tests
# wait more than they compute, so several run per processor unless -j says otherwise.
TEST_JOBS = $$((3 * $$(nproc) + 4))
EXTRA_DIST += t/lib/driver
# Only the selected unit tests are built, so that one test can run soon after a change.
.PHONY: test-programs
test-programs: all-am $(check_PROGRAMS) $(TESTS)
t/5002-commands.log: t/unit/client/cli/cli_help
t/3515-bucket-servers.log: t/unit/worker/bucket/bucket_basic
check-TESTS: $(TESTS)
	@rm -f $(RECHECK_LOGS) $(RECHECK_LOGS:.log=.trs) $(TEST_SUITE_LOG)
	@$(MAKE) $(AM_MAKEFLAGS) $(if $(filter -j%,$(MAKEFLAGS)),,-j$(TEST_JOBS)) $(TEST_SUITE_LOG); \
	status=$$?; $(top_srcdir)/scripts/test-summary $(TEST_LOGS); exit $$status

.PHONY: lint check-core check-packages check-sanitizers check-full-counts check-encrypted check-long
lint: all
	$(MAKE) $(AM_MAKEFLAGS) check-TESTS TESTS='$(LINT_TESTS)' TEST_SUITE_LOG=lint.log
check-core:
	$(MAKE) $(AM_MAKEFLAGS) check TESTS='$$(CORE_SHELL_TESTS) $$(UNIT_TESTS)'

# The parts of check-long run one after the other, and a failed part does not stop the others.
check-long:
	@status=0; for part in check-full-counts check-health check-encrypted check-sanitizers check-packages check-hosts; do \
		$(MAKE) $(AM_MAKEFLAGS) $$part || status=1; \
	done; exit $$status
# Hundreds of kills, thousands of seeds, long outages and a million files.
check-full-counts:
	command -v mmdebstrap >/dev/null || $(top_srcdir)/quickstart deps package
	DFS_LONG=1 $(MAKE) $(AM_MAKEFLAGS) check
# The suites of the mount and of the gateway, in clusters whose root directory is encrypted.
ENCRYPTED_TESTS = t/5100-mount.t t/5110-programs.t t/5140-promises.t t/5150-sharing.t t/5160-mount-model.t \
	t/5200-s3.t t/5210-s3-clients.t t/5220-s3-features.t t/5300-web.t
check-encrypted:
	DFS_TEST_ENCRYPT=1 $(MAKE) $(AM_MAKEFLAGS) check TESTS='$(ENCRYPTED_TESTS)' TEST_SUITE_LOG=encrypted.log
check-sanitizers:
	env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL \
		$(top_srcdir)/quickstart check --enable-sanitizers CFLAGS='-O1 -g1'
# One file runs at a time, so that the container image reuses the packages of the first file.
check-packages:
	$(MAKE) $(AM_MAKEFLAGS) -j1 check TESTS='$(PACKAGE_TESTS)' TEST_SUITE_LOG=packages.log
include t/bench/rack/local.mk
include t/health/local.mk
include t/hosts/local.mk
include t/sweep/local.mk
