#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The broker empties a full filter of the change feed, and no change is lost"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
fuse_prereq

change () {
    echo more | dfs-client append - "$1"
}
reported () {
    dfs-client stat --json "$1" >stat.json && grep -x "$(json inode stat.json)" events
}
resets () {
    grep -c all events
}
size_is () {
    test "$(stat -c %s "$1")" = "$2"
}

# A filter is full at 32,768 inodes.
test_expect_success 'a directory has more files than a filter holds' '
    cluster_up c --workers 1 --replicas 1 && mkdir many && (cd many && seq 35000 | xargs touch) &&
    dfs-client put -q -r many /many && rm -r many && echo line >line &&
    for name in seen unseen cached; do dfs-client put line /$name || return 1; done
'

# The filter of the mount is older than that of the watcher, so it is emptied first.
test_expect_success FUSE 'a mount lists them, and caches another file' '
    mkdir m && mount_at m cache=0s && test "$(ls m/many | wc -l)" = 35000 && size_is m/cached 5
'

test_expect_success 'a watcher learns of the files that it has listed or looked up' '
    { "$builddir/t/session/watch_seen" "$DFS_CONFIG" /many /seen >>events 2>&1 & watcher=$!; } &&
    wait_until 120 grep all events && change /many/1 && change /seen && wait_until 60 reported /seen &&
    { reported /many/1 || test "$(resets)" = 2; }
'

test_expect_success 'after a minute, the next change empties the filter' '
    emptied () { change /unseen && wait_at_most 2 eval "test \$(resets) = 2"; } && wait_until 600 emptied
'

test_expect_success 'the watcher then learns only of the file that it has looked up again' '
    : >events && change /many/2 && change /seen && wait_until 60 reported /seen && ! reported /many/2 &&
    test "$(resets)" = 0 && end_job $watcher
'

test_expect_success FUSE 'the mount still sees every change' '
    for size in 10 15; do change /cached && wait_until 60 size_is m/cached $size || return 1; done &&
    test -e m/many/3 && dfs-client rm /many/3 && wait_until 60 test ! -e m/many/3 && umount m
'

test_expect_success 'the cluster stops cleanly' '
    cluster_down c
'

test_done
