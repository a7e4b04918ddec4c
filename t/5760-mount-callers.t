#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Under enforced modes, each user of a shared mount has at most that user's own access"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/office.sh"
fuse_prereq

as_guest () { setpriv --reuid 1009 --regid 1009 --clear-groups env "$@"; }
# Only the kernel knows this group.
as_auditor () { setpriv --reuid 1002 --regid 1002 --groups 3000 env "$@"; }
# only_anna COMMAND: anna fills the caches before each attempt of another user.
only_anna () {
    as_anna "$@" && denied as_ben "$@" && as_anna "$@" && denied as_guest "$@"
}
# while_open FILE COMMAND: ben appends to FILE on the uncached mount before and after COMMAND.
while_open () {
    python3 -BS - "$@" <<'EOF'
import fcntl, os, sys
start = os.pipe()
if os.fork() == 0:  # a later fork would close a copy of the descriptor, which commits
    os.read(start[0], 1)
    os.execvp(sys.argv[2], sys.argv[2:])
copy = os.open(sys.argv[1] + ".copy", os.O_WRONLY | os.O_CREAT)  # root may still write to it later
os.seteuid(1002)
file = os.open(sys.argv[1], os.O_RDWR | os.O_APPEND | os.O_CREAT)
os.write(file, b"accepted")
os.pread(file, 8, 0)
fcntl.fcntl(file, fcntl.F_GETLK, bytes(32))
os.write(start[1], b"x")
assert os.wait()[1] == 0
for call in (lambda: os.write(file, b"late"), lambda: os.pread(file, 8, 0), lambda: os.fchmod(file, 0o777),
             lambda: fcntl.fcntl(file, fcntl.F_GETLK, bytes(32)), lambda: os.copy_file_range(file, copy, 8, 0)):
    try:
        call()
        sys.exit("the descriptor still works")
    except PermissionError:
        pass
os.close(file)
EOF
}
# refuses_ben PATH FLAG CALL: root opens PATH as fd. The Python CALL then works for anna, but not for ben.
refuses_ben () {
    for uid in 1001 1002; do
        python3 -BSc "import os; fd = os.open('$1', os.$2 | os.O_NOFOLLOW); os.seteuid($uid); $3" 2>err
        echo $?
    done >codes && test "$(xargs <codes)" = "0 1" && grep PermissionError err
}

test_expect_success FUSE,ACL 'without enforced modes, only the key counts, and share --private says so' '
    cluster_up c --workers 1 --replicas 1 && office_up && umask 0 &&
    dfs-client key remove server && dfs-client key add server --mount --dir /office && office_mount n cache=0s && chmod 777 n &&
    as_anna sh -c "cd n && mkdir -p hr/2026/ben docs && echo pay | tee hr/pay hr/2026/pay hr/2026/ben/slip docs/memo &&
        ln -s pay hr/link && setfattr -n user.note -v x hr/pay" &&
    dfs-client share --private --write /office/hr anna 2>err && grep "a mount key reaches" err && as_ben cat n/hr/pay &&
    dfs-client share --enforce-modes /office && dfs-client share --private /office/hr 2>err && test_must_be_empty err &&
    dfs-client snapshot create s && office_mount m cache=1h
'

test_expect_success FUSE,ACL 'no cache shows a private directory to a colleague or an unmapped user' '
    for top in m/hr m/.at/s/hr m/hr/.at/s; do
        only_anna cat $top/pay && only_anna stat $top/pay && only_anna ls -l $top && only_anna stat $top/2026 &&
        only_anna stat $top/2026/pay && only_anna readlink -v $top/link && only_anna getfattr -n user.note $top/pay &&
        cat $top/pay && denied as_ben stat $top/pay && denied as_ben stat $top/missing || return 1
    done &&
    only_anna touch m/hr/new && only_anna chmod 777 m/hr/2026 && denied as_guest touch m/hr && denied as_ben rm m/hr/pay &&
    as_ben ls -l m >out && grep "^d.* hr$" out && as_guest sh -c "ls -l m && echo x >m/docs/guest && cat m/.at/s/docs/memo"
'

test_expect_success FUSE,ACL 'calls that need no lookup check the caller too' '
    refuses_ben n/hr/pay O_RDONLY "os.listxattr(fd)" && refuses_ben n/.at/s/hr/link O_PATH "os.readlink(str(), dir_fd=fd)"
'

test_expect_success FUSE,ACL 'a refusal does not detach the working directory of another user' '
    (cd n/hr/2026 && ! as_ben stat ../2026 && readlink /proc/self/cwd) >out && grep "2026$" out
'

test_expect_success FUSE,ACL 'a user passes through a private directory, and sees only the way' '
    dfs-client share /office/hr/2026/ben ben &&
    for top in m/hr m/.at/s/hr; do
        only_anna stat $top/2026/pay && as_ben cat $top/2026/ben/slip &&
        test "$(as_ben ls $top)" = 2026 && test "$(as_ben ls $top/2026)" = ben || return 1
    done
'

test_expect_success FUSE,ACL 'a writer without permission is refused at the open, and add covers own files' '
    slip=m/hr/2026/ben/slip && denied as_ben sh -c "exec 3>$slip" && denied as_ben sh -c "exec 3>>$slip" &&
    denied as_ben touch $slip.new && dfs-client share --add /office/hr/2026/ben ben &&
    as_ben sh -c "echo a >$slip.new && echo b >>$slip.new" && denied as_ben truncate -s 0 $slip && test "$(cat $slip)" = pay
'

test_expect_success FUSE,ACL 'local groups count, and the current directory protects an old version' '
    install -d -g 3000 -m 770 n/audit && as_auditor sh -c "echo x >n/audit/report" && echo x >n/docs/misplaced &&
    dfs-client snapshot create t && mv n/docs/misplaced n/audit &&
    as_auditor cat n/.at/t/audit/report n/.at/t/docs/misplaced && denied as_carl cat n/.at/t/docs/misplaced &&
    as_guest sh -c "umask 077 && echo x >n/docs/own" && dfs-client snapshot create u && as_guest cat n/.at/u/docs/own
'

test_expect_success FUSE,ACL 'only a user who can read a file by its mode can give it further readers' '
    mkdir n/board && install -g 3000 -m 660 /dev/null n/board/minutes &&
    dfs-client share --private --write /office/board ben &&
    denied as_ben mv n/board/minutes n/docs &&
    as_ben mkdir n/board/old && as_ben mv n/board/minutes n/board/old && as_auditor mv n/board/old/minutes n/docs
'

test_expect_success FUSE,ACL 'that rule ignores the content of a moved tree, and the modes above the mount' '
    dfs-client mkdir /office/above /office/above/bucket && dfs-client bucket set --versioning enabled /office/above/bucket &&
    dfs-client key add inner --mount --dir /office/above/bucket && mkdir i && dfs-mount -u inner /office/above/bucket "$PWD/i" &&
    chmod 777 i && as_ben mkdir -p i/board/plan i/open && as_ben touch i/board/plan/own && install -m 600 /dev/null i/board/plan/foreign &&
    dfs-client share --private --write /office/above/bucket/board ben && as_ben touch i/board/note &&
    as_ben mv i/board/plan i/open && test "$(ls i/open/plan | xargs)" = "foreign own" &&
    chmod 700 n/above && as_ben mv i/board/note i/open && umount i
'

test_expect_success FUSE,ACL 'a move into enforced modes protects the old path outside them' '
    mkdir all && dfs-mount -o cache=0s / "$PWD/all" && mkdir all/scans && echo x | tee all/scans/contract all/scans/menu &&
    dfs-client snapshot create v && dfs-client mv /scans/contract /office/hr/contract &&
    only_anna cat all/scans/.at/v/contract && as_ben cat all/scans/.at/v/menu
'

# A request for the history of a file commits the metadata, and a move does not.
test_expect_success FUSE,ACL 'a move protects the old path before the brokers have committed it' '
    for i in 1 2 3 4 5; do echo x >all/scans/pay$i || return 1; done && dfs-client snapshot create w &&
    for i in 1 2 3 4 5; do
        as_ben cat all/scans/.at/w/pay$i && dfs-client history /scans/pay$i && dfs-client mv /scans/pay$i /office/hr/ &&
            denied as_ben cat all/scans/.at/w/pay$i || return 1
    done
'

test_expect_success FUSE,ACL 'a descriptor keeps the access of the user who opened it' '
    as_guest sh -c "echo x" >n/hr/log && as_guest cat <n/hr/log >out && grep x out
'

test_expect_success FUSE,ACL 'a revocation stops opens at once, and lookups despite a long cache time' '
    mkdir -p m/later/sub && echo x >m/later/sub/f && as_ben cat m/later/sub/f &&
    dfs-client share --private /office/later anna && denied as_ben cat m/later/sub/f &&
    wait_until 60 only_anna stat m/later/sub/f && wait_until 60 only_anna ls m/later/sub
'

test_expect_success FUSE,ACL 'a mode or an ACL from another machine applies despite a long cache time' '
    dfs-client share --write /office/later anna ben && as_anna mkdir m/later/mode m/later/acl && as_ben ls m/later/mode m/later/acl &&
    anna chmod 700 /office/later/mode && as_anna setfacl -m u:1002:- n/later/acl &&
    wait_until 60 only_anna ls m/later/mode && wait_until 60 only_anna ls m/later/acl
'

test_expect_success FUSE,ACL 'a disabled or removed user has no access, but loses no accepted data' '
    while_open n/docs/draft dfs-client admin user disable ben && test "$(dfs-client cat /office/docs/draft)" = accepted &&
    denied as_ben cat m/docs/memo && denied as_ben mkdir m/docs/late &&
    wait_until 60 eval "stat m/docs/memo && denied as_ben stat m/docs/memo" &&
    dfs-client admin user disable ben 2>err && grep "still read and truncate files through NFS" err &&
    dfs-client share --who /office/docs >out && grep "NFS.*disabled user" out &&
    dfs-client admin user enable ben && as_ben cat m/docs/memo &&
    dfs-client admin user remove ben && denied as_ben cat m/docs/memo && denied as_ben ls n && denied as_ben mkdir m/docs/late &&
    test_must_fail dfs-client admin id set it 1002:1002 && dfs-client admin id set --force it 1002:1002 && as_ben cat m/docs/memo
'

test_expect_success FUSE,ACL 'a key for the private directory itself admits unmapped users' '
    dfs-client key add payroll --mount --dir /office/hr && mkdir p && dfs-mount -u payroll /office/hr "$PWD/p" &&
    as_guest cat p/pay && denied as_carl stat p/pay && dfs-client share --private /office/hr 2>err && grep unmapped err
'

test_expect_success FUSE,ACL 'in a cluster with a directory, an unmapped user has only the permission of everyone' '
    echo "{\"dfs_settings\": 1, \"groups\": [{\"name\": \"directory-users\", \"external\": \"dfs-directory\"}]}" >roster.json &&
    as_guest cat m/docs/memo && dfs-client admin settings import roster.json && denied as_guest cat n/docs/memo &&
    wait_until 60 eval "as_anna cat m/docs/memo && denied as_guest cat m/docs/memo" &&
    wait_until 60 eval "as_anna stat m/docs/memo && denied as_guest stat m/docs/memo" && denied as_guest mkdir m/docs/stranger &&
    dfs-client share /office/docs everyone && wait_until 60 as_guest cat n/docs/memo && denied as_guest mkdir n/docs/stranger
'

test_done
