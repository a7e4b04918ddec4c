# SPDX-License-Identifier: MPL-2.0
# One Makefile; each directory adds its part by a local.mk.
ACLOCAL_AMFLAGS = -I m4
AM_CPPFLAGS = -I$(top_srcdir) -I$(top_srcdir)/common -I$(top_builddir) -D_GNU_SOURCE \
	-DSYSCONFDIR=\"$(sysconfdir)\" -DBINDIR=\"$(bindir)\"
AM_CFLAGS = -std=gnu11 -pthread $(WARN_CFLAGS) $(MODE_CFLAGS) $(ZMQ_CFLAGS) $(CZMQ_CFLAGS) \
	$(PROTOBUF_C_CFLAGS) $(CRYPTO_CFLAGS) $(SODIUM_CFLAGS) $(LMDB_CFLAGS) $(ISAL_CFLAGS) \
	$(XXHASH_CFLAGS) $(ZSTD_CFLAGS) $(JANSSON_CFLAGS) $(CMOCKA_CFLAGS)
AM_LDFLAGS = -pthread $(MODE_CFLAGS)

bin_PROGRAMS =
lib_LTLIBRARIES =
include_HEADERS =
noinst_LTLIBRARIES =
# The parts of our programs. libtool's script takes as long as the compiler, so only what libdfs
# is made of uses it. A .a file names no other library: NAME_libs lists it with all it needs.
noinst_LIBRARIES =
noinst_PROGRAMS =
check_PROGRAMS =
EXTRA_PROGRAMS =
BUILT_SOURCES =
CLEANFILES =
EXTRA_DIST = README.md LICENSE quickstart scripts/debian-mirror scripts/failures scripts/raft-backport scripts/test-summary scripts/test-tools .ci/run .clang-format broker/README.md client/README.md worker/README.md
dist_man_MANS =
TESTS =
# Test programs of the unit and simulation tiers, and shell tests (t/local.mk).
UNIT_TESTS =
SHELL_TESTS =

include common/local.mk
include msgs/local.mk
include msgs/s3/local.mk
include broker/local.mk
include worker/local.mk
include client/local.mk
include t/local.mk
include doc/local.mk
include doc/generate/local.mk
include doc/html/local.mk
include etc/local.mk
include etc/systemd/local.mk

# Automake generates BUILT_SOURCES first only for `make all`, not for a single program.
all_objects = $(sort $(foreach name,$(filter am_%_OBJECTS,$(.VARIABLES)),$($(name))))
$(all_objects): | $(BUILT_SOURCES)
