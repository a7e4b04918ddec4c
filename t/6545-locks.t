#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Retained and locked history stays readable at its path, and an erasure reports what it kept"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
fuse_prereq

calls=$builddir/t/lib/history_calls
anna () {
    dfs-client --user anna "$@"
}
admin () {
    dfs-client admin "$@"
}
version () {
    dfs-client stat --json "$1" >stat.json && json version stat.json
}
policy_id () {
    dfs-client admin policy list --json >policies && json "$1.id" policies
}
prepare () { # REPLICAS
    admin policy create projects --replicas "$1" --history 30d --lock 14d && admin user add anna --here --write /
}
stop_and_check () { # CLUSTER BROKER…
    cluster_down "$1" && stopped=$1 && shift && for node; do
        dfs-broker --config "$stopped/cluster.cfg" --node "$node" --fsck || return 1
    done
}
# tree TOP [POLICY]: TOP keeps the default policy, and TOP/projects gets a locked one. The file
# TOP/projects/plan has the content of `one` at version $first, and that of `two` at version $second.
tree () {
    dfs-client mkdir -p "$1/projects" && admin policy assign "${2:-projects}" "$1/projects" &&
        dfs-client put one "$1/scratch" && dfs-client put one "$1/projects/plan" && first=$(version "$1/projects/plan") &&
        dfs-client put two "$1/projects/plan" && second=$(version "$1/projects/plan")
}
has () { # WHEN PATH FILE
    anna cat --at "$1" "$2" >got && cmp "$3" got
}
lacks () { # WHEN PATH
    test_expect_code 3 dfs-client cat --at "$1" "$2" >got
}
# readable TOP: an ordinary user reads the history of the tree at its old paths.
readable () {
    has "$first" "$1/projects/plan" one && has "$second" "$1/projects/plan" two &&
        anna ls --at "$first" "$1/projects" >out && test "$(cat out)" = plan &&
        rm -rf copy && anna get -r --at "$first" "$1/projects" copy && cmp one copy/plan &&
        anna history "$1/projects/plan" >out && grep "^ *$first .* written" out && grep "^ *$second .* written" out
}
# default_expires: waits until the default policy has lost the history that exists now.
default_expires () {
    admin policy set default --history 1s && dfs-client put one /probe && probe=$(version /probe) &&
        dfs-client rm /probe && wait_until 60 lacks "$probe" /probe && admin policy set default --history 1d
}
has_surplus () { # CHUNKS
    dfs-client status --json >status.json && test "$(json chunks_surplus status.json)" = "$1"
}
has_replicas () { # COUNT ARGUMENT…
    count=$1 && shift && all_verified "$@" && test "$(json replicas v.json)" = "$count"
}
is_deleted () {
    test_expect_code 3 dfs-client stat "$1"
}
# erase_many DIR [PATH]: deletes and erases 600 files, and PATH, in the background. The command
# cannot end before its output is read from descriptor 7.
erase_many () {
    dfs-client put -r many "$1" && rm -f pipe && mkfifo pipe &&
        { dfs-client rm --now --json --timeout 120 $(seq -f "$1/%g" 600) $2 >pipe 2>err & } && job=$! &&
        exec 7<pipe && wait_until 60 is_deleted "$1/2"
}

# Without a private directory, the brokers would skip their checks for anna.
test_expect_success 'a cluster with a locked policy and an ordinary user' '
    cluster_up c --workers 2 --replicas 2 --chunk-size 64KiB && prepare 2 &&
    dfs-client mkdir /private && dfs-client share /private --private &&
    random_file one 100000 1 && random_file two 100000 2 && mkdir many && (cd many && seq 600 | xargs touch)
'

test_expect_success 'rm -r --now above a locked tree erases the rest, and says what it kept' '
    tree /srv && dfs-client snapshot create --tree /srv/projects --lock 1d legal &&
    test_expect_code 5 dfs-client rm -r --now --dry-run /srv 2>err && grep "history of /srv/projects is locked" err &&
    test_expect_code 5 dfs-client rm -r --now /srv 2>err &&
    grep "/srv: kept 2 old versions and 3 former names, such as /srv/projects/plan, because the history of policy projects is locked for up to 1[34]d" err &&
    readable /srv && has legal /srv/projects/plan two && lacks $first /srv/scratch &&
    test_expect_code 5 dfs-client rm --now --json /srv >out &&
    test "$(json 0.path out) $(json 0.erasure.state out) $(json 0.erasure.erased out)" = "/srv reported 0" &&
    test "$(json 0.erasure.kept_versions out) $(json 0.erasure.kept_path out)" = "2 /srv/projects/plan" &&
    test "$(json 0.erasure.policy out)" = projects && test "$(json 0.erasure.locked_seconds out)" -gt 1000000 &&
    test_expect_code 5 admin history prune --json / >out && test "$(json erasure.kept_versions out)" = 2 && readable /srv &&
    anna restore /srv && anna cat /srv/projects/plan | cmp - two
'

test_expect_success 'a prune after the move of a parent keeps the old path to a locked tree' '
    tree /before && anna mv /before /after && test_expect_code 5 admin history prune / && readable /before
'

test_expect_success 'a large tree without a lock is erased completely before rm --now exits' '
    for i in 1 2 3 4 5 6 7 8; do dfs-client mkdir -p /large && dfs-client put -r many /large/$i || return 1; done &&
    dfs-client rm -r --now --json /large >out &&
    test "$(json 0.erasure.erased out)" -ge 9600 && test "$(json 0.erasure.kept_names out)" = 0 &&
    test_expect_code 3 dfs-client rm --now /large
'

test_expect_success 'history outlasts the retention of a deleted or moved parent' '
    admin policy create retained --replicas 2 --history 30d && tree /mv retained && mv_first=$first mv_second=$second &&
    tree /rm retained && dfs-client snapshot create --tree /rm/projects before &&
    anna rm -r /rm && anna mv /mv /x && default_expires && lacks $first /rm/scratch &&
    readable /rm && has before /rm/projects/plan two && has before /mv/projects/plan two &&
    rm_first=$first && first=$mv_first second=$mv_second && readable /mv
'

test_expect_success FUSE 'a mount shows that history at the old paths' '
    mkdir m && mount_at m user=anna && cmp one m/.at/$rm_first/rm/projects/plan && cmp one m/.at/$first/mv/projects/plan &&
    cmp two m/.at/before/rm/projects/plan && cmp one m/x/projects/.at/$first/plan &&
    cmp two m/.at/legal/srv/projects/plan && umount m
'

test_expect_success 'an ordinary user restores that history' '
    anna restore /rm/projects && anna cat /rm/projects/plan | cmp - two &&
    anna restore --at $first /mv/projects && anna cat /mv/projects/plan | cmp - one && anna cat /x/projects/plan | cmp - two
'

test_expect_success 'a shorter lock is shown as pending, and the old one stays in force' '
    tree /pending && admin policy set projects --lock 1h >out &&
    grep "lock of projects changes from 14d00h to 1h00m in 1[34]d" out &&
    admin policy list >out && grep "projects .* 14d00h (1h00m in 1[34]d" out && admin policy list --json >out &&
    test "$(json projects.lock_seconds out) $(json projects.former_lock_seconds out)" = "3600 1209600" &&
    test "$(json projects.lock_delay_seconds out)" -gt 1200000 && admin policy set projects --lock 0s --history 1s &&
    dfs-client status >out && grep "lock of policy projects changes from 14d00h to none in 1[34]d" out &&
    admin audit >out && grep "policy projects: history of 30d00h, with a lock of 1h00m" out &&
    grep "policy projects: history of .*, without a lock" out &&
    test_expect_code 5 admin history prune /pending/projects 2>err && grep 14d00h err &&
    test_expect_code 5 admin history prune --dry-run /pending/projects 2>dry && test_cmp err dry &&
    default_expires && readable /pending &&
    admin policy set projects --history 30d --lock 14d >out && test_must_be_empty out &&
    admin policy list --json >out && test "$(json projects.former_lock_seconds out) $(json projects.lock_delay_seconds out)" = "0 0"
'

test_expect_success 'a lock that is older than its period still takes one period to remove' '
    admin policy create brief --replicas 2 --history 1d --lock 3s && tree /brief brief &&
    wait_until 60 admin history prune /brief && lacks $first /brief/projects/plan &&
    wait_clock && began=$wait_now && dfs-client put one /brief/projects/plan && admin policy set brief --lock 0s &&
    wait_until 60 admin history prune /brief && wait_clock && test $((wait_now - began)) -ge 290 &&
    lacks $second /brief/projects/plan && wait_until 60 admin history prune /brief/projects &&
    admin policy list --json >out && test "$(json brief.former_lock_seconds out)" = 0
'

# The locked file has two chunks, and the other file has one.
test_expect_success 'locked data keeps its replicas when a user assigns another policy' '
    admin policy create single --replicas 1 --history 30d --lock 14d && admin policy create plain --replicas 1 &&
    tree /data && test_expect_code 5 env DFS_USER=anna "$calls" assign /data/projects/plan "$(policy_id single)" &&
    test_expect_code 5 admin policy set projects --replicas 1 &&
    random_file three 100000 3 && dfs-client put three /data/held &&
    admin policy assign retained /data/held && dfs-client snapshot create --lock 1d --tree /data/held held &&
    DFS_USER=anna "$calls" assign /data/held "$(policy_id plain)" &&
    random_file four 50000 4 && dfs-client put four /data/free && DFS_USER=anna "$calls" assign /data/free "$(policy_id plain)" &&
    wait_until 60 has_surplus 1 && has_replicas 4 --at held /data/held
'

test_expect_success LONG 'it still has them after the surplus replica was deleted' '
    wait_until 120 has_replicas 1 /data/free && wait_until 60 has_surplus 0 && has_replicas 4 --at held /data/held
'

test_expect_success 'rm --now fails for a locked file that was moved out of its tree' '
    tree /out && dfs-client mv /out/projects/plan /out/plan && test_expect_code 5 dfs-client rm --now /out/scratch /out/plan 2>err &&
    test "$(wc -l <err)" = 1 && grep "/out/plan: kept .*such as /out/plan, because the history of policy projects" err &&
    lacks $first /out/scratch && anna restore /out/plan && anna cat /out/plan | cmp - two
'

test_expect_success 'rm -f --now does not ignore history that it cannot reach' '
    tree /gone && dfs-client rm -r /gone && test_expect_code 4 dfs-client rm -f --now /gone/scratch 2>err &&
    grep "a parent directory was deleted" err && has $first /gone/scratch one && dfs-client rm -f --now /gone/never
'

test_expect_success 'an erasure above 4200 locked versions ends, and so do later jobs' '
    tree /deep && "$calls" versions /deep/projects/plan 4200 &&
    test_expect_code 5 admin history prune --json /deep >out && test "$(json erasure.kept_versions out)" = 4201 &&
    dfs-client rm --now /deep/scratch && lacks $first /deep/scratch &&
    dfs-client restore --at $first /deep/projects && dfs-client cat /deep/projects/plan | cmp - one
'

test_expect_success 'an interrupted command says that its erasures continue' '
    erase_many /stopped && kill -TERM $job && test_expect_code 143 wait $job && exec 7<&- &&
    grep "interrupted; an erasure that has started continues" err &&
    wait_until 60 test_expect_code 3 dfs-client history /stopped/1 &&
    dfs-client rm -f --now $(seq -f /stopped/%g 600) && dfs-client ls --deleted /stopped >out && test_must_be_empty out
'

test_expect_success 'the metadata is consistent' '
    stop_and_check c b1
'

test_expect_success 'erasures and their reports survive the loss of the leader' '
    cluster_up l --brokers 3 --workers 1 --replicas 1 && prepare 1 &&
    tree /crash && dfs-client mv /crash/projects/plan /crash && lost=$(who_leads) && erase_many /killed /crash/plan && dfs-cluster kill l $lost &&
    cat <&7 >out && exec 7<&- && test_expect_code 5 wait_job $job err && test "$(wc -l <err)" = 1 &&
    test "$(grep -c "\"reported\", \"erased\": 2," out)" = 600 && test "$(json 600.erasure.kept_versions out)" = 2 &&
    dfs-client ls --deleted /killed >out && test_must_be_empty out && dfs-cluster start l $lost && readable /crash &&
    stop_and_check l b1 b2 b3
'

# encrypted_tree TOP: works like `tree`, but TOP and TOP/projects have their own keys.
encrypted_tree () {
    dfs-client mkdir --encrypt managed "$1" "$1/projects" && tree "$1"
}

test_expect_success 'shredding a parent spares a locked directory that has its own key' '
    cluster_up e --encrypt --workers 1 --replicas 1 >recovery && prepare 1 &&
    encrypted_tree /acme && test_expect_code 5 admin encryption shred --force /acme/projects && readable /acme &&
    test_expect_code 2 admin encryption shred /acme 2>err && grep "history of /acme/projects is locked" err &&
    test_expect_code 5 admin encryption shred --force --json /acme >out 2>err && grep "kept 2 old versions" err &&
    test "$(json shredded out) $(json erasure.policy out)" = "true projects" && readable /acme && lacks $first /acme/scratch &&
    dfs-client restore --to /saved /acme/projects && dfs-client cat /saved/plan | cmp - two &&
    encrypted_tree /api && test_expect_code 5 "$calls" shred /api 2>err && grep "key is destroyed: kept 2 old versions" err &&
    dfs-client mkdir -p --encrypt managed /top/tenant && dfs-client rm -r /top &&
    admin encryption shred --force /top/tenant 2>err && grep "names stay in the history" err &&
    stop_and_check e b1
'

# spares_at_level_3 TOP: the client does not erase the path to locked history.
spares_at_level_3 () {
    encrypted_tree "$1" && test_expect_code 5 admin encryption shred --force "$1" 2>err && grep "nothing was destroyed" err &&
        dfs-client mv "$1/projects/plan" "$1/projects/moved" && test_expect_code 5 dfs-client rm -r --now "$1" 2>err &&
        grep "not erased: the history of $1/projects is locked" err && readable "$1" && has "$first" "$1/scratch" one
}

test_expect_success OLD 'with the brokers of release 3, the client claims no outcome' '
    release 3 cluster_up o --encrypt --workers 1 --replicas 1 >recovery && DFS_CONFIG=$PWD/o/cluster.cfg &&
    release 3 prepare 1 && spares_at_level_3 /a &&
    dfs-client put one /f && dfs-client rm --now --json /f >out 2>err && test "$(json 0.erasure.state out)" = started &&
    grep "continues in the background.*does not report" err && tree /old && old_first=$first old_second=$second &&
    release 3 dfs-client rm -r /old
'

test_expect_success OLD 'at format level 3, the client waits for the end and checks the snapshots' '
    dfs-cluster stop o && dfs-cluster start o && spares_at_level_3 /b &&
    dfs-client put one /g && at=$(version /g) && admin history prune --json /g >out 2>err &&
    test "$(json erasure.state out)" = ended && grep "does not report whether a lock kept" err && ! grep pruned err &&
    dfs-client rm --now /g && lacks $at /g &&
    dfs-client put one /i && dfs-client snapshot create --lock 1d whole &&
    test_expect_code 5 dfs-client rm --now /i 2>err && grep "kept in snapshot whole" err
'

test_expect_success OLD 'the upgrade protects the history that release 3 stored' '
    wait_until 60 admin upgrade && first=$old_first second=$old_second &&
    test_expect_code 5 dfs-client rm --now /old 2>err && grep "policy projects" err && readable /old &&
    admin policy set projects --lock 0s --history 1s && test_expect_code 5 admin history prune / && default_expires &&
    readable /old && anna restore --to /new /old/projects && anna cat /new/plan | cmp - two &&
    stop_and_check o b1
'

test_done
