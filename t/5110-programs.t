#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Programs that people have, on a mount: each finds what it expects of a file system"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/mount/fio.sh"
fuse_prereq
stress_ops=4
test -z "${DFS_LONG-}" || stress_ops=20
# git asks who makes a commit.
export GIT_AUTHOR_NAME=a GIT_AUTHOR_EMAIL=a@b GIT_COMMITTER_NAME=a GIT_COMMITTER_EMAIL=a@b

test_expect_success FUSE 'a cluster is mounted twice' '
    cluster_up c --workers 3 --replicas 2 && mount_key && mkdir a b && mount_at a && mount_at b
'

test_expect_success FUSE,git 'git clones, commits, packs, and finds nothing wrong' '
    git init -q src && (cd src && mkdir d && seq 20000 >many && seq 9 >d/few && git add . && git commit -qm one) &&
    git clone -q "file://$PWD/src" a/clone && (cd a/clone && git fsck --strict && seq 10 >d/few && git commit -qam two &&
        git gc -q && git fsck --strict && test -z "$(git status --short)") &&
    test $(git -C b/clone log --oneline | wc -l) -eq 2
'

test_expect_success FUSE,sqlite3 'a transaction of sqlite that kill -9 cuts is not there, on any machine' '
    sqlite3 a/db "create table t (n); insert into t values (1)" &&
    mkfifo ask && { sqlite3 a/db <ask & } && sqlite=$! && exec 8>ask && cat >&8 <<-\EOF &&
	pragma cache_size = 5; begin;
	with recursive c (n) as (select 2 union all select n + 1 from c where n < 30000) insert into t select n from c;
	.system touch begun
	EOF
    wait_until 30 test -e begun && test -s a/db-journal && kill -9 $sqlite && ! wait $sqlite && exec 8>&- &&
    test "$(sqlite3 b/db "pragma integrity_check; select count (*) from t; insert into t values (2)" | xargs)" = "ok 1" &&
    test "$(sqlite3 a/db "select count (*) from t")" = 2
'

test_expect_success FUSE 'tar unpacks a tree, and the other machine has the same' '
    mkdir tree && cp -r ${DFS_LONG:+"$srcdir/doc/man"} "$srcdir/etc" tree && chmod 600 tree/etc/cluster.cfg && ln -s etc/cluster.cfg tree/link &&
    tar cf tree.tar tree && tar xf tree.tar -C a && diff -r --no-dereference tree b/tree &&
    tar df tree.tar -C b
'

test_expect_success FUSE,rsync 'rsync has nothing to do the second time' '
    rsync -a tree/ a/synced && rsync -ai tree/ a/synced >again && cat again && test ! -s again && diff -r tree b/synced
'

test_expect_success FUSE,ed 'an editor saves in place; one that renames keeps the name taken' '
    echo one >a/text && printf "a\ntwo\n.\nw\nq\n" | ed -s a/text && test "$(cat b/text | xargs)" = "one two" &&
    echo three >a/text.new && sync a/text.new && mv a/text.new a/text && test "$(cat b/text)" = three
'

test_expect_success FUSE,fio 'what is written anywhere, in any order, is read again: also through memory' '
    for engine in psync mmap; do
        fio --name=$engine --directory=a --size=1m --bs=4k --rw=randrw --verify=crc32c --ioengine=$engine >out || { cat out; false; } || return
    done
'

test_expect_success FUSE 'a direct append of several requests keeps its order' '
    random_file pieces 8388608 1 && dd if=pieces of=a/pieces bs=8M oflag=direct,append conv=notrunc && cmp pieces b/pieces &&
    : >a/pieces && perl -MFcntl -e "sysopen F, q(a/pieces), O_WRONLY | O_DIRECT or die; fcntl F, F_SETFL, O_APPEND | O_DIRECT or die;
        sysread STDIN, \$_, 1 << 23; syswrite F, \$_ or die; close F or die" <pieces && cmp pieces b/pieces
'

for engine in psync libaio io_uring; do
    test $engine = io_uring && needs=FUSE,FIO_URING || needs=FUSE,fio
    test_expect_success $needs "a synchronous write with $engine is stored when it completes" '
        fio_stores a /synchronous --ioengine=$engine --direct=1 --sync=dsync &&
        fio_stores a /synchronous --ioengine=$engine --direct=1 --sync=sync &&
        fio_stores a /synchronous --ioengine=$engine --direct=0 --sync=dsync
    '
done

test_expect_success FUSE,stress-ng 'what stress-ng does to files and names comes out right' '
    mkdir a/stress && for what in access chmod chown dentry dir flock fstat getdent hdd lockf lockofd mknod open rename \
        sync-file touch utime xattr; do
        stress-ng --temp-path a/stress --$what 2 --$what-ops $stress_ops --hdd-bytes 4m --sync-file-bytes 1m --dentries 50 \
            --verify --timeout 5 >out 2>&1 || { echo "$what"; cat out; false; } || return
    done && test -z "$(ls -A b/stress)"
'

test_expect_success FUSE,GIT,LONG 'dfs itself is built on a mount, from sources that lie there' '
    mkdir a/src && (cd "$srcdir" && git ls-files -z | tar c --null -T -) | tar x -C a/src && (cd a/src && autoreconf -i && mkdir build) &&
    (cd a/src/build && ../configure && make -j2 client/dfs-client) >out 2>&1 && b/src/build/client/dfs-client --version
'

test_expect_success FUSE 'it stops cleanly' 'umount a && umount b && cluster_down c'

test_done
