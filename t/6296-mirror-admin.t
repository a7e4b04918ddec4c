#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Mirrors keep working when modes, owners and brokers change in either cluster"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

field () { # KEY PATH
    dfs-client stat --json "$2" >stat.json && json "$1" stat.json
}
a_change_arrives () {
    round=$((round + 1)) && random_file new 100000 $round && away dfs-client put new /docs/new$round &&
        wait_until 60 dfs-client get /docs/new$round back$round && cmp new back$round
}
# Replaces the broker b1 with b2, after the dfs-link of the cluster OTHER has learned of b2.
move_broker () { # CLUSTER PORT OTHER
    saved=$3/clusters/$1/cluster.cfg.brokers && test ! -e "$saved" && dfs-cluster add-broker --port "$2" "$1" b2 &&
        wait_until 180 test -s "$saved" && dfs-cluster remove-broker --force "$1" b1
}
round=0

test_expect_success 'the files of a user are mirrored' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && cluster_make home --workers 1 --replicas 1 &&
    sed -i "/^    b1/,/port/s/port = 0/port = $((away_port + 15))/" home/cluster.cfg && dfs-cluster start home &&
    away dfs-client admin user add anna --here --write / && away dfs-client admin user add ben --here &&
    mkdir -p docs/sub && random_file docs/sub/big 100000 99 && away dfs-client put --user anna -r docs / &&
    away dfs-client admin cluster card --admin >card && dfs-client admin cluster add card &&
    dfs-client admin cluster card --admin >card && away dfs-client admin cluster add card &&
    printf "links\n    l1\n" | tee -a home/cluster.cfg >>away/cluster.cfg && dfs-cluster start home l1 && dfs-cluster start away l1 &&
    dfs-client admin tree follow away:/docs && a_change_arrives
'

test_expect_success 'chmod and chown reach the mirror, which refuses them itself' '
    away dfs-client chown -R 12:34 /docs && away dfs-client chmod -R go= /docs && wait_until 60 same_names /docs &&
    test_must_fail dfs-client chmod -R 777 /docs 2>err && grep mirror err &&
    test_must_fail dfs-client chown -R 56:78 /docs 2>err && grep mirror err && dfs-client admin tree check /docs
'

test_expect_success 'the mirror follows when the primary cluster replaces its only broker' '
    move_broker away $((away_port + 20)) home && a_change_arrives && dfs-cluster restart home l1 && a_change_arrives &&
    dfs-client admin tree check /docs
'

test_expect_success 'the mirror follows when its own cluster replaces its only broker' '
    move_broker home $((away_port + 25)) away && a_change_arrives
'

test_expect_success 'a takeover works with the new brokers' '
    dfs-client admin tree take /docs && dfs-client put card /docs/ && wait_until 60 away dfs-client stat /docs/card
'

test_expect_success 'a transfer includes the files in a primary that has become a mirror' '
    away dfs-client admin user transfer anna ben && test "$(away field owner /docs/sub/big)" = ben &&
    test_expect_code 5 away dfs-client chown --user anna anna /docs/sub/big && away dfs-client admin tree check /docs &&
    dfs-client put card /docs/sub/big && wait_until 60 same_names /docs && test "$(away field owner /docs/sub/big)" = ben
'

test_expect_success 'both clusters stop cleanly' '
    cluster_down home && cluster_down away
'

test_done
