#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="the mirrors of release 5 keep their permissions after an upgrade, and gain none"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/lib/two_clusters.sh"

old_release=5

store () { # PATH
    echo text | dfs-client put -p - "$1"
}
# Succeeds if exactly these users and groups have a permission on the directory itself.
shared_with () { # PATH NAMES
    dfs-client share "$1" >shares && cat shares &&
        test "$(awk -v path="$1" '$3 == path { print $1 }' shares | sort | xargs)" = "$2"
}
is_in_state () { # PATH STATE
    dfs-client mirror list >list
    grep "^$1  *$2 " list
}
synced () { # PATH
    is_in_state "$1" mirror
}
round () { # CLUSTER PATH
    echo | "$builddir/t/sweep/mirror_steps" "$PWD/$1/cluster.cfg" "$2"
}
old_links_up () {
    PATH=$(release_prefix 5)/bin:$PATH LD_LIBRARY_PATH=$(release_prefix 5)/lib link_up &&
        PATH=$(release_prefix 5)/bin:$PATH LD_LIBRARY_PATH=$(release_prefix 5)/lib back_up
}

test_expect_success OLD 'release 5 mirrors two trees, and hands one over' '
    old cluster_up away --workers 1 --replicas 1 --base-port $away_port &&
    old cluster_up home --workers 1 --replicas 1 --base-port $((away_port + 15)) && export DFS_CONFIG=$PWD/home/cluster.cfg &&
    old away dfs-client remote invite --admin home >card && old dfs-client remote add card &&
    old dfs-client remote invite --admin away >card && old away dfs-client remote add card &&
    away dfs-client admin user add anna --here && away dfs-client admin user add ben --here &&
    away dfs-client admin group add staff ben && dfs-client admin user add carl --here &&
    for dir in d/pub d/hr d/closed d/reused d/pay late/hr late/closed; do away store /$dir/f || return 1; done &&
    away dfs-client share /d/pub everyone staff && away dfs-client share /d/closed everyone && away dfs-client share /d/reused everyone &&
    away dfs-client share --private --write /d/hr anna staff && away dfs-client share --private /late/hr &&
    old dfs-client mirror create away:/d /d && old dfs-client mirror create away:/late /late &&
    dfs-client mkdir /spare && old away dfs-client mirror create home:/spare /spare && old_links_up &&
    wait_until 60 synced /d && wait_until 60 synced /late && old dfs-client mirror promote /d &&
    dfs-client unshare /d/hr staff@away && dfs-client share --private /d/closed && store /d/new &&
    wait_until 60 away dfs-client stat /d/new && away dfs-client share /d/pub ben && kill $link $back && wait $link $back
'

test_expect_success OLD 'both clusters are upgraded' '
    for name in away home; do old dfs-cluster stop $name && dfs-cluster start $name || return 1; done
'

test_expect_success OLD 'a name that is reused beyond the history does not inherit a permission of the old primary' '
    dfs-client rm -r /d/reused && dfs-client mv /d/pay /d/reused && dfs-client admin history prune /d && round away /d &&
    away dfs-client mirror check /d && away shared_with /d/reused ""
'

test_expect_success OLD 'the removal of a member reaches the old primary' '
    away dfs-client admin group add staff anna && dfs-client remote add --users away && dfs-client admin group add staff@away anna@away ben@away &&
    round away /d && dfs-client admin group remove staff@away anna@away && round away /d &&
    away dfs-client admin group list >groups && grep -x "staff: ben" groups
'

test_expect_success OLD 'the old primary keeps its own permissions, except those that the other side may have ended' '
    round away /d && away dfs-client mirror promote --lost /d &&
    away shared_with /d/pub "everyone staff" && away shared_with /d/hr anna && away shared_with /d/closed ""
'

test_expect_success OLD 'a failback ends the new permissions only in a directory that has become private' '
    dfs-client mirror promote --lost /late && dfs-client share /late/hr carl && dfs-client share /late/closed carl &&
    away dfs-client share --private /late/closed && away dfs-client mirror create home:/late /late && ! away store /late/lost &&
    shared_with /late/hr carl && shared_with /late/closed ""
'

test_expect_success OLD 'below level 6, a write during a planned takeover waits for a merge' '
    away store /plan/old && store /local && dfs-client mirror create away:/plan /plan && link_up && wait_until 120 synced /plan &&
    { dfs-client mirror promote /plan 2>err & } && promoter=$! && wait_until 120 is_in_state /plan primary && dfs-client cp /local away:/plan/late &&
    back_up && wait $promoter && wait_until 120 away is_in_state /plan "old primary" && away dfs-client mirror create home:/plan /plan &&
    dfs-client stat /plan/late && wait_until 120 away synced /plan && away dfs-client mirror promote /plan && wait_until 120 synced /plan &&
    kill $link $back && wait $link $back
'

test_expect_success OLD 'below level 6, the root refuses a planned takeover, and its mirror can be removed' '
    dfs-client mirror create away:/ /all && link_up && wait_until 120 synced /all &&
    test_must_fail dfs-client mirror promote /all 2>refusal && grep "admin upgrade" refusal && away store /still &&
    dfs-client mirror promote --lost /all && away dfs-client mirror create home:/all / && round away / &&
    wait_until 120 grep "old_home_knows.*path=/all" home/logs/l1.log &&
    away dfs-client mirror remove / && away store /free && kill $link && wait $link
'

test_done
