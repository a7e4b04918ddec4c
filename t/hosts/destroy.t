#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="A host accepts a new cluster after the old one was destroyed or deleted"
. "${srcdir:-.}/t/hosts/lib.sh"

create () { # NAME
    on store1 "dfs-cluster init $1 --hosts store1 --disks /srv/disk && dfs-cluster apply $1"
}
is_clear () {
    root_on store1 'find /etc/systemd/system /etc/dfs* -name "dfs*"; find /var/lib/dfs /srv/disk -mindepth 1
        systemctl list-units --no-legend "dfs*.service"; true' >left && cat left && test ! -s left
}

test_expect_success 'the refusal of a second cluster names the command that removes the first' '
    hosts_up store1 && create first && on store1 dfs-cluster gateway add --plain first &&
    on store1 dfs-cluster init other --hosts store1 &&
    test_must_fail on store1 dfs-cluster apply other 2>err && cat err && grep -q "destroy --here /var/lib/dfs" err
'

test_expect_success 'a deployment follows links only with the permissions of dfs' '
    root_on store1 "echo private >/etc/private && chmod 600 /etc/private && ln -sf /etc/private /etc/dfs/keys/worker-w1" &&
    test_must_fail on store1 dfs-cluster deploy --force first 2>err && grep "Permission denied" err &&
    root_on store1 "grep -x private /etc/private && test -O /etc/private && rm /etc/dfs/keys/worker-w1" &&
    root_on store1 "chown -R root /etc/dfs/keys" && on store1 dfs-cluster deploy first
'

test_expect_success 'the host remembers a missing disk after --force' '
    on store1 dfs-cluster stop first && root_on store1 mv /srv/disk/w1 /srv/disk/away &&
    test_must_fail on store1 dfs-cluster destroy --force --confirm first first && root_on store1 test ! -e /etc/dfs/keys &&
    test_must_fail on store1 dfs-cluster destroy --confirm first first 2>err && grep "w1 had data" err &&
    root_on store1 mv /srv/disk/away /srv/disk/w1
'

test_expect_success 'destroy removes the units, the data, the configuration and the keys' '
    on store1 dfs-cluster destroy --confirm first first && is_clear && on store1 dfs-cluster destroy --confirm first first &&
    root_on store1 journalctl -q -g cluster_destroy
'

test_expect_success 'the units stay down after the service directory was deleted' '
    create second && on store1 dfs-cluster stop second && root_on store1 rm -r /var/lib/dfs && host_reboot store1 &&
    root_on store1 "systemctl start dfs-worker@w1 && test \$(systemctl show -P NRestarts dfs-worker@w1) = 0" &&
    test_must_fail on store1 dfs-cluster apply other 2>err && cat err && grep -q "missing directory.*destroy --here" err
'

test_expect_success 'the advised command clears that host' '
    test_must_fail on store1 dfs-cluster destroy --confirm second second &&
    on store1 "$(grep -om 1 "sudo dfs-cluster destroy --here [a-z/]*" err) --confirm unknown" &&
    on store1 dfs-cluster destroy --confirm second second && is_clear && on store1 dfs-cluster apply other &&
    on store1 sudo dfs-cluster destroy --here --confirm other /var/lib/dfs && is_clear
'

test_done
