#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="In a tree that enforces modes, every interface gives the same answer as a shared mount"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/keys.sh"
. "$srcdir/t/lib/office.sh"
. "$srcdir/t/lib/two_clusters.sh"
. "$srcdir/t/sweep/lib.sh"
fuse_prereq
umask 022

mode_is () {
    test "$(stat -c "%a %u" "m/$1")" = "$2"
}

test_expect_success FUSE,ACL 'share warns when it opens private files' '
    dfs-cluster init "$PWD/away" --base-port $away_port --workers 1 --replicas 1 --gateways 1 && export DFS_CONFIG=$PWD/away/cluster.cfg &&
    sed -i "s/^\( *\)g1\$/&\n\1    s3-public = yes/" away/cluster.cfg && patient away/cluster.cfg && dfs-cluster start "$PWD/away" &&
    office_up && office_mount m cache=0s &&
    chgrp 2000 m && chmod 2775 m && dfs-client share /office carl --write 2>err && test_must_be_empty err &&
    as_anna sh -c "cd m && mkdir -m 700 hr && echo pay >hr/pay && echo diary >diary && chmod 600 diary &&
        setfattr -n user.note -v hidden diary && echo memo >memo && echo plan >plan && chmod 660 plan &&
        setfacl -m u:1003:r plan && ln -s hr/pay link" &&
    dfs-client share /office carl --write 2>err && grep "opens private files, such as /office/diary (mode 600)" err &&
    carl cat /office/diary && carl cat /office/hr/pay
'

test_expect_success FUSE,ACL 'only an administrator changes the setting' '
    dfs-client share /office ben --manage && ! ben share --enforce-modes /office && ! dfs-client share --enforce-modes / &&
    dfs-client share --enforce-modes /office carl --write 2>err && test_must_be_empty err &&
    ! ben unshare --enforce-modes /office && ! dfs-client unshare --enforce-modes /office/hr &&
    dfs-client unshare --dry-run --enforce-modes /office >out && grep "modes and ACLs" out &&
    dfs-client share --all >out && grep "^/office enforces modes" out &&
    dfs-client admin audit >out && grep "are enforced in /office" out &&
    dfs-client share / ben --write && dfs-client mkdir /open && dfs-client snapshot create first
'

test_expect_success FUSE,ACL 'the brokers agree with the kernel on random ACLs' '
    python3 "$srcdir/t/mount/acl_model.py" m/model /office/model $((${DFS_LONG:+60 + }12)) && dfs-client rm -r /office/model
'

test_expect_success FUSE,ACL 'no command reveals a private file' '
    anna cat /office/diary /office/link && carl cat /office/plan && dfs-client cat /office/diary &&
    for name in diary hr/pay link hr/missing; do
        denied ben cat /office/$name && denied ben cat --at first /office/$name &&
        denied ben cp /office/$name /open/x || return 1
    done &&
    denied ben stat /office/hr/pay && denied ben history /office/hr/pay && denied ben ls --deleted /office/hr &&
    denied ben restore --at first /office/diary --to /open/x && denied ben restore --at first /office/hr --to /open/x &&
    ! ben restore --at first /office --to /open/x &&
    ! ben get -r /office got && test -f got/memo && test ! -e got/diary && test ! -e got/hr/pay &&
    echo diary | anna put - /office/diary && anna stat --json /office/diary >out && grep -E "[0-9a-f]{64}" out &&
    ben stat --json /office/diary >out && ! grep -E "[0-9a-f]{64}" out
'

test_expect_success FUSE,ACL 'share --why takes the modes into account' '
    dfs-client share --why ben /office/diary >out && grep "ben cannot read.*mode or ACL of /office/diary" out &&
    dfs-client share --why carl /office/plan >out && grep "carl can read" out && grep "enforced here" out
'

test_expect_success FUSE,ACL 'a user without a UID is one of the others, and UID 0 is exempt' '
    dfs-client --user it cat /office/memo && denied dfs-client --user it cat /office/plan &&
    dfs-client admin id set it 0:0 && dfs-client --user it cat /office/hr/pay && denied dfs-client --user it ls /open &&
    dfs-client admin id remove it && denied dfs-client --user it cat /office/hr/pay
'

test_expect_success FUSE,ACL 'a writer changes the content, but neither the mode nor the ACL' '
    acl_of m/plan >expected && echo new >new && chmod 666 new && ben put new /office/plan &&
    ben cp /office/memo /office/plan && acl_of m/plan >actual && test_cmp expected actual && mode_is plan "660 1001" &&
    ! ben chmod 666 /office/plan 2>err && grep "only the owner" err && denied ben chmod 777 /office/hr &&
    anna chmod g+x /office/plan && anna chmod g-x /office/plan
'

test_expect_success FUSE,ACL 'root on a personal machine has only the access of the key' '
    mkdir own && dfs-mount -u ben -o cache=0s /office "$PWD/own" && cat own/memo &&
    denied cat own/diary && denied ls own/hr && denied cat own/.at/first/diary &&
    ! getfattr -n user.note own/diary && ! setfacl -m u:7:r own/plan && ! setfacl -d -m o::rwx own &&
    (umask 222 && echo x >own/fixed) && mode_is fixed "444 1002" && test -s m/fixed &&
    as_anna sh -c "mkdir m/closing && echo x >m/closing/f" &&
    (cd own/closing && cat f && anna chmod 700 /office/closing && ! cat f)
'

test_expect_success FUSE,ACL 'files cannot be moved or linked out of the tree' '
    fails_with 5 "enforced modes" ben mv /office/diary /open && test -f m/diary && mkdir top && dfs-mount -u ben "$PWD/top" &&
    ! ln top/office/plan top/open 2>err && grep cross-device err && denied ln top/office/diary top/office/mine &&
    as_ben mkdir -m 775 m/outer && as_anna cp -p m/diary m/outer && fails_with 5 "enforced modes" ben mv /office/outer /open &&
    rm m/outer/diary && test ! -e top/open/outer/diary &&
    ben mv /office /moved && denied ben cat /moved/diary && ben mv /moved /office
'

test_expect_success FUSE,ACL 'a move out of the tree exposes no file, and keeps the owners' '
    dfs-client mkdir /outside && dfs-client share /outside anna --write && dfs-client share /outside ben &&
    as_anna sh -c "mkdir -m 755 m/leaving && umask 077 && echo x >m/leaving/f" && fails_with 5 "enforced modes of .leaving/f" anna mv /office/leaving /outside &&
    dfs-client mv /office/leaving /outside && denied ben cat /outside/leaving/f && anna stat --json /outside/leaving/f >out && test "$(json owner out)" = anna &&
    as_ben mkdir -m 733 m/inbox && anna mv /outside/leaving/f /office/inbox && rm -r m/inbox && dfs-client rm -r /outside
'

test_expect_success FUSE,ACL 'a move that copies gives no file to another group' '
    as_anna mkdir -p m/bucket/d && as_anna touch m/bucket/d/f && chmod 640 m/bucket/d/f &&
    dfs-client bucket rule add --expire-after 9 /office/bucket old && anna mv /office/bucket/d /office/bucket/e &&
    chgrp 4711 m/bucket/e/f && anna mv /office/bucket/e /office/linked && ln m/linked/f m/linked/g &&
    fails_with 5 "group of .linked/f" anna mv /office/linked /office/bucket/d && denied as_anna mv m/linked m/bucket/d &&
    dfs-client mv /office/linked /office/bucket/d && test "$(stat -c %g m/bucket/d/f)" = 4711
'

test_expect_success FUSE,ACL,FSSPEC 'a move through fsspec keeps the ACLs of directories' '
    as_anna sh -c "mkdir -m 700 m/bucket/hr && setfacl -m u:1003:rwx,d:u:1003:rwx m/bucket/hr && echo x >m/bucket/hr/f" && acl_of m/bucket/hr >before &&
    injected env PYTHONPATH="$srcdir/client/python" DFS_USER=anna /usr/bin/python3 -Bc \
        "import dfs.spec, sys; dfs.spec.DfsFileSystem().mv(*sys.argv[1:], recursive=True)" /office/bucket/hr /office/bucket/staff &&
    acl_of m/bucket/staff >after && test_cmp before after && denied ben ls /office/bucket/staff
'

test_expect_success FUSE,ACL 'a move keeps the owners of directories where the source itself enforces modes' '
    dfs-client mkdir /own && dfs-client share /own it --write && dfs-client --user it mkdir /own/d && dfs-client unshare /own it &&
    dfs-client share --enforce-modes /own && dfs-client mv /own /office/bucket && owner_is /office/bucket/own/d it &&
    dfs-client rm -r /office/bucket/own && rm -r m/bucket
'

test_expect_success FUSE,ACL 'rm -r needs the write permission on every directory' '
    as_ben mkdir -m 775 m/tree m/tree/a && as_anna sh -c "mkdir m/tree/a/b && echo x >m/tree/a/b/f" &&
    denied ben rm -r /office/tree && denied ben rm -r /office && chmod 1777 m/tree/a/b && denied ben rm -r /office/tree &&
    chmod -t m/tree/a/b && ben rm -r /office/tree
'

test_expect_success FUSE,ACL 'an old version needs both the old and the current permission' '
    ben cat --at first /office/memo && chmod 600 m/memo && denied ben cat --at first /office/memo && chmod 644 m/memo &&
    as_anna sh -c "umask 077 && echo saved >m/tmp && mv m/tmp m/memo" && denied ben cat --at first /office/memo &&
    denied ben restore --at first /office/memo &&
    rm m/hr/pay && chmod 755 m/hr && denied ben cat --at first /office/hr/pay && denied ben restore /office/hr/pay --to /open/x &&
    anna restore --at first /office/hr && anna restore --permissions --at first /office/memo && test "$(ben cat /office/memo)" = memo
'

test_expect_success FUSE,ACL 'a user restores what that user could copy back' '
    denied carl restore --at first /office/plan && ben restore --at first /office/plan && test "$(cat m/plan)" = plan &&
    ben restore /office/tree && mode_is tree/a/b/f "644 1001" &&
    echo later >m/diary && echo later >m/plan && ! ben restore --at first /office && test "$(cat m/plan)" = later &&
    { ben restore --partial --at first /office; test "$(cat m/plan m/diary | xargs)" = "plan later"; } && test -f m/closing/f
'

test_expect_success FUSE,ACL 'a symlink in a directory that cannot be listed gives no further access' '
    echo x | dfs-client put - /outside && as_anna mkdir -m 1733 m/drop && as_carl ln -s / m/drop/root &&
    carl cat /office/drop/root/office/memo && denied carl cat /office/drop/root/office/diary &&
    denied carl cat /office/drop/root/outside && denied carl rm /office/drop/root/outside &&
    denied carl put new /office/drop/root/outside && rm -r m/drop
'

test_expect_success FUSE,ACL 'a restore deletes nothing that the user could not bring back' '
    as_anna sh -c "mkdir -m 775 m/p && mkdir -m 700 m/p/hr && echo old >m/p/hr/moved && mkdir m/p/given && echo old >m/p/given/f" &&
    dfs-client snapshot create second && mv m/p/hr/moved m/p && echo new >m/p/moved && cp -p m/diary m/p/private &&
    touch m/p/extra && { ben restore --partial --at second /office/p; test "$(ls m/p | xargs)" = "given hr moved private"; } &&
    chown 1002 m/p/given && echo new >m/p/given/f && denied ben restore --permissions --at second /office/p/given &&
    ben cat --at second /office/p/given/f && mv m/p/given/f m/p/hr && denied ben cat --at second /office/p/given/f &&
    denied cat own/.at/second/p/given/f
'

test_expect_success FUSE,ACL 'uploads keep existing modes, and colleagues can edit new files in a shared folder' '
    mkdir -p up/sub && echo 1 >up/sub/f && anna put up/sub/f /office/p/private && anna cp /office/memo /office/p/private &&
    mode_is p/private "600 1001" && chmod 00700 m/p/hr && anna sync up/ :/office/p/hr && mode_is p/hr "700 1001" &&
    setfacl -d -m g::rwx,o::- m/p && anna put -r up /office/p && anna sync up/ :/office/p/synced &&
    echo 22 >up/sub/f && ben put -r up /office/p && ben sync up/ :/office/p/synced &&
    for name in up synced; do
        mode_is p/$name/sub "2770 1001" && mode_is p/$name/sub/f "660 1001" && cmp up/sub/f m/p/$name/sub/f || return 1
    done &&
    echo 333 | tee up/sub/f >up/g && anna sync -a up/ :/office/p/synced &&
    mode_is p/synced/sub/f "644 1001" && mode_is p/synced/g "644 1001"
'

test_expect_success FUSE,ACL 'the upload of an administrator or a mount key narrows a mode, but does not widen it' '
    for user in admin server; do
        dfs-client --user $user put up/g /office/p/private && dfs-client --user $user cp /office/memo /office/p/private &&
        mode_is p/private "600 1001" || return 1
    done &&
    chmod 600 up/g && dfs-client put up/g /office/p/synced/g && mode_is p/synced/g "600 1001"
'

test_expect_success FUSE,ACL 'an editor on a personal mount keeps the group of a file' '
    as_anna sh -c "mkdir m/p/open && setfacl -bk m/p/open && chmod 00777 m/p/open && echo pay >m/p/open/f && chgrp 2000 m/p/open/f && chmod 660 m/p/open/f" &&
    for save in "sed -i s/pay/PAY/ f" "mv f f~ && echo new >f && chmod 660 f" "cp f new && chmod 660 new && mv f f.tmp && mv new f"; do
        (cd own/p/open && sh -c "$save") && test "$(stat -c %u:%g:%a m/p/open/f)" = 1002:2000:660 || return 1
    done &&
    (cd own/p/open && rm f && echo other >f) && test "$(stat -c %g m/p/open/f)" = 1002
'

on_laptop () {
    setpriv --reuid 4000 --regid 4000 --clear-groups "$@"
}
# rsync does not copy the time of a directory that has changed within the current second.
test_expect_success FUSE,ACL,rsync 'the copies of cp -p, gzip and rsync on a laptop keep the hidden group' '
    mkdir laptop && cp -r away/cluster.cfg away/keys away/run laptop && mkdir laptop/ben laptop/admin && chown -R 4000 laptop &&
    for user in ben admin; do
        on_laptop --inh-caps +sys_admin,+dac_override --ambient-caps +sys_admin,+dac_override \
            dfs-mount -u $user -o "config=$PWD/laptop/cluster.cfg" /office/p/open "$PWD/laptop/$user" &&
        as_anna sh -c "mkdir -m 777 m/p/open/$user && cd m/p/open/$user && mkdir -m 770 d && umask 7 && echo pay | tee f z d/f && ln -s f link && chgrp -R 2000 d f z" &&
        touch -d @1000000000.5 m/p/open/$user/d && dfs-client snapshot create $user-copies &&
        on_laptop sh -c "cd laptop/$user/$user && cp -p f copy && gzip z && cp -a d tree && rsync -a d/ synced && cp -a link link2 &&
            cp -p .at/$user-copies/f old && cp f plain && touch -r f plain && chown 4000:4000 plain" &&
        (cd m/p/open/$user && test "$(stat -c %g:%a copy z.gz old tree/f synced/f tree synced | uniq | xargs)" = "2000:660 2000:770" &&
            test "$(stat -c %g plain)" != 2000) &&
        on_laptop sh -c "cd laptop/$user/$user && mkdir -m 770 e && perl -e \"opendir E, q(e); readdir E; opendir D, q(d); readdir D; utime 1e9, 1e9, q(e) or die\"" &&
        test "$(stat -c %g m/p/open/$user/e)" != 2000 || return 1
    done
'

# groups_in DIR: lists the group of each entry.
groups_in () {
    (cd "m/p/open/equal/$1" && find . -printf "%p %G\n" | sort)
}
# keeps_groups DIR COMMAND: after the COMMAND on ben's laptop, DIR has the first groups of "tree".
keeps_groups () {
    on_laptop sh -c "cd laptop/ben/equal && $2" && groups_in "$1" >actual && test_cmp expected actual
}
test_expect_success FUSE,ACL,rsync 'entries with equal times and sizes do not exchange their groups' '
    as_ben sh -c "mkdir -m 777 m/p/open/equal && cd m/p/open/equal && umask 7 && mkdir -p tree/a/d tree/b/d &&
        echo x | tee tree/a/f tree/a/.g tree/a/d/f tree/b/f tree/b/.g tree/b/d/f && chgrp 2000 tree tree/a tree/a/f tree/b/.g tree/b/d tree/b/d/f" &&
    find m/p/open/equal/tree -exec touch -d @1000000000 {} + && groups_in tree >expected &&
    keeps_groups tree "find tree -exec touch -d @1000000000 {} +" &&
    keeps_groups tree "ls tree/a && touch -r tree/a tree/b && cat tree/a/f && touch -r tree/a/f tree/b/f" &&
    keeps_groups tree "perl -MFile::Find -e \"find sub { utime 1e9, 1e9, \\\$_ or die }, q(tree)\"" &&
    keeps_groups synced "rsync -a tree/ synced" && keeps_groups synced "rm -r synced/b && rsync -a --delete tree/ synced" &&
    keeps_groups copied "cp -a tree copied" &&
    keeps_groups resynced "mkdir -m 755 resynced && rsync -a tree/ resynced" &&
    keeps_groups recopied "mkdir -m 755 recopied && cp -a tree/. recopied"
'

test_expect_success FUSE,ACL 'an ordinary user can give only own files to own groups' '
    chgrp 2000 own/p/open/f && test "$(stat -c %g m/p/open/f)" = 2000 && denied chgrp 1003 own/p/open/f &&
    denied chgrp 1002 own/plan && denied chown 1001:1002 own/p/open/f && test "$(stat -c %g m/p/open/f)" = 2000
'

test_expect_success FUSE,ACL 'the successor of a mapped user needs a UID' '
    fails_with 2 "it has no UID" dfs-client admin user transfer anna it && owner_is /office/diary anna &&
    dfs-client admin user transfer --dry-run anna admin && dfs-client admin user transfer --dry-run it anna
'

test_expect_success FUSE,ACL 'a colleague cannot replace the protection of a directory or a Windows ACL' '
    as_anna mkdir -m 700 m/p/empty && denied ben mkdir --encrypt end-to-end /office/p/empty && touch m/p/empty/f &&
    s3_key folders --owner ben && s3_curl -X DELETE "$s3/office/p/empty/" &&
    s3_key annas --owner anna --dir /office && s3_curl -X DELETE "$s3/office/p/empty/f" && s3_curl -T new "$s3/office/p/empty/f" &&
    denied ben cat /office/p/empty/f &&
    s3_curl -T new "$s3/office/p/plain/f" && s3_curl -X DELETE "$s3/office/p/plain/f" && test ! -e m/p/plain &&
    setfattr -n security.NTACL -v kept m/plan && setfattr -n security.NTACL -v other m/memo && ben cp /office/memo /office/plan &&
    test "$(getfattr --only-values -n security.NTACL m/plan)" = kept && rm -r m/p
'

test_expect_success FUSE,ACL 'the copies that an administrator makes enforce modes too' '
    dfs-client restore --at first /office/hr --to /open/restored && denied ben cat /open/restored/pay &&
    dfs-client cp -r /office/hr /open/copied && denied ben cat /open/copied/pay &&
    anna cp -r /office/hr /office/hr2
'

test_expect_success FUSE,ACL 'a mirror needs UID 0 for the private files, and protects them too' '
    test_when_finished "DFS_CONFIG=\$PWD/away/cluster.cfg" &&
    dfs-client remote invite --read /office home >invitation && cluster_up home --workers 1 --replicas 1 &&
    dfs-client remote add invitation && dfs-client mirror create away:/office /office && link_up &&
    wait_until 60 dfs-client cat /office/memo && ! dfs-client cat /office/diary && ! dfs-client mirror check /office &&
    dfs-client mirror list && away dfs-client admin id set home 0:0 && wait_until 120 dfs-client cat /office/diary /office/hr/pay &&
    dfs-client admin user add anna --here --read / && denied anna cat /office/diary &&
    dfs-client admin id set anna 1001:1001 && anna cat /office/diary && end_job $link
'

test_expect_success FUSE,ACL 'the ACLs of a very deep tree do not exhaust the memory of the broker' '
    as_ben mkdir m/deep && setfacl -d -m "$(seq -s , -f u:%g:r 500)" m/deep && deep=/office/deep$(printf "/d%.0s" $(seq 300)) &&
    ben mkdir -p $deep/a && ben mv $deep/a $deep/b && anna ls $deep >out && grep ^b out && ben rm -r /office/deep &&
    anna ls /office
'

test_expect_success FUSE,ACL 'S3 obeys modes, also for anonymous requests and noncurrent versions' '
    s3_key bens --owner ben && s3_curl "$s3/office/memo" && test "$(s3_status "$s3/office/diary")" = 403 &&
    test "$(s3_status -T new "$s3/office/memo")" = 403 && test "$(s3_status -X DELETE "$s3/office/hr/pay")" = 403 &&
    test "$(s3_status -X PUT -H "x-amz-copy-source: /office/diary" "$s3/open/x")" = 403 &&
    test "$(s3_status "$s3/office?prefix=h")" = 403 && s3_curl "$s3/office?delimiter=%2F" >out && grep "<Key>diary" out &&
    setfacl -d -m g::rwx,o::- m && s3_curl -T new "$s3/office/new/object" && mode_is new/object "660 1002" &&
    as_anna sh -c "echo x >>m/new/object" &&
    rm m/link && dfs-client bucket set --versioning enabled /office && anna rm -r /office/hr/pay && anna rmdir /office/hr &&
    anna version cat /office/hr/pay null && denied ben version cat /office/hr/pay null &&
    test "$(s3_status -X DELETE "$s3/office/hr/pay?versionId=null")" = 403 &&
    test "$(s3_status "$s3/office/diary?versionId=null")" = 403 &&
    s3_key admins --owner admin --manage && s3_curl -X PUT "$s3/office?policy=" --data-binary \
        "{\"Statement\":[{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"s3:GetObject\",\"Resource\":\"arn:aws:s3:::office/*\"}]}" &&
    unsigned 200 "$s3/office/memo" && unsigned 403 "$s3/office/diary"
'

test_expect_success FUSE,ACL 'the web interface obeys modes, and its uploads belong to their author' '
    login ben && web=${link%%/#*} && api GET "file?path=/office/memo" -f &&
    test "$(api GET "file?path=/office/diary" -o /dev/null -w "%{http_code}")" = 403 &&
    api PUT "file?path=/office/upload" -f -T new && mode_is upload "660 1002" && as_ben sh -c "echo x >>m/upload" &&
    api POST "directory?path=/office/folder" -f && as_anna touch m/folder/file
'

test_expect_success FUSE,ACL 'a copy in the web interface keeps ACLs, and a default ACL does not open it' '
    as_ben sh -c "mkdir -p m/source/named m/source/own && setfacl -bk m/source/own && chmod 700 m/source/own &&
        setfacl -m g::-,u:1003:rwx,d:u:1003:r m/source/named" &&
    api POST "copy?path=/office/source&to=/office/target" -f && mode_is target/own "2700 1002" &&
    acl_of m/source/named >expected && acl_of m/target/named >actual && test_cmp expected actual
'

test_expect_success FUSE,ACL 'the setting can be removed' '
    dfs-client unshare --enforce-modes /office && ben cat /office/diary && denied ben cat /open/restored/pay
'

test_done
