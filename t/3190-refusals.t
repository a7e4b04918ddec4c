#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="What a kernel refuses for a while (reads, space under a quota) condemns no chunk and no disk"
. "${srcdir:-.}/t/lib/cluster.sh"
BADDISK=/data/ BADDISK_SAYS=$PWD/says
export BADDISK BADDISK_SAYS

start () {
    LD_PRELOAD=$builddir/t/lib/baddisk.so dfs-cluster start "$PWD/c" "$@"
}
# The first files are small: many share a volume with their records.
put_some () {
    for i in "$@"; do
        random_file f$i $((i * i * i * 5000)) $i && dfs-client put f$i /f$i && echo $i >>there || return 1
    done
}
all_there () {
    for i in $(cat there); do rm -f back && dfs-client get /f$i back && cmp f$i back || return 1; done
}
worker_says () {
    dfs-client status --json >status.json && test "$(json workers.0.condition status.json)" = "$1"
}

test_expect_success 'a cluster with one copy of all, on a disk that does what it is told' '
    cluster_make c --workers 1 --replicas 1 --chunk-size 1MiB --inline-max 0 && patient && start && put_some 1 2 3 4 5 6 7 8 && all_there &&
    dfs-cluster stop "$PWD/c" && start && wait_until 30 worker_is w1 up
'

# What is asked for again and again would be condemned again and again.
test_expect_success 'nothing of the disk can be read for a while: all is there afterwards, and nothing was condemned' '
    echo read EIO >says && for i in $(cat there); do
        test_must_fail dfs-client get --timeout 2 /f$i back || return 1
    done && rm says && all_there && all_verified && wait_until 30 worker_says ok
'

no_space () {
    test_expect_code 1 dfs-client put --timeout 10 more /more 2>err && grep "no space left" err
}
test_expect_success 'a quota is met: no space left, for who writes; the worker is full, and takes chunks when there is room' '
    echo grow EDQUOT >says && random_file more 30000000 more && wait_until 30 no_space && cat err && wait_until 30 worker_says full && all_there &&
    dfs-cluster stop "$PWD/c" && start && wait_until 30 worker_is w1 up && all_there &&
    rm says && wait_until 30 worker_says ok && dfs-client put more /more && dfs-client get /more back && cmp more back && all_there
'

test_expect_success 'the list of volumes cannot be read to its end: none is taken for a free one, and written over' '
    dfs-cluster stop "$PWD/c" && echo list EIO >says && { (BADDISK=/volumes && start --wait 5); random_file over 9000000 over; } &&
    { dfs-client put --timeout 3 over /over; dfs-cluster stop "$PWD/c"; } &&
    grep "read the directory: Input/output error" c/logs/w1.log && rm says && start &&
    wait_until 30 worker_is w1 up && all_there && all_verified
'

test_expect_success 'it stops cleanly' 'cluster_down c'

test_done
