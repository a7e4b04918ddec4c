# SPDX-License-Identifier: MPL-2.0
EXTRA_DIST += t/bench/rack/lib.sh t/bench/rack/bad-network t/bench/rack/power-cuts t/bench/rack/scale-out \
	t/bench/rack/tcp.py t/bench/rack/three-servers t/bench/rack/workloads.py
if FUSE
check_PROGRAMS += t/bench/rack/disk
t_bench_rack_disk_SOURCES = t/bench/rack/disk.c
t_bench_rack_disk_CPPFLAGS = $(AM_CPPFLAGS) $(FUSE_CFLAGS)
t_bench_rack_disk_CFLAGS = $(AM_CFLAGS) -Wno-unused-parameter
t_bench_rack_disk_LDADD = $(FUSE_LIBS)
endif
