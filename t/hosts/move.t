#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="apply moves plain processes to systemd, and works from one of the servers"
. "${srcdir:-.}/t/hosts/lib.sh"

owners () {
    for host; do on "$host" ps -o user= -C dfs-broker,dfs-worker; done | xargs
}

test_expect_success 'an account without sudo gets plain processes and a warning' '
    hosts_up workstation store1 store2 &&
    for host in workstation store1 store2; do
        root_on $host "echo \"me ALL=(ALL) PASSWD: ALL\" >/etc/sudoers.d/zz" || return 1
    done &&
    ws dfs-cluster init "my office" --hosts workstation,store1,store2 --encrypt && ws dfs-cluster deploy "my office" 2>err &&
    grep "store1 will not start at boot" err && ws dfs-cluster start "my office" && use_cluster "my\ office" &&
    test "$(owners workstation store1 store2)" = "me me me me me me" && writer_start && writer_progress
'

test_expect_success 'no node stops if the data does not fit into the service directory' '
    for host in workstation store1 store2; do root_on $host rm /etc/sudoers.d/zz || return 1; done &&
    root_on store2 "mkdir -p /var/lib/dfs && mount -t tmpfs -o size=64k none /var/lib/dfs" &&
    test_must_fail ws dfs-cluster apply "my office" 2>err && cat err && grep "store2: /var/lib/dfs has no space" err &&
    root_on store2 umount /var/lib/dfs && test "$(owners workstation store1 store2)" = "me me me me me me"
'

test_expect_success 'a data directory with an absolute path is not moved away from that path' '
    ws "sed -i.saved \"s|data/w2|/home/me/my office/&|\" my*/cluster.cfg" &&
    test_expect_code 2 ws dfs-cluster apply "my office" 2>err && grep "absolute paths" err &&
    ws "cp my*/cluster.cfg.saved my*/cluster.cfg"
'

test_expect_success 'apply moves one host at a time, also to another disk, and after an interrupted move' '
    on store1 "cd my*/data && mkdir removed && cp w2/dfs-mark removed" &&
    host_add_disk store2 /var/lib/dfs 2G && wait_until 60 healthy && ws dfs-cluster stop "my office" b2 w2 &&
    root_on store1 "mkdir -p /var/lib/dfs/data && mv /home/me/my*/data/b2 /var/lib/dfs/data" &&
    ws dfs-cluster apply "my office" >out && cat out && grep "copied .*/data/w3" out &&
    test "$(owners workstation store1 store2)" = "dfs dfs dfs dfs dfs dfs" && writer_check && writer_no_errors
'

test_expect_success 'the key of the administrator stays out of the service directory of the same machine' '
    root_on workstation ls /var/lib/dfs/keys >keys && grep broker-b1_secret keys && test_must_fail grep admin_secret keys &&
    test -z "$(ws find "my office/keys" ! -user me)"
'

test_expect_success 'the moved nodes start at boot' '
    root_on workstation sync -f / && each host_power_cut workstation store1 store2 && each host_boot workstation store1 store2 &&
    wait_until 120 healthy && writer_check && ws dfs-cluster apply "my office" | grep "no node needs"
'

test_expect_success 'a trial on one machine installs nothing, and root can run one machine from /var/lib/dfs' '
    hosts_up single && root_on single "dfs-cluster init /srv/trial --host single && dfs-cluster start /srv/trial && test ! -e /etc/dfs &&
        dfs-cluster stop /srv/trial && dfs-cluster init /var/lib/dfs --workers 1 --gateways 1 &&
        dfs-cluster start /var/lib/dfs && dfs-client put /bin/bash /file" &&
    host_reboot single && root_on single "dfs-client cat /file | cmp - /bin/bash" && test "$(owners single)" = "dfs dfs" &&
    wait_until 30 on single curl -fsS 127.0.0.1:9081/health
'

test_done
