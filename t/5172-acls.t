#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="POSIX ACLs, file capabilities and mapped UIDs agree in all interfaces"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/office.sh"
. "$srcdir/t/lib/releases.sh"
fuse_prereq
umask 022

net_raw=0x0100000200200000000000000000000000000000
grant () {
    setfattr -n security.capability -v $net_raw "$1"
}
has_capability () {
    getfattr -e hex -n security.capability "$1" 2>/dev/null | grep $net_raw
}
describe () (
    cd "$1" && find . -mindepth 1 | sort | while read -r name; do
        stat -c "%n %a %u:%g" "$name" && getfattr -h -d -m - -e hex "$name" || exit 1
    done
)
same_trees () {
    describe "$1" >expected && describe "$2" >actual && test_cmp expected actual
}
# Runs the same changes on a local disk and on a mount.
exercise () (
    mkdir "$1" && cd "$1" && mkdir team minimal && chown 1001:2000 team && chmod 2770 team &&
        setfacl -m u:1003:rx,d:u:1003:r,d:g::rwx team && setfacl -d -m g::rwx,o::- minimal &&
        as_anna sh -c "umask 077 && echo a >team/file && mkdir -p team/a/b && mkfifo team/pipe && ln -s file team/link" &&
        echo b >minimal/file && mkdir -m 750 minimal/dir &&
        echo c >secret && chmod 600 secret && setfacl -m u:1002:rw secret &&
        cp -a secret masked && chmod 640 masked && cp -a secret plain && setfacl -b plain &&
        cp -a plain team/copy && setfacl -k team/a/b &&
        echo d >setgid && chown 1003:2000 setgid && chmod 2755 setgid && as_carl setfacl -m u:1:r setgid &&
        cp /bin/true program && grant program && setfattr -n security.NTACL -v x program &&
        cp -a program kept && cp -a program written && echo >>written &&
        cp -a program cut && truncate -s 9 cut && cp -a program given && chown 1001 given &&
        { echo e && chmod 666 open && setfacl -m u:1:r,o::- open && chmod u+x open; } >open
)

test_expect_success FUSE,ACL 'ACLs and capabilities behave as on a local disk' '
    cluster_up c --workers 1 --replicas 1 && office_up && office_mount m cache=1h && office_mount n cache=0s &&
    exercise local && exercise m/t && same_trees local m/t && same_trees local n/t
'

test_expect_success FUSE,ACL,rsync 'rsync -aHAX makes an identical copy' '
    rsync -aHAX local/ m/copy && same_trees local n/copy &&
    rsync -aHAXi local/ m/copy >changes && test_must_be_empty changes
'

test_expect_success FUSE,ACL 'the kernel enforces an ACL, and an open notices a change on another machine' '
    as_ben cat m/t/secret && denied as_anna cat m/t/secret && dfs-client snapshot create before &&
    as_ben cat m/.at/before/t/secret &&
    setfacl -x u:1002 -m u:1001:rw n/t/secret && denied as_ben cat m/t/secret && as_anna cat m/t/secret
'

test_expect_success FUSE,ACL 'an old version needs both ACLs, and has no capability' '
    denied as_ben cat m/.at/before/t/secret && denied as_anna cat m/.at/before/t/secret &&
    test "$(acl_of m/.at/before/t/secret)" = "$(acl_of local/secret)" && ! has_capability m/.at/before/t/program
'

test_expect_success FUSE,ACL 'a restore brings back ACLs and capabilities' '
    rm -r n/t/team n/t/program && dfs-client restore --at before /office/t && same_trees local n/t
'

test_expect_success FUSE,ACL 'uploads inherit default ACLs, and keep the ACL of a replaced file' '
    echo x | anna put - /office/t/team/piped && anna mkdir -p /office/t/team/x/y &&
    test "$(acl_of n/t/team/piped)" = "$(acl_of local/team/file)" &&
    test "$(acl_of n/t/team/x)" = "$(acl_of local/team/a)" && test "$(acl_of n/t/team/x/y)" = "$(acl_of local/team/a)" &&
    anna mkdir --encrypt end-to-end /office/t/team/vault >/dev/null && test "$(acl_of n/t/team/vault)" = "$(acl_of local/team/a)" &&
    cp local/plain local/team/private && anna put local/plain /office/t/team/put &&
    anna cp /office/t/plain /office/t/team/cloned &&
    test "$(acl_of n/t/team/put)" = "$(acl_of local/team/private)" &&
    test "$(acl_of n/t/team/cloned)" = "$(acl_of local/team/private)" &&
    echo x | anna put - /office/t/secret && test "$(acl_of n/t/secret)" = "$(acl_of local/secret)" &&
    anna chmod 640 /office/t/secret && test "$(acl_of n/t/secret)" = "$(acl_of local/masked)"
'

test_expect_success FUSE,ACL 'an ordinary user can neither set nor copy a capability' '
    mkdir own && dfs-mount -u anna /office "$PWD/own" &&
    ! grant own/t/plain 2>err && grep "not permitted" err && ! setfattr -n trusted.x -v 1 own/t/plain &&
    ! setfattr -x security.NTACL own/t/program &&
    anna cp /office/t/program /office/t/stolen && ! has_capability n/t/stolen &&
    has_capability n/t/program && echo x | dfs-client put - /office/t/program && ! has_capability n/t/program &&
    has_capability own/t/kept && echo >>own/t/kept && ! has_capability n/t/kept
'

test_expect_success FUSE,ACL,OLD 'a mount of release 3 is refused only where it would ignore an ACL' '
    mkdir old && release 3 dfs-mount -u server /office "$PWD/old" && cat old/t/plain &&
    ls old/t && ! cat old/t/secret && ! touch old/t/team/new && ! rm old/t/team/file &&
    release 3 dfs-client cat /office/t/secret
'

test_expect_success FUSE,ACL 'a file that is saved in a shared mount belongs to the person' '
    as_anna sh -c "echo one >m/t/team/report" && as_ben sh -c "echo two >>m/t/team/report" &&
    owner_is /office/t/team/report anna && as_ben rm m/t/team/report &&
    dfs-client history /office/t/team/report >out && cat out && ! grep server out &&
    grep -w anna out && test "$(grep -cw ben out)" = 2 &&
    owner_is /office/t/plain it && chown 1002 m/t/plain && owner_is /office/t/plain ben &&
    chown 7 m/t/plain && owner_is /office/t/plain it
'

test_expect_success FUSE,ACL 'a key that may not store owners cannot act for another user' '
    as_ben sh -c "echo x >own/t/team/forged" && owner_is /office/t/team/forged anna
'

test_expect_success FUSE,ACL 'quotas tell the users of a shared mount apart' '
    lower_quota --owner ben 1MiB && head -c 2000000 /dev/urandom >large &&
    ! as_ben cp large m/t/team/bens 2>err && grep -i quota err && as_anna cp large m/t/team/annas &&
    ! as_ben bash -c "printf %2000000s x >m/t/team/bens" 2>err && grep -i quota err &&
    dfs-client quota --owner ben none
'

test_expect_success FUSE,ACL 'an upload has the UID of its author, but never a set-ID bit for it' '
    echo x | carl put - /office/upload && test "$(stat -c %u:%g n/upload)" = 1003:1003 &&
    as_carl sh -c "echo y >>n/upload" && denied as_ben sh -c "echo y >>n/upload" &&
    ben chmod 6755 /office/upload && test "$(stat -c %a n/upload)" = 755 &&
    echo x | dfs-client --user it put - /office/earlier && test "$(stat -c %u n/earlier)" = 0 &&
    dfs-client admin id set it 1004:100 && test "$(stat -c %u:%g n/earlier)" = 1004:100
'

test_expect_success FUSE,ACL 'admin id refuses duplicates and typos, and is audited' '
    ! dfs-client admin id set ben 1001:1 2>err && grep "UID 1001 is already mapped to anna" err &&
    ! dfs-client admin id set ben 1002 && ! dfs-client admin id set team 1:1 &&
    test_expect_code 2 dfs-client admin id set ben x:1 && test_expect_code 3 dfs-client admin id set bne 5:5 &&
    ! ben admin id set ben 5:5 && dfs-client admin id remove it &&
    ! dfs-client admin id set carl 1004:100 2>err && grep "UID 1004 is reserved" err && dfs-client admin id set --force carl 1004:100 &&
    dfs-client admin user add daemon --here && dfs-client admin id set daemon &&
    dfs-client admin id >out && grep "^daemon *user *1 *1$" out && grep "^it *user *- *-$" out &&
    dfs-client admin audit >out && grep "carl has UID 1004 and GID 100" out
'

test_expect_success FUSE,ACL 'on a personal computer with other numbers, a mapped user can still edit files' '
    mkdir laptop && chown 4000 laptop && cp -r c/cluster.cfg c/keys c/run laptop && chown -R 4000 laptop && mkdir laptop/m &&
    setpriv --reuid 4000 --regid 4000 --clear-groups --inh-caps +sys_admin,+dac_override --ambient-caps +sys_admin,+dac_override \
        dfs-mount -u anna -o "config=$PWD/laptop/cluster.cfg" /office "$PWD/laptop/m" &&
    echo x | ben put - /office/bens-upload && setpriv --reuid 4000 --regid 4000 --clear-groups \
        sh -c "mkdir laptop/m/d && echo x >laptop/m/d/f && echo y >>laptop/m/d/f && echo y >>laptop/m/bens-upload" &&
    test "$(stat -c %u n/d/f n/bens-upload | xargs)" = "1001 1002"
'

# The libdfs of release 3 sends any value.
store () {
    DFS_USER=anna release 3 python3 "$srcdir/t/mount/set_xattr.py" "$@"
}
owner=01000600ffffffff named=02000400ea030000 group=04000000ffffffff mask=10000400ffffffff other=20000000ffffffff

test_expect_success FUSE,ACL,OLD 'the brokers refuse a malformed ACL' '
    for value in "" 02000000 01000000$owner$group$other 02000000$owner$group${other}00 02000000$owner$other \
        02000000$owner$named$group$other 02000000$group$owner$other 02000000$owner$owner$group$other \
        02000000${owner}04000800ffffffff$other 02000000$owner${group}0c000000ffffffff$other \
        02000000${owner}02000400ffffffff$group$mask$other "02000000$owner$(yes $named | head -n 1021 | xargs)$group$mask$other"; do
        ! store /office/d/f system.posix_acl_access "$value" 2>err && grep malformed err || return 1
    done &&
    ! store /office/d/f system.posix_acl_default 02000000$owner$group$other 2>err && grep "only a directory" err &&
    store /office/d/f system.posix_acl_access 02000000$owner$named$group$mask$other &&
    test "$(stat -c %a n/d/f)" = 640 && as_ben cat n/d/f
'

test_expect_success FUSE,ACL,OLD 'level 3 refuses ACLs, and a capability from that level never takes effect' '
    mounts_down && cluster_down c && release 3 cluster_up c3 --workers 1 --replicas 1 && DFS_CONFIG=$PWD/c3/cluster.cfg &&
    dfs-client admin user add anna --here --write / && anna put /bin/true /program &&
    store /program security.capability ${net_raw#0x} && store /program system.posix_acl_access 00 &&
    cluster_down c3 && dfs-cluster start c3 && mount_at m && ! has_capability m/program && as_ben cmp m/program /bin/true &&
    ! setfacl -m u:1:r m/program 2>err && grep "not supported" err && mkdir plain && cp -a local/plain plain && cp -a plain m &&
    wait_until 60 dfs-client admin upgrade && chmod 750 m/program && ! has_capability m/program &&
    setfacl -m u:1002:r m/program && as_ben cmp m/program /bin/true && grant m/program && has_capability m/program
'

test_done
