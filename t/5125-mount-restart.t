#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A mount survives the death of either process, and hides no loss"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
fuse_prereq
skip_all_without FUSE

foreground () { # DIR [OPTIONS]
    mkdir -p "$1" && { dfs-mount -f -o "user=machine,${2-}" "$PWD/$1" 2>"$1.log" & } && job=$! && wait_until 60 mountpoint -q "$1"
}
has_ended () {
    ! mount_pid "$1" && ! supervisor_pid "$1" && ! findmnt -lno TARGET | grep -Fx "$PWD/$1"
}
nobody () {
    setpriv --reuid 65534 --regid 65534 --clear-groups env "$@"
}

test_expect_success 'two mounts show a cluster with a vault' '
    cluster_up c --brokers 1 --workers 1 --replicas 1 && mount_key && dfs-client mkdir --encrypt end-to-end /vault >token &&
    dfs-client --user machine vault import "$(cat token)" && foreground a && mkdir b && mount_at b cache=0s &&
    mkdir -p a/vault/deep a/plain/deep && echo one | tee a/vault/deep/file a/plain/deep/file && dfs-client snapshot create monday
'

for dir in plain vault .at/monday/vault; do
    test_expect_success "a working directory and an open file in $dir stay valid" '
        (
            top=$PWD && cd a/$dir/deep && exec 8<file && (exec 8<&- && cd "$top" && mount_crash a) &&
            test "$(cat - file ../deep/file <&8 | xargs)" = "one one one" && test "$(env pwd -P)" = "$top/a/$dir/deep" &&
            case $dir in .at/*) ;; *) echo two >new && test "$(dfs-client cat /$dir/deep/new)" = two ;; esac
        ) && wait_until 60 grep "mount_restarted path=.*/a.* reason=.Killed" a.log
    '
done

while read -r name title; do
    test_expect_success "$title" 'python3 -BS "$srcdir/t/mount/crashes.py" $name' </dev/null
done <<'END'
clean clean descriptors continue, and keep their content
listing a listing continues without a gap or a repetition
dirty no descriptor syncs a file that has lost data, and it replaces no other file
journal SQLite rolls back with a journal that has lost its end
truncated a lost truncation or hole fails the close, and the old content stays
mapped the pages of a mapping are stored, unless its file has lost data
locked the holder of a lock continues, and a waiter gets EIO
locked_dirty the lock of a file that has lost data ends when its holder is done with it
stuck a server is replaced although it cannot exit, because it waits for its own mount
unlinked an unlinked file refuses its writer, and serves its reader
END

test_expect_success 'the log names the lost files, and -f still ends with the unmount' '
    grep "open_file_lost path=.*/a/dirty" a.log && umount a && wait $job && has_ended a
'

test_expect_success 'the processes replace each other, even after the mounted directory was renamed' '
    mkdir m && dfs-mount -c c/cluster.cfg /plain "$PWD/m" && dfs-client mv /plain /moved &&
    for victim in supervisor_pid mount_pid mount_pid supervisor_pid supervisor_pid mount_pid; do
        mount_crash m $victim && cat m/deep/file || return 1
    done && kill $(supervisor_pid m) && wait_until 60 has_ended m
'

test_expect_success 'SIGTERM for one process or for both commits, unmounts and gives status 0' '
    for victims in supervisor_pid mount_pid "supervisor_pid mount_pid"; do
        rm -f begun && foreground m && mount_crash m &&
        { perl -MPOSIX -e "open F, q(>m/open); syswrite F, q($victims); open G, q(>begun); pause" & } && writer=$! &&
        wait_until 60 test -e begun && pids=$(for victim in $victims; do $victim m; done) && { kill $pids || :; } &&
        wait $job && end_job $writer && has_ended m && test "$(cat b/open)" = "$victims" || return 1
    done
'

test_expect_success 'the third crash in a minute leaves a dead mount' '
    foreground m && wait_until 240 eval "kill -ABRT \$(mount_pid m); grep mount_abandoned m.log" &&
    test_expect_code 1 wait $job && test $(grep -c mount_restarted m.log) -ge 2 &&
    ! ls m 2>err && grep "not connected" err && umount m
'

test_expect_success 'a close by nfs-ganesha does not hide a loss from the next fsync' '
    mount_at m ganesha && test_when_finished "umount m && wait_until 60 has_ended m" &&
    perl -MIO::Handle -e "open F, q(>m/unstable); syswrite F, q(lost) or die; kill KILL => shift;
        1 while syswrite F, q(lost); close F and die;
        open F, q(>>m/unstable) or die; syswrite F, q(more) or die; F->sync and die q(synced)" $(mount_pid m)
'

test_expect_success 'a replacement searches for no library in its own mount' '
    ln -s m/lib libraries && LD_LIBRARY_PATH=$PWD/m:$PWD/libraries:${LD_LIBRARY_PATH-} dfs-mount "$PWD/m" &&
    mount_crash m && cat m/open && umount m && wait_until 60 has_ended m
'

test_expect_success 'a mount works under a limit on the size of files' '
    prlimit --fsize=4096 dfs-mount "$PWD/m" && cat m/open && umount m && wait_until 60 has_ended m
'

test_expect_success setpriv 'the first access of a user is not denied if it waits for a restart' '
    chmod 755 . && mount_at m && test_when_finished "umount m && wait_until 60 has_ended m" && stat -f m &&
    server=$(mount_pid m) && supervisor=$(supervisor_pid m) && kill -STOP $supervisor &&
    wait_until 60 grep "^State:.T" /proc/$supervisor/status && kill -KILL $server &&
    wait_until 60 grep -x "Threads:.1" /proc/$server/status &&
    { setpriv --reuid 65534 --regid 65534 --clear-groups cat m/open & } && reader=$! &&
    wait_until 60 grep request_wait /proc/$reader/wchan && kill -CONT $supervisor && wait $reader
'

test_expect_success fusermount3,setpriv 'the mount of an ordinary user restarts, and unmounts itself' '
    mkdir own && mount -t tmpfs none own && mknod -m 666 own/fuse c 10 229 && mount --bind own/fuse /dev/fuse &&
    test_when_finished "umount -l /dev/fuse" && chmod 755 . && mkdir own/m &&
    cp -r c/cluster.cfg c/keys c/run "$(command -v dfs-mount)" own && chown -R 65534 own &&
    nobody own/dfs-mount -c own/cluster.cfg -u machine "$PWD/own/m" && rm own/dfs-mount &&
    mount_crash own/m supervisor_pid && mount_crash own/m && nobody cat own/m/open &&
    kill $(mount_pid own/m) && wait_until 60 has_ended own/m
'

test_expect_success 'kills under writers and SQLite lose nothing that was acknowledged' '
    mount_at m && mkdir m/search && crash_search "$PWD/m" m/search b/search && umount m && wait_until 60 has_ended m
'

test_expect_success 'the search finds a mount that forgets its dirty files' '
    "$builddir/t/mount/planted_mount" "$PWD/m" && test_when_finished "umount m" && mkdir m/planted &&
    ! (DFS_SEED=1 && crash_search "$PWD/m" m/planted b/planted) 2>err && grep "^AssertionError: violation: .* for lost data" err
'

test_expect_success 'a restart during an outage times out or waits, and keeps its files' '
    wait_until 60 has_ended m && foreground m wait=2s,connect=background && wait_until 60 ls m && rm -f begun && mkfifo go &&
    { perl -e "open F, q(b/moved/deep/file); open G, q(>begun); open H, q(go); stat F or die; print <F>" >got & } && reader=$! &&
    wait_until 60 test -e begun && dfs-cluster stop c && mount_crash b && mount_crash m && : >go &&
    ! ls m 2>err && grep "Input/output" err && umount m && wait $job &&
    dfs-cluster start c && wait $reader && test "$(cat got)" = one
'

test_expect_success 'the cluster stops cleanly' 'umount b && cluster_down c'

test_done
