#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A small write through the mount costs one disk flush for each log entry, and one on each replica unless it is carried"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/carried.sh"
fuse_prereq
mounts_prereq

flushes () {
    awk '{ print $16 }' "/sys/block/$(mounts_device "$1")/stat"
}
# costs WORKER BROKER COMMAND…: the command needs so many flushes of each disk. The limit allows 20 more,
# and 3 in each second for the commits of the databases and of the file system. A fault adds at least 200.
costs () {
    worker_min=$1 broker_min=$2 && shift 2 &&
    worker=$(flushes data) && broker=$(flushes metadata) && begun=$(date +%s) && "$@" &&
    worker=$(($(flushes data) - worker)) && broker=$(($(flushes metadata) - broker)) &&
    extra=$((20 + 3 * ($(date +%s) - begun + 1) + $(slack 100))) && echo "worker: $worker, broker: $broker, extra: $extra" &&
    test $worker -ge $worker_min && test $worker -le $((worker_min + extra)) &&
    test $broker -ge $broker_min && test $broker -le $((broker_min + extra))
}

test_expect_success FUSE,MOUNTS 'a broker and a worker have a disk each' '
    truncate -s 1G data.img metadata.img &&
    mounts_loop "$PWD/data.img" "$PWD/data" -E lazy_itable_init=0 &&
    mounts_loop "$PWD/metadata.img" "$PWD/metadata" -E lazy_itable_init=0 &&
    cluster_make c --workers 1 --replicas 1 && slow_heartbeats && carry_delay 1h && mv c/data/w1 data && mv c/data/b1 metadata &&
    sed -i "s|data = data/w|data = ../data/w|; s|data = data/b|data = ../metadata/b|" c/cluster.cfg &&
    dfs-cluster start c && mount_key && mkdir mnt && mount_at mnt
'

test_expect_success FUSE,MOUNTS 'carried chunks cost no flush beyond those of their log entries' '
    random_file carried $((200 * 8192)) 3 && costs 0 200 dd if=carried of=mnt/carried bs=8k oflag=sync &&
    mkdir small && random_file content $((200 * 8192)) 4 && split -b 8k content small/ && tar cf small.tar small &&
    costs 0 400 tar xf small.tar -C mnt
'

offload_and_stop_carrying () {
    sed -i "s/carry-delay = .*/carry-budget = 0/" c/cluster.cfg && dfs-cluster restart c b1 && offloaded
}
# The size of a batch depends on timing. Without batches, each of the 400 chunks takes a flush.
test_expect_success FUSE,MOUNTS 'they share their flushes on the worker' '
    before=$(flushes data) && offload_and_stop_carrying && test $(($(flushes data) - before)) -lt $((100 + $(slack 200))) &&
    cmp carried mnt/carried && diff -r small mnt/small
'

test_expect_success FUSE,MOUNTS 'without carrying, a synced append costs one flush on each disk' '
    random_file log $((200 * 8192)) 1 &&
    costs 200 200 dd if=log of=mnt/log bs=8k oflag=sync && cmp log mnt/log
'

test_expect_success FUSE,MOUNTS 'a small file costs one flush for its data, and two for its metadata' '
    mkdir tree && random_file content $((200 * 8192)) 2 && split -b 8k content tree/ && tar cf tree.tar tree &&
    costs 200 400 tar xf tree.tar -C mnt && diff -r tree mnt/tree
'

test_expect_success FUSE,MOUNTS 'it stops cleanly' 'umount mnt && cluster_down c && mounts_down'

test_done
