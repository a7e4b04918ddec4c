#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="dfs reaches every host that ssh reaches by name"
. "${srcdir:-.}/t/hosts/lib.sh"

servers="store1 store2 store3"
# round_trip HOST DIR: a new client writes and reads a file of the cluster in DIR.
round_trip () {
    on "$1" "export DFS_CONFIG=$2/cluster.cfg && head -c 9000000 /dev/urandom >sent &&
        dfs-client put -q sent /trip-\$\$ && dfs-client cat /trip-\$\$ | cmp - sent"
}
restart_nodes () { # HOST
    root_on "$1" "systemctl restart 'dfs-broker@*' 'dfs-worker@*' 'dfs-gateway@*'"
}
logged () { # HOST PATTERN
    root_on "$1" "journalctl -q -u 'dfs*'" >journal && grep "$2" journal
}
# dns_add NAME ADDRESS: adds a record, and keeps the other records of the name.
dns_add () {
    echo "$2 $1 $1.example.com" >>shared/dns && dns_set unused
}

test_expect_success 'start a cluster, a gateway, a writer and a mount' '
    office_up && ws dfs-cluster gateway add --host store2 --plain office && writer_start &&
    ws "mkdir mnt && dfs-mount mnt"
'

test_expect_success 'with one of two name servers silent, restarted nodes and new clients work' '
    dns_silence 1 && restart_nodes store2 && wait_until 30 healthy &&
    wait_until 30 ws curl -fsS "http://$(host_address store2):9081/health" &&
    logged store2 "name_slow node=w2 host=store1" && round_trip workstation office &&
    ws "dd if=sent of=mnt/slow conv=fsync bs=1M && dfs-cluster status office" && writer_no_errors
'

test_expect_success 'dfs-cluster still recognizes its own machine by a name from DNS' '
    ws "export DFS_SSH=false && dfs-cluster init own --host workstation.example.com &&
        sed -i /service-directory/d own/cluster.cfg && { dfs-cluster status own >own.out 2>&1; cat own.out; } &&
        grep \"b1.*stopped\" own.out"
'

test_expect_success 'without any name server, running programs use the last addresses' '
    writer_stop && dns_silence 2 &&
    root_on store3 "cat /shared/dns >>/etc/hosts && systemctl stop dfs-broker@b3" &&
    wait_until 30 logged store1 "name_unresolved node=w1 host=store3 last_address=$(host_address store3)" &&
    root_on store3 systemctl start dfs-broker@b3 && root_on store2 systemctl stop dfs-broker@b2 &&
    ws "head -c 3000000 /dev/urandom | dd of=mnt/no-dns conv=fsync bs=1M"
'

test_expect_success 'a node notices that resolv.conf was replaced after its start' '
    dns_restore 1 && dns_restore 2 && writer_start &&
    root_on store2 "mv /etc/resolv.conf /etc/resolv.good && systemctl start --no-block dfs-broker@b2" &&
    wait_until 30 logged store2 "name_unresolved node=b2 host=store1 last_address=-" &&
    root_on store2 mv /etc/resolv.good /etc/resolv.conf &&
    wait_until 30 logged store2 "name_resolved node=b2 host=store1" && wait_until 30 healthy
'

# The C library sorts the IPv6 address first, and the name server rotates the others.
test_expect_success 'names with a dead IPv6 address and a dead IPv4 address' '
    n=0 && for host in workstation $servers; do
        n=$((n + 1)) && root_on $host "sysctl -qw net.ipv6.conf.host0.disable_ipv6=0; ip address add 2001:db8::$n/64 dev host0 nodad" &&
            dns_add $host 2001:db8::dead:$n && dns_add $host 10.77.0.$((n + 1)) || return 1
    done &&
    ws "getent ahosts store1 | head -n 1 | grep dead" &&
    restart_nodes store1 && wait_until 30 healthy && restart_nodes store2 && wait_until 30 healthy &&
    round_trip workstation office && writer_progress && writer_check && writer_no_errors && writer_stop
'

test_expect_success 'upper case, a final dot, underscores, a long name, a search domain, and a name as bind address' '
    label=$(printf "%060d" 0 | tr 0 x) && long=$label.$label.$label.store6 &&
    each host_power_cut $servers && hosts_up store4 store5 store6 &&
    echo "$(host_address store5) file_server.example.com" >>shared/dns && dns_add $long $(host_address store6) &&
    for host in workstation store4 store5 store6; do
        root_on $host "echo search example.org example.com >>/etc/resolv.conf" || return 1
    done &&
    ws "dfs-cluster init odd --hosts STORE4.Example.COM.,file_server,$long &&
        sed -i \"/bind = /d; s/^\( *\)host = file_server/&\n\1bind = file_server/\" odd/cluster.cfg && dfs-cluster apply odd" &&
    root_on store5 "ss -Hltn | grep \"$(host_address store5)]*:9010\"" &&
    use_cluster /home/me/odd && wait_until 30 healthy && round_trip workstation odd
'

test_expect_success 'nodes that bind one address find each other although their name is 127.0.1.1' '
    root_on store5 "echo 127.0.1.1 file_server >>/etc/hosts" && restart_nodes store5 &&
    wait_until 30 root_on store5 "ss -Htn state established dst $(host_address store5):9001 | grep ." &&
    wait_until 30 healthy && round_trip workstation odd
'

test_done
