#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A shared mount with a restricted key gives no local user more than the modes allow"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/keys.sh"
. "$srcdir/t/lib/releases.sh"
fuse_prereq
helper_prereq

anna () {
    dfs-client --user anna "$@"
}
nobody () {
    setpriv --reuid 65534 --regid 65534 --groups 2000 env "$@"
}
denied () {
    ! "$@" 2>err && grep -i "permission denied" err
}
# m and long are the shared mounts of two machines, and own is the mount of anna.
office () {
    dfs-client mkdir /work && dfs-client admin user add anna --here --write /work &&
        dfs-client admin user add it --here --write /work && dfs-client key add office --mount --owner it --dir /work &&
        dfs-mount -u office -o cache=0s /work "$PWD/m" && dfs-mount -u office -o cache=1h /work "$PWD/long" &&
        dfs-mount -u anna -o cache=0s /work "$PWD/own"
}
mode_is () {
    test "$(stat -c %a "m/$1")" = "$2"
}
roots_program () {
    rm -f "m/$1" && cp program "m/$1" && chmod 6755 "m/$1" && mode_is "$1" 6755
}
# flags_are FLAGS: the mount f has exactly these of nosuid and nodev. The function unmounts it.
flags_are () {
    findmnt -n -o VFS-OPTIONS f >flags && umount f && test "$(grep -oE "nosuid|nodev" flags | xargs)" = "$1"
}
mount_with () {
    mount -t dfs -o "config=$DFS_CONFIG,$1" /work f
}

test_expect_success FUSE 'an office shares a directory' '
    cluster_up c --encrypt --workers 1 --replicas 1 --gateways 1 >recovery && chmod 755 . && mkdir m long own f && office &&
    cp /usr/bin/id program && chmod 6755 program && anna put program /work/uploaded && anna chmod 6755 /work/uploaded
'

test_expect_success FUSE,HELPER 'with user= in fstab, the program of a user does not run as root' '
    echo "dfs:/work $PWD/f dfs config=$DFS_CONFIG,user=office,_netdev,nofail 0 0" | sed "s/trash directory/trash\\\\040directory/g" >fstab &&
    mount -T fstab -a 2>err && nobody f/uploaded -u >euid && flags_are "nosuid nodev" &&
    test "$(cat euid)" = 65534 && test_must_be_empty err
'

test_expect_success FUSE,HELPER 'only dfs-suid and dfs-dev enable privileges through mount(8)' '
    mount_with user=office,dev,suid 2>err && flags_are "nosuid nodev" && grep "use dfs-suid" err &&
    mount_with dfs-user=office,dev 2>err && flags_are "nosuid nodev" && grep "use dfs-dev" err &&
    mount_with dfs-user=office,user=unknown,dfs-dev && flags_are nosuid &&
    mount_with dfs-user=office,dfs-suid,nosuid && flags_are "nosuid nodev" &&
    dfs-mount -u office -o suid,dev /work "$PWD/f" && flags_are "" &&
    roots_program tool && mount_with dfs-user=office,dfs-suid &&
    test "$(nobody f/tool -u) $(nobody f/uploaded -u)" = "0 65534" && flags_are nodev
'

test_expect_success FUSE 'files without a stored owner have no privileges, even after a chown' '
    mode_is uploaded 755 && cp program own/copied && chmod 6755 own/copied && mode_is copied 755 &&
    chown 0:0 m/copied && mode_is copied 755 && mknod -m 666 own/null c 1 3 && mode_is null 600
'

for change in 'anna put program /work/tool' 'anna cp /work/uploaded /work/tool' 'echo more >>own/tool' 'truncate -s 9 own/tool'; do
    test_expect_success FUSE "a program of root loses its set-ID bits by: $change" "
        roots_program tool && $change && mode_is tool 755
    "
done

test_expect_success FUSE,curl 'it also loses them through S3' '
    roots_program tool && s3_key s3 --owner=anna --dir /work && s3_curl -T program "$s3/work/tool" && mode_is tool 755
'

test_expect_success FUSE 'a user gets no privileges by chmod, or from the group of a directory' '
    echo text >m/plain && test_expect_code 5 anna chmod 4755 /work/plain && denied chmod 2755 own/plain && mode_is plain 644 &&
    mknod -m 600 m/zero c 1 5 && denied chmod 666 own/zero && mode_is zero 600 &&
    mkdir -m 2775 m/group && anna cp /work/uploaded /work/group/f && mode_is group/f 755
'

test_expect_success FUSE 'a move across keys does not give the program of a user to root' '
    chgrp 2000 m/group && anna cp /work/uploaded /work/group/g && dfs-client mkdir --encrypt end-to-end /work/vault >token &&
    dfs-client mv /work/group /work/vault/group && test "$(stat -c %g m/vault/group/g)" = 2000 && mode_is vault/group/g 755 &&
    dfs-client stat --json /work/vault/group/g >out && grep "owner.: *.anna" out
'

test_expect_success FUSE 'a write clears the bits that another machine has set since the open' '
    echo text >m/late && chown 65534 m/late &&
    perl -e "open F, q(+<long/late) or die; chmod 04755, q(m/late) or die; \$> = 65534; syswrite F, q(x); close F or die" &&
    mode_is late 755
'

test_expect_success FUSE,python3 'so does fallocate' '
    echo text >m/grown && chown 65534 m/grown &&
    python3 -BSc "import os; fd = os.open(\"long/grown\", os.O_RDWR); os.chmod(\"m/grown\", 0o4755); os.seteuid(65534); os.posix_fallocate(fd, 0, 9); os.close(fd)" &&
    mode_is grown 755
'

test_expect_success FUSE 'a removed program or device has no privileges in .at, or after a user restores it' '
    mkdir m/bin && roots_program bin/old && ln m/bin/old m/bin/link && mknod -m 666 m/bin/null c 1 3 && roots_program bin/kept &&
    dfs-client snapshot create programs && rm m/bin/old m/bin/link m/bin/null &&
    mode_is .at/programs/bin/old 755 && mode_is .at/programs/bin/null 0 &&
    anna restore --at programs /work/bin && mode_is bin/old 755 && mode_is bin/null 600 && mode_is bin/kept 6755 &&
    dfs-client restore --at programs /work/bin && mode_is bin/link 6755
'

test_expect_success FUSE 'chmod of a directory protects its history, despite caches and renames' '
    mkdir -p long/hr/sub long/docs && for name in hr/pay hr/sub/pay docs/a docs/b docs/c docs/d docs/e; do echo old >long/$name || return 1; done &&
    cp program long/docs/run && dfs-client snapshot create s && nobody cat long/.at/s/hr/pay long/.at/s/hr/sub/pay &&
    chmod 700 long/hr && ls -lR long/.at/s/hr && denied nobody cat long/.at/s/hr/pay && denied nobody stat long/.at/s/hr/sub/pay &&
    denied nobody ls long/.at/s/hr && mv long/hr long/staff && mkdir long/hr && denied nobody cat long/.at/s/hr/pay &&
    denied nobody cat m/.at/s/hr/pay && chmod 711 long/staff && nobody cat long/.at/s/hr/pay && denied nobody ls long/.at/s/hr
'

test_expect_success FUSE 'the current mode, owner and group of a file apply, and so do the old ones' '
    at=long/docs/.at/s && nobody cat $at/a && chmod 640 m/docs/a && mv m/docs/a m/moved && denied nobody cat $at/a &&
    chgrp 2000 m/moved && nobody cat $at/a && chmod 604 m/moved && denied nobody cat $at/a &&
    dfs-client snapshot create closed && chown 65534 m/moved && nobody cat $at/a && denied nobody cat long/.at/closed/moved &&
    chmod 711 m/docs/run && nobody $at/run && denied nobody cat $at/run && chmod 744 m/docs/run && denied nobody $at/run
'

test_expect_success FUSE,setfattr 'the current mode also protects the user attributes of an old version' '
    echo old >m/docs/tagged && setfattr -n user.note -v secret m/docs/tagged && dfs-client snapshot create tagged &&
    nobody getfattr -n user.note m/.at/tagged/docs/tagged && chmod 600 m/docs/tagged &&
    denied nobody getfattr -n user.note m/.at/tagged/docs/tagged
'

test_expect_success FUSE 'a replacement protects the old file, and a deleted file can be recovered' '
    sed -i s/old/new/ m/docs/b && nobody cat $at/b && chmod 600 m/docs/b && denied nobody cat $at/b &&
    rm m/docs/c && nobody cat $at/c && dfs-client mv /work/docs/d /outside && denied nobody cat $at/d
'

test_expect_success FUSE 'chmod and chown do not wait for the commit of buffered writes' '
    perl -e "open F, q(>long/docs/e); syswrite F, q(x); chmod 0600, q(long/docs/e); exit ((stat q(m/docs/e))[2] & 077)" &&
    perl -e "open F, q(>own/given); syswrite F, q(x); exit (chown (1234, 1234, *F) || !\$!{EACCES})"
'

test_expect_success FUSE 'a chown during buffered writes fails if the key may not change the stored owner' '
    echo text >m/owned && perl -e "open F, q(>>own/owned); syswrite F, q(x); exit (chown (1234, 1234, *F) || !\$!{EACCES})" &&
    perl -e "open F, q(>>m/owned); syswrite F, q(y); chown 7, 8, *F or die; close F or die" &&
    test "$(stat -c %u:%g:%s m/owned)" = 7:8:7
'

test_expect_success FUSE,python3 'snapshots=gmt lists each time once, and a time opens its snapshot' '
    test_expect_code 2 dfs-mount -u office -o snapshots=gtm /work "$PWD/f" &&
    TZ=XYZ-9 dfs-mount -u office -o snapshots=gmt /work "$PWD/f" && test_when_finished "umount f" &&
    dfs-client snapshot create earlier && echo kept >f/letter && dfs-client snapshot create later && echo new >f/letter &&
    ls f/.at >times && test -z "$(uniq -d times)" && ! grep -vxE "@GMT-[0-9.]{10}-[0-9.]{8}" times &&
    old=f/.at/$(tail -n 1 times)/letter && test "$(cat "$old" f/.at/later/letter | xargs)" = "kept kept" &&
    dfs-client stat --at "$(tail -n 1 times)" /work/letter && flock -s "$old" true && ! flock -x "$old" true &&
    python3 -c "import fcntl, os; fcntl.lockf(0, fcntl.LOCK_SH); os.lockf(0, os.F_TEST, 0)" <"$old" &&
    dfs-client snapshot remove earlier && dfs-client snapshot remove later
'

# append TEXT: commits a line through descriptor 8.
append () {
    echo "$1" | dd conv=fsync status=none >&8
}
for dir in m own; do
    test_expect_success FUSE "$dir: an open file outlives its name, its directory and their history" '
        mkdir -p $dir/tmp/sub && (
            exec 8>>$dir/tmp/sub/f && append one && rm $dir/tmp/sub/f && append two && flock 8 &&
            anna rm -r /work/tmp && append three && dfs-client admin history prune /work/tmp && append four &&
            chmod 600 /dev/fd/8 && test "$(xargs </dev/fd/8)" = "one two three four"
        )
    '
done

test_expect_success FUSE 'the quota and the current permissions of its last directory apply to it' '
    mkdir m/team && dfs-client quota /work/team 1KiB && (
        exec 8>>m/team/f 9>>own/team/g && rm m/team/f own/team/g && append one &&
        fails_with 1 quota perl -e "truncate (q(/dev/fd/9), 2000) or warn (\$!), exit 1" &&
        dfs-client share /work/team --private && denied append two && denied cat /dev/fd/8
    )
'

test_expect_success FUSE 'mv does not copy a vault inside a tree under a managed key' '
    dfs-client mkdir --encrypt managed /work/managed &&
    dfs-client share --manage /work anna && mkdir -p own/tree/a own/harmless/a &&
    anna mkdir --encrypt end-to-end /work/tree/a/v && anna put program /work/tree/a/v/ && dfs-client mv /work/tree /work/renamed &&
    denied mv own/renamed own/managed/ && mv own/harmless own/managed/ && test "$(ls own/managed)" = harmless
'

test_expect_success FUSE 'the metadata is consistent' '
    umount m long own && cluster_down c && dfs-broker --config "$DFS_CONFIG" --node b1 --fsck
'

test_expect_success FUSE,OLD 'at format level 3, the mount and the brokers hide unsafe bits' '
    release 3 cluster_up c3 --workers 1 --replicas 1 && DFS_CONFIG=$PWD/c3/cluster.cfg && cluster_down c3 && dfs-cluster start c3 && office &&
    anna put program /work/uploaded && anna chmod 6755 /work/uploaded && mode_is uploaded 755 &&
    roots_program tool && echo more >>own/tool && mode_is tool 755 &&
    ! dfs-mount -u office -o dfs-suid /work "$PWD/f" 2>err && grep "admin upgrade" err &&
    dfs-mount -u office -o suid /work "$PWD/f" 2>err && flags_are nodev && grep "admin upgrade" err
'

test_expect_success FUSE,OLD 'at format level 3, the cp and chown of an administrator do not reveal them' '
    touch m/target && dfs-client cp /work/tool /work/target && mode_is target 755 &&
    mkdir m/dir && touch m/dir/tool && dfs-client cp /work/tool /work/target /work/dir && mode_is dir/tool 755 &&
    dfs-client chown 7:7 /work/tool && mode_is tool 755 &&
    roots_program tool && echo more >>own/tool && dfs-client chown anna /work/tool && mode_is tool 755
'

test_expect_success FUSE,OLD 'at format level 3, chmod protects the history, and an unlinked file stays readable' '
    echo old >m/pay && dfs-client snapshot create s && chmod 600 m/pay && denied nobody cat m/.at/s/pay &&
    { rm m/pay && test "$(cat)" = old; } <m/pay && umount m long own && cluster_down c3
'

test_done
