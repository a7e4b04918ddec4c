#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The location table is rebuilt after damage, migrated from release 3, and never read at a start"
# A private network lets one case slow down a port.
if test -z "${OWN_NETWORK-}" && unshare -n true 2>/dev/null; then
    OWN_NETWORK=1 exec unshare -n sh -c 'ip link set lo up && exec bash "$@"' sh "$0" "$@"
fi
old_release=3
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/releases.sh"

table=c/data/b1/locations

all_readable () {
    rm -rf back && dfs-client get -q -r /many back && diff -r many back
}
healthy () {
    dfs-client status --check >/dev/null
}
# logged EVENT: the number of such lines in the log of b1.
logged () {
    grep -c " $1 " c/logs/b1.log || :
}
logged_more () { # EVENT COUNT
    test "$(logged "$1")" -gt "$2"
}
# Stops b1, and compares its groups with a full recount.
counts_are_right () {
    wait_until 60 healthy && dfs-cluster stop c b1 && dfs-broker --node b1 --fsck
}
# Starts b1 with an unusable table. One process must survive, and rebuild the table.
is_rebuilt () {
    renewed=$(logged locations_renewed) && dfs-cluster start c b1 && pid=$(cluster_pid c b1) &&
        wait_until 60 all_readable && logged_more locations_renewed "$renewed" &&
        test "$(cluster_pid c b1)" = "$pid" && counts_are_right
}

test_expect_success OLD 'release 3 stores files, and its broker is killed' '
    old dfs-cluster init "$PWD/c" --base-port 0 --workers 2 --replicas 2 --inline-max 0 &&
    DFS_CONFIG=$PWD/c/cluster.cfg && export DFS_CONFIG && patient && old dfs-cluster start c &&
    mkdir many && seq 1000 | split -l 1 -a 4 - many/ && old dfs-client put -q -r many /many &&
    old dfs-cluster stop c b1 && old dfs-cluster start c b1 && old dfs-cluster kill c b1 KILL
'

# The workers are stopped, so only the old table can be the source of the rows.
test_expect_success OLD 'its table is migrated without the workers' '
    dfs-cluster stop c w1 && dfs-cluster stop c w2 && dfs-cluster start c b1 &&
    wait_until 60 logged_more locations_migrated 0 && dfs-cluster stop c b1 && test ! -e $table/release-3 &&
    test "$(logged locations_renewed)" = 0 && grep -q "recount_finished .* steps=1001" c/logs/b1.log &&
    dfs-broker --node b1 --fsck && dfs-cluster start c && all_readable && counts_are_right
'

test_expect_success OLD 'after a rollback, release 3 rebuilds its table, which is then migrated again' '
    old dfs-cluster start c b1 && wait_until 60 old all_readable && test "$(logged locations_renewed)" = 1 &&
    seq 1001 1100 | split -l 1 -a 4 - more. && old dfs-client put -q more.* /many && mv more.* many &&
    old dfs-cluster stop c && dfs-cluster start c && all_readable && wait_until 60 logged_more locations_migrated 1 &&
    counts_are_right
'

test_have_prereq OLD || test_expect_success 'a cluster stores files' '
    cluster_up c --workers 2 --replicas 2 --inline-max 0 && mkdir many && seq 1000 | split -l 1 -a 4 - many/ &&
    dfs-client put -q -r many /many && counts_are_right
'

test_expect_success 'a killed broker keeps its table, and needs no recount' '
    recounts=$(logged recount_started) && renewed=$(logged locations_renewed) && dfs-cluster start c b1 &&
    random_file many/late 1000 1 && dfs-client put many/late /many/late && dfs-cluster kill c b1 KILL &&
    dfs-broker --node b1 --fsck && dfs-cluster start c b1 && all_readable && counts_are_right &&
    test "$(logged recount_started)" = "$recounts" && test "$(logged locations_renewed)" = "$renewed"
'

test_expect_success 'a truncated table is rebuilt' '
    truncate -s 12288 $table/data.mdb && is_rebuilt
'

test_expect_success 'a table with changed rows fails the offline check, and is rebuilt' '
    perl -0777 -pi -MDigest::SHA=sha256 -e "my \$d = sha256 (qq{7\n}); s/(\Q\$d\E.{4})(.)/\$1 . (\$2 ^ qq{\1})/gse" \
        $table/data.mdb &&
    test_must_fail dfs-broker --node b1 --fsck >out && grep "location table is damaged" out && is_rebuilt
'

test_expect_success 'a table that is truncated under a running broker is rebuilt' '
    dfs-cluster start c b1 && pid=$(cluster_pid c b1) && lost=$(logged locations_lost) && all_readable &&
    truncate -s 8192 $table/data.mdb && wait_until 60 all_readable && logged_more locations_lost "$lost" &&
    test "$(cluster_pid c b1)" = "$pid" && counts_are_right
'

test_expect_success 'without a table, the health is not ok before every file is readable' '
    rm -r $table && dfs-cluster stop c w1 && dfs-cluster stop c w2 && dfs-cluster start c b1 &&
    ! healthy && dfs-cluster start c w1 && dfs-cluster start c w2 && wait_until 60 healthy &&
    all_verified && cluster_down c
'

# Slows the workers' reports to b1, as if their inventories were very long.
slow_reports () {
    ip link set lo mtu 1500 && tc qdisc add dev lo root handle 1: htb &&
        tc class add dev lo parent 1: classid 1:1 htb rate 24kbit &&
        tc filter add dev lo parent 1: u32 match ip dport 9001 0xffff flowid 1:1
}
has_yielded () {
    grep -q locations_handover three/logs/b1.log && return
    leads_when_asked b1
    return 1
}

test_expect_success SLOW_PORT 'a leader without a table yields to a broker that has one' '
    dfs-cluster init "$PWD/three" --base-port 9000 --brokers 3 --workers 1 --replicas 1 --inline-max 0 &&
    DFS_CONFIG=$PWD/three/cluster.cfg && export DFS_CONFIG && patient && dfs-cluster start three &&
    seq 2000 3500 | split -l 1 -a 4 - many/new. && dfs-client put -q -r many /many &&
    dfs-cluster stop three b1 && rm -r three/data/b1/locations && slow_reports && dfs-cluster start three b1 &&
    wait_until 60 has_yielded && wait_until 60 all_readable && tc qdisc del dev lo root && cluster_down three
'

test_done
