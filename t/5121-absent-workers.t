#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Reads and writes wait for workers that are only absent"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/clocks.sh"
fuse_prereq
skip_all_without FUSE

jobs=
# begin COMMAND…: runs the command in the background. all_succeed waits for these commands.
begin () {
    "$@" &
    jobs="$jobs $!"
}
all_succeed () {
    ended=$jobs jobs=
    for job in $ended; do wait "$job" || return 1; done
}
# begin_writes NAME: writes a small and a large file through the mount, and a stream with the command line.
begin_writes () {
    for kind in small large stream; do
        random_file "$1-$kind" "$(test $kind = small && echo 20000 || echo 1000000)" "$1-$kind" || return 1
    done
    begin cp "$1-small" patient/ && begin cp "$1-large" patient/ &&
        begin sh -c "cat $1-stream | dfs-client put --timeout 600 - /$1-stream"
}
are_stored () { # NAME
    for kind in small large stream; do dfs-client cat "/$1-$kind" | cmp - "$1-$kind" || return 1; done
}
# An upload is refused only after its timeout, so the commands in the background have been refused too.
upload_times_out () {
    wait_until 60 refused_with "not enough workers" dfs-client put --timeout 2 old /refused
}

test_expect_success 'a cluster with two workers and two replicas has four mounts' '
    cluster_make c --workers 2 --replicas 2 --chunk-size 64KiB && silence 1500ms && set_clock 0 b1 w1 w2 && boot b1 && boot w1 w2 &&
    mount_key && mkdir patient hasty && mount_at patient wait=forever && wait_until 30 mount_at hasty wait=2s &&
    mkdir small_patient small_hasty &&
    (export DFS_TEST_WRITE_BUFFER=2097152 && mount_at small_patient wait=forever && mount_at small_hasty wait=4s) &&
    random_file old 500000 old && dfs-client put old /old
'

test_expect_success 'writes wait for a worker that starts after the rest of the cluster' '
    dfs-cluster stop c && begin_writes late && boot b1 && boot w1 && wait_until 60 worker_is w2 dead && upload_times_out &&
    boot w2 && all_succeed && are_stored late
'

test_expect_success 'writes wait for a worker that dies while it receives them' '
    dfs-cluster kill c w2 STOP && begin_writes interrupted && wait_until 60 worker_is w2 dead && dfs-cluster kill c w2 KILL &&
    upload_times_out && boot w2 && all_succeed && are_stored interrupted
'

test_expect_success 'after the timeout, the mount reports an I/O error' '
    dfs-cluster kill c w1 KILL && wait_until 60 worker_is w1 dead && random_file new 500000 new &&
    test_must_fail env LC_ALL=C cp new hasty/ 2>err && grep "Input/output error" err
'

test_expect_success 'too few members fail a write without a wait' '
    dfs-client admin policy create three --replicas 3 --min-replicas 3 && dfs-client mkdir /three &&
    dfs-client admin policy assign three /three &&
    refused_with "not enough workers" timeout 300 dfs-client put --timeout 600 new /three
'

shortage () {
    python3 -BS "$srcdir/t/mount/shortage.py" "$@"
}
test_expect_success python3 'a file that lacks workers harms no other file, and each call waits only once' '
    dfs-client admin policy create one --replicas 1 --min-replicas 1 && dfs-client mkdir /one &&
    dfs-client admin policy assign one /one &&
    { shortage writeback >writeback.log 2>&1 & } && writeback=$! &&
    shortage failed && shortage timeout && shortage waiting && wait_job $writeback writeback.log
'

# The handle of an open file expires after a day.
test_expect_success 'reads and writes wait for 25 hours, with a broker that has lost its location table' '
    exec 7<patient/old && dfs-cluster stop c && rm -r c/data/b1/locations && boot b1 &&
    wait_until 60 worker_is w1 dead && wait_until 60 worker_is w2 dead &&
    begin sh -c "cmp - old <&7" && exec 7<&- && begin_writes absent && upload_times_out &&
    set_clock 90000 b1 w1 w2 && wait_until 60 grep log_time_leaped c/logs/b1.log && upload_times_out &&
    boot w1 w2 && all_succeed && are_stored absent
'

test_expect_success 'the cluster stops cleanly' '
    umount patient hasty small_patient small_hasty && cluster_down c
'

test_done
