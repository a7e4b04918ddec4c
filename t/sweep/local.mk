# The failure sweep.
SWEEP_TESTS = \
	t/4400-sweep-commands.t t/4401-sweep-moves.t t/4402-sweep-mount.t t/4403-sweep-gateway.t \
	t/4404-sweep-python.t t/4405-sweep-import.t t/4406-sweep-mirror.t t/4407-sweep-tier.t
SWEEP_TESTS += t/4415-sweep-backup.t t/4416-sweep-local.t
EXTRA_DIST += t/sweep
check_PROGRAMS += t/sweep/inject.so
t_sweep_inject_so_SOURCES = t/sweep/inject.c
t_sweep_inject_so_LDADD = msgs/libmsgs.a $(PROTOBUF_C_LIBS) $(ZMQ_LIBS)
t_sweep_inject_so_LDFLAGS = $(preload_flags)
check_PROGRAMS += t/sweep/local_calls.so
t_sweep_local_calls_so_SOURCES = t/sweep/local_calls.c
t_sweep_local_calls_so_LDFLAGS = $(preload_flags)

.PHONY: check-sweep
check-sweep:
	DFS_LONG=1 $(MAKE) $(AM_MAKEFLAGS) check TESTS='$(SWEEP_TESTS)' TEST_SUITE_LOG=sweep.log
