# The failure sweep.
SWEEP_TESTS = \
	t/4400-sweep-commands.t t/4401-sweep-moves.t t/4402-sweep-mount.t t/4403-sweep-gateway.t \
	t/4404-sweep-python.t t/4405-sweep-import.t t/4406-sweep-mirror.t t/4407-sweep-tier.t
EXTRA_DIST += t/sweep
check_LTLIBRARIES += t/sweep/inject.la
t_sweep_inject_la_SOURCES = t/sweep/inject.c
t_sweep_inject_la_LIBADD = msgs/libproto.la $(ZMQ_LIBS)
t_sweep_inject_la_LDFLAGS = -module -avoid-version -shared -rpath $(abs_builddir) -export-symbols-regex '^zmq_'

.PHONY: check-sweep
check-sweep:
	DFS_LONG=1 $(MAKE) $(AM_MAKEFLAGS) check TESTS='$(SWEEP_TESTS)' TEST_SUITE_LOG=sweep.log
