#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A mount with close=replicated does not wait for the disks, and hides no loss"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
fuse_prereq
skip_all_without FUSE

start () {
    LD_PRELOAD=$builddir/t/lib/baddisk.so BADDISK=/journal/ BADDISK_SAYS=$PWD/fault BADDISK_NO_URING=1 dfs-cluster start c
}
positions () {
    dfs-client status --json >status
    for broker in 0 1 2; do
        json brokers.$broker.log_index status || echo "unknown $broker"
    done
}
# An entry of the leader itself, such as a state hash, would hold up the early replies.
log_is_quiet () {
    test "$({ positions && sleep 3 && positions; } | sort -u | wc -l)" = 1
}
# No further entry reaches a journal, not even its page cache.
block_journals () {
    wait_until 120 log_is_quiet && echo "write hang" >fault
}
kill_brokers () {
    pids=$(for broker; do cluster_pid c "$broker"; done) && kill -9 $pids &&
        for pid in $pids; do wait_until 60 eval "! kill -0 $pid" || return 1; done
}
case_failed () {
    rm -f fault
}

test_expect_success 'three brokers serve a mount' '
    cluster_make c --brokers 3 --workers 1 --replicas 1 && patient && start && mount_key &&
    mkdir mnt && mount_at mnt close=replicated && mkdir mnt/work mnt/other && sync mnt
'

test_expect_success 'only fsync and other readers of a change wait for the disks' '
    block_journals && mkdir mnt/work/first && test -d mnt/work/first && test "$(ls mnt/work)" = first &&
    { sync mnt/work && test ! -e fault & } && syncer=$! &&
    { dfs-client stat /work/first && test ! -e fault & } && reader=$! &&
    { dfs-client ls /work | grep first && test ! -e fault & } && lister=$! &&
    dfs-client stat /other && sleep 1 && rm fault && wait $syncer && wait $reader && wait $lister
'

test_expect_success 'a change survives the leader, although no broker has written it' '
    victim=$(who_leads) && block_journals && mkdir mnt/work/second && kill_brokers $victim && rm fault && start &&
    sync mnt/work && dfs-client stat /work/second
'

test_expect_success 'with a broker down, the commit comes first' '
    kill_brokers $(who_follows | head -n 1) && echo "write hang" >fault &&
    { mkdir mnt/work/third && test ! -e fault & } && sleep 1 && rm fault && wait $! && start
'

test_expect_success 'after all brokers have lost a change, the mount fails until it is mounted again' '
    block_journals && mkdir mnt/work/lost && kill_brokers b1 b2 b3 && rm fault && start &&
    dfs-client mkdir /other/same-inode && ! sync mnt && ! mkdir mnt/work/lost/stray 2>err && grep "Input/output" err &&
    test -z "$(dfs-client ls /other/same-inode)" &&
    umount mnt && mount_at mnt close=replicated && test "$(ls mnt/work | xargs)" = "first second third"
'

test_expect_success 'the cluster stops cleanly' 'umount mnt && cluster_down c'

test_done
