#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The probe of a gateway needs a leader and workers, and the health counts the holders of the public address"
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
through () { echo "http://127.0.0.1:$(gateway_port c "$1" s3)/${3:-bucket}/$2"; } # GATEWAY OBJECT [BUCKET]
gives_up () { s3_curl -m 1 -H Expect: "$@"; test $? = 28; }
refusals () { grep -c "s3_failed.*this change was delayed" "$1"; } # LOG
is_decided () { test "$(refusals c/logs/g1.log)" -ge "$1" || ! "$2"; } # REFUSALS CHECK
are_later () { for name in put copy delete; do dfs-client cat /bucket/$name | cmp - later || return; done && dfs-client stat /bucket/kept; }
deleted="gone copied pruned/a/gone renewed/gone folder/"
are_gone () { for name in $deleted; do test "$(s3_status "$(through g2 $name)")" = 404 || return; done && ! dfs-client stat /again/gone; }
policy='{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::again/*"}]}'
lifecycle="<LifecycleConfiguration><Rule><Filter/><Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>"
put_settings () { s3_curl -X PUT -d "$policy" "$(through "$1" "?policy=" again)" && s3_curl -X PUT -d "$lifecycle" "$(through "$1" "?lifecycle=" again)"; }
has_no_settings () { for name in policy lifecycle; do test "$(s3_status "$(through g2 "?$name=" again)")" = 404 || return; done; }
# Prints the PUT request of curl with the content "early". It can be sent again while its signature is valid.
record () { "$@" 2>&1 | sed -n "s/^> //p" && cat early; }
# Sends its input to ADDRESS:PORT, and closes that direction. It exits at once if the file SIGNAL is named, but
# sends only when that file exists.
sender='use IO::Socket::INET; my ($to, $signal) = @ARGV; my $s = IO::Socket::INET->new ($to) or die;
    $| = 1; print "connected\n"; select undef, undef, undef, 0.05 until !$signal || -e $signal;
    undef $/; print $s <STDIN>; shutdown $s, 1; print <$s> unless $signal'
half_close () { perl -e "$sender" "127.0.0.1:$(gateway_port c g1 s3)" <request | grep "^HTTP/1.1 200"; }

test_expect_success 'a broker without a quorum does not satisfy the probe' '
    cluster_make c --brokers 3 --workers 1 --replicas 1 --gateways 2 &&
    sed -i "s/^\( *\)g[12]\$/&\n\1    s3-public = yes/" c/cluster.cfg && patient && dfs-cluster start c && wait_until 60 probe_is 200 &&
    dfs-cluster kill c b1 && dfs-cluster kill c b2 && wait_until 120 probe_is 503 &&
    dfs-cluster start c && wait_until 120 probe_is 200
'

test_expect_success 'a gateway that was frozen does not undo what its clients have saved through another' '
    echo early >early && echo later >later && dfs-client mkdir /bucket && s3_key test &&
    wait_until 60 s3_curl -T early "$(through g1 source)" && frozen=$(cluster_pid c g1) && kill -STOP $frozen &&
    gives_up -T early "$(through g1 put)" && gives_up -X DELETE "$(through g1 delete)" &&
    gives_up -X PUT -H "x-amz-copy-source: /bucket/source" "$(through g1 copy)" && gives_up -X DELETE "$(through g1 kept/)" &&
    for name in put copy delete; do wait_until 60 s3_curl -T later "$(through g2 $name)" || return 1; done &&
    s3_curl -X PUT -H "Content-Length: 0" "$(through g2 kept/)" &&
    kill -CONT $frozen && wait_until 60 is_decided 4 are_later && s3_curl -T early "$(through g1 source)" &&
    dfs-cluster stop c g1 && are_later
'

# Within the last second or two, a deletion counts as concurrent. The last requests let that time pass.
test_expect_success 'nor does it recreate what they have deleted, but it stores the other objects' '
    dfs-cluster start c && wait_until 60 s3_curl -T early "$(through g1 gone)" && before=$(refusals c/logs/g1.log) &&
    dfs-client mkdir /again && frozen=$(cluster_pid c g1) && kill -STOP $frozen && gives_up -T early "$(through g1 gone again)" &&
    for name in gone pruned/a/gone renewed/gone; do gives_up -T early "$(through g1 $name)" || return 1; done &&
    gives_up -X PUT -H "Content-Length: 0" "$(through g1 folder/)" &&
    gives_up -X PUT -H "x-amz-copy-source: /bucket/source" "$(through g1 copied)" &&
    gives_up -T early "$(through g1 new)" && gives_up -T early "$(through g1 newer)" &&
    for name in $deleted; do
        s3_curl -X PUT -H "Content-Length: 0" "$(through g2 $name)" && s3_curl -X DELETE "$(through g2 $name)" || return 1
    done &&
    s3_curl -T later "$(through g2 gone again)" && dfs-client rm -r /again && dfs-client mkdir /again &&
    s3_curl -T later "$(through g2 renewed/other)" && kill -CONT $frozen &&
    wait_until 60 is_decided $((before + 6)) are_gone && wait_until 60 dfs-client stat /bucket/new && are_gone
'

# The two reads let the second of the delayed requests pass.
test_expect_success 'nor does it publish a bucket or change its settings after a later request' '
    s3_key manager --manage && dfs-client share /again s3-user --manage && before=$(refusals c/logs/g1.log) &&
    s3_curl -X DELETE "$(through g1 "?policy=" again)" && kill -STOP $frozen &&
    gives_up -X PUT -d "$policy" "$(through g1 "?policy=" again)" &&
    gives_up -X PUT -d "$lifecycle" "$(through g1 "?lifecycle=" again)" &&
    gives_up "$(through g1 source)" && gives_up "$(through g1 source)" && put_settings g2 &&
    s3_curl -X DELETE "$(through g2 "?policy=" again)" && s3_curl -X DELETE "$(through g2 "?lifecycle=" again)" &&
    kill -CONT $frozen && wait_until 60 is_decided $((before + 2)) has_no_settings && has_no_settings && put_settings g1
'

put_attributes () { # COMMAND GATEWAY TAG ACL HOLD
    "$1" -X PUT -d "<Tagging><TagSet><Tag><Key>k</Key><Value>$3</Value></Tag></TagSet></Tagging>" "$(through "$2" "tagged?tagging=" held)" &&
        "$1" -X PUT -H "Content-Length: 0" -H "x-amz-acl: $4" "$(through "$2" "open?acl=" held)" &&
        "$1" -X PUT -d "<LegalHold><Status>$5</Status></LegalHold>" "$(through "$2" "locked?legal-hold=" held)"
}
has_later_attributes () {
    s3_curl "$(through g2 "tagged?tagging=" held)" | grep later && s3_curl "$(through g2 "locked?legal-hold=" held)" | grep ">ON<" &&
        s3_curl "$(through g2 "open?acl=" held)" >acl && ! grep AllUsers acl
}
test_expect_success 'nor does it restore earlier tags, publish an object or lift a legal hold' '
    dfs-client share / s3-user --manage &&
    s3_curl -X PUT -H "Content-Length: 0" -H "x-amz-bucket-object-lock-enabled: true" "$(through g2 "" held)" &&
    for name in tagged open locked; do s3_curl -T early "$(through g2 $name held)" || return 1; done &&
    put_attributes s3_curl g1 first public-read ON && before=$(refusals c/logs/g1.log) && kill -STOP $frozen &&
    put_attributes gives_up g1 early public-read OFF && gives_up "$(through g1 source)" && gives_up "$(through g1 source)" &&
    put_attributes s3_curl g2 later private ON && kill -CONT $frozen &&
    wait_until 60 is_decided $((before + 3)) has_later_attributes && has_later_attributes
'

test_expect_success 'a client that half-closes its connection replaces and recreates an object' '
    record s3_curl -v -H Expect: -T early "$(through g1 half)" >request && half_close && half_close &&
    s3_curl -T later "$(through g2 half)" && half_close && dfs-client cat /bucket/half | cmp - early &&
    s3_curl -X DELETE "$(through g2 half)" && half_close && cluster_down c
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
    wait_until 120 put 2 early
'

test_expect_success HOSTS 'TCP delivers an abandoned upload after a later one, which stays' '
    record put 2 early -v >request && before=$(refusals h2/logs/g2.log) &&
    { on 3 perl -e "$sender" 10.88.0.2:9080 "$PWD/hushed" <request >sent & } && abandoned=$! && wait_until 60 test -s sent &&
    host_hush 3 2 && touch hushed && wait $abandoned && ! on 3 curl -m 1 http://10.88.0.2:9080 && put 1 later && host_hear 3 2 &&
    wait_until 120 eval "test \$(refusals h2/logs/g2.log) -gt $before || ! client cat /bucket/file | cmp - later" &&
    client cat /bucket/file | cmp - later
'

test_expect_success HOSTS,NFTABLES 'a gateway that reaches the leader but not the worker fails its probe, and the health names it' '
    wait_until 60 get 9081/health &&
    host_run 2 nft "table ip fault { chain o { type filter hook output priority 0; tcp dport 9010 drop; }; }" &&
    wait_until 120 eval "! get 9081/health" && on 3 curl -fsS http://10.88.0.1:9081/health &&
    wait_until 120 eval "client status | grep \"GATEWAY_DOWN.*g2 reaches too few workers\"" &&
    host_run 2 nft delete table ip fault && wait_until 120 get 9081/health && wait_until 120 is_clear
'

test_expect_success HOSTS 'it passes without any worker, like all other gateways' '
    on 3 dfs-cluster stop "$S" w1 && ! wait_at_most 12 eval "! get 9081/health" && on 3 dfs-cluster stop "$S"
'

test_done
