#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="sync -a, copies between clusters and mirrors keep owners, ACLs, attributes, links and holes"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/lib/two_clusters.sh"
mounts_prereq
umask 022
NET_RAW=0x0100000200200000000000000000000000000000
skip_all_without OTHER_USER,ACL,rsync,ARCHIVE

anna () {
    dfs-client --user anna "$@"
}
# This runs as the local user 1001, who can still read the programs and the keys.
local_anna () {
    setpriv --reuid 1001 --regid 1001 --groups 2000 --inh-caps +dac_read_search --ambient-caps +dac_read_search \
        env TMPDIR="$PWD/annas" dfs-client --user anna "$@"
}
# same_for_rsync DIR DIR [OPTION]: rsync finds no difference in either direction.
same_for_rsync () {
    { rsync -nicaHAX ${3:+"$3"} --numeric-ids "$1/" "$2" && rsync -nicaHAX ${3:+"$3"} --numeric-ids "$2/" "$1"; } >differences &&
        test_must_be_empty differences
}
changes_nothing () { # COMMAND…
    "$@" --json >out.json && ! grep action out.json
}
round_trip () { # DIR PATH
    dfs-client sync -aHAXogD --delete "$1/" ":$2" && dfs-client sync -aHAXogD --delete ":$2/" "inherit/$1" &&
        same_for_rsync "$1" "inherit/$1" && changes_nothing dfs-client sync -a "$1/" ":$2" &&
        changes_nothing dfs-client sync -a ":$2/" "inherit/$1"
}
# has_copy DIR OPERAND [RSYNC-OPTION]: the tree in the cluster equals DIR.
has_copy () {
    rm -rf fetched && dfs-client sync -a "$2/" fetched && same_for_rsync "$1" fetched "${3-}"
}
modes_are () { # "MODES" PATH…
    modes=$1 && shift && test "$(stat -c %a "$@" | xargs)" = "$modes"
}
is_narrowed () { # DIR: a copy of "acls" without its ACLs
    modes_are "700 600 600 700" "$1" "$1/granted" "$1/denied" "$1/dir" && test -z "$(getfacl -Rs "$1")"
}
# sync_around COMMAND SRC DEST: runs COMMAND between the scan and the copies, as in t/1082-copy-safety.t.
sync_around () {
    { dfs-client sync -av "$2" "$3" 2>err && echo 0 >status || echo $? >status; } | { read -r _ && eval "$1" && cat >out; }
}

test_expect_success 'two clusters, and destinations with a default ACL' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && dfs-client admin cluster card --write / >card &&
    cluster_up home --workers 1 --replicas 1 --master-key && dfs-client admin cluster add card &&
    mkdir -m 2775 inherit && chgrp 3000 inherit && setfacl -d -m u:1009:rwx,o::- inherit && dfs-client sync -a inherit :/ &&
    dfs-client mkdir /u && dfs-client admin user add anna --here --write /u && mkdir annas && chown 1001:1001 annas
'

test_expect_success 'a tree arrives unchanged in both directions' '
    mkdir -p src/team/plain src/locked && for name in acl program ping team/plain/file locked/file; do
        echo $name >src/$name || return 1
    done && random_file src/team/large 400000 1 && : >src/empty && ln -s acl src/symlink && mkfifo src/team/fifo &&
    mknod src/null c 1 3 && ln src/acl src/team/acl2 && ln src/acl src/z && ln -P src/symlink src/symlink2 &&
    chown -hR 1001:2000 src && chown 1002:0 src/empty && chmod 600 src/acl && chmod 6755 src/program && chmod 3770 src/team &&
    setfacl -m u:1002:rw src/acl src/team/large src/null && setfacl -m g:2001:rx,d:g:2001:rwx src src/team &&
    setfattr -n security.capability -v $NET_RAW src/ping && setfattr -n security.NTACL -v 0x00ff00 src/team src/acl &&
    setfattr -n user.empty src/locked src/locked/file && setfattr -hn trusted.note -v x src/symlink && chmod -R a-w src/locked &&
    round_trip src /inherit/src
'

test_expect_success 'a second run, with or without -a, changes nothing on either side' '
    state () { dfs-client find /inherit | xargs dfs-client stat --json && find inherit -printf "%C@ %i %p\n"; } &&
    state >before && round_trip src /inherit/src && dfs-client sync src/ :/inherit/src && dfs-client sync :/inherit/src/ inherit/src &&
    state >after && test_cmp before after
'

test_expect_success 'cp between clusters and a mirror keep all attributes' '
    away dfs-client sync -a src :/ && dfs-client cp -a away:/src /inherit/copy && has_copy src :/inherit/copy &&
    dfs-client mirror create away:/src /inherit/mirror && link_up && wait_until 60 has_copy src :/inherit/mirror
'

change_attributes () {
    setfacl -b src/team/large && setfacl -k src && setfacl -m u:1003:r src/empty && setfattr -x security.NTACL src/team &&
        chown -h 1003:2003 src/ping src/program src/symlink src/team/fifo && chmod 6755 src/program
}
change_content () {
    echo more | tee -a src/ping src/acl src/program src/team/new && mkdir src/team/dir && setfacl -b src/team/new src/team/dir
}
change_names () {
    ln src/team/plain/file src/team/dir/second && ln src/empty src/team/plain/empty
}
change_links () {
    cp -a src/empty split && mv split src/empty && echo more >>src/team/dir/second
}
for change in change_attributes change_content change_names change_links; do
    test_expect_success "sync, cp and the mirror follow $change" '
        $change && setfattr -n security.capability -v $NET_RAW src/ping && round_trip src /inherit/src &&
        away dfs-client sync -a src :/ && dfs-client cp -a away:/src /inherit/copy && has_copy src :/inherit/copy &&
        wait_until 60 has_copy src :/inherit/mirror
    '
done

test_expect_success 'the mirror follows a write through one name of a linked file' '
    echo appended | away dfs-client append - /src/team/dir/second && away dfs-client sync -a :/src/ appended &&
    grep appended appended/team/plain/file && wait_until 60 has_copy appended :/inherit/mirror
'

test_expect_success 'without -a, the default ACL limits a copy from another cluster or key, in every run' '
    mkdir -p limited/dir && echo x | tee limited/dir/plain limited/dir/acl && setfacl -m u:1002:r limited/dir/acl &&
    away dfs-client sync -a limited :/ && dfs-client mkdir --encrypt managed /keyed && dfs-client sync -a limited :/keyed &&
    for run in 1 2; do
        dfs-client cp -r away:/limited /inherit/far && dfs-client cp -r /keyed/limited/. /inherit/near &&
        dfs-client sync -a :/inherit/far :/inherit/near limits && getfacl -ne limits/*/dir/plain >out &&
        test "$(grep -c "^user:1009" out)" = 2 && getfacl -Rne limits/* >out &&
        ! grep -E "^other::r|^user:1002.*effective:r" out || return 1
    done
'

test_expect_success 'a repeated cp does not apply a copied default ACL to older entries' '
    mkdir -p older/dir && echo x | tee older/file older/dir/file && chmod -R o= older && setfacl -d -m u:1002:rx older &&
    dfs-client sync -a older :/ && dfs-client cp -r /older /older2 && has_copy older :/older2 &&
    dfs-client rm -r /older2/file /older2/dir && dfs-client cp -r /older/. /older2 && has_copy older :/older2
'

test_expect_success 'mirror check finds no difference' '
    dfs-client mirror check /inherit/mirror && kill $link && wait $link
'

test_expect_success 'hard links are split and joined, even if sizes and times are equal' '
    cp -a src/z split && mv split src/z && round_trip src /inherit/src && ln -f src/acl src/z && ln src/acl src/0 &&
    dfs-client sync -an src/ :/inherit/src >out && grep "^link .*/z$" out && round_trip src /inherit/src &&
    mkdir -p links/a && (cd links/a && seq 600 | xargs touch) && cp -al links/a links/b && round_trip links /links
'

test_expect_success 'holes are kept, and zeros stay allocated, also with encryption' '
    mkdir holes && truncate -s 40M holes/image && for block in 3 9 300; do
        dd if=src/team/large of=holes/image bs=64K seek=$block count=1 conv=notrunc || return 1
    done && head -c 1M /dev/zero >holes/zeros && dfs-client mkdir --encrypt managed /vault && for path in /holes /vault/holes; do
        rm -rf inherit/holes && round_trip holes $path && test "$(stat -c %b inherit/holes/image)" -le 512 &&
        test "$(stat -c %b inherit/holes/zeros)" -ge "$(stat -c %b holes/zeros)" || return 1
    done
'

test_expect_success 'a link that the cluster refuses becomes a copy' '
    mkdir -p keys/vault && echo x >keys/a && ln keys/a keys/vault/b && dfs-client sync -a keys/ :/ 2>err &&
    grep "vault/b: warning: cannot keep the hard link" err && test "$(dfs-client cat /vault/b)" = x &&
    changes_nothing dfs-client sync -a keys/ :/ && test_expect_code 1 dfs-client sync -aH keys/ :/
'

test_expect_success 'a versioned bucket gets everything but hard links' '
    dfs-client mkdir /bucket && dfs-client bucket set --versioning enabled /bucket && dfs-client sync -a src :/bucket 2>err &&
    grep "cannot keep the hard link" err && has_copy src :/bucket/src --no-H && changes_nothing dfs-client sync -a src :/bucket
'

test_expect_success 'a mount key stores everything, and a remote link leads to another cluster' '
    dfs-client key add server --mount --dir /u && dfs-client sync --user server -aHAXogD src :/u && has_copy src :/u/src &&
    away dfs-client mkdir /far && dfs-client remote link away:/far /link && dfs-client sync -aHA src :/link 2>err &&
    grep "cannot keep the owner" err && changes_nothing dfs-client sync -a src :/link
'

test_expect_success 'an ordinary user keeps everything about their own files, without a warning' '
    mkdir annas/own && cp -a src/locked annas/own && setfacl -m u:1002:r annas/own/locked/file && ln annas/own/locked/file annas/own/link &&
    chown -R 1001:1001 annas/own && for value in 1 2; do
        setfattr -n user.a -v $value annas/own/link annas/own/locked && local_anna sync -aHAX annas/own :/u 2>err &&
        local_anna sync -aHAX :/u/own/ annas/back 2>>err && test_must_be_empty err && same_for_rsync annas/own annas/back || return 1
    done && changes_nothing local_anna sync -a annas/own :/u && changes_nothing local_anna sync -a :/u/own/ annas/back
'

test_expect_success 'an ordinary user is told what is not kept, and an explicit option makes that an error' '
    for operands in "src/ :/u/partial" ":/u/src/ annas/partial"; do
        local_anna sync -av $operands 2>err && grep "program: warning: cannot keep the owner" err &&
        grep "program: .*set-ID" err && grep "ping: .*extended attributes" err && grep "null: .*special file" err &&
        changes_nothing local_anna sync -a $operands && test "$(json summary.not_kept.specials out.json)" = 1 &&
        test_expect_code 1 local_anna sync -qaX $operands 2>err && grep "ping: cannot keep" err || return 1
    done && test "$(stat -c %a:%g annas/partial/program annas/partial/acl | xargs)" = "755:1001 660:2000" &&
    dfs-client cp -r /u/src away:/unprivileged && dfs-client sync -a away:/unprivileged/ unprivileged &&
    getfacl -n unprivileged/acl | grep user:1002:rw && test -z "$(getfattr -m security.capability unprivileged/ping)" && test ! -e unprivileged/null
'

test_expect_success 'with enforced modes, a user fills and updates a read-only directory' '
    dfs-client mkdir -m 777 /u/strict && dfs-client admin id set anna 1001:1001 && dfs-client share --enforce-modes /u/strict &&
    local_anna put -r annas/own /u/strict/put && local_anna sync -aHAX annas/own :/u/strict &&
    echo more | tee -a annas/own/link annas/own/locked/new && chown 1001:1001 annas/own/locked/new &&
    local_anna sync -aHAX annas/own :/u/strict && setfattr -n user.a -v 3 annas/own/link annas/own/locked &&
    local_anna sync -aHAX annas/own :/u/strict && has_copy annas/own :/u/strict/own && changes_nothing local_anna sync -a annas/own :/u/strict
'

test_expect_success 'with enforced modes, a user gets the readable files, and updates a shared one' '
    mkdir -p mixed/closed && echo x | tee mixed/secret mixed/shared mixed/closed/file && chown -R 1002:1002 mixed && chmod -R go= mixed/* &&
    setfacl -m u:1001:rwX mixed mixed/shared && dfs-client sync -a mixed :/u/strict &&
    test_must_fail local_anna sync -a :/u/strict/mixed annas 2>err && grep -i "secret.*permission" err && grep -i "closed.*permission" err &&
    test "$(find annas/mixed -type f)" = annas/mixed/shared && echo y >annas/mixed/shared &&
    local_anna sync -a --exclude closed annas/mixed :/u/strict && test "$(anna cat /u/strict/mixed/shared)" = y
'

test_expect_success 'a copy without the ACL gives no user more access' '
    mkdir -p acls/dir && echo x | tee acls/granted acls/denied && chmod go= acls acls/dir acls/granted &&
    setfacl -m u:1002:rwX acls acls/dir acls/granted && setfacl -m u:1002:- acls/denied && dfs-client sync -a acls :/ && ln -s acls alias &&
    for command in "sync acls/" "sync -a --no-acls acls/" "put -r acls" "put -r alias/"; do
        dfs-client rm -rf /plain && dfs-client $command :/plain 2>err && grep "warning: .*ACL" err &&
        rm -rf plain && dfs-client sync -a :/plain/ plain && is_narrowed plain || return 1
    done && for command in "sync :/acls/" "sync -a --no-acls :/acls/" "get -r /acls"; do
        rm -r plain && dfs-client $command plain 2>err && grep "warning: .*ACL" err && is_narrowed plain || return 1
    done && changes_nothing dfs-client sync acls/ :/plain && changes_nothing dfs-client sync :/acls/ plain &&
    dfs-client cp -r /acls /cloned && has_copy acls :/cloned
'

test_expect_success 'a program gets privileges only together with its content' '
    echo evil >inherit/src/program && truncate -r src/program inherit/src/program && chmod 755 inherit/src/program &&
    touch -r src/program inherit/src/program && round_trip src /inherit/src
'

test_expect_success 'files that change after the scan get neither old privileges nor links to old content' '
    mkdir race && echo old >race/a && dfs-client sync -a race :/ && echo newer >race/a && ln race/a race/b && cp -a src/program race &&
    long=$(printf "%0250d" 0) && deep=race/$long/$long/$long/$long/$long/$long/$long/$long/$long/$long && mkdir -p $deep &&
    (cd $deep && mkdir $(seq $(($(getconf PAGESIZE) / 100)))) &&
    sync_around "rm race/a race/program && echo other >race/program" race :/ && grep -x 0 status &&
    test "$(dfs-client cat /race/b)" = newer && dfs-client sync -a :/race/program raced && modes_are 644 raced
'

test_expect_success 'a download does not follow a directory that has become a symlink' '
    mkdir -p race/sub target/sub outside && echo x | tee race/sub/old race/sub/new outside/old && cp -a race/sub/old target/sub &&
    chown -R 1001 race/sub && dfs-client sync -a race :/ &&
    sync_around "rm -r target/sub && ln -s ../outside target/sub" :/race/ target && ! grep -x 0 status &&
    test "$(find outside -printf "%U:%f ")" = "0:outside 0:old "
'

test_expect_success MOUNTS 'a file system without ACLs gets narrow modes, and -x leaves it alone' '
    mkdir -p top/disk && mount -t ramfs none top/disk && dfs-client sync -a :/acls top/disk 2>err && grep "cannot keep the ACL" err &&
    is_narrowed top/disk/acls && changes_nothing dfs-client sync -a :/acls top/disk &&
    dfs-client sync -ax top :/ && test -z "$(dfs-client ls /top/disk)" && dfs-client sync -ax --delete :/top . && rm -r top/disk/acls &&
    dfs-client cp -r /acls /top/disk && dfs-client sync -ax --delete top :/ && test_expect_code 1 dfs-client sync -aA :/top . &&
    is_narrowed top/disk/acls && umount top/disk
'

test_expect_success MOUNTS 'large attributes fill several messages, and one above the limit is reported' '
    mkdir large && mount -t tmpfs -o size=64m none large && mkdir large/src && value=$(printf "%060000d" 0) &&
    (cd large/src && seq 150 | xargs touch && setfattr -n trusted.a -v "$value" ./*) &&
    dfs-client sync -aX large/src/ :/large && dfs-client sync -aX :/large/ large/back && same_for_rsync large/src large/back &&
    setfattr -n trusted.b -v "$value" large/src/1 && test_expect_code 1 dfs-client sync -aX large/src/ :/large 2>err && grep "64 KiB" err
'

test_expect_success MOUNTS 'a download onto a full disk fails, and the next run completes it' '
    mount -o remount,size=256k large && test_must_fail dfs-client sync -a :/inherit/src/team large 2>err && grep -i "no space" err &&
    test ! -e large/team/large && mount -o remount,size=4m large && dfs-client sync -a :/inherit/src/team large &&
    same_for_rsync src/team large/team && umount large
'

test_expect_success OLD 'a cluster of release 3 gets owners and links, and no wider modes' '
    home_config=$DFS_CONFIG && release 3 cluster_up old --workers 1 --replicas 1 && export DFS_CONFIG="$PWD/old/cluster.cfg" &&
    dfs-client sync -aHog acls src :/ 2>err && grep "format level 4" err && changes_nothing dfs-client sync -a acls src :/ &&
    dfs-client sync -a :/acls :/src from-old && is_narrowed from-old/acls && test "$(stat -c %u:%h from-old/src/acl)" = 1001:4 &&
    dfs-client remote invite --write / >card && export DFS_CONFIG="$home_config" && dfs-client remote add card &&
    for run in 1 2; do
        test_must_fail dfs-client cp -r /acls old:/copy 2>err && grep "cannot keep the ACL" err || return 1
    done && test_must_fail dfs-client cp /acls/granted old:/copy/granted &&
    test_expect_code 3 dfs-client stat --config old/cluster.cfg /copy/granted && release 3 cluster_down old
'

test_expect_success 'the clusters stop cleanly' '
    cluster_down home && cluster_down away
'

test_done
