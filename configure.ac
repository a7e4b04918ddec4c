# SPDX-License-Identifier: MPL-2.0
AC_PREREQ([2.69])
AC_INIT([dfs], [0.5.0], [], [dfs])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_MACRO_DIRS([m4])
AC_CONFIG_SRCDIR([common/error.c])
AC_CONFIG_HEADERS([config.h])
AC_REQUIRE_AUX_FILE([tap-driver.sh])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects -Wall -Wno-portability -Wno-override])
AM_SILENT_RULES([yes])
AC_USE_SYSTEM_EXTENSIONS
AC_SYS_LARGEFILE
AC_PROG_CC
AC_PROG_AWK
AM_PROG_AR
# ar's default here, "cru", makes it complain at each library.
AC_SUBST([ARFLAGS], [cr])
AR_FLAGS=cr
LT_INIT([disable-static])
PKG_PROG_PKG_CONFIG
PKG_INSTALLDIR

# One line that says what to install when a library is missing.
AC_DEFUN([DFS_LIBRARY],
  [PKG_CHECK_MODULES([$1], [$2], [],
     [AC_MSG_ERROR([$2 was not found: install the package $3 (Debian: apt-get install $3, or ./quickstart deps)])])])

DFS_LIBRARY([ZMQ], [libzmq >= 4.3.2], [libzmq3-dev])
DFS_LIBRARY([CZMQ], [libczmq >= 4.2], [libczmq-dev])
DFS_LIBRARY([PROTOBUF_C], [libprotobuf-c >= 1.3], [libprotobuf-c-dev])
DFS_LIBRARY([CRYPTO], [libcrypto >= 3.0], [libssl-dev])
DFS_LIBRARY([SODIUM], [libsodium >= 1.0.18], [libsodium-dev])
DFS_LIBRARY([LMDB], [lmdb], [liblmdb-dev])
DFS_LIBRARY([ISAL], [libisal], [libisal-dev])
DFS_LIBRARY([ZSTD], [libzstd >= 1.4], [libzstd-dev])
DFS_LIBRARY([XXHASH], [libxxhash >= 0.8], [libxxhash-dev])
DFS_LIBRARY([JANSSON], [jansson >= 2.10], [libjansson-dev])
DFS_LIBRARY([MICROHTTPD], [libmicrohttpd >= 0.9.75], [libmicrohttpd-dev])
DFS_LIBRARY([GNUTLS], [gnutls >= 3.6.3], [libgnutls28-dev])
DFS_LIBRARY([ARCHIVE], [libarchive >= 3.4], [libarchive-dev])
DFS_LIBRARY([EXPAT], [expat >= 2.4], [libexpat1-dev])
DFS_LIBRARY([CURL], [libcurl >= 7.87], [libcurl4-openssl-dev])
AC_SEARCH_LIBS([dlopen], [dl])
DFS_LIBRARY([CMOCKA], [cmocka >= 1.1], [libcmocka-dev])

# The plotting library of the web interface is compiled into dfs-gateway.
AC_ARG_WITH([dygraphs], [AS_HELP_STRING([--with-dygraphs=DIR], [the absolute directory of dygraph.min.js])],
  [], [with_dygraphs=/usr/share/javascript/dygraphs])
AC_SUBST([DYGRAPHS], [$with_dygraphs/dygraph.min.js])
AS_IF([test -f "$DYGRAPHS"], [],
  [AC_MSG_ERROR([$DYGRAPHS was not found: install the package libjs-dygraphs, or use --with-dygraphs])])

# Without it, chunks are written by threads (doc/design/workers.md).
AC_ARG_WITH([uring], [AS_HELP_STRING([--without-uring], [do not write chunks with io_uring])])
AS_IF([test "x$with_uring" != xno],
  [PKG_CHECK_MODULES([URING], [liburing >= 2.0],
     [AC_DEFINE([HAVE_LIBURING], [1], [Define to 1 to write chunks with io_uring.])],
     [AC_MSG_WARN([liburing was not found: chunks will be written without io_uring])])])
AC_SUBST([URING_LIBS])

PKG_CHECK_MODULES([FUSE], [fuse3 >= 3.13], [have_fuse=yes],
  [have_fuse=no
   AC_MSG_WARN([libfuse3 was not found: dfs-mount will not be built])])
AM_CONDITIONAL([FUSE], [test "x$have_fuse" = xyes])

AC_PATH_PROG([PROTOC_C], [protoc-c])
AS_IF([test -z "$PROTOC_C"],
  [AC_MSG_ERROR([protoc-c was not found: install the package protobuf-c-compiler (Debian: apt-get install protobuf-c-compiler, or ./quickstart deps)])])

AC_PATH_PROG([MANDOC], [mandoc])
AC_PATH_PROG([MKDOCS], [mkdocs])
AC_MSG_CHECKING([whether the HTML manual can be built])
html_manual=no
# The first line of mkdocs names the Python that must have the modules.
AS_IF([test -x "$MANDOC" && test -x "$MKDOCS" &&
       $(sed -n '1s/^@%:@!//p' "$MKDOCS") -c 'import pymdownx; from mkdocs.config.config_options import Hooks' 2>&AS_MESSAGE_LOG_FD],
  [html_manual=yes])
AC_MSG_RESULT([$html_manual])
AS_IF([test $html_manual = no],
  [AC_MSG_WARN([the HTML manual will not be built: it needs mkdocs >= 1.4, python3-pymdownx and mandoc])])
AM_CONDITIONAL([HTML_MANUAL], [test $html_manual = yes])

# Older versions of cowsql raft lose committed entries; another library of that name
# (canonical's) has no raft_step.
raft_help="cowsql raft >= 0.22.1 was not found: install libraft-dev (Debian 13 has it; on Debian 12 run ./quickstart deps, or scripts/raft-backport as root, which builds it from Debian 13's source)"
PKG_CHECK_MODULES([RAFT], [raft >= 0.22.1], [], [AC_MSG_ERROR([$raft_help])])
saved_CFLAGS=$CFLAGS
saved_LIBS=$LIBS
CFLAGS="$CFLAGS $RAFT_CFLAGS"
LIBS="$LIBS $RAFT_LIBS"
AC_MSG_CHECKING([for raft_step in libraft])
AC_LINK_IFELSE([AC_LANG_PROGRAM([[#include <raft.h>
#if !defined RAFT_VERSION_NUMBER || RAFT_VERSION_NUMBER < 2201
#error too old
#endif]], [[return raft_step (0, 0, 0);]])],
  [AC_MSG_RESULT([yes])], [AC_MSG_RESULT([no]); AC_MSG_ERROR([$raft_help])])
CFLAGS=$saved_CFLAGS
LIBS=$saved_LIBS

AC_ARG_ENABLE([sanitizers],
  [AS_HELP_STRING([--enable-sanitizers], [build with AddressSanitizer and UBSan])],
  [], [enable_sanitizers=no])
AC_ARG_ENABLE([thread-sanitizer],
  [AS_HELP_STRING([--enable-thread-sanitizer], [build with ThreadSanitizer])],
  [], [enable_thread_sanitizer=no])
AC_ARG_ENABLE([coverage],
  [AS_HELP_STRING([--enable-coverage], [build with gcov instrumentation])],
  [], [enable_coverage=no])
AC_ARG_ENABLE([fuzz],
  [AS_HELP_STRING([--enable-fuzz], [build libFuzzer targets (needs clang)])],
  [], [enable_fuzz=no])
AC_ARG_ENABLE([werror],
  [AS_HELP_STRING([--enable-werror], [warnings are errors])],
  [], [enable_werror=no])

WARN_CFLAGS="-Wall -Wextra -Wshadow -Wconversion -Wno-sign-conversion -Wstrict-prototypes -Wmissing-prototypes -Wformat=2 -Wpointer-arith -Wcast-qual -Wvla -Wundef"
AS_IF([test "x$enable_werror" = xyes], [WARN_CFLAGS="$WARN_CFLAGS -Werror"])
MODE_CFLAGS=""
AS_IF([test "x$enable_sanitizers" = xyes],
  [MODE_CFLAGS="-fsanitize=address,undefined -fno-sanitize-recover=undefined -fno-omit-frame-pointer"])
AS_IF([test "x$enable_thread_sanitizer" = xyes],
  [MODE_CFLAGS="-fsanitize=thread -fno-omit-frame-pointer"])
AS_IF([test "x$enable_coverage" = xyes], [MODE_CFLAGS="$MODE_CFLAGS --coverage"])
AS_IF([test "x$enable_fuzz" = xyes],
  [MODE_CFLAGS="$MODE_CFLAGS -fsanitize=address,undefined,fuzzer-no-link"])
AC_SUBST([WARN_CFLAGS])
AC_SUBST([MODE_CFLAGS])
AM_CONDITIONAL([FUZZ], [test "x$enable_fuzz" = xyes])
AM_CONDITIONAL([SANITIZERS], [test "x$enable_sanitizers" = xyes])

AC_CONFIG_FILES([Makefile client/lib/dfs.pc])
AC_OUTPUT
