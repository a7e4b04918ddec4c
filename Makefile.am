# SPDX-License-Identifier: MPL-2.0
# One Makefile; each directory adds its part by a local.mk.
AM_CPPFLAGS = -I$(top_srcdir) -I$(top_srcdir)/common -I$(top_builddir) -D_GNU_SOURCE \
	-DSYSCONFDIR=\"$(sysconfdir)\" -DBINDIR=\"$(bindir)\" -DPKGDATADIR=\"$(pkgdatadir)\"
AM_CFLAGS = $(C_STANDARD) -pthread -fPIC -fno-semantic-interposition \
	$(WARN_CFLAGS) $(MODE_CFLAGS) $(ZMQ_CFLAGS) $(CZMQ_CFLAGS) \
	$(PROTOBUF_C_CFLAGS) $(CRYPTO_CFLAGS) $(SODIUM_CFLAGS) $(LMDB_CFLAGS) $(ISAL_CFLAGS) \
	$(XXHASH_CFLAGS) $(ZSTD_CFLAGS) $(JANSSON_CFLAGS) $(CMOCKA_CFLAGS)
AM_LDFLAGS = -pthread $(MODE_CFLAGS) $(LINKER_FLAGS)

bin_PROGRAMS =
include_HEADERS =
# An archive does not name its dependencies, so NAME_libs lists it with all that it needs.
noinst_LIBRARIES =
noinst_PROGRAMS =
check_PROGRAMS =
EXTRA_PROGRAMS =
BUILT_SOURCES =
CLEANFILES = $(EXTRA_PROGRAMS)
EXTRA_DIST = README.md LICENSE quickstart scripts/debian-mirror scripts/dependencies scripts/failures scripts/raft-backport scripts/steps.sh scripts/test-summary scripts/test-tools .ci/run .clang-format broker/README.md client/README.md worker/README.md
dist_man_MANS =
TESTS =
# The unit tests and simulations. t/suites.mk lists the shell tests.
UNIT_TESTS =
EXTENDED_SIMULATIONS =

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
include scripts/compile.mk

# Automake copies a directory in EXTRA_DIST from the build directory too, with all that was built there.
dist-hook:
	cd $(distdir) && rm -f $(check_PROGRAMS) $(noinst_PROGRAMS) $(EXTRA_PROGRAMS) && \
	find . \( -name '*.[od]' -o -name .dirstamp -o -name __pycache__ \) -prune -exec rm -rf {} +
