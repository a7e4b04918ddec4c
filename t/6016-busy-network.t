#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The network probes distinguish a saturated link from a slow one"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/hosts.sh"
. "${srcdir:-.}/t/health/network.sh"

site_client 1 120
shows () {
    client status --check | grep -E "$1"
}

test_expect_success HOSTS 'three workers run on their own hosts' '
    site_up 4 && on 1 dfs-cluster init "$S" --service-directory none --host 10.88.0.1 \
        --workers-on 10.88.0.1,10.88.0.2,10.88.0.3 && patient h1/cluster.cfg && on 1 dfs-cluster apply "$S"
'

# The worker logs the second connection after any line for the first one.
test_expect_success HOSTS 'a node does not log a connection attempt whose reset comes late' '
    host_run 4 perl -MIO::Socket::INET -e "
        \$s = IO::Socket::INET->new(q(10.88.0.3:9010)) or die;
        setsockopt(\$s, SOL_SOCKET, SO_LINGER, pack(q(ii), 1, 0))" &&
    host_run 3 perl -MIO::Socket::INET -e "
        \$s = IO::Socket::INET->new(q(10.88.0.3:9010)) or die;
        print \$s qq(\\xff); 1 while <\$s>" &&
    wait_until 10 grep bad_peer h3/logs/w3.log && test "$(grep -c "peer=10.88.0.4\|peer=- " h3/logs/w3.log)" = 0
'

test_expect_success LINE 'a link that another program saturates raises no condition' '
    port_speed 2 250mbit && saturate 2 4 24 &&
    ! wait_at_most 30 shows "NETWORK_|PORT_CLOSED" &&
    host_run sw tc -s qdisc show dev p2 | grep "dropped [1-9]"
'

test_expect_success LINE 'the same load does not hide a slow port' '
    port_speed 2 100mbit && wait_until 30 shows "NETWORK_SLOW \(10.88.0.2\)" && stop_floods
'

test_expect_success HOSTS 'the nodes stop cleanly' '
    on 1 dfs-cluster stop "$S" && site_clean 1 2 3
'

test_done
