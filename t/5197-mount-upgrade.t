#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-mount --upgrade replaces the program of a running mount"
if test -z "${NETWORK_READY-}" && unshare -n ip link set lo up 2>/dev/null; then
    exec env NETWORK_READY=1 unshare -n "${TEST_SHELL_PATH:-sh}" "$0" "$@"
fi
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/office.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/lib/samba.sh"
. "$srcdir/t/mount/fio.sh"
skip_all_without FUSE,OTHER_USER
fuse_prereq
test -z "${NETWORK_READY-}" || ip link set lo up
samba_prereq
umask 022
upgrades=3
test -z "${DFS_LONG-}" || upgrades=20
# The command must find only the mounts of this test.
test -n "${MOUNTS_READY-}" || error "the test has no private mount namespace"
findmnt -ln -t fuse.dfs -o TARGET | while read -r other; do umount -lcn "$other"; done
test -z "$(findmnt -t fuse.dfs)" || error "other dfs mounts are visible"

# The mounts run bin/dfs-mount, which these functions replace as a package does.
install_program () {
    install "${1:-$builddir/client/dfs-mount}" bin/new && mv bin/new bin/dfs-mount
}
install_script () {
    printf "#!/bin/sh\n%s\n" "$1" >script && install_program script
}
runs_installed () {
    for pid in "$(mount_pid "$1")" "$(supervisor_pid "$1")"; do
        test "$(readlink "/proc/$pid/exe")" = "$(pwd -P)/bin/dfs-mount" || return
    done
}
check () {
    check_case=$1 && shift && python3 "$srcdir/t/mount/upgrade.py" "$check_case" a b "$@"
}
# refused REASON: the same process keeps serving.
refused () {
    server=$(mount_pid a) && test_expect_code 1 dfs-mount --upgrade a 2>err && cat err &&
        grep -q "/a: not upgraded: .*$1" err && test "$(mount_pid a)" = "$server" && echo "$1" >>a/log && cmp a/log b/log
}
case_failed () {
    tail -n 20 mount.log
}

test_expect_success 'the saved fields change only together with HANDOVER_VERSION' '
    cat "$srcdir"/client/lib/file/*.c "$srcdir"/client/mount/*.c "$srcdir"/client/mount/state/*.c >sources &&
    grep -o "FIELD ([^)]*)" sources | cksum >sum && cat sum &&
    grep "HANDOVER_VERSION = 2 " "$srcdir/client/lib/handover.h" && grep -x "248367199 1184" sum
'

test_expect_success 'the command succeeds without mounts, and rejects wrong arguments' '
    mkdir a bin && dfs-mount --upgrade >out && grep "no dfs mounts" out &&
    test_expect_code 1 dfs-mount --upgrade a 2>err && grep "not mounted" err &&
    test_expect_code 2 dfs-mount --upgrade -o ro a && test_expect_code 2 dfs-mount --upgrade / a
'

test_expect_success 'both processes move to the installed program, and each mount is reported once' '
    cluster_up c --brokers 3 --workers 1 --replicas 1 && office_up && install_program &&
    dfs-client mkdir --encrypt end-to-end /office/vault >token && dfs-client --user server vault import "$(cat token)" &&
    dfs-client mkdir /office/bucket && dfs-client bucket set --versioning enabled /office/bucket &&
    { bin/dfs-mount -f -u server -o close=replicated /office "$PWD/a" 2>mount.log & } && supervisor=$! &&
    wait_until 60 mountpoint -q a && office_mount b dir32 && mkdir bound && mount --bind a bound &&
    install_program && ! runs_installed a && dfs-mount --upgrade >out && umount bound && test "$(wc -l <out)" = 2 &&
    grep "/a: now runs dfs" out && wait_until 60 runs_installed a && test "$(supervisor_pid a)" = $supervisor
'

test_expect_success 'open files continue: unlinked, replaced, mapped, in a vault, a bucket and the history' '
    check files && dfs-client bucket set --versioning enabled /office/bucket >out && grep "noncurrent  *0 versions" out
'
test_expect_success 'a listing continues, also with 32-bit offsets' '
    check listing && python3 "$srcdir/t/mount/upgrade.py" listing b a
'
test_expect_success 'the first read of a successor gets a new stream' 'check reads && test_must_be_empty mount.log'
test_expect_success 'locks stay until their owners release them' 'check locks'
test_expect_success 'waiters keep waiting, and can be interrupted' 'check waiters'
test_expect_success 'a failed commit stops the upgrade, and loses nothing' 'check failed_commit'

test_expect_success SAMBA,SMB "$upgrades upgrades under SQLite and Samba cause no error" '
    mount --bind a /srv/office && install -d -g team -m 2775 a/files && samba_add_users && samba_up &&
    check load $DFS_SEED $upgrades && samba_kill && umount -l /srv/office
'

test_expect_success 'the mount has logged no failure' '
    test_must_be_empty mount.log
'

test_expect_success 'rewrites do not stop an upgrade, which publishes no refused save' '
    check rewrite && test "$(grep -c not_committed mount.log)" = 2
'

test_expect_success 'the mount keeps serving if the successor cannot start' '
    test_when_finished install_program &&
    install_program && chown 1234 bin/dfs-mount && refused "another user owns .*/bin/dfs-mount," &&
    install_program && chown 1234 bin && refused "another user owns .*/bin," && chown 0 bin &&
    rm bin/dfs-mount && refused "No such file" &&
    install_script "echo a library is missing >&2" && refused "a library is missing" &&
    install_script "kill -9 \$\$" && refused "without a message" && install_program &&
    mv c/keys/user-server_secret secret && refused "secret key" && mv secret c/keys/user-server_secret
'

test_expect_success LONG 'the successor renews the locks, and notices their loss' 'check lease'

test_expect_success OLD 'a mount of release 4 is named, and that release cannot take over' '
    mkdir "old one" && release 4 dfs-mount -u server /office "$PWD/old one" &&
    test_expect_code 1 dfs-mount --upgrade >out 2>err && test "$(wc -l <out)" = 2 &&
    grep "/old one: not upgraded: .*mount it again" err && umount "old one" && wait_until 60 runs_installed a &&
    install_program "$(release_prefix 4)/bin/dfs-mount" && refused "failed to start" && install_program
'

# The kernel keeps the capabilities that release 5 has chosen.
test_expect_success OLD,fio 'after an upgrade from release 5, an asynchronous write with O_DSYNC is stored' '
    install_program "$(release_prefix 5)/bin/dfs-mount" && mkdir five && bin/dfs-mount -u server /office "$PWD/five" &&
    test_when_finished "umount five" && install_program && dfs-mount --upgrade five && dfs-mount --upgrade a &&
    fio_stores five /office/synchronous --ioengine=libaio --direct=1 --sync=dsync
'

test_expect_success 'an ordinary user cannot upgrade the mount of root' '
    test_expect_code 1 as_anna bin/dfs-mount --upgrade a 2>err && grep "only root and the owner" err &&
    as_anna bin/dfs-mount --upgrade >out && grep "no dfs mounts" out
'

# This namespace gets its own FUSE device, with the mode that udev sets.
test_expect_success fusermount3 'the owner and root can upgrade a private mount, and other users cannot' '
    mkdir dev && mount -t tmpfs none dev && mknod -m 666 dev/fuse c 10 229 && mount --bind dev/fuse /dev/fuse &&
    mkdir own home && cp -r c/cluster.cfg c/keys c/run home && chown -R 65534 own home &&
    as_owner="setpriv --reuid 65534 --regid 65534 --clear-groups env" &&
    $as_owner bin/dfs-mount -c home/cluster.cfg -u anna /office "$PWD/own" &&
    $as_owner flock own/mine sh -c "bin/dfs-mount --upgrade && ! flock -n b/mine true" >out && test "$(wc -l <out)" = 1 &&
    install_program && test_expect_code 1 as_ben bin/dfs-mount --upgrade own && ! runs_installed own &&
    dfs-mount --upgrade own && wait_until 60 runs_installed own && test "$(ps -o uid= -p "$(mount_pid own)")" -eq 65534 &&
    $as_owner fusermount3 -u own
'

test_expect_success 'planted fault: the check of the locks fails if the pause outlasts their lease' '
    server=$(mount_pid a) &&
    ! (export UPGRADE="kill -STOP $server; flock b/whole true; kill -CONT $server" && check locks) 2>err &&
    grep "a lock has lapsed" err
'

test_expect_success 'the command reports a server that is killed while its successor starts' '
    install_script "kill -9 \$PPID; exec \"$builddir/client/dfs-mount\" \"\$@\"" &&
    (export UPGRADE="! dfs-mount --upgrade a 2>err" && check interrupted) && grep "crashed" err &&
    install_program && wait_until 60 dfs-mount --upgrade a && wait_until 60 runs_installed a
'

# kill_successor SYSCALLS N CASE: the successor dies at the Nth of these calls.
kill_successor () {
    printf "%s\n" "#!/bin/sh" "cp \"$builddir/client/dfs-mount\" bin/new && mv bin/new bin/dfs-mount" \
        "exec strace -D -o /dev/null -e trace=$1 -e inject=$1:signal=KILL:when=$2 bin/dfs-mount \"\$@\"" >script &&
        install_program script && (export UPGRADE="! dfs-mount --upgrade a 2>err" && check "$3") && grep "crashed" err &&
        wait_until 60 runs_installed a
}

test_expect_success STRACE 'a successor that is killed after it has taken over is restarted' '
    kill_successor dup2,dup3 1 interrupted && check locks
'

# The first writev answers INIT, and the second one follows the first file.
test_expect_success STRACE 'a successor that is killed while it loads the state loses no lock' '
    kill_successor writev 2 half_loaded
'

test_expect_success 'an upgraded mount ends cleanly' '
    kill $supervisor && wait $supervisor && ! mountpoint -q a && umount b && cluster_down c
'

test_done
