#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="ETags, special files and restores in place at a key boundary (t/copies/keys.py has the other operations)"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/keys.sh"
fuse_prereq

# mark: sets $at to the current version.
mark () {
    echo | dfs-client put --json - /mark >put.json && at=$(json 0.version put.json)
}
# is_encrypted PATH: the file has the content of "data", but not its plain chunk.
is_encrypted () {
    reads_as "$1" data && chunk_ids "$1" >ids && test -s ids && ! grep "$(sha256sum <data | cut -c1-64)" ids
}

test_expect_success 'two clusters have master keys' '
    cluster_up home --workers 1 --replicas 1 --master-key >/dev/null &&
    cluster_up away --workers 1 --replicas 1 --gateways 1 --master-key --base-port $away_port >/dev/null &&
    dfs-client admin user add anna --here --write / && dfs-client admin cluster card --admin >card &&
    dfs-client --config home/cluster.cfg admin cluster add card && dfs-client --config home/cluster.cfg admin cluster card --admin >/dev/null &&
    random_file data 100000 D && echo other >other
'

test_expect_success curl 'the ETag of an object survives every kind of key, also in another cluster' '
    s3_key all && home () { dfs-client --config home/cluster.cfg "$@"; } && etag=$(md5sum <data | cut -c1-32) &&
    has_etag () { s3_curl -I "$s3$1" >head && grep -i "^etag: .$etag" head; } &&
    dfs-client mkdir /etag && dfs-client mkdir --encrypt managed /etag/m && dfs-client mkdir --encrypt end-to-end /etag/v >/dev/null &&
    s3_curl -T data "$s3/etag/f" && has_etag /etag/f && dfs-client chown admin /etag/f &&
    dfs-client mv /etag/f /etag/m/ && has_etag /etag/m/f && dfs-client cp /etag/m/f /etag/v/ &&
    home cp -r away:/etag /etag && home cp -r /etag away:/returned && has_etag /returned/m/f &&
    dfs-client cp /returned/v/f /returned/f && has_etag /returned/f && files_lack $etag home
'

test_expect_success FUSE,curl 'a user can move special files, hard links and files with numeric owners' '
    mkdir mnt && mount_at mnt cache=0s && mkdir mnt/odd && mkfifo mnt/odd/pipe && cp data mnt/odd/one && ln mnt/odd/one mnt/odd/two && ln -s one mnt/odd/link &&
    { ! test_have_prereq OTHER_USER || chown -hR 1234:1234 mnt/odd; } && dfs-client chown -R anna /odd &&
    dfs-client --user anna mv /odd /etag/m/odd && test ! -e mnt/odd &&
    test -p mnt/etag/m/odd/pipe && is_encrypted /etag/m/odd/two && cmp data mnt/etag/m/odd/link && test "$(stat -c %h mnt/etag/m/odd/one)" = 2 &&
    umount mnt
'

for kind in managed end-to-end; do
    k=/$kind
    test_expect_success "$kind: a restore in place brings back files, also from an older generation" '
        dfs-client mkdir $k && dfs-client mkdir --encrypt $kind $k/root >/dev/null && dfs-client mkdir -p $k/root/a/b &&
        dfs-client put data $k/root/a/b/f && dfs-client put data $k/root/g && mark && dfs-client rekey $k/root >/dev/null &&
        dfs-client put other $k/root/g && dfs-client rm -r $k/root/a && dfs-client --user anna restore --at $at $k &&
        is_encrypted $k/root/g && is_encrypted $k/root/a/b/f
    '
    test_expect_success "$kind: a deleted key root comes back with its key, also as a missing parent" '
        for deleted in $k/root $k; do
            for restored in $deleted $k/root/a $k/root/a/b/f; do
                dfs-client rm -r $deleted && dfs-client --user anna restore --at $at $restored && is_encrypted $k/root/a/b/f &&
                dfs-client put data $k/root/new && is_encrypted $k/root/new && dfs-client rekey $k/root >/dev/null &&
                dfs-client restore --at $at $k && is_encrypted $k/root/g || return 1
            done
        done
    '
    test_expect_success "$kind: a plain directory in its place takes no encrypted file, but the key root can replace it" '
        dfs-client rm -r $k/root && dfs-client mkdir $k/root &&
        fails_with 1 "encryption key" dfs-client restore --at $at $k/root/g && fails_with 1 "encryption key" dfs-client restore --at $at $k/root/a/b/f &&
        dfs-client ls $k/root >out && test ! -s out && dfs-client restore --at $at $k/root && is_encrypted $k/root/g
    '
    test_expect_success "$kind: a directory that got its key later keeps it, and takes no old file" '
        for before in plain keyed; do
            dir=$k/$before && dfs-client mkdir $dir && dfs-client mkdir $(test $before = plain || echo --encrypt managed) $dir/late &&
            dfs-client put data $dir/late/f && dfs-client put data $dir/next && mark && dfs-client rm $dir/late/f $dir/next &&
            { test $before = plain || dfs-client rmdir $dir/late; } && dfs-client mkdir --encrypt $kind $dir/late >/dev/null &&
            for path in $dir/late/f $dir/late $dir; do
                fails_with 1 "encryption key" dfs-client restore --at $at $path || return 1
            done &&
            test_expect_code 1 dfs-client restore --partial --at $at $dir && reads_as $dir/next data && dfs-client ls $dir/late >out && test ! -s out &&
            dfs-client restore --at $at --to $dir/old $dir/late && dfs-client mv $dir/old/f $dir/late/ && is_encrypted $dir/late/f || return 1
        done
    '
    test_expect_success "$kind: a restore does not replace a key root with a file, but can delete a newer one" '
        dfs-client mkdir $k/d && dfs-client put data $k/d/name && mark && dfs-client rm $k/d/name &&
        dfs-client mkdir --encrypt $kind $k/d/name $k/d/newer >/dev/null && fails_with 1 "encryption key" dfs-client restore --at $at $k/d &&
        dfs-client rmdir $k/d/name && dfs-client restore --at $at $k/d && dfs-client ls $k/d >out && test "$(cat out)" = name
    '
    test_expect_success "$kind: a shredded key root cannot be restored" '
        dfs-client mkdir -p $k/s && dfs-client mkdir --encrypt $kind $k/s/root >/dev/null && dfs-client put data $k/s/root/f && mark &&
        dfs-client admin encryption shred --force $k/s/root && test_must_fail dfs-client restore --at $at $k/s/root/f &&
        { dfs-client restore --at $at $k/s || :; } && test_expect_code 3 dfs-client stat $k/s/root
    '
done

test_expect_success 'only an administrator can restore a managed key root to another path' '
    mark && fails_with 5 "only an administrator" dfs-client --user anna restore --at $at --to /copy /managed/root &&
    fails_with 5 "only an administrator" dfs-client --user anna restore --at $at --to /copy /managed &&
    dfs-client --user anna restore --at $at --to /managed/root/copy /managed/root/a && is_encrypted /managed/root/copy/b/f
'

test_expect_success 'a plain tree with a key root in it cannot be restored into an encrypted directory' '
    fails_with 1 "encryption key" dfs-client restore --at $at --to /managed/root/tree /end-to-end &&
    fails_with 1 "encryption key" dfs-client restore --at $at --to /end-to-end/root/x/y /managed/root/a/b/f
'

test_expect_success 'both clusters stop cleanly, and the metadata is consistent' '
    cluster_down home && cluster_down away &&
    dfs-broker --config away/cluster.cfg --node b1 --fsck && dfs-broker --config home/cluster.cfg --node b1 --fsck
'

test_done
