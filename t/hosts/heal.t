#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="Nodes that systemd runs recover from faults of their disks without a command"
. "${srcdir:-.}/t/hosts/lib.sh"

data=/var/lib/dfs/data

# Makes b1 the leader. It forgets earlier damage, because repeated damage raises a condition.
prepare () {
    root_on store1 "rm -f $data/*/last-damage" && wait_until 60 leads_when_asked b1 && writer_progress && since=$EPOCHSECONDS
}
# journalctl cannot expand a pattern of units if a power cut has torn one of its files.
logged () { # HOST PATTERN
    root_on "$1" journalctl -o cat --since "@$since" -t dfs-broker -t dfs-worker | grep "$2"
}
recovers () {
    wait_until 120 healthy && writer_progress && writer_check && writer_no_errors
}
heals () {
    wait_until 120 logged store1 " installed " && recovers
}
# Flips one bit in every stored copy of the name.
flip_name () {
    root_on store1 perl -e 'open my $h, "+<:raw", $ARGV[0] or die; local $/; my $d = <$h>; my $n = 0;
        while ($d =~ /unmistakable/g) { sysseek $h, $-[0], 0; syswrite $h, "t"; $n++ } exit !$n' $data/b1/namespace/data.mdb
}
# while_frozen CODE: runs the code while the data disk of store1 is frozen.
while_frozen () {
    local status
    root_on store1 "mountpoint $data && fsfreeze -f $data" || return
    eval "$1"
    status=$?
    root_on store1 fsfreeze -u $data && return $status
}

test_expect_success 'a client writes to a cluster on three hosts' '
    hosts_up workstation store1 store2 store3 && host_add_disk store1 $data && office_create &&
    dfs-client mkdir -p /dir/unmistakable && writer_start
'

test_expect_success 'a leader with a flipped bit fetches a copy' '
    prepare && wait_until 60 flip_name && dfs-client ls /dir | grep unmistakable && heals
'

test_expect_success 'a leader whose database is truncated fetches a copy' '
    prepare && root_on store1 truncate -s 8192 $data/b1/namespace/data.mdb && heals
'

test_expect_success 'a broker whose log was deleted can lead again' '
    prepare && root_on store1 "systemctl stop dfs-broker@b1 && rm $data/b1/journal/*.wal && systemctl start dfs-broker@b1" &&
    wait_until 60 leads_when_asked b1 && recovers
'

test_expect_success 'a worker rebuilds its truncated index' '
    prepare && root_on store1 truncate -c -s 8192 $data/w1/index/data.mdb && wait_until 120 logged store1 index_rebuild && recovers
'

test_expect_success 'clients continue while the disk of the leader hangs for longer than the watchdog interval' '
    prepare && while_frozen "wait_until 120 eval \"writer_progress && ((EPOCHSECONDS > since + 45))\" && ! healthy" && recovers
'

test_expect_success 'a host that was rolled back gets its replicas again, so another host may then fail' '
    host_snapshot store2 && for _ in 1 2 3 4 5; do writer_progress || return 1; done && host_rollback store2 && recovers &&
    host_power_cut store3 && writer_check && host_boot store3 && recovers
'

test_expect_success 'the cluster starts after a power cut of all hosts, and reports no damage' '
    prepare && each host_power_cut store1 store2 store3 && each host_boot store1 store2 store3 && writer_start && recovers &&
    for host in store1 store2 store3; do logged $host " ready " && ! logged $host namespace_set_aside || return 1; done
'

test_done
