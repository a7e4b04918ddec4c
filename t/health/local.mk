# make check-health: runs the rows of t/health/table.sh, each with its own cluster and log.
HEALTH_ROWS = $(shell awk '$$1 == "row" { print $$2 }' $(top_srcdir)/t/health/table.sh)
# The rows mostly wait, but they have time limits, so the processors must not be saturated.
HEALTH_JOBS = $$((3 * $$(nproc)))
HEALTH_BROWSER = 1
health_scripts = $(HEALTH_ROWS:%=t/conditions/%.t)
EXTRA_DIST += t/health

.PHONY: check-health clean-health
check-health: all $(health_scripts)
	$(MAKE) $(AM_MAKEFLAGS) $(filter t/lib/%,$(check_PROGRAMS))
	HEALTH_BROWSER=$(HEALTH_BROWSER) \
		$(MAKE) $(AM_MAKEFLAGS) -j$(HEALTH_JOBS) check-TESTS TESTS='$(health_scripts)' TEST_SUITE_LOG=health.log
t/conditions/%.t:
	@$(MKDIR_P) $(@D) && echo 'HEALTH_ROW=$* exec bash "$$srcdir/t/health/row.t"' >$@
clean-local: clean-health
clean-health:
	rm -rf t/conditions
