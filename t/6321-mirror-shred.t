#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="a shred covers the copies that mirrors have made of a key root, and no other key"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

round () { # CLUSTER PATH
    echo | "$builddir/t/sweep/mirror_steps" "$PWD/$1/cluster.cfg" "$2"
}
mirror () { # PATH
    dfs-client mirror create "away:$1" "$1" && round home "$1"
}
fail_back () { # PATH
    away dfs-client mirror create "home:$1" "$1" && round away "$1"
}
preview () {
    dfs-client admin encryption shred "$@"
}
shred () {
    preview --force "$@"
}
encrypted () { # PATH [NAME]
    dfs-client mkdir -p --encrypt managed "$1" && echo secret | dfs-client put - "$1/${2-f}"
}
is_shredded () { # SNAPSHOT PATH
    test_expect_code 5 dfs-client cat --at "$1" "$2"
}

test_expect_success 'two clusters know each other' '
    cluster_up away --workers 1 --replicas 1 --master-key --base-port $away_port && cluster_up home --workers 1 --replicas 1 --master-key &&
    away dfs-client remote invite --admin home >card && dfs-client remote add card &&
    dfs-client remote invite --admin away >card && away dfs-client remote add card
'

test_expect_success 'a shred covers the former paths, also in another mirrored tree, and spares a deleted neighbor' '
    away encrypted /keys/a && away encrypted /keys/other && away dfs-client mkdir /archive && mirror /keys && mirror /archive &&
    dfs-client snapshot create first && away dfs-client mv /keys/a /keys/b && away dfs-client rm -r /keys/other &&
    away dfs-client admin history prune /keys && round home /keys && dfs-client snapshot create moved &&
    away dfs-client mv /keys/b /archive/c && round home /keys && round home /archive && away shred /archive/c && round home /archive &&
    dfs-client cat --at first /keys/a/f && shred /archive/c && is_shredded first /keys/a/f && is_shredded moved /keys/b/f &&
    dfs-client cat --at first /keys/other/f
'

test_expect_success 'an ordinary directory does not get the key of the one whose name it takes' '
    away encrypted /plain/a && mirror /plain && away dfs-client mv /plain/a /plain/b && echo new | away dfs-client put -p - /plain/a/g &&
    away dfs-client admin history prune /plain && round home /plain && away shred /plain/b && round home /plain &&
    shred /plain/b && dfs-client cat /plain/a/g
'

test_expect_success 'a shred in a mirror spares the directory that has since taken the name' '
    away encrypted /next/a && mirror /next && dfs-client snapshot create old &&
    away shred /next/a && away encrypted /next/a g && round home /next &&
    ! shred /next/a 2>err && grep mirror err && grep "add --at" err && dfs-client cat /next/a/g &&
    ! preview /next/a >out 2>err && grep "read-only mirror" err && grep "add --at" err && test ! -s out
'

test_expect_success 'a shred with --at destroys the key of the earlier directory' '
    dfs-client snapshot create new && ! shred --at new /next/a 2>err && grep "read-only mirror" err &&
    test_expect_code 2 preview --at old /next/a && dfs-client cat --at old /next/a/f &&
    shred --at old /next/a && is_shredded old /next/a/f && dfs-client cat /next/a/g && dfs-client cat --at new /next/a/g &&
    echo more | away dfs-client put - /next/a/h && round home /next && dfs-client cat /next/a/h
'

test_expect_success 'a mirror and a merge keep a key root that cp has made' '
    away encrypted /seed/a && dfs-client cp -r away:/seed /seed && inode=$(dfs-client stat /seed/a | grep -o "inode [0-9]*,") &&
    mirror /seed && dfs-client stat /seed/a | grep "$inode" &&
    dfs-client mirror promote --lost /seed && echo late | away dfs-client put - /seed/a/late && fail_back /seed && dfs-client cat /seed/a/late
'

test_expect_success 'key roots that have swapped their names keep apart without a history' '
    away encrypted /swap/a && away encrypted /swap/b g && mirror /swap && dfs-client snapshot create second &&
    away dfs-client mv /swap/a /swap/x && away dfs-client mv /swap/b /swap/a && away dfs-client mv /swap/x /swap/b &&
    away dfs-client admin history prune /swap && round home /swap && dfs-client snapshot create third &&
    away shred /swap/b && round home /swap && shred /swap/b && is_shredded second /swap/a/f &&
    dfs-client cat /swap/a/g && dfs-client cat --at third /swap/a/g
'

test_expect_success 'a merge closes the renamed original of a file that the old primary has moved into an encrypted directory' '
    away encrypted /both/safe && echo salaries | away dfs-client put - /both/open && mirror /both && dfs-client mirror promote --lost /both &&
    dfs-client mv /both/open /both/renamed && away dfs-client mv /both/open /both/safe && fail_back /both &&
    dfs-client ls /both >names && ! grep renamed names && dfs-client cat "/both/$(grep unplaced names)/renamed" && dfs-client cat /both/safe/open
'

test_expect_success 'a merge keeps two key roots of one name apart, and leaves the modes of renamed files' '
    away encrypted /merge/a && away dfs-client chmod 644 /merge/a/f && mirror /merge && dfs-client mirror promote --lost /merge &&
    dfs-client mv /merge/a /merge/b && encrypted /merge/a g && echo late | away dfs-client put - /merge/a/late && fail_back /merge &&
    test "$(dfs-client ls /merge/a)" = g && dfs-client ls -l /merge/b/f | grep "^-rw-r--r--" &&
    conflict=/merge/$(dfs-client ls /merge | sed -n "s|^\(a (from .*)\)/*$|\1|p") && dfs-client cat "$conflict/late"
'

test_expect_success 'a shred destroys nothing until the conflict copy is deleted, and then covers it' '
    test_expect_code 4 preview /merge/b 2>err && grep "also encrypts /merge/a (from" err &&
    test_expect_code 4 shred /merge/b 2>err && grep "also encrypts /merge/a (from" err && dfs-client cat /merge/b/f "$conflict/late" &&
    dfs-client snapshot create fourth && dfs-client rm -r "$conflict" /merge/a && shred /merge/b &&
    is_shredded fourth "$conflict/late" && dfs-client cat --at fourth /merge/a/g
'

test_expect_success 'a mirror does not return as plaintext after a shred of its parent' '
    echo secret | away dfs-client put -p - /open/f && encrypted /tenant && dfs-client mirror create away:/open /tenant/m &&
    round home /tenant/m && shred /tenant && round home /tenant/m && test_expect_code 3 dfs-client stat /tenant &&
    dfs-client mirror remove /tenant/m
'

test_expect_success 'a shred of the top of a mirror says how to erase the names' '
    away encrypted /top && mirror /top && dfs-client snapshot create fifth && away shred /top &&
    test_expect_code 1 shred /top 2>err && grep "mirror remove" err && ! grep -e --at err && is_shredded fifth /top/f &&
    dfs-client mirror remove /top && shred /top && test_expect_code 3 dfs-client ls --at fifth /top
'

test_expect_success 'the clusters stop cleanly' '
    cluster_down home && away cluster_down away
'

test_done
