#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="a mirror opens nothing and hides no omission if it lacks a round, a history or an administrator's view"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

# Runs one round of a mirror in the cluster CLUSTER, as a dfs-link does after its start.
round () { # CLUSTER PATH
    echo | "$builddir/t/sweep/mirror_steps" "$PWD/$1/cluster.cfg" "$2"
}
store () { # PATH…
    for path; do echo "$path" | dfs-client put -p - "$path" || return; done
}
mirror () { # PATH
    dfs-client mirror create "away:$1" "$1" && round home "$1"
}
fail_back () { # PATH
    away dfs-client mirror create "home:$1" "$1" >out && cat out && round away "$1"
}
may_read () { # NAME PATH
    dfs-client share --who "$2" >holders && grep "^$1 " holders
}
is_denied () { # NAME PATH
    dfs-client share --who "$2" >holders && ! grep "^$1 " holders
}

test_expect_success 'two clusters know each other' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && cluster_up home --workers 1 --replicas 1 &&
    away dfs-client remote invite --admin home >card && dfs-client remote add card &&
    dfs-client remote invite --admin away >card && away dfs-client remote add card &&
    away dfs-client admin user add anna --here && away dfs-client admin user add ben --here &&
    dfs-client admin user add carl --here && dfs-client remote add --users away
'

test_expect_success 'a merge repeats the revocations of keys after a takeover that has preceded the first round' '
    away store /early/f && for key in ours our-other; do away dfs-client key add --s3 $key --dir /early || return 1; done &&
    mirror /early && dfs-client mirror promote --lost /early && fail_back /early &&
    for dir in ended moved closed stays; do store /early/$dir/f && dfs-client share /early/$dir carl || return 1; done &&
    away dfs-client remote add --users home &&
    for key in theirs their-other; do dfs-client key add --s3 $key --dir /early || return 1; done &&
    back_up && away dfs-client mirror promote /early 2>err && end_job $back && grep "not mirroring it yet" err &&
    away dfs-client key remove ours && away dfs-client key remove theirs@home && dfs-client mirror promote --lost /early &&
    for dir in ended moved; do away dfs-client unshare /early/$dir carl@home || return 1; done && away dfs-client share --private /early/closed &&
    away dfs-client share /early/stays anna && dfs-client mv /early/moved /early/renamed && dfs-client share /early/closed everyone &&
    fail_back /early && is_denied ours@away /early && is_denied theirs /early && grep "removed ours@away" out && grep "key theirs " out &&
    may_read our-other@away /early && may_read their-other /early
'

test_expect_success 'so it does for permissions, and the mirror keeps none that the merge has omitted' '
    is_denied carl /early/ended && is_denied carl /early/renamed && may_read carl /early/stays && may_read carl /early/closed &&
    is_denied ben@away /early/closed && test "$(grep -c "^not merged" out)" = 1 && away is_denied anna /early/stays
'

test_expect_success 'it repeats the revocation of a copy after the last round, and keeps the key of another tree' '
    store /late/f /other/f && dfs-client key add --s3 late --dir /late && dfs-client key add --s3 other --dir /other &&
    dfs-client key add --s3 both --grant read:/late --grant read:/other && for top in /late /other; do
        away dfs-client mirror create home:$top $top && round away $top && away dfs-client mirror promote --lost $top &&
        dfs-client mirror create away:$top $top && round home $top || return 1
    done && dfs-client mirror promote --lost /other && fail_back /other && away dfs-client key remove late@home &&
    dfs-client mirror promote --lost /late && fail_back /late && is_denied late /late && may_read other /other &&
    may_read both /late && may_read both /other
'

test_expect_success 'a merge names the permissions and quotas that it does not copy' '
    away store /set/more/f /set/same/f /set/free/f /set/less/f && away dfs-client share /set/more anna && away dfs-client share /set/same anna everyone &&
    away dfs-client share --write /set/less anna && away dfs-client quota /set/same 1GiB && away dfs-client quota /set/free 1GiB && mirror /set &&
    away dfs-client share --write /set/more anna && away dfs-client share /set/less anna && away dfs-client quota /set/free none &&
    away store /set/new/f && away dfs-client share /set/new ben && away dfs-client quota /set/new 2GiB && away dfs-client mv /set/same /set/moved &&
    dfs-client mirror promote --lost /set && fail_back /set && is_denied ben@away /set/new &&
    sed -n "s/^not merged: \(.*\);.*/\1/p" out | sort >omitted && printf "%s\n" "the permission of anna on /set/more/" \
        "the permission of ben on /set/new/" "the quota of /set/free/" "the quota of /set/new/" | diff - omitted
'

test_expect_success 'a key follows a rename in the new primary, although the merge fills the former path again' '
    away store /refill/above/dir/f && away dfs-client key add --s3 refill --dir /refill/above/dir && mirror /refill &&
    dfs-client mirror promote --lost /refill && dfs-client mv /refill/above /refill/moved && away store /refill/above/dir/new && fail_back /refill &&
    away may_read refill /refill/moved/dir/f && away is_denied refill /refill/above/dir/new
'

# Gives each directory the content of another one, or only a new mode, and ends the history of that.
reuse () { # TOP
    for dir in seen unseen key above; do away dfs-client rm -r "$1/$dir" && away dfs-client mv "$1/hr-$dir" "$1/$dir" || return; done &&
    away dfs-client chmod 775 "$1/mode" "$1/key-mode" && away store "$1/same/new" && away dfs-client admin history prune "$1"
}
share_mirror () { # TOP
    for dir in seen unseen key above/sub hr-seen hr-unseen hr-key hr-above/sub mode key-mode same; do away store "$1/$dir/f" || return; done &&
    mirror "$1" && dfs-client share "$1/seen" carl && dfs-client share "$1/mode" carl && dfs-client key add --dir "$1/key-mode" "${1#/}-mode" &&
    away store /tick && round home "$1" && dfs-client key add --dir "$1/key" "${1#/}-key" &&
    for dir in unseen above/sub same; do dfs-client share "$1/$dir" carl || return; done
}

test_expect_success 'without a history, a reused name does not inherit the access that was given on the mirror' '
    share_mirror /reuse && reuse /reuse && round home /reuse && dfs-client mirror check /reuse && is_denied reuse-key /reuse/key/f &&
    for dir in seen unseen above/sub; do is_denied carl /reuse/$dir/f || return 1; done &&
    may_read carl /reuse/same/new && may_read carl /reuse/mode/f && may_read reuse-mode /reuse/key-mode/f &&
    dfs-client share /reuse/seen carl && away store /tick && round home /reuse && may_read carl /reuse/seen/f
'

test_expect_success 'the same holds if only the mirror lacks its history' '
    away store /local/a/f /local/b/f && mirror /local && dfs-client share /local/a carl && away dfs-client chmod 775 /local/a &&
    dfs-client quota /local 1 && away store /local/more && round home /local && dfs-client quota /local none && dfs-client admin history prune /local &&
    away dfs-client rm -r /local/a && away dfs-client mv /local/b /local/a && round home /local && dfs-client mirror check /local && is_denied carl /local/a/f
'

test_expect_success 'a mirror without --admin needs no history to keep the keys of the old primary valid' '
    dfs-client remote remove away && away dfs-client remote invite reader >card && dfs-client remote add card &&
    away store /plain/mode/f /plain/reused/f /plain/hr/f && for key in mode reused; do away dfs-client key add --dir /plain/$key $key || return 1; done &&
    mirror /plain && dfs-client mirror promote --lost /plain && dfs-client chmod 775 /plain/mode && dfs-client rm -r /plain/reused &&
    dfs-client mv /plain/hr /plain/reused && dfs-client admin history prune /plain && fail_back /plain && away dfs-client mirror check /plain &&
    away may_read mode /plain/mode/f && away is_denied reused /plain/reused/f
'

test_expect_success 'the clusters stop cleanly' '
    cluster_down home && away cluster_down away
'

test_done
