#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="files that programs write in place, on a real cluster"
. "${srcdir:-.}/t/lib/cluster.sh"

files=$builddir/t/lib/files

test_expect_success 'a cluster with a copy to spare' '
    cluster_make c --brokers 3 --workers 3 --replicas 2 --chunk-size 256KiB && silence 10s && dfs-cluster start c
'

test_expect_success 'names, attributes and files without a name are as in a file system' '
    "$files" names /names
'

test_expect_success 'files at random are what plain arrays are' '
    "$files" /r 1 400 && dfs-client get /r0 got &&
    dfs-client cp /r0 /copy && dfs-client get /copy copy && cmp got copy
'

extents=30000
test -z "${DFS_LONG-}" || extents=1000000
test_expect_success "a file of $extents extents takes a write in its middle as any other" '
    "$files" many /many $extents >out && cat out && dfs-client rm /many
'

is_stopped () { # PID
    grep -q "^State:.T" "/proc/$1/status"
}
case_failed () {
    kill -KILL $writer
}
test_expect_success 'a lock of a program that was stopped goes to the next, and what it wrote under it does not' '
    { "$files" frozen /locked >frozen.log 2>&1 & writer=$!; } && wait_until 30 is_stopped $writer &&
    "$files" awake /locked && kill -CONT $writer && { wait $writer || { cat frozen.log; false; }; } &&
    dfs-client get /locked - >locked && cat locked && test "$(cat locked)" = "awake thawed"
'

test_expect_success 'so they are when a worker dies and another broker leads' '
    { "$files" /s 2 400 >log 2>&1 & writer=$!; } &&
    wait_until 30 dfs-client stat /s2 && dfs-cluster kill "$PWD/c" w2 KILL &&
    old=$(who_leads) && dfs-cluster kill "$PWD/c" "$old" KILL &&
    { wait $writer || { cat log; false; }; } && dfs-cluster start "$PWD/c" >/dev/null
'

test_expect_success 'every copy is whole' '
    wait_until 60 health_is ok && all_verified && cluster_down c
'

test_done
