#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A mount that was cut off, or whose file server has lost its role, replaces no later save"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
skip_all_without FUSE
fuse_prereq

begin_writes () { # PID HOW:PATH…
    rm -f results && stopped=$1 && shift &&
        { python3 -BS "$srcdir/t/mount/late_writer.py" "$stopped" go "$@" >results & } && writer=$! && wait_until 60 grep written results
}
end_writes () { echo >go && wait $writer && cat results; }
has () { test "$(dfs-client cat "/$1")" = "$2"; }
refused () { grep -x "a/$1 ESTALE" results && wait_until 60 grep "not_committed .*path=.*$1" a.log; }
accepted () { grep -x "a/$1 ok" results; }
case_failed () { kill -CONT "$(mount_pid a)"; end_job "$writer" KILL; }

test_expect_success 'without a cut, the save that ends last wins' '
    cluster_up c --workers 1 --replicas 1 && mkdir a b && mkfifo go && mount -t tmpfs none /run && mount_key &&
    { dfs-mount -f -o user=machine "$PWD/a" 2>a.log & } && wait_until 60 mountpoint a && mount_at b &&
    for name in plain save range put alone log rotated ranges role held both; do printf oldoldold >a/$name || return 1; done &&
    begin_writes 0 save:a/plain && echo other >b/plain && end_writes && accepted plain
'

# The restart ends the connection of the stopped mount.
test_expect_success 'after a cut, a commit does not replace or damage a later save' '
    begin_writes "$(mount_pid a)" save:a/save range:a/range save:a/new save:a/put save:a/alone \
        append:a/log append:a/rotated range:a/ranges &&
    dfs-cluster restart c b1 &&
    for name in save range new rotated; do printf complete >b/$name || return 1; done &&
    printf complete | dfs-client put - /put && printf more >>b/log &&
    printf NEW | dd of=b/ranges bs=1 seek=6 conv=notrunc && end_writes &&
    for name in save range new put; do has $name complete && refused $name && test "$(cat a/$name)" = complete || return 1; done
'

test_expect_success 'appends, other ranges and uncontested saves are still committed' '
    accepted alone && has alone late && accepted ranges && has ranges lateldNEW &&
    accepted log && has log oldoldoldmorelate && accepted rotated && has rotated completelate
'

test_expect_success 'a reconnection does not refuse a save because of an earlier one' '
    begin_writes 0 held:a/held save:b/both save:a/both && dfs-cluster restart c b1 && end_writes &&
    accepted held && has held late && accepted both && has both late
'

test_expect_success 'the user can save again' '
    printf again >a/save && has save again
'

# The real script controls imitations of the system's programs. smbd runs while the file "running" exists.
# The hung check ignores signals, like a program whose request a hung mount has read.
fake_system () {
    mkdir fake /run/dfs-file-server && echo "#!/bin/sh" | tee fake/arping >fake/rpcinfo &&
        echo "trap '' TERM; test ! -e hung || exec tail --follow=name hung" | write_script fake/smbcontrol && write_script fake/ip <<-\END &&
	case $* in *route*) echo "192.0.2.0/24 dev fake0 scope link" ;; esac
	END
        write_script fake/systemctl <<-\END && chmod +x fake/arping fake/rpcinfo
	case $* in
	"show -p UnitFileState smbd") echo UnitFileState=enabled ;;
	"show -p LoadState smbd") echo LoadState=loaded ;;
	"show -p ActiveState smbd") test -e running && echo ActiveState=active || echo ActiveState=failed ;;
	start*) test -e broken || touch running ;;
	stop*) rm -f running ;;
	esac
	END
}
write_script () { { echo "#!/bin/sh" && cat; } >"$1" && chmod +x "$1"; }
serve () {
    PATH=$PWD/fake:$PATH ADDRESS=192.0.2.20 DIR_BASE64=$(printf %s "$(pwd -P)/a" | base64 -w 0) \
        dfs-mount --lock-for "$srcdir/etc/mount/file-server" -o dfs-user=machine dfs:/ unused 2>server.log &
    server=$!
    wait_until 60 test -e running
}

test_expect_success 'a server that has lost its role commits nothing, and names the file' '
    fake_system && serve && printf served >a/role && has role served &&
    mkdir links && cp -P /run/dfs-file-server/lock-* links && begin_writes "$(mount_pid a)" append:a/role &&
    kill $server && wait $server && end_writes && has role served && refused role
'

test_expect_success 'it changes no name either, until its services have stopped' '
    cp -P links/lock-* /run/dfs-file-server && test_must_fail mv a/log a/save && test_must_fail rm a/save && has save again &&
    rm /run/dfs-file-server/lock-* && mv a/log a/save
'

test_expect_success 'a dead service is started again' '
    serve && dfs-client admin file-server add "$(uname -n):$(pwd -P)/a" && rm running && wait_until 60 test -e running
'

test_expect_success 'a service that stays down releases the lock, and the health reports the address' '
    touch broken && rm running && wait_until 300 grep "a service stays down" server.log && ! wait $server &&
    wait_until 120 status_says "ADDRESS_FAULT.*192.0.2.20" &&
    rm broken && serve && wait_until 120 health_is ok && kill $server && wait $server
'

test_expect_success 'so does a service or a mount that hangs' '
    serve && touch hung && wait_until 60 grep "or hangs" server.log && ! wait $server && rm hung &&
    serve && frozen=$(mount_pid a) && kill -STOP $frozen && wait_until 60 grep "or hangs" server.log &&
    kill -CONT $frozen && ! wait $server
'

test_expect_success 'the cluster stops' '
    umount a b && cluster_down c
'

test_done
