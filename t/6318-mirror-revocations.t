#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="revoked access does not return through a group, a canceled takeover or an old export"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

# Runs one round of a mirror in the cluster CLUSTER, as a dfs-link does after its start.
round () { # CLUSTER PATH
    echo | "$builddir/t/sweep/mirror_steps" "$PWD/$1/cluster.cfg" "$2"
}
store () { # PATH
    echo text | dfs-client put -p - "$1"
}
take_over () { # PATH
    dfs-client mirror create "away:$1" "$1" && round home "$1" && dfs-client mirror promote --lost "$1"
}
fail_back () { # PATH
    away dfs-client mirror create "home:$1" "$1" && round away "$1"
}
# Compares the users and keys that can read PATH, apart from the administrators.
readers_are () { # PATH NAMES
    dfs-client share --who "$1" >holders && cat holders &&
        test "$(cut -d" " -f1 holders | grep -E "^(anna|ben|carl|dora|k-)" | sort | xargs)" = "$2"
}
connect () {
    away dfs-client remote invite --admin home >card && dfs-client remote add card &&
        dfs-client remote invite --admin away >card && away dfs-client remote add card
}

test_expect_success 'two clusters know each other and their users' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && cluster_up home --workers 1 --replicas 1 && connect &&
    for user in anna ben dora; do away dfs-client admin user add $user --here || return 1; done && dfs-client admin user add carl --here &&
    dfs-client remote add --users away && away dfs-client remote add --users home
'

test_expect_success 'a member who is removed in the new primary leaves the group in the old one' '
    away store /group/f && away dfs-client admin group add staff anna ben carl@home && away dfs-client share --private /group staff &&
    take_over /group && dfs-client admin group remove staff@away ben@away && fail_back /group && away readers_are /group "anna carl@home" &&
    dfs-client admin group remove staff@away carl && round away /group && away readers_are /group anna
'

test_expect_success 'that removal is repeated only once, and the way back keeps the permission of the group' '
    away dfs-client admin group add staff ben && store /group/new && round away /group &&
    away dfs-client mirror promote --lost /group 2>err && cat err && ! grep "permission not copied" err && away readers_are /group "anna ben"
'

test_expect_success 'a group whose copy has lost its last member loses its permissions only in the tree' '
    away dfs-client admin group add solo ben &&
    for tree in /last /outside; do away store $tree/f && away dfs-client share --private $tree solo || return 1; done &&
    take_over /last && fail_back /last && dfs-client admin group remove solo@away ben@away && round away /last &&
    away readers_are /last "" && away readers_are /outside ben
'

test_expect_success 'a merge repeats a removal that no round has seen' '
    away store /unseen/f && away dfs-client admin group add crew anna ben && away dfs-client share --private /unseen crew &&
    take_over /unseen && fail_back /unseen && dfs-client admin group remove crew@away ben@away && away dfs-client mirror promote --lost /unseen &&
    dfs-client mirror create away:/unseen /unseen >out && grep "removed members of crew" out && away readers_are /unseen anna
'

test_expect_success 'the takeover of a second tree does not undo a removal' '
    away dfs-client admin group add pair anna ben &&
    for tree in /one /two; do away store $tree/f && away dfs-client share --private $tree pair || return 1; done &&
    take_over /one && dfs-client admin group remove pair@away ben@away && take_over /two 2>err &&
    grep "member ben of group pair@away not copied" err && readers_are /one anna@away && readers_are /two anna@away
'

test_expect_success 'a user who has only an access key keeps it through a rename' '
    away store /named/f && away dfs-client admin user add ben2 && away dfs-client share --private --write /named ben2 &&
    away dfs-client key add --s3 k-named --owner ben2 --dir /named && take_over /named && readers_are /named "ben2@away k-named@away" &&
    away dfs-client admin user rename ben2 ben3 && dfs-client remote add --users away && readers_are /named "ben3@away k-named@away"
'

# Takes over after a false alarm, and then renames a shared directory. The old primary has no record.
false_alarm () { # NAME
    away store "/$1/hr/f" && away store "/$1/old/f" && away dfs-client share --private "/$1/hr" ben &&
        away dfs-client share --private "/$1/old" ben && away dfs-client key add --s3 "k-$1" --dir "/$1/hr" && take_over "/$1" &&
        dfs-client mv "/$1/old" "/$1/renamed" && dfs-client share "/$1/renamed" carl && readers_are "/$1/hr" "ben@away k-$1@away"
}
is_withdrawn () { # NAME
    dfs-client mirror create --merge "away:/$1" "/$1" && round home "/$1" && readers_are "/$1/hr" "" && readers_are "/$1/renamed" carl &&
        away readers_are "/$1/hr" "ben k-$1"
}

test_expect_success 'a merge cancels a takeover, and withdraws its access' '
    false_alarm merged && is_withdrawn merged
'

test_expect_success 'so it does after the removal of the record, which ends the comparison of the keys' '
    false_alarm removed && dfs-client mirror remove /removed && is_withdrawn removed &&
    false_alarm apart && dfs-client mirror remove /apart && dfs-client key remove k-apart@away && is_withdrawn apart
'

is_public () { # PATH
    dfs-client share --who --json "$1" >holders && grep "\"kind\": *\"public\"" holders
}

test_expect_success 'it also ends the access that has followed the primary since an earlier demotion' '
    store /kept/dir/f && echo "{\"dfs_settings\": 1, \"directories\": [{\"path\": \"/kept\", \"public\": {\"author\": \"admin\",
        \"policy\": {\"document\": \"open\", \"grants\": [{\"actions\": 1, \"key\": \"\", \"prefix\": true}]}}}]}" | dfs-client admin settings import - &&
    dfs-client share /kept/dir carl && fail_back /kept && away dfs-client mirror promote --lost /kept && take_over /kept &&
    away dfs-client mirror remove /kept && dfs-client mirror remove /kept && is_public /kept && readers_are /kept/dir carl &&
    dfs-client mirror create --merge away:/kept /kept && away is_public /kept && away readers_are /kept/dir carl@home &&
    away dfs-client unshare --anonymous /kept && away dfs-client unshare /kept/dir carl@home && round home /kept &&
    ! is_public /kept && readers_are /kept/dir ""
'

test_expect_success 'the keys of that mirror still end with their copies, in a round or in a later merge' '
    store /copied/f && for key in alarm round merge stays; do dfs-client key add --s3 k-c-$key --dir /copied || return 1; done &&
    fail_back /copied && away dfs-client mirror promote --lost /copied && take_over /copied && away dfs-client key remove k-c-alarm@home &&
    away dfs-client mirror remove /copied && dfs-client mirror create --merge away:/copied /copied && round home /copied &&
    readers_are /copied "k-c-merge k-c-round k-c-stays" && away dfs-client admin user disable k-c-round@home && round home /copied &&
    readers_are /copied "k-c-merge k-c-stays" && away dfs-client key remove k-c-merge@home &&
    dfs-client mirror promote --lost /copied && fail_back /copied && readers_are /copied k-c-stays
'

is_revoked () {
    readers_are /lost/hr "anna k-valid" && readers_are /lost/team anna && dfs-client key list | grep "^k-ending .*2099"
}

test_expect_success 'the first round of a rebuilt cluster ends the access that was revoked since its export' '
    for dir in hr team other; do away store /lost/$dir/f || return 1; done && away dfs-client admin group add team anna ben dora &&
    away dfs-client share --private /lost/hr anna ben && away dfs-client share --private /lost/team team &&
    for key in valid gone renewed blocked; do away dfs-client key add --s3 k-$key --dir /lost/hr || return 1; done &&
    echo "the first secret" | away dfs-client key add --s3 k-chosen --id CHOSEN --dir /lost/hr &&
    away dfs-client key add --s3 k-ending --dir /lost/other && away dfs-client share /lost/other anna &&
    away store /lost/late/f && away dfs-client key add --s3 k-late --dir /lost/late && away dfs-client key add --s3 k-copy --dir /lost/late &&
    away dfs-client admin settings export --secrets settings.json &&
    away dfs-client unshare /lost/hr ben && away dfs-client admin group remove team ben && away dfs-client admin user disable dora &&
    away dfs-client key remove k-gone && away dfs-client key remove k-late && away dfs-client key renew k-renewed &&
    away dfs-client admin user disable k-blocked && echo "the second secret" | away dfs-client key renew k-chosen --id CHOSEN &&
    away dfs-client key set k-ending --expires 2099-01-01 && take_over /lost && dfs-client key remove k-copy@away &&
    away cluster_down away && rm -r away && cluster_up away --workers 1 --replicas 1 --base-port $away_port &&
    { away dfs-client admin settings import settings.json 2>err || grep "k-late.*does not exist" err; } &&
    export DFS_CONFIG=$PWD/home/cluster.cfg && dfs-client remote remove away && connect && fail_back /lost && away is_revoked
'

test_expect_success 'its takeover does so after a repeated import' '
    away dfs-client admin settings import settings.json && away readers_are /lost/hr "anna ben k-valid" &&
    away dfs-client mirror check /lost 2>err && cat err && grep "key k-late of this cluster is disabled" err && ! grep "stays valid" err &&
    away dfs-client mirror promote --lost /lost 2>err && cat err && ! grep "stays valid" err && away is_revoked &&
    away dfs-client share --who /lost/late >holders && ! grep ^k- holders
'

test_expect_success 'the clusters stop cleanly' '
    cluster_down home && away cluster_down away
'

test_done
