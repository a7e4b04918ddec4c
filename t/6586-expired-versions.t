#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A preview shows what a rule deletes, and the history brings expired versions back"
. "${srcdir:-.}/t/lib/cluster.sh"

will () { dfs-client --user will "$@"; }
rita () { dfs-client --user rita "$@"; }
store () { # PATH TEXT…
    store_path=$1 && shift && for text; do echo $text | will put -q - "$store_path" || return; done
}
old_id () { # PATH INDEX
    dfs-client version list --at before --json "$1" >versions.json && json "$2.version_id" versions.json
}
names () { # Prints the versions of the bucket as a preview names them.
    will version list $b >listed && awk 'NR > 1 { print $NF " (version " $1 ")" }' listed | sort
}
previews () { # COUNT
    will bucket rule add --dry-run --json $rule >preview.json 2>preview && test "$(json deleted preview.json)" = $1
}
has_expired () { names >left && comm -23 all left >gone && cmp -s gone predicted; }
misses () { # COUNT ARGUMENT…
    misses_count=$1 && shift && will restore --json --at before "$@" >restore.json 2>err && cat err &&
        test "$(json missing_versions restore.json)" = $misses_count
}
b=/top/sub/b
rule="--noncurrent-after 1d --expire-markers $b wrong"

test_expect_success 'an encrypted bucket has versions' '
    cluster_make c --workers 1 --replicas 1 --master-key && patient c/cluster.cfg &&
    printf "objects\n    lifecycle-day = 1s\n" >>c/cluster.cfg &&
    dfs-cluster start "$PWD/c" && export DFS_CONFIG="$PWD/c/cluster.cfg" && dfs-client mkdir -p /top/sub &&
    for user in will rita; do dfs-client admin user add -q $user --here || return 1; done &&
    dfs-client share -q /top will --manage && dfs-client share -q /top rita &&
    dfs-client mkdir --encrypt managed $b && store $b/f one && dfs-client snapshot create plain &&
    will bucket set -q --object-lock $b && store $b/f two three && store $b/f2 a b && will mkdir $b/d $b/hr &&
    store $b/d/gone deleted && will rm -r $b/d && store $b/hr/pay low high &&
    store $b/held kept && will version lock -q --legal-hold on $b/held && store $b/held new &&
    dfs-client snapshot create before && will version list --json $b >before.json && names >all &&
    will share -q --private $b/hr && misses 0 --dry-run /top && test_must_be_empty err
'

test_expect_success 'a preview changes nothing, and admits what it cannot see' '
    wait_until 60 previews 6 && test "$(json skipped preview.json)" = 0 && sed "s/^delete *//" preview | sort >predicted &&
    will bucket rule add --dry-run --prefix f --expire-on 2020-01-01 $b other >out && grep "^hide  *$b/f2 (version" out &&
    grep "delete 0 versions (0 B), and hide 2" out &&
    rita bucket rule add --dry-run $rule >out 2>err && grep "omits 2 of" err && ! grep pay out &&
    will bucket show $b >out && ! grep rule out && names >left && test_cmp all left
'

test_expect_success 'it also covers a directory without settings' '
    will mkdir /top/logs && store /top/logs/small x && store /top/logs/large xxxxxx &&
    will bucket rule add --dry-run --larger-than 3 --expire-on 2020-01-01 /top/logs r >out &&
    grep "^delete  */top/logs/large$" out && grep "delete 1 version (7 B)" out && will rm -r /top/logs
'

test_expect_success 'the rule deletes exactly the versions of its preview' '
    will bucket rule add -q $rule && wait_until 120 has_expired && will bucket rule remove -q $b wrong
'

test_expect_success 'every kind of restore counts the versions that it leaves out' '
    misses 5 /top/sub && grep "not bring back 5 deleted noncurrent versions" err && misses 5 --dry-run $b &&
    misses 5 --missing /top && misses 2 $b/f && misses 1 $b/hr && misses 0 $b/held && misses 1 --to $b/copy $b/f2
'

test_expect_success 'the history lists, reads and restores them' '
    will version list --at before --json $b >old.json && test_cmp before.json old.json &&
    test "$(rita version cat --at before $b/f null) $(rita version cat --at plain $b/f null)" = "one one" &&
    test_expect_code 3 will version restore $b/f null && test_expect_code 3 will version restore --at before $b/f unknown &&
    for i in 2 1 0; do will version restore --at before $b/f $(old_id $b/f $i) && will cat $b/f >>texts || return 1; done &&
    test "$(xargs <texts)" = "one two three" &&
    test_must_fail will version restore --at before $b/d/gone $(old_id $b/d/gone 0) 2>err && grep "delete marker" err &&
    will version restore --at before $b/d/gone $(old_id $b/d/gone 1) && test "$(will cat $b/d/gone)" = deleted &&
    store $b/f2 c && will version restore --at before $b/f2 $(old_id $b/f2 0) && test "$(will cat $b/f2)" = b
'

test_expect_success 'the current permissions apply to old versions' '
    test_expect_code 5 rita version restore --at before $b/f null &&
    rita version list --at before $b >out && grep $b/f out && ! grep pay out &&
    test_expect_code 5 rita version list --at before $b/hr/pay &&
    test_expect_code 5 rita version cat --at before $b/hr/pay $(old_id $b/hr/pay 1) &&
    dfs-client unshare /top rita && test_expect_code 5 rita version cat --at before $b/f null
'

test_expect_success 'a snapshot keeps them after the rest of the history has expired' '
    dfs-client admin policy create short --replicas 1 --history 0s && dfs-client mkdir /short &&
    dfs-client admin policy assign -r short /short && dfs-client share -q /short will --manage && will mkdir /short/d &&
    store /short/d/f one && will bucket set -q --versioning enabled /short && store /short/d/f two &&
    dfs-client snapshot create kept && store /short/d/f three && will stat --json /short/d/f >stat.json &&
    will version remove --all /short && will rmdir /short/d &&
    wait_until 120 test_must_fail will cat --at $(json version stat.json) /short/d/f &&
    will version restore --at kept /short/d/f null && test "$(will cat /short/d/f)" = one
'

test_expect_success 'the metadata is consistent' '
    cluster_down c && dfs-broker --config "$DFS_CONFIG" --node b1 --fsck
'

test_done
