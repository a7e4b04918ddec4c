#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="The brokers remember each scheduled backup, and report its age and its faults"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

report () { "$builddir/t/lib/report_backup" "BACKUP_$1" "${@:2}"; }
# faults_are TEXT: compares the codes and the objects of the backups' conditions.
faults_are () {
    dfs-client status --json >status.json
    test -s status.json && test "$(json conditions status.json code objects | sed -n 's/^BACKUP_//p' | tr -d '[]"' | sort | xargs)" = "$1"
}
has_metric () {
    curl -s -H "Authorization: Bearer $(dfs-client login --metrics)" "http://127.0.0.1:$(gateway_port c g1 web)/metrics" | grep "^$1 "
}
shows () { dfs-client status >status.txt; grep "^backup: $1" status.txt; }

test_expect_success 'a backup has no age before its first success' '
    cluster_up c --brokers 3 --workers 1 --replicas 1 --gateways 1 && shows "none scheduled" &&
    report SCHEDULED disk 9999 && report SCHEDULED bucket 9999 && wait_until 30 shows "2 scheduled, no success yet" &&
    faults_are "" && grep "\"age_seconds\": *null" status.json
'

test_expect_success 'the text, the JSON and the metrics show the age' '
    report SUCCEEDED disk 0 && wait_until 30 shows "2 scheduled, last success .* ago" &&
    faults_are "" && test "$(json backups.age_seconds status.json)" -ge 0 &&
    wait_until 30 has_metric dfs_backup_age_seconds
'

test_expect_success 'neither the success of another backup nor a new schedule hides a fault' '
    report FAILED bucket 1 "$(printf "a\\\\b\n\377%0900d" 0)" && wait_until 30 faults_are "FAILED bucket OVERDUE bucket" &&
    report SUCCEEDED disk 0 && report SCHEDULED bucket 1 && faults_are "FAILED bucket OVERDUE bucket"
'

test_expect_success 'the faults survive an election and a restart' '
    dfs-cluster kill c "$(who_leads)" KILL && wait_until 60 faults_are "FAILED bucket OVERDUE bucket" &&
    dfs-cluster stop c && dfs-cluster start c && faults_are "FAILED bucket OVERDUE bucket" && shows "2 scheduled, last success"
'

test_expect_success 'an ordinary user can neither report a backup nor see its name' '
    dfs-client admin user add anna --here && DFS_USER=anna test_expect_code 5 report SUCCEEDED bucket 9999 &&
    DFS_USER=anna test_expect_code 5 report UNSCHEDULED bucket 0 && DFS_USER=anna faults_are "FAILED OVERDUE"
'

test_expect_success 'a success or the end of the schedule clears the faults' '
    report SUCCEEDED bucket 9999 && report FAILED disk 0 && wait_until 30 faults_are "FAILED disk" &&
    report UNSCHEDULED disk 0 && wait_until 30 faults_are "" && dfs-client admin audit >audit && grep "backup unschedule disk" audit
'

test_expect_success 'invalid reports and too many backups are refused' '
    test_expect_code 3 report SUCCEEDED disk 0 && test_expect_code 3 report UNSCHEDULED disk 1 &&
    test_expect_code 2 report SCHEDULED "" 1 && test_expect_code 2 report OTHER disk 1 &&
    for i in $(seq 15); do report SCHEDULED $i 9999 || return 1; done &&
    test_must_fail report SCHEDULED more 1 2>err && grep "already has 16" err && report SUCCEEDED 1 0 && cluster_down c
'

test_done
