#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The probe of a gateway needs a leader, and the health counts the holders of the public address"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/hosts.sh"

site_client 3 600
probe_is () { test "$(curl -s -o /dev/null -w "%{http_code}" "http://127.0.0.1:$(gateway_port c g1 web)/health")" = "$1"; }
address () { host_run "$2" ip address "$1" 10.88.0.200/32 dev eth0; }
says () { client status >status; grep "ADDRESS_FAULT.*$1" status; }
is_clear () { client status --check; }

test_expect_success 'a broker without a quorum does not satisfy the probe' '
    cluster_up c --brokers 3 --workers 1 --replicas 1 --gateways 1 && wait_until 60 probe_is 200 &&
    dfs-cluster kill c b1 && dfs-cluster kill c b2 && wait_until 120 probe_is 503 &&
    dfs-cluster start c && wait_until 120 probe_is 200 && cluster_down c
'

# The test moves the address in place of keepalived.
test_expect_success HOSTS 'the health is ok only while exactly one gateway has the address' '
    site_client 3 600 && site_up 3 && on 3 dfs-cluster init "$S" --host 10.88.0.1 --workers 1 --replicas 1 &&
    on 3 dfs-cluster apply "$S" &&
    for i in 1 2; do on 3 dfs-cluster gateway add --plain --host 10.88.0.$i "$S" || return 1; done &&
    on 3 dfs-cluster stop "$S" && sed -i "/^cluster$/a\\    public-address = 10.88.0.200" h3/cluster.cfg &&
    on 3 dfs-cluster deploy "$S" && on 3 dfs-cluster start "$S" &&
    wait_until 120 says "no working gateway" && address add 1 && wait_until 120 is_clear &&
    address add 2 && wait_until 120 says "10.88.0.1, 10.88.0.2" && address del 1 && wait_until 120 is_clear &&
    on 3 dfs-cluster stop "$S"
'

test_done
