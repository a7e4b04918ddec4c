#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The probe of a gateway needs a leader, and the health counts the holders of the public address"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/hosts.sh"

site_client 3 600
probe_is () { test "$(curl -s -o /dev/null -w "%{http_code}" "http://127.0.0.1:$(gateway_port c g1 web)/health")" = "$1"; }
address () { host_run "$2" ip address "$1" 10.88.0.200/32 dev eth0; }
says () { client status >status; grep "ADDRESS_FAULT.*$1" status; }
get () { on 3 curl -fsS "http://10.88.0.2:$1"; }
put () { # HOST FILE [OPTION [OBJECT]]
    on 3 curl -fsS $3 --aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD -H Expect: \
        -u "$(json id key):$(json secret key)" -T "$2" "http://10.88.0.$1:9080/bucket/${4:-file}"
}
is_clear () { client status --check; }
through () { echo "http://127.0.0.1:$(gateway_port c "$1" s3)/bucket/$2"; } # GATEWAY OBJECT
gives_up () { s3_curl -m 1 -H Expect: "$@"; test $? = 28; }
is_decided () { test "$(grep -c "s3_failed.*has saved the file" c/logs/g1.log)" -ge 3 || ! are_later; }
are_later () { for name in put copy delete; do dfs-client cat /bucket/$name | cmp - later || return; done; }

test_expect_success 'a broker without a quorum does not satisfy the probe' '
    cluster_up c --brokers 3 --workers 1 --replicas 1 --gateways 2 && wait_until 60 probe_is 200 &&
    dfs-cluster kill c b1 && dfs-cluster kill c b2 && wait_until 120 probe_is 503 &&
    dfs-cluster start c && wait_until 120 probe_is 200
'

test_expect_success 'a gateway that was frozen does not undo what its clients have saved through another' '
    echo early >early && echo later >later && dfs-client mkdir /bucket && s3_key test &&
    wait_until 60 s3_curl -T early "$(through g1 source)" && frozen=$(cluster_pid c g1) && kill -STOP $frozen &&
    gives_up -T early "$(through g1 put)" && gives_up -X DELETE "$(through g1 delete)" &&
    gives_up -X PUT -H "x-amz-copy-source: /bucket/source" "$(through g1 copy)" &&
    for name in put copy delete; do wait_until 60 s3_curl -T later "$(through g2 $name)" || return 1; done &&
    kill -CONT $frozen && wait_until 60 is_decided && s3_curl -T early "$(through g1 source)" &&
    dfs-cluster stop c g1 && are_later && cluster_down c
'

# The test moves the address in place of keepalived.
test_expect_success HOSTS 'the health is ok only while exactly one gateway has the address' '
    site_client 3 600 && site_up 3 && on 3 dfs-cluster init "$S" --host 10.88.0.1 --workers 1 --replicas 1 &&
    on 3 dfs-cluster apply "$S" &&
    for i in 1 2; do on 3 dfs-cluster gateway add --plain --host 10.88.0.$i "$S" || return 1; done &&
    on 3 dfs-cluster stop "$S" && sed -i "/^cluster$/a\\    public-address = 10.88.0.200" h3/cluster.cfg &&
    on 3 dfs-cluster deploy "$S" && on 3 dfs-cluster start "$S" &&
    wait_until 120 says "no working gateway" && address add 1 && wait_until 120 is_clear &&
    address add 2 && wait_until 120 says "10.88.0.1, 10.88.0.2" && address del 1 && wait_until 120 is_clear
'

# The second upload has its whole body, and waits, while the third one is stored.
test_expect_success HOSTS 'a gateway that was cut off does not replace a later upload, but completes the others' '
    client mkdir /bucket && client key add --json --s3 --dir / test >key && wait_until 60 put 2 early &&
    mkfifo body && { put 2 - -sv long <body 2>long.log & } && long=$! && exec 7>body && head -c 20000000 /dev/zero >&7 &&
    host_hush 2 1 && { put 2 early -v 2>log 7>&- & } && cut_off=$! && wait_until 60 grep "completely uploaded\|completely sent" log &&
    wait_until 120 eval "! get 9081/health" && wait_until 60 put 1 later && host_hear 2 1 && ! wait $cut_off &&
    client cat /bucket/file | cmp - later && exec 7>&- && wait $long &&
    wait_until 120 put 2 early && on 3 dfs-cluster stop "$S"
'

test_done
