#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A badly connected leader hands over, and other faults leave the leader in office"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/hosts.sh"
. "${srcdir:-.}/t/health/network.sh"

site_client 4 120
# Sets $lead to the host of the leader, and $other to that of a follower.
find_leader () {
    client status --timeout 5 --json >state.json 2>/dev/null && json brokers state.json role name >roles &&
        test "$(grep -c "^leader " roles)" = 1 && lead=$(sed -n "s/^leader b//p" roles) && other=$((lead % 3 + 1))
}
healthy () {
    find_leader && test "$(json health state.json)" = ok
}
all_ports () {
    for host in 1 2 3 4; do port_speed $host "$1" || return 1; done
}
handovers () {
    cat h?/logs/b?.log | grep " network_handover " | wc -l
}
more_handovers () {
    test "$(handovers)" -gt "$count"
}
leads () {
    client admin broker transfer "b$1" && healthy && test "$lead" = "$1"
}
# begin HOST: makes that broker the leader of a healthy cluster.
begin () {
    wait_until 120 leads "$1" && count=$(handovers)
}
# A busy machine can cause an election, so the broker is asked to lead again until it hands over.
has_handed_over () {
    grep " network_handover " "h$1/logs/b$1.log" || { client admin broker transfer "b$1" && false; }
}
another_leads () {
    find_leader && test "$lead" != "$1"
}
hands_over () {
    wait_until 300 has_handed_over "$1" && wait_until 60 another_leads "$1"
}

test_expect_success HOSTS 'three hosts have a broker and a worker, and a fourth has only a worker' '
    site_up 4 && { ! test_have_prereq LINE || all_ports 50mbit; } &&
    on 4 dfs-cluster init "$S" --service-directory none --brokers-on 10.88.0.1,10.88.0.2,10.88.0.3 \
        --workers-on 10.88.0.1,10.88.0.2,10.88.0.3,10.88.0.4 && silence 8s h4/cluster.cfg && on 4 dfs-cluster apply "$S"
'

test_expect_success LINE 'links that are all equally full cause no handover' '
    begin 1 && saturate 1 2 4 && saturate 3 4 4 && ! wait_at_most 20 more_handovers &&
    host_run 1 tc -s qdisc show dev eth0 | grep "overlimits [1-9]" && stop_floods && all_ports 10gbit
'

# After the floods, TCP can take seconds to resume. Until then, only the leader would miss the worker.
hears_w4 () {
    healthy && test "$(json workers.w4.heard_ago_ms state.json)" -lt 500
}
test_expect_success HOSTS 'a worker that every broker loses causes no handover' '
    begin 1 && wait_until 60 hears_w4 && kill -STOP "$(cluster_pid h4 w4)" && ! wait_at_most 13 more_handovers && kill -CONT "$(cluster_pid h4 w4)"
'

test_expect_success HOSTS 'a leader that cannot reach a worker hands over, and the next one stays' '
    begin 1 && host_hush 1 4 && hands_over 1 && count=$(handovers) && wait_until 60 find_leader &&
    is_up () { find_leader && test "$(json workers.w4.state state.json)" = up; } && wait_until 60 is_up &&
    ! wait_at_most 11 grep " network_handover " "h$lead/logs/b$lead.log" && host_hear 1 4
'

test_expect_success LINE 'a leader with a port of 10 Mbit/s hands over' '
    begin 2 && port_speed 2 10mbit && hands_over 2 && port_speed 2 10gbit
'

test_expect_success HOSTS 'a leader that loses large packets hands over' '
    begin 3 && port_mtu 3 1300 && hands_over 3 && port_mtu 3 1500
'

# The rule keeps established connections, as a change of the host's DNS record does.
refuse_new_clients () {
    host_run "$1" nft "add table ip refuse; add chain ip refuse in { type filter hook input priority 0; };
        add rule ip refuse in tcp dport 9000 tcp flags syn reject with tcp reset"
}
test_expect_success HOSTS,NFTABLES 'a leader that accepts no new client hands over' '
    begin 1 && wait_until 60 hears_w4 && refuse_new_clients 1 && client mkdir --timeout 120 /after &&
    more_handovers && host_run 1 nft delete table ip refuse
'

test_expect_success HOSTS 'the cluster recovers, and stops cleanly' '
    wait_until 120 healthy && on 4 dfs-cluster stop "$S" && site_clean 1 2 3 4
'

# Followers receive every fourth heartbeat, so they miss a worker up to 18 s later than the leader does.
test_expect_success 'a stopped worker causes no handover with a long heartbeat interval' '
    dfs-cluster init "$PWD/slow" --base-port 0 --brokers 3 --workers 3 && export DFS_CONFIG=$PWD/slow/cluster.cfg &&
    sed -i "/^heartbeat/,/^[a-z]/ s/interval = .*/interval = 4s/" "$DFS_CONFIG" && silence 60s && dfs-cluster start slow &&
    wait_until 120 health_is ok && dfs-cluster kill slow w3 STOP &&
    ! wait_at_most 24 grep " network_handover " slow/logs/b?.log && dfs-cluster kill slow w3 CONT && cluster_down slow
'

test_done
