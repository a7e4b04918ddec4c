#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A monitored, idle cluster sends no request to the disks of its workers, so they can spin down"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
mounts_prereq

# Prints the completed reads, writes, discards and flushes of the workers' disk.
requests () {
    awk '{ print $1, $5, $12, $16 }' "/sys/block/$device/stat"
}
is_used () {
    dfs-client status --check
    test "$(requests)" != "$before"
}
# The period covers two polls of the metadata backup. With strictatime and a commit every second, a
# cached read or a write to a mapped file also causes a request.
stays_idle () {
    sync -f disk && before=$(requests) && ! wait_at_most "${IDLE_SECONDS:-25}" is_used
}

test_expect_success MOUNTS 'three workers keep chunks and a metadata backup on one disk' '
    truncate -s 1G img && mounts_loop "$PWD/img" "$PWD/disk" -E lazy_itable_init=0 &&
    mount -o remount,strictatime,commit=1 disk && device=$(mounts_device disk) &&
    cluster_make c --brokers 3 --workers 3 --gateways 1 --encrypt && patient && mv c/data/w? disk &&
    sed -i "s|data = data/w|data = ../disk/w|" c/cluster.cfg && dfs-cluster start c &&
    before=$(requests) && random_file file 1500000 1 && dfs-client put file /file && is_used &&
    wait_until 60 eval "ls disk/*/names"
'

test_expect_success MOUNTS 'the disk comes to rest' 'wait_until 60 stays_idle'

test_expect_success MOUNTS 'it stops cleanly' 'cluster_down c && mounts_down'

test_done
