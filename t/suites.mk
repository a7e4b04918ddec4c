# The lists of tests. make check runs QUICK_TESTS and UNIT_TESTS. make check-extended runs
# EXTENDED_SIMULATIONS and every t/*.t that is not listed here for another target. The C programs are
# listed next to their build rules.

# The core, and one end-to-end test of each program and interface. These files use only the packages
# of `./quickstart deps`, and none waits for more than 40 s. The slowest come first.
QUICK_TESTS = \
	t/5030-files.t t/6220-take.t t/1001-core.t t/4010-brokers.t t/6030-manual-start.t t/3490-compression.t \
	t/5310-web-safety.t t/5200-s3.t t/1000-files.t t/1010-trees.t t/1081-sync-features.t t/2000-replicas.t \
	t/3020-scrub.t t/3140-kills.t t/3310-drain.t t/3330-monitor.t t/4000-strangers.t t/4310-rights.t \
	t/4320-keys.t t/5000-json.t t/5014-python-module.t t/5140-promises.t t/5500-managed-keys.t \
	t/6500-past.t t/6530-backup.t t/7005-replay.t

# make lint
LINT_TESTS = t/0009-lint-new.t t/0001-lint.t
# make check-packages: these build the tarball, the Debian packages and the container image.
PACKAGE_TESTS = t/0016-tarball.t t/0008-packages.t t/0007-containers.t
# make check-faults
FAULT_TESTS = t/4501-fault-search.t t/4502-soak.t

all_shell_tests = $(sort $(patsubst $(top_srcdir)/%,%,$(wildcard $(top_srcdir)/t/[0-9]*.t)))
EXTENDED_TESTS = $(filter-out $(QUICK_TESTS) $(LINT_TESTS) $(PACKAGE_TESTS) $(FAULT_TESTS),$(all_shell_tests))
EXTRA_DIST += $(all_shell_tests)

# make check-core also runs these end-to-end tests, which cover every program.
CORE_SHELL_TESTS = \
	t/1000-files.t t/3140-kills.t t/4020-chaos.t t/4320-keys.t t/5140-promises.t \
	t/5002-commands.t t/6225-attributes.t t/6500-past.t

# These members of EXTENDED_TESTS take longest. They start first, so that the others run meanwhile.
LONGEST_TESTS = t/4520-year.t t/6112-guards.t t/6011-public-address.t \
	t/6017-slow-client.t \
	t/6016-busy-network.t t/5406-health.t t/6015-doctor-network.t t/8035-idle-disks.t \
	t/6032-manual-admin.t t/6210-follow.t t/6240-line.t t/6280-three-sites.t t/6250-mid-round.t \
	t/6300-mirror-versions.t t/6550-room.t t/6570-settings.t t/3500-codes.t t/3501-code-faults.t \
	t/4047-handover.t t/4049-feed-filter.t t/5290-import.t t/7014-upgrade-5.t t/4500-known-faults.t \
	t/4510-power-search.t t/5161-mount-episodes.t t/6590-copy-properties.t t/6591-copy-search.t \
	t/6620-backup-nights.t t/6320-drill-search.t $(SWEEP_TESTS)
extended_tests = $(LONGEST_TESTS) $(filter-out $(LONGEST_TESTS),$(EXTENDED_TESTS)) $(EXTENDED_SIMULATIONS)

.PHONY: extended-programs check-extended check-all clean-tests
extended-programs: test-programs $(EXTENDED_SIMULATIONS)
check-extended:
	$(MAKE) $(AM_MAKEFLAGS) check TESTS='$$(extended_tests)' TEST_SUITE_LOG=extended.log
check-all:
	$(MAKE) $(AM_MAKEFLAGS) check TESTS='$$(extended_tests) $$(QUICK_TESTS) $$(UNIT_TESTS)'

# Automake runs and cleans up after only the programs in TESTS.
EXTRA_PROGRAMS += $(EXTENDED_SIMULATIONS)
simulation_logs = $(EXTENDED_SIMULATIONS:=.log)
$(simulation_logs): %.log: %
	@$(AM_TESTS_ENVIRONMENT) $(LOG_DRIVER) --test-name $* --log-file $@ --trs-file $*.trs -- $(LOG_COMPILER) ./$*
clean-local: clean-tests
clean-tests:
	rm -rf t/releases t/*.log t/*.trs extended.log $(simulation_logs) $(simulation_logs:.log=.trs)
