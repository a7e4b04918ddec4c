#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Clients continue while the file system of a broker is frozen"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
mounts_prereq
fuse_prereq
skip_all_without MOUNTS,fsfreeze

disks="c/data/b1 c/data/b3 c/logs c/run"

own_disk () { # DIRECTORY
    mkdir -p "$1" && mv "$1" kept && truncate -s 256M "${1##*/}.img" && mounts_loop "$PWD/${1##*/}.img" "$PWD/$1" &&
        cp -a kept/. "$1" && rm -r kept
}
# freeze BROKER: freezes its data, and the log, pid and ready files of all nodes.
freeze () {
    for disk in "c/data/$1" c/logs c/run; do
        mountpoint -q "$disk" && fsfreeze -f "$disk" || return 1
    done
}
thaw () {
    for disk in $disks; do
        ! mountpoint -q "$disk" || fsfreeze -u "$disk" 2>/dev/null || :
    done
}
case_failed () {
    thaw
}
# These run in reverse order. The nodes are found by the files in c/run.
cleanup mounts_down
cleanup cluster_kill_all
cleanup thaw
# The guard thaws the disks even if this shell is killed.
mkfifo alive
tail --pid=$$ -f /dev/null >alive &
alive=$!
(trap '' HUP INT TERM && cat alive && thaw) &
guard=$!

# all_write NAME: a command, the gateway and the mount write and read in parallel.
all_write () {
    random_file file 200000 "$test_count" || return 1
    { dfs-client put file "/bucket/$1" && dfs-client cat "/bucket/$1" | cmp - file; } &
    by_command=$!
    { s3_curl -T file "$s3/bucket/$1.s3" && s3_curl "$s3/bucket/$1.s3" | cmp - file; } &
    by_gateway=$!
    { ! test_have_prereq FUSE || { cp file "mnt/$1" && dfs-client cat "/$1" | cmp - file; }; } &&
        wait $by_command && wait $by_gateway
}
is_blamed () { # BROKER
    status_says "BROKER_DISK_FAULT.* $1" && ! grep -E "BROKER_DOWN|NO_QUORUM" status && broker_is "$1" follower
}
recovers () {
    thaw && wait_until 60 health_is ok
}

test_expect_success 'the first and the last of three brokers have their own file systems' '
    cluster_make c --brokers 3 --workers 2 --gateways 1 && patient &&
    for disk in $disks; do own_disk $disk || return 1; done &&
    WATCHDOG_USEC=4000000 dfs-cluster start c && wait_until 60 health_is ok && s3_restricted_key all &&
    dfs-client mkdir /bucket && mkdir mnt && { ! test_have_prereq FUSE || mount_at mnt; } &&
    wait_until 60 leads_when_asked b1 && all_write before
'

test_expect_success 'the first broker leads and freezes: writes in flight complete' '
    freeze b1 && all_write first
'

test_expect_success 'the status names its disk, and new clients pass it' '
    wait_until 60 is_blamed b1 &&
    wait_until 60 status_says "BROKER_STALLED.* b1" && all_write later && dfs-client ls --stale /bucket | grep before
'

test_expect_success 'after the thaw it can lead again' '
    recovers && wait_until 60 leads_when_asked b1 && dfs-client cat /bucket/later | cmp - file &&
    wait_until 60 leads_when_asked b3
'

test_expect_success 'the last broker leads and freezes: a listing completes although no client writes' '
    freeze b3 && dfs-client ls /bucket | grep later
'

test_expect_success 'writes continue, and the broker recovers' '
    all_write last && wait_until 60 is_blamed b3 && recovers && wait_until 60 leads_when_asked b2
'

test_expect_success 'a follower freezes: a read that it has accepted completes' '
    freeze b1 && dfs-client ls --stale /bucket | grep later
'

test_expect_success 'an election succeeds although the follower cannot save its vote' '
    wait_until 60 leads_when_asked b3 && all_write follower && wait_until 60 is_blamed b1 && recovers &&
    wait_until 60 grep "leader_heard.* peer=b[23]" c/logs/b1.log
'

test_expect_success 'all data is intact, and the brokers agree' '
    all_verified && { ! test_have_prereq FUSE || umount mnt; } && cluster_down c && files_lack hash_differs c/logs
'

end_job $alive
wait $guard
test_done
