#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Locked versions survive maintenance and writes, and versions obey permissions, quotas and policies"
old_release=3
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
fuse_prereq

will () { dfs-client --user will "$@"; }
rita () { dfs-client --user rita "$@"; }
id_of () { # PATH INDEX
    dfs-client version list --json "$1" >versions.json && json "$2.version_id" versions.json
}
# keep PATH FILE: stores the local FILE, and remembers its version for all_intact.
keep () {
    will put -q "$2" "$1" && echo "$1 $(id_of "$1" 0) $2" >>kept
}
all_intact () {
    while read -r path id file; do
        dfs-client version cat "$path" "$id" >content && cmp content "$file" || return
    done <kept
}
is_reclaimed () {
    dfs-client status --json >status.json &&
        test "$(json reclaim.chunks_free status.json) $(json reclaim.chunks_condemned status.json)" = "0 0"
}

test_expect_success 'a plain and an encrypted bucket have locked versions of several chunks' '
    cluster_make c --workers 2 --replicas 2 --chunk-size 64KiB --master-key && patient c/cluster.cfg &&
    sed -i "s/^    chunk-size = .*/&\n    upload-timeout = 1s\n    reclaim-grace = 1s/" c/cluster.cfg &&
    dfs-cluster start "$PWD/c" && export DFS_CONFIG="$PWD/c/cluster.cfg" &&
    for user in will rita; do dfs-client admin user add -q $user --here || return 1; done &&
    for i in 1 2 3 4; do random_file data$i 300000 $i || return 1; done &&
    dfs-client admin policy create short --replicas 2 --history 0s && dfs-client mkdir -p /top/plain &&
    dfs-client mkdir --encrypt managed /top/safe && dfs-client admin policy assign -r short /top &&
    dfs-client share -q /top will --write && dfs-client snapshot create empty &&
    for bucket in plain safe; do
        dfs-client bucket set -q --object-lock --retention compliance --for 1d /top/$bucket &&
            will mkdir /top/$bucket/d && keep /top/$bucket/d/f data1 && keep /top/$bucket/d/f data2 || return 1
    done && all_intact
'

test_expect_success 'they survive restores, a rekey and an attempt to shred the key' '
    test_must_fail dfs-client rekey --rewrite /top/safe 2>err && grep "version is locked" err && all_intact &&
    test_expect_code 5 dfs-client admin encryption shred --force /top/safe &&
    dfs-client restore --at empty /top/plain && dfs-client restore --at empty /top &&
    test_expect_code 3 dfs-client stat /top/safe/d/f && dfs-client snapshot remove empty && all_intact
'

test_expect_success 'they survive a purge, a prune and reclaim' '
    test_expect_code 5 dfs-client admin policy set short --replicas 1 &&
    test_expect_code 5 dfs-client rm -r --purge /top && dfs-client admin history prune / &&
    wait_until 60 is_reclaimed && all_intact
'

test_expect_success FUSE 'writes through a mount change no locked version, even with an older descriptor' '
    mkdir mnt && mount_key && mount_at mnt cache=0s &&
    for bucket in plain safe; do
        keep /top/$bucket/m data3 && file=mnt/top/$bucket/m &&
            truncate -s 100000 $file && fallocate -p -o 4096 -l 70000 $file && truncate -s 400000 $file &&
            keep /top/$bucket/m data4 && exec 7<>$file && printf x >&7 && sync $file && cp $file draft-$bucket &&
            will version lock -q --legal-hold on /top/$bucket/m &&
            echo "/top/$bucket/m $(id_of /top/$bucket/m 0) draft-$bucket" >>kept &&
            printf y >&7 && sync $file && rm $file && printf z >&7 && exec 7>&- || return 1
    done && umount mnt && all_intact
'

# drafts_survive BUCKET [COMMAND…]: creates the bucket, and changes open files on a mount that COMMAND starts.
drafts_survive () {
    bucket=$1 && shift &&
        dfs-client mkdir "$bucket" && dfs-client bucket set -q --object-lock --retention compliance --for 1d "$bucket" &&
        "$@" mount_at mnt && python3 -B "$srcdir/t/mount/drafts.py" "mnt$bucket" "$bucket" && umount mnt
}
test_expect_success FUSE,python3 'the default retention protects the synced data of an open file' 'drafts_survive /logs'
test_expect_success FUSE,python3,OLD 'it does so with the mount of release 4' 'drafts_survive /old-logs release 4'
test_expect_success FUSE,python3,OLD 'it does so in a cluster of release 4' '
    release 4 cluster_up c4 --workers 1 --replicas 1 &&
    (DFS_CONFIG=$PWD/c4/cluster.cfg && mount_key && drafts_survive /logs) && release 4 cluster_down c4
'

is_retained () {
    dfs-client version list --json "$1" >versions.json && grep -i compliance versions.json
}
test_expect_success FUSE 'the retention of a file that stays open starts, but other buckets keep one version' '
    dfs-client mkdir /unlocked && dfs-client bucket set -q --versioning enabled /unlocked && mount_at mnt retain=0s && (
        exec 7>mnt/unlocked/log 8>mnt/top/plain/log && echo 1 >&7 && echo 1 >&8 && wait_until 120 is_retained /top/plain/log &&
        echo 2 >&7 && dfs-client version list --json /unlocked/log >versions.json && test $(grep -c version_id versions.json) = 1
    ) && umount mnt
'

test_expect_success OLD 'the client of release 3 adds versions, and destroys none' '
    keep /top/plain/old data1 && old dfs-client put data2 /top/plain/old && old dfs-client cat /top/plain/old | cmp - data2 &&
    old dfs-client ls -l /top/plain && old dfs-client mv /top/plain/old /top/plain/older &&
    old dfs-client rm --now /top/plain/older && id_of /top/plain/older 1 &&
    test_must_fail old dfs-client rm -r --now /top && all_intact
'

test_expect_success 'a directory in a bucket that a writer manages gives no power over locks' '
    dfs-client mkdir -p /governed /home/own && dfs-client share -q /governed will --write &&
    dfs-client share -q /home will --manage && will share -q /home/own will --manage &&
    dfs-client bucket set -q --object-lock --retention governance --for 1d /governed &&
    will mkdir /governed/d && keep /governed/d/f data1 && id=$(id_of /governed/d/f 0) &&
    will version lock -q --legal-hold on /governed/d/f && will rm -r /governed/d && dfs-client mv /home/own /governed/d &&
    test_expect_code 5 will version lock --legal-hold off /governed/d/f $id &&
    dfs-client version lock -q --legal-hold off /governed/d/f $id &&
    test_expect_code 5 will version remove --bypass-governance /governed/d/f $id && all_intact
'

test_expect_success 'a shared or private directory neither exposes nor hides the versions of deleted keys' '
    dfs-client mkdir -p /drop/d /home/tree/shared /home/private /home/plain && dfs-client share -q /drop will --add &&
    dfs-client bucket set -q --versioning enabled /drop && dfs-client mkdir /drop/d/shared &&
    dfs-client put -q data1 /drop/d/shared/f && id=$(id_of /drop/d/shared/f 0) && dfs-client rm -r /drop/d &&
    will share -q /home/tree/shared will --write && will share -q /home/private will --manage &&
    will share -q --private /home/private && dfs-client snapshot create homes &&
    for dir in tree/shared private; do
        test_expect_code 5 will mv /home/$dir /drop/d 2>err && grep "manage permission" err || return 1
    done &&
    for dir in tree tree/shared private; do
        test_must_fail will restore --at homes --to /drop/d /home/$dir 2>err && grep "manage permission" err || return 1
    done &&
    test_expect_code 5 will version remove /drop/d/shared/f $id && will mv /home/plain /drop/plain &&
    dfs-client share -q /drop will --manage && will restore --at homes --to /drop/copy /home/tree &&
    will mv /home/private /drop/private && dfs-client snapshot remove homes
'

test_expect_success FUSE,setfattr 'the S3 headers of a locked version stay, also in a restore, but its tags can change' '
    dfs-client mkdir /held && dfs-client bucket set -q --object-lock /held && dfs-client put -q data1 /held/f &&
    mount_at mnt cache=0s && setfattr -n user.s3 -v x-amz-meta-key=1 mnt/held/f && dfs-client snapshot create first &&
    setfattr -n user.s3 -v x-amz-meta-key=2 mnt/held/f && dfs-client version lock -q --legal-hold on /held/f &&
    id=$(id_of /held/f 0) && ! setfattr -n user.s3 -v x-amz-meta-key=3 mnt/held/f && ! setfattr -x user.s3 mnt/held/f &&
    setfattr -n user.s3.tags -v a=b mnt/held/f && chmod 600 mnt/held/f &&
    dfs-client restore --at first /held && getfattr -n user.s3 mnt/held/f | grep key=1 && cmp data1 mnt/held/f &&
    test "$(id_of /held/f 1)" = $id && dfs-client version remove /held/f "$(id_of /held/f 0)" &&
    getfattr -n user.s3 mnt/held/f | grep key=2 && umount mnt && dfs-client snapshot remove first
'

test_expect_success 'versions follow the current permissions, also in a private directory' '
    dfs-client mkdir -p /team/private && dfs-client bucket set -q --versioning enabled /team &&
    dfs-client share -q /team rita --write && dfs-client share -q --private /team/private &&
    for path in /team/f /team/private/secret; do dfs-client put -q data1 $path && dfs-client rm $path || return 1; done &&
    id=$(id_of /team/private/secret 1) && test_expect_code 5 rita version cat /team/private/secret $id &&
    test_expect_code 5 rita version remove /team/private/secret $id &&
    { rita version list /team >out; grep /team/f out; } && ! grep secret out &&
    test_must_fail rita rm -r /team/private && test_must_fail rita mv /team/private /team/open &&
    id=$(id_of /team/f 1) && rita version cat /team/f $id | cmp - data1 &&
    dfs-client unshare /team rita && test_expect_code 5 rita version cat /team/f $id
'

test_expect_success 'noncurrent versions count for the quota of their owner' '
    dfs-client share -q /team rita --write && dfs-client quota --owner rita 700000 &&
    rita put -q data1 /team/q && rita put -q data2 /team/q && rita rm /team/q &&
    test_must_fail rita put -q data3 /team/q 2>err && grep quota err &&
    rita version remove /team/q "$(id_of /team/q 2)" && rita put -q data3 /team/q
'

test_expect_success 'a recursive assignment frees a policy that only versions and markers use' '
    dfs-client admin policy create spare --replicas 2 --history 0s && dfs-client mkdir -p /spare/d &&
    dfs-client admin policy assign -r spare /spare && dfs-client bucket set -q --versioning enabled /spare &&
    dfs-client share -q /spare will --write && random_file data5 100000 5 && keep /spare/d/f data5 && will rm -r /spare/d &&
    dfs-client admin policy assign default /spare && test_must_fail dfs-client admin policy remove spare 2>err &&
    grep "2 noncurrent versions or delete markers" err && dfs-client admin policy assign -r default /spare &&
    dfs-client mkdir /outer && dfs-client mv /spare /outer && sed -i "s|^/spare|/outer&|" kept &&
    dfs-client admin policy assign -r spare /outer/spare && dfs-client admin policy assign -r default /outer &&
    dfs-client admin history prune /outer && wait_until 60 dfs-client admin policy remove spare && all_intact
'

test_expect_success 'shredding removes a bucket whose versions are not locked' '
    dfs-client mkdir --encrypt managed /doomed && dfs-client bucket set -q --versioning enabled /doomed &&
    dfs-client mkdir /doomed/d && dfs-client put -q data1 /doomed/d/f && dfs-client put -q data2 /doomed/d/f &&
    test_expect_code 2 dfs-client admin encryption shred /doomed 2>err && ! grep locked err &&
    dfs-client admin encryption shred --force /doomed && test_expect_code 3 dfs-client stat /doomed
'

test_expect_success 'the preview of a shred warns of the locks that make it fail' '
    test_expect_code 2 dfs-client admin encryption shred /top/safe 2>err && grep "/top/safe/.* is locked (compliance" err &&
    dfs-client mkdir --encrypt managed /evidence && dfs-client mkdir /evidence/b && dfs-client bucket set -q --object-lock /evidence/b &&
    dfs-client put -q data1 /evidence/b/f && id=$(id_of /evidence/b/f 0) && dfs-client version lock --legal-hold on /evidence/b/f "$id" &&
    dfs-client rm /evidence/b/f && test_expect_code 5 dfs-client admin encryption shred --force /evidence &&
    test_expect_code 2 dfs-client admin encryption shred /evidence 2>err && grep "/evidence/b/f is locked (legal hold)" err &&
    dfs-client version lock --legal-hold off /evidence/b/f "$id" &&
    test_expect_code 2 dfs-client admin encryption shred /evidence 2>err && ! grep locked err
'

test_expect_success 'the versions outlive their owner, and the metadata is consistent' '
    dfs-client admin user remove will && all_intact &&
    dfs-client admin backup create meta && dfs-client admin backup check meta &&
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
