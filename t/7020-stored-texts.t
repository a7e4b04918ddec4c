#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Level 3 stores the texts of release 3, level 4 stores reasons, and users see the current wording of both"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/keys.sh"
. "${srcdir:-.}/t/lib/releases.sh"

skip_all_without OLD
old_release=3
DFS_CONFIG=$PWD/c/cluster.cfg
export DFS_CONFIG

# provoke old|new NAME: that client causes audit records and refusals with all types of arguments.
provoke () {
    $1 dfs-client mkdir -p "/$2/a b" "/$2/full" && $1 dfs-client admin user add "$2" --here --write "/$2" &&
        $1 dfs-client admin group add "$2s" "$2" admin && $1 dfs-client share "/$2/a b" "$2s" --add &&
        $1 dfs-client key add "$2-key" --dir "/$2" --expires 30d >/dev/null && $1 dfs-client admin limit "$2" --ops 1000 &&
        $1 dfs-client admin policy create "$2" --replicas 1 && $1 dfs-client put small "/$2/full/f" &&
        $1 dfs-client put small "/$2/g" && $1 dfs-client snapshot create "$2" && $1 dfs-client rm "/$2/full/f" &&
        $1 dfs-client quota "/$2/full" 1KiB &&
        fails_with 5 "directory quota exceeded: the limit is 1.00 KiB" $1 dfs-client mv "/$2/g" "/$2/full/g" &&
        fails_with 5 "cannot restore full: directory quota exceeded" $1 dfs-client restore --at "$2" "/$2" &&
        fails_with 4 "a snapshot with this name already exists" $1 dfs-client snapshot create "$2" &&
        fails_with 3 "no user or group is named .nobody." $1 dfs-client share "/$2" nobody &&
        fails_with 4 "directory not empty" $1 dfs-client rmdir "/$2"
}
# audit_shows NAME: the audit log has the records of provoke, in the current wording.
audit_shows () {
    dfs-client admin audit >audit && cat audit && grep -q "admin group add $1s $1 admin$" audit &&
        grep -q "share /$1/a b $1s --add$" audit && grep -q "key add $1-key --dir /$1 --expires 2.*Z$" audit &&
        grep -q "admin limit $1 --ops 1000$" audit && grep -q "policy $1: 1 replicas$" audit &&
        grep -q "quota /$1/full 1024$" audit
}
# stored NODE: prints the results, audit records and pauses of reclaim on a stopped broker.
stored () {
    dfs-broker --config "$DFS_CONFIG" --node $1 --dump >dump && grep -E "^(request .* code=|audit |meta \"reclaim\")" dump
}

# Without b3, each broker is needed for the quorum, and has applied an entry once two later ones are committed.
test_expect_success 'at level 3, a new broker stores the same texts as a broker of release 3' '
    random_file small 3000 s && old dfs-cluster init "$PWD/c" --base-port 0 --brokers 3 --workers 1 --replicas 1 &&
    silence 30s && old dfs-cluster start "$PWD/c" && dfs-cluster stop "$PWD/c" b2 && dfs-cluster start "$PWD/c" b2 &&
    dfs-cluster stop "$PWD/c" b3 &&
    provoke new anna && dfs-client admin reclaim undo && dfs-client mkdir /x && dfs-client mkdir /y && dfs-cluster stop "$PWD/c" &&
    stored b1 >old && stored b2 >new && cat new && test_cmp old new && grep -q "cannot restore full: the quota of 1.00 KiB above it" new &&
    grep -q "undone by an operator" new && test_must_fail grep reason= new
'

test_expect_success 'after the upgrade, users see the stored texts in the current wording' '
    dfs-cluster start "$PWD/c" && wait_until 60 health_is ok && dfs-client admin upgrade && audit_shows anna &&
    dfs-client status >out && grep "paused: an administrator ran" out && dfs-client admin reclaim resume
'

test_expect_success 'at level 4, an old client gets the wording of the reasons' '
    provoke old ben && audit_shows ben && dfs-client admin reclaim undo &&
    old dfs-client status >out && grep "paused: an administrator ran" out
'

test_expect_success 'the checks of the client have the current wording too' '
    fails_with 2 "the name is too long: 256 bytes" dfs-client mkdir "/$(printf %0256d 0)"
'

# The assignments share a record unless they are a minute apart, so only their number is checked.
test_expect_success 'the assignments of an ordinary user are audited' '
    dfs-client mkdir /anna/tree /anna/tree/1 /anna/tree/2 && dfs-client admin policy list --json >p.json &&
    for path in /anna/tree /anna/tree/1 /anna/tree/2; do
        env DFS_USER=anna "$builddir/t/lib/history_calls" assign $path "$(json 1.id p.json)" || return 1
    done &&
    dfs-client admin audit >audit && cat audit && grep " anna  *policy anna assigned to " audit >hers &&
    grep -E "to /anna/tree( |$)" hers && grep "/anna/tree/2$" hers &&
    test "$(awk "{ n += 1 + \$10 } END { print n }" hers)" -eq 3
'

test_expect_success 'level 4 has stored no text' '
    dfs-cluster stop "$PWD/c" b3 && dfs-client mkdir /v && dfs-client mkdir /w && dfs-cluster stop "$PWD/c" && stored b2 >all && grep -vxFf new all >added && cat added &&
    grep -q "^request .* reason=" added && grep -q "^audit .* reason=" added && grep -q "^meta .* reason=" added &&
    test_must_fail grep -E "^(request|audit|meta) [^{]* (text|what|why)=" added
'

test_done
