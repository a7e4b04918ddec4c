#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="No request fails and no data is wrong while one host of five has a network fault"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/hosts.sh"

test -z "${DFS_LONG-}" || test_set_prereq LONG
test_have_prereq LONG,HOSTS && hosts_up 1 && host_run 1 tc qdisc add dev eth0 root tbf rate 1gbit burst 128k latency 10ms &&
    test_set_prereq LINE
command -v nft >/dev/null && test_set_prereq nft

for fault in slow-port very-slow-port slow-leader-port lossy-cable wrong-mtu client-misses-host client-misses-leader \
    two-hosts-apart leader-misses-host; do
    test_expect_success LONG,LINE,nft "$fault" '
        { KEEP_LOGS=$PWD/$fault/logs "$srcdir/t/bench/rack/bad-network" $fault >out 2>&1 || ! cat out; } &&
        cat out && grep "^$fault: put" out && ! grep "^failed: " out
    '
done

test_done
