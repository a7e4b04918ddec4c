#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Colleagues come in by one line, and go when an administrator says so"
. "${srcdir:-.}/t/lib/cluster.sh"

# What somebody else's machine does: it has a home of its own, and nothing else.
on () { # MACHINE COMMAND…
    machine=$1 && shift &&
    mkdir -p "$machine" && env -u DFS_CONFIG -u DFS_USER HOME="$PWD/$machine" "$@"
}

test_expect_success 'a cluster' '
    cluster_up c --workers 2 --replicas 2 && echo hello >f && random_file big 3000000 x
'

test_expect_success 'one line lets a colleague in: ls, put and get work' '
    dfs-client admin user add anna --write / >line 2>said && test $(wc -l <line) = 1 &&
    grep -q "works once and expires in 3d" said && on laptop sh -c "$(cat line)" >out && grep -q "as user anna" out &&
    on laptop dfs-client put f big / && on laptop dfs-client ls / >out && grep -q big out &&
    on laptop dfs-client get /big - >got && cmp big got &&
    dfs-client stat --json /f >out && test "$(json owner out)" = anna &&
    dfs-client admin user list >out && cat out && grep -q "anna *user *active *$(hostname)" out
'

test_expect_success 'the line works once: a second try says who used it, and when' '
    test_expect_code 4 on other sh -c "$(cat line)" 2>err && cat err &&
    grep -q "used on [0-9]* .* UTC by $(hostname)" err && test ! -e other/.config/dfs/cluster.cfg &&
    on laptop sh -c "$(cat line)"
'

test_expect_success 'a line that is broken, old, or for others is refused with the reason' '
    test_expect_code 2 on other dfs-client join dfs1_AbCd 2>err && grep -q "the invitation is incomplete" err &&
    test_expect_code 2 on other sh -c "$(cut -c 1-90 line)" 2>err && grep -q "the invitation is incomplete" err &&
    dfs-client admin user invite anna --for 1ms >short &&
    test_expect_code 5 on other sh -c "$(cat short)" 2>err && cat err && grep -q "expired on .* admin user invite anna" err &&
    dfs-client admin user add ben --write / >ben && dfs-client admin user remove ben &&
    test_expect_code 5 on other sh -c "$(cat ben)" 2>err && grep -q "no longer valid" err
'

test_expect_success 'a slip in the path makes no user' '
    test_expect_code 3 dfs-client admin user add carl --write /nothing >out 2>err && cat err && grep -q "/nothing: no such" err &&
    test ! -s out && dfs-client admin user list >out && test_must_fail grep carl out
'

test_expect_success 'a repeated option that would drop a directory or a key is refused' '
    for command in "admin user add carl --read" "admin user add carl --write" "admin user add carl --key" \
        "admin user invite anna --key" "remote invite --read" "remote invite --write" "admin links --allow" "key add carl --policy"; do
        test_expect_code 2 dfs-client $command /a ${command##* } / 2>err && grep "accepts only one .* repeated" err || return 1
    done &&
    dfs-client admin user list >out && test_must_fail grep carl out
'

test_expect_success 'who is no administrator cannot let people in, or shut them out' '
    test_expect_code 5 on laptop dfs-client admin user add carl --admin 2>err && grep -q administrators err &&
    test_expect_code 5 on laptop dfs-client admin user disable admin &&
    on laptop dfs-client admin user list >out && test_must_fail grep "$(hostname)" out
'

test_expect_success 'the last administrator stays' '
    test_must_fail dfs-client admin user disable admin 2>err && grep -q "last administrator" err &&
    test_must_fail dfs-client admin user remove admin
'

test_expect_success 'what lies in the keys directory lets nobody in' '
    dfs-cluster init "$PWD/e" --workers 1 --replicas 1 --base-port 0 && cp e/keys/user-admin c/keys/user-mallory &&
    cp e/keys/user-admin_secret c/keys/user-mallory_secret && kill -HUP $(cluster_pid c b1) &&
    wait_until 60 grep -q " reloaded " c/logs/b1.log &&
    test_expect_code 5 dfs-client --user mallory ls / 2>err && grep -q "rejects the key of user mallory" err
'

test_expect_success 'who is disabled is out at once, and in again when enabled' '
    dfs-client admin user disable anna && test_expect_code 5 on laptop dfs-client ls / 2>err && cat err &&
    grep -q "disabled user anna" err && dfs-client admin user enable anna && on laptop dfs-client ls /
'

test_expect_success 'a lost machine is shut out alone, and the next one comes in' '
    dfs-client admin user add dora --write / >line && on lost sh -c "$(cat line)" && on lost dfs-client ls / &&
    dfs-client admin user forget dora "$(hostname)" && test_expect_code 5 on lost dfs-client ls / &&
    test_expect_code 3 dfs-client admin user forget dora "$(hostname)" 2>err && grep -q "no key for machine" err &&
    dfs-client admin user invite dora >line && on next sh -c "$(cat line)" && on next dfs-client ls /
'

test_expect_success 'a second token names the user that the machine keeps' '
    dfs-client admin user add fred --write / >line && on reused sh -c "$(cat line)" &&
    dfs-client key add --read --invite nas >line && on reused sh -c "$(cat line)" >out 2>err &&
    grep "pass --user nas" out && grep "still act as fred" err && on reused dfs-client whoami | grep -x fred &&
    sed -i "s/user = fred/user = nas/" reused/.config/dfs/cluster.cfg && dfs-client admin user remove fred &&
    on reused dfs-client ls / && test_expect_code 5 on reused dfs-client rm /f && dfs-client key remove nas
'

test_expect_success 'revoking a machine names the other keys that have joined from it' '
    dfs-client key add --mount --invite desk >line && on desk sh -c "$(cat line)" &&
    dfs-client key add --invite unused && dfs-client admin user add erik >line && on stolen sh -c "$(cat line)" &&
    dfs-client admin user revoke erik "$(hostname)" 2>err && cat err && grep "user dora has also joined" err &&
    grep "dfs-client key remove desk" err && ! grep -e erik -e unused err && on desk dfs-client ls / &&
    dfs-client key remove desk && test_expect_code 5 on desk dfs-client ls /
'

test_expect_success 'the machine of an administrator gets no key of dfs-link' '
    dfs-client admin user add --admin gail >line && on gails sh -c "$(cat line)" &&
    on gails dfs-client remote invite --admin annex && on gails dfs-client remote invite --admin annex &&
    test_must_fail on gails dfs-client --user link ls / && dfs-client admin user list | grep "^link .* -$" &&
    dfs-client remote invite --admin annex && dfs-client --user link ls / && dfs-client admin user remove annex link
'

test_expect_success 'disable and remove name the keys of others that an administrator may have' '
    on gails dfs-client key add --owner dora job && on gails dfs-client key add own &&
    dfs-client key add --invite --owner dora shared >line && on gails sh -c "$(cat line)" &&
    for step in disable "remove --dry-run" remove; do
        dfs-client admin user $step gail 2>err && cat err && grep "key remove job" err && grep "key remove shared" err &&
            ! grep -e "remove own" -e "user gail has" err || return 1
    done && dfs-client key remove job && dfs-client key remove shared
'

# Chunks that are alike are stored once, and sent each time.
test_expect_success 'also in the middle of a get' '
    random_file part 4194304 y && for i in 1 2 3 4 5 6 7 8; do cat part part part part part; done >long && dfs-client put long / &&
    mkfifo pipe && { on laptop dfs-client get /long - >pipe 2>err & getter=$!; } && exec 9<pipe &&
    head -c 100000 <&9 >/dev/null && dfs-client admin user disable anna && begun=$(date +%s%N) &&
    cat <&9 >rest && exec 9<&- && { wait $getter; status=$?; } && cat err &&
    echo "$status $(wc -c <rest) of $(wc -c <long) bytes, $((($(date +%s%N) - begun) / 1000000)) ms" &&
    test $status = 5 && test $(wc -c <rest) -lt 100000000 && grep -q "disabled user anna" err &&
    dfs-client admin user enable anna && on laptop dfs-client get /long - | cmp - long
'

test_expect_success 'and of a put, of which nothing appears' '
    mkfifo slow && { on laptop dfs-client put - /half <slow 2>err & putter=$!; } && exec 8>slow && cat part >&8 &&
    dfs-client admin user disable anna && { cat part part >&8; exec 8>&-; wait $putter; status=$?; } && cat err &&
    test $status = 5 && test_expect_code 3 dfs-client stat /half && dfs-client admin user enable anna
'

is_there () { dfs-client admin user list >out && grep "^$1 " out; }
test_expect_success 'whom an answer that never came has made has the key' '
    dfs-cluster stop c b1 && BADDISK=/data/b1/journal/ BADDISK_SAYS=$PWD/hang LD_PRELOAD=$builddir/t/lib/baddisk.so \
        dfs-cluster start c b1 && dfs-client ls / && echo sync hang >hang &&
    { test_expect_code 6 dfs-client --timeout 5 admin user add late --here 2>err; code=$?; rm hang; cat err; test $code = 0; } &&
    grep "the key of late is kept in .*/keys in case" err && wait_until 30 is_there late &&
    dfs-client mkdir /lates && dfs-client share /lates late && dfs-client --user late ls /lates
'

test_expect_success 'when the last administrator has lost the key, the host of the broker has the last word' '
    rm c/keys/user-admin_secret && test_must_fail dfs-client admin user list && dfs-cluster rescue "$PWD/c" >out && cat out &&
    grep -q "new key" out && dfs-client admin user list >out && grep -q "anna *user *active" out && test ! -e c/keys/rescue-admin
'

test_expect_success 'it stops cleanly' 'cluster_down c'

test_done
