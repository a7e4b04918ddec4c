#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Moves, links, copies, removals and changes of owners give no access away"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/keys.sh"
. "$srcdir/t/lib/office.sh"
. "$srcdir/t/sweep/lib.sh"
fuse_prereq
umask 022

warns () { # PATTERN COMMAND…
    pattern=$1 && shift && "$@" 2>err && grep "arning: .*$pattern" err
}
silent () {
    "$@" 2>err && test_must_be_empty err
}
private () { # DIR: creates a directory that only anna may use.
    dfs-client mkdir -p "$1" && dfs-client share --private --write "$1" anna
}
exchange () {
    python3 -c 'import ctypes, sys; sys.exit(ctypes.CDLL(None).renameat2(-100, sys.argv[1].encode(), -100, sys.argv[2].encode(), 2))' "$@"
}

test_expect_success 'anna and ben write /p and /q, and ben manages /ben' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 && web=http://127.0.0.1:$(gateway_port c g1 web) && office_up && echo x >f &&
    dfs-client mkdir /p /q /ben /drop && dfs-client share --write /p anna ben && dfs-client share --write /q anna ben &&
    dfs-client share --manage /ben ben && dfs-client share --add /drop anna ben &&
    dfs-client chmod 777 /office && dfs-client share --enforce-modes /office
'

test_expect_success 'a writer cannot take the path of a private directory' '
    private /p/hr/pay && ben mkdir /p/pay &&
    for change in "mv /p/hr/pay /p/hr/old" "mv /p/hr /p/old" "mv /p/pay /p/hr" "rmdir /p/hr/pay" "mkdir --encrypt end-to-end /p/hr/pay"; do
        fails_with 5 "private directory" ben $change || return 1
    done &&
    ben mkdir $(seq -f /p/hr/%g 30) && fails_with 5 "private directory" ben mv /p/hr /p/old &&
    silent anna mv /p/hr /q && anna rmdir /q/hr/pay && ben mv /q/hr /q/old
'

test_expect_success 'nor that of a tree with enforced modes' '
    dfs-client mkdir /p/unix && dfs-client share --enforce-modes /p/unix &&
    fails_with 5 "enforced modes" ben mv /p/unix /p/u && fails_with 5 "enforced modes" ben rm -r /p/unix
'

test_expect_success 'a directory that moves away and back brings no settings along' '
    anna put -p f /p/plans/sub/f && silent ben mv /p/plans /ben && ben share /ben/plans/sub carl &&
    fails_with 5 "has shares.*on the destination" ben mv /ben/plans /p && ben unshare /ben/plans/sub carl &&
    ben quota /ben/plans/sub 1MB && fails_with 5 "has a quota" ben mv /ben/plans /p &&
    ben mkdir -p /ben/a/b /ben/c/d && ben bucket rule add --expire-after 1 /ben/a/b all && fails_with 5 "has bucket" ben mv /ben/a /p &&
    ben share --manage /ben/c/d ben && ben rmdir /ben/c/d && fails_with 5 "has shares" ben mv /ben/c /p
'

test_expect_success 'a writer does not become the manager of shares or keys' '
    anna mkdir /p/shared /p/keyed && dfs-client share /p/shared carl && anna key add --dir /p/keyed robot &&
    anna mkdir --encrypt end-to-end /p/vault && fails_with 5 "has an encryption key" ben mv /p/vault /ben &&
    fails_with 5 "has shares.*on the source" ben mv /p/shared /ben && fails_with 5 "key of another user" ben mv /p/keyed /ben &&
    silent ben mv /p/shared /p/keyed /q && dfs-client share --manage /q/shared ben && ben mv /q/shared /ben
'

test_expect_success 'the add permission does not carry the files of others away' '
    ben mkdir /drop/new && anna put f /drop/new && ben mv /drop/new /drop/box &&
    fails_with 5 "write permission on the source" ben mv /drop/box /ben && ben put f /drop/own && ben mv /drop/own /ben
'

test_expect_success 'a key does not move a tree to the grant that gives it more' '
    ben mkdir -p /ben/k/in/d /ben/k/work/shared /ben/k/work/plain /ben/k/own && ben share /ben/k/work/shared carl &&
    ben key add --grant get,list,delete:/ben/k/in --grant write:/ben/k/work --grant manage:/ben/k/own mover &&
    fails_with 5 "write permission on the source" dfs-client --user mover mv /ben/k/in/d /ben/k/work &&
    fails_with 5 "has shares.*on the source" dfs-client --user mover mv /ben/k/work/shared /ben/k/own &&
    ben put f /ben/k/in && silent dfs-client --user mover mv /ben/k/in/f /ben/k/work/plain /ben/k/own
'

test_expect_success 'not even the owner moves a closed entry out of enforced modes' '
    anna mkdir -m 700 /office/mine && anna put f /office/mine && anna put f /office/note && anna chmod 600 /office/note &&
    fails_with 5 "enforced modes" anna mv /office/mine /p && fails_with 5 "enforced modes" anna mv /office/note /p
'

test_expect_success 'only a reader of a file gives it new readers' '
    dfs-client mkdir -m 777 /office/wide && dfs-client share /office/wide everyone && anna put f /office/closed &&
    anna chmod 640 /office/closed && fails_with 5 "read permission on the source" ben mv /office/closed /office/wide &&
    ben mv /office/closed /office/renamed && anna mv /office/renamed /office/wide
'

test_expect_success 'the command and the web warn of lost protection' '
    private /p/secret && anna put -p f /p/secret/d/f && silent anna cp /p/secret/d/f /p/secret/f && silent anna cp /p/secret/f /p/secret/g &&
    warns "private directory" anna cp /p/secret/f /p/copy && warns "deleted files" anna mv /p/secret/d /p &&
    anna put f /office/f && warns "does not enforce modes" anna cp /office/f /p/copy &&
    login anna && api POST "copy?path=/p/secret/f&to=/p/web1" -f -D head && grep -i "^x-dfs-warning: .*private" head &&
    api POST "rename?path=/p/secret/f&to=/p/web2" -f -D head && grep -i "^x-dfs-warning: .*private" head
'

test_expect_success 'so does a restore to another path' '
    anna put -p f /p/secret/e/f && dfs-client snapshot create s && silent anna restore --at s --to /p/secret/e2 /p/secret/e &&
    warns "private directory" anna restore --at s --to /p/e /p/secret/e && ! grep moved err &&
    warns "does not enforce modes" anna restore --at s --to /p/note /office/note &&
    silent dfs-client restore --at s --to /p/mine /office/mine && denied ben cat /p/mine/f
'

test_expect_success 'so does Python' '
    warns "private directory" injected env PYTHONPATH="$srcdir/client/python" python3 -Bc "import dfs; dfs.Client(user=\"anna\").rename(\"/p/secret/g\", \"/p/g\")"
'

test_expect_success 'a file keeps its group, whatever happens to its owner' '
    dfs-client admin user add eve --here --write /office && dfs-client admin id set eve 1005:1002 && cp f g && chmod 640 g &&
    dfs-client --user eve put g /office/bens && dfs-client admin id set eve 1005:1003 && dfs-client --user eve put g /office/carls &&
    dfs-client --user eve put g /office/bens && ben cat /office/bens && denied carl cat /office/bens &&
    dfs-client admin user transfer eve anna && ben cat /office/bens && carl cat /office/carls && denied ben cat /office/carls &&
    dfs-client admin user add fred --here --write /office && dfs-client admin id set fred 1006:1002 &&
    dfs-client --user fred put g /office/freds && dfs-client admin user remove fred && ben cat /office/freds
'

test_expect_success FUSE 'a mount follows the same rules for exchanges and links' '
    mkdir b && dfs-mount -u ben "$PWD/b" && private /p/swap && ben mkdir /p/one /p/two && exchange b/p/one b/p/two &&
    ! exchange b/p/one b/p/swap && ben put f /drop/backup && denied ln b/drop/backup b/ben/backup && ln b/drop/backup b/drop/again
'

test_expect_success FUSE 'mv(1) does not copy a private directory within a versioned bucket' '
    ben put -p f /ben/bucket/a/x/f && ben share --private /ben/bucket/a/x && ben bucket set --versioning enabled /ben/bucket &&
    denied mv b/ben/bucket/a b/ben/bucket/b && test ! -e b/ben/bucket/b &&
    ben share /ben/bucket/a/x carl && ben mv /ben/bucket/a /ben/bucket/b && carl cat /ben/bucket/b/x/f
'

test_expect_success FUSE 'a hard link out of a directory that becomes private is reported' '
    anna put -p f /p/diary/f && ln b/p/diary/f b/p/diary/g && silent dfs-client share --private /p/diary &&
    anna put -p f /p/log/f && ln b/p/log/f b/ben/log && warns "hard link" anna mv /p/log /p/secret &&
    warns "hard link" dfs-client share --private /p/secret/log &&
    dfs-client share --why ben /p/secret/log/f >out && grep "/ben" out
'

test_expect_success FUSE,ACL 'a copy admits only the users whom its source and the default ACL admit' '
    office_mount m && as_anna sh -c "cd m && mkdir hr && setfacl -m d:u:1003:r,d:o::- hr && umask 077 && echo x | tee both one &&
        setfacl -m u:1002:r,u:1003:r both && setfacl -m u:1002:r one" &&
    anna cp /office/both /office/one /office/hr && denied ben cat /office/hr/both && carl cat /office/hr/both &&
    denied carl cat /office/hr/one && dfs-client cp /office/both /office/hr && denied ben cat /office/hr/both
'

test_expect_success FUSE,ACL 'so do the copy of a tree, a copy in the web interface and a restore to another path' '
    as_anna sh -c "cd m && setfacl -m d:u:1003:rx hr && mkdir -m 700 tree && setfacl -m u:1002:rx,u:1003:rx,d:u:1002:rx,d:u:1003:rx tree && echo x >tree/f" &&
    dfs-client snapshot create acls && anna cp -r /office/tree /office/same && ben cat /office/same/f &&
    anna cp -r /office/tree /office/hr/cp && api POST "copy?path=/office/tree&to=/office/hr/web" -f &&
    api POST "copy?path=/office/both&to=/office/hr/file" -f && anna restore --at acls --to /office/hr/old /office/tree &&
    for copy in cp/f web/f old/f file; do
        denied ben cat /office/hr/$copy && carl cat /office/hr/$copy || return 1
    done
'

test_expect_success FUSE,ACL 'the access of a group does not pass to the group of the copy' '
    as_anna sh -c "cd m && mkdir team && chgrp 2000 team && chmod g+s team && setfacl -m d:g::r team && setfacl -m g::r,u:1003:r mine/f && chmod o= mine/f" &&
    anna cp /office/mine/f /office/team && denied ben cat /office/team/f
'

test_expect_success FUSE,ACL 'a restore brings back no ACL entry, neither for old files nor for later ones' '
    as_anna setfacl -x u:1002,d:u:1002 m/tree && anna rm /office/tree/f && anna restore --at acls /office/tree &&
    anna put f /office/tree/later && denied ben cat /office/tree/f && carl cat /office/tree/f &&
    acl_of m/tree/later >out && grep 1003 out && ! grep 1002 out
'

test_done
