#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Two sites and a slow line that breaks: all of the home gets to the copy, and the home waits for nobody"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/hosts.sh"

# Host 1 is site a, host 2 site b: each has its own files in $S.
S=$PWD/site DFS_CONFIG=$PWD/site/cluster.cfg
export DFS_CONFIG
a () {
    on 1 timeout 600 dfs-client "$@"
}
b () {
    on 2 timeout 600 dfs-client "$@"
}
same () {
    b ls -lR --json /docs >there && a ls -lR --json /docs >here && names there >x && names here >y && cmp x y
}
names () { # the versions are of each cluster
    json "" "$1" path type size mtime
}
tree_is () {
    a trees --json >trees.json && test "$(json 0.here trees.json)" = "$1"
}
# line RATE: of site b, both ways.
line () {
    for end in 1 2; do
        host_run $end tc qdisc replace dev eth0 root tbf rate "$1" burst 64kb latency 200ms || return 1
    done
}

test_expect_success HOSTS 'two sites' '
    hosts_up 2 && hosts_site 2 && wait_until 10 host_reaches 1 2 && for i in 1 2; do
        on $i dfs-cluster init "$S" --name s$i --host 10.88.0.$i --workers 1 --replicas 1 && patient h$i/cluster.cfg || return 1
    done && site_far 2 h2/cluster.cfg && on 1 dfs-cluster start "$S" && on 2 dfs-cluster start "$S"
'

test_expect_success LINE 'a copy comes at the rate of the line' '
    line 20mbit &&
    mkdir docs && random_file docs/big 12000000 1 && for i in $(seq 200); do echo $i >docs/$i || return 1; done && b put -r docs / &&
    b admin cluster card >card && a admin cluster add card && printf "links\n    l1\n        host = 10.88.0.1\n" >>h1/cluster.cfg &&
    begun=$(date +%s) && a admin tree follow s2:/docs && on 1 dfs-cluster start "$S" l1 && wait_until 90 tree_is follower && wait_until 30 same &&
    took=$(($(date +%s) - begun)) && echo "$took s" && test $took -ge 4
'

came () { # bytes over the line to site a
    host_run 1 cat /sys/class/net/eth0/statistics/rx_bytes
}
test_expect_success LINE 'large files that come at the same time come whole, and once' '
    mkdir large && for i in 1 2 3 4; do random_file large/$i 12000000 l$i || return 1; done && b put -r large / && before=$(came) &&
    on 1 timeout 1200 dfs-client cp -r s2:/large /large && extra=$(($(came) - before - 48000000)) && echo "$extra bytes more than theirs" &&
    test $extra -lt 12000000 && a get -r /large got && diff -r large got
'

test_expect_success LINE 'from a site that is 50 ms away all comes as well' '
    far delay 25 && mkdir distant && for i in $(seq 300); do echo "far $i" >distant/$i || return 1; done && random_file distant/big 6000000 d && b put -r distant /docs/ &&
    wait_until 120 same && a get -r /docs/distant back && diff -r distant back && far pass
'

test_expect_success LINE 'a link that is killed in the middle of a round goes on' '
    mkdir more && for i in $(seq 10 30); do random_file more/$i 1000000 m$i || return 1; done && b put -r more /docs/ && wait_until 60 a stat /docs/more/10 &&
    on 1 dfs-cluster kill "$S" l1 && on 1 dfs-cluster start "$S" l1 && wait_until 120 same
'

test_expect_success LINE 'while the line is down the home goes on as before, and what changed there comes afterwards' '
    host_cut 2 && for i in $(seq 20); do echo "late $i" >late && on 2 timeout 300 dfs-client put late /docs/late$i || return 1; done && b mv /docs/more /docs/moved &&
    wait_until 120 tree_is stuck && a trees && host_heal 2 && wait_until 120 same && wait_until 60 tree_is follower
'

test_expect_success LINE 'a home behind a line that is down is replaced in seconds' '
    host_cut 2 && begun=$(date +%s) && a admin tree take /docs --lost >out && cat out && took=$(($(date +%s) - begun)) && echo "$took s" &&
    a put late /docs/here && test $took -le 600
'

test_expect_success HOSTS 'they stop' '
    for i in 1 2; do on $i dfs-cluster stop "$S" && cluster_clean h$i || return 1; done
'

test_done
