#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A transfer that progresses on a slow link is not repeated"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/hosts.sh"
. "${srcdir:-.}/t/health/network.sh"

site_client 2 120

test_expect_success LINE 'one host has the cluster, and another has the client' '
    site_up 2 && on 2 dfs-cluster init "$S" --brokers-on 10.88.0.1 --workers-on 10.88.0.1 --replicas 1 &&
    patient h2/cluster.cfg && on 2 dfs-cluster deploy "$S" && on 2 dfs-cluster start "$S" &&
    head -c 2500000 /dev/urandom >old && client put old /old
'

# One frame takes 14 seconds, and the worker closes a stream that has stopped for 10.
test_expect_success LINE 'a download continues although each frame takes long' '
    port_speed 2 600kbit && client get /old got && cmp old got &&
    ! grep stream_stalled h1/logs/w1.log
'

# Each chunk takes 18 seconds, and the timeout of a grant is 9.
test_expect_success LINE 'an upload sends each chunk once although it waits for long' '
    port_speed 2 2mbit && head -c 8388608 /dev/urandom >new && client put new /new &&
    sent=$(host_run 2 cat /proc/net/dev | awk "/eth0/ { print \$10 }") && echo "sent $sent" &&
    test "$sent" -lt 12500000 && port_speed 2 1gbit && client cat /new | cmp - new
'

test_expect_success LINE 'the nodes stop cleanly' '
    on 2 dfs-cluster stop "$S" && site_clean 1
'

test_done
