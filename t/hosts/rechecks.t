#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="Disks, keys and addresses that change after the start, and priorities in the journal"
. "${srcdir:-.}/t/hosts/lib.sh"

add_disks () {
    host_add_disk "$1" /mnt/a && host_add_disk "$1" /mnt/b
}
has_note () {
    dfs-client status | grep "$1"
}

test_expect_success 'a rotation of the master key needs no chown, and survives a reboot' '
    hosts_up workstation store1 store2 store3 && each add_disks store1 store2 store3 &&
    office_create --encrypt --disks /mnt/a,/mnt/b && writer_start &&
    test_expect_code 5 dfs-client admin encryption rotate && ws dfs-cluster deploy office &&
    dfs-client admin encryption rotate && ws dfs-cluster apply office && writer_no_errors &&
    test "$(root_on store2 cat /etc/dfs/keys/master-key)" = "$(ws cat office/keys/master-key)" &&
    each host_reboot store1 store2 store3 && wait_until 60 healthy && writer_check
'

test_expect_success 'unreadable files degrade the health, and apply repairs them' '
    root_on store1 chown root /etc/dfs/keys/master-key && root_on store2 chmod 0 /etc/dfs/cluster.cfg &&
    root_on store3 rm /etc/dfs/keys/worker-w3_secret &&
    wait_until 30 has_note "b1: .*only in memory" &&
    for node in b2 w2 w3; do wait_until 30 has_note "$node: a restart would fail" || return 1; done &&
    health_is degraded && ws dfs-cluster apply office && wait_until 30 healthy
'

test_expect_success 'the journal selects the unchanged lines by priority' '
    root_on store3 journalctl -o cat -t dfs-worker -p warning >lines && grep "^2.*Z error recheck_failed node=w3" lines &&
    ! grep "Z info " lines && root_on store3 journalctl -o cat -t dfs-worker | grep "^2.*Z info ready"
'

test_expect_success 'a worker uses a second disk that is mounted late' '
    writer_start && root_on store2 "sed -i \"/mnt.b/s/nofail/noauto/\" /etc/fstab" && host_reboot store2 &&
    wait_until 60 has_note "w2: /mnt/b" && root_on store2 mount /mnt/b && wait_until 60 healthy && writer_check
'

test_expect_success 'a worker releases a disk that the host has unmounted, and uses it when it is back' '
    root_on store2 umount -l /mnt/b && wait_until 30 has_note "DISK_MISSING.*w2: /mnt/b" &&
    root_on store2 journalctl -t dfs-worker | grep "the host has unmounted" &&
    root_on store2 mount /mnt/b && wait_until 60 healthy && writer_check
'

test_expect_success 'a worker notices that the content of a disk was deleted' '
    root_on store3 "find /mnt/b -type f -delete" && wait_until 30 has_note "DISK_MISSING.*w3: \(.*deleted.*/mnt/b\|.*/mnt/b.*deleted\)" &&
    writer_progress && writer_check && writer_no_errors
'

test_expect_success 'a worker starts when its bind address appears' '
    address=$(host_address store1) &&
    root_on store1 "sed -i \"/^ *w1\$/a\\        bind = $address\" /etc/dfs/cluster.cfg &&
        systemctl stop systemd-networkd{.socket,} dfs-worker@w1 && ip -4 address flush host0" &&
    test_must_fail root_on store1 systemctl start --job-mode=ignore-dependencies dfs-worker@w1 &&
    wait_until 30 root_on store1 "journalctl -p err -t dfs-worker | grep \"cannot bind\"" &&
    root_on store1 systemctl restart systemd-networkd && wait_until 60 worker_is w1 up && writer_check
'

test_done
