#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="Permanent mounts: installation, boot before the cluster, and mount(8)"
. "${srcdir:-.}/t/hosts/lib.sh"

invite () {
    dfs-client key add "$1" --mount --dir /projects --invite | grep -o 'dfs1_.*'
}
mounts_on () {
    root_on desk grep -c " $1 fuse.dfs" /proc/mounts
}
# An ordinary user writes a file through the mount DIR on HOST, and the cluster has it.
writes () { # HOST DIR
    local name=file-$RANDOM$RANDOM
    echo "$name" | other_on "$1" tee "$2/$name" && test "$(dfs-client cat "/projects/$name")" = "$name"
}
machine_state () {
    root_on desk 'cat /etc/fstab; echo /srv/* /etc/dfs* /etc/dfs-mount/*'
}

test_expect_success 'a dry run and failed preconditions change nothing' '
    office_up && hosts_up desk && writer_start && dfs-client mkdir /projects && dfs-client chmod 777 /projects &&
    token=$(invite desk) && root_on desk "echo \# a comment >>/etc/fstab && cp /etc/fstab /root && sync -f /" &&
    machine_state >before &&
    on desk sudo dfs-mount --install $token --dry-run /srv/projects | grep "would mount" &&
    test_expect_code 5 on desk dfs-mount --install $token /srv/projects &&
    test_expect_code 4 on desk sudo dfs-mount --install $token /home &&
    test_expect_code 2 on desk sudo dfs-mount --install $token -o typo /srv/projects &&
    test_must_fail on desk sudo dfs-mount --install ${token:0:60} /srv/projects &&
    root_on desk "ip route add unreachable $(host_address store1) && ip route add unreachable $(host_address store2) &&
        ip route add unreachable $(host_address store3)" &&
    test_expect_code 6 on desk sudo dfs-mount --install $token /srv/projects && root_on desk ip route flush type unreachable &&
    machine_state >after && test_cmp before after
'

test_expect_success 'one command installs a mount for ordinary users, which survives a power cut' '
    printf "\357\273\277dfs-client join %s\r\n" $token | on desk "umask 077 && sudo dfs-mount --install - /srv/projects/" &&
    host_power_cut desk && host_boot desk && wait_until 30 root_on desk systemctl is-active systemd-user-sessions &&
    writes desk /srv/projects &&
    on desk findmnt -no OPTIONS /srv/projects | grep nosuid,nodev && test_must_fail other_on desk ls /etc/dfs-mount/srv-projects &&
    machine_state >before && on desk sudo dfs-mount --install $token /srv/projects &&
    test_expect_code 4 on desk sudo dfs-mount --install $token /srv/again && machine_state >after && test_cmp before after
'

test_expect_success 'a private directory with enforced modes admits only its mapped user' '
    dfs-client mkdir -m 777 /projects/hr && dfs-client admin user add clerk &&
    dfs-client share --enforce-modes --private --write /projects/hr clerk && echo pay | dfs-client put - /projects/hr/pay &&
    root_on desk cat /srv/projects/hr/pay && test_must_fail other_on desk cat /srv/projects/hr/pay &&
    dfs-client admin id set clerk "$(other_on desk id -u):100" && other_on desk cat /srv/projects/hr/pay &&
    dfs-client admin id remove clerk && dfs-client rm -r /projects/hr
'

test_expect_success 'the installation can be repeated after a kill at each step, and accepts an odd directory' '
    odd="/srv/new/a b,%n\\x\$(id)ü#" &&
    for point in rename:{1,4,5,9,11,12} rmdir:1 ioctl:2 wait4:{1,2}; do
        token=$(invite ${point/:/}) &&
        { ! root_on desk strace -o /dev/null -e inject=${point/:/:signal=KILL:when=} dfs-mount --install $token "$odd"; } &&
        root_on desk dfs-mount --install $token "$odd" && writes desk "$odd" && root_on desk dfs-mount --uninstall "$odd" || return 1
    done &&
    root_on desk rmdir "$odd" /srv/new && machine_state >after && test_cmp before after
'

test_expect_success 'an upgrade protects the mount point of an existing fstab line, below the mount' '
    root_on desk "dfs-client --config /root/cluster.cfg join $(invite old) && mkdir /srv/old &&
        mount -t dfs -o config=/root/cluster.cfg dfs:/projects /srv/old &&
        echo dfs:/projects /srv/old dfs config=/root/cluster.cfg,user=old,_netdev,nofail 0 0 >>/etc/fstab && systemctl daemon-reload" &&
    if test_have_prereq PACKAGES; then host_install desk; else root_on desk dfs-mount --protect; fi &&
    root_on desk "umount /srv/old && ! touch /srv/old/lost"
'

# A reload that blocks on a mount point lasts 90 seconds.
test_expect_success 'after a boot without DNS and cluster, both lines are mounted, and writes arrive later' '
    root_on desk "nft -f - && nft list ruleset >/etc/nftables.conf &&
        systemctl --no-reload enable nftables" <<-EOF &&
	table inet outage { chain out { type filter hook output priority 0; policy drop; }; }
	EOF
    wait_until 30 other_on desk "! timeout 1 stat /srv/projects" && root_on desk timeout 80 systemctl daemon-reload &&
    host_reboot desk && wait_until 30 root_on desk "systemctl is-active srv-projects.mount && systemctl is-active srv-old.mount" &&
    test "$(root_on desk stat -f -c %b /srv/old)" = 0 &&
    { writes desk /srv/projects & } && first=$! && { writes desk /srv/old & } && second=$! &&
    wait_until 30 root_on desk "test \$(pgrep -cx tee) = 2" && root_on desk systemctl disable --now nftables &&
    wait $first && wait $second
'

test_expect_success 'a killed mount returns, also if it is busy, but an unmounted one does not' '
    root_on desk systemd-run -u busy sh -c "cd /srv/old && exec sleep infinity" &&
    for round in 1 2; do
        kill_mount desk /srv/old && wait_until 30 writes desk /srv/old && test $(mounts_on /srv/old) = 1 &&
        root_on desk umount /srv/old && wait_until 30 root_on desk "systemctl is-active dfs-remount@srv-old | grep -x inactive" &&
        root_on desk "! mountpoint /srv/old && mount /srv/old" || return 1
    done && root_on desk systemctl stop busy
'

test_expect_success 'nothing can be written after a kill or a stop, and mount(8) replaces a dead mount' '
    root_on desk systemctl stop dfs-remount@srv-projects && kill_mount desk /srv/projects &&
    wait_until 30 root_on desk "! stat -f /srv/projects" && root_on desk "! touch /srv/projects/lost && mount /srv/projects" &&
    writes desk /srv/projects && test $(mounts_on /srv/projects) = 1 &&
    root_on desk "systemctl stop srv-projects.mount && ! touch /srv/projects/lost"
'

test_expect_success 'mount(8) reports a typo, does not stack mounts, and remounts' '
    test_expect_code 2 root_on desk mount -o dfs-user=typo /srv/projects && ws ssh desk sudo mount /srv/projects &&
    test_expect_code 4 root_on desk mount /srv/projects && root_on desk mount -a && test $(mounts_on /srv/projects) = 1 &&
    root_on desk dfs-mount -c /root/cluster.cfg /projects /mnt &&
    for dir in /srv/projects /srv/old /mnt; do
        root_on desk "mount -o remount,ro $dir && ! touch $dir/new && mount -o remount,rw $dir" && writes desk $dir &&
        on desk findmnt -no OPTIONS $dir | grep nosuid,nodev || return 1
    done && root_on desk umount /mnt
'

test_expect_success 'a mount from an ssh login outlasts a service that writes during the shutdown' '
    root_on desk "cat >/root/service" <<-\EOF &&
	trap "sleep 2; echo last >&3; exit" TERM
	exec 3>/srv/projects/service.log
	sleep infinity 3>&- & wait
	EOF
    root_on desk systemd-run -p RequiresMountsFor=/srv/projects sh /root/service && wait_until 30 dfs-client stat /projects/service.log &&
    host_reboot desk && test "$(dfs-client cat /projects/service.log)" = last
'

test_expect_success 'updatedb skips a mount, unless an option allows it' '
    writes desk /srv/projects && root_on desk "dfs-mount -c /root/cluster.cfg -o updatedb /projects /mnt &&
        updatedb --prune-bind-mounts no && plocate service.log && umount /mnt" >found && test "$(cat found)" = /mnt/service.log
'

test_expect_success 'an ordinary user can mount before the cluster is reachable, but only once' '
    other_on desk dfs-client join $(invite own) && host_disconnect desk &&
    other_on desk "mkdir own && dfs-mount -o connect=background /projects own" && host_connect desk && writes desk own &&
    test_expect_code 4 other_on desk dfs-mount /projects own && other_on desk fusermount3 -u own
'

test_expect_success 'a revoked key fails with its exit status, and a new invitation repairs the mount' '
    dfs-client key remove desk && root_on desk umount /srv/projects && test_expect_code 5 root_on desk mount /srv/projects &&
    root_on desk "systemctl start srv-projects.mount && ! touch /srv/projects/lost" &&
    on desk sudo dfs-mount --install $(invite desk) /srv/projects && writes desk /srv/projects
'

test_expect_success 'the removal refuses a busy mount, and otherwise restores the machine' '
    machine_state >before && on desk sudo dfs-mount --uninstall --dry-run /srv/projects &&
    test_must_fail on desk "cd /srv/projects && sudo dfs-mount --uninstall /srv/projects" && machine_state >after && test_cmp before after &&
    root_on desk "dfs-mount --uninstall /srv/projects && dfs-mount --uninstall /srv/old && rmdir /srv/projects /srv/old &&
        cmp /etc/fstab /root/fstab && test ! -e /etc/dfs-mount && test -e /root/cluster.cfg" && writer_check && writer_no_errors
'

test_expect_success 'root on a server gets the status, but no files and no administration' '
    on store1 sudo dfs-client status | grep w3 && on store2 sudo dfs-client status --check &&
    test_must_fail other_on store1 dfs-client status && test_must_fail on store1 sudo dfs-client ls / &&
    for command in "ls /" "cat /projects/service.log" "mkdir /new" "admin user list" "admin brokers transfer"; do
        test_expect_code 5 on store1 sudo dfs-client --user "/node" $command || return 1
    done
'

test_expect_success 'the mount of a server waits for the other servers, and does not block its own nodes' '
    on store1 sudo dfs-mount --install $(invite store1) /srv/projects && writes store1 /srv/projects &&
    each host_power_cut store1 store2 store3 && host_boot store1 && wait_until 30 root_on store1 mountpoint /srv/projects &&
    root_on store1 "systemctl daemon-reload && systemctl restart dfs-broker@b1" &&
    { on store1 sudo dfs-client status || :; } | grep "^b1" &&
    { writes store1 /srv/projects & } && first=$! &&
    each host_boot store2 store3 && wait $first && wait_until 60 healthy && writer_progress && writer_check
'

test_done
