#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Directories are shared, kept private, and explained; content is no way around"
. "${srcdir:-.}/t/lib/cluster.sh"
check_refusals

as () { # USER COMMAND…: that of a machine of the user
    DFS_USER=$1 && shift && { env DFS_USER="$DFS_USER" dfs-client "$@"; code=$?; unset DFS_USER; return $code; }
}

test_expect_success 'a cluster with two colleagues' '
    cluster_up c --workers 2 --replicas 2 && dfs-client admin user add anna --here >out &&
    grep -q "no directory is shared with anna yet" out && dfs-client admin user add ben --here &&
    random_file photo 300000 p && random_file pay 300000 q && echo small >note &&
    dfs-client mkdir -p /home/photos/2024 /home/payroll && dfs-client put photo /home/photos/2024/ &&
    dfs-client put pay note /home/payroll/
'

test_expect_success 'without a right a name is not told from none' '
    test_expect_code 5 as anna stat /home/payroll/pay 2>there && test_expect_code 5 as anna stat /home/payroll/no 2>none &&
    sed s/pay$//\;s,payroll/pay,X, there >a && sed s,payroll/no,X, none >b && test_cmp a b &&
    test_expect_code 5 as anna cat /home/photos/2024/photo && test_expect_code 5 as anna mkdir /mine
'

test_expect_success 'what is shared can be read, and found from the root' '
    dfs-client admin group add family anna && dfs-client share /home/photos family &&
    test "$(dfs-client admin group list)" = "family: anna" &&
    as anna cat /home/photos/2024/photo | cmp - photo && as anna ls / >out && echo home/ >want && test_cmp want out &&
    as anna ls /home >out && echo photos/ >want && test_cmp want out && as anna ls -R / >out && test_must_fail grep pay out &&
    test_expect_code 5 as anna put note /home/photos/ && test_expect_code 5 as ben ls /home/photos &&
    as anna share /home/photos/2024 --why anna >out && cat out && grep -x "anna can read: /home/photos is shared with family (read)" out &&
    grep "^anna cannot add, change, delete contents, delete the directory itself, manage: no share" out
'

test_expect_success 'more can be given: add, write, manage' '
    dfs-client share /home/photos ben --add && as ben put note /home/photos/ && test_expect_code 5 as ben rm /home/photos/2024/photo &&
    dfs-client share /home/photos ben --write && as ben rm /home/photos/2024/photo && test_expect_code 5 as ben share /home/photos anna &&
    dfs-client share /home/photos ben --manage && as ben share /home/photos anna --write && as anna put photo /home/photos/2024/
'

test_expect_success 'what is private ends what is shared above' '
    dfs-client share /home family && as anna cat /home/payroll/note && dfs-client share /home/payroll --private &&
    test_expect_code 5 as anna cat /home/payroll/note && test_expect_code 5 as anna rm -r /home/payroll &&
    dfs-client unshare /home/payroll --private && as anna cat /home/payroll/note && dfs-client unshare /home family &&
    test_expect_code 5 as anna cat /home/payroll/note
'

# The same bytes are stored once; who sends them has them.
test_expect_success 'content that is there already is taken from who has it' '
    dfs-client mkdir /anna && dfs-client share /anna anna --write && as anna put pay note /anna/ &&
    as anna cat /anna/pay | cmp - pay && as anna cat /anna/note | cmp - note &&
    dfs-client find --owner anna /anna >out && printf "/anna/note\n/anna/pay\n" >want && test_cmp want out && dfs-client verify
'

test_expect_success 'the audit says who did what' '
    dfs-client admin audit --since 1h >out && cat out && grep -q "admin *admin user add anna" out &&
    grep -q "admin *share /home/photos ben --manage" out && grep -q "ben *share /home/photos anna --write" out &&
    test_expect_code 5 as anna admin audit
'

test_expect_success '--who shows all keys to a manager, and warns a reader that some are missing' '
    as anna key add --dir /home/photos --read viewer && as ben share --who /home/photos/note >out && cat out &&
    grep "^viewer (program key of anna) *read  */home/photos is shared with anna" out && grep "^admin .* is an administrator" out &&
    grep "a mount does not check its callers" out && ! grep incomplete out && as ben key add --dir /home/photos tool &&
    as anna share --who --json /home/photos >out && grep viewer out && ! grep tool out && grep "partial.: *true" out &&
    test_expect_code 5 as anna share --who /home/payroll/pay && test_expect_code 2 as ben share --who /home/photos anna
'

test_expect_success '--why names a private directory and a disabled user, and keeps its JSON keys' '
    as ben mkdir /home/photos/own && as ben share --private /home/photos/own && as ben share --why anna /home/photos/own >out &&
    grep "^anna cannot read, add, change, delete contents, delete the directory itself, manage: /home/photos/own is private" out &&
    as ben share --why anna --json /home/photos >out && test "$(json right out)" = write && grep shares out && grep reasons out &&
    dfs-client admin user disable anna && as ben share --why anna /home/photos >out && grep "^anna cannot read.*is disabled" out &&
    dfs-client admin user enable anna
'

reported () { # PATH
    dfs-client stat --json "$1" >stat.json && grep -x "$(json inode stat.json)" events
}
test_expect_success 'a watcher learns nothing more of a file that has moved to a private directory' '
    as ben put note /home/photos/draft &&
    { env DFS_USER=anna "$builddir/t/session/watch_seen" "$DFS_CONFIG" /home/photos /anna/note >>events 2>&1 & watcher=$!; } &&
    test_when_finished "end_job $watcher" && wait_until 120 grep -x all events &&
    as ben append note /home/photos/note && wait_until 60 reported /home/photos/note &&
    as ben mv /home/photos/draft /home/photos/own/ && as anna append note /anna/note && wait_until 60 reported /anna/note &&
    : >events && as ben append note /home/photos/own/draft && as ben append note /home/photos/note &&
    wait_until 60 reported /home/photos/note && ! reported /home/photos/own/draft
'

test_expect_success 'it stops cleanly' 'cluster_down c'

test_done
