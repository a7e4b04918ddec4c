# SPDX-License-Identifier: MPL-2.0
# Runs the search of nights from a shell test. Source this file after cluster.sh.
. "$srcdir/t/lib/restic.sh"
. "$srcdir/t/lib/releases.sh"
fuse_prereq
cheap_repository empty
export NIGHTS_RESTIC="${NIGHTS_RESTIC:-$(command -v restic)}" NIGHTS_PARTS=2 NIGHTS_EVENTS="$builddir/t/lib/events"
NIGHTS_RELEASE=$(! test_have_prereq OLD || release_prefix 5)
export NIGHTS_RELEASE

# nights SEED COUNT, nights SEED EVENT…: see t/backup/nights.py.
nights () (
    rm -rf search && mkdir search && cd search &&
        DFS_LIBRARY=$builddir/client/.libs/libdfs.so.0 PYTHONPATH=$srcdir/client/python:$srcdir/t/sweep \
            /usr/bin/python3 -B "$srcdir/t/backup/nights.py" "$@"
)
