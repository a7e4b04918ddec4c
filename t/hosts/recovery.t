#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="A rolled-back host, a lost workstation, and the loss of most or all brokers"
. "${srcdir:-.}/t/hosts/lib.sh"

status_says () {
    dfs-client status >out 2>&1
    grep "$1" out
}
has_directories () {
    test "$(dfs-client ls /new | wc -l)" = 20
}
# is_fenced N: the broker of storeN has stopped, and systemd does not restart it.
is_fenced () {
    root_on "store$1" "systemctl is-failed dfs-broker@b$1 && journalctl -u dfs-broker@b$1 | grep superseded"
}
backup_has () {
    dfs-client stat --json "$1" >stat.json && root_on store2 dfs-cluster recover --look /var/lib/dfs |
        awk -v version="$(json version stat.json)" '$3 >= version' | grep .
}
lose_broker () {
    root_on "$1" "systemctl stop 'dfs-broker@*' && rm -r /var/lib/dfs/data/b?"
}

# Each worker has every chunk, so that all files can be checked with a single host.
test_expect_success 'a follower catches up after its host was rolled back' '
    office_up --encrypt >shared/recovery && dfs-client admin policy set default --replicas 3 --min-replicas 2 &&
    dfs-client admin brokers transfer b2 && writer_start && host_snapshot store3 && host_reboot store3 &&
    writer_progress && host_rollback store3 && wait_until 120 healthy &&
    ws dfs-cluster stop office b1 && writer_progress && ws dfs-cluster start office b1 && writer_check && writer_no_errors
'

test_expect_success 'a follower that receives no log entries makes the health degraded' '
    dfs-client admin brokers transfer b2 && wait_until 60 healthy &&
    root_on store3 "nft add table inet cut && nft add chain inet cut in { type filter hook input priority 0 \; } &&
        nft add rule inet cut in tcp dport 9004 drop" &&
    dfs-client mkdir /unseen && wait_until 60 status_says "b3 is reachable, but makes no progress" && grep ": degraded" out &&
    root_on store3 nft delete table inet cut && wait_until 120 healthy
'

test_expect_success 'fetch rebuilds the administration directory, even while a host is unreachable' '
    ws "openssl req -x509 -newkey ed25519 -nodes -subj /CN=store2 -addext subjectAltName=DNS:store2 -keyout tls.key -out tls.pem &&
        dfs-cluster gateway add --host store2 --certificate tls.pem --key tls.key office && mv office lost" &&
    host_disconnect store3 && ws dfs-cluster fetch office store1 2>err && grep "store3: warning" err && dfs-client ls / &&
    ! ws dfs-client --config lost/cluster.cfg ls / && host_connect store3 && wait_until 120 healthy &&
    ws dfs-cluster fetch office store3 && ws "diff -r -x user-admin\* lost/keys office/keys" &&
    ws dfs-cluster apply --dry-run office >out && cat out && ! grep would out
'

test_expect_success 'fetch reads through a linked directory only with the permissions of dfs' '
    root_on store2 "mkdir -p /etc/private /etc/dfs/clusters && install -m 600 /etc/hostname /etc/private/key &&
        ln -s /etc/private /etc/dfs/clusters/other" &&
    ws dfs-cluster fetch office store1 2>err && grep "cannot read .*/clusters/other/key" err &&
    root_on store2 "test -O /etc/private/key && rm /etc/dfs/clusters/other"
'

test_expect_success 'rescue works from the workstation' '
    ws "rm office/keys/user-admin_secret && dfs-cluster rescue office" && writer_check &&
    root_on store1 "! find /var/lib/dfs/keys ! -user dfs -o -name \*rescue\* | grep ."
'

test_expect_success 'all brokers return from a backup, although a gateway lacks its certificate' '
    writer_stop && dfs-client mkdir /marker && wait_until 60 backup_has /marker && each lose_broker store1 store2 store3 &&
    root_on store2 "systemctl stop dfs-gateway@g1 && mv \$(grep -l \"BEGIN CERT\" /var/lib/dfs/keys/*) /root" &&
    ws dfs-cluster recover --apply office 2>err && grep "g1: warning" err && writer_check &&
    ws dfs-cluster apply office && wait_until 120 healthy
'

test_expect_success 'recover names the step that each reinstalled host lacks, and then readmits both' '
    host_reinstall store2 && host_power_cut store3 && hosts_up_bare store3 &&
    test_expect_code 1 ws dfs-cluster recover --apply office 2>err && cat err && ! grep "dfs-cluster init" err &&
    grep "store2: .*lacks the configuration.*deploy /home/me/office store2" err && grep "store3: .*install the packages" err &&
    host_install store3 && ws dfs-cluster deploy office store2 store3 && ws dfs-cluster recover --apply office &&
    wait_until 180 healthy && writer_check
'

test_expect_success 'recover refuses while a quorum serves on hosts that ssh does not reach' '
    root_on store2 systemctl stop ssh && root_on store3 systemctl stop ssh &&
    test_expect_code 4 ws dfs-cluster recover --apply --from b1 office 2>err && grep "a quorum" err &&
    test_expect_code 1 ws dfs-cluster recover --apply office 2>err && grep "cannot check whether" err
'

# Without b3, every acknowledged change is in the log of b1.
test_expect_success 'the last broker continues with all of its metadata' '
    dfs-client admin brokers transfer b2 && root_on store3 systemctl stop dfs-broker@b3 && writer_start && writer_progress &&
    ws "mkdir mnt && dfs-mount mnt </dev/null >/dev/null 2>&1" &&
    dfs-client mkdir -p /new/{1..20} && each host_power_cut store2 store3 &&
    wait_until 60 status_says ": critical" && ws dfs-cluster recover --apply office && has_directories &&
    ws "test -d mnt/new/20 && mkdir mnt/mounted" &&
    test_expect_code 6 dfs-client put --timeout 10 /bin/bash /refused &&
    dfs-client admin policy set default --min-replicas 1 && writer_progress && writer_check
'

test_expect_success 'lost hosts that boot together form no second cluster' '
    host_snapshot store2 && host_snapshot store3 && writer_start && each host_boot store2 store3 &&
    wait_until 60 is_fenced 2 && wait_until 60 is_fenced 3 && writer_progress && each host_power_cut store2 store3
'

test_expect_success 'new hosts bring the cluster back to three, and the old ones still stop' '
    hosts_up store4 store5 && ws dfs-cluster host replace office store2 store4 &&
    ws dfs-cluster host replace office store3 store5 && wait_until 180 healthy &&
    each host_rollback store2 store3 && wait_until 60 is_fenced 2 && wait_until 60 is_fenced 3 &&
    host_power_cut store1 && writer_progress && writer_check && has_directories
'

test_done
