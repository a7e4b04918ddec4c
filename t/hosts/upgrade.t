#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="One command upgrades a cluster that was set up under systemd by the manual of release 3"
. "${srcdir:-.}/t/hosts/lib.sh"

if test "$(uname -m)" != x86_64; then
    skip_all="the programs of release 3 need x86-64"
    test_done
fi
servers="store1 store2 store3"

# That manual needs root on the workstation, and ssh logins as root.
allow_root () {
    root_on "$1" 'cp -rT /home/me/.ssh /root/.ssh && sed -i /PermitRootLogin/d /etc/ssh/sshd_config.d/test.conf &&
        systemctl restart ssh'
}
# Prints the process ID, the user and the cgroup of every node.
processes () {
    for host in $servers; do
        on $host ps -ww -o pid=,user=,cgroup= -C dfs-broker,dfs-worker | sed "s/^/$host /"
    done
}

test_expect_success 'release 3 runs under systemd' '
    hosts_up_bare workstation laptop $servers && each host_install_release_3 workstation laptop $servers &&
    each allow_root workstation $servers &&
    root_on workstation dfs-cluster init /var/lib/dfs --brokers-on store1,store2,store3 --workers-on store1,store2,store3 &&
    root_on workstation dfs-cluster deploy /var/lib/dfs &&
    for n in 1 2 3; do
        root_on store$n "chown -R dfs:dfs /var/lib/dfs && ln -sT /var/lib/dfs /etc/dfs &&
            systemctl enable --now dfs-broker@b$n dfs-worker@w$n" || return 1
    done &&
    for host in workstation laptop; do
        root_on workstation tar -c -C /var/lib dfs | on $host tar -x && use_cluster /home/me/dfs $host || return 1
    done &&
    wait_until 60 healthy && status_says "level 3; nodes run dfs 0.3.0" && writer_start laptop
'

test_expect_success 'the installation restarts no node, and systemd reads the new units' '
    processes >before && each host_install workstation $servers && processes >after && test_cmp before after &&
    on store1 systemctl show -p Wants dfs-broker@b1 | grep dfs-shutdown
'

test_expect_success 'a dry run restarts no node' '
    root_on workstation dfs-cluster upgrade --dry-run /var/lib/dfs && processes >after && test_cmp before after
'

test_expect_success 'the upgrade keeps every node under its unit, and no write of an old client fails' '
    root_on workstation dfs-cluster upgrade /var/lib/dfs &&
    status_says "nodes run dfs $(dfs-client --version | cut -d " " -f 2)" && test_must_fail grep -F 0.3.0 status &&
    processes >after && test $(grep -c " dfs .*/dfs-[a-z]*@[bw][1-3].service" after) = 6 &&
    dfs-client admin upgrade && writer_progress && writer_no_errors && writer_check
'

test_expect_success 'the upgraded cluster returns after a reboot' '
    each host_reboot $servers && wait_until 60 healthy && writer_progress && writer_check
'

test_done
