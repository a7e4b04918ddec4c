# The lists of tests. Each t/*.t belongs to exactly one target, which t/0001-lint.t checks.
#
# make check runs UNIT_TESTS and SHELL_TESTS, which has a test of each feature and interface.
# make check-extended runs EXTENDED_SIMULATIONS and EXTENDED_TESTS, which has the variations, the
# combinations and the long waits. The C programs are listed next to their build rules.
EXTENDED_TESTS =

# The harness, the programs and the manual
SHELL_TESTS += t/0002-programs.t t/0010-harness.t t/0011-platform.t t/0014-quickstart.t t/6030-manual-start.t
EXTENDED_TESTS += t/0003-install.t t/0004-hosts.t t/0005-bench.t t/0006-readme.t t/0012-generated-docs.t \
	t/0013-html-manual.t t/0015-other-machines.t t/6031-manual-guide.t t/6032-manual-admin.t

# Files, trees and the command line
SHELL_TESTS += t/1000-files.t t/1010-trees.t t/1040-inline.t t/5000-json.t t/5005-grammar.t \
	t/5002-commands.t t/6560-administration.t
EXTENDED_TESTS += t/1020-reads.t t/1050-collisions.t t/1060-changing.t t/1070-habits.t \
	t/1082-copy-safety.t

# Event notifications
SHELL_TESTS += t/5297-events.t
EXTENDED_TESTS += t/5298-event-search.t
EXTRA_DIST += t/s3/events.py t/s3/event_search.py t/s3/receiver.py t/bench/events

# Exported settings
SHELL_TESTS += t/5810-settings.t
EXTENDED_TESTS += t/5811-settings-round-trip.t

# Sync
SHELL_TESTS += t/1081-sync-features.t
EXTENDED_TESTS += t/1080-sync.t t/1083-sync-archive.t

# Replicas, crashes, scrub and disks
SHELL_TESTS += t/2000-replicas.t t/3020-scrub.t t/3030-disks.t t/3140-kills.t t/3160-offline.t \
	t/3165-index-directory.t t/3200-unreachable.t
EXTENDED_TESTS += t/3003-location-faults.t t/3012-metadata-pages.t
EXTENDED_TESTS += t/3000-restart.t t/3002-location-table.t t/3010-damage.t t/3100-full.t \
	t/3110-readonly.t t/3120-failing.t t/3130-disk-loss.t t/3135-vanished.t t/3136-worker-heals.t \
	t/3150-quiet-scrub.t \
	t/3170-slow.t t/3180-all-full.t t/3190-refusals.t

# Repair, drain, policies, failure domains, reclaim and rebalancing
SHELL_TESTS += t/3300-repair.t t/3310-drain.t t/3320-policy.t t/3340-domains.t t/3400-reclaim.t \
	t/3410-rebalance.t t/3305-host-down.t t/3420-trim.t
EXTENDED_TESTS += t/3302-damage-counts.t t/3325-upload-policy.t t/3360-ten.t \
	t/3370-listing.t t/3380-cut.t

# Compression and erasure coding
SHELL_TESTS += t/3490-compression.t t/3495-code-policy.t t/3541-forms-sharing.t
EXTENDED_TESTS += t/3496-admin-safety.t t/3500-codes.t t/3501-code-faults.t t/3502-code-space.t \
	t/3503-code-tolerance.t t/3530-savings.t t/3540-forms-interfaces.t t/3542-forms-mirrors.t \
	t/3544-forms-history.t

# Tiers and bucket workers
SHELL_TESTS += t/3520-bucket.t t/3543-forms-tiers.t
EXTENDED_TESTS += t/3510-tiers.t t/3515-bucket-servers.t t/3516-bucket-worker.t t/3521-bucket-faults.t \
	t/3522-bucket-kills.t t/3523-bucket-owner.t

# Several brokers, reads on followers and relays
SHELL_TESTS += t/4010-brokers.t t/4035-resize.t t/4045-follower-reads.t t/4046-relay.t t/4050-agree.t
EXTENDED_TESTS += t/4052-heal.t t/4056-stream-failover.t
EXTENDED_TESTS += t/4041-lost-datagrams.t
EXTENDED_TESTS += t/4020-chaos.t t/4030-replace.t t/4040-partition.t t/4047-handover.t \
	t/4058-clocks.t t/4059-clocks-upgrade.t \
	t/4048-follower-states.t t/4049-feed-filter.t t/4060-five.t t/4070-journal-full.t \
	t/4055-majority.t t/4075-journal-damage.t t/4080-namespace-hangs.t t/4085-frozen.t
EXTRA_DIST += t/lib/clocks.sh

# Carried chunks
SHELL_TESTS += t/4095-carried-chunks.t
EXTENDED_TESTS += t/4096-carried-faults.t
EXTRA_DIST += t/lib/carried.sh

# Early replies
EXTENDED_TESTS += t/4090-early-model.t t/4091-early-replies.t
EXTRA_DIST += t/sim/raft/early_replies.pml t/lib/early.sh

# Backups with restic
SHELL_TESTS += t/6600-restic.t
EXTENDED_TESTS += t/6610-restic-faults.t
EXTRA_DIST += t/lib/restic.sh t/bench/backup

# Active Directory and LDAP
SHELL_TESTS += t/5820-directory.t
EXTRA_DIST += t/lib/slapd.sh t/web/domain.mjs

# Metadata backups and recovery
SHELL_TESTS += t/3600-resurrect.t t/3605-empty-brokers.t t/5403-file-servers.t t/5404-alarm-mail.t t/5409-backup-health.t t/6530-backup.t
EXTENDED_TESTS += t/4094-offload.t
EXTENDED_TESTS += t/3610-survivor.t t/3620-damaged-sources.t t/6531-slow-copies.t

# Transport security, users, permissions and keys
EXTENDED_TESTS += t/5740-key-grants.t
EXTENDED_TESTS += t/5741-key-policies.t t/5742-iam-minio.t
EXTRA_DIST += t/s3/iam_cases.py
EXTENDED_TESTS += t/5745-temporary-credentials.t t/5299-minio-application.t
EXTRA_DIST += t/s3/application.mjs t/s3/application.py t/s3/sts.mjs t/s3/sts.py
SHELL_TESTS += t/4000-strangers.t t/4100-sealed.t t/4300-people.t t/4310-rights.t t/4320-keys.t \
	t/4340-owners.t t/4350-overviews.t
EXTENDED_TESTS += t/4200-faults.t t/4330-shut-out.t t/5330-revocation.t t/5335-rejoin.t
EXTENDED_TESTS += t/5780-rotate-hmac.t
EXTENDED_TESTS += t/5785-credentials.t t/6299-takeover-access.t
EXTENDED_TESTS += t/5720-transfers.t
EXTENDED_TESTS += t/5750-public-grants.t t/5800-access-replay.t
EXTRA_DIST += t/access

# Quotas and rate limits
SHELL_TESTS += t/5130-quota.t t/5410-rate-limits.t
EXTENDED_TESTS += t/5411-rate-limit-faults.t t/5412-rate-limit-old-clients.t

# libdfs and Python
SHELL_TESTS += t/5015-python.t t/5030-files.t
EXTENDED_TESTS += t/5010-library.t t/5016-python-current.t

# The mount, ACLs, enforced modes, Samba and NFS
SHELL_TESTS += t/5100-mount.t t/5140-promises.t t/5152-mount-reads.t t/5174-enforced-modes.t t/5176-samba.t \
	t/5180-mount-permanent.t t/5185-file-server-lock.t t/5193-nfs.t
SHELL_TESTS += t/5125-mount-restart.t t/5162-mount-listings.t
SHELL_TESTS += t/5197-mount-upgrade.t
EXTENDED_TESTS += t/5177-sftp.t
EXTENDED_TESTS += t/5110-programs.t t/5120-mount-faults.t t/5150-sharing.t t/5160-mount-model.t \
	t/5170-mount-security.t t/5172-acls.t t/5190-mount-shutdown.t t/5191-file-handles.t t/5192-exchange.t t/5194-mount-requests.t \
	t/5760-mount-callers.t

# S3, versions, object lock and import
SHELL_TESTS += t/5200-s3.t t/5270-serve.t t/5280-s3-versions.t t/5289-import-basics.t \
	t/5220-s3-features.t t/6547-object-locks.t
EXTENDED_TESTS += t/5210-s3-clients.t t/5230-one-file.t t/5240-small-reads.t \
	t/5250-s3-safety.t t/5260-s3-migration.t t/5290-import.t t/5295-version-model.t t/6546-version-jobs.t \
	t/5296-event-queues.t t/6580-versions.t t/6582-bucket-moves.t t/6585-locked-versions.t t/6586-expired-versions.t
EXTENDED_TESTS += t/5291-import-faults.t t/5292-import-servers.t t/5293-import-truth.t

# The web interface
SHELL_TESTS += t/5310-web-safety.t t/5315-public-url.t t/5340-web-login.t t/5345-web-external.t t/5320-web-admin.t
SHELL_TESTS += t/5346-access-log.t
EXTENDED_TESTS += t/5347-web-sso.t
EXTRA_DIST += t/web/provider.mjs t/web/sso.mjs
SHELL_TESTS += t/5755-web-links.t t/5756-web-link-pages.t
EXTENDED_TESTS += t/5300-web.t t/5350-web-files.t t/5360-web-journeys.t
EXTENDED_TESTS += t/5355-web-search.t t/6525-schedules.t
EXTENDED_TESTS += t/5365-web-everyday.t

# S3 headers across interfaces, and the habits of MinIO
EXTENDED_TESTS += t/5235-headers.t t/5275-minio-habits.t
EXTRA_DIST += t/s3/headers.py

# Monitoring, health and diagnosis
SHELL_TESTS += t/3330-monitor.t t/5400-metrics.t t/5405-alarm.t t/5407-mute.t t/5408-doctor.t \
	t/6020-requests.t
EXTENDED_TESTS += t/5406-health.t t/6015-doctor-network.t t/6016-busy-network.t

# Vaults, managed keys and key rotation
SHELL_TESTS += t/5500-managed-keys.t t/5520-master-key-hosts.t t/5550-mount-encrypted.t
EXTENDED_TESTS += t/5450-vault.t t/5460-key-safety.t t/5465-markers.t t/5505-master-key.t \
	t/5510-key-rotation.t t/5515-encrypted-backup.t t/5525-key-files.t t/5551-gateway-encrypted.t \
	t/5600-copy-across-keys.t t/5610-encrypted-mirrors.t

# Deployment and configuration
SHELL_TESTS += t/3131-disk-remove.t
EXTENDED_TESTS += t/3132-disk-search.t
SHELL_TESTS += t/6120-certificates.t t/6121-renewal.t
SHELL_TESTS += t/3005-start.t t/4036-replace-node.t t/6050-grow.t t/6060-reload.t t/6100-apply.t \
	t/6075-fetch.t t/8031-address-space.t
SHELL_TESTS += t/6111-destroy.t
EXTENDED_TESTS += t/6110-login.t
EXTENDED_TESTS += t/6000-hosts.t t/6010-addresses.t t/6070-racks.t t/6101-sudo-path.t

# Several clusters and mirrors
SHELL_TESTS += t/6200-clusters.t t/6220-take.t t/6230-many.t t/6290-users.t t/6292-user-names.t
SHELL_TESTS += t/6293-renamed-users.t
EXTENDED_TESTS += t/6210-follow.t t/6225-attributes.t t/6240-line.t t/6250-mid-round.t t/6260-break.t \
	t/6270-link-host.t t/6280-three-sites.t t/6295-private.t t/6296-mirror-admin.t t/6297-mirror-safety.t \
	t/6298-mirror-old-leader.t t/6300-mirror-versions.t

# History, restore, snapshots and erasure
SHELL_TESTS += t/6500-past.t t/6510-restore.t t/6520-snapshots.t t/6540-erase.t
EXTENDED_TESTS += t/6515-restore-access.t t/5730-restore-permissions.t t/6545-locks.t t/6550-room.t

# Upgrades
SHELL_TESTS += t/7003-release-4.t t/7005-replay.t
EXTENDED_TESTS += t/7000-release-1.t t/7001-release-2.t t/7002-release-3.t t/7010-upgrade-1.t \
	t/7011-upgrade-2.t t/7012-upgrade-3.t t/7013-upgrade-4.t t/7020-stored-texts.t t/7030-counters.t

# The failure sweep, combinations of features, and scale
EXTENDED_TESTS += $(SWEEP_TESTS) t/6570-settings.t t/6575-key-boundaries.t t/8000-large.t t/8010-flood.t \
	t/8020-million.t t/8025-writes.t t/8026-cold-events.t t/8027-flushes.t t/8030-footprint.t \
	t/8035-idle-disks.t t/8040-power-cuts.t t/8041-bad-network.t t/8042-full-links.t
EXTENDED_TESTS += t/6590-copy-properties.t t/6591-copy-search.t t/8028-flush-waits.t t/8050-copy-scale.t
EXTRA_DIST += t/copies

# One bad disk or clock, and power cuts. make check-faults runs the tests with time limits.
EXTENDED_TESTS += t/4500-known-faults.t
EXTENDED_TESTS += t/3105-file-systems.t t/4510-power-search.t
FAULT_TESTS = t/4501-fault-search.t t/4502-soak.t

# make lint
LINT_TESTS = t/0009-lint-new.t t/0001-lint.t
# make check-packages: these build the Debian packages and the container image.
PACKAGE_TESTS = t/0008-packages.t t/0007-containers.t
# make check-core runs these end-to-end tests, which cover every program.
CORE_SHELL_TESTS = \
	t/1000-files.t t/3140-kills.t t/4020-chaos.t t/4320-keys.t t/5140-promises.t \
	t/5002-commands.t t/6225-attributes.t t/6500-past.t

# These members of EXTENDED_TESTS take longest. They start first, so that the others run meanwhile.
LONGEST_TESTS = t/6016-busy-network.t t/5406-health.t t/6015-doctor-network.t t/8035-idle-disks.t \
	t/6032-manual-admin.t t/6210-follow.t t/6240-line.t t/6280-three-sites.t t/6250-mid-round.t \
	t/6300-mirror-versions.t t/6550-room.t t/6570-settings.t t/3500-codes.t t/3501-code-faults.t \
	t/4047-handover.t t/4049-feed-filter.t t/5290-import.t t/7013-upgrade-4.t t/4500-known-faults.t \
	t/4510-power-search.t t/6590-copy-properties.t t/6591-copy-search.t $(SWEEP_TESTS)
extended_tests = $(LONGEST_TESTS) $(filter-out $(LONGEST_TESTS),$(EXTENDED_TESTS)) $(EXTENDED_SIMULATIONS)

.PHONY: extended-programs check-extended check-all clean-tests
extended-programs: test-programs $(EXTENDED_SIMULATIONS)
check-extended:
	$(MAKE) $(AM_MAKEFLAGS) check TESTS='$$(extended_tests)' TEST_SUITE_LOG=extended.log
check-all:
	$(MAKE) $(AM_MAKEFLAGS) check TESTS='$$(extended_tests) $$(SHELL_TESTS) $$(UNIT_TESTS)'

# Automake runs and cleans up after only the programs in TESTS.
EXTRA_PROGRAMS += $(EXTENDED_SIMULATIONS)
simulation_logs = $(EXTENDED_SIMULATIONS:=.log)
$(simulation_logs): %.log: %
	@$(AM_TESTS_ENVIRONMENT) $(LOG_DRIVER) --test-name $* --log-file $@ --trs-file $*.trs -- $(LOG_COMPILER) ./$*
clean-local: clean-tests
clean-tests:
	rm -rf t/releases t/*.log t/*.trs extended.log $(simulation_logs) $(simulation_logs:.log=.trs)
