#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Random takeovers and failbacks lose nothing and open nothing, and the search finds the faults of release 5"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
skip_all_without FUSE

seeds=13
test -z "${DFS_LONG-}" || seeds=56
sanitizer=$(ldd "$builddir/client/.libs/libdfs.so.0" | sed -n 's/.*=> \(.*libasan[^ ]*\).*/\1/p')

# search SEED…: runs four seeds at a time, because each one mostly waits. A seed writes SEED.log.
search () {
    echo "$@" | DFS_LIBRARY=$builddir/client/.libs/libdfs.so.0 PYTHONPATH="$srcdir/client/python:$srcdir/t/access:$srcdir/t/sweep" \
        xargs -n 1 -P 4 sh -c 'LD_PRELOAD=$1 ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 python3 -B "$0" $2 >$2.log 2>&1 || { cat $2.log; exit 1; }' \
        "$srcdir/t/drills/search.py" "$sanitizer"
}

test_expect_success 'changes, drills, lost sites, expired history and erasures' '
    search $(seq $DFS_SEED $((DFS_SEED + ${DFS_SEEDS:-$seeds} - 1))) &&
    for site in office-* annex-*; do cluster_clean $site || return 1; done
'

test_expect_success OLD 'the faults of release 5 are found' '
    rm -rf office-* annex-* && ! (unset DFS_LONG && export DRILL_PLAIN=1 && release 5 search 1 3 4 5 6 7 9 10 13) &&
    grep "the mirror allows what the primary denies" 1.log && grep "the merge exposes content" 13.log && grep "a drill changes a cluster" 3.log &&
    grep "there is no way back" 4.log && grep "the merge loses content" 5.log && grep "the mirror stops" 6.log && grep "the mirror differs" 7.log &&
    grep "follows its primary back in time" 9.log && grep "the permissions do not return" 10.log
'

test_done
