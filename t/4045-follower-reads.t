#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Followers serve reads that are linearizable and authorized, also under partitions"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/hosts.sh"

site_client 5 600
case_failed () {
    touch stop
    tail -n 20 load load.err
}
state () {
    client status --timeout 5 --json >state.json 2>/dev/null
}
# Sets $lead to the host of the leader, and $one and $two to the hosts of the followers.
find_roles () {
    state && json brokers state.json role name >roles && test "$(grep -c "^leader " roles)" = 1 &&
        lead=$(sed -n "s/^leader b//p" roles) && one=$((lead % 3 + 1)) && two=$((one % 3 + 1))
}
healthy () {
    find_roles && test "$(json health state.json)" = ok
}
# isolate HOST: its broker loses the other brokers, but keeps the worker and the clients.
isolate () {
    isolated=$1 && host_hush "$1" $(($1 % 3 + 1)) $((($1 + 1) % 3 + 1))
}
rejoin () {
    host_hear $isolated $((isolated % 3 + 1)) $(((isolated + 1) % 3 + 1)) && wait_until 120 healthy
}

# --- the replies of one follower ---

# ask COMMAND: anna opens /d/f at a follower, and uses that session again after COMMAND.
# A follower may refuse at any time, so the callers wait until it has served the Open.
ask () {
    find_roles && on 5 "$builddir/t/session/ask_follower" "$DFS_CONFIG" anna b$one /d/f "$1" >replies
}
served () {
    ask "$1" && grep "^fetch worker [1-9]" replies && grep "^stat size" replies
}
not_served () {
    cat replies && test "$(wc -l <replies)" = 2 && ! grep "^fetch worker\|^stat size" replies
}

test_expect_success HOSTS 'three brokers, a worker and the clients have their own hosts' '
    site_up 5 &&
    on 5 dfs-cluster init "$S" --brokers-on 10.88.0.1,10.88.0.2,10.88.0.3 --workers-on 10.88.0.4 --replicas 1 --inline-max 0 &&
    silence 60s h5/cluster.cfg && on 5 dfs-cluster deploy "$S" && on 5 dfs-cluster start "$S" && wait_until 60 healthy &&
    client admin user add anna --here && client mkdir /d && client share /d anna &&
    printf old >old && printf newer >new && client put old /d/f
'

test_expect_success HOSTS 'a follower sees a change as soon as it is acknowledged' '
    wait_until 120 served "dfs-client put -q new /d/f" && grep -x "stat size 5" replies
'

test_expect_success HOSTS 'the leader refuses a connection for follower reads' '
    refuses () {
        find_roles && test_must_fail on 5 "$builddir/t/session/ask_follower" "$DFS_CONFIG" anna b$lead /d/f true >replies
    } &&
    wait_until 60 refuses && grep "^hello .*NOTLEADER" replies
'

test_expect_success HOSTS 'a lost permission ends lookups and open handles on a follower at once' '
    wait_until 120 ask "dfs-client unshare /d anna >&2" && not_served && client share /d anna
'

test_expect_success HOSTS 'a follower stops serving a user who gets a rate limit' '
    wait_until 120 ask "dfs-client admin limit set anna --ops 1000 >&2" && not_served &&
    client admin limit remove anna
'

test_expect_success HOSTS 'a follower stops serving a user who is disabled' '
    wait_until 120 ask "dfs-client admin user disable anna >&2" && not_served && client admin user enable anna
'

asking () {
    test -e opened || ! kill -0 $ask_pid
}
ask_while_isolated () {
    rm -f opened isolated && find_roles &&
        { on 5 "$builddir/t/session/ask_follower" "$DFS_CONFIG" anna b$one /d/f \
            ". \"$srcdir/t/lib/wait.sh\"; touch opened; wait_until 120 test -e isolated" >replies & ask_pid=$!; } &&
        wait_until 120 asking && test -e opened && isolate $one && touch isolated && wait $ask_pid
}
test_expect_success HOSTS 'a follower without the other brokers answers nothing' '
    wait_until 120 ask_while_isolated && not_served && rejoin
'

# --- many readers ---

more_lines () { # PATTERN COUNT
    test "$(grep -c "$1" load)" -gt "$2" || test -s load.err
}
# logs PATTERN COUNT: the load prints that many more such lines, and finds no violation.
logs () {
    wait_until 300 more_lines "$1" $(($(grep -c "$1" load) + $2 - 1)) && test_must_be_empty load.err
}
progress () {
    logs "^wrote" 10
}
# Sets $used to the host of a follower that has just begun to serve a reader.
follower_in_use () {
    logs "follower_reads" 1 && used=$(sed -n "s/.*follower_reads broker=b//p" load | tail -n 1)
}

test_expect_success HOSTS 'a single reader stays with the leader' '
    : >load && { on 5 "$builddir/t/session/register" "$DFS_CONFIG" /d/register 1 anna >load 2>load.err & load_pid=$!; } &&
    logs "^wrote" 50 && touch stop && wait_job $load_pid load load.err && rm stop && ! grep follower_ load
'

test_expect_success HOSTS 'many readers use the followers' '
    : >load && { on 5 "$builddir/t/session/register" "$DFS_CONFIG" /d/register 12 anna >load 2>load.err & load_pid=$!; } &&
    follower_in_use && progress
'

test_expect_success HOSTS 'the readers leave a follower that is isolated, and read nothing stale' '
    follower_in_use && isolate $used && progress && rejoin
'

test_expect_success HOSTS 'the readers leave a follower that becomes unreachable' '
    follower_in_use && host_cut $used && progress && host_heal $used && wait_until 120 healthy
'

test_expect_success HOSTS 'the readers read nothing stale when the leader is isolated' '
    follower_in_use && wait_until 60 find_roles && isolate $lead && progress && rejoin
'

test_expect_success HOSTS 'a follower that misses a revocation serves no reader' '
    follower_in_use && touch may-fail && isolate $used && client unshare /d anna && touch denied && progress &&
    rejoin && progress
'

test_expect_success HOSTS 'the history was linearizable, and the cluster stops cleanly' '
    touch stop && wait_job $load_pid load load.err && on 5 dfs-cluster stop "$S" && site_clean 1 2 3 4
'

test_done
