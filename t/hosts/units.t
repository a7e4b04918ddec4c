#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="The systemd units supervise and confine the nodes"
. "${srcdir:-.}/t/hosts/lib.sh"

units="dfs-broker@b1 dfs-worker@w1 dfs-gateway@g1"
property () { # UNIT NAME
    on store1 systemctl show --value -p "$2" "$1"
}
changed () { # UNIT NAME OLD
    local value
    value=$(property "$1" "$2") && test "$value" != "$3" && test "$value" != 0
}
# in_sandbox UNIT CODE: runs shell code as the user dfs, with the files that the unit sees.
in_sandbox () {
    root_on store1 nsenter -m -t "$(property "$1" MainPID)" setpriv --reuid dfs --regid dfs --clear-groups sh -c "$2"
}

test_expect_success 'the units are valid, and never give up on a start' '
    office_up && ws dfs-cluster gateway add --host store1 --plain office && writer_start &&
    root_on store1 systemd-analyze verify --man=no $(printf "%s.service " $units dfs-link@l1) >out 2>&1 && test_must_be_empty out &&
    for unit in $units dfs-link@l1; do
        test "$(property $unit StartLimitIntervalUSec)" = 0 || return 1
    done &&
    test "$(property dfs-broker@b1 TimeoutStartUSec) $(property dfs-worker@w1 TimeoutStartUSec)" = "infinity infinity"
'

test_expect_success 'nodes run as the user dfs, and cannot write outside their directory' '
    root_on store1 install -d -o dfs /opt/outside && for unit in $units; do
        test "$(on store1 ps -o user= -p "$(property $unit MainPID)")" = dfs &&
        in_sandbox $unit "test -d /opt/outside && ! touch /opt/outside/file && ! ls /home/me" || return 1
    done
'

test_expect_success 'the gateway sees only its own secret key, and no data' '
    in_sandbox dfs-broker@b1 "ls /etc/dfs/data/b1" && in_sandbox dfs-gateway@g1 "! ls /etc/dfs/data/b1" &&
    in_sandbox dfs-gateway@g1 "ls /var/lib/dfs/keys" >keys && test "$(grep -e _secret -e hmac keys)" = user-gateway_secret &&
    link=$(dfs-client login | grep -o "#login=.*") && curl="curl -fsS -b cookies -c cookies -H X-Dfs:1" &&
    on store1 $curl --data-binary "${link#*=}" http://127.0.0.1:9081/api/1/login &&
    on store1 $curl -T /etc/hostname "http://127.0.0.1:9081/api/1/file?path=/name" && test "$(dfs-client cat /name)" = store1 &&
    ws dfs-cluster export office exported g1 &&
    test_must_fail ws dfs-cluster export office exported w1 2>err && grep "must not have" err
'

test_expect_success 'a webhook and its token reach the sandbox of the gateway without a restart' '
    cp "$srcdir/t/s3/receiver.py" shared &&
    root_on store1 systemd-run python3 /shared/receiver.py /shared/events 8080 && pid=$(property dfs-gateway@g1 MainPID) &&
    printf "webhooks\n    app\n        url = http://127.0.0.1:8080/\n        token-file = keys/token\n" >shared/section &&
    ws "cat /shared/section >>office/cluster.cfg" && dfs-client mkdir /events && dfs-client key add --s3 --manage --json events >key &&
    echo "<NotificationConfiguration><QueueConfiguration><Event>s3:ObjectCreated:*</Event>
        <Queue>arn:minio:sqs::app:webhook</Queue></QueueConfiguration></NotificationConfiguration>" >shared/rule &&
    for token in first second; do
        ws "(umask 077 && echo $token >office/keys/token) && dfs-cluster apply office" &&
        on store1 curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -u "$(json id key):$(json secret key)" -T /shared/rule \
            -H x-amz-content-sha256:UNSIGNED-PAYLOAD "http://127.0.0.1:9080/events?notification=" &&
        dfs-client put /etc/hostname /events/$token && wait_until 30 grep "Bearer $token" shared/events || return 1
    done &&
    test "$(property dfs-gateway@g1 MainPID)" = "$pid" && root_on store2 test ! -e /var/lib/dfs/keys/token
'

test_expect_success 'the mirroring daemon works under its unit' '
    ws "dfs-cluster init annex --host workstation --workers 1 --replicas 1 && dfs-cluster apply annex &&
        dfs-client --config annex/cluster.cfg mkdir /docs && echo mirrored | dfs-client --config annex/cluster.cfg put - /docs/file &&
        dfs-client --config annex/cluster.cfg admin cluster card >card && dfs-client admin cluster add card &&
        dfs-client admin tree follow annex:/docs /docs &&
        printf \"links\n    l1\n        host = store2\n\" >>office/cluster.cfg && dfs-cluster apply office" &&
    on store2 systemctl is-active dfs-link@l1 && wait_until 30 ws "dfs-client cat /docs/file | grep mirrored"
'

test_expect_success 'nodes send keepalive messages, and the watchdog restarts a node that hangs' '
    for unit in $units; do
        wait_until 30 changed $unit WatchdogTimestampMonotonic "$(property $unit WatchdogTimestampMonotonic)" &&
        test "$(property $unit NRestarts)" = 0 && root_on store1 kill -STOP "$(property $unit MainPID)" || return 1
    done &&
    for unit in $units; do
        wait_until 60 changed $unit NRestarts 0 && root_on store1 journalctl -u $unit | grep "Watchdog timeout" || return 1
    done &&
    wait_until 60 healthy && writer_progress && writer_check
'

test_expect_success 'logrotate, under its own unit, makes a plain node reopen its log' '
    root_on store3 "dfs-cluster init /srv/dfs --base-port 0 --workers 1 --replicas 1 && dfs-cluster start /srv/dfs &&
        truncate -s 101M /srv/dfs/logs/w1.log && systemctl start logrotate && test -s /srv/dfs/logs/w1.log.1" &&
    wait_until 30 root_on store3 grep reloaded /srv/dfs/logs/w1.log
'

test_expect_success PACKAGES 'a purge stops the nodes, and they return with their data after an installation' '
    root_on store1 "dpkg --purge dfs-{server,gateway,mount,client} && id dfs && test -s /etc/dfs/cluster.cfg" &&
    test_expect_code 1 on store1 pgrep -u dfs &&
    host_install store1 && ws dfs-cluster apply office && wait_until 60 healthy && writer_progress && writer_check
'

test_done
