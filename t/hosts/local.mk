# make check-hosts: runs the tests on real hosts with the packages for each Debian release.
HOSTS_SUITES = bookworm trixie
# manual.t runs once for each page, so that the pages run in parallel.
HOSTS_TESTS = $(filter-out manual,$(basename $(notdir $(wildcard $(top_srcdir)/t/hosts/*.t)))) $(hosts_pages)
hosts_pages := $(shell cd $(top_srcdir) && grep -l '^ *<!-- on: ' README.md doc/*/*.md)
# Each test needs up to about 1 GiB of memory.
HOSTS_JOBS = $$(awk -v most=$$((4 * $$(nproc))) '/^MemAvailable/ { n = int ($$2 / 1048576); print (n > most ? most : n ? n : 1) }' /proc/meminfo)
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
hosts-tests: t/lib/json t/lib/random t/lib/supervise t/lib/otherclock.so $(hosts_scripts)
	DFS_TEST_TIMEOUT=$${DFS_TEST_TIMEOUT:-1800} \
		$(MAKE) $(AM_MAKEFLAGS) -j$(HOSTS_JOBS) check-TESTS TESTS='$(hosts_scripts)' TEST_SUITE_LOG=hosts.log
# Each pair of a release and a test has its own script, and therefore its own log.
t/debian/%.t:
	@$(MKDIR_P) $(@D) && stem='$*' && name=$${stem#*/} && \
	case $$name in *.md) page=$$name name=manual ;; *) page= ;; esac && \
	echo "DFS_HOSTS_SUITE=$${stem%%/*} MANUAL_PAGE=$$page exec bash \"\$$srcdir/t/hosts/$$name.t\"" >$@
clean-local: clean-hosts
clean-hosts:
	rm -rf t/debian
