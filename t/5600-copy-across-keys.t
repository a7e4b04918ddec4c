#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="cp and mv copy the data across a key boundary, and mv never loses a file"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/keys.sh"

# listing DIR: prints the types, modes, times, sizes, names and targets of a tree and its top.
listing () {
    dfs-client stat --json "$1" >top.json && json mode top.json && json mtime top.json &&
        dfs-client ls -lR --json "$1" >list.json && json "" list.json type mode mtime size path target | sed "s|$1/||"
}
# is_tree DIR: DIR is a faithful copy of /tree.
is_tree () {
    listing "$1" >actual && test_cmp expected actual && rm -rf back && dfs-client get -r "$1" back && diff -r --no-dereference tree back
}
exists () {
    dfs-client stat "$1" >/dev/null 2>&1
}
has_temporary () { # DIR
    dfs-client ls "$1" >names && grep -q "^\.dfs-mv-" names
}
# needs_token PATH: an administrator without the key of the vault cannot read the file.
needs_token () {
    test_must_fail on boss dfs-client cat "$1" 2>err && grep "vault import" err
}

test_expect_success 'a cluster has a plain tree, a managed directory and two vaults' '
    cluster_up c --workers 1 --replicas 1 --chunk-size 1MiB --master-key >/dev/null &&
    dfs-client mkdir --encrypt managed /acme && dfs-client mkdir --encrypt end-to-end /vault /other >tokens &&
    machine_add boss --admin && dfs-client admin user add anna --here --write / &&
    mkdir -p tree/sub/empty && random_file tree/large 2500000 L && echo small >tree/sub/small && : >tree/nothing &&
    truncate -s 3M tree/sparse && echo end >>tree/sparse && ln -s sub/small tree/link && chmod 750 tree/sub && chmod 600 tree/large &&
    touch -d 2001-02-03 tree/sub/small tree/sub tree && dfs-client put -r tree /tree && listing /tree >expected
'

test_expect_success 'cp -r keeps content, modes, times and symlinks through every kind of key' '
    from=/tree && for to in /acme/t /vault/t /other/t /plain; do
        dfs-client cp -r $from $to && is_tree $to && from=$to || return 1
    done && needs_token /other/t/sub/small &&
    chunk_ids /tree/large >first && chunk_ids /plain/large >second && test_cmp first second &&
    chunk_ids /acme/t/large >second && test "$(wc -l <second)" = 3 && test -z "$(comm -12 first second)"
'

test_expect_success 'cp replaces a file, obeys -n, follows a symlink and reads the history' '
    dfs-client cp /tree/link /vault/f && reads_as /vault/f tree/sub/small && dfs-client snapshot create before &&
    test_expect_code 4 dfs-client cp -n /tree/large /vault/f && dfs-client cp /tree/large /vault/f && reads_as /vault/f tree/large &&
    dfs-client cp --at before /vault/f /acme/old && reads_as /acme/old tree/sub/small &&
    dfs-client cp /tree/large /tree/nothing /acme/ && reads_as /acme/large tree/large && reads_as /acme/nothing tree/nothing
'

test_expect_success 'without the key, cp and mv fail and change nothing' '
    dfs-client chown boss /vault/f /tree/large && dfs-client ls -R / >before &&
    for command in "cp /vault/f /stolen" "cp /tree/large /vault/new" "mv --allow-plaintext /vault/f /stolen" "mv /tree/large /vault/new" "cp -r /vault /stolen"; do
        test_must_fail on boss dfs-client $command 2>err && grep "vault import" err || return 1
    done && dfs-client ls -R / >after && test_cmp before after
'

test_expect_success 'the copy of a key root gets a new key of the same kind' '
    dfs-client mkdir /nest && dfs-client mkdir --encrypt managed /nest/m && dfs-client mkdir --encrypt end-to-end /nest/m/v >/dev/null &&
    for dir in /nest /nest/m /nest/m/v; do dfs-client put tree/large $dir/z || return 1; done &&
    dfs-client cp -r /nest /nest2 >token && test "$(wc -l <token)" = 1 && needs_token /nest2/m/v/z &&
    on boss dfs-client vault import "$(cat token)" && on boss dfs-client cat /nest2/m/v/z | cmp - tree/large &&
    dfs-client rekey /nest2/m && reads_as /nest2/m/z tree/large && fails_with 2 "not encrypted" dfs-client rekey /nest2 &&
    dfs-client cp -r /nest/. /nest2 >token && test ! -s token &&
    dfs-client cp -r /nest /vault/nest >token && test ! -s token && reads_as /vault/nest/m/v/z tree/large
'

test_expect_success 'also from the history, but never in a plain directory with files' '
    dfs-client snapshot create nested && dfs-client rm -r /nest2 && dfs-client cp -r --at nested /nest2/m /m3 >token &&
    grep -q "^dfsvault1_" token && dfs-client rekey /m3 && needs_token /m3/v/z && reads_as /m3/v/z tree/large &&
    test_must_fail dfs-client cp -r /nest/m/. /plain 2>err && grep "copy to a new directory" err && is_tree /plain
'

test_expect_success 'mv carries a tree, a file and a symlink through every kind of key' '
    from=/plain && for to in /acme/moved /vault/moved /other/moved /plain; do
        dfs-client mv --allow-plaintext $from $to && is_tree $to && ! exists $from && from=$to || return 1
    done &&
    test_expect_code 4 dfs-client mv -n /plain/sub/small /vault/f && dfs-client mv /plain/sub/small /vault/f && reads_as /vault/f tree/sub/small &&
    dfs-client mv /plain/link /plain/large /vault/ && reads_as /vault/large tree/large &&
    dfs-client ls -l /vault >out && grep "link -> sub/small" out && ! exists /plain/link && ! exists /plain/large && ! has_temporary /vault
'

test_expect_success 'a key root in a moved tree keeps its key, except in a vault' '
    listing /nest >before && chunk_ids /nest/m/v/z >first && dfs-client mv /nest /acme/nest && ! exists /nest &&
    listing /acme/nest >after && test_cmp before after && chunk_ids /acme/nest/m/v/z >second && test_cmp first second &&
    dfs-client vault list >out && grep /acme/nest/m/v out &&
    dfs-client mv /acme/nest/m /other/m && ! exists /acme/nest/m && reads_as /other/m/v/z tree/large && needs_token /other/m/z
'

test_expect_success 'a private directory stays private, and one that cannot be read stops the move' '
    dfs-client cp -r /tree /closed && dfs-client share /closed/sub --private &&
    test_expect_code 5 dfs-client --user anna mv /closed /acme/closed && is_tree /closed && ! exists /acme/closed && ! has_temporary /acme &&
    dfs-client mv /closed /acme/closed && test_expect_code 5 dfs-client --user anna cat /acme/closed/sub/small
'

test_expect_success 'cp -r omits a private directory whose copy cannot be private' '
    dfs-client share /acme/closed/sub anna && fails_with 5 "files are not copied" dfs-client --user anna cp -r /acme/closed /opened &&
    reads_as /opened/large tree/large && ! exists /opened/sub/small
'

test_expect_success 'cp -r needs no permission on the parent of its source' '
    dfs-client admin user add carl --here && dfs-client share /acme/t/sub carl && dfs-client share /opened carl --write &&
    dfs-client --user carl cp -r /acme/t/sub /opened/carl && reads_as /opened/carl/small tree/sub/small
'

test_expect_success 'a move into a bucket drops a key only on request' '
    anna () { dfs-client --user anna "$@"; } && dfs-client mkdir /bucket && dfs-client bucket set --versioning enabled /bucket &&
    anna mkdir --encrypt managed /own && dfs-client admin policy create long --replicas 1 --history 99d &&
    dfs-client admin policy assign long /own && anna put tree/sub/small /own/f &&
    for option in -q --inherit-policy; do
        fails_with 5 "allow-plaintext" anna mv $option /own /bucket && ! exists /bucket/own || return 1
    done && anna mv --allow-plaintext /own /bucket 2>err && grep "kept the old policy.*--inherit-policy" err &&
    reads_as /bucket/own/f tree/sub/small && ! exists /own
'

test_expect_success 'an administrator keeps the owners, and a removed owner does not stop the move' '
    dfs-client admin user add leaver --here --write / && dfs-client --user leaver put -r tree /left && dfs-client chown anna /left/large &&
    dfs-client admin user remove leaver && dfs-client mv /left /acme/left && is_tree /acme/left &&
    dfs-client stat --json /acme/left/large >out && grep "owner.: *.anna" out
'

test_expect_success 'mv needs no history' '
    dfs-client admin policy create short --replicas 1 --history 0s && dfs-client mkdir /short && dfs-client admin policy assign short /short &&
    dfs-client put -r tree /short/t && dfs-client mv /short/t /vault/short && is_tree /vault/short && ! exists /short/t
'

# A rate limit holds the move in one of its steps.
test_expect_success 'mv that is killed while it copies leaves the source, and can be repeated' '
    dfs-client --user anna cp -r /tree /a && dfs-client admin limit anna --read 64KiB &&
    { dfs-client --user anna mv /a /acme/a & } && wait_until 30 has_temporary /acme && kill -KILL $! && test_expect_code 137 wait $! &&
    is_tree /a && ! exists /acme/a && dfs-client admin limit anna --read 10GiB &&
    dfs-client --user anna mv /a /acme/a && is_tree /acme/a && ! exists /a && ! has_temporary /acme
'

test_expect_success 'mv keeps the files that change while it copies' '
    dfs-client --user anna cp -r /tree /b && dfs-client admin limit anna --read 64KiB &&
    { dfs-client --user anna mv /b /acme/b 2>err & } && wait_until 30 has_temporary /acme &&
    echo changed >changed && dfs-client put changed /b/sub/small && dfs-client put changed /b/added &&
    dfs-client admin limit anna --read 10GiB && test_expect_code 4 wait $! && grep "/b/sub/small: was not deleted" err &&
    is_tree /acme/b && reads_as /b/sub/small changed && reads_as /b/added changed && ! exists /b/large
'

test_expect_success 'the repeated command makes no nested copy, and finishes once those files have moved' '
    test_expect_code 4 dfs-client --user anna mv /b /acme/b && ! exists /acme/b/b &&
    dfs-client --user anna mv /b/sub/small /acme/b/sub && dfs-client mv /b/added /acme/b &&
    dfs-client --user anna mv /b /acme/b && ! exists /b && ! exists /acme/b/b && reads_as /acme/b/sub/small changed
'

test_expect_success USER_XATTRS 'mv also keeps a file that only gets an extended attribute' '
    dfs-client --user anna cp -r /tree /x && cp -p tree/sub/small tagged && setfattr -n user.tag -v late tagged &&
    dfs-client admin limit anna --read 64KiB && { dfs-client --user anna mv /x /acme/x 2>err & } && wait_until 30 has_temporary /acme &&
    dfs-client sync -X tagged :/x/sub/small && dfs-client admin limit anna --read 10GiB && test_expect_code 4 wait $! &&
    grep "/x/sub/small: was not deleted" err && exists /x/sub/small
'

test_expect_success 'mv that is killed while it deletes is finished by the same command' '
    mkdir -p many && for i in $(seq 12); do mkdir many/$i && echo $i >many/$i/f || return 1; done &&
    dfs-client --user anna put -r many /many && dfs-client admin limit anna --ops 8 &&
    { dfs-client --user anna mv /many /acme/many & } && wait_until 60 exists /acme/many && kill -KILL $! && test_expect_code 137 wait $! &&
    exists /many && dfs-client mv /many /acme/many && ! exists /many && rm -rf back && dfs-client get -r /acme/many back && diff -r many back
'

test_expect_success 'the metadata is consistent' '
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
