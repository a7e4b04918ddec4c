#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="copies and deletions destroy and expose no more than they name"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
fuse_prereq
mounts_prereq
umask 022

anna () {
    dfs-client --user anna "$@"
}
unprivileged () {
    setpriv --bounding-set=-dac_override,-dac_read_search dfs-client --user anna "$@"
}
store () { # PATH…: each file contains its own path
    for path; do echo "$path" | anna put -p - "$path" || return 1; done
}
mode_is () { # MODE PATH…
    mode=$1 && shift && dfs-client stat "$@" >modes && test "$(grep -c "mode.*$mode" modes)" = $#
}
to_disk () {
    anna sync --modify-window 2 "$@" :/u/p/ disk/p
}
disk_has () { # "PATH…"
    test "$(cd disk/p && find . -type f -printf '%P\n' | LC_ALL=C sort | xargs)" = "$1"
}
previews () { # "LINES" COMMAND…
    lines=$1 && shift && "$@" --dry-run >out && cat out && test "$(xargs <out)" = "$lines"
}
# sync_around COMMAND ARGUMENT…: runs COMMAND between the scan and the copies. The sync lists
# the directories that it creates first, and blocks because that list overfills the pipe.
sync_around () {
    meanwhile=$1 && shift && { anna sync -v --delete "$@" 2>err && echo 0 >status || echo $? >status; } |
        { read -r _ && eval "$meanwhile" && cat >out; }
}
# listing_fails DIRECTORY ENTRIES ARGUMENT…: the command must report that it can read only so many entries.
listing_fails () (
    export BADDISK="$PWD/$1" BADDISK_ENTRIES="$2" BADDISK_SAYS="$PWD/says" && directory=$1 && shift 2 && echo list EIO >says &&
        test_expect_code 1 env LD_PRELOAD="$builddir/t/lib/baddisk.so" dfs-client --user anna "$@" 2>err &&
        grep "$directory.*Input/output error" err
)

test_expect_success 'a cluster with an ordinary user' '
    cluster_up c --workers 1 --replicas 1 && dfs-client mkdir /u && dfs-client admin user add anna --here --write /u
'

test_expect_success FUSE,MOUNTS,mount.exfat-fuse,mkfs.exfat 'sync --delete to exFAT keeps a file whose name changed its case' '
    truncate -s 16M disk.img && mkfs.exfat disk.img && mkdir disk && mount -t exfat-fuse -o loop disk.img disk &&
    store /u/p/Report.txt /u/p/Docs/Ärger /u/p/Docs/old && to_disk && anna mv /u/p/Report.txt /u/p/report.txt &&
    to_disk --delete && disk_has "Docs/old Docs/Ärger report.txt" && grep Report disk/p/report.txt
'

test_expect_success FUSE,MOUNTS,mount.exfat-fuse,mkfs.exfat 'a directory changes its case, with renamed, new, deleted and excluded files' '
    anna mv /u/p/Docs /u/p/docs && anna mv /u/p/docs/Ärger /u/p/docs/ärger && anna rm /u/p/docs/old && store /u/p/docs/new &&
    echo mine >disk/p/Docs/mine && to_disk --delete --exclude /Docs/mine -n >out && grep "^rename .*/docs/ärger" out &&
    disk_has "Docs/mine Docs/old Docs/Ärger report.txt" && to_disk --delete --exclude /Docs/mine >out &&
    grep "^1 file copied.* 2 renamed, 1 deleted" out && disk_has "docs/mine docs/new docs/ärger report.txt"
'

# Drivers that use libfuse 2 ignore a modification time unless the access time is set too.
test_expect_success FUSE,MOUNTS,mount.exfat-fuse,mkfs.exfat 'sync and get keep the modification times on exFAT' '
    mkdir -p dated/sub && echo old >dated/sub/file && touch -d "2020-02-02 02:02:02" dated/sub/file dated/sub &&
    anna sync dated/ :/u/dated/ && anna sync :/u/dated/ disk/synced && anna get -r /u/dated disk/got &&
    test "$(stat -c %Y disk/synced/sub/file disk/got/sub/file disk/got/sub | uniq)" = "$(stat -c %Y dated/sub/file)"
'

test_expect_success FUSE,MOUNTS,mount.exfat-fuse,mkfs.exfat 'a repeated sync does not merge two sources whose names collide' '
    store /u/two/D/one /u/two/d/two && for run in 1 2; do
        test_expect_code 1 anna sync --delete :/u/two/D :/u/two/d disk/two 2>err && grep "does not distinguish" err &&
        test "$(ls disk/two/D)" = one || return 1
    done
'

test_expect_success FUSE,MOUNTS,mount.exfat-fuse,mkfs.exfat 'sync and get report colliding names in every run, and copy the rest' '
    store /u/p/A /u/p/a /u/p/n/D/one /u/p/n/d/two /u/p/z && for run in 1 2; do
        test_expect_code 1 to_disk 2>err && test "$(grep -c "does not distinguish" err)" = 2 &&
        test_expect_code 1 anna get -r /u/p/. disk/g 2>err && test "$(grep -c "does not distinguish" err)" = 2 || return 1
    done && for top in disk/p disk/g; do
        grep -x /u/p/A $top/A && test "$(ls $top/n/D)" = one && test -f $top/z || return 1
    done && test_expect_code 1 anna get /u/p/a /u/p/A disk && grep -x /u/p/a disk/a && umount disk
'

test_expect_success 'such names stay distinct on a disk that respects case' '
    store /u/q/A /u/q/a && anna sync :/u/q/ q1 && anna get -r /u/q q2 && diff -r q1 q2 && test "$(ls -A q1 | wc -l)" = 2
'

test_expect_success 'a file that vanishes is skipped, and the deletions are made' '
    long=$(printf "%0250d" 0) && deep=v/$long/$long/$long/$long/$long/$long/$long/$long/$long/$long && mkdir -p $deep v2 &&
    (cd $deep && mkdir $(seq $(($(getconf PAGESIZE) / 100)))) && echo x | tee v/lock v/other v2/extra && store /u/v/extra &&
    sync_around "rm v/lock" v/ :/u/v && grep -x 0 status && grep "v/lock: warning: .*vanished" err && test_expect_code 3 anna stat /u/v/extra &&
    sync_around "anna rm /u/v/other" :/u/v/ v2 && grep -x 0 status && grep "1 skipped, 1 deleted" out && test ! -e v2/extra
'

# Each "old" is replaced in the plan, and each "new" is created. A "quiet" one is not saved meanwhile.
test_expect_success 'sync --update and --ignore-existing keep the files that are saved during the run' '
    for name in old new old-quiet new-quiet; do echo source >v/$name || return 1; done && ln -s old v/symlink && ln v/new v/twin &&
    touch -d 2020-01-01 dated.txt && anna mkdir /u/up && mkdir down &&
    for name in old old-quiet; do anna put dated.txt /u/up/$name && cp -p dated.txt down/$name || return 1; done &&
    sync_around "store /u/up/old /u/up/new /u/up/symlink" -u v/ :/u/up && grep -x 4 status &&
    test "$(anna cat /u/up/old /u/up/new /u/up/symlink /u/up/old-quiet /u/up/new-quiet | xargs)" = "/u/up/old /u/up/new /u/up/symlink source source" &&
    sync_around "store /u/only/old /u/only/twin" --ignore-existing -H v/ :/u/only && grep -x 4 status &&
    test "$(anna cat /u/only/old /u/only/twin /u/only/new | xargs)" = "/u/only/old /u/only/twin source" && anna sync v/ :/u/v &&
    sync_around "echo mine | tee down/old down/new down/symlink" -u :/u/v/ down && grep -x 4 status && grep "down/old: .*changed during" err &&
    test "$(cd down && cat old new symlink old-quiet new-quiet | xargs)" = "mine mine mine source source" &&
    test "$(stat -c %a down/*-quiet | xargs)" = "644 644" && anna sync -u :/u/v/ down && grep -x mine down/old &&
    rm -r down/$long && chmod 600 down/old-quiet && sync_around "echo mine >down/old-quiet" -u :/u/v/ down && grep -x 4 status &&
    anna sync -u :/u/v/ down && grep -x mine down/old-quiet
'

test_expect_success 'sync --delete keeps and reports a local file that is rewritten, and a directory that gets a file' '
    mkdir -p extra/dir && echo old >extra/file && touch -d 2020-01-01 extra/file &&
    sync_around "echo new | tee extra/file extra/dir/late" :/u/v/ extra && ! grep -x 0 status &&
    grep "extra/file: not deleted" err && grep -x new extra/file && grep "extra/dir: cannot delete" err
'

test_expect_success 'a source that vanishes entirely deletes nothing' '
    store /u/w/extra && sync_around "mv v gone && mkdir v" v/ :/u/w && grep -x 1 status && anna stat /u/w/extra
'

test_expect_success 'a source directory whose listing fails deletes nothing' '
    mkdir -p flaky/d && touch flaky/d/1 flaky/d/2 flaky/d/3 flaky/d/4 && anna sync flaky/ :/u/flaky && for entries in 0 3; do
        listing_fails flaky $entries sync --delete flaky/ :/u/flaky && listing_fails flaky/d $entries sync --delete flaky/ :/u/flaky &&
        test "$(anna ls /u/flaky/d | xargs)" = "1 2 3 4" || return 1
    done
'

test_expect_success 'a destination directory whose listing fails is not taken for an empty one' '
    echo mine >flaky/d/1 && listing_fails flaky/d 0 sync --ignore-existing :/u/flaky/ flaky && grep mine flaky/d/1
'

test_expect_success 'a plan that cannot be stored deletes nothing' '
    (cd "gone/${deep#v/}" && touch $(seq -f f%g 1000)) &&
    test_expect_code 1 env TMPDIR="$PWD/status" dfs-client sync --delete gone/ :/u/w 2>err && grep TMPDIR err &&
    anna stat /u/w/extra
'

test_expect_success 'neither does a plan that fills its disk' '
    test_expect_code 1 on_bad_disk /dfs-copy- "write ENOSPC" dfs-client sync --delete gone/ :/u/w 2>err &&
    grep "No space left.*TMPDIR" err && anna stat /u/w/extra
'

test_expect_success 'an upload whose source cannot be read keeps the stored file' '
    store /u/kept && for size in 100 3000000; do
        random_file unreadable $size source && test_must_fail on_bad_disk /unreadable "read EIO" dfs-client put unreadable /u/kept 2>err &&
        grep "Input/output error" err && test "$(anna cat /u/kept)" = /u/kept || return 1
    done
'

test_expect_success 'a download that cannot be synced or closed fails, and keeps the local file' '
    mkdir failing && echo mine >failing/f && for fault in flush close; do
        test_must_fail on_bad_disk /failing/ "$fault EIO" dfs-client get --fsync /u/kept failing/f 2>err &&
        grep -E "(fsync|close) failing/f: Input/output error" err && grep -x mine failing/f && test "$(ls -A failing)" = f || return 1
    done
'

test_expect_success 'get --fsync fails if the new name cannot be synced' '
    test_must_fail on_bad_disk /failing "dirflush EIO" dfs-client get --fsync /u/kept failing/f 2>err &&
    grep "fsync the directory.*Input/output error" err
'

test_expect_success 'uploads do not copy set-ID bits, and a directory keeps its own' '
    mkdir -p s/d && echo x >s/f && chmod 6755 s/f && chmod 2770 s/d && anna put -r s /u/s1 && anna sync s/ :/u/s2 && anna put - /u/s3 <s/f &&
    mode_is 0755 /u/s1/f /u/s2/f /u/s3 && mode_is 0770 /u/s1/d /u/s2/d && anna sync s/ :/u/s2 >out && grep "(0 B), 1 unchanged$" out &&
    anna chmod 2770 /u/s1/d /u/s2/d && chmod g-s s/d && mkdir -m 770 s/d/e && anna put -r s/. /u/s1 && anna sync s/ :/u/s2 &&
    mode_is 2770 /u/s1/d /u/s2/d /u/s1/d/e /u/s2/d/e
'

test_expect_success 'a local directory keeps its set-group-ID bit, and passes it on' '
    mkdir -p l1/d l2/d && chmod 2770 l1/d l2/d && anna sync :/u/s2/ l1 && anna get -r /u/s2/. l2 &&
    test "$(stat -c %a l1/d l2/d l1/d/e l2/d/e | uniq)" = 2770 && anna sync :/u/s2/ l3 && test "$(stat -c %a l3/d)" = 770
'

set_id_stays_with_owner () {
    store /u/i/f /u/roots && dfs-client chown 1001:1001 /u/i/f && dfs-client chown 0:0 /u/roots && dfs-client chmod 6755 /u/i/f &&
        anna cp /u/i/f /u/roots && anna cp -r /u/i /u/j && mode_is 0755 /u/roots /u/j/f &&
        anna chmod 6755 /u/j/f && dfs-client cp /u/j/f /u/roots && dfs-client chown 0:0 /u/j/f && mode_is 0755 /u/roots /u/j/f
}
test_expect_success 'cp and chown do not pass set-ID bits to another owner' set_id_stays_with_owner

test_expect_success OLD 'the broker does not either, for an old client' '
    release 3 anna cp /u/i/f /u/roots && mode_is 0755 /u/roots
'

test_expect_success OTHER_USER,ACL 'a replaced local file keeps its owner and ACL, and gets no default ACL' '
    store /u/o/acl /u/o/plain && for command in "get -r /u/o/." "sync :/u/o/"; do
        rm -rf o && mkdir o && touch o/acl o/plain && chown 1001:2000 o/* && chmod 600 o/acl && setfacl -m u:1002:rw o/acl &&
        setfacl -d -m u:1003:r o && getfacl o/* >before && anna $command o && anna $command o && grep acl o/acl &&
        getfacl o/* >after && test_cmp before after || return 1
    done
'

test_expect_success OTHER_USER,ACL 'a user who cannot keep the owner still replaces the file, and no other group gains access' '
    chmod 640 o/plain && setpriv --bounding-set=-chown --groups 2000 dfs-client --user anna get /u/o/acl o/plain &&
    grep acl o/plain && test "$(stat -c %u:%g:%a o/plain)" = 0:2000:640 &&
    setpriv --bounding-set=-chown dfs-client --user anna get /u/o/plain o/plain && test "$(stat -c %u:%g:%a o/plain)" = 0:0:600
'

test_expect_success OTHER_USER,ACL 'a download is not given to a stranger in a public directory' '
    mkdir -m 1777 public && touch public/f && chown 1001 public/f && anna get /u/o/acl public/f &&
    test "$(stat -c %u public/f)" = 0
'

test_expect_success OTHER_USER 'get -r can be repeated below a directory without the search permission' '
    store /u/shut/d/e/f && anna chmod 600 /u/shut/d && unprivileged get -r /u/shut shut && rm shut/d/e/f &&
    unprivileged get -r /u/shut/. shut && test -f shut/d/e/f && test "$(stat -c %a shut/d)" = 600
'

test_expect_success OTHER_USER,ACL,setfattr 'sync reads only the extended attributes that it copies' '
    mkdir tagged && touch tagged/f && setfattr -n user.tag -v 1 tagged/f && chmod 200 tagged/f &&
    anna sync tagged/ :/u/tagged 2>err && grep "extended attributes" err && unprivileged sync tagged/ :/u/tagged &&
    test_expect_code 1 unprivileged sync -X tagged/ :/u/tagged
'

test_expect_success OTHER_USER 'sync does not take an unreadable local directory for an empty one' '
    store /u/blind/d/f && mkdir -p blind/d && echo mine >blind/d/f && for mode in 0 600; do
        chmod $mode blind/d && test_expect_code 1 unprivileged sync --ignore-existing :/u/blind/ blind &&
        grep mine blind/d/f || return 1
    done
'

test_expect_success 'a download of several ordinary directories reports no lost policy' '
    anna sync :/u/q :/u/s2 several 2>err && ! grep policy err
'

have_FAR_TIMES () {
    touch -d 2300-06-01 far.probe && test "$(date -r far.probe +%Y)" = 2300
}
test_expect_success FAR_TIMES 'uploads warn about a time that they must clamp' '
    mkdir far && touch far/now && touch -d 2300-06-01 far/f && anna put -r far /u/far2 2>err && grep "time for 1 entry.*2262" err &&
    dfs-client sync -a --json far/ :/u/far >out 2>err && grep "warning: .*2262" err && grep "\"times\": *1" out
'

test_expect_success 'put -r exits with status 1 if files or a symlink fail' '
    test_expect_code 1 anna put -r s/. / && ln -s f link && test_expect_code 1 anna put -r link /u/missing/link
'

test_expect_success 'put -r visits each name of a directory that exceeds a batch' '
    mkdir wide && (cd wide && mkfifo $(seq 8200) && mkdir -p $(seq -f d%g/e 20)) &&
    test_expect_code 1 anna put -r wide /u/wide 2>err && test "$(grep FIFO err | sort | uniq -u | wc -l)" = 8200 &&
    anna stat $(seq -f /u/wide/d%g/e 20) >out
'

test_expect_success 'put -r reports a listing that fails after the first batch' '
    listing_fails wide 5000 put -r wide /u/wide2
'

test_expect_success 'get keeps a replaced file private, and sync lists the change of its mode' '
    touch private && chmod 600 private && anna get /u/q/a private && test "$(stat -c %a private)" = 600 && echo >private &&
    anna sync -v :/u/q/a private >out && grep "^attributes  private" out && test "$(stat -c %a private)" = 644
'

test_expect_success 'sync accepts -h and the add permission, and warns about .at' '
    dfs-client mkdir /drop && dfs-client share /drop anna --add && mkdir -p drop/.at && echo x >drop/f &&
    anna sync -ah drop/ :/drop 2>err && grep "/drop/.at: warning" err && anna sync drop/ :/drop &&
    dfs-client stat /drop/f && anna cp -a /u/q /u/q2 2>err && grep "not owners" err
'

test_expect_success '--dry-run lists the changes, and makes none' '
    store /u/d/a /u/d/b /u/d/old && anna rm /u/d/old && anna mkdir /u/e && mkdir d && echo local >d/a && anna ls -lR --json /u >before &&
    previews "delete /u/d delete /u/d/a delete /u/d/b" anna rm -r /u/d && previews "delete /u/d/a" anna rm /u/d/a &&
    previews "delete /u/d delete /u/d/a delete /u/d/b erase /u/d erase /u/d/old" dfs-client rm -r --now /u/d &&
    previews "erase /u/d/old" dfs-client rm --now /u/d/old && test_expect_code 3 dfs-client rm --now --dry-run /u/never &&
    previews "delete /u/e" anna rmdir /u/e && test_expect_code 4 anna rmdir --dry-run /u/d &&
    previews "replace /u/d/b" anna mv /u/d/a /u/d/b && test_expect_code 4 anna mv -n --dry-run /u/d/a /u/d/b &&
    previews "replace /u/q/a create /u/q/b" anna cp -r /u/d/. /u/q && previews "replace /u/d/a" anna put -r d /u &&
    previews "create /u/x/y/a" anna put -p d/a /u/x/y/ && previews "replace /u/d/b" anna update - /u/d/b <d/a &&
    previews "replace d/a create d/b" anna get -r /u/d/. d && previews "attributes /u/d/a" anna chmod 600 /u/d/a &&
    previews "attributes /u/e" dfs-client chown admin /u/e &&
    anna ls -lR --json /u >after && test_cmp before after && test "$(cat d/*)" = local && anna restore /u/d/old
'

test_expect_success 'rm --now does not take a file for the directory that it names' '
    test_must_fail dfs-client rm -r --now /u/q/a/ && anna stat /u/q/a
'

test_expect_success 'the cluster stops cleanly' '
    cluster_down c
'

test_expect_success OLD 'set-ID bits stay with their owner on a cluster at format level 3' '
    release 3 cluster_up old --workers 1 --replicas 1 && export DFS_CONFIG="$PWD/old/cluster.cfg" && dfs-client mkdir /u &&
    dfs-client admin user add anna --here --write /u && set_id_stays_with_owner && release 3 cluster_down old
'

test_done
