#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Small log entries travel as datagrams, and every change survives their loss"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/hosts.sh"

site_client 1 120
ENCRYPTED="meta l4proto udp @th,76,1 1"

# drop MATCH: every host drops and counts the incoming packets that match.
drop () {
    for host in 1 2 3; do
        host_run $host nft "flush ruleset; add table ip t; add chain ip t in { type filter hook input priority 0; };
            add rule ip t in $1 counter drop" || return 1
    done
}
has_dropped () {
    for host in 1 2 3; do host_run $host nft list ruleset; done | grep "counter packets [1-9]"
}
# Records a failure, because the caller repeats this function until packets were dropped.
changes_meet_loss () {
    for i in 1 2 3 4 5; do
        count=$((count + 1)) && client mkdir "/d/$count" || echo "$count" >>failed
    done
    has_dropped
}
survives () {
    drop "$1" && wait_until 120 changes_meet_loss && test ! -e failed && client ls /d >names &&
        test "$(wc -l <names)" = "$count"
}

test_expect_success NFTABLES 'three hosts have a broker each' '
    site_up 3 && on 1 dfs-cluster init "$S" --service-directory none --brokers-on 10.88.0.1,10.88.0.2,10.88.0.3 \
        --workers-on 10.88.0.1,10.88.0.2 && on 1 dfs-cluster apply "$S" && client mkdir /d && count=0
'

test_expect_success NFTABLES 'all datagrams with entries are lost, and the others arrive' '
    survives "$ENCRYPTED"
'

test_expect_success NFTABLES 'every third datagram is lost' '
    survives "meta l4proto udp numgen inc mod 3 0"
'

test_expect_success NFTABLES 'a firewall suddenly blocks UDP' '
    survives "meta l4proto udp"
'

test_expect_success NFTABLES 'the cluster stops cleanly' '
    on 1 dfs-cluster stop "$S" && site_clean 1 2 3
'

test_done
