#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Neither the history nor a restore brings back revoked access"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/keys.sh"

anna () {
    dfs-client --user anna "$@"
}
ben () {
    dfs-client --user ben "$@"
}
denied () {
    fails_with 5 "permission denied" "$@"
}
mark () {
    dfs-client put --json old /mark >mark.json && at=$(json 0.version mark.json)
}
# folder DIRECTORY: anna creates DIRECTORY/f, which ben may read and replace. Sets $at.
folder () {
    anna mkdir "$1" && anna chmod 777 "$1" && anna put -q old "$1/f" && mark
}
private () {
    dfs-client mkdir -p "$1" && dfs-client share --private --write "$1" anna
}
# save USER FILE: replaces the inode, as an editor does.
save () {
    $1 put -q new "$2.tmp" && $1 mv "$2.tmp" "$2"
}
closed () {
    denied ben cat --at "$at" "$1" && denied ben cp --at "$at" "$1" /p/leak && denied ben restore --at "$at" --to /p/leak "$1"
}

test_expect_success 'anna and ben may write /p, and /o with enforced modes' '
    echo old >old && echo new >new && chmod 644 old new && DFS_CONFIG=$PWD/c/cluster.cfg && export DFS_CONFIG &&
    cluster_up c --workers 1 --replicas 1 && dfs-client mkdir /p /o && dfs-client chmod 777 /o &&
    dfs-client admin user add --here anna && dfs-client admin user add --here ben &&
    dfs-client admin id set anna 1001:100 && dfs-client admin id set ben 1002:100 &&
    dfs-client share --write /p everyone && dfs-client share --enforce-modes --write /o everyone
'

test_expect_success 'a restore keeps a narrower mode and says so, and --permissions rolls it back' '
    folder /o/a && anna chmod 600 /o/a/f && anna put -q new /o/a/f &&
    anna restore --dry-run --at $at /o/a 2>err && grep "1 entry .*--permissions" err &&
    anna restore --json --at $at /o/a >result && test "$(json permissions result)" = 1 &&
    denied ben cat /o/a/f && reads_as /o/a/f old --user anna &&
    anna rm -r /o/a && anna restore --at $at /o/a && denied ben cat /o/a/f &&
    anna restore --permissions --at $at /o/a && reads_as /o/a/f old --user ben &&
    dfs-client admin audit | grep "anna .*restore --permissions /o/a"
'

test_expect_success 'a wider mode stays, unless it has new readers' '
    folder /o/w && anna chmod 755 /o/w && mark && anna chmod 775 /o/w /o/w/f && ben put -q new /o/w/f &&
    ben restore --at $at /o/w && reads_as /o/w/f old && ben put -q new /o/w/f && ben put -q new /o/w/g &&
    anna chmod 700 /o/w && mark && anna rm /o/w/f && anna chmod 775 /o/w && anna restore --at $at /o/w && denied ben cat /o/w/f
'

test_expect_success 'only the owner rolls back a mode' '
    folder /o/b && anna chmod 666 /o/b/f && mark && anna chmod 644 /o/b/f &&
    fails_with 5 "only its owner" ben restore --permissions --at $at /o/b/f
'

test_expect_success 'old content is not opened by a wider mode, or by a file that has taken its name' '
    folder /o/c && anna put -q old /o/c/g && anna chmod 600 /o/c/f /o/c/g && mark &&
    save ben /o/c/f && anna put -q new /o/c/g && anna chmod 666 /o/c/g && anna restore --at $at /o/c &&
    denied ben cat /o/c/f && denied ben cat /o/c/g && reads_as /o/c/f old --user anna
'

test_expect_success 'the history stays closed after a save, a chmod, a rename, a deletion and a new file' '
    folder /o/d && save anna /o/d/f && ben cat --at $at /o/d/f && anna chmod 600 /o/d/f && anna mv /o/d/f /o/d/g &&
    closed /o/d/f && save ben /o/d/g && ben rm /o/d/g && save ben /o/d/f && closed /o/d/f && ben rm /o/d/f &&
    anna restore --at $at /o/d && denied ben cat /o/d/f
'

test_expect_success 'the backup name of an editor is closed too' '
    folder /o/e && anna mv /o/e/f /o/e/f~ && mark && anna put -q new /o/e/f && anna rm /o/e/f~ &&
    anna mv /o/e/f /o/e/g && save anna /o/e/g && anna chmod 600 /o/e/g && closed /o/e/f~
'

for top in /p /o; do
    test_expect_success "$top: a move into a closed directory closes the history, and no restore undoes it silently" '
        d=$top/m && folder $d && anna mkdir $d/hr &&
        if test $top = /p; then private $d/hr; else anna chmod 700 $d/hr; fi && mark &&
        anna mv $d/f $d/hr/ && closed $d/f && denied ben restore --permissions --at $at $d/f &&
        ben stat --json --at $at $d/f >out && ! grep -E "[0-9a-f]{64}" out &&
        fails_with 5 "use --permissions" anna restore --at $at $d && anna put -q new $d/junk &&
        test_expect_code 1 anna restore --partial --at $at $d && test "$(anna ls $d)" = hr/ && reads_as $d/hr/f old &&
        anna rm $d/hr/f && closed $d/f && anna restore --permissions --at $at $d && reads_as $d/f old --user ben
    '
done

test_expect_success 'colleagues still undo ordinary saves and moves' '
    folder /o/n && anna mkdir /o/n/sub && anna chmod 777 /o/n/sub && save anna /o/n/f && anna mv /o/n/f /o/n/sub/ &&
    ben restore --at $at /o/n 2>err && test_must_be_empty err && reads_as /o/n/f old --user ben
'

test_expect_success 'a colleague restores a version from before a new reader, unless only a directory above has hidden it' '
    dfs-client admin user add --here carl && dfs-client admin id set carl 1003:101 &&
    folder /o/j && folder /o/j/sub && anna put -q old /o/j/open && anna chmod 770 /o/j /o/j/sub && anna chmod 660 /o/j/f && mark &&
    anna chmod 775 /o/j /o/j/sub && anna chmod 664 /o/j/f && anna put -q new /o/j/f && anna rm -r /o/j/sub /o/j/open &&
    ben restore --at $at /o/j/f /o/j/sub && reads_as /o/j/f old --user ben && reads_as /o/j/sub/f old --user ben &&
    denied dfs-client --user carl cat /o/j/f && denied dfs-client --user carl cat /o/j/sub/f &&
    fails_with 5 "another user would get access" ben restore --at $at /o/j/open
'

test_expect_success 'one command recovers from ransomware that has replaced, closed and hidden files' '
    folder /o/r && folder /o/r/sub && ben put -q old /o/r/g && mark &&
    save ben /o/r/f && ben chmod 000 /o/r/f /o/r/g && ben mkdir /o/r/x && ben chmod 700 /o/r/x && ben mv /o/r/sub /o/r/x/ &&
    dfs-client restore --permissions --at $at /o/r && anna chmod 644 /o/r/f &&
    test "$(anna cat /o/r/f /o/r/g /o/r/sub/f | xargs)" = "old old old"
'

test_expect_success 'a copy gets shares and owners only from a user who may give them' '
    folder /p/s && dfs-client share --manage /p/s anna && dfs-client mkdir /drop && dfs-client share --add /drop ben &&
    ben restore --at $at --to /drop/s /p/s 2>err && grep "no shares" err && denied anna ls /drop/s &&
    ben stat --json /drop/s/f >out && ! grep anna out &&
    dfs-client restore --at $at --to /drop/t /p/s && anna ls /drop/t &&
    fails_with 5 "copy of a private" anna restore --at $at --to /p/hr /p/m/hr && anna restore --at $at --to /p/m/hr/old /p/m/hr
'

test_expect_success 'a writer of the parent cannot copy a managed key by moving its directory away' '
    dfs-client admin encryption init &&
    dfs-client mkdir /p/t && dfs-client mkdir --encrypt managed /p/t/acme && dfs-client put -q old /p/t/acme/f && mark &&
    ben mv /p/t/acme /p/t/away && fails_with 5 "managed key" ben restore --at $at /p/t/acme &&
    fails_with 5 "managed key" ben restore --at $at /p/t/acme/f &&
    ben restore --at $at /p/t && test "$(ben ls /p/t)" = acme/
'

test_expect_success 'the metadata is consistent' '
    cluster_down c && dfs-broker --config "$DFS_CONFIG" --node b1 --fsck
'

test_done
