#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="A cluster on one machine grows to three hosts that start at boot"
. "${srcdir:-.}/t/hosts/lib.sh"
. "$srcdir/t/hosts/lib/membership.sh"

# The workstation is the first server, and has the workers that match PATTERN.
on_two_hosts () { # PATH PATTERN
    dfs-client explain "$1" >rows &&
        awk -v own="$2" '$1 ~ /^[0-9]+$/ && $6 == "up" { n[$1]++; other[$1] += $5 !~ own; rows++ }
            END { for (chunk in n) if (n[chunk] < 2 || !other[chunk]) exit 1; exit rows < 60 }' rows
}

test_expect_success 'a cluster on 127.0.0.1 has a mount and a joined client, and refuses other hosts' '
    hosts_up workstation store2 store3 && ws dfs-cluster init office --gateways 1 --chunk-size 64KiB &&
    ws dfs-cluster start office && use_cluster /home/me/office && random_file shared/old 2000000 1 &&
    dfs-client put /shared/old / && ws "\$(dfs-client admin user add --admin joined) --config joined/cluster.cfg" &&
    ws "mkdir mnt && dfs-mount --config joined/cluster.cfg mnt </dev/null >/dev/null 2>&1" && writer_start &&
    ! ws dfs-cluster add-worker --host store2 office w4 2>err && grep -e --this-host err &&
    test_expect_code 2 ws dfs-cluster host add --this-host store2 office store3 && ! ws grep store office/cluster.cfg
'

test_expect_success 'one command grows it, although it is killed' '
    killed_after "stopped" host add --this-host workstation office store2 store3 &&
    ws dfs-cluster host add --this-host workstation office store2 store3 && voters_are b1 b2 b3 &&
    units_are workstation broker@b1 gateway@g1 worker@w1 worker@w2 worker@w3 && units_are store3 broker@b3 worker@w5 &&
    wait_until 120 on_two_hosts /old "w[123]"
'

# Writes fail while the only broker restarts, so errors count from here on.
test_expect_success 'the existing clients follow a leader on another host' '
    writer_start &&
    wait_until 60 leads_when_asked b2 && ws "cmp mnt/old /shared/old && cp /shared/old mnt/copy && fusermount3 -u mnt" &&
    dfs-client cat --config joined/cluster.cfg /copy | cmp - shared/old && writer_progress
'

test_expect_success 'a worker with a misleading location shares the failure domain of its host' '
    ws dfs-cluster add-worker --host workstation --location elsewhere/w6 office w6 &&
    random_file shared/new 4000000 2 && wait_until 60 healthy && dfs-client put /shared/new / &&
    wait_until 60 on_two_hosts /new "w[1236]"
'

test_expect_success 'the cluster returns after a power cut with all files' '
    writer_stop && writer_no_errors && each host_power_cut workstation store2 store3 &&
    each host_boot workstation store2 store3 && wait_until 120 healthy && writer_check
'

test_expect_success 'a cluster of one host under systemd grows with two commands' '
    each host_power_cut workstation store2 store3 && hosts_up workstation store2 store3 && rm -r shared/writer &&
    ws dfs-cluster init office --hosts workstation --chunk-size 64KiB && ws dfs-cluster apply office &&
    use_cluster /home/me/office && dfs-client put /shared/old / && writer_start &&
    ws dfs-cluster host add office store2 store3 2>err && grep "policy set default --replicas 2" err &&
    dfs-client admin policy set default --replicas 2 && wait_until 120 on_two_hosts /old w1 && voters_are b1 b2 b3 &&
    writer_check && writer_no_errors
'

test_done
