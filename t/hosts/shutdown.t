#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="Orderly shutdowns neither hang nor lose the buffered writes of mounts"
. "${srcdir:-.}/t/hosts/lib.sh"

# The service keeps a new file open, and writes its second half 6 s after SIGTERM.
cat >shared/app <<'EOF'
import os, signal, time
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
name = str(time.time_ns())
with open("/srv/our-files/" + name, "wb", 0) as file:
    file.write(b"x" * 235000)
    with open("/run/app/name", "w") as ready:
        ready.write(name)
    signal.sigwait([signal.SIGTERM])
    time.sleep(6)
    file.write(b"x" * 235000)
EOF
cat >shared/app.service <<'EOF'
[Unit]
RequiresMountsFor=/srv/our-files
[Service]
ExecStart=python3 /shared/app
RuntimeDirectory=app
[Install]
WantedBy=multi-user.target
EOF
install_app () { # HOST TOKEN
    root_on "$1" "dfs-mount --install $2 /srv/our-files && cp /shared/app.service /etc/systemd/system &&
        systemctl enable --now app && sync -f /"
}
invite () { # NAME [HOST]
    on "${2:-workstation}" dfs-client key add "$1" --mount --dir /projects --invite | grep -o 'dfs1_.*'
}
app_file () { # HOST
    wait_until 60 root_on "$1" test -s /run/app/name >&2 && root_on "$1" cat /run/app/name
}
size_is () { # NAME SIZE [HOST]
    test "$(on "${3:-workstation}" dfs-client cat "/projects/$1" | wc -c)" = "$2"
}
# The last shutdown of HOST ran into no timeout, neither of systemd nor of the flush.
no_timeout () {
    root_on "$1" journalctl -q -b -1 >journal && grep -i "power.\?off" journal &&
        ! grep -E "timed out\. (Killing|Terminating)|did not finish in time" journal
}
boot_servers () {
    each host_boot store1 store2 store3 && wait_until 60 healthy
}

test_expect_success 'a server and the workstation have a mount and a service that writes to it' '
    office_up && writer_start && dfs-client mkdir /projects &&
    install_app store1 $(invite store1) && install_app workstation $(invite desk)
'

test_expect_success 'all servers power off at once, and both mounts keep their writes' '
    root_on workstation systemctl restart app && near=$(app_file store1) && far=$(app_file workstation) &&
    time each host_power_off store1 store2 store3 && boot_servers &&
    size_is $near 470000 && size_is $far 235000 && no_timeout store1 && no_timeout store2 && writer_check
'

test_expect_success 'a reboot does not wait for open files on other hosts, and a restart flushes nothing' '
    writer_start && app_file store1 && time host_power_off store2 && host_boot store2 && no_timeout store2 &&
    grep "mount store1:/srv/our-files: committed" journal && wait_until 60 healthy &&
    time ws dfs-cluster restart --rolling office && root_on store2 journalctl -b -u dfs-shutdown >journal &&
    ! grep Stop journal && writer_no_errors
'

test_expect_success 'shutdown stops services, mounts and nodes, and start brings them back' '
    ws dfs-cluster shutdown --dry-run --poweroff office >plan && grep "store1: would stop .*mount.* app.service" plan &&
    root_on workstation systemctl restart app && near=$(app_file store1) && far=$(app_file workstation) &&
    time ws dfs-cluster shutdown office >out && cat out && grep "mount workstation:/srv/our-files: committed" out &&
    test_expect_code 1 root_on store1 pgrep dfs && ws dfs-cluster shutdown office &&
    ws dfs-cluster start office && size_is $near 470000 && size_is $far 235000 && app_file store1 && writer_check
'

test_expect_success 'shutdown --poweroff continues without a dead host' '
    near=$(app_file store1) && host_power_cut store3 &&
    time test_expect_code 1 ws dfs-cluster shutdown --poweroff office 2>err && cat err &&
    grep "store3: continuing without" err && wait_until 60 host_is_off store1 && wait_until 60 host_is_off store2
'

test_expect_success 'a mount without a cluster lets its machine power off, and logs the lost file' '
    time host_power_off workstation && host_boot workstation && no_timeout workstation &&
    root_on workstation journalctl -b -1 -p err | grep "not_committed .*path=./$far" &&
    wait_until 30 root_on workstation "grep -E \"fuse|request_wait\" /proc/\$(pidof python3)/wchan" &&
    time host_power_off workstation && host_boot workstation && no_timeout workstation &&
    boot_servers && size_is $near 470000 && app_file store1 && writer_check
'

test_expect_success 'so does a mount whose workers are gone' '
    far=$(app_file workstation) && ws dfs-cluster stop office w1 w2 w3 &&
    time host_power_off workstation && host_boot workstation && no_timeout workstation &&
    grep "not_committed .*path=./$far" journal && each host_power_cut workstation store1 store2 store3
'

test_expect_success 'a cluster of one host reboots, also with mounts that were started by hand' '
    hosts_up solo && on solo "dfs-cluster init own --hosts solo --workers 2 && dfs-cluster apply own" &&
    use_cluster /home/me/own solo && on solo dfs-client mkdir /projects && install_app solo $(invite solo solo) &&
    root_on solo dfs-mount -c /home/me/own/cluster.cfg /mnt && near=$(app_file solo) &&
    time host_power_off solo && host_boot solo && no_timeout solo && wait_until 60 size_is $near 470000 solo
'

test_done
