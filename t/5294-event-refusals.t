#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A webhook omits only the events that its receiver always refuses, and those of an import"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"
refusing="refuses-429 refuses-503 crashes replies-and-crashes"

# webhooks CLUSTER NAME…: creates a webhook and a bucket for each NAME. The gateway serves them in parallel.
webhooks () {
    cluster=$1 && shift && s3_key manager --owner admin --manage &&
        { echo webhooks && printf "    %s\n        url = http://127.0.0.1:$(head -n 1 got)/\n" "$@"; } >>$cluster/cluster.cfg &&
        dfs-cluster reload $cluster g1 || return
    for name; do
        dfs-client mkdir /$name && wait_until 60 s3_curl -X PUT "$s3/$name?notification=" -d "<NotificationConfiguration>
            <QueueConfiguration><Event>s3:ObjectCreated:*</Event><Queue>arn:minio:sqs:eu:$name:webhook</Queue>
            </QueueConfiguration></NotificationConfiguration>" || return
    done
}
put () {
    for path; do dfs-client put -pq small "/$path" || return; done
}
# drained WEBHOOK DROPPED
drained () {
    dfs-client admin webhook list | grep "^ *0  *[0-9]*  *$2  $1$"
}
was_posted () { # KEY TIMES
    test "$(grep -c "^$1 " got)" -ge "$2"
}
# imports USER DIR: imports the bucket "source" of the same cluster into DIR, and waits for its events.
imports () {
    dfs-client mkdir -p "$2/source" && "$builddir/t/lib/events" rule "$2/source" copies &&
        dfs-client --user "$1" import "$s3/source" "$2" && dfs-client cat "$2/source/small" &&
        put "${2#/}/source/last" && wait_until 60 was_posted "$2/source/last" 1
}

python3 "$srcdir/t/s3/unwell_receiver.py" >got &
receiver=$!

test_expect_success 'each receiver gets two events' '
    echo data >small && wait_until 30 test -s got && cluster_up c --workers 1 --replicas 1 --gateways 1 &&
    webhooks c $refusing relapses copies && for name in $refusing relapses; do put $name/a $name/b || return 1; done
'

test_expect_success 'an import by the manager of one directory queues no events, also for large objects and versions' '
    put source/small source/dir/small && head -c 20M /dev/zero | dfs-client put -q - /source/large &&
    dfs-client admin user add -q mia --here --write / && dfs-client mkdir /managed && dfs-client share -q /managed mia --manage &&
    imports mia /managed && test "$(grep -c ^/managed/ got)" = 1 &&
    dfs-client admin user add -q max --here && dfs-client mkdir /own && dfs-client share -q /own max --manage &&
    imports max /own && test "$(grep -c ^/own/ got)" = 1 &&
    s3_curl -X PUT "$s3/source?versioning=" -d "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>" &&
    put source/gone && s3_curl -X DELETE "$s3/source/gone" && imports max /own/versions &&
    s3_curl -X DELETE "$s3/source/dir/small?versionId=null" && dfs-client --user max import --delete "$s3/source" /own/versions &&
    put own/versions/source/end && wait_until 60 was_posted /own/versions/source/end 1 && test "$(grep -c ^/own/versions/ got)" = 2
'

test_expect_success 'a receiver that recovers for one request and then fails again loses no event' '
    wait_until 120 drained relapses "[0-9]*" && drained relapses 0 && grep "^relapses/a 200" got
'

for name in $refusing; do
    test_expect_success "$name: one event does not block the queue" '
        wait_until 180 drained $name 1 && grep "^$name/b 200" got && grep "event_dropped.*$name/a" c/logs/g1.log
    '
done

test_expect_success OLD 'below level 6, an import queues events and a rule has no region' '
    cluster_down c && release 5 cluster_up old --workers 1 --replicas 1 --gateways 1 && export DFS_CONFIG=$PWD/old/cluster.cfg &&
    release 5 dfs-cluster stop old && dfs-cluster start old && webhooks old refuses-500 refuses-422 copies &&
    put refuses-500/a refuses-500/b refuses-422/a refuses-422/b source/small &&
    imports admin /early && was_posted /early/source/small 1 && s3_curl "$s3/copies?notification=" | grep sqs::copies
'

test_expect_success OLD 'below level 6, a refused event and its successors wait for the upgrade' '
    wait_until 120 was_posted refuses-500/a 7 && files_lack refuses-500/b got && files_lack refuses-422/b got &&
    dfs-client admin upgrade && wait_until 180 drained refuses-422 1 && wait_until 180 drained refuses-500 1 && cluster_down old
'
end_job $receiver

test_done
