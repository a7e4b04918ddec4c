#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="A cluster returns without any command after reboots, power cuts and late resources"
. "${srcdir:-.}/t/hosts/lib.sh"

servers="store1 store2 store3"
recovered () {
    wait_until 60 healthy && for n in 1 2 3; do
        wait_until 60 worker_is w$n up || return
    done && writer_progress && writer_check
}
unit_started () { # HOST UNIT
    test "$(on "$1" systemctl show --value -p ExecMainStartTimestampMonotonic "$2")" -gt 0
}

test_expect_success 'a new cluster survives a power cut of all servers' '
    hosts_up workstation $servers && host_add_disk store3 /var/lib/dfs/data && office_create && writer_start &&
    each host_power_cut $servers && each host_boot $servers && recovered
'

test_expect_success 'all servers reboot, and DNS returns after the nodes have started' '
    each host_power_off $servers && dns_silence 1 && dns_silence 2 && each host_boot $servers &&
    for n in 1 2 3; do
        wait_until 30 unit_started store$n dfs-worker@w$n || return 1
    done &&
    test_must_fail on store1 "RES_OPTIONS=attempts:1 getent ahostsv4 store2." &&
    dns_restore 1 && dns_restore 2 && recovered
'

test_expect_success 'a server gets its address after its nodes have started' '
    root_on store2 systemctl mask systemd-networkd{,.socket,-wait-online} &&
    host_power_off store2 && host_power_on store2 && wait_until 30 unit_started store2 dfs-worker@w2 &&
    writer_progress && test -z "$(on store2 ip -4 address show host0)" &&
    root_on store2 "systemctl unmask systemd-networkd{,.socket,-wait-online} && systemctl start systemd-networkd" &&
    recovered
'

# By default, systemd gives up after five starts.
test_expect_success 'nodes wait for a late data disk, and write nothing to its mount point' '
    root_on store3 "mv /etc/fstab /etc/fstab.late" && host_reboot store3 &&
    wait_until 30 on store3 "test \$(systemctl show --value -p NRestarts dfs-worker@w3) -gt 5" &&
    root_on store3 "test -z \"\$(ls -A /var/lib/dfs/data)\" && mv /etc/fstab.late /etc/fstab && mount /var/lib/dfs/data" &&
    recovered
'

test_done
