#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Ordinary users rename folders in a versioned bucket"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/office.sh"
. "$srcdir/t/lib/releases.sh"
fuse_prereq
umask 022
top=/office/files

# folder NAME: creates a folder of Anna, with a subfolder in which only Ben may write.
folder () {
    anna mkdir -m 775 "$top/$1" && ben mkdir "$top/$1/sub" && echo one | anna put - "$top/$1/a" && echo two | ben put - "$top/$1/sub/b"
}
describe () {
    (cd "fresh/files/$1" && find . -printf "%p %y %m %U:%G %T@ %l\n" -type f -printf "%i\n" && getfattr -Rhd -m - .)
}
is_gone () {
    test_expect_code 3 dfs-client stat "$top/$1"
}
# rename FROM TO: calls rename(2) as Anna, so that nothing is copied.
rename () {
    as_anna perl -e 'rename ($ARGV[0], $ARGV[1]) or die "$!\n"' "m/files/$1" "m/files/$2"
}
# split_move NAME: leaves the move of a new folder to NAME2 unfinished, because Ben has no space for the old version.
split_move () {
    folder "$1" && dfs-client quota --owner ben 1 && test_must_fail anna mv "$top/$1" "$top/${1}2" &&
        dfs-client quota --owner ben 1G && anna cat "$top/${1}2/a" "$top/$1/sub/b"
}

skip_all_without FUSE,setfacl,getfattr,setpriv

test_expect_success 'an office has a versioned bucket with enforced modes' '
    cluster_up c --workers 1 --replicas 1 && office_up && dfs-client share --enforce-modes /office &&
    dfs-client bucket set --versioning enabled /office && office_mount m cache=60s && office_mount fresh cache=0s &&
    install -d -g 2000 -m 2775 m/files
'

test_expect_success 'mv keeps owners, modes, ACLs, attributes, times and the inodes of files' '
    folder p && as_ben setfacl -m u:1003:-,d:g::rx m/files/p/sub && as_ben setfattr -n user.k -v v m/files/p/sub &&
    as_ben ln -s b m/files/p/sub/link && as_ben mkfifo "m/files/p/$(printf "odd\377 name")" && as_ben mkdir m/files/p/sub/empty &&
    describe p >before && anna mv $top/p $top/q && is_gone p && describe q >after && test_cmp before after &&
    owner_is $top/q/sub ben && owner_is $top/q/sub/b ben && denied anna rm $top/q/sub/b && denied carl mv $top/q $top/r
'

test_expect_success 'so does rename(2), and open files and working directories follow' '
    ls -lR m/files/q && rename q r && is_gone q && describe r >after && test_cmp before after && ! test -e m/files/q &&
    (cd m/files/r/sub && exec 8>>b && echo early >&8 && (cd ../../../.. && rename r s) && echo late >&8 && echo new >c && ls b c ../a) &&
    test "$(ben cat $top/s/sub/b $top/s/sub/c | xargs)" = "two early late new" &&
    dfs-client history $top/q/a >out && grep -w anna out && ! grep -w server out && rm -r m/files/s && is_gone s
'

test_expect_success 'a directory with more names than one page moves out of the bucket and back' '
    mkdir -p many/300x && (cd many && seq 600 | xargs touch 300x/f) && dfs-client mkdir /b && dfs-client bucket set --versioning enabled /b &&
    dfs-client put -qr many /b/many && dfs-client mv /b/many /many && dfs-client mv /many /b/back &&
    dfs-client get -qr /b/back back && diff -r many back && test "$(dfs-client ls /b)" = back/
'

test_expect_success 'the same command finishes an interrupted move, also through a mount' '
    split_move i && anna mv $top/i $top/i2 && split_move j && rename j j2 && split_move k && as_anna mv m/files/k m/files/k2 &&
    for name in i j k; do
        is_gone $name && is_gone ${name}2/$name && test "$(cat m/files/${name}2/a m/files/${name}2/sub/b | xargs)" = "one two" || return 1
    done
'

test_expect_success 'a repetition replaces no file, and ignores no new protection' '
    split_move n && echo again | anna put - $top/n/a && ben chmod 750 $top/n/sub &&
    test_expect_code 4 anna mv $top/n $top/n2 && is_gone n2/sub/b && ben chmod 750 $top/n2/sub &&
    test_expect_code 4 anna mv $top/n $top/n2 2>err && grep "same name" err &&
    test "$(anna cat $top/n/a $top/n2/a $top/n2/sub/b | xargs)" = "again one two"
'

test_expect_success 'a full quota or an unreadable directory refuses the move before it begins' '
    folder u && dfs-client quota /office 1 && test_must_fail anna mv $top/u $top/v && is_gone v && dfs-client quota /office 1G &&
    ben chmod 700 $top/u/sub && test_expect_code 5 anna mv $top/u $top/v 2>err && grep "u/sub.*listed" err && is_gone v &&
    rename u v && denied anna cat $top/v/sub/b && ben cat $top/v/sub/b
'

test_expect_success 'so does a name that would have no object key' '
    long=$(printf "%0250d" 0) && folder l && echo one | anna put -p - $top/l/$long/$long/$long/$long &&
    test_must_fail anna mv $top/l $top/$long 2>err && grep key err && is_gone $long && anna mv $top/l $top/l2
'

test_expect_success 'the same command finishes a move that was killed' '
    folder y && anna mkdir $(seq -f $top/y/%g 40) && describe y >before && dfs-client admin limit anna --ops 5 &&
    { dfs-client --user anna mv $top/y $top/z & } && wait_until 60 dfs-client stat $top/z/10 && kill -KILL $! && test_expect_code 137 wait $! &&
    dfs-client admin limit anna --ops 100000 && anna mv $top/y $top/z && is_gone y && describe z >after && test_cmp before after
'

test_expect_success 'a file moves into a directory that its user may not list' '
    ben mkdir -m 733 $top/box && anna mv $top/z/a $top/box && ben cat $top/box/a
'

test_expect_success 'a signal does not split the tree on a mount' '
    folder w && anna mkdir $(seq -f $top/w/%g 12) && dfs-client admin limit it --ops 10 &&
    { mv m/files/w m/files/x & } && wait_until 60 dfs-client stat $top/x && { kill $! || :; } && { wait $! || :; } &&
    dfs-client admin limit it --ops 100000 && is_gone w && anna cat $top/x/sub/b
'

test_expect_success 'a closed directory stays only while it keeps out the owner of a version' '
    as_anna mkdir -m 700 m/files/own && as_anna touch m/files/own/f && rename own own2 && is_gone own &&
    as_anna rm -r m/files/own2 && is_gone own2 &&
    as_anna mkdir -m 770 m/files/shut && as_ben touch m/files/shut/f && as_anna chmod 700 m/files/shut &&
    anna mv $top/shut $top/shut2 2>err && grep "protect the old versions" err &&
    test_must_fail as_anna rmdir m/files/shut && as_anna chmod 770 m/files/shut && as_anna rmdir m/files/shut
'

test_expect_success 'only a manager moves a private folder, whose old versions stay private' '
    dfs-client share /b anna --manage && dfs-client share /b ben --write && dfs-client share /b carl &&
    anna mkdir -p /b/team/hr && anna share --private /b/team/hr && anna share /b/team/hr ben --write && anna quota /b/team/hr 1M &&
    echo pay | ben put - /b/team/hr/pay && ben version list --json /b/team/hr/pay >versions && id=$(json 0.version_id versions) &&
    test_expect_code 5 ben mv /b/team /b/team2 && test_expect_code 3 anna stat /b/team2 &&
    anna mv /b/team /b/team2 2>err && grep "protect the old versions" err && anna mv /b/team /b/team2 && test "$(anna ls /b/team2)" = hr/ &&
    ben cat /b/team2/hr/pay && test_expect_code 5 carl cat /b/team2/hr/pay &&
    ben version cat /b/team/hr/pay $id && test_expect_code 5 carl version cat /b/team/hr/pay $id
'

test_expect_success 'an ordinary user moves open files out of enforced modes' '
    anna mkdir $top/open && echo one | anna put - $top/open/f && anna chmod 644 $top/open/f &&
    anna mv $top/open /b/open && is_gone open && carl cat /b/open/f
'

test_expect_success 'mv(1) changes nothing if it would bring hard links into a bucket' '
    mkdir linked && echo one >linked/a && ln linked/a linked/b && echo two >linked/c && dfs-client sync -aH linked/ :/linked &&
    mkdir whole && mount_at whole cache=0s && test_when_finished "umount whole" &&
    test_must_fail mv whole/linked whole/b/linked && diff -r linked whole/linked && test_expect_code 3 dfs-client stat /b/linked
'

test_expect_success 'dfs-client mv copies that tree' '
    dfs-client mv /linked /b/linked && test "$(carl cat /b/linked/a /b/linked/b | xargs)" = "one one" && test_expect_code 3 dfs-client stat /linked
'

test_expect_success OLD 'the client of release 4 neither takes over the files of a colleague, nor nests an unfinished move' '
    folder o && test_expect_code 5 release 4 anna mv $top/o $top/o2 && is_gone o2 &&
    split_move h && test_expect_code 4 release 4 anna mv $top/h $top/h2 && is_gone h2/h
'

test_expect_success 'the metadata is consistent' '
    umount m fresh && cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_expect_success OLD 'a cluster of release 4 gets a copy instead' '
    release 4 cluster_up old --workers 1 --replicas 1 && export DFS_CONFIG="$PWD/old/cluster.cfg" && dfs-client mkdir /b &&
    dfs-client bucket set --versioning enabled /b && dfs-client put -r linked /b/x && dfs-client mv /b/x /b/y &&
    test "$(dfs-client ls /b)" = y/ && test "$(dfs-client cat /b/y/a)" = one && release 4 cluster_down old
'

test_expect_success OLD 'so does a new broker at format level 4' '
    dfs-cluster start "$PWD/old" && dfs-client status --json >out && test "$(json level out)" = 4 && dfs-client mv /b/y /b/z &&
    test "$(dfs-client ls /b)" = z/ && test "$(dfs-client cat /b/z/a)" = one && cluster_down old
'

test_done
