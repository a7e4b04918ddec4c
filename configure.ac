# SPDX-License-Identifier: MPL-2.0
AC_PREREQ([2.69])
AC_INIT([dfs], [0.6.0], [], [dfs])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_SRCDIR([common/error.c])
AC_CONFIG_HEADERS([config.h])
AC_REQUIRE_AUX_FILE([tap-driver.sh])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects no-dependencies -Wall -Wno-portability -Wno-override])
AM_SILENT_RULES([yes])
AC_ARG_ENABLE([quick-build],
  [AS_HELP_STRING([--enable-quick-build], [compile faster, with little optimization and debug information])],
  [], [enable_quick_build=no])
AS_IF([test "x$enable_quick_build" = xyes], [: "${CFLAGS=-Og -g1}"])
AC_USE_SYSTEM_EXTENSIONS
AC_SYS_LARGEFILE
AC_PROG_CC
# The Debian packages are built with the compiler of their Debian release (doc/design/build.md).
AC_ARG_ENABLE([older-compiler],
  [AS_HELP_STRING([--enable-older-compiler], [also accept GCC 12 to 15, and an older clang])])
AC_MSG_CHECKING([for GCC 16 or clang 22])
AC_COMPILE_IFELSE([AC_LANG_SOURCE([[#if defined __clang__ ? __clang_major__ < 22 : __GNUC__ < 16
#error too old
#endif]])],
  [AC_MSG_RESULT([yes]); C_STANDARD=-std=gnu23],
  [AC_MSG_RESULT([no]); C_STANDARD=-std=gnu2x
   AS_IF([test "x$enable_older_compiler" != xyes],
     [AC_MSG_ERROR([dfs needs GCC 16 or later: name it with CC=PROGRAM, or try $CC with --enable-older-compiler])])])
AC_SUBST([C_STANDARD])
AC_PROG_AWK
AM_PROG_AR
# ar's default here, "cru", makes it complain at each library.
AC_SUBST([ARFLAGS], [cr])
AC_PROG_RANLIB
AC_ARG_ENABLE([static], [AS_HELP_STRING([--enable-static], [also install libdfs.a])])
AM_CONDITIONAL([STATIC_LIBDFS], [test "x$enable_static" = xyes])
PKG_PROG_PKG_CONFIG
PKG_INSTALLDIR

# Everything that is missing is reported together. scripts/dependencies reads the DFS_LIBRARY lines.
dfs_missing=
AC_DEFUN([DFS_MISSING], [dfs_missing="$dfs_missing$as_nl  $1 (Debian package: $2)"])
AC_DEFUN([DFS_LIBRARY], [PKG_CHECK_MODULES([$1], [$2], [], [DFS_MISSING([$2], [$3])])])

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
# Older versions of cowsql raft lose committed entries.
DFS_LIBRARY([RAFT], [raft >= 0.22.1], [libraft-dev])
# zxcvbn-c has no pkg-config file.
AC_CHECK_LIB([zxcvbn], [ZxcvbnMatch], [AC_SUBST([ZXCVBN_LIBS], [-lzxcvbn])],
  [DFS_MISSING([libzxcvbn], [libzxcvbn-dev])], [-lm])
# Neither has libunistring.
AC_CHECK_LIB([unistring], [uc_decomposition], [AC_SUBST([UNISTRING_LIBS], [-lunistring])],
  [DFS_MISSING([libunistring], [libunistring-dev])])
# On Debian 13, pam.pc requires audit.pc, but libpam0g-dev does not depend on libaudit-dev.
AC_CHECK_LIB([pam], [pam_start_confdir], [AC_SUBST([PAM_LIBS], [-lpam])],
  [DFS_MISSING([libpam >= 1.4], [libpam0g-dev])])

# The plotting library of the web interface is compiled into dfs-gateway.
AC_ARG_WITH([dygraphs], [AS_HELP_STRING([--with-dygraphs=DIR], [the absolute directory of dygraph.min.js])],
  [], [with_dygraphs=/usr/share/javascript/dygraphs])
AC_SUBST([DYGRAPHS], [$with_dygraphs/dygraph.min.js])
AS_IF([test -f "$DYGRAPHS"], [],
  [DFS_MISSING([$DYGRAPHS, or --with-dygraphs=DIR], [libjs-dygraphs])])

# Without it, chunks are written by threads (doc/design/workers.md).
AC_ARG_WITH([uring], [AS_HELP_STRING([--without-uring], [do not write chunks with io_uring])])
AS_IF([test "x$with_uring" != xno],
  [PKG_CHECK_MODULES([URING], [liburing >= 2.0],
     [AC_DEFINE([HAVE_LIBURING], [1], [Define to 1 to write chunks with io_uring.])],
     [AC_MSG_WARN([liburing >= 2.0 was not found: chunks will be written without io_uring])])])
AC_SUBST([URING_LIBS])

PKG_CHECK_MODULES([FUSE], [fuse3 >= 3.13], [have_fuse=yes],
  [have_fuse=no
   AC_MSG_WARN([libfuse >= 3.13 was not found: dfs-mount will not be built])])
AM_CONDITIONAL([FUSE], [test "x$have_fuse" = xyes])

AC_PATH_PROG([PROTOC_C], [protoc-c])
AS_IF([test -z "$PROTOC_C"], [DFS_MISSING([protoc-c], [protobuf-c-compiler])])
AS_IF([test -n "$dfs_missing"], [AC_MSG_ERROR([these dependencies were not found:$dfs_missing
On Debian, ./quickstart deps installs them. For other systems, see doc/start/install.md.])])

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

# Canonical's library has the same name, but no raft_step.
raft_help="the installed libraft is not cowsql raft >= 0.22.1: see doc/start/install.md"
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
# With clang, a quick build changes only CFLAGS.
AC_CHECK_DECL([__clang__], [enable_quick_build=no])
# With -Og, gcc warns of uninitialized values, truncation and overlaps that cannot occur.
# It also cannot inline xxHash.
AS_IF([test "x$enable_quick_build" = xyes],
  [WARN_CFLAGS="$WARN_CFLAGS -Wno-maybe-uninitialized -Wno-format-truncation -Wno-restrict"
   CPPFLAGS="$CPPFLAGS -DXXH_NO_INLINE_HINTS=1"
   AC_MSG_CHECKING([for a faster linker])
   saved_LDFLAGS=$LDFLAGS
   LDFLAGS="$LDFLAGS -fuse-ld=gold"
   AC_LINK_IFELSE([AC_LANG_PROGRAM()], [LINKER_FLAGS="-fuse-ld=gold"])
   LDFLAGS=$saved_LDFLAGS
   AC_MSG_RESULT([${LINKER_FLAGS:-no}])])
AM_CONDITIONAL([QUICK_BUILD], [test "x$enable_quick_build" = xyes])
AC_SUBST([LINKER_FLAGS])
AC_SUBST([WARN_CFLAGS])
AC_SUBST([MODE_CFLAGS])
AM_CONDITIONAL([FUZZ], [test "x$enable_fuzz" = xyes])
AM_CONDITIONAL([SANITIZERS], [test "x$enable_sanitizers" = xyes])

# Every object depends on this file, so it is written only if its content changes.
compiler_flags="$CC $C_STANDARD $CPPFLAGS $CFLAGS $WARN_CFLAGS $MODE_CFLAGS $LDFLAGS $LINKER_FLAGS $prefix $exec_prefix $bindir $sysconfdir"
AS_IF([test "$(cat compiler-flags 2>/dev/null)" != "$compiler_flags"], [AS_ECHO(["$compiler_flags"]) >compiler-flags])

AC_CONFIG_FILES([Makefile client/lib/dfs.pc])
AC_OUTPUT
