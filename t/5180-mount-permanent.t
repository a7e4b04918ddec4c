#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Mounts that start before their cluster, repeated mounts, and remounts"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
fuse_prereq

nobody () {
    setpriv --reuid 65534 --regid 65534 --clear-groups "$@"
}
is_blocked () {
    grep -q "request_wait_answer\|fuse" "/proc/$1/wchan"
}
late () {
    dfs-mount -c c/cluster.cfg -o "connect=background$3" "$1" "$PWD/$2"
}

test_expect_success FUSE 'a reachable cluster still refuses a wrong path, user or key' '
    cluster_make c --workers 1 --replicas 1 && patient && dfs-cluster start c && mkdir m short closed missing &&
    dfs-client mkdir /open /closed && dfs-client chmod 700 /closed && echo secret | dfs-client put - /closed/file &&
    dfs-client key add old && cp -p c/keys/user-old_secret . && dfs-client key remove old && mv user-old_secret c/keys &&
    test_expect_code 3 late /typo m && test_expect_code 2 late /open m ,dfs-user=typo &&
    test_expect_code 5 late /open m ,dfs-user=old && ! mountpoint m
'

test_expect_success FUSE 'a key sees its own directory, which --install needs, but no other key' '
    dfs-client key add one --dir /open && dfs-client key add two --dir /closed &&
    dfs-client --user one key list >keys && grep "^one .* /open" keys && ! grep closed keys
'

test_expect_success FUSE 'without a cluster, only a background mount starts, and its calls time out' '
    dfs-cluster stop c && test_expect_code 6 dfs-mount -o wait=200ms short &&
    late /open short ,wait=200ms && mountpoint short && df short &&
    test_must_fail touch short/file 2>err && grep "Input/output error" err &&
    umount short && test -z "$(ls -A short)" && wait_until 60 eval "! mount_pid short && ! supervisor_pid short"
'

test_expect_success FUSE 'a waiting program can be killed, and the provisional mode cannot be stored' '
    late /open m ,wait=forever && test_expect_code 124 timeout 0.3 ls m && test_must_fail chmod g+w m
'

test_expect_success FUSE 'waiting calls continue when the cluster starts, under the real permissions' '
    late /closed closed && late /missing missing && { echo early >m/file & } && writer=$! &&
    { nobody cat closed/file >read 2>&1 & } && reader=$! && wait_until 60 is_blocked $writer &&
    { setpriv --reuid 65534 ls m & } && lister=$! && wait_until 60 is_blocked $lister && stat m &&
    dfs-cluster start c && wait $lister && wait $writer && test "$(dfs-client cat /open/file)" = early &&
    ! wait $reader && grep "Permission denied" read && nobody cat m/file
'

test_expect_success FUSE 'a mount that the cluster refuses later stays mounted, and retries' '
    test_must_fail touch missing/file && dfs-client mkdir /missing && wait_until 60 touch missing/file && dfs-client stat /missing/file
'

test_expect_success FUSE 'a remount switches between ro and rw, and cannot add privileges' '
    dfs-mount -o remount,ro m && test_must_fail touch m/new && dfs-mount -o remount,rw,suid,dev m && touch m/new &&
    test_expect_code 2 dfs-mount -o remount,dfs-suid m && findmnt -no OPTIONS m | grep ^rw,nosuid,nodev &&
    test_must_fail dfs-mount -o remount,ro m 2>err 8>m/new && grep "open for writing" err &&
    test_expect_code 2 dfs-mount -o remount,ro short
'

test_expect_success FUSE 'a second mount is refused, unless the process of the first has died' '
    ln -s m link && test_expect_code 4 dfs-mount /open link/ && mount_kill m && wait_until 60 eval "! stat -f m" &&
    test_must_fail touch m/lost && dfs-mount /open m/ && cat m/file && umount m && ! mountpoint m
'

test_expect_success FUSE 'in an outage, root can inspect and unmount the mount point' '
    umount closed missing && dfs-mount -o cache=0s /open m && chmod 751 m && cluster_down c &&
    test "$(stat -c %a m)" = 751 && umount m
'

test_done
