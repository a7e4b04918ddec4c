#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Clusters that know each other are seen together, and look like one tree"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

row_is () { # ROW.KEY VALUE
    dfs-client clusters --json >rows && test "$(json "$1" rows)" = "$2"
}
tree_is () { # STATE
    dfs-client trees --json >trees.json && test "$(json 0.here trees.json)" = "$1"
}

# clusters_say LINE…: with lines that begin so.
clusters_say () {
    dfs-client clusters >out && for line in "$@"; do grep -q "^$line" out || return 1; done
}

test_expect_success 'two clusters' '
    cluster_up away --workers 2 --replicas 2 --base-port $away_port && cluster_up home --workers 1 --replicas 1 &&
    echo 1 >one && away dfs-client mkdir /docs && away dfs-client put one /docs/
'

test_expect_success 'one that knows no other shows itself' '
    wait_until 10 clusters_say "home (local) *ok *b1 *1/1" && cat out && test $(wc -l <out) = 2
'

test_expect_success 'health, leader, load and room of each' '
    away dfs-client admin cluster card >card && dfs-client admin cluster add card &&
    wait_until 10 clusters_say "away *ok *b1 *2/2 .*iB .* ms" && cat out && row_is away.workers_up 2 && row_is home.here true && row_is away.here false &&
    test "$(json away.bytes_available rows)" -gt 0 && test "$(json away.answer_ns rows)" -gt 0
'

test_expect_success 'a dfs-link of cluster.cfg starts, waits for its key, and follows' '
    printf "links\n    l1\n" >>home/cluster.cfg && dfs-cluster start "$PWD/home" l1 >out && cat out && grep -q "link l1: running on 127.0.0.1" out &&
    dfs-client admin tree follow away:/docs && wait_until 60 tree_is follower && dfs-client cat /docs/one | cmp - one &&
    dfs-cluster status "$PWD/home" >out && cat out && grep -q "l1 *link *running *127.0.0.1 *[0-9]" out
'

test_expect_success 'it is stopped, killed and restarted like the others' '
    dfs-cluster restart "$PWD/home" l1 && dfs-cluster kill "$PWD/home" l1 && test_must_fail dfs-cluster kill "$PWD/home" l1 &&
    dfs-cluster start "$PWD/home" && away dfs-client put one /docs/two && wait_until 60 dfs-client stat /docs/two &&
    dfs-cluster stop "$PWD/home" l1 >out && grep -q "link l1: stopped" out
'

# The mirror polls its primary every second, so a request is waiting when it reports the outage.
test_expect_success 'it stops although a request to the other cluster is waiting' '
    dfs-cluster start "$PWD/home" l1 && away dfs-client put one /docs/polled && wait_until 60 dfs-client stat /docs/polled &&
    away_broker=$(sed -n "s/^pid //p" away/run/b1.ready) && kill -STOP $away_broker &&
    test_when_finished "kill -CONT $away_broker" && wait_until 60 eval "dfs-client trees --json | grep \"does not respond\"" &&
    dfs-cluster stop --wait 18 "$PWD/home" l1 && grep " end_hangs " home/logs/l1.log
'

test_expect_success 'a name that leads to the other cluster: its files are read and changed there' '
    mkdir -p tree/deep && random_file tree/big 9000000 1 && random_file tree/deep/small 3000 2 && echo hello >tree/hello &&
    away dfs-client mkdir /plant && away dfs-client share /plant clusters --write &&
    test_expect_code 3 dfs-client admin tree mount away:/none /plant && dfs-client admin tree mount away:/plant /plant && dfs-client ls -l / >out && cat out &&
    grep -q "plant -> away:/plant" out && test_expect_code 4 dfs-client admin tree mount away:/plant /plant &&
    dfs-client put -r tree /plant/ && away dfs-client get -r /plant/tree got && diff -r tree got && dfs-client get -r /plant/tree back && diff -r tree back &&
    dfs-client ls -R /plant >here && away dfs-client ls -R /plant >there && test_cmp there here
'

test_expect_success 'a conditional removal keeps its condition behind a remote link' '
    dfs-client put tree/hello /plant/once && away dfs-client stat --json /plant/once >out && version=$(json version out) &&
    test_expect_code 4 "$builddir/t/lib/unlink_if" /plant/once $((version + 1)) && away dfs-client stat /plant/once &&
    "$builddir/t/lib/unlink_if" /plant/once $version && test_expect_code 3 away dfs-client stat /plant/once
'

test_expect_success 'a pipe, names, and whole trees' '
    cat tree/big | dfs-client put - /plant/piped && away dfs-client cat /plant/piped | cmp - tree/big && dfs-client cat /plant/piped | cmp - tree/big &&
    dfs-client mkdir -p /plant/a/b && dfs-client mv /plant/piped /plant/a/b/moved && dfs-client cp /plant/a/b/moved /plant/copied &&
    away dfs-client stat /plant/copied /plant/a/b/moved && dfs-client append tree/hello /plant/tree/hello && test $(away dfs-client cat /plant/tree/hello | wc -l) = 2 &&
    test_expect_code 3 dfs-client stat /plant/copied /one-that-is-not-there >out 2>err && grep -q "one-that-is-not-there: no such" err && grep -q copied out &&
    dfs-client rm -r /plant/a && test_expect_code 3 away dfs-client stat /plant/a && test_expect_code 3 dfs-client cat /plant/a/b/moved
'

test_expect_success 'where tells; what would be in both clusters is refused with what to do' '
    dfs-client where /plant/copied /docs/one / >out && cat out && grep -q "^/plant/copied *away:/plant/copied$" out &&
    grep -q "^/docs/one *local, in a mirror of away:/docs as of 20" out && grep -q "^/ *local$" out && test_expect_code 3 dfs-client where /none &&
    test_must_fail dfs-client mv /plant/copied /copied 2>err && cat err && grep -q "cp -r.* away:/plant/copied" err &&
    dfs-client cp away:/plant/copied /copied && dfs-client cat /copied | cmp - tree/big
'

test_expect_success 'symlinks lead there as well; the name can be moved, and is removed without its files' '
    dfs-client mkdir /links && ln -s ../plant/tree to && dfs-client put -r to /links/ && dfs-client cat /links/to/hello | grep -q hello &&
    dfs-client mv /plant /works && dfs-client cat /works/tree/hello | grep -q hello && dfs-client rm /works && away dfs-client stat /plant/tree/hello &&
    test_expect_code 3 dfs-client stat /works && dfs-client admin tree mount away:/docs /through
'

test_expect_success 'new directories in one that is spread are made in the clusters that it names' '
    dfs-client admin tree spread /projects away && test_expect_code 5 dfs-client mkdir /projects/x 2>err && cat err && grep -q "away:/projects/x" err &&
    test_expect_code 3 dfs-client stat /projects/x && away dfs-client mkdir /projects && away dfs-client share /projects clusters --write &&
    dfs-client mkdir /projects/x && dfs-client put -r tree /projects/ && dfs-client mkdir -p /projects/y/deep && away dfs-client get -r /projects/tree spread && diff -r tree spread &&
    dfs-client where /projects/x /projects/y/deep >out && cat out && grep -q "away:/projects/x$" out && grep -q "away:/projects/y/deep$" out &&
    test_expect_code 4 dfs-client mkdir /projects/x && test_must_fail dfs-client admin tree spread /projects awya && dfs-client admin tree spread /projects home &&
    dfs-client mkdir /projects/z && dfs-client where /projects/z | grep -q " local$" && dfs-client admin tree spread /projects away home && dfs-client trees >out && cat out &&
    grep -q "^/projects *spread *away home" out && away dfs-client mkdir /projects/old && test_must_fail dfs-client --quiet rmdir /projects
'

test_expect_success 'who does not know the other cluster is told so' '
    mkdir elsewhere && cp -r home/keys elsewhere && cp home/cluster.cfg elsewhere && mkdir elsewhere/run && cp home/run/b1.ready elsewhere/run/ &&
    test_must_fail dfs-client --config elsewhere/cluster.cfg ls /through 2>err && cat err && grep -q "cluster away, which is not configured on this machine" err
'

# Who finds the copy asks all clusters for a moment only.
copy_is_read () {
    dfs-client --timeout 15 cat /through/one >out 2>err && cmp out one && grep "cluster away is unreachable; reading from its mirror /docs, as of 20" err
}
copy_is_listed () {
    dfs-client --timeout 15 ls /through >out && grep -x one out
}
test_expect_success 'its home silent, the copy is read, and says of when it is' '
    cluster_down away && wait_until 30 copy_is_read && cat err &&
    dfs-client mkdir /projects/alone && dfs-client where /projects/alone | grep -q " local$" &&
    wait_until 30 copy_is_listed && test_must_fail dfs-client --timeout 15 put one /through/three &&
    dfs-cluster start "$PWD/away"
'

test_expect_success 'a cluster without workers is a map of the others' '
    away dfs-client admin cluster card map >card.away && dfs-client admin cluster card map >card.home && own=$DFS_CONFIG &&
    cluster_up map --workers 0 && dfs-client admin cluster add card.away && dfs-client admin cluster add card.home &&
    dfs-client admin tree mount away:/ /a && dfs-client admin tree mount home:/ /h && dfs-client cat /a/docs/one | cmp - one &&
    dfs-client cat /h/copied | cmp - tree/big && dfs-client admin tree spread /new map home && home_has () { DFS_CONFIG=$own dfs-client "$@"; } &&
    home_has mkdir /new && home_has share /new map --write && dfs-client mkdir /new/x && dfs-client put tree/big /new/x/ && home_has cat /new/x/big | cmp - tree/big && echo note >note && dfs-client put note / && dfs-client cat /note | cmp - note &&
    test_must_fail dfs-client --timeout 15 put tree/big /big 2>err && cat err && dfs-client status >out && cat out && grep -q " ok" out &&
    cluster_down map && DFS_CONFIG=$own
'

# The local cluster is degraded, because its mirror has no daemon.
test_expect_success 'a silent cluster holds up nobody, and says why' '
    cluster_down away && wait_until 30 clusters_say "away *unreachable" "away: ." "home (local) *degraded" && cat out && row_is away.health silent
'

test_expect_success 'it stops' 'cluster_down home'

test_done
