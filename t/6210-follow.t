#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-link keeps a tree like its home in another cluster"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"
fuse_prereq

tree_is () { # STATE
    dfs-client trees --json >trees.json && test "$(json 0.here trees.json)" = "$1"
}

test_expect_success 'two clusters that know each other' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && cluster_up home --workers 1 --replicas 1 &&
    mkdir -p docs/a && random_file docs/a/big 9000000 1 && random_file docs/small 3000 2 && away dfs-client put -r docs / &&
    away dfs-client admin cluster card >card && dfs-client admin cluster add card
'

test_expect_success 'a tree that would lose something is not taken for a copy' '
    dfs-client mkdir /taken && dfs-client put docs/small /taken/mine &&
    test_expect_code 4 dfs-client admin tree follow away:/docs /taken 2>err && cat err && grep -q "/taken: 1 existing path would be deleted" err &&
    test_expect_code 3 dfs-client admin tree follow away:/none /docs 2>err && cat err && grep -q "away:/none: no such" err && test -z "$(dfs-client trees)"
'

test_expect_success 'it follows its home' '
    dfs-client admin tree follow away:/docs && link_up && wait_until 30 tree_is follower && wait_until 30 same_names /docs && dfs-client trees
'

test_expect_success 'a tree may be called as it likes, and keeps none of the others back' '
    odd=$(printf "/sch\303\266n \366 \\\\ \"") && away dfs-client mkdir "$odd" && away dfs-client put docs/small "$odd/f" && dfs-client admin tree follow "away:$odd" &&
    wait_until 30 dfs-client stat "$odd/f" && dfs-client trees >out && cat out && grep -q "^/schön .xf6" out && dfs-client trees --json | grep -q "xf6" &&
    dfs-client admin tree forget "$odd" && wait_until 30 tree_is follower
'

test_expect_success 'what is changed, moved and removed there is so here in seconds' '
    away dfs-client put docs/small /docs/new && away dfs-client mv /docs/a/big /docs/moved && away dfs-client rm /docs/small &&
    wait_until 30 same_names /docs && away dfs-client cat /docs/moved | cmp - docs/a/big
'

test_expect_success 'only directories that changed are compared: swapped ones, a file written in places, a restored tree' '
    mkdir -p swap/one/deep swap/two && echo 1 >swap/one/deep/f && echo 2 >swap/two/g && away dfs-client put -r swap /docs/ && wait_until 30 same_names /docs &&
    away dfs-client mv /docs/swap/one /docs/swap/t && away dfs-client mv /docs/swap/two /docs/swap/one && away dfs-client mv /docs/swap/t /docs/swap/two &&
    wait_until 30 same_names /docs && dfs-client cat /docs/swap/two/deep/f | grep -x 1 &&
    random_file part 9000000 p && away dfs-client put part /docs/part && wait_until 30 same_names /docs &&
    DFS_CONFIG=$PWD/away/cluster.cfg "$builddir/doc/examples/patch" /docs/part 4000000 patched && away dfs-client cat /docs/part >there &&
    is_there () { dfs-client cat /docs/part | cmp - there; } && wait_until 30 is_there &&
    away dfs-client rm -r /docs/swap && wait_until 30 same_names /docs && away dfs-client restore /docs/swap && wait_until 30 same_names /docs &&
    dfs-client cat /docs/swap/two/deep/f | grep -x 1 && grep "round.*directories=[1-9]" home/logs/l1.log
'

test_expect_success 'of a large directory only the names that change are looked at' '
    mkdir large && (cd large && seq 900 | xargs touch) && away dfs-client put -r large /docs/ && wait_until 60 same_names /docs && n=0 &&
    is_named () { n=$((n + 1)) && echo $n >new && away dfs-client put new /docs/large/$((n % 9)) && grep "round.*directories=1 listed=0 files=1 " home/logs/l1.log; } &&
    wait_until 60 is_named && away dfs-client rm /docs/large/500 && away dfs-client mv /docs/large/600 /docs/large/moved &&
    away dfs-client put docs/small /docs/large/700 && wait_until 30 same_names /docs && away dfs-client rm -r /docs/large && wait_until 60 same_names /docs
'

test_expect_success 'what is changed in the copy is changed at its home, if that lets us' '
    test_expect_code 5 dfs-client put docs/small /docs/mine 2>err && cat err && grep -q "in cluster away: " err && test_must_fail dfs-client rm /docs/new &&
    away dfs-client share /docs clusters --write && dfs-client put docs/small /docs/mine && away dfs-client cat /docs/mine | cmp - docs/small &&
    cat docs/a/big | dfs-client put - /docs/piped && away dfs-client cat /docs/piped | cmp - docs/a/big && dfs-client put -r docs /docs/tree &&
    dfs-client mkdir /docs/made && dfs-client mv /docs/mine /docs/made/moved &&
    wait_until 30 dfs-client stat /docs/piped && dfs-client cp /docs/piped /docs/made/copied && dfs-client rm /docs/piped &&
    dfs-client rm -r /docs/tree/a && away dfs-client stat /docs/made/moved /docs/made/copied /docs/tree/small &&
    test_expect_code 3 away dfs-client stat /docs/piped && test_expect_code 3 away dfs-client stat /docs/tree/a && wait_until 30 same_names /docs
'

test_expect_success 'whether it is as its home can be checked; what is not is named and mended' '
    dfs-client admin tree check /docs >out && cat out && grep -q "^/docs matches away:/docs as of 20.* paths and their contents" out &&
    dfs-client --user link rm /docs/made/moved && is_found () { dfs-client admin tree check /docs >out 2>err; test $? = 7; } && wait_until 60 is_found &&
    cat out err && test "$(cat out)" = "differs: /docs/made/moved" && grep -q "1 of .* paths differ from away:/docs" err && wait_until 60 same_names /docs &&
    wait_until 60 dfs-client admin tree check /docs && test_expect_code 2 dfs-client admin tree check && test_expect_code 3 dfs-client admin tree check /none
'

tag () { # FILE VALUE
    /usr/bin/python3 -c 'import os, sys; os.setxattr(sys.argv[1], "user.tag", sys.argv[2].encode())' "$@"
}
has_tag () {
    test "$(/usr/bin/python3 -c 'import os, sys; print(os.getxattr(sys.argv[1], "user.tag").decode())' "$1")" = "$2"
}
untag () {
    /usr/bin/python3 -c 'import os, sys; os.removexattr(sys.argv[1], "user.tag")' "$1"
}
has_no_tag () {
    /usr/bin/python3 -c 'import os, sys; sys.exit("user.tag" in os.listxattr(sys.argv[1]))' "$1"
}
test_expect_success FUSE 'extended attributes come as well, also when nothing else changes' '
    mkdir far near && away dfs-mount -o rw "$PWD/far" && dfs-mount -o rw "$PWD/near" && tag far/docs/new blue && tag far/docs/made green &&
    wait_until 30 has_tag near/docs/new blue && wait_until 30 has_tag near/docs/made green && tag far/docs/new red && wait_until 30 has_tag near/docs/new red &&
    # A file that was changed in the middle has no digest: whether it is the same is looked at.
    printf zzz | dd of=far/docs/new bs=1 seek=5 conv=notrunc && sync far/docs/new && wait_until 30 cmp far/docs/new near/docs/new &&
    tag far/docs/new green && wait_until 30 has_tag near/docs/new green && untag far/docs/new && wait_until 30 has_no_tag near/docs/new &&
    # One goes in the same round in which there is more in the file.
    tag far/docs/new red && wait_until 30 has_tag near/docs/new red &&
    kill -STOP $link && untag far/docs/new && echo more >>far/docs/new && kill -CONT $link &&
    wait_until 30 cmp far/docs/new near/docs/new && wait_until 30 has_no_tag near/docs/new &&
    test_must_fail sh -c "echo more >>near/docs/new" 2>err && grep "Read-only file system" err && umount far && umount near
'

test_expect_success 'the copy itself is neither moved nor removed, nor written to by who copies from the home' '
    test_must_fail dfs-client mv /docs /other && test_must_fail dfs-client rm -r /docs 2>err && cat err && grep -q "read-only mirror of away:/docs: make the change on the primary" err &&
    away dfs-client stat /docs/new && away dfs-client put docs/a/big /docs/new && { dfs-client cp -r --delete away:/docs /docs || :; } && away dfs-client cat /docs/new | cmp - docs/a/big &&
    away dfs-client put docs/small /docs/new && wait_until 30 same_names /docs && dfs-client put docs/small /free && dfs-client cp /docs/new /mine
'

# Of each pair the first file is written first: at one moment it is as new, or one newer.
test_expect_success 'a copy that changes all the time is read at one moment of its home' '
    away dfs-client mkdir /docs/x /docs/y && { for i in $(seq 40); do echo $i >n && away dfs-client put n /docs/x/n && away dfs-client put n /docs/y/n || exit 1; done & writer=$!; } &&
    wait_until 30 dfs-client stat --at /docs /docs/y/n && for i in $(seq 10); do
        mkdir pair$i && dfs-client get -r --at /docs /docs/x /docs/y pair$i && x=$(cat pair$i/x/n) y=$(cat pair$i/y/n) && echo "$x $y" && test $((x - y)) -ge 0 && test $((x - y)) -le 1 || return 1
    done && wait $writer && test_expect_code 3 dfs-client get -r --at /free /free none && wait_until 30 same_names /docs
'

test_expect_success 'killed in the middle of a round, it goes on' '
    mkdir more && i=10 && while test $i -lt 40; do random_file more/$i 2000000 m$i && i=$((i + 1)); done &&
    away dfs-client put -r more /docs && wait_until 30 dfs-client stat /docs/more/10 && end_job $link KILL &&
    link_up && wait_until 90 same_names /docs
'

test_expect_success 'the home may be away for a while: that is said, and it goes on' '
    cluster_down away && wait_until 60 tree_is stuck && dfs-client trees && is_degraded () { dfs-client status >out && grep "^cluster home: degraded" out; } &&
    wait_until 120 is_degraded && cat out && grep -q "^warning MIRROR_STUCK .*: /docs: " out && dfs-cluster start "$PWD/away" &&
    away dfs-client put docs/small /docs/later && wait_until 60 same_names /docs && wait_until 30 tree_is follower
'

test_expect_success 'an empty home is no order, until somebody says so' '
    mkdir many && (cd many && seq 1500 | xargs touch) && away dfs-client put -r many /docs && wait_until 60 same_names /docs &&
    away dfs-client rm -r /docs/many && wait_until 60 tree_is stuck && dfs-client trees >out && cat out && grep -q "1501 of .* mirror confirm-deletes /docs" out &&
    dfs-client stat /docs/many/1500 && dfs-client admin tree go /docs && wait_until 60 same_names /docs && wait_until 30 tree_is follower
'

test_expect_success 'the line gets no more than it is given' '
    dfs-client admin tree follow away:/docs --bandwidth 2MiB && random_file wide 12000000 w && begun=$(date +%s) &&
    away dfs-client put wide /docs/ && wait_until 60 same_names /docs && took=$(($(date +%s) - begun)) && echo "$took s" && test $took -ge 3
'

test_expect_success 'bounds and hours are taken as people write them, and what makes no sense is told' '
    follow () { dfs-client admin tree follow away:/docs "$@"; } &&
    says () { text=$1 && shift && test_expect_code 2 "$@" 2>err && cat err && grep -q -e "$text" err; } &&
    follow --bandwidth 0 && says "set one with --bandwidth" follow --hours 22-6 && says "at least 64KiB" follow --bandwidth 1KiB &&
    says "is not a size" follow --bandwidth 5Mbit && says "such as 08:00-18:00" follow --bandwidth 5MiB --hours 8-25 &&
    says "applies only to .mirror create" dfs-client admin tree go /docs --hours 8-18 && says "applies only to .mirror promote" follow --lost &&
    follow --bandwidth 64KiB --hours 22-6 && dfs-client trees >out && cat out && grep -q "^/docs: bandwidth is limited to 64.0 KiB/s during 22-6$" out &&
    follow --hours 0-24
'

test_expect_success 'a bound that is lifted in the middle of a round holds nobody any longer' '
    i=10 && mkdir slow && while test $i -lt 20; do random_file slow/$i 1000000 s$i && i=$((i + 1)); done && away dfs-client put -r slow /docs/ &&
    has_rest () { dfs-client trees --json >trees.json && test "$(json 0.files_left trees.json)" -gt 0; } && wait_until 40 has_rest && follow --bandwidth 0 && wait_until 40 same_names /docs
'

# The attributes change after the round has read the files, and before it stores the last ones.
test_expect_success FUSE 'what changes at home while a round is under way comes in the next one' '
    away dfs-mount -o rw "$PWD/far" && dfs-mount -o rw "$PWD/near" && follow --bandwidth 64KiB && i=10 && mkdir late &&
    while test $i -lt 20; do random_file late/$i 1000000 l$i && i=$((i + 1)); done && away dfs-client put -r late /docs/ && wait_until 40 has_rest &&
    for i in $(seq 10 19); do tag far/docs/late/$i blue || return 1; done && tag far/docs/late green && follow --bandwidth 0 &&
    for i in $(seq 10 19); do wait_until 60 has_tag near/docs/late/$i blue || return 1; done && wait_until 30 has_tag near/docs/late green &&
    cmp late/19 near/docs/late/19 && umount far && umount near
'

test_expect_success 'forgotten, the copy is an ordinary directory' '
    dfs-client admin tree forget /docs && dfs-client put docs/small /docs/mine && test -z "$(dfs-client trees)" &&
    kill $link && wait $link && grep -q "follows.*path=/docs" home/logs/l1.log && cluster_down home && cluster_down away
'

test_done
