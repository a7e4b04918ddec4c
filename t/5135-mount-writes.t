#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A mount stores each accepted write in time, and one file's failure harms no other (see t/mount/writes.py)"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
fuse_prereq
skip_all_without FUSE,python3

check () {
    python3 -BS "$srcdir/t/mount/writes.py" "$@"
}
node_pid () {
    sed -n "s/^pid //p" "c/run/$1.ready"
}
# writes DESCRIPTION CASE [ARGUMENT…]
writes () {
    test_expect_success "$1" "check $2 ${3-}"
}

test_expect_success 'a cluster has five mounts, one of them with a write buffer of 1 MiB' '
    cluster_up c --brokers 1 --workers 1 --replicas 1 && mount_key && mkdir a b idle small team && mount_at a cache=300ms &&
    mount_at b cache=300ms && mount_at idle && (export DFS_TEST_WRITE_BUFFER=1048576 && mount_at small) &&
    mkdir a/team && dfs-client key add member --dir /team && dfs-mount -u member /team "$PWD/team" &&
    { check time_limit >time_limit.log 2>&1 & } && time_limit=$!
'
writes 'a full buffer publishes neither a refused save nor a small unfinished one' pressure_keeps_saves
writes 'a file that cannot be committed gives up the buffer, and only its writers fail' pressure_discards_one_file
writes 'a removed file that has lost its data cannot be read back' lost_scratch_file
writes 'without the write permission, the open fails and not the close' readers_cannot_open_to_write
writes 'cp copies the changes of a mapping that lie in holes' mapped_holes
writes 'a refused save keeps the document with O_DIRECT, O_APPEND and fallocate' refused_saves
writes 'a refused direct append cuts off no append of another machine' refused_direct_append
writes 'ftruncate rolls back a failed append' rolled_back_append
writes 'ftruncate rolls back a failed write after fcntl has cleared O_APPEND' rolled_back_write
writes 'the rollback of an append cuts off no append of another machine' rollback_among_appenders
writes 'the lines of two machines stay intact, and followers miss none' concurrent_appends
writes 'cached followers see exactly the lines of several local processes' local_appends
test_expect_success FIO_URING 'io_uring reads a log next to its appender, and never gets repeated bytes' 'check io_uring_reads'
writes 'an open next to a busy appender sees the appends and the mode of another machine' busy_appenders
writes 'no commit ends inside a large append' large_appends
writes 'a reader does not pass the place of the appends of another machine' reader_order
writes 'a descriptor with O_APPEND can be read, mapped, synchronous and switched' append_descriptors
writes 'munmap stores a mapping that has outlived its descriptor' unmapped '$(node_pid w1)'
writes 'the pages of such a mapping share their commits' scattered_pages '$(node_pid b1)'
writes 'chmod reaches other machines although the file has buffered writes' attributes
writes 'a restricted key gets ESTALE for a removed file or directory' removed
writes 'the writes of a killed program survive a slow commit' killed '$(node_pid w1)'
writes 'a crash fails only the calls that cannot be repeated' repeated '$(node_pid b1) $(mount_pid a)'

test_expect_success 'no rewrite stays uncommitted, and a refused one is discarded' 'wait_job $time_limit time_limit.log'

test_expect_success 'the cluster stops cleanly' 'umount a b idle small team && cluster_down c'

test_done
