#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Mirrors copy vaults without their keys, encrypt managed directories again, and never store plaintext"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"
. "$srcdir/t/lib/keys.sh"
fuse_prereq

MARKER=plaintext-marker-0123456789

# caught_up TREE: the mirror has everything that its primary has now.
caught_up () {
    version=$(echo | away dfs-client put --json - /clock >put.json && json 0.version put.json) && wait_until 60 has_version "$1" "$version"
}
has_version () { # TREE VERSION
    dfs-client trees --json >trees.json && json "" trees.json path version >versions &&
        awk -v tree="$1" -v least="$2" '$1 == tree && $2 >= least { found = 1 } END { exit !found }' versions
}
trees_say () {
    dfs-client trees >out && grep "$1" out
}
same_chunks () {
    chunk_ids "$1" >here && away chunk_ids "$1" >there && test_cmp there here
}
no_plaintext () { # CLUSTER
    files_lack $MARKER "$1"
}
rounds () {
    grep " round " home/logs/l1.log
}

test_expect_success 'the primary has a vault and a managed directory in a plain tree' '
    mkdir mnt && cluster_up away --workers 1 --replicas 1 --chunk-size 1MiB --master-key --base-port $away_port >/dev/null &&
    dfs-client mkdir /docs && dfs-client mkdir --encrypt end-to-end --compress /docs/vault >token && dfs-client mkdir --encrypt managed /docs/acme &&
    mkdir -p files/sub && echo $MARKER >files/sub/small && : >files/empty && random_file files/large 2500000 L && echo $MARKER >>files/large &&
    seq 400000 >files/text && truncate -s 3M files/sparse && echo $MARKER >>files/sparse && ln -s large files/link &&
    dfs-client put -r files/. /docs/vault && dfs-client put -r files/. /docs/acme && dfs-client put files/text /docs/ &&
    for name in home bare; do dfs-client admin cluster card --admin $name >$name.card || return 1; done
'

test_expect_success FUSE 'files that are changed in place have parts of chunks, inline ranges and holes' '
    mount_at mnt && for dir in files mnt/docs/vault mnt/docs/acme; do
        for file in large text; do
            echo $MARKER | dd of=$dir/$file bs=1 seek=500000 conv=notrunc status=none &&
            truncate -s 2200000 $dir/$file && truncate -s 4000000 $dir/$file && truncate -s 4100000 $dir/$file || return 1
        done
    done && umount mnt
'

test_expect_success 'a cluster without a master key mirrors the vault, and refuses the managed directory' '
    cluster_up bare --workers 1 --replicas 1 && dfs-client admin cluster add bare.card &&
    test_must_fail dfs-client cp -r away:/docs /docs 2>err && grep "/docs/acme: the source is encrypted, but the destination cannot be: .*master key" err &&
    test_expect_code 3 dfs-client stat /docs/acme && same_names /docs/vault &&
    test_must_fail dfs-client cp away:/docs/acme/sub/small /small 2>err && grep "the destination is not" err &&
    test_must_fail dfs-client cp -r away:/docs/acme/sub /docs 2>err && grep "not encrypted and not empty" err &&
    dfs-client admin tree follow away:/docs/acme /acme && { dfs-link --config "$PWD/bare/cluster.cfg" --node l1 2>bare.log & } &&
    wait_until 30 trees_say "^/acme: .*cannot be: .*master key" && kill $! && wait $! && cluster_down bare && no_plaintext bare
'

test_expect_success 'a cluster that is encrypted everywhere takes all three kinds, and gives nothing to a plain directory' '
    away dfs-client admin cluster card all >all.card && cluster_up all --workers 1 --replicas 1 --encrypt >/dev/null && dfs-client admin cluster add all.card &&
    dfs-client cp -r away:/docs /docs && same_names /docs && same_chunks /docs/vault/large && dfs-client rekey /docs/acme &&
    dfs-client cp -r away:/docs /docs >out && grep "^0 files copied" out && reads_as /docs/acme/large files/large && no_plaintext all &&
    dfs-client admin cluster card >card && away dfs-client admin cluster add card && dfs-client mkdir /back && dfs-client put files/sub/small /back/ &&
    away dfs-client cp -r all:/back /back && away dfs-client rekey /back && away dfs-client admin cluster remove all && cluster_down all
'

test_expect_success 'a mirror gets the chunks of the vault, and its token opens them' '
    cluster_up home --workers 1 --replicas 1 --master-key --base-port $((away_port + 15)) >/dev/null && dfs-client admin cluster add home.card &&
    dfs-client admin tree follow away:/docs && link_up && caught_up /docs && same_names /docs &&
    for file in large text sparse sub/small; do same_chunks /docs/vault/$file || return 1; done &&
    test_must_fail dfs-client cat /docs/vault/large 2>err && grep "vault import" err &&
    dfs-client vault import "$(cat token)" /docs/vault && dfs-client get -r /docs/vault vault && diff -r files vault && dfs-client verify /docs
'

test_expect_success 'the managed directory has a key of the other cluster' '
    dfs-client get -r /docs/acme acme && diff -r files acme && chunk_ids /docs/acme/large >here && away chunk_ids /docs/acme/large >there &&
    test -z "$(comm -12 here there)" && no_plaintext home && dfs-client admin tree check /docs
'

test_expect_success 'a full comparison copies nothing again, but finds new content with the old size and time' '
    kill $link && wait $link && : >home/logs/l1.log && cp -p files/sub/small small && tr p P <small >files/sub/small && touch -r small files/sub/small &&
    away dfs-client put files/sub/small /docs/acme/sub/ && link_up && caught_up /docs &&
    rounds && test "$(rounds | grep -c "files=1 bytes=28 fetched=0 ")" = 1 && test "$(rounds | grep -vc files=0)" = 1 &&
    reads_as /docs/acme/sub/small files/sub/small
'

test_expect_success FUSE 'a new mode and a new attribute do not copy the content' '
    : >home/logs/l1.log && away mount_at mnt && chmod 640 mnt/docs/acme/large mnt/docs/vault/sparse &&
    python3 -c "import os; os.setxattr(\"mnt/docs/acme/text\", \"user.a\", b\"1\")" && umount mnt &&
    caught_up /docs && same_names /docs && rounds && test "$(rounds | grep -vc "files=0 bytes=0 fetched=0")" = 0 && dfs-client admin tree check /docs
'

test_expect_success 'a subdirectory of a vault, and plain files in an encrypted directory, are mirrored too' '
    away dfs-client mkdir /plain && away dfs-client put small files/large /plain/ && dfs-client mkdir --encrypt managed /safe &&
    dfs-client admin tree follow away:/plain /safe/plain && dfs-client admin tree follow away:/docs/vault/sub /sub &&
    caught_up /safe/plain && caught_up /sub && reads_as /safe/plain/large files/large && dfs-client admin tree check /safe/plain &&
    dfs-client vault import "$(cat token)" /sub && reads_as /sub/small small && no_plaintext home
'

test_expect_success 'a new generation reaches the mirror without a change of a file, and so does a rewrite' '
    dfs-client admin tree forget /sub && away dfs-client rekey /docs/vault >token && caught_up /docs &&
    machine_add anna --admin && on anna dfs-client vault import "$(cat token)" && on anna dfs-client cat /docs/vault/large | cmp - files/large &&
    chunk_ids /docs/vault/large >old && away dfs-client rekey --rewrite /docs/vault >token && away dfs-client rekey --rewrite /docs/acme &&
    caught_up /docs && same_chunks /docs/vault/large && ! cmp -s old here && dfs-client vault import "$(cat token)" &&
    reads_as /docs/vault/large files/large && reads_as /docs/acme/large files/large && dfs-client admin tree check /docs
'

test_expect_success 'so does a generation of a vault above the tree' '
    away dfs-client mkdir --encrypt end-to-end /above >/dev/null && away dfs-client mkdir /above/d && away dfs-client put small /above/d/ &&
    dfs-client admin tree follow away:/above/d /d && caught_up /d && away dfs-client rekey /above >above.token && caught_up /d &&
    dfs-client vault import "$(cat above.token)" /d && reads_as /d/small small
'

test_expect_success 'a directory that is replaced by one with another key is replaced in the mirror' '
    away dfs-client mkdir /docs/x && away dfs-client put files/text /docs/x/f &&
    for kind in end-to-end end-to-end managed; do
        caught_up /docs && away dfs-client mkdir --encrypt $kind /next >x.token && away dfs-client put small /next/f &&
        kill -STOP $link && away dfs-client rm -r /docs/x && away dfs-client mv /next /docs/x && kill -CONT $link && caught_up /docs &&
        if test $kind = managed; then dfs-client vault forget --force /docs/x; else
            dfs-client vault import "$(cat x.token)" /docs/x && away dfs-client vault forget --force /docs/x
        fi &&
        reads_as /docs/x/f small || return 1
    done && no_plaintext home
'

test_expect_success 'only an administrator can copy a vault from another cluster' '
    dfs-client admin user add bob --here --write / &&
    fails_with 5 "only an administrator" dfs-client --user bob cp -r away:/docs/vault /copy && test_expect_code 3 dfs-client stat /copy &&
    dfs-client --user bob cp -r away:/docs/acme /copy && dfs-client --user bob cp -r away:/docs/acme /copy >out && grep "^0 files copied" out
'

test_expect_success 'a long file in a vault is copied, but nothing after the key was replaced on both sides' '
    away dfs-client mkdir --encrypt end-to-end /fork >fork.token && head -c 35000000 /dev/zero >long && away dfs-client put --chunk-size 64KiB - /fork/long <long &&
    dfs-client cp -r away:/fork /fork && dfs-client vault import "$(cat fork.token)" && dfs-client cat /fork/long | cmp - long &&
    dfs-client rekey /fork >/dev/null && away dfs-client rekey /fork >/dev/null && away dfs-client put small /fork/ &&
    for operands in "-r away:/fork /fork" "away:/fork/small /fork/"; do
        test_must_fail dfs-client cp $operands 2>err && grep "replaced independently" err || return 1
    done && test_expect_code 3 dfs-client stat /fork/small
'

test_expect_success 'a key that was shredded in the mirror stops it with the reason' '
    away dfs-client mkdir --encrypt end-to-end /doomed >/dev/null && away dfs-client put small /doomed/ && dfs-client cp -r away:/doomed /doomed &&
    dfs-client admin encryption shred --force /doomed && dfs-client admin tree follow away:/doomed && wait_until 30 trees_say "^/doomed: .*shredded" &&
    dfs-client admin tree forget /doomed
'

test_expect_success 'a shred in a mirror deletes nothing in the primary' '
    away dfs-client mkdir -p --encrypt end-to-end /kept/v >/dev/null && away dfs-client put small /kept/v/ &&
    dfs-client admin tree mount away:/kept /far && dfs-client admin tree follow away:/kept && caught_up /kept &&
    test_might_fail dfs-client admin encryption shred --force /kept/v && away reads_as /kept/v/small small &&
    fails_with 1 "cluster" dfs-client admin encryption shred --force /far/v && dfs-client admin tree forget /kept
'

test_expect_success 'the key of a vault behind a remote link is listed, moved and forgotten' '
    dfs-client mkdir --encrypt end-to-end /far/w >/dev/null && dfs-client vault list >out && grep "^away:/kept/w " out &&
    dfs-client mv /far/w /far/x && dfs-client vault list >out && grep "^away:/kept/x " out &&
    fails_with 4 "add --force" dfs-client vault forget /far/x && dfs-client vault forget --force away:/kept/x &&
    dfs-client vault list >out && ! grep /kept out && dfs-client rm /far
'

test_expect_success 'when the primary is down, its users read the mirror with their own keys' '
    dfs-client admin cluster card --admin away >card && away dfs-client admin cluster add card && caught_up /docs &&
    away test_expect_code 2 dfs-client admin encryption shred /docs/acme >out && grep "^home:/docs/acme is a mirror" out &&
    kill $link && wait $link && away dfs-client put small /docs/vault/unsent && away dfs-client put small /docs/acme/unsent &&
    away dfs-client mkdir --encrypt end-to-end /docs/late >late.token && away dfs-client put small /docs/late/ &&
    away dfs-client put files/text /docs/acme/empty && cluster_down away &&
    away dfs-client cat /docs/vault/large /docs/acme/large >got 2>err && grep "reading from its mirror" err && cat files/large files/large | cmp - got
'

test_expect_success 'after a takeover, the changes of both sides are merged under their keys' '
    dfs-client admin tree take --lost /docs && dfs-client put small /docs/vault/new && dfs-client put small /docs/acme/new &&
    dfs-client put small /docs/acme/empty && dfs-cluster start "$PWD/away" &&
    away dfs-client put small /docs/acme/both && dfs-client cp away:/docs/acme/both /docs/acme/ &&
    away dfs-client admin tree follow home:/docs /docs >out && cat out && grep "sent 4 locally changed files.* with 1 conflict " out &&
    dfs-client vault import "$(cat late.token)" && for file in vault/unsent acme/unsent late/small acme/empty; do
        reads_as /docs/$file small || return 1
    done && no_plaintext home
'

test_expect_success 'the old primary becomes a mirror, and copies only the new files' '
    back_up && wait_until 60 same_names /docs && wait_until 30 away dfs-client admin tree check /docs && kill $back && wait $back &&
    grep " round " away/logs/l1.log >out && cat out && grep -q " files=4 " out && away reads_as /docs/vault/new small && away reads_as /docs/acme/new small
'

test_expect_success 'while the primary lacks its master key, the mirror says so, and it continues afterward' '
    dfs-client put small /docs/acme/last && cluster_down home && mv home/keys/master-key . && dfs-cluster start "$PWD/home" && back_up &&
    wait_until 60 away trees_say "^/docs: .*master key" && cluster_down home && mv master-key home/keys/ && dfs-cluster start "$PWD/home" &&
    wait_until 60 away dfs-client stat /docs/acme/last && away reads_as /docs/acme/last small && kill $back && wait $back
'

test_expect_success 'the metadata of both clusters is consistent' '
    cluster_down home && cluster_down away && dfs-broker --config home/cluster.cfg --node b1 --fsck && dfs-broker --config away/cluster.cfg --node b1 --fsck
'

test_done
