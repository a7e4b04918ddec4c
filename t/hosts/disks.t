#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="Dead, unmounted and removed disks under systemd"
. "${srcdir:-.}/t/hosts/lib.sh"
skip_all_without mkfs.xfs

dfs-cluster () {
    ws dfs-cluster "$@"
}
# refused TEXT ARGUMENT…: dfs-cluster fails with that text.
refused () {
    ! dfs-cluster "${@:2}" 2>err && cat err && grep -q "$1" err
}
# sandboxed UNIT COMMAND: runs a command as dfs, with the mounts of a unit on store1.
sandboxed () {
    root_on store1 "nsenter -m -t \$(systemctl show -P MainPID dfs-$1) setpriv --reuid=dfs $2"
}
reads_back () {
    ws "dfs-client cat /file | cmp - file"
}

test_expect_success 'a worker has three disks, of which one has XFS' '
    hosts_up workstation store1 store2 && host_add_disk store1 /srv/a && host_add_disk store1 /srv/b &&
    HOSTS_DISK_TYPE=xfs host_add_disk store1 /srv/x 1G &&
    dfs-cluster init office --hosts store1 --replicas 1 --gateways 1 --chunk-size 64KiB --disks "/srv/a,/srv/b/5% \$x,/srv/x" &&
    dfs-cluster apply office && use_cluster /home/me/office && wait_until 60 healthy
'

test_expect_success 'the worker and the gateway start in their sandboxes after XFS has shut down' '
    root_on store1 perl -e "open D, q(/srv/x) or die; ioctl D, 0x8004587d, \$f = pack q(L), 2 or die" &&
    test_must_fail root_on store1 stat /srv/x/w1 && root_on store1 systemctl reload dfs-worker@w1 dfs-gateway@g1 &&
    root_on store1 systemctl restart dfs-worker@w1 dfs-gateway@g1 &&
    wait_until 60 status_says "DISK_FAILING.*/srv/x" && ws "head -c 2M /dev/urandom >file && dfs-client put file /" &&
    root_on store1 install -d -o dfs /srv/a/other && sandboxed worker@w1 "test -w /srv/a/w1 -a ! -w /srv/a/other" &&
    sandboxed gateway@g1 "test -e /srv/a/other -a ! -e /srv/a/w1/dfs-mark"
'

test_expect_success 'the commands work on that host' '
    dfs-cluster restart office w1 && dfs-cluster deploy office && dfs-cluster stop office w1 &&
    dfs-cluster apply office 2>err && grep "warning.*/srv/x" err && reads_back
'

test_expect_success 'replace waits until the new disk is mounted' '
    dfs-cluster stop office w1 && root_on store1 "umount /srv/x && sed -i /srv.x/d /etc/fstab" &&
    refused "system disk" replace --apply --force office w1 && root_on store1 test ! -e /srv/x/w1 &&
    host_add_disk store1 /srv/x && dfs-cluster replace --apply --force office w1 && wait_until 60 healthy
'

test_expect_success 'an edit that drops a disk does not reach the host, but disk remove works' '
    ws "cp office/cluster.cfg saved && sed -i \"s|/srv/a/w1, ||\" office/cluster.cfg" &&
    refused "disk remove" deploy office && refused "disk remove" apply --skip-checks office &&
    root_on store1 grep /srv/a /etc/dfs/cluster.cfg && ws cp saved office/cluster.cfg &&
    dfs-cluster disk remove --apply office w1 /srv/a/w1 && root_on store1 umount /srv/a && reads_back && wait_until 60 healthy
'

test_expect_success 'host replace refuses a successor without the disks, and changes nothing' '
    ws cp office/cluster.cfg saved && refused "/srv/x/w. would be on the system disk" host replace office store1 store2 &&
    ws cmp saved office/cluster.cfg && root_on store2 test ! -e /srv/x
'

test_expect_success 'a new host needs the same disks, unless the system disk is deliberate' '
    host_add_disk store2 /srv/b && refused "/srv/x/w2 would be on the system disk" host add --no-broker office store2 &&
    dfs-cluster host add --dry-run --data /srv/x/w2 office store2 && host_add_disk store2 /srv/x &&
    dfs-cluster host add --no-broker office store2 >out && grep "data in /srv/x/w2" out && root_on store2 test -e /srv/x/w2/dfs-mark
'

test_done
