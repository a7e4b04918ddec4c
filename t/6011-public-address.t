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
put () { # HOST FILE [OPTION]
    on 3 curl -fsS $3 --aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD -H Expect: \
        -u "$(json id key):$(json secret key)" -T "$2" "http://10.88.0.$1:9080/bucket/file"
}
is_clear () { client status --check; }

test_expect_success 'a broker without a quorum does not satisfy the probe' '
    cluster_up c --brokers 3 --workers 1 --replicas 1 --gateways 1 && wait_until 60 probe_is 200 &&
    dfs-cluster kill c b1 && dfs-cluster kill c b2 && wait_until 120 probe_is 503 &&
    dfs-cluster start c && wait_until 120 probe_is 200 && cluster_down c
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

# The reply to the second request shows that the gateway has begun the first one.
test_expect_success HOSTS 'a gateway that was cut off does not replace a later upload' '
    client mkdir /bucket && client key add --json --s3 --dir / test >key && echo early >early && echo later >later &&
    wait_until 60 put 2 early && host_hush 2 1 && wait_until 120 eval "! get 9081/health" &&
    { put 2 early -v 2>log & } && cut_off=$! && wait_until 60 grep "completely uploaded\|completely sent" log &&
    get 9080/minio/health/live && wait_until 60 put 1 later && host_hear 2 1 && ! wait $cut_off &&
    client cat /bucket/file | cmp - later && wait_until 120 put 2 early && on 3 dfs-cluster stop "$S"
'

test_done
