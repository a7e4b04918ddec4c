# make check-hosts: runs the tests on real hosts with the packages for each Debian release.
HOSTS_SUITES = bookworm trixie
HOSTS_TESTS = $(basename $(notdir $(wildcard $(top_srcdir)/t/hosts/*.t)))
# The tests mostly wait, but each needs about 2 GiB of memory.
HOSTS_JOBS = $$(awk -v most=$$((3 * $$(nproc))) '/^MemAvailable/ { n = int ($$2 / 2097152); print (n > most ? most : n ? n : 1) }' /proc/meminfo)
hosts_scripts = $(foreach test,$(HOSTS_TESTS),$(HOSTS_SUITES:%=t/debian/%/$(test).t))

.PHONY: check-hosts hosts-packages hosts-tests clean-hosts
check-hosts: hosts-packages
	$(MAKE) $(AM_MAKEFLAGS) hosts-tests
hosts-packages:
	@test "$$(id -u)" -eq 0 || { echo "the test hosts need root" >&2; exit 1; }
	$(top_srcdir)/quickstart deps package
	$(MAKE) $(AM_MAKEFLAGS) dist
	printf '%s\n' $(HOSTS_SUITES) | \
		xargs -P 0 -I {} $(top_srcdir)/t/hosts/lib/build-packages {} $(distdir).tar.gz t/debian/{}/packages
hosts-tests: t/lib/json t/lib/random t/lib/supervise $(hosts_scripts)
	$(MAKE) $(AM_MAKEFLAGS) -j$(HOSTS_JOBS) check-TESTS TESTS='$(hosts_scripts)' TEST_SUITE_LOG=hosts.log
# Each pair of a release and a test has its own script, and therefore its own log.
t/debian/%.t:
	@$(MKDIR_P) $(@D) && echo 'DFS_HOSTS_SUITE=$(*D) exec bash "$$srcdir/t/hosts/$(@F)"' >$@
clean-local: clean-hosts
clean-hosts:
	rm -rf t/debian
