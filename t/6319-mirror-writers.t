#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="no round or merge destroys a file that a user has saved, and a mirror of the root has a way back"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

round () { # CLUSTER PATH
    echo | "$builddir/t/sweep/mirror_steps" "$PWD/$1/cluster.cfg" "$2"
}
store () { # TEXT PATH
    echo "$1" | dfs-client put -p - "$2"
}
holds () { # TEXT PATH
    test "$(dfs-client cat "$2")" = "$1"
}
mirror () { # PATH
    dfs-client mirror create "away:$1" "$1" && round home "$1"
}
is_refused () { # COMMAND…
    ! "$@" 2>refusal && grep read-only refusal
}
has_state () { # PATH STATE
    dfs-client mirror list >list
    grep "^$1  *$2 " list
}
is_marked_by () { # PRIMARY
    is_refused dfs-client cp /local away:/plan/lost && grep "home:$1:" refusal
}
is_forgotten () { # PATH
    ! has_state "$1" "[a-z]*"
}

test_expect_success 'two clusters know each other' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && cluster_up home --workers 1 --replicas 1 &&
    away dfs-client remote invite --admin home >card && dfs-client remote add card &&
    dfs-client remote invite --admin away >card && away dfs-client remote add card && store local /local
'

test_expect_success 'a mirror is not copied again without the protection of its moved parent' '
    away store secret /pay/f && dfs-client mkdir /hr && dfs-client share --private /hr &&
    dfs-client mirror create away:/pay /hr/pay && round home /hr/pay && dfs-client mv /hr /staff &&
    round home /hr/pay && has_state /hr/pay stuck && grep "moved or deleted" list && test_expect_code 3 dfs-client stat /hr &&
    dfs-client mkdir -p /hr/pay && round home /hr/pay && test_expect_code 3 dfs-client stat /hr/pay/f &&
    dfs-client rm -r /hr && dfs-client mv /staff /hr && round home /hr/pay && has_state /hr/pay mirror && dfs-client mirror remove /hr/pay
'

test_expect_success 'a running round does not copy it again either' '
    dfs-client mirror create away:/pay /hr/again && broker=$(sed -n "s/^pid //p" away/run/b1.ready) && kill -STOP $broker &&
    test_when_finished "kill -CONT $broker" && { round home /hr/again & } && steps=$! &&
    wait_until 60 dfs-client stat /hr/again && dfs-client mv /hr /staff && kill -CONT $broker && wait $steps &&
    test_expect_code 3 dfs-client stat /hr && dfs-client mirror remove /hr/again
'

test_expect_success 'the administrator cannot write between a failback and its first round' '
    away store old /back/old && mirror /back && dfs-client mirror promote --lost /back &&
    away dfs-client mirror create home:/back /back && is_refused away store lost /back/lost &&
    store new /back/new && round away /back && away holds new /back/new
'

test_expect_success 'an existing directory is read-only as soon as it is a mirror, but not after a refusal' '
    away store old /copy/old && dfs-client cp -r away:/copy /copy && store own /copy/own &&
    test_must_fail dfs-client mirror create away:/copy /copy && dfs-client rm /copy/own &&
    dfs-client mirror create away:/copy /copy && is_refused store lost /copy/lost &&
    away store new /copy/new && round home /copy && holds new /copy/new
'

test_expect_success 'a removed mirror becomes writable only after the last round' '
    mkfifo steps && { "$builddir/t/sweep/mirror_steps" "$PWD/home/cluster.cfg" /copy <steps >rounds & } && exec 7>steps &&
    echo >&7 && wait_until 60 test -s rounds && { dfs-client mirror remove /copy 7>&- & } && remover=$! &&
    wait_until 60 is_forgotten /copy && is_refused store lost /copy/lost && exec 7>&- && wait $remover && store kept /copy/kept
'
exec 7>&-

test_expect_success 'a repeated merge counts the conflicts of the first attempt' '
    away store old /twice/a && away store old /twice/full/old && mirror /twice && dfs-client mirror promote --lost /twice &&
    store ours /twice/a && away store theirs /twice/a && head -c 2M /dev/zero | away dfs-client put - /twice/full/large &&
    dfs-client quota /twice/full 1MiB && test_must_fail away dfs-client mirror create home:/twice /twice &&
    dfs-client conflict list /twice | grep "from away" && dfs-client quota /twice/full none &&
    away dfs-client mirror create home:/twice /twice >out && grep "with 1 conflict " out
'

test_expect_success 'a failback does not take rewritten and renamed files for their old content' '
    mkdir -p good/docs bad/docs && for i in $(seq 1001); do echo good >good/docs/$i && echo bad >bad/docs/$i || return 1; done &&
    away dfs-client put -q -r good /ransom && away dfs-client mkdir /ransom/locked && mirror /ransom &&
    away dfs-client stat --json /ransom/docs/1 >before.json && away dfs-client put -q -r bad/. /ransom &&
    away dfs-client mv $(seq -f /ransom/docs/%g 1001) /ransom/locked && away dfs-client stat --json /ransom/locked/1 >after.json &&
    test "$(json inode after.json)" = "$(json inode before.json)" && round home /ransom && holds good /ransom/docs/1 &&
    dfs-client mirror promote --lost /ransom && away dfs-client mirror create home:/ransom /ransom >out &&
    grep "deletion of 1001 entries" out && holds good /ransom/docs/1 && holds bad /ransom/locked/1
'

test_expect_success 'the invitation cannot write to the old primary of a planned takeover' '
    away store old /plan/old && mirror /plan && link_up && { dfs-client mirror promote /plan & } && promoter=$! &&
    wait_until 120 has_state /plan primary && is_refused dfs-client cp /local away:/plan/lost && back_up && wait $promoter
'

test_expect_success 'a canceled takeover does not make a source writable that is itself a mirror' '
    dfs-client mirror create away:/plan /chain && wait_until 120 has_state /chain mirror && kill -STOP $link &&
    away store new /outside && { dfs-client mirror promote /chain & } && promoter=$! &&
    wait_until 60 is_marked_by /chain && kill $promoter && ! wait $promoter && kill -CONT $link &&
    is_marked_by /chain && dfs-client mirror remove /chain
'
kill -CONT "$link"

test_expect_success 'a drill with a mirror of the root has a way back' '
    for top in /back /twice /ransom /plan; do away dfs-client mirror remove $top && dfs-client mirror remove $top || return 1; done &&
    dfs-client mirror create away:/ /away && wait_until 120 has_state /away mirror && dfs-client mirror promote /away &&
    store new /away/during && is_refused away dfs-client mkdir /.dfs2 && away dfs-client mirror confirm-deletes / &&
    away dfs-client mirror promote / && away holds new /during && away store later /later && wait_until 120 holds later /away/later &&
    dfs-client mirror promote /away && away dfs-client mirror remove / && away store free /free && kill $link $back && wait $link $back
'

test_done
