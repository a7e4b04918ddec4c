#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="the settings of a mirror's directories stay with their content, and end with those of the primary"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

has () {
    dfs-client stat "$@" >/dev/null
}
# Runs one round of a mirror in the cluster CLUSTER, as a dfs-link does after its start.
round () { # CLUSTER PATH
    echo | "$builddir/t/sweep/mirror_steps" "$PWD/$1/cluster.cfg" "$2"
}
store () { # TEXT PATH
    echo "$1" | dfs-client put -p - "$2"
}
mirror () { # PATH
    dfs-client mirror create "away:$1" "$1" && round home "$1"
}
take_over () { # PATH
    mirror "$1" && dfs-client mirror promote --lost "$1"
}
fail_back () { # PATH
    away dfs-client mirror create "home:$1" "$1" && round away "$1"
}
reads () { # USER PATH
    dfs-client --user "$1" cat "$2"
}
is_denied () { # USER PATH
    has "$2" && test_expect_code 5 reads "$1" "$2"
}
is_private () { # PATH
    dfs-client share --json "$1" >share.json && test "$(json private share.json)" = true
}
quota_is () { # BYTES PATH
    dfs-client quota --json "$2" >quota.json && test "$(json 0.quota_bytes quota.json)" = "$1"
}
connect () {
    away dfs-client remote invite --admin home >card && dfs-client remote add card &&
    dfs-client remote invite --admin away >card && away dfs-client remote add card
}

test_expect_success 'two clusters know each other' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && cluster_up home --workers 1 --replicas 1 && connect &&
    away dfs-client admin user add anna --here && away dfs-client admin user add ben --here && dfs-client admin user add carl --here
'

test_expect_success 'a directory does not get the permissions of the one whose name it takes' '
    for dir in a hr p/a p/hr x y; do away store old /reuse/$dir/f || return 1; done && mirror /reuse &&
    for dir in a p/a x; do dfs-client share /reuse/$dir carl || return 1; done && away dfs-client share /reuse/hr anna &&
    away dfs-client rm -r /reuse/a /reuse/p/a && away dfs-client mv /reuse/hr /reuse/a && away dfs-client mv /reuse/p /reuse/q &&
    away dfs-client mv /reuse/q/hr /reuse/q/a && away dfs-client mv /reuse/x /reuse/t && away dfs-client mv /reuse/y /reuse/x &&
    away dfs-client mv /reuse/t /reuse/y && round home /reuse && dfs-client mirror check /reuse &&
    for dir in a q/a x; do is_denied carl /reuse/$dir/f || return 1; done
'

step () { # PATH
    echo >&7 && read -r reply <&8 && has "$1"
}
# Runs the dfs-link that compares only the changes, until it has received all events.
next_round () {
    away store text /live/mark$((marks += 1)) && wait_until 60 step /live/mark$marks
}

test_expect_success 'a running dfs-link also replaces it, and records its settings' '
    for dir in a hr; do away store old /live/$dir/f || return 1; done && away dfs-client quota /live/hr 1MiB && mirror /live &&
    mkfifo requests replies && { "$builddir/t/sweep/mirror_steps" "$PWD/home/cluster.cfg" /live <requests >replies & } &&
    exec 7>requests 8<replies && next_round && dfs-client share /live/a carl &&
    away dfs-client rm -r /live/a && away dfs-client mv /live/hr /live/a && next_round && is_denied carl /live/a/f &&
    away dfs-client share --private /live/a && next_round && is_private /live/a &&
    away dfs-client unshare --private /live/a && next_round && next_round && ! is_private /live/a &&
    exec 7>&- 8<&- && wait $! && dfs-client mirror promote --lost /live && quota_is 1048576 /live/a
'

test_expect_success 'so does the first round of an old primary' '
    for dir in a hr; do away store old /name/$dir/f || return 1; done && away dfs-client share /name/a everyone && take_over /name &&
    dfs-client rm -r /name/a && dfs-client mv /name/hr /name/a && fail_back /name && away is_denied ben /name/a/f
'

# Gives three directories in the old primary access that no takeover copies.
share_locally () { # PATH
    for dir in all key same hr1 hr2; do away store old "$1/$dir/f" || return 1; done &&
    away dfs-client share "$1/all" everyone ben && away dfs-client share "$1/same" everyone &&
    away dfs-client key add --dir "$1/key" "${1#/}-key" && away dfs-client key add --dir "$1/same" "${1#/}-same"
}
reuse_names () { # PATH
    dfs-client rm -r "$1/all" "$1/key" && dfs-client mv "$1/hr1" "$1/all" && dfs-client mv "$1/hr2" "$1/key"
}
only_same_is_shared () { # PATH [SUFFIX]
    away dfs-client mirror check "$1" && away is_denied ben "$1/all$2/f" && away test_must_fail reads "${1#/}-key" "$1/key$2/f" &&
    away reads anna "$1/same/f" && away reads "${1#/}-same" "$1/same/f" && away dfs-client key remove "${1#/}-key"
}

test_expect_success 'an old primary needs no history of the new one to keep its access from other content' '
    share_locally /new-gone && take_over /new-gone && reuse_names /new-gone && dfs-client admin history prune /new-gone &&
    fail_back /new-gone && only_same_is_shared /new-gone
'

test_expect_success 'it needs no history of its own, and keeps a permission that is given again' '
    share_locally /old-gone && take_over /old-gone && fail_back /old-gone && reuse_names /old-gone &&
    away store text /tick && away dfs-client admin history prune /old-gone && dfs-client admin history prune /old-gone && round away /old-gone &&
    only_same_is_shared /old-gone && away dfs-client share /old-gone/all ben && round away /old-gone && away reads ben /old-gone/all/f
'

test_expect_success 'the same holds in a bucket with versions' '
    away dfs-client mkdir /bucket && away dfs-client bucket set -q --versioning enabled /bucket &&
    share_locally /bucket && take_over /bucket && fail_back /bucket && reuse_names /bucket && round away /bucket && only_same_is_shared /bucket
'

test_expect_success 'it also holds after a rename in a round that has not completed' '
    share_locally /half && take_over /half && fail_back /half && away dfs-client quota / 1 && store more /half/more &&
    for dir in all key; do dfs-client mv /half/$dir /half/$dir.2 || return 1; done && round away /half &&
    away has /half/all.2 && ! away has /half/more && dfs-client rm -r /half/all.2 /half/key.2 && dfs-client mv /half/hr1 /half/all.2 &&
    dfs-client mv /half/hr2 /half/key.2 && away dfs-client quota / none && round away /half &&
    only_same_is_shared /half .2
'

test_expect_success 'access that was given after the last round stays if the history shows the same directory' '
    away store old /late/same/f && take_over /late && away dfs-client share /late/same everyone && away dfs-client key add --dir /late/same late &&
    dfs-client mv /late/same /late/moved && fail_back /late && store more /late/moved/more && dfs-client admin history prune /late &&
    round away /late && away reads anna /late/moved/more && away reads late /late/moved/more
'

test_expect_success 'a protection ends with that of the primary, unless the mirror had it first' '
    for dir in a m own; do away store old /open/top/$dir/f || return 1; done && away dfs-client share --private /open &&
    away dfs-client share --private /open/top/a && away dfs-client share --enforce-modes /open/top/m && away dfs-client admin id set home 0:0 &&
    away dfs-client chmod 600 /open/top/m/f && mirror /open/top && dfs-client share /open carl && dfs-client share --private /open/top/own &&
    away dfs-client share --private /open/top/own && round home /open/top && is_denied carl /open/top/a/f &&
    for dir in "" /top/a /top/own; do away dfs-client unshare --private /open$dir || return 1; done && away dfs-client mv /open/top/a /open/top/b &&
    away dfs-client unshare --enforce-modes /open/top/m && round home /open/top &&
    reads carl /open/top/b/f && reads carl /open/top/m/f && is_denied carl /open/top/own/f
'

test_expect_success 'that also holds for the protections that arrive in a round with renames' '
    for dir in old own both gone; do away store old /pass/$dir/f || return 1; done && away dfs-client share --private /pass/gone && mirror /pass &&
    dfs-client share --private /pass/own && dfs-client share --private /pass/both && away store new /pass/new/f &&
    for dir in old own both new; do away dfs-client share --private /pass/$dir || return 1; done && away dfs-client unshare --private /pass/gone &&
    away dfs-client mv /pass/both /pass/new/both && away dfs-client mv /pass/gone /pass/open && round home /pass && is_private /pass/new &&
    for dir in old own new/both new; do away dfs-client unshare --private /pass/$dir || return 1; done && round home /pass &&
    ! is_private /pass/new && ! is_private /pass/old && ! is_private /pass/open && is_private /pass/own && is_private /pass/new/both
'

test_expect_success 'a failback does not make a tree private because it lies in a private directory' '
    away store old /dept/docs/f && away dfs-client share --private /dept anna && take_over /dept/docs && is_private /dept/docs &&
    fail_back /dept/docs && away reads anna /dept/docs/f && away dfs-client mirror check /dept/docs
'

test_expect_success 'it does if the new primary has gained the protection since the takeover' '
    away store old /gain/docs/f && away dfs-client share /gain anna && take_over /gain/docs && fail_back /gain/docs &&
    dfs-client share --private /gain && round away /gain/docs && away is_denied anna /gain/docs/f &&
    dfs-client unshare --private /gain && round away /gain/docs && away reads anna /gain/docs/f
'

test_expect_success 'permissions that the takeover has not copied end where the new primary makes a directory private' '
    for dir in early late/sub moved open; do away store old /all/$dir/f && away dfs-client share /all/$dir everyone ben || return 1; done &&
    take_over /all && dfs-client share --private /all/early && fail_back /all && away is_denied ben /all/early/f &&
    dfs-client share --private /all/late && dfs-client mv /all/moved /all/early && round away /all &&
    away is_denied ben /all/late/sub/f && away is_denied ben /all/early/moved/f && away reads anna /all/open/f
'

test_expect_success 'the quotas of an old primary follow those of the new one' '
    head -c 3M /dev/urandom >three && for dir in more none; do away dfs-client mkdir -p /quota/$dir && away dfs-client quota /quota/$dir 1MiB || return 1; done &&
    take_over /quota && dfs-client quota /quota/more 4MiB && dfs-client quota /quota/none none && dfs-client put three /quota/more/ &&
    dfs-client put three /quota/none/ && fail_back /quota && away dfs-client mirror check /quota && away quota_is 4194304 /quota/more
'

test_expect_success 'they do not stop a round that adds a file before it removes another' '
    dfs-client mv /quota/more/three /quota/more/other && printf "\n\n" | "$builddir/t/sweep/mirror_steps" "$PWD/away/cluster.cfg" /quota &&
    away has /quota/more/other && away dfs-client mirror promote --lost /quota && away quota_is 4194304 /quota/more
'

# Starts a dfs-link for one mirror, which keeps its lock between the steps.
hold () { # CLUSTER PATH
    { "$builddir/t/sweep/mirror_steps" "$PWD/$1/cluster.cfg" "$2" <requests >replies & } && holder=$! && exec 7>requests 8<replies && step /
}
let_go () {
    exec 7>&- 8<&- && wait $holder
}
is_demoted () { # PATH
    step / && { away dfs-client mirror list >out || :; } && grep "^$1 " out
}
may_read () { # KEY PATH
    dfs-client share --who "$2" >holders && grep "^$1 " holders
}

test_expect_success 'a key for two trees stays valid in the old primary while the second takeover waits for the lock' '
    away store old /one/a/f && away store old /two/a/f && away dfs-client key add --s3 both --grant read:/one/a --grant read:/two/a &&
    take_over /one && dfs-client mirror create away:/two /two && hold home /two &&
    { dfs-client mirror promote /two 7>&- 8<&- & } && takeover=$! && wait_until 60 is_demoted /two && round away /two &&
    let_go && hold away /two && wait $takeover && step / && let_go && away may_read both /two/a &&
    dfs-client key remove both@away && round away /two && ! away may_read both /two/a && away dfs-client key remove both
'

test_expect_success 'a key gets no second tree under a policy that has changed since the first takeover' '
    policy="{\"Statement\":{\"Effect\":\"Allow\",\"Action\":\"s3:GetObject\",\"Resource\":[\"arn:aws:s3:::first/*\",\"arn:aws:s3:::second/*\"]}}" &&
    away store old /first/f && away store old /second/f && echo "$policy" >policy && away dfs-client key add ruled --policy policy &&
    take_over /first && sed -i s/GetObject/PutObject/ policy && away dfs-client key set ruled --policy policy &&
    take_over /second 2>err && grep "key ruled not copied.*another policy" err
'

test_expect_success 'a planned drill keeps the access to trees below private directories' '
    away store old /plain/docs/f && away dfs-client share /plain anna && dfs-client mkdir /plain && dfs-client share --private /plain carl &&
    dfs-client share --enforce-modes /plain && away dfs-client chmod 600 /plain/docs/f && dfs-client admin id set away 0:0 &&
    away store old /team/docs/f && away dfs-client share --private /team anna && mirror /plain/docs && mirror /team/docs && link_up && back_up &&
    for top in /plain/docs /team/docs; do
        dfs-client mirror promote $top && away dfs-client mirror promote $top && away reads anna $top/f || return 1
    done &&
    kill $link $back && wait $link $back && ! is_private /plain/docs
'

has_rival () {
    { dfs-client status >out || :; } && grep "MIRROR_STUCK .*/both: cluster away accepts changes" out
}
has_no_rival () {
    ! has_rival && grep "^cluster home" out
}

test_expect_success 'the health shows that both clusters are primaries, until they are merged' '
    away store old /both/f && take_over /both && fail_back /both && round home /both && away dfs-client mirror remove /both &&
    link_up && wait_until 300 has_rival && ! grep "cluster home: ok" out && kill $link && wait $link &&
    away dfs-client mirror create --merge home:/both /both && link_up && wait_until 300 has_no_rival && kill $link && wait $link
'

test_expect_success 'a rebuilt cluster follows renames since its export, and does not undo the revocation of everyone' '
    for dir in old gone open revoked; do away store old /new/$dir/f && away dfs-client share /new/$dir everyone || return 1; done &&
    away dfs-client admin settings export --secrets settings.json && away dfs-client unshare /new/revoked everyone && take_over /new &&
    dfs-client mv /new/old /new/renamed && dfs-client rm -r /new/gone && away cluster_down away && rm -r away &&
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && away dfs-client admin settings import settings.json &&
    away dfs-client admin user add dora --here && export DFS_CONFIG=$PWD/home/cluster.cfg && dfs-client remote remove away && connect &&
    fail_back /new && away dfs-client mirror check /new && away reads dora /new/open/f && away reads dora /new/renamed/f &&
    away is_denied dora /new/revoked/f
'

test_expect_success 'the clusters stop cleanly' '
    cluster_down home && away cluster_down away
'

test_done
