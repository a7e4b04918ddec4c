#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-client doctor names the host or link that has a network fault"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/hosts.sh"
. "$srcdir/t/lib/doctor.sh"

# Host N runs broker N and worker N, and host 4 is the client.
site_client 4 600
doctor_via="on 4"

heal () {
    host_run sw nft flush ruleset
}
# drop MATCH: the switch drops these packets until the end of the case.
drop () {
    test_when_finished heal &&
        host_run sw nft "table bridge t { chain f { type filter hook forward priority 0; $1 drop; }; }"
}
drop_at () { # HOST MATCH
    drop "iifname p$1 $2" && drop "oifname p$1 $2"
}
drop_between () { # HOST HOST [MATCH]
    drop "iifname p$1 oifname p$2 ${3-}" && drop "iifname p$2 oifname p$1 ${3-}"
}
shape () { # HOST RATE
    host_run sw tc qdisc replace dev "p$1" root tbf rate "$2" burst 128k latency 10ms &&
        host_run "$1" tc qdisc replace dev eth0 root tbf rate "$2" burst 128k latency 10ms
}
slow () { # HOST RATE
    test_when_finished "shape $1 1gbit" && shape "$@"
}
# Waits for a healthy cluster, and sets $lead and $other to the hosts of the leader and of a follower.
settle () {
    wait_until 60 client status --check && lead=$(client status | awk '$2 == "leader" { print substr($1, 2) }') &&
        other=$((lead % 3 + 1))
}
# blames TEXT: this is the only finding that names a host, a link or this machine.
blames () {
    test "$(grep -v "^[a-z-]* cluster" findings | sed "s/ null$//; s/ $//")" = "$1"
}
# The verdict of the cluster decides between a warning and a critical state.
examine () {
    doctor 1 "$@" || test "$doctor_status" = 2
}

test_expect_success HOSTS,NFTABLES 'three hosts are healthy, although the client cannot reach the ports between nodes' '
    site_up 4 && hosts=10.88.0.1,10.88.0.2,10.88.0.3 &&
    on 4 dfs-cluster init "$S" --brokers-on $hosts --workers-on $hosts && patient h4/cluster.cfg &&
    on 4 dfs-cluster deploy "$S" && on 4 dfs-cluster start "$S" && settle &&
    drop "iifname p4 tcp dport 9001-9004" && doctor 0 --timeout 60 && transferred w1 w2 w3 &&
    test "$(json nodes.b1.ports.peer.result d.json)" = unreachable && test "$(json nodes.w1.mtu d.json)" = 1500 &&
    first=$(json "nodes.w2.ports.first stream.port" d.json) && last=$(json "nodes.w2.ports.last stream.port" d.json)
'

test_expect_success HOSTS,NFTABLES 'blocked stream ports' '
    drop "iifname p4 oifname p2 tcp dport $first-$last" && doctor 1 --timeout 15 && blames "ports link 10.88.0.2"
'

test_expect_success HOSTS,NFTABLES 'a wrong MTU of this machine' '
    drop_at 4 "meta length > 1400" && doctor 2 --timeout 15 && blames "mtu client"
'

test_expect_success HOSTS,NFTABLES 'this machine does not reach one host' '
    settle && drop_between 4 $other && examine --timeout 15 && blames "unreachable link 10.88.0.$other"
'

# The kernel sends one ARP request, which is lost, and fails all connections to that host when the request expires.
test_expect_success HOSTS,NFTABLES 'a link that has just come back is not blamed for an ARP request that it lost' '
    arp=net.ipv4.neigh.eth0 && test_when_finished "host_run 4 sysctl $arp.mcast_solicit=3 $arp.retrans_time_ms=1000" &&
    host_run 4 sysctl $arp.mcast_solicit=1 $arp.retrans_time_ms=4000 && drop_between 4 $other &&
    host_run 4 ip neigh flush to 10.88.0.$other && host_run 4 bash -c "echo >/dev/udp/10.88.0.$other/9" &&
    host_run 4 ip neigh show to 10.88.0.$other | grep INCOMPLETE && heal && doctor 0 --timeout 60
'

test_expect_success HOSTS,NFTABLES 'a name does not resolve' '
    sed "s/host = \"*10.88.0.$other\"*/host = missing.invalid/" h4/cluster.cfg >h4/other.cfg &&
    examine --timeout 60 --config "$S/other.cfg" && blames "name client" && node_result b$other name
'

test_expect_success HOSTS,NFTABLES,LONG 'a firewall rejects the stream ports' '
    test_when_finished "host_run 2 nft flush ruleset" &&
    host_run 2 nft "table ip t { chain i { type filter hook input priority 0; tcp dport $first-$last reject; }; }" &&
    examine && blames "read host 10.88.0.2"
'

test_expect_success HOSTS,NFTABLES,LONG 'this machine does not reach the leader, or any host' '
    settle && drop_between 4 $lead && doctor 2 && blames "unreachable link 10.88.0.$lead" &&
    grep "test transfers need a leader" d.json && drop_at 4 "" && doctor 2 && blames "unreachable client"
'

test_expect_success HOSTS,NFTABLES,LONG 'a wrong MTU of one host' '
    settle && drop_at $other "meta length > 1400" && examine && blames "mtu link 10.88.0.$other"
'

test_expect_success HOSTS,NFTABLES,LONG,LINE 'ports of 1 Gbit/s are no fault' '
    for i in 1 2 3 4; do shape $i 1gbit || return 1; done && settle && doctor 0 --timeout 60
'

for rate in 100mbit 10mbit; do
    test_expect_success HOSTS,NFTABLES,LONG,LINE "one host has a port of $rate" '
        slow 2 $rate && doctor 1 && blames "slow-link link 10.88.0.2" && transferred w1 w2 w3
    '
    test_expect_success HOSTS,NFTABLES,LONG,LINE "this machine has a port of $rate" '
        slow 4 $rate && doctor 1 && blames "slow-link client"
    '
done

test_expect_success HOSTS,NFTABLES,LONG 'a cable loses packets' '
    settle && host_run 4 ip link set eth0 gso_max_segs 1 && drop_at $other "numgen random mod 100 < 5" &&
    doctor 1 --timeout 15 && blames "packet-loss link 10.88.0.$other"
'

test_expect_success HOSTS,NFTABLES,LONG 'a fault between two hosts appears as a condition' '
    settle && drop_between $other $((other % 3 + 1)) && wait_until 60 test_must_fail client status --check &&
    examine && blames "" && json conditions d.json text | grep -E "[bw]$other|10.88.0.$other"
'

test_expect_success HOSTS,NFTABLES,LONG 'the leader does not reach one host' '
    settle && drop_between $lead $other && wait_until 60 eval "client status | grep -E \"^w$other +(suspect|dead)\"" &&
    examine && blames "write host 10.88.0.$other"
'

test_expect_success HOSTS,NFTABLES 'without a quorum, the ports are checked and the transfers are unknown' '
    settle && on 4 dfs-cluster stop "$S" b2 b3 && wait_until 60 eval "client status --check | grep CRITICAL" &&
    doctor 2 --timeout 60 && grep "^no-leader" findings && node_result w1 unchecked && node_result b2 down &&
    test "$(json nodes.w1.mtu d.json)" = 1500 && on 4 dfs-cluster stop "$S" && site_clean 1 2 3
'

test_done
