#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="A cluster from etc/examples/three-hosts.cfg survives a killed worker, a killed leader, bit rot and a restart"
# An ordinary user simulates the hosts in a user namespace, where "ip netns" needs a private /run.
private_run='mount -t tmpfs run /run && exec "$@"'
if test "$(id -u)" -ne 0 && unshare -rmn sh -c "$private_run" sh true 2>/dev/null; then
    exec unshare -rmn sh -c "$private_run" sh bash "$0" "$@"
fi
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/hosts.sh"

site_client 4 600
# The clients run on a fourth host, which dfs-cluster also uses to reach the others.
test_expect_success HOSTS 'the example is deployed to three hosts' '
    for i in 1 2 3 4; do
        printf "%s\n" "127.0.0.1 localhost" "10.88.0."{1\ store1,2\ store2,3\ store3} >h$i.hosts || return 1
    done &&
    site_up 4 && on 4 dfs-cluster init "$S" --from "$srcdir/etc/examples/three-hosts.cfg" &&
    printf "heartbeat\n    timeout = 60s\nscrub\n    rate = 0\n" >>h4/cluster.cfg && on 4 dfs-cluster deploy "$S"
'
# Without namespaces, the remaining cases use the same nodes on this machine.
if ! test_have_prereq HOSTS; then
    on () { "${@:2}"; }
    cluster_make site --brokers 3 --workers 3 --replicas 2 >/dev/null && patient && no_scrub &&
        for i in 1 2 3 4; do ln -s site h$i; done
fi

status_is () { # PATH VALUE…
    client status --timeout 5 --json >status.json || return
    while test $# -gt 0; do
        test "$(json "$1" status.json)" = "$2" && shift 2 || return
    done
}
all_up () {
    status_is health ok workers.w1.state up workers.w2.state up workers.w3.state up
}
# upload NAME: stores one more file, with the user's key.
upload () {
    random_file "tree/$1" 3000000 "$1" && client put --user anna "tree/$1" "/home/tree/$1"
}
tree_is_intact () {
    rm -rf back && client get --user anna -r /home/tree back && diff -r tree back
}

test_expect_success 'an ordinary user stores a tree and reads it back' '
    on 4 dfs-cluster start "$S" && wait_until 30 all_up &&
    client mkdir /home && client admin user add anna --here --write /home &&
    mkdir tree && for i in $(seq 30); do random_file tree/$i $((i * i * 2000)) $i || return 1; done &&
    client put --user anna -r tree /home/tree && tree_is_intact
'

test_expect_success 'the replicas of a killed worker are rebuilt on the other two' '
    status_is && chunks=$(json chunks status.json) && on 4 dfs-cluster kill "$S" w2 KILL && tree_is_intact &&
    wait_until 30 status_is workers.w2.state dead workers.w1.chunks $chunks workers.w3.chunks $chunks chunks_under_replicated 0 &&
    upload without-w2
'

test_expect_success 'one of those workers alone can then serve every file' '
    on 4 dfs-cluster stop "$S" w3 && tree_is_intact && on 4 dfs-cluster start "$S" w2 w3 && wait_until 30 all_up
'

find_leader () {
    status_is && leader=$(json brokers status.json role name | sed -n "s/^leader //p") && test -n "$leader"
}
test_expect_success 'another broker takes over from a killed leader' '
    wait_until 30 find_leader && killed=$leader && on 4 dfs-cluster kill "$S" $killed KILL &&
    upload without-leader && tree_is_intact && wait_until 30 find_leader && test $leader != $killed &&
    on 4 dfs-cluster start "$S" $killed && wait_until 30 all_up
'

read_meets_damage () {
    ! client get --user anna --timeout 2 /home/tree/without-w2 rotten && grep chunk_damaged h1/logs/w1.log
}
test_expect_success 'a read fails if the only reachable replica has bit rot' '
    on 4 dfs-cluster stop "$S" w1 w2 w3 && ln -s h1 c && flip_bits w1 && on 4 dfs-cluster start "$S" w1 &&
    wait_until 30 read_meets_damage && test ! -e rotten
'

test_expect_success 'the other replicas then serve the files, and replace the damaged ones' '
    on 4 dfs-cluster start "$S" w2 w3 && wait_until 30 status_is workers.w2.state up workers.w3.state up && tree_is_intact &&
    { client verify; wait_until 30 all_verified; } && wait_until 30 status_is chunks_under_replicated 0 chunks_lost 0
'

test_expect_success 'every file survives a kill of all nodes' '
    upload last && for node in b1 b2 b3 w1 w2 w3; do on 4 dfs-cluster kill "$S" $node KILL || return 1; done &&
    wait_until 30 on 4 dfs-cluster start "$S" && wait_until 30 all_up &&
    tree_is_intact && all_verified_soon
'

test_expect_success 'the cluster stops' '
    on 4 dfs-cluster stop "$S" && site_clean 1 2 3
'

test_done
